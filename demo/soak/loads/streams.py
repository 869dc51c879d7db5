"""Topics that get records at a steady rate. A record's content follows from its partition and offset, so any reader can check it."""

import random
import time
from array import array
from dataclasses import dataclass
from functools import partial

from loads.common import Message, Period, read_all, take
from servers import PATIENCE, Servers, require

NOISE = random.Random(0).randbytes(1 << 20)
BURST_SECONDS = 0.1

# The servers reclaim once a minute. With the same period, this load would count as the cost of each move.
REREAD_SECONDS = 47


@dataclass(frozen=True)
class Stream:
    topic: str
    partitions: int
    record_bytes: int
    records_per_second: float
    retention_seconds: int

    def content(self, partition: int, offset: int) -> bytes:
        head = f"{self.topic} {partition} {offset} ".encode()
        start = offset * 7919 % (len(NOISE) - self.record_bytes)
        return head + NOISE[start:start + self.record_bytes - len(head)]

    def check(self, message: Message) -> None:
        partition, offset = message.partition(), message.offset()
        require(message.value() == self.content(partition, offset), f"{self.topic}/{partition} has a wrong record at offset {offset}.")

    def due(self, number: int, period: Period) -> float:
        """Records go to the partitions in turn, and never before this time."""
        return period.start + number / self.records_per_second


# The quiet topic shares objects with the others, and outlives their records.
STREAMS = [
    Stream("shop.clicks", partitions=6, record_bytes=10_000, records_per_second=590, retention_seconds=30),
    Stream("shop.orders", partitions=3, record_bytes=2000, records_per_second=100, retention_seconds=180),
    Stream("shop.refunds", partitions=3, record_bytes=100, records_per_second=1, retention_seconds=600),
]


def create(servers: Servers) -> None:
    for stream in STREAMS:
        servers.create_topic(stream.topic, stream.partitions, {"retention.ms": stream.retention_seconds * 1000})


def flow(stream: Stream, servers: Servers, period: Period) -> str:
    """Writes a stream and follows it with a group. Leaves the times of each record's sending and acknowledgement in a file."""
    producer, consumer = servers.producer(), servers.consumer(f"{stream.topic}.readers")
    consumer.subscribe([stream.topic])
    times, read, sent = array("d"), [0] * stream.partitions, 0
    inferred = array("q")

    def acknowledge(offset: int, sent_at: float, error: object, message: Message) -> None:
        require(not error, f"A record for {stream.topic} was not acknowledged: {error}")
        # If a batch has an unknown outcome and the next one is stored, librdkafka reports both, the first without offsets. The group checks those.
        if message.offset() is None:
            inferred.append(offset)
        require(message.offset() in (offset, None), f"{stream.topic}/{message.partition()} has stored record {offset} at offset {message.offset()}.")
        times.extend((sent_at, sent_at + message.latency()))

    while time.time() < period.end or sum(read) < sent or len(producer):
        require(time.time() < period.end + PATIENCE, f"The group of {stream.topic} has read only {sum(read)} of {sent} records.")
        while stream.due(sent, period) <= time.time() < period.end:
            offset, partition = divmod(sent, stream.partitions)
            report = partial(acknowledge, offset, time.time())
            producer.produce(stream.topic, stream.content(partition, offset), partition=partition, on_delivery=report)
            sent += 1
        # librdkafka measures a record's latency when it is polled. So the producer waits here, and the consumer does not.
        next_burst = time.monotonic() + BURST_SECONDS
        while (left := next_burst - time.monotonic()) > 0:
            producer.poll(left + 0.001)
        for message in take(consumer, 0):
            partition, offset = message.partition(), message.offset()
            stream.check(message)
            require(offset <= read[partition], f"The group of {stream.topic}/{partition} has missed the offsets {read[partition]} to {offset - 1}.")
            read[partition] = max(read[partition], offset + 1)
    consumer.close()
    (servers.folder / f"{stream.topic}.times").write_bytes(times.tobytes())
    return f"{stream.topic}: {sent} records were acknowledged ({len(inferred)} without an offset), and read at their offsets"


def reread(servers: Servers, period: Period) -> str:
    """Reads the older records too, which have been merged or moved. Only records beyond the retention may be missing."""
    count = 0
    for _ in period.rounds(REREAD_SECONDS):
        for stream in STREAMS[1:]:
            expected = [0] * stream.partitions
            for message in read_all(servers, stream.topic, stream.partitions):
                partition, offset = message.partition(), message.offset()
                stream.check(message)
                has_expired = stream.due((offset - 1) * stream.partitions + partition, period) < time.time() - stream.retention_seconds
                require(offset == expected[partition] or has_expired, f"{stream.topic}/{partition} has lost records below offset {offset}.")
                expected[partition] = offset + 1
                count += 1
    return f"new readers: {count} older records were read again, and none had gone early"
