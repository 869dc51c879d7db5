"""Workers on HTTP. One queue lasts, and others come and go."""

import time

from confluent_kafka import Producer
from loads.common import Period, store
from servers import PATIENCE, Servers, require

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
        require(time.monotonic() < deadline, f"The jobs {unfinished} of {topic} do not arrive.")
        records = servers.ask("POST", f"{queue}/receive?max={JOBS}&wait=1s&lock=10s", {})["records"]
        for record in records:
            require(record["value"] in unfinished, f"The finished job '{record['value']}' of {topic} has come again.")
        for outcome in ("ack", "release", "reject"):
            chosen = [record for record in records if outcome_of(record["value"], record["deliveries"]) == outcome]
            if chosen:
                results = servers.ask("POST", f"{queue}/{outcome}", {"receipts": [record["receipt"] for record in chosen]})["results"]
                unfinished -= {record["value"] for record, result in zip(chosen, results, strict=True) if result["ok"] and outcome != "release"}

        # The answer to a rejection may be lost, and a second one is refused. The queue then has no unfinished job.
        if not records and unfinished == {f"{round_number} 0"} and servers.ask("GET", queue)["lag"] == 0:
            break
    servers.ask("POST", f"{queue}/discard", {})


def outcome_of(job: str, deliveries: int) -> str:
    if job.endswith(" 0"):
        return "reject"
    return "release" if job.endswith("7") and deliveries == 1 else "ack"
