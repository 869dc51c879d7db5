"""The rows that run by default: kload.c as Java's clients, and our own .NET client. Each is followed by the server's cost."""

import json
import random
from collections.abc import Iterator
from contextlib import contextmanager
from uuid import uuid4

from programs import Broker, Rows, Server

# The name of each shape of records, and its settings for kload.
SHAPES = [
    ("100 B in batches of 16 KiB", "records=3000000 partitions=6"),
    ("1 KiB, one partition", "records=200000 size=1024"),
    ("1 KiB in batches of 256 KiB", "records=800000 size=1024 batch=262144 partitions=6"),
    ("100 B, 1,000 partitions", "records=2000000 batch=1200 partitions=1000 keyed=1"),
]
ONE_AT_A_TIME = "records=3000 batch=1 flight=1"


@contextmanager
def own_topic(server: Server) -> Iterator[str]:
    name = uuid4().hex
    yield name
    server.streamctl("topic", "delete", name, "--yes")


def kload(server: Broker, verb: str, topic: str, settings: str) -> dict[str, float]:
    """Adds the server's processor time to the figures. It counts until the server is quiet, so it includes the last upload."""
    server.settle()
    before = server.processor_seconds()
    found = server.kload(verb, topic, settings)
    server.settle()
    return found | {"processor": server.processor_seconds() - before}


def produce(server: Server, settings: str) -> dict[str, float]:
    with own_topic(server) as topic:
        return kload(server, "produce", topic, settings)


def warm_up(server: Server) -> None:
    """Gives the compiler what the rows use."""
    for settings in ("records=3000000 partitions=6", "records=300000 batch=1200 partitions=100 keyed=1"):
        with own_topic(server) as topic:
            kload(server, "produce", topic, settings)
            kload(server, "fetch", topic, settings)
    produce(server, ONE_AT_A_TIME)


def rate(work: str, found: dict[str, float]) -> Rows:
    yield f"{work}, records/s", found["recordsPerSecond"]
    yield f"{work}, processor s", found["processor"]


def throughput(server: Server) -> Rows:
    for name, settings in SHAPES:
        with own_topic(server) as topic:
            yield from rate(f"write {name}", kload(server, "produce", topic, settings))
            yield from rate(f"read {name}", kload(server, "fetch", topic, settings))

    # A topic of its own, because the first reader leaves the manifest in the cache.
    name, settings = SHAPES[-1]
    with own_topic(server) as topic:
        kload(server, "produce", topic, settings)
        yield from rate(f"read {name}, without rotation", kload(server, "fetch", topic, f"{settings} rotates=0"))
    yield from rate("64 producers that wait", produce(server, "records=40000 batch=1 flight=1 producers=64 partitions=6"))


def latency(server: Server) -> Rows:
    yield "one at a time, p50, ms", produce(server, ONE_AT_A_TIME)["p50"]
    yield from steady(server, per_second=50_000, seconds=8)


def steady(server: Server, per_second: int, seconds: int) -> Rows:
    """The run must be long enough for an upload, which begins at 32 MiB or after 30 s."""
    found = produce(server, f"records={per_second * seconds} rate={per_second} partitions=6")
    yield f"{per_second:,} records/s, p99, ms", found["p99"]
    yield f"{per_second:,} records/s, processor s", found["processor"]


def dotnet_write(server: Server, topic: str, *arguments: object) -> dict[str, float]:
    return server.streamctl("bench", "produce", topic, "--batch-records", 10_000, *arguments)


def dotnet_steady(server: Server, topic: str, per_second: int, seconds: int) -> Rows:
    before = server.processor_seconds()
    found = dotnet_write(server, topic, "--rate", per_second, "--count", per_second * (seconds + 5), "--warm-up", per_second * 5)
    work = f".NET: {per_second:,} records/s"
    yield f"{work}, p50, ms", found["p50"]
    yield f"{work}, p99, ms", found["p99"]
    yield f"{work}, processor s", server.processor_seconds() - before
    yield f"{work}, peak memory of the producer, MiB", found["peakMebibytes"]


def rates(server: Server) -> Rows:
    yield from steady(server, per_second=5000, seconds=32)
    with own_topic(server) as topic:
        server.streamctl("topic", "create", topic, "--partitions", 6)
        yield from dotnet_steady(server, topic, per_second=100_000, seconds=10)


def dotnet(server: Server) -> Rows:
    with own_topic(server) as topic:
        server.streamctl("topic", "create", topic, "--partitions", 6)
        yield from dotnet_steady(server, topic, per_second=50_000, seconds=60)
        yield ".NET: one at a time, p50, ms", dotnet_write(server, topic, "--one-at-a-time", "--count", 5000, "--warm-up", 3000)["p50"]

    # A topic of its own. The reader starts at the first record, and would otherwise read the small batches of the steady rates.
    with own_topic(server) as topic:
        server.streamctl("topic", "create", topic, "--partitions", 6)
        yield ".NET: write 100 B, records/s", dotnet_write(server, topic, "--count", 3_000_000)["recordsPerSecond"]
        yield ".NET: read 100 B, records/s", server.streamctl("bench", "consume", topic, "--count", 3_000_000)["recordsPerSecond"]
    yield ".NET: size of JSON orders with LZ4, %", 100 * stored_bytes(server, "lz4") / stored_bytes(server, "none")


def order(chance: random.Random) -> str:
    items = [{"sku": f"SKU-{chance.randrange(10**5):05}", "count": chance.randint(1, 9)} for _ in range(chance.randint(1, 3))]
    return json.dumps({
        "orderId": f"{chance.getrandbits(128):032x}",
        "customerId": chance.randrange(10**6),
        "placedAt": f"2027-01-01T10:{chance.randrange(60):02}:{chance.randrange(60):02}.{chance.randrange(1000):03}Z",
        "state": chance.choice(["placed", "paid", "shipped"]),
        "total": chance.randrange(10**5) / 100,
        "currency": "EUR",
        "items": items,
    }, separators=(",", ":"))


def stored_bytes(server: Server, compression: str) -> float:
    count, chance, file = 20_000, random.Random(1), server.tools / "orders.jsonl"
    file.write_text("".join(f"{order(chance)}\n" for _ in range(count)))
    with own_topic(server) as topic:
        server.streamctl("topic", "create", topic, "--partitions", 1)
        server.streamctl("produce", topic, "--file", file, "--compression", compression)
        return kload(server, "fetch", topic, f"records={count}")["bytes"]
