"""The Kafka clients that fail over in the demo of regions. They note each acknowledged and each consumed record in a file.

orders.py write SERVER FILE          writes until the topic is sealed, or until SIGTERM
orders.py wait SERVER FILE           waits for further acknowledgements in all partitions
orders.py read SERVER FILE           joins the consumer group, reads some records, commits and leaves
orders.py follow SERVER FILE         waits until a mirror has the group's offsets
orders.py give-up SERVER FILE        reads the status of a forced promotion from its input, strikes out the lost records, and prints their number
orders.py audit SERVER FILE          compares the topic, the consumed records and the group's offsets with the file
orders.py audit-branch SERVER FILE   compares the branch of a failback with the file
"""
import collections
import itertools
import json
import pathlib
import signal
import sys
import time
import uuid
from collections.abc import Callable
from typing import NamedTuple

from confluent_kafka import Consumer, KafkaError, Message, Producer, TopicPartition

TOPIC, GROUP, PARTITIONS, PATIENCE = "orders", "billing", range(3), 90


class Record(NamedTuple):
    partition: int
    offset: int
    value: str


def record_of(message: Message) -> Record:
    return Record(message.partition(), message.offset(), message.value().decode())


def line_of(kind: str, record: Record) -> str:
    return f"{kind} {record.partition} {record.offset} {record.value}\n"


def noted(ledger: pathlib.Path, kind: str) -> list[Record]:
    lines = [line.split() for line in ledger.read_text().split("\n")[:-1]] if ledger.exists() else []
    return [Record(int(partition), int(offset), value) for first, partition, offset, value in lines if first == kind]


def counts(records: list[Record]) -> list[int]:
    return [sum(record.partition == partition for record in records) for partition in PARTITIONS]


def until(condition: Callable[[], bool], failure: str) -> None:
    deadline = time.monotonic() + PATIENCE
    while not condition():
        if time.monotonic() > deadline:
            sys.exit(failure)
        time.sleep(0.1)


def consumer_of(server: str, reports_ends: bool = False) -> Consumer:
    return Consumer({"bootstrap.servers": server, "group.id": GROUP, "enable.auto.commit": False, "auto.offset.reset": "earliest",
                     "enable.partition.eof": reports_ends, "fetch.wait.max.ms": 20})


def committed(consumer: Consumer) -> list[int]:
    return [max(found.offset, 0) for found in consumer.committed([TopicPartition(TOPIC, partition) for partition in PARTITIONS], PATIENCE)]


def write(server: str, ledger: pathlib.Path) -> None:
    errors: list[KafkaError] = []
    signals: list[int] = []
    signal.signal(signal.SIGTERM, lambda number, _: signals.append(number))
    with ledger.open("a", buffering=1) as notes:
        def note(error: KafkaError | None, message: Message) -> None:
            if error:
                errors.append(error)
            else:
                notes.write(line_of("written", record_of(message)))

        producer = Producer({"bootstrap.servers": server, "enable.idempotence": True, "message.timeout.ms": 1000 * PATIENCE, "log_level": 0})
        for partition in itertools.cycle(PARTITIONS):
            if errors or signals:
                break
            producer.produce(TOPIC, uuid.uuid4().hex, partition=partition, on_delivery=note)
            producer.poll(0.002)
        producer.flush()
    if errors:
        print(f"The producer has stopped with {errors[0].name()}.")
        sys.exit(errors[0].code() != KafkaError.POLICY_VIOLATION)


def wait(_: str, ledger: pathlib.Path) -> None:
    before = counts(noted(ledger, "written"))
    until(lambda: all(now >= then + 100 for now, then in zip(counts(noted(ledger, "written")), before, strict=True)),
          "The producer gets no acknowledgements.")


def read(server: str, ledger: pathlib.Path) -> None:
    consumer = consumer_of(server)
    consumer.subscribe([TOPIC])
    # It leaves some records, so that a group that jumps to the end fails the audit.
    messages = consumer.consume(len(noted(ledger, "written")) - len(noted(ledger, "read")) - 50, PATIENCE)
    if not messages or any(message.error() for message in messages):
        sys.exit("The consumer cannot read.")
    with ledger.open("a") as notes:
        notes.writelines(line_of("read", record_of(message)) for message in messages)
    consumer.commit(asynchronous=False)
    consumer.close()


def follow(server: str, ledger: pathlib.Path) -> None:
    consumer = consumer_of(server)
    until(lambda: committed(consumer) == counts(noted(ledger, "read")), "The group's offsets do not reach the mirror.")
    consumer.close()


def give_up(_: str, ledger: pathlib.Path) -> None:
    mirror = json.load(sys.stdin)["mirrors"][0]
    written, consumed = noted(ledger, "written"), noted(ledger, "read")
    kept = [record for record in written if record.offset < mirror["partitions"][record.partition]["offset"]]
    lost = len(written) - len(kept)
    if lost == 0 or mirror["strayOffsets"] > lost:
        sys.exit(f"{lost} records are lost, but the promotion knows of {mirror['strayOffsets']}.")
    ledger.write_text("".join([line_of("written", record) for record in kept] + [line_of("read", record) for record in consumed]))
    print(lost)


def check_records(server: str, topic: str, written: list[Record]) -> None:
    consumer = consumer_of(server, reports_ends=True)
    consumer.assign([TopicPartition(topic, partition, 0) for partition in PARTITIONS])
    found: list[Record] = []
    ended: set[int] = set()
    while len(ended) < len(PARTITIONS):
        message = consumer.poll(PATIENCE)
        if message is None or (message.error() and message.error().code() != KafkaError._PARTITION_EOF):
            sys.exit(f"The audit cannot read {topic}: {message and message.error()}")
        if message.error():
            ended.add(message.partition())
        else:
            found.append(record_of(message))
    consumer.close()
    copies = collections.Counter(record.value for record in found)
    lost = sum(record.value not in copies for record in written)
    moved = len(set(written) - set(found)) - lost
    extra = len(found) - (len(written) - lost)
    print(f"Audit of {topic}: {len(written)} acknowledged records, {lost} lost, {moved} at another offset, {extra} duplicated or unknown.")
    if lost or moved or extra:
        sys.exit(1)


def audit(server: str, ledger: pathlib.Path) -> None:
    written, consumed = noted(ledger, "written"), noted(ledger, "read")
    check_records(server, TOPIC, written)
    consumer = consumer_of(server)
    offsets = committed(consumer)
    consumer.close()
    due = {record for record in written if record.offset < offsets[record.partition]}
    skipped, repeated = len(due - set(consumed)), len(consumed) - len(due & set(consumed))
    print(f"Audit of {GROUP}: it is at {offsets}, and has read {counts(consumed)}. {skipped} skipped, {repeated} repeated.")
    sys.exit(skipped > 0 or repeated > 0 or offsets != counts(consumed))


def audit_branch(server: str, ledger: pathlib.Path) -> None:
    check_records(server, f"{TOPIC}.diverged", noted(ledger, "written"))


if __name__ == "__main__":
    commands = {"write": write, "wait": wait, "read": read, "follow": follow, "give-up": give_up, "audit": audit, "audit-branch": audit_branch}
    commands[sys.argv[1]](sys.argv[2], pathlib.Path(sys.argv[3]))
