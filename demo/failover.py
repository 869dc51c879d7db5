"""failover.py SERVERS TOPIC PID: kills the leader of partition 0, and measures the time until a Kafka producer's next acknowledgement."""
import os
import signal
import sys
import time

from confluent_kafka import Producer


def append(producer: Producer, topic: str) -> None:
    outcomes: list[object] = []

    def delivered(error: object, _message: object) -> None:
        outcomes.append(error)

    producer.produce(topic, b"paid", partition=0, on_delivery=delivered)
    producer.flush(60)
    if outcomes != [None]:
        sys.exit(f"The record was not acknowledged: {outcomes}")


def main(servers: str, topic: str, leader: str) -> None:
    producer = Producer({"bootstrap.servers": servers, "enable.idempotence": True, "linger.ms": 0, "log_level": 0})
    for _ in range(100):
        append(producer, topic)
    killed = time.monotonic()
    os.kill(int(leader), signal.SIGKILL)
    append(producer, topic)
    print(f"  The next acknowledgement came {(time.monotonic() - killed) * 1000:.0f} ms after the kill, including the client's own pauses.")


main(*sys.argv[1:])
