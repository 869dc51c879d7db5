"""What all loads do."""

import itertools
import time
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from typing import Any

from confluent_kafka import Consumer, KafkaError, Producer, TopicPartition
from servers import PATIENCE, Servers, require

Message = Any


@dataclass(frozen=True)
class Period:
    """The time of the load, in seconds since 1970."""

    start: float
    end: float

    def rounds(self, seconds: float) -> Iterator[int]:
        """Counts rounds that take at least so long, until the end."""
        for number in itertools.count():
            began = time.time()
            if began >= self.end:
                return
            yield number
            time.sleep(max(0, min(began + seconds, self.end) - time.time()))


def store(producer: Producer, topic: str, records: Iterable[tuple[str, bytes | None]]) -> None:
    """Writes keys and values, and waits until all are acknowledged."""
    errors = []
    for key, value in records:
        producer.produce(topic, value, key, on_delivery=lambda error, _: error and errors.append(error))
    require(producer.flush(PATIENCE) == 0 and not errors, f"Records for {topic} were not acknowledged: {errors[:1]}")


def take(consumer: Consumer, seconds: float) -> list[Message]:
    """Returns the records that arrive within that time. librdkafka recovers from its errors by itself."""
    return [message for message in consumer.consume(1000, seconds) if not message.error()]


def read_all(servers: Servers, topic: str, partitions: int) -> Iterator[Message]:
    """Reads a topic as a new client, from its start to its end or to the records of now."""
    now_ms = time.time() * 1000
    consumer = servers.consumer("shop.auditors", enable_auto_commit=False, enable_partition_eof=True)
    consumer.assign([TopicPartition(topic, partition, -2) for partition in range(partitions)])
    unread, deadline = set(range(partitions)), time.monotonic() + PATIENCE
    while unread:
        require(time.monotonic() < deadline, f"The partitions {unread} of {topic} cannot be read to their end.")
        for message in consumer.consume(1000, 0.1):
            error = message.error()
            if not error:
                yield message
            is_last = error.code() == KafkaError._PARTITION_EOF if error else message.timestamp()[1] > now_ms
            if is_last:
                unread.discard(message.partition())
    consumer.close()
