"""Doubles a topic's partitions while librdkafka writes 20,000 keyed records a second. One group follows, and another starts afterwards.

grow.py KAFKA HTTP split|add

Prints the keys out of order, the longest wait for an acknowledgement, the longest time to the following group, the refused and the lost records.
"""
import itertools
import json
import multiprocessing
import struct
import sys
import threading
import time
import urllib.request
import uuid
from multiprocessing.connection import Connection

from confluent_kafka import Consumer, KafkaError, Message, Producer
from confluent_kafka.admin import AdminClient, NewPartitions

RATE, KEYS, PARTITIONS, PATIENCE = 20_000, 1000, 4, 60
HEAD = struct.Struct("<qd")
PADDING = bytes(100 - HEAD.size)


def call(url: str, method: str, body: object = None) -> None:
    urllib.request.urlopen(urllib.request.Request(url, json.dumps(body).encode() if body else None, {"Content-Type": "application/json"},
                                                  method=method), timeout=PATIENCE).close()


def read(kafka: str, topic: str, pipe: Connection) -> None:
    """Reports its first record. Then it gets the number of all records, and reports the late keys, the longest delay and the missing records."""
    consumer = Consumer({"bootstrap.servers": kafka, "group.id": str(uuid.uuid4()), "auto.offset.reset": "earliest", "log_level": 2,
                         "auto.commit.interval.ms": 200, "heartbeat.interval.ms": 200, "topic.metadata.refresh.interval.ms": 1000,
                         "fetch.wait.max.ms": 100, "queued.min.messages": 10_000_000, "max.partition.fetch.bytes": 100_000})
    consumer.subscribe([topic])
    seen: set[int] = set()
    late: set[int] = set()
    newest, delay, wanted, deadline = [-1] * KEYS, 0.0, sys.maxsize, float("inf")
    while len(seen) < wanted and time.monotonic() < deadline:
        # Records went missing at a rebalance with consume() of librdkafka 2.0.
        for message in itertools.islice(iter(lambda: consumer.poll(0.02), None), 1000):
            if not message.error() and (head := HEAD.unpack_from(message.value()))[0] not in seen:
                number, key = head[0], head[0] % KEYS
                if not seen:
                    pipe.send(None)
                seen.add(number)
                if number < newest[key]:
                    late.add(key)
                newest[key], delay = max(newest[key], number), max(delay, time.monotonic() - head[1])
        if pipe.poll():
            wanted, deadline = pipe.recv(), time.monotonic() + PATIENCE
    pipe.send((late, delay, max(0, wanted - len(seen))))
    consumer.close()


def start_reader(kafka: str, topic: str) -> Connection:
    ours, theirs = multiprocessing.Pipe()
    multiprocessing.get_context("spawn").Process(target=read, args=(kafka, topic, theirs), daemon=True).start()
    return ours


class Writer:
    """Writes at a fixed rate, and notes the results."""

    def __init__(self, kafka: str, topic: str, how: str) -> None:
        # Nothing tells a producer about CreatePartitions. By default it would use the new partitions only after five minutes.
        refresh = {"topic.metadata.refresh.interval.ms": 1000} if how == "add" else {}
        self.producer = Producer({"bootstrap.servers": kafka, "enable.idempotence": True, "partitioner": "murmur2_random", "log_level": 2,
                                  "queue.buffering.max.messages": 2_000_000, "on_delivery": self.report, **refresh})
        self.producer.list_topics(topic, PATIENCE)
        self.topic, self.began = topic, time.monotonic()
        self.sent = self.acknowledged = self.refused = 0
        self.pause = 0.0
        self.used: set[int] = set()

    def report(self, error: KafkaError | None, message: Message) -> None:
        if error:
            self.refused += 1
            return
        self.acknowledged += 1
        self.used.add(message.partition())
        self.pause = max(self.pause, time.monotonic() - HEAD.unpack_from(message.value())[1])

    def step(self) -> None:
        now = time.monotonic()
        if now > self.began + PATIENCE:
            sys.exit("The new partitions have no records after a minute.")
        for number in range(self.sent, int((now - self.began) * RATE)):
            self.producer.produce(self.topic, HEAD.pack(number, now) + PADDING, str(number % KEYS))
            self.sent += 1
        self.producer.poll(0)
        time.sleep(0.005)

    def run(self, seconds: float) -> None:
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            self.step()


def grow(kafka: str, url: str, topic: str, how: str) -> None:
    if how == "split":
        call(f"{url}/splits", "POST", {"partitioner": "murmur2"})
    else:
        admin = AdminClient({"bootstrap.servers": kafka})
        admin.create_partitions([NewPartitions(topic, 2 * PARTITIONS)])[topic].result()


def main(kafka: str, http: str, how: str) -> None:
    topic = f"grow-{uuid.uuid4()}"
    url = f"{http}/v1/topics/{topic}"
    call(f"{http}/v1/topics", "POST", {"name": topic, "partitions": PARTITIONS})
    following, writer = start_reader(kafka, topic), Writer(kafka, topic, how)
    while not following.poll():
        writer.step()
    writer.run(1)
    threading.Thread(target=grow, args=(kafka, url, topic, how)).start()
    while len(writer.used) < 2 * PARTITIONS:
        writer.step()
    writer.run(1)
    writer.producer.flush(PATIENCE)

    results: list[tuple[set[int], float, int]] = []
    for reader in following, start_reader(kafka, topic):
        reader.send(writer.acknowledged)
        while (result := reader.recv()) is None:
            pass
        results.append(result)
    call(url, "DELETE")
    (late, delay, lost), (late_afterwards, _, lost_afterwards) = results
    print(len(late | late_afterwards), f"{writer.pause:.3f} {delay:.3f}", writer.refused, max(lost, lost_afterwards))


if __name__ == "__main__":
    main(*sys.argv[1:])
