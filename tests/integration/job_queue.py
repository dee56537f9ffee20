"""A stock job queue with its default settings, pointed at a forwarding follower, works off all its jobs while the
leader is killed three times. Each job writes its number to a file, so the proof does not depend on Kiwi."""
import contextlib
import os
import sys
from collections import namedtuple

from kiwi.applications import Application, require_debian, require_npm_packages, source
from kiwi.check import eventually, expect, expect_equal, run
from kiwi.cluster import Cluster

KILLS = 3
# `package` is Debian's, or None for npm. A producer enqueues the jobs FIRST to END - 1 for a line "FIRST END".
JobQueue = namedtuple("JobQueue", "package producer workers")
QUEUES = {
    "celery": JobQueue("python3-celery", [sys.executable, source("jobs_celery.py")],
                       [[sys.executable, "-m", "celery", "-A", "jobs_celery", "worker"]]),
    "rq": JobQueue("python3-rq", [sys.executable, source("jobs_rq.py")], [["rq", "worker"]] * 2),
    "sidekiq": JobQueue("ruby-sidekiq", ["ruby", source("jobs_sidekiq.rb")],
                        [["sidekiq", "-r", source("jobs_sidekiq.rb")]]),
    "bullmq": JobQueue(None, ["node", source("jobs_bullmq.js")], [["node", source("jobs_bullmq.js"), "work"]]),
}


def finished(path):
    with open(path, encoding="ascii") as file:
        return [int(line) for line in file if line.endswith("\n")]


def work_off(queue, jobs, port, folder, faults):
    """`faults` yields once before each fault, when it is ready for it, and once at the end. A fault comes when
    the first job of a batch is done, so that jobs are being enqueued, fetched and run."""
    path = os.path.join(folder, "finished-jobs")
    open(path, "w", encoding="ascii").close()
    url = f"redis://127.0.0.1:{port}"
    variables = {"REDIS_URL": url, "RQ_REDIS_URL": url, "FINISHED_JOBS": path}
    with contextlib.ExitStack() as stack:
        workers = [stack.enter_context(Application(worker, answers=False, **variables)) for worker in queue.workers]
        producer = stack.enter_context(Application(queue.producer, **variables))

        def wait_for(count):
            eventually(120.0, f"{count} jobs are done",
                       lambda: len(set(finished(path))) >= count or not all(map(Application.running, workers)))
            expect(all(map(Application.running, workers)), "a worker ended")

        next(faults)
        for batch in range(KILLS):
            first, end = jobs * batch // KILLS, jobs * (batch + 1) // KILLS
            producer.send(f"{first} {end}")
            wait_for(first + 1)
            next(faults)
            expect_equal(producer.read(120.0), end - first, "jobs enqueued")
            wait_for(end)
    expect_equal(set(finished(path)) ^ set(range(jobs)), set(), "jobs lost or invented")
    return len(finished(path))


def leader_kills(cluster, spared):
    def another_leader():
        if cluster.find_leader() is spared:
            spared.call("RAFT.TRANSFER_LEADER")
        leader = cluster.find_leader()
        return leader is not spared and leader

    while True:
        leader = eventually(30.0, "another node leads", another_leader)
        yield
        leader.kill9()
        cluster.wait_leader()
        leader.start().wait_port()
        eventually(30.0, "the old leader has caught up", lambda: leader.info()["raft_caught_up"] == "1")


def survives_failovers(name, jobs):
    queue = QUEUES[name]
    if queue.package:
        require_debian(queue.package)
    else:
        require_npm_packages()
    with Cluster(3, extra=["--follower-mode", "forward"]) as cluster:
        own = cluster.followers()[0]
        runs = work_off(queue, jobs, own.redis_port, cluster.folder, leader_kills(cluster, own))
    print(f"  {name}: {jobs} jobs, {runs} runs", flush=True)


if __name__ == "__main__":
    run(lambda options: survives_failovers("celery", options.jobs), jobs=(1000, 300))
