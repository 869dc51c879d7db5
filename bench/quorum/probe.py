"""Watches a quorum topic over Kafka's protocol, without the delays of a client's retries. Prints one JSON line.

probe.py whole TOPIC PORT...          waits until every partition has a leader and three replicas in sync. Prints the sum of the epochs
probe.py leaders TOPIC PID PORT...    kills the server at the first port, and waits until the others lead all partitions
probe.py kill TOPIC PORT=PID...       kills the leader of partition 0, and waits until another server acknowledges a record
probe.py pause TOPIC PORT... -- COMMAND...    runs a command that moves the leader, and prints the time without acknowledgements
"""

import itertools
import json
import os
import signal
import socket
import struct
import subprocess
import sys
import threading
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


def wait_until(condition: Callable[[], bool], interval: float) -> None:
    end = time.monotonic() + PATIENCE_SECONDS
    while not condition():
        if time.monotonic() > end:
            sys.exit(f"probe.py {' '.join(sys.argv[1:])}: no result after {PATIENCE_SECONDS} s")
        time.sleep(interval)


class Server:
    """One connection, and a reader of its last response."""

    def __init__(self, port: int) -> None:
        self.socket = socket.create_connection(("127.0.0.1", port), PATIENCE_SECONDS)
        self.input = self.socket.makefile("rb")
        self.response = b""
        self.at = 0

    def call(self, key: int, version: int, body: bytes) -> None:
        request = struct.pack(">hhi", key, version, 0) + text("probe") + body
        self.socket.sendall(struct.pack(">i", len(request)) + request)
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


def start_writers(topic: str, ports: list[int]) -> list[tuple[float, int]]:
    """Offers each server a record for partition 0 every 3 ms. Returns the growing list of the acknowledgements' times and ports."""
    now = int(time.time() * 1000)
    checked = struct.pack(">hiqqqhii", 0, 0, now, now, -1, -1, -1, 1) + bytes([14, 0, 0, 0, 1, 2, 118, 0])
    batch = struct.pack(">qiibI", 0, len(checked) + 9, -1, 2, crc32c(checked)) + checked
    body = struct.pack(">hhii", -1, -1, 5000, 1) + text(topic) + struct.pack(">iii", 1, 0, len(batch)) + batch
    acknowledged: list[tuple[float, int]] = []

    def write(server: Server, port: int) -> None:
        try:
            while True:
                server.call(0, 3, body)
                server.at += 12 + len(text(topic))
                if server.number(2) == 0:
                    acknowledged.append((time.monotonic(), port))
                time.sleep(0.003)
        except ConnectionError:
            return

    for port in ports:
        threading.Thread(target=write, args=(Server(port), port), daemon=True).start()
    wait_until(lambda: len(acknowledged) >= 30 and len({port for _, port in acknowledged[-30:]}) == 1, 0.01)
    return acknowledged


def whole(topic: str, arguments: list[str]) -> dict[str, float]:
    servers = [Server(int(port)) for port in arguments]
    wait_until(lambda: all(leader and in_sync >= 3 for server in servers for leader, _, in_sync in server.partitions(topic)), 0.1)
    return {"epochs": sum(epoch for _, epoch, _ in servers[0].partitions(topic))}


def leaders(topic: str, arguments: list[str]) -> dict[str, float]:
    pid, _, *others = map(int, arguments)
    server, killed = Server(others[0]), time.monotonic()
    os.kill(pid, signal.SIGKILL)
    wait_until(lambda: all(leader in others for leader, _, _ in server.partitions(topic)), 0.2)
    return {"milliseconds": 1000 * (time.monotonic() - killed)}


def kill(topic: str, arguments: list[str]) -> dict[str, float]:
    pids = {int(port): int(pid) for port, pid in (argument.split("=") for argument in arguments)}
    acknowledged = start_writers(topic, list(pids))
    killed, leader = time.monotonic(), acknowledged[-1][1]
    os.kill(pids[leader], signal.SIGKILL)
    wait_until(lambda: acknowledged[-1][1] != leader, 0.02)
    return {"pid": pids[leader], "milliseconds": 1000 * (min(at for at, port in acknowledged if at > killed and port != leader) - killed)}


def pause(topic: str, arguments: list[str]) -> dict[str, float]:
    split = arguments.index("--")
    acknowledged = start_writers(topic, [int(port) for port in arguments[:split]])
    first = len(acknowledged) - 1
    subprocess.run(arguments[split + 1 :], check=True, stdout=subprocess.DEVNULL)
    wait_until(lambda: acknowledged[-1][1] != acknowledged[first][1], 0.02)
    return {"milliseconds": 1000 * max(b[0] - a[0] for a, b in itertools.pairwise(acknowledged[first:]) if a[1] != b[1])}


COMMANDS = {command.__name__: command for command in (whole, leaders, kill, pause)}
if len(sys.argv) < 4 or sys.argv[1] not in COMMANDS:
    sys.exit(__doc__)
print(json.dumps(COMMANDS[sys.argv[1]](sys.argv[2], sys.argv[3:])))
