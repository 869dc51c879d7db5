"""The few requests of Kafka's protocol that the probes need. They talk only to 127.0.0.1."""

import socket
import struct
import sys
import time
from collections.abc import Callable

PATIENCE_SECONDS = 180


def text(value: str) -> bytes:
    return struct.pack(">h", len(value)) + value.encode()


def crc32c(data: bytes) -> int:
    state = 0xFFFFFFFF
    for byte in data:
        state ^= byte
        for _ in range(8):
            state = (state >> 1) ^ (0x82F63B78 if state & 1 else 0)
    return state ^ 0xFFFFFFFF


def batch_of(producer: int = -1, epoch: int = -1) -> bytes:
    """Returns a batch of one record. With a producer, it is the first one of a transaction."""
    now = int(time.time() * 1000)
    attributes, sequence = (0, -1) if producer < 0 else (16, 0)
    checked = struct.pack(">hiqqqhii", attributes, 0, now, now, producer, epoch, sequence, 1) + bytes([14, 0, 0, 0, 1, 2, 118, 0])
    return struct.pack(">qiibI", 0, len(checked) + 9, -1, 2, crc32c(checked)) + checked


def wait_until(condition: Callable[[], bool], interval: float) -> None:
    end = time.monotonic() + PATIENCE_SECONDS
    while not condition():
        if time.monotonic() > end:
            sys.exit(f"{' '.join(sys.argv)}: no result after {PATIENCE_SECONDS} s")
        time.sleep(interval)


class Server:
    """One connection, and a reader of its last response."""

    def __init__(self, port: int, timeout: float = PATIENCE_SECONDS) -> None:
        self.socket = socket.create_connection(("127.0.0.1", port), timeout)
        self.input = self.socket.makefile("rb")
        self.response = b""
        self.at = 0

    def call(self, key: int, version: int, body: bytes) -> None:
        self.send(key, version, body)
        self.receive()

    def send(self, key: int, version: int, body: bytes) -> None:
        request = struct.pack(">hhi", key, version, 0) + text("probe") + body
        self.socket.sendall(struct.pack(">i", len(request)) + request)

    def receive(self) -> None:
        self.response, self.at = self.input.read(int.from_bytes(self.input.read(4), "big")), 4
        if not self.response:
            raise ConnectionResetError

    def number(self, size: int) -> int:
        self.at += size
        return int.from_bytes(self.response[self.at - size : self.at], "big", signed=True)

    def skip(self, count_size: int, item_size: int) -> int:
        count = max(0, self.number(count_size))
        self.at += count * item_size
        return count

    def produce(self, topic: str, partition: int, batch: bytes) -> int | None:
        """Writes with acks=all. Returns the offset, or None after a refusal."""
        self.call(0, 3, struct.pack(">hhii", -1, -1, 5000, 1) + text(topic) + struct.pack(">iii", 1, partition, len(batch)) + batch)
        self.at += 12 + len(text(topic))
        return self.number(8) if self.number(2) == 0 else None

    def has_record(self, topic: str, partition: int, offset: int) -> bool:
        self.call(1, 4, struct.pack(">iiiibi", -1, 0, 1, 100, 0, 1) + text(topic) + struct.pack(">iiqi", 1, partition, offset, 100))
        self.at += 16 + len(text(topic))
        error, _, _, size = self.number(2), self.number(16), self.skip(4, 16), self.number(4)
        return error == 0 and size > 0

    def partitions(self, topic: str) -> list[tuple[int, int, int]]:
        """Returns the leader's port (0 for none), the epoch and the number of replicas in sync, from version 7 of Metadata."""
        self.call(3, 7, struct.pack(">i", 1) + text(topic) + b"\0")
        self.at += 4
        ports: dict[int, int] = {}
        for _ in range(self.number(4)):
            node, _, port, _ = self.number(4), self.skip(2, 1), self.number(4), self.skip(2, 1)
            ports[node] = port
        self.skip(2, 1)
        self.at += 10 + len(text(topic)) + 1
        found: list[tuple[int, int, int]] = []
        for _ in range(self.number(4)):
            self.at += 6
            leader, epoch, _, in_sync, _ = self.number(4), self.number(4), self.skip(4, 4), self.skip(4, 4), self.skip(4, 4)
            found.append((ports.get(leader, 0), epoch, in_sync))
        return found or [(0, 0, 0)]
