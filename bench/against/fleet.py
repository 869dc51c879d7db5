"""The group "agent": what a GB costs one agent of a fleet, in processor time and in requests to the bucket."""

import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from programs import Rows, Server
from server import kload, own_topic
from sites import serve_agent

GIGABYTES = 0.3
RECORDS = f"records={GIGABYTES * 1e6:.0f} size=1000"
SHAPES = [
    ("6 partitions", f"{RECORDS} batch=262144 partitions=6 producers=2 keyed=1"),
    ("1,000 partitions", f"{RECORDS} batch=1100 partitions=1000 producers=2 keyed=1"),
]

# By default, merging looks for work once a minute, and its cost would fall into a later row.
MERGING = "Merging:Interval=2s"
MERGING_SECONDS = 12


def cost(agent: Server, name: str, work: Callable[[], object]) -> Rows:
    gets_before, seconds_before = agent.store_reads(), agent.processor_seconds()
    work()
    seconds, gets = agent.processor_seconds() - seconds_before, agent.store_reads() - gets_before
    yield f"agent: {name}, processor s for a GB", seconds / GIGABYTES
    yield f"agent: {name}, GETs for a GB", gets / GIGABYTES


def write(agent: Server, topic: str, settings: str, is_followed: bool) -> None:
    with ThreadPoolExecutor() as pool:
        readers = [pool.submit(kload, agent, "fetch", topic, settings)] if is_followed else []
        kload(agent, "produce", topic, settings)
        for reader in readers:
            reader.result()
    time.sleep(MERGING_SECONDS)
    agent.settle()


def shape(agent: Server, name: str, settings: str) -> Rows:
    with own_topic(agent) as topic:
        yield from cost(agent, f"write {name}", lambda: write(agent, topic, settings, is_followed=False))
        yield from cost(agent, f"catch up on {name}", lambda: kload(agent, "fetch", topic, settings))
    with own_topic(agent) as topic:
        yield from cost(agent, f"write {name} with a reader at the end", lambda: write(agent, topic, settings, is_followed=True))


def agent(tools: Path, checkout: Path, is_secure: bool) -> Rows:
    with serve_agent(tools, checkout, MERGING, is_secure=is_secure) as server:
        with own_topic(server) as topic:
            for verb in ("produce", "fetch"):
                kload(server, verb, topic, "records=100000 size=1000 partitions=100 producers=2 keyed=1")
        for name, settings in SHAPES:
            yield from shape(server, name, settings)
