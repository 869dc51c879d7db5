"""The groups "tail" and "growth": what background work and size do to a producer that has nothing to do with them."""

import random
import struct
import subprocess
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path

from programs import API_VERSIONS, Rows, Server, ask
from sites import serve

OFFSET_COMMIT = 8
HURRIED = ("Compaction:Interval=200ms", "Lifecycle:RetentionInterval=200ms", "Merging:Interval=1h", "Merging:ObjectsMax=100")


def p99_beside(server: Server, topic: str, work: Callable[[], object] = lambda: None) -> float:
    """The work begins with the three seconds that the client measures."""
    with ThreadPoolExecutor() as pool:
        measured = pool.submit(server.client, "steady", server.create(topic, 1), 50_000, 3)
        time.sleep(1)
        work()
        return measured.result()["ackP99"]


def tail(tools: Path, checkout: Path) -> Rows:
    # Each run writes 22 MB. With these objects, the first three runs have no upload, and the fourth has one.
    with serve(tools, checkout, *HURRIED, "LocalUploads:FlushBytes=80000000", "LocalUploads:FlushInterval=1h") as server:
        yield "p99 in the first seconds after a start, ms", p99_beside(server, "start")
        p99_beside(server, "warm")
        yield "p99 of a warm server that only collects garbage, ms", p99_beside(server, "calm")
        yield "p99 during the first upload, ms", p99_beside(server, "first")
        server.load("produce", "first", 60_000, 1000, 1)
        server.settle()
        yield "p99 during a later upload, ms", p99_beside(server, "later")

        server.streamctl("topic", "create", "small", "--partitions", 1, "--durability", "object")
        server.load("waiting", "small", 194, 100_000, 1, "linger.ms=0")
        server.settle()
        yield "p99 during a merge, ms", p99_beside(server, "merge", lambda: server.load("waiting", "small", 10, 100_000, 1, "linger.ms=0"))

        records = "".join(f"{random.randrange(600_000):016}:{'v' * 184}\n" for _ in range(1_000_000))
        subprocess.run(["kcat", "-P", "-b", server.kafka, "-t", server.create("keyed", 1), "-K:"], input=records, text=True, check=True)
        server.settle()
        server.streamctl("topic", "alter", "keyed", "--config", "cleanup.policy=compact", "--config", "segment.ms=1")
        yield "p99 during compaction, ms", p99_beside(server, "compaction")

        server.settle()
        server.streamctl("topic", "alter", "small", "--config", "retention.ms=3000")
        server.load("waiting", "small", 90, 100_000, 1, "linger.ms=0")
        yield "p99 during retention, ms", p99_beside(server, "retention")


def partitions(server: Server, count: int, _: ExitStack) -> None:
    topic = server.create(f"wide-{count}", count)
    server.streamctl("bench", "produce", topic, "--count", count, "--size", 100, "--batch-records", 1)
    server.load("consume", topic, count, 100, count, "fetch.wait.max.ms=10")


def connections(server: Server, count: int, held: ExitStack) -> None:
    for _ in range(count):
        ask(held.enter_context(server.connect()), API_VERSIONS, 0)


def groups(server: Server, count: int, held: ExitStack) -> None:
    link = held.enter_context(server.connect())
    for number in range(count):
        commit = struct.pack(">h12sihqih5siiqh", 12, b"%06d%06d" % (count, number), -1, 0, -1, 1, 5, b"other", 1, 0, 1, 0)
        if not ask(link, OFFSET_COMMIT, 2, commit).endswith(b"\0\0"):
            raise SystemExit("The server refused an offset.")


def objects(server: Server, count: int, _: ExitStack) -> None:
    server.streamctl("topic", "create", f"small-{count}", "--partitions", 1, "--durability", "object")
    server.load("waiting", f"small-{count}", count, 100, 1, "linger.ms=0")
    server.load("consume", f"small-{count}", count, 100, 1, "fetch.wait.max.ms=10")


def growth(tools: Path, checkout: Path) -> Rows:
    for grow, few in ((partitions, 1000), (connections, 500), (groups, 1000), (objects, 200)):
        with serve(tools, checkout, "Merging:Enabled=false") as server, ExitStack() as held:
            server.client("one", server.create("other", 1), 2000)
            grow(server, few + 1, held)
            costs: list[tuple[float, ...]] = []
            for count in (few, 10 * few):
                server.settle()
                before = server.processor_seconds()
                grow(server, count, held)
                seconds = server.processor_seconds() - before
                server.settle()
                other = server.client("one", "other", 3000)
                costs.append((seconds, server.mebibytes("VmRSS"), other["p50"], other["p99"]))
        for cost, small, large in zip(("processor time", "resident memory", "p50 of another producer", "its p99"), *costs, strict=True):
            yield f"{10 * few:,} {grow.__name__} against {few:,}: {cost}, ratio", large / small
