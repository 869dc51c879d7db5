"""The jobs, the workers and the audit of demo/queue.sh. A job is KEY:NUMBER. The workers use only HTTP.

workers.py send KAFKA
workers.py work URL,URL,... JOURNAL
workers.py audit URL,URL,... JOURNAL
"""

import http.client
import json
import multiprocessing
import os
import random
import signal
import sys
import time
import urllib.request
from collections import Counter
from pathlib import Path
from typing import Any

import confluent_kafka

JOBS = [f"key-{key}:{number}" for number in range(40) for key in range(50)]
POISON = "key-7:3"
QUEUE = "topics/jobs/queues/workers"
WORKERS, SLOW, KILLS = 20, 4, 5
HTTP = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def ask(servers: list[str], path: str, body: object = None) -> dict[str, Any]:
    """Asks any server, until one answers."""
    data = None if body is None else json.dumps(body).encode()
    deadline = time.monotonic() + 60
    while True:
        request = urllib.request.Request(f"{random.choice(servers)}/v1/{path}", data, {"Content-Type": "application/json"})
        try:
            with HTTP.open(request, timeout=20) as response:
                return json.load(response)
        except (OSError, http.client.HTTPException):
            if time.monotonic() > deadline:
                raise
            time.sleep(0.02)


def send(kafka: str) -> None:
    producer = confluent_kafka.Producer({"bootstrap.servers": kafka, "enable.idempotence": True})
    for job in JOBS:
        producer.produce("jobs", job, job.split(":")[0])
    if producer.flush(60):
        sys.exit("Some jobs were not sent.")


def work(servers: list[str], journal: str, is_slow: bool) -> None:
    """Notes each job that it begins, that it asks to finish, and whose accept is confirmed."""
    parent = os.getppid()
    with open(journal, "a", buffering=1) as notes:
        while os.getppid() == parent:
            for record in ask(servers, f"{QUEUE}/receive?max=1&wait=1s&lock=3s", {})["records"]:
                job, receipts = f"{record['value']} {record['deliveries']}", {"receipts": [record["receipt"]]}
                notes.write(f"began {job}\n")
                if record["value"] == POISON:
                    os.kill(os.getpid(), signal.SIGKILL)
                time.sleep(0.05)

                # A slow worker needs longer than its lock lasts.
                for _ in range(4 if is_slow and random.random() < 0.2 else 0):
                    time.sleep(1)
                    ask(servers, f"{QUEUE}/renew", receipts)
                notes.write(f"worked {job}\n")
                if ask(servers, f"{QUEUE}/ack", receipts)["results"][0]["ok"]:
                    notes.write(f"accepted {job}\n")


def supervise(servers: list[str], journal: str) -> None:
    """Replaces dead workers, and kills some, until the queue is empty."""
    workers: dict[int, multiprocessing.Process] = {}
    for second in range(150):
        for number in range(WORKERS):
            if number not in workers or not workers[number].is_alive():
                workers[number] = multiprocessing.Process(target=work, args=(servers, journal, number < SLOW), daemon=True)
                workers[number].start()
        time.sleep(1)
        if second < KILLS:
            random.choice(workers).kill()
        queue = ask(servers, QUEUE)
        if second % 3 == 0:
            print("  " + ", ".join(f"{queue[state]} {state}" for state in ("ready", "held", "waiting", "dead")), flush=True)
        if queue["lag"] == 0:
            return
    sys.exit("The queue does not become empty.")


def audit(servers: list[str], journal: str) -> None:
    """It needs all servers, because only its leader serves the partition of the letters."""
    notes = [line.split() for line in Path(journal).read_text().splitlines()]
    letters = {letter["value"] for letter in ask(servers, "topics/jobs.dead/partitions/0/records")["records"]}
    queue = ask(servers, QUEUE)
    deliveries = Counter((job, count) for event, job, count in notes if event == "began")
    last = {job: count for event, job, count in notes if event == "began"}
    finished = {job for event, job, count in notes if event == "worked" and count == last[job]}
    accepted: set[str] = set()
    reached: dict[str, int] = {}
    returned = disordered = 0
    for event, job, _ in notes:
        key, number = job.split(":")
        if event == "accepted":
            accepted.add(job)
        elif event == "began":
            returned += job in accepted
            disordered += int(number) - reached.get(key, -1) not in (0, 1)
            reached[key] = int(number)
    faults = {
        "neither finished nor dead": len(set(JOBS) - finished - letters),
        "delivered after their accept": returned,
        "delivered twice with one count": sum(times > 1 for times in deliveries.values()),
        "out of their key's order": disordered,
    }
    print(f"  {len(JOBS)} jobs in {len(deliveries)} deliveries: {len(finished)} finished, {queue['dead']} dead ({', '.join(letters)})")
    for fault, count in faults.items():
        print(f"  {count} {fault}")
    if any(faults.values()) or letters != {POISON} or (queue["dead"], queue["expired"], queue["lag"]) != (1, 0, 0):
        sys.exit("The audit has failed.")


if __name__ == "__main__":
    match sys.argv[1:]:
        case ["send", address]:
            send(address)
        case ["work", addresses, file]:
            supervise(addresses.split(","), file)
        case ["audit", addresses, file]:
            audit(addresses.split(","), file)
        case _:
            sys.exit(__doc__)
