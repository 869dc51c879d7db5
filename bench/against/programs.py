"""Starts the servers and the clients of the comparison."""

import json
import os
import re
import socket
import ssl
import struct
import subprocess
import tempfile
import time
from base64 import b64encode
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from urllib.request import HTTPSHandler, ProxyHandler, Request, build_opener

Rows = Iterator[tuple[str, float]]

TIMEOUT_SECONDS = 180
API_VERSIONS = 18
STORE_READS = re.compile(r'^streamhouse_object_store_duration_seconds_count.*"read".*} (\S+)', re.MULTILINE)


def figures(*command: object) -> dict[str, float]:
    """Runs a program that prints JSON. The numbers of inner objects join those of the outer one, and so does the program's peak memory."""
    with tempfile.TemporaryFile("w+") as errors:
        with subprocess.Popen(["timeout", str(TIMEOUT_SECONDS), *map(str, command)], stdout=subprocess.PIPE, stderr=errors, text=True) as process:
            assert process.stdout is not None
            printed = process.stdout.read()
            _, status, usage = os.wait4(process.pid, 0)
            process.returncode = os.waitstatus_to_exitcode(status)
        if process.returncode != 0:
            errors.seek(0)
            raise SystemExit(f"{' '.join(map(str, command))} failed with status {process.returncode}:\n{errors.read()[-2000:]}")
    found = {"peakMebibytes": usage.ru_maxrss / 1024}
    json.loads(printed, object_hook=found.update)
    return found


def ask(link: socket.socket, api: int, version: int, body: bytes = b"") -> bytes:
    link.sendall(struct.pack(">ihhih", 10 + len(body), api, version, 1, -1) + body)
    with link.makefile("rb") as answer:
        return answer.read(struct.unpack(">i", answer.read(4))[0])


@dataclass
class Broker:
    """The processes that serve Kafka's protocol together. `tools` is the folder with the compiled programs of bench/kafka."""

    tools: Path
    pids: list[int]
    kafka: str
    is_secure: bool

    @property
    def password(self) -> str:
        return (self.tools / "password").read_text()

    @property
    def port(self) -> str:
        return self.kafka.rpartition(":")[2]

    def kload(self, verb: str, topic: str, settings: str) -> dict[str, float]:
        login = [f"KLOAD_PASSWORD={self.password}"] if self.is_secure else []
        return figures("env", *login, self.tools / "kload", verb, self.port, topic, f"replicas={len(self.pids)}", *settings.split())

    def load(self, mode: str, topic: str, count: int, size: int, width: int, *settings: str) -> float:
        if self.is_secure:
            settings += ("security.protocol=sasl_ssl", f"ssl.ca.location={self.tools}/authority.pem")
            settings += ("sasl.mechanisms=SCRAM-SHA-256", "sasl.username=admin", f"sasl.password={self.password}")
        return figures(self.tools / "load", mode, topic, count, size, width, f"bootstrap.servers={self.kafka}", *settings)["perSecond"]

    def client(self, mode: str, *arguments: object) -> dict[str, float]:
        return figures(self.tools / "client", mode, self.kafka, *arguments)

    def connections(self, mode: str, *arguments: object) -> dict[str, float]:
        return figures(self.tools / "connections", mode, self.port, *arguments)

    def processor_seconds(self) -> float:
        # This is the clock that clock_getcpuclockid returns. /proc counts only hundredths of a second.
        return sum(time.clock_gettime((~pid << 3) | 2) for pid in self.pids)

    def mebibytes(self, name: str) -> float:
        """Of the largest process."""
        return max(int(Path(f"/proc/{pid}/status").read_text().split(f"{name}:")[1].split()[0]) for pid in self.pids) / 1024

    def settle(self) -> None:
        """Waits until the uploads and the compiler are quiet, but at most five seconds."""
        for _ in range(60):
            before = self.processor_seconds()
            time.sleep(0.08)
            if self.processor_seconds() - before < 0.008 * len(self.pids):
                return


@dataclass
class Server(Broker):
    checkout: Path
    grpc: str
    http: str

    def streamctl(self, *arguments: object) -> dict[str, float]:
        if self.is_secure:
            arguments += ("--tls-ca", self.tools / "authority.pem", "--user", "admin", "--password-file", self.tools / "password")
        return figures(self.checkout / "artifacts/streamctl", *arguments, "--addr", self.grpc, "--output", "json")

    def create(self, topic: str, partitions: int) -> str:
        self.load("create", topic, 1, 1, partitions)
        return topic

    def store_reads(self) -> float:
        login = {"Authorization": f"Basic {b64encode(f'admin:{self.password}'.encode()).decode()}"} if self.is_secure else {}
        opener = build_opener(ProxyHandler({}), HTTPSHandler(context=ssl.create_default_context(cafile=self.tools / "authority.pem")))
        with opener.open(Request(f"{self.http}/metrics", headers=login), timeout=TIMEOUT_SECONDS) as answer:
            counts = STORE_READS.findall(answer.read().decode())
        if not counts:
            raise SystemExit("The server's metrics do not count its reads of the store.")
        return sum(map(float, counts))

    def connect(self) -> socket.socket:
        return socket.create_connection(("127.0.0.1", int(self.port)), TIMEOUT_SECONDS)


@contextmanager
def serve_floor(tools: Path, program: str, *arguments: str) -> Iterator[Broker]:
    """Runs floor.c or bare.c, which prints its port first."""
    with subprocess.Popen([tools / program, *arguments], stdout=subprocess.PIPE, text=True) as process:
        try:
            assert process.stdout is not None
            yield Broker(tools, [process.pid], process.stdout.readline().strip(), is_secure=False)
        finally:
            process.kill()
