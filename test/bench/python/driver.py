"""Submits a workload to one system. Prints a line of JSON when it starts, when it ends, and with the figure."""

import importlib
import json
import statistics
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Any

PAYLOAD = {"to": "ada@example.com", "template": "welcome", "attempt": 1}
STEPS = 100


def say(event: str, **fields: float) -> None:
    print(json.dumps({"event": event, **fields}), flush=True)


def submit(producer: Any, workload: str, count: int, pool: ThreadPoolExecutor) -> list[Any]:
    payloads = [PAYLOAD] * count
    if workload == "bulk":
        return producer.submit_all(payloads)
    return list(pool.map(producer.submit, payloads))


def measure_rate(producer: Any, workload: str, count: int, concurrency: int) -> float:
    """The end is the latest finish time that the system has stored, so reading the results costs neither side."""
    with ThreadPoolExecutor(concurrency) as pool:
        for task in submit(producer, workload, count, pool)[-concurrency:]:  # Warms both sides up.
            producer.wait(task)
        say("start")
        start = time.time()
        tasks = submit(producer, workload, count, pool)
        producer.wait(tasks[-1])
        say("end")
        return count / (max(pool.map(producer.wait, tasks)) - start)


def measure_step(producer: Any) -> float:
    """Returns the median duration in milliseconds of a step that does nothing."""
    producer.time_steps(STEPS)
    say("start")
    seconds = producer.time_steps(STEPS)
    say("end")
    return statistics.median(seconds) * 1000


def main(module: str, workload: str, count: str, concurrency: str) -> None:
    producer = importlib.import_module(module).Producer()
    if workload == "step":
        say("figure", value=measure_step(producer), operations=STEPS)
    else:
        say("figure", value=measure_rate(producer, workload, int(count), int(concurrency)), operations=int(count))


if __name__ == "__main__":
    main(*sys.argv[1:])
