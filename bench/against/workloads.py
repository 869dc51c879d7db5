"""The work behind the rows. Each group yields (row, figure). A row that ends with "/s" is a rate; in all others, less is better."""

import time
from collections.abc import Callable
from pathlib import Path
from uuid import uuid4

from bare import bare
from disturbances import growth, tail
from fleet import agent
from programs import Broker, Rows, Server, figures, serve_floor
from server import dotnet, latency, rates, throughput, warm_up
from sites import serve, serve_cluster

LARGE_BATCHES = ("linger.ms=5",)
# By default the consumer pauses for a second whenever its queue is full, and for half a second at the end of a partition.
READING = ("queued.min.messages=10000000", "queued.max.messages.kbytes=2000000", "fetch.wait.max.ms=10")
TRANSACTIONS = 400
IDLE_SECONDS = 5
# A server uploads its records when the oldest is 30 s old.
UPLOAD_SECONDS = 35


def produce(server: Server, topic: str, count: int, size: int, partitions: int, *settings: str) -> float:
    return server.load("produce", server.create(topic, partitions), count, size, partitions, *settings)


def coordinating(server: Server) -> Rows:
    topic = server.create("coordinated", 4)
    transact = ("transact", topic, TRANSACTIONS, 100, 4, "transactional.id=bench", "linger.ms=0")
    server.load(*transact)
    server.settle()
    before = server.processor_seconds()
    rate = server.load(*transact)
    seconds = server.processor_seconds() - before
    yield "transactions over 4 partitions, commits/s", rate
    yield "such a transaction, processor ms", seconds * 1000 / TRANSACTIONS
    server.kload("commit", topic, "duration=10")
    yield "offsets of 8 groups, commits/s", server.kload("commit", topic, "duration=3")["commitsPerSecond"]
    seconds = 1 / server.load("create", "wide", 1, 1, 1000)
    seconds += 1000 / server.load("produce", "wide", 1000, 100, 1000, "linger.ms=0")
    uploaded_at = time.monotonic() + UPLOAD_SECONDS
    yield "1,000 partitions created and written, s", seconds
    time.sleep(max(0, uploaded_at - time.monotonic()))
    before = server.processor_seconds()
    time.sleep(IDLE_SECONDS)
    yield "those partitions when idle, % of a core", (server.processor_seconds() - before) * 100 / IDLE_SECONDS


def idle_consumers(broker: Broker, topic: str) -> float:
    return broker.connections("idle", topic, 1000, 2, broker.pids[0])["corePercent"]


def idle(tools: Path, checkout: Path) -> Rows:
    # The listeners share the limit of open files, so gRPC and HTTP must leave Kafka's port its 10,000.
    with serve(tools, checkout, "ConnectionsMax=100") as server:
        idle_consumers(server, server.create("idle", 1))
        yield "1,000 idle consumers, % of a core", idle_consumers(server, "idle")
        yield "10,000 connections, resident memory, MiB", server.connections("open", 10_000, server.pids[0])["mib"]
        server.create("wide", 10_000)
        yield "metadata of 10,000 partitions, p50, ms", server.connections("metadata", 21)["p50"]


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


SHARING_A_SERVER: dict[str, Callable[[Server], Rows]] = {group.__name__: group for group in (throughput, latency, dotnet, rates, coordinating)}
ON_THEIR_OWN = {group.__name__: group for group in (idle, tail, growth, disk, bucket, bare)}
SECURED = [*SHARING_A_SERVER, "agent"]
GROUPS = [*SECURED, *ON_THEIR_OWN, "confluent"]
SITES = {"server": serve, "cluster": serve_cluster}
DEFAULT_GROUPS = ["throughput", "latency", "dotnet", "rates"]


def measure(tools: Path, checkout: Path, groups: list[str], site: str, is_secure: bool) -> Rows:
    if SHARING_A_SERVER.keys() & groups:
        with SITES[site](tools, checkout, is_secure=is_secure) as server:
            yield from measure_site(server, groups)
    if "agent" in groups:
        yield from agent(tools, checkout, is_secure)
    for name, group in ON_THEIR_OWN.items():
        yield from group(tools, checkout) if name in groups else ()


def measure_site(server: Server, groups: list[str]) -> Rows:
    warm_up(server)
    for name, group in SHARING_A_SERVER.items():
        for row in group(server) if name in groups else ():
            server.settle()
            yield row
    yield "peak memory of a server over all of the above, MiB", server.mebibytes("VmHWM")


def measure_peers(tools: Path, checkout: Path, groups: list[str]) -> Rows:
    """Measures what some targets refer to: the disk, the floor and Confluent.Kafka."""
    plain = figures(tools / "disk", tools / "disk.bin", 1000, 1000)
    yield "disk: write 1 GB and sync once, MB/s", plain["megabytesPerSecond"]
    yield "disk: read it, MB/s", plain["readMegabytesPerSecond"]
    yield "disk: write 4 KiB and sync, p50, ms", plain["syncP50"]
    if "idle" in groups:
        with serve_floor(tools, "floor") as floor:
            yield "floor.c: 1,000 idle consumers, % of a core", idle_consumers(floor, "idle")
    if "confluent" in groups:
        program = ("dotnet", tools / "confluent/StreamHouse.ConfluentBenchmark.dll")
        with serve(tools, checkout) as server:
            theirs = figures(*program, server.kafka, server.create("peer", 1), 2_000_000)
        with serve(tools, checkout) as server:
            ours = figures(*program, server.grpc, server.create("peer", 1), 2_000_000)
        for work in ("produce", "consume"):
            yield f"Confluent.Kafka: {work} 100 B, records/s", theirs[work]
            yield f"our .NET client, by batches: {work}, times that", ours[work] / theirs[work]
