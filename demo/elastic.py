"""The clients of the demo of balancing and splits. They note the records of the topic orders in files. A file stop-TOPIC ends the writers.

elastic.py skew SERVER FOLDER PARTITION...   writes to all partitions of clicks, and twenty times as much to these. The first gets only one key
elastic.py write SERVER FOLDER               writes numbered records of many keys to orders
elastic.py lines SERVER FOLDER               prints such records, for streamctl produce
elastic.py read SERVER FOLDER GROUP          reads orders in a consumer group, until it is killed
elastic.py audit SERVER FOLDER READER...     waits until the readers have all acknowledged records, and checks the order of each key
"""
import itertools
import os
import pathlib
import sys
import time
from collections.abc import Iterator

from confluent_kafka import Consumer, KafkaError, Message, Producer

PARTITIONS, KEYS, PATIENCE = 9, 40, 90


def ticks(stop: pathlib.Path) -> Iterator[int]:
    """Counts twenty ticks a second, and catches up after a delay."""
    began = time.monotonic()
    for tick in itertools.takewhile(lambda _: not stop.exists() and stop.parent.exists(), itertools.count()):
        time.sleep(max(0, began + tick / 20 - time.monotonic()))
        yield tick


def orders(writer: str, tick: int) -> list[tuple[str, str]]:
    return [(f"{writer}-{key}", f"{writer}-{key} {tick} {os.urandom(200).hex()}") for key in range(KEYS)]


def name_of(value: str) -> str:
    return value.rsplit(" ", 1)[0]


def noted(file: pathlib.Path) -> list[str]:
    return [" ".join(line.split()[:2]) for line in file.read_text().split("\n")[:-1]] if file.exists() else []


def producer_of(server: str) -> Producer:
    return Producer({"bootstrap.servers": server, "enable.idempotence": True, "partitioner": "murmur2_random", "linger.ms": 20, "log_level": 2})


def finish(producer: Producer) -> None:
    if producer.flush(PATIENCE) > 0:
        sys.exit("Some records are not acknowledged.")


def skew(server: str, folder: pathlib.Path, *busy: str) -> None:
    producer = producer_of(server)
    for tick in ticks(folder / "stop-clicks"):
        for partition in range(PARTITIONS):
            for number in range(20 if str(partition) in busy else 1):
                key = "bot" if str(partition) == busy[0] else f"user-{tick % 50}-{number}"
                producer.produce("clicks", os.urandom(500), key, partition)
        producer.poll(0)
    finish(producer)


def write(server: str, folder: pathlib.Path) -> None:
    errors: list[KafkaError] = []
    with (folder / "sent-librdkafka").open("w") as sent:
        def report(error: KafkaError | None, message: Message) -> None:
            if error:
                errors.append(error)
            else:
                print(name_of(message.value().decode()), file=sent)

        producer = producer_of(server)
        for tick in ticks(folder / "stop-orders"):
            for key, value in orders("librdkafka", tick):
                producer.produce("orders", value, key, on_delivery=report)
            producer.poll(0)
        finish(producer)
    if others := [error for error in errors if error.code() != KafkaError.INVALID_RECORD]:
        sys.exit(f"librdkafka has failed: {others[0]}")
    print(f"{len(errors)} records of librdkafka reached their former partition too late, and were refused.")


def lines(_server: str, folder: pathlib.Path) -> None:
    with (folder / "sent-dotnet").open("w") as sent:
        for tick in ticks(folder / "stop-orders"):
            for key, value in orders("dotnet", tick):
                print(f"{key}:{value}")
                print(name_of(value), file=sent)
            sys.stdout.flush()


def read(server: str, folder: pathlib.Path, group: str) -> None:
    consumer = Consumer({"bootstrap.servers": server, "group.id": group, "auto.offset.reset": "earliest", "auto.commit.interval.ms": 500,
                         "heartbeat.interval.ms": 500, "log_level": 2})
    consumer.subscribe(["orders"])
    with (folder / f"read-{group}").open("w", buffering=1) as received:
        while True:
            if (message := consumer.poll(0.1)) is not None and not message.error():
                print(name_of(message.value().decode()), file=received)


def count_late(records: list[str]) -> int:
    """Counts the records that come after a newer one of their key. A group may read records again after a rebalance."""
    newest: dict[str, int] = {}
    late = 0
    for key, number in map(str.split, dict.fromkeys(records)):
        late += int(number) < newest.get(key, 0)
        newest[key] = max(int(number), newest.get(key, 0))
    return late


def audit(_server: str, folder: pathlib.Path, *readers: str) -> None:
    sent = {*noted(folder / "sent-librdkafka"), *noted(folder / "sent-dotnet")}
    deadline = time.monotonic() + PATIENCE
    for reader in readers:
        while missing := sent.difference(records := noted(folder / f"read-{reader}")):
            if time.monotonic() > deadline:
                sys.exit(f"{reader} lacks {len(missing)} of {len(sent)} records, such as {min(missing)}.")
            time.sleep(0.2)
        if late := count_late(records):
            sys.exit(f"{reader} has read {late} records after newer ones of their keys.")
        print(f"{reader}: all {len(sent)} records of {2 * KEYS} keys, each key in order")


if __name__ == "__main__":
    commands = {"skew": skew, "write": write, "lines": lines, "read": read, "audit": audit}
    commands[sys.argv[1]](sys.argv[2], pathlib.Path(sys.argv[3]), *sys.argv[4:])
