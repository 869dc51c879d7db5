"""The work behind the rows. Each group yields (row, figure). A row that ends with "/s" is a rate; in all others, less is better."""

import time
from collections.abc import Callable
from pathlib import Path
from uuid import uuid4

from disturbances import growth, tail
from programs import Broker, Rows, Server, figures, serve, serve_peer

# With these, librdkafka sends what Java's producer sends by default.
SMALL_BATCHES = ("batch.size=16384", "max.in.flight=5", "enable.idempotence=true", "linger.ms=5")
LARGE_BATCHES = ("linger.ms=5",)
# By default the consumer pauses for a second whenever its queue is full, and for half a second at the end of a partition.
READING = ("queued.min.messages=10000000", "queued.max.messages.kbytes=2000000", "fetch.wait.max.ms=10")
TLS = ("security.protocol=ssl", "enable.ssl.certificate.verification=false")
END_TXN = 26

ONE_AT_A_TIME = "one at a time, p50, ms"
STEADY = "50,000 records/s, p99, ms"
LARGE = "produce 100 B, large batches, records/s"
IDLE = "1,000 idle consumers, % of a core"


def warm_up(server: Server) -> None:
    server.load("produce", server.create("warm", 4), 35_000, 1024, 4, *SMALL_BATCHES)
    server.load("consume", "warm", 35_000, 1024, 4, *READING, "fetch.message.max.bytes=16384")
    server.settle()


def produce(server: Server, topic: str, count: int, size: int, partitions: int, *settings: str) -> float:
    return server.load("produce", server.create(topic, partitions), count, size, partitions, *settings)


def steady(broker: Broker, topic: str) -> float:
    return broker.client("steady", topic, 50_000, 1)["ackP99"]


def one_at_a_time(server: Server, work: Callable[[], float], count: int) -> tuple[float, float]:
    """Returns the result of the work, and the server's processor time for each request in microseconds."""
    before = server.processor_seconds()
    return work(), (server.processor_seconds() - before) * 1e6 / count


def requests(server: Server) -> Rows:
    yield STEADY, steady(server, server.create("steady", 1))
    median, processor = one_at_a_time(server, lambda: server.client("one", "warm", 2000)["p50"], 2200)
    yield ONE_AT_A_TIME, median
    yield "processor time of that request, µs", processor
    yield "32 producers that each wait for every record, records/s", server.load("waiting", "warm", 9600, 100, 32, "linger.ms=0")


def writing(server: Server) -> Rows:
    yield LARGE, produce(server, "large", 2_000_000, 100, 1, *LARGE_BATCHES)
    yield "produce 100 B, small batches, 4 partitions, records/s", produce(server, "short", 500_000, 100, 4, *SMALL_BATCHES)
    yield "produce 1 KiB, small batches, 1 partition, records/s", produce(server, "long", 60_000, 1024, 1, *SMALL_BATCHES)
    for codec in ("lz4", "zstd"):
        yield f"the same with {codec}, records/s", produce(server, codec, 30_000, 1024, 1, *SMALL_BATCHES, f"compression.codec={codec}")
    server.create("after", 1)
    rate = produce(server, "gigabyte", 1_000_000, 1024, 1, *LARGE_BATCHES)
    after = steady(server, "after")
    yield "produce 1 GB of 1 KiB, large batches, MB/s", rate * 1024 / 1e6
    yield "50,000 records/s after that gigabyte, p99, ms", after


def reading(server: Server) -> Rows:
    # A topic that the group "writing" has filled is read as it is.
    topics = [
        ("read 100 B, one partition", "large", 2_000_000, 100, 1, LARGE_BATCHES),
        ("read 1 KiB, one partition", "gigabyte", 600_000, 1024, 1, LARGE_BATCHES),
        ("read 100 B, written in small batches", "short", 500_000, 100, 4, SMALL_BATCHES),
        ("read 1 KiB, written in small batches", "long", 60_000, 1024, 1, SMALL_BATCHES),
        ("read 100 B, 1,000 partitions", "thousand", 1_000_000, 100, 1000, ("linger.ms=20",)),
        ("read 1 KiB, 6 partitions, batches of 256 KiB", "six", 300_000, 1024, 6, (*LARGE_BATCHES, "batch.size=262144")),
    ]
    for _, topic, count, size, partitions, settings in topics:
        if topic not in server.topics:
            produce(server, topic, count, size, partitions, *settings)
    server.settle()
    for row, topic, count, size, partitions, _ in topics:
        before = server.processor_seconds()
        rate = server.load("consume", topic, count, size, partitions, *READING)
        processor = server.processor_seconds() - before
        yield f"{row}, records/s", rate
        if partitions > 4:
            yield f"processor time of that read of {partitions:,}, s/GB", processor * 1e9 / (count * size)


def coordinating(server: Server) -> Rows:
    topic = server.create("coordinated", 4)
    rate = server.load("transact", topic, 200, 100, 4, "transactional.id=bench", "linger.ms=0") if server.offers(END_TXN) else None
    yield "transactions over 4 partitions, commits/s", rate
    yield "offsets of 8 groups, commits/s", server.connections("commit", topic, 8, 1)["commitsPerSecond"]
    seconds = 1 / server.load("create", "wide", 1, 1, 1000)
    yield "1,000 partitions created and written, s", seconds + 1000 / server.load("produce", "wide", 1000, 100, 1000, "linger.ms=0")


def idle(broker: Broker) -> Rows:
    topic = broker.create("idle", 1) if isinstance(broker, Server) else "idle"
    yield IDLE, broker.connections("idle", topic, 1000, 2, broker.pid)["corePercent"]


