"""zones.py PROGRAM FOLDER [NODES [PARTITIONS]]: forms a cluster in three zones, kills one zone, and starts it again.

The defaults are 21 nodes and 10,000 quorum partitions. Each partition gets a record before, during and after the loss, and must then have these
three. nodes.py says how to start the script.
"""
import contextlib
import pathlib
import re
import sys
import time

from clients import read, settings_of
from confluent_kafka import Producer
from machines import PASSWORD, ZONES
from nodes import Nodes

PATIENCE = 600
TOPIC_SIZE = 500

count, partitions = map(int, [*sys.argv[3:], *[21, 10_000][len(sys.argv) - 3:]])
assert 3 <= count <= 200 and partitions > 0, "The script needs 3 to 200 nodes, and at least one partition."
nodes = Nodes(sys.argv[1], sys.argv[2], PATIENCE)
topics = {f"topic-{first // TOPIC_SIZE}": min(TOPIC_SIZE, partitions - first) for first in range(0, partitions, TOPIC_SIZE)}


@contextlib.contextmanager
def step(text):
    print(f"{time.strftime('%T')} {text}", end="", flush=True)
    began = time.monotonic()
    yield
    print(f": {time.monotonic() - began:.1f} s", flush=True)


def write(number):
    """Writes a number to each partition."""
    outcomes = []
    for topic, size in topics.items():
        for partition in range(size):
            producer.produce(topic, b"%d" % number, partition=partition, on_delivery=lambda error, _: outcomes.append(error))
    nodes.until("record in each partition", lambda: producer.flush(1) == 0, explain=lambda: (len(outcomes), nodes.find_troubles()))
    assert outcomes == [None] * partitions, f"Writes have failed: {set(map(str, filter(None, outcomes)))}"


def check_spread():
    found = [partition for topic in topics for partition in nodes.list_replicas(topic)]
    assert len(found) == partitions, f"The cluster lists {len(found)} partitions."
    for partition in found:
        assert sorted(replica["zone"] for replica in partition["replicas"]) == list(ZONES), f"A partition lacks a zone: {partition}"


def peak_mib(machine):
    return int(re.search(r"VmHWM:\s*(\d+)", pathlib.Path(f"/proc/{machine.process.pid}/status").read_text())[1]) >> 10


with step(f"{count} nodes form a cluster"):
    while len(nodes) < count:
        nodes.grow(min(3, count - len(nodes)))
with step(f"{partitions} partitions get their replicas"):
    for topic, size in topics.items():
        nodes.create_topic(topic, size, "quorum")
    nodes.await_whole()
check_spread()
settings = settings_of([m.address for m in nodes], PASSWORD)
producer = Producer({**settings, "enable.idempotence": True, "message.timeout.ms": 0, "queue.buffering.max.messages": partitions})
with step("each takes a record"):
    write(0)
leader = nodes.until("leader", lambda: (nodes.ask("/v1/cluster/nodes") or {}).get("leader"))
zone = next(m.zone for m in nodes if m.name == leader)
lost = [m for m in nodes if m.zone == zone]
with step(f"the {len(lost)} nodes of zone {zone} are killed with the metadata's leader, and each partition takes a record"):
    for machine in lost:
        machine.process.kill()
        nodes.remove(machine)
    write(1)
with step("the zone returns, and all replicas are in sync"):
    nodes.extend(lost)
    nodes.await_whole(lost)
check_spread()
with step("each takes a record"):
    write(2)
with step("each returns its three records"):
    for topic, size in topics.items():
        for partition, records in enumerate(read(settings, topic, size)):
            assert records == {0: 0, 1: 1, 2: 2}, f"{topic}/{partition} has {records}."
print(f"{count} nodes with {partitions} partitions have lost a zone and recovered. The largest has used {max(map(peak_mib, nodes))} MiB.")
