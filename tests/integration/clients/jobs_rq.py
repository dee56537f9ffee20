"""The RQ job of job_queue.py; as a program, its producer."""
import json
import os
import sys

from redis import Redis
from rq import Queue


def finish(number):
    with open(os.environ["FINISHED_JOBS"], "a", encoding="ascii") as file:
        file.write(f"{number}\n")


if __name__ == "__main__":
    queue = Queue(connection=Redis.from_url(os.environ["REDIS_URL"]))
    for line in sys.stdin:
        enqueued = [queue.enqueue("jobs_rq.finish", number) for number in range(*map(int, line.split()))]
        print(json.dumps({"reply": len(enqueued)}), flush=True)
