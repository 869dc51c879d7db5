"""The Kafka client of the recovery demo. It notes each acknowledgement in a file, and compares the topic with that file.

ledger.py write SERVER FILE          writes until it is killed
ledger.py wait SERVER FILE           waits for further acknowledgements in all partitions
ledger.py give-up SERVER FILE TIME   notes that the records from TIME until now were given up on purpose
ledger.py audit SERVER FILE          waits, and checks all other acknowledged records and the offsets of a group
"""
import datetime
import functools
import itertools
import pathlib
import sys
import time

from confluent_kafka import Consumer, KafkaError, KafkaException, Message, Producer, TopicPartition

TOPIC, PARTITIONS, GROUP_OFFSET, PATIENCE = "orders", range(3), 7, 90


def write(server: str, ledger: pathlib.Path) -> None:
    with ledger.open("a", buffering=1) as notes:
        def note(failures: list[object], error: KafkaError | None, record: Message) -> None:
            if error:
                failures.append(error)
            else:
                notes.write(f"record {record.partition()} {record.offset()} {record.value().decode()} {time.time()}\n")

        # Like a supervised program, it starts again after an error.
        while True:
            failures: list[object] = []
            producer = Producer({"bootstrap.servers": server, "enable.idempotence": True, "message.timeout.ms": 5000, "log_level": 0})
            for partition in itertools.cycle(PARTITIONS):
                try:
                    producer.produce(TOPIC, f"{time.time():.6f}", partition=partition, on_delivery=functools.partial(note, failures))
                    producer.poll(0.002)
                except KafkaException as error:
                    failures.append(error)
                if failures:
                    time.sleep(0.2)
                    break


def read_notes(ledger: pathlib.Path, kind: str) -> list[list[str]]:
    lines = ledger.read_text().split("\n")[:-1] if ledger.exists() else []
    return [line.split()[1:] for line in lines if line.startswith(kind)]


def wait(ledger: pathlib.Path) -> None:
    began = time.time()
    while True:
        fresh = [int(partition) for partition, _, sent, _ in read_notes(ledger, "record") if float(sent) > began]
        if all(fresh.count(partition) >= 200 for partition in PARTITIONS):
            return
        if time.time() - began > PATIENCE:
            sys.exit("The producer gets no acknowledgements.")
        time.sleep(0.2)


def audit(server: str, ledger: pathlib.Path) -> None:
    wait(ledger)
    records, holes = read_notes(ledger, "record"), read_notes(ledger, "given-up")
    expected = {((int(partition), int(offset)), sent) for partition, offset, sent, answered in records
                if not any(float(answered) >= float(start) and float(sent) <= float(end) for start, end in holes)}
    consumer = Consumer({"bootstrap.servers": server, "group.id": "billing", "enable.auto.commit": False})
    partitions = [TopicPartition(TOPIC, partition, 0) for partition in PARTITIONS]
    consumer.assign(partitions)
    found: dict[tuple[int, int], str] = {}
    deadline = time.time() + PATIENCE
    while any(place not in found for place, _ in expected) and time.time() < deadline:
        found.update({(r.partition(), r.offset()): r.value().decode() for r in consumer.consume(10000, 0.2) if not r.error()})
    lost, bad = len(expected - found.items()), sum(value.startswith("bad") for value in found.values())
    offsets = [committed.offset for committed in consumer.committed(partitions, PATIENCE)]
    consumer.close()
    print(f"Audit: {len(expected)} acknowledged records, {lost} lost or changed, {bad} bad. The group is at {offsets}. "
          f"{len(records) - len(expected)} records came after a restored time.")
    sys.exit(lost > 0 or bad > 0 or set(offsets) != {GROUP_OFFSET})


def main(command: str, server: str, file: str, since: str = "") -> None:
    ledger = pathlib.Path(file)
    if command == "give-up":
        with ledger.open("a") as notes:
            notes.write(f"given-up {datetime.datetime.fromisoformat(since).timestamp()} {time.time()}\n")
    elif command == "wait":
        wait(ledger)
    else:
        {"write": write, "audit": audit}[command](server, ledger)


if __name__ == "__main__":
    main(*sys.argv[1:])
