"""Topics, producers and groups that live for a minute or so."""

import random
import time
from collections import deque

from loads.common import Period, store, take
from servers import PATIENCE, Servers, require

TOPICS_AT_ONCE = 20
CONFIGS = [{}, {"retention.ms": -1}, {"retention.ms": 120_000}, {"retention.bytes": 1 << 20}, {"cleanup.policy": "compact"}]


def run(servers: Servers, period: Period) -> str:
    topics: deque[str] = deque()
    count = 0
    for number in period.rounds(4):
        topics.append(f"shop.visit-{number}")
        servers.create_topic(topics[-1], random.randint(1, 8), random.choice(CONFIGS))
        visit(servers, topics[-1])
        if len(topics) > TOPICS_AT_ONCE:
            servers.delete_topic(topics.popleft())
        count += 1
    return f"visitors: {count} topics were created, and a new group read the records of each"


def visit(servers: Servers, topic: str) -> None:
    records = {str(key): random.randbytes(1000) for key in range(100)}
    store(servers.producer(compression_type=random.choice(["none", "gzip", "lz4", "zstd"])), topic, records.items())
    consumer = servers.consumer(f"{topic}.readers")
    consumer.subscribe([topic])
    read: dict[str, bytes] = {}
    deadline = time.monotonic() + PATIENCE
    while len(read) < len(records) and time.monotonic() < deadline:
        read |= {message.key().decode(): message.value() for message in take(consumer, 0.1)}
    consumer.close()
    require(read == records, f"A group has read {len(read)} of the {len(records)} records of {topic}, or wrong ones.")
