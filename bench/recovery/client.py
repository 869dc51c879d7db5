"""Helpers of the benchmarks of recovery.

client.py time COMMAND...                    prints the command's seconds and peak MiB
client.py fill SERVER TOPIC PARTITIONS ROUNDS BYTES   writes one record to each partition in each round, so that each becomes a slice
client.py copy SERVER FROM TO RECORDS        copies a topic record by record
client.py latency SERVER TOPIC SECONDS       prints the p99 in ms of 200 acknowledgements a second
"""
import os
import resource
import subprocess
import sys
import time

from confluent_kafka import Consumer, Producer, TopicPartition


def measure(*command: str) -> None:
    began = time.monotonic()
    run = subprocess.run(command, capture_output=True, text=True, check=False)
    if run.returncode:
        sys.exit(run.stdout + run.stderr)
    print(f"{time.monotonic() - began:.3f} {resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss / 1024:.0f}")


def fill(server: str, topic: str, partitions: str, rounds: str, size: str) -> None:
    producer = Producer({"bootstrap.servers": server})
    for _ in range(int(rounds)):
        for partition in range(int(partitions)):
            producer.produce(topic, os.urandom(int(size)), partition=partition)
        producer.flush()


def copy(server: str, source: str, target: str, records: str) -> None:
    producer, consumer = Producer({"bootstrap.servers": server}), Consumer({"bootstrap.servers": server, "group.id": "copy"})
    consumer.assign([TopicPartition(source, partition, 0) for partition in consumer.list_topics(source).topics[source].partitions])
    for _ in range(int(records)):
        record = consumer.poll(60)
        producer.produce(target, record.value(), partition=record.partition())
    producer.flush()


def latency(server: str, topic: str, seconds: str) -> None:
    producer = Producer({"bootstrap.servers": server, "linger.ms": 0, "socket.nagle.disable": True})
    producer.list_topics(topic)
    producer.produce(topic, b"first")
    producer.flush()
    times: list[float] = []
    due = time.monotonic()
    for _ in range(200 * int(seconds)):
        producer.produce(topic, b"x" * 100, on_delivery=lambda _, record: times.append(record.latency()))
        due += 0.005
        while (rest := due - time.monotonic()) > 0:
            producer.poll(max(rest, 0.001))
    producer.flush()
    print(1000 * sorted(times)[len(times) * 99 // 100])


if __name__ == "__main__":
    {"time": measure, "fill": fill, "copy": copy, "latency": latency}[sys.argv[1]](*sys.argv[2:])