def dotnet(server: Server) -> Rows:
    topic = server.create("native", 1)
    write = ("bench", "produce", topic, "--size", 100, "--count")
    fast = ("--batch-records", 10_000, "--partition", 0)
    server.streamctl(*write, 2000, "--one-at-a-time")
    server.settle()
    yield ".NET: one at a time, p50, ms", server.streamctl(*write, 2000, "--one-at-a-time")["p50"]
    paced = server.streamctl(*write, 100_000, "--rate", 50_000)
    yield ".NET: 50,000 records/s, p50, ms", paced["p50"]
    yield ".NET: the same, p99, ms", paced["p99"]
    yield ".NET: produce 100 B, records/s", server.streamctl(*write, 2_000_000, *fast)["recordsPerSecond"]
    yield ".NET: consume 100 B, records/s", server.streamctl("bench", "consume", topic, "--count", 2_000_000)["recordsPerSecond"]


def tls(tools: Path, checkout: Path) -> Rows:
    with serve(tools, checkout, f"Kafka:TlsCertificatePath={tools}/certificate.pem", f"Kafka:TlsKeyPath={tools}/key.pem") as server:
        server.load("create", "secret", 1, 1, 1, *TLS)
        server.load("waiting", "secret", 5000, 100, 1, "linger.ms=0", *TLS)
        server.settle()
        rate, processor = one_at_a_time(server, lambda: server.load("waiting", "secret", 2000, 100, 1, "linger.ms=0", *TLS), 2000)
    yield "TLS: one at a time, records/s", rate
    yield "TLS: processor time of that request, µs", processor


def disk(tools: Path, checkout: Path) -> Rows:
    """A long write alone, for a run on a slow disk."""
    with serve(tools, checkout) as server:
        produce(server, "warm", 40_000, 1024, 1, *LARGE_BATCHES)
        server.settle()
        rate = produce(server, "long", 600_000, 1024, 1, *LARGE_BATCHES)
    yield "produce 600 MB of 1 KiB, large batches, MB/s", rate * 1024 / 1e6


def bucket(tools: Path, checkout: Path) -> Rows:
    # With these limits, the server keeps none of the records in memory.
    settings = (f"S3:Bucket={uuid4()}", "S3:CreateBucket=true", "Tail:RetainedBytesMax=0", "LocalUploads:FlushInterval=500ms")
    with serve(tools, checkout, *settings) as server:
        for topic, count, size, partitions in (("one", 150_000, 1024, 1), ("thousand", 500_000, 100, 1000)):
            produce(server, topic, count, size, partitions, "linger.ms=20")
            time.sleep(1)
            server.settle()
            rate = server.load("consume", topic, count, size, partitions, *READING)
            yield f"bucket: read {size:,} B, {partitions:,} partition{'s' * (partitions > 1)}, records/s", rate


SHARING_A_SERVER: dict[str, Callable[[Server], Rows]] = {group.__name__: group for group in (requests, writing, reading, coordinating, idle, dotnet)}
GROUPS = [*SHARING_A_SERVER, "tls"]
ON_REQUEST = ["tail", "growth", "disk", "bucket"]


def measure(tools: Path, checkout: Path, groups: list[str]) -> Rows:
    if SHARING_A_SERVER.keys() & groups:
        yield from measure_one_server(tools, checkout, groups)
    for group in (tls, tail, growth, disk, bucket):
        if group.__name__ in groups:
            yield from group(tools, checkout)


def measure_one_server(tools: Path, checkout: Path, groups: list[str]) -> Rows:
    with serve(tools, checkout) as server:
        warm_up(server)
        for name, group in SHARING_A_SERVER.items():
            if group is dotnet:
                yield "peak memory over all of the above, MiB", server.mebibytes("VmHWM")
            for row in group(server) if name in groups else ():
                server.settle()
                yield row


def measure_peers(tools: Path, checkout: Path, groups: list[str]) -> Rows:
    """Measures what some targets refer to: the disk, the mock broker, the floor and Confluent.Kafka."""
    if not SHARING_A_SERVER.keys() & groups:
        return
    synced = figures(tools / "disk", tools / "disk.bin", 1000, 1000)
    yield "disk: write 1 GB and sync once, MB/s", synced["megabytesPerSecond"]
    yield "disk: the same with a sync every 8 MiB, MB/s", figures(tools / "disk", tools / "disk.bin", 1000, 1, 8)["megabytesPerSecond"]
    yield "disk: write 4 KiB and sync, p50, ms", synced["syncP50"]
    with serve_peer(tools, "client", "mock") as mock:
        if "requests" in groups:
            yield f"mock broker: {ONE_AT_A_TIME}", mock.client("one", "one", 3000)["p50"]
            yield f"mock broker: {STEADY}", steady(mock, "steady")
        if "writing" in groups:
            yield f"mock broker: {LARGE}", mock.load("produce", "large", 2_000_000, 100, 1, *LARGE_BATCHES)
    if "idle" in groups:
        with serve_peer(tools, "floor") as floor:
            yield from ((f"floor.c: {row}", figure) for row, figure in idle(floor))
    if "dotnet" in groups:
        program = ("dotnet", tools / "confluent/StreamHouse.ConfluentBenchmark.dll")
        with serve(tools, checkout) as server:
            theirs = figures(*program, server.kafka, server.create("peer", 1), 2_000_000)
        with serve(tools, checkout) as server:
            ours = figures(*program, server.grpc, server.create("peer", 1), 2_000_000)
        for work in ("produce", "consume"):
            yield f"Confluent.Kafka: {work} 100 B, records/s", theirs[work]
            yield f"our .NET client, by batches: {work}, times that", ours[work] / theirs[work]
