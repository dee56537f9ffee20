"""The Celery application of job_queue.py; as a program, its producer."""
import json
import os
import sys

from celery import Celery

app = Celery("jobs_celery", broker=os.environ["REDIS_URL"])


@app.task
def finish(number):
    with open(os.environ["FINISHED_JOBS"], "a", encoding="ascii") as file:
        file.write(f"{number}\n")


if __name__ == "__main__":
    for line in sys.stdin:
        enqueued = [finish.delay(number) for number in range(*map(int, line.split()))]
        print(json.dumps({"reply": len(enqueued)}), flush=True)
