"""A compacted topic whose keys come and go."""

import random

from loads.common import Period, read_all, store
from servers import Servers, require

TOPIC, PARTITIONS, KEYS = "shop.carts", 3, 2000


def run(servers: Servers, period: Period) -> str:
    config = {"cleanup.policy": "compact", "delete.retention.ms": 120_000, "segment.ms": 60_000}
    servers.create_topic(TOPIC, PARTITIONS, config)
    producer = servers.producer()
    latest: dict[str, bytes] = {}
    audits = 0
    for second in period.rounds(1):
        oldest = second * 5
        changes = {str(oldest + random.randrange(KEYS)): random.randbytes(500) for _ in range(100)}
        ended = [str(key) for key in range(oldest - 5, oldest) if str(key) in latest]
        store(producer, TOPIC, [*changes.items(), *((key, None) for key in ended)])
        latest = {key: value for key, value in (latest | changes).items() if key not in ended}
        if second % 30 == 29:
            stored = {message.key().decode(): message.value() for message in read_all(servers, TOPIC, PARTITIONS)}
            require({key: value for key, value in stored.items() if value} == latest, f"{TOPIC} differs from what was written.")
            audits += 1
    return f"{TOPIC}: {audits} readers found the latest value of each key, and no deleted one"
