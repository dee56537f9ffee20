"""job_queue.py with the queues that need scripts/deps.sh --clients."""
from job_queue import survives_failovers
from kiwi.check import run


def main(options):
    for name in ("rq", "sidekiq", "bullmq"):
        survives_failovers(name, options.jobs)


if __name__ == "__main__":
    run(main, jobs=(1000, 300))
