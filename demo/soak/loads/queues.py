"""Workers on HTTP. One queue lasts, and others come and go."""

import time
from typing import Any

from confluent_kafka import Producer
from loads.common import Period, store
from servers import PATIENCE, Fault, Servers, require

LETTERS, JOBS = "shop.letters", 50
RETENTION = {"retention.ms": 120_000}


def run(servers: Servers, period: Period) -> str:
    servers.create_topic(LETTERS, 1, RETENTION | {"errors.deadletterqueue.group.enable": True})
    producer = servers.producer()
    create(servers, "shop.jobs")
    count = 0
    for number in period.rounds(3):
        if number % 4:
            work_off(servers, producer, "shop.jobs", number)
        else:
            topic = f"shop.jobs-{number}"
            create(servers, topic)
            work_off(servers, servers.producer(), topic, number)
            servers.delete_topic(topic)
        count += JOBS
    return f"queues: {count} jobs were finished, and none came again afterwards"


def queue_of(topic: str) -> str:
    return f"topics/{topic}/queues/{topic}.workers"


def create(servers: Servers, topic: str) -> None:
    servers.create_topic(topic, 3, RETENTION)
    servers.ask("PUT", queue_of(topic), {"settings": {"errors.deadletterqueue.topic.name": LETTERS}})


def work_off(servers: Servers, producer: Producer, topic: str, round_number: int) -> None:
    """Sends jobs and finishes them. Some fail once, and one is rejected."""
    queue, deadline = queue_of(topic), time.monotonic() + PATIENCE
    unfinished = {f"{round_number} {job}" for job in range(JOBS)}
    store(producer, topic, ((job, job.encode()) for job in unfinished))
    while unfinished:
        if time.monotonic() > deadline:
            raise Fault(f"The jobs {unfinished} of {topic} do not arrive. Their queue is {servers.ask('GET', queue)}")
        records = servers.ask("POST", f"{queue}/receive?max={JOBS}&wait=1s&lock=10s", {})["records"]
        for record in records:
            require(record["value"] in unfinished, f"The finished job '{record['value']}' of {topic} has come again.")
        for outcome in ("ack", "release", "reject"):
            chosen = [record for record in records if outcome_of(record["value"], record["deliveries"]) == outcome]
            settled = settle(servers, f"{queue}/{outcome}", chosen, deadline)
            unfinished -= settled if outcome != "release" else set()

        # The answer to a rejection may be lost, and a second one is refused. The queue then has no unfinished job.
        if not records and unfinished == {f"{round_number} 0"} and servers.ask("GET", queue)["lag"] == 0:
            break
    servers.ask("POST", f"{queue}/discard", {})


def settle(servers: Servers, path: str, records: list[dict[str, Any]], deadline: float) -> set[str]:
    """Returns the jobs whose outcome is confirmed. It repeats a receipt with a retriable error, because that may have taken effect."""
    settled: set[str] = set()
    while records and time.monotonic() < deadline:
        results = servers.ask("POST", path, {"receipts": [record["receipt"] for record in records]})["results"]
        answered = list(zip(records, results, strict=True))
        settled |= {record["value"] for record, result in answered if result["ok"]}
        records = [record for record, result in answered if not result["ok"] and result["error"]["retriable"]]
        time.sleep(0.2 if records else 0)
    return settled


def outcome_of(job: str, deliveries: int) -> str:
    if job.endswith(" 0"):
        return "reject"
    return "release" if job.endswith("7") and deliveries == 1 else "ack"
