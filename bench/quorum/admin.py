"""The probes of work that passes through the metadata."""

import statistics
import struct
import sys
import time
from uuid import uuid4

from wire import Server, batch_of, text

NO_TAGS = b"\0"


def compact(value: bytes) -> bytes:
    assert len(value) < 127
    return bytes([len(value) + 1]) + value


def require_success(server: Server, work: str) -> None:
    if error := server.number(2):
        sys.exit(f"{work} has failed with error {error}.")


def topics(prefix: str, arguments: list[str]) -> dict[str, float]:
    port, count = map(int, arguments)
    server, began = Server(port), time.monotonic()
    asked = b"".join(text(f"{prefix}-{number}") + struct.pack(">ihii", 1, 3, 0, 0) for number in range(count))
    server.call(19, 4, struct.pack(">i", count) + asked + struct.pack(">ib", 170_000, 0))
    server.at += 8
    for _ in range(count):
        server.skip(2, 1)
        require_success(server, "CreateTopics")
        server.skip(2, 1)
    return {"milliseconds": 1000 * (time.monotonic() - began)}


class Producer:
    """Sends what Java's client sends: one request to each leader at once, and then the commit."""

    def __init__(self, port: int, topic: str) -> None:
        self.name, self.topic = uuid4().hex, topic
        first = Server(port)
        ports = [leader for leader, _, _ in first.partitions(topic)[:4]]
        self.leaders = {Server(port): [partition for partition, leader in enumerate(ports) if leader == port] for port in set(ports)}
        first.call(10, 1, text(self.name) + b"\1")
        first.at += 4
        require_success(first, "FindCoordinator")
        _, _, _, coordinator = first.skip(2, 1), first.number(4), first.skip(2, 1), first.number(4)
        self.coordinator = Server(coordinator)
        self.coordinator.call(22, 1, text(self.name) + struct.pack(">i", 60_000))
        self.identity = self.read_identity(4, "InitProducerId")

    def read_identity(self, skipped: int, work: str) -> tuple[int, int]:
        self.coordinator.at += skipped
        require_success(self.coordinator, work)
        return self.coordinator.number(8), self.coordinator.number(2)

    def commit_one(self) -> float:
        head, batch = NO_TAGS + compact(self.name.encode()), compact(batch_of(*self.identity))
        began = time.monotonic()
        for server, partitions in self.leaders.items():
            parts = bytes([len(partitions) + 1]) + b"".join(struct.pack(">i", partition) + batch + NO_TAGS for partition in partitions)
            server.send(0, 12, head + struct.pack(">hib", -1, 30_000, 2) + compact(self.topic.encode()) + parts + 2 * NO_TAGS)
        for server, partitions in self.leaders.items():
            server.receive()
            server.at += 4 + len(self.topic)
            for _ in partitions:
                server.at += 4
                require_success(server, "Produce")
                server.at += 27
        self.coordinator.call(26, 5, head + struct.pack(">qhb", *self.identity, 1) + NO_TAGS)
        self.identity = self.read_identity(5, "EndTxn")
        return time.monotonic() - began


def transact(topic: str, arguments: list[str]) -> dict[str, float]:
    """Each producer commits twenty transactions, so that every node is the coordinator of some."""
    port, count = map(int, arguments)
    producers = (Producer(port, topic) for _ in range(count // 20))
    return {"milliseconds": 1000 * statistics.median(producer.commit_one() for producer in producers for _ in range(20))}
