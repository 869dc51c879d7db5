"""Starts the servers and the clients of the comparison."""

import json
import os
import shutil
import socket
import struct
import subprocess
import tempfile
import time
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

# The figure is None if a release lacks the feature.
Rows = Iterator[tuple[str, float | None]]

TIMEOUT_SECONDS = 180
API_VERSIONS = 18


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
            raise SystemExit(f"{' '.join(map(str, command))} failed:\n{errors.read()[-2000:]}")
    found = {"peakMebibytes": usage.ru_maxrss / 1024}
    json.loads(printed, object_hook=found.update)
    return found


def ask(link: socket.socket, api: int, version: int, body: bytes = b"") -> bytes:
    link.sendall(struct.pack(">ihhih", 10 + len(body), api, version, 1, -1) + body)
    with link.makefile("rb") as answer:
        return answer.read(struct.unpack(">i", answer.read(4))[0])


@dataclass
class Broker:
    """A process that serves Kafka's protocol. `tools` is the folder with the compiled programs of bench/kafka."""

    tools: Path
    pid: int
    kafka: str

    @property
    def port(self) -> str:
        return self.kafka.rpartition(":")[2]

    def load(self, mode: str, topic: str, count: int, size: int, width: int, *settings: str) -> float:
        return figures(self.tools / "load", mode, topic, count, size, width, f"bootstrap.servers={self.kafka}", *settings)["perSecond"]

    def client(self, mode: str, *arguments: object) -> dict[str, float]:
        return figures(self.tools / "client", mode, self.kafka, *arguments)

    def connections(self, mode: str, *arguments: object) -> dict[str, float]:
        return figures(self.tools / "connections", mode, self.port, *arguments)

    def processor_seconds(self) -> float:
        # This is the clock that clock_getcpuclockid returns. /proc counts only hundredths of a second.
        return time.clock_gettime((~self.pid << 3) | 2)

    def mebibytes(self, name: str) -> float:
        return int(Path(f"/proc/{self.pid}/status").read_text().split(f"{name}:")[1].split()[0]) / 1024

    def settle(self) -> None:
        """Waits until the uploads and the compiler are quiet, but at most five seconds."""
        for _ in range(60):
            before = self.processor_seconds()
            time.sleep(0.08)
            if self.processor_seconds() - before < 0.008:
                return


@dataclass
class Server(Broker):
    checkout: Path
    grpc: str

    def streamctl(self, *arguments: object) -> dict[str, float]:
        return figures(self.checkout / "artifacts/streamctl", *arguments, "--addr", self.grpc, "--output", "json")

    def create(self, topic: str, partitions: int) -> str:
        self.load("create", topic, 1, 1, partitions)
        return topic

    def offers(self, api: int) -> bool:
        """Asks with version 0 of ApiVersions. The first release has no transactions."""
        with self.connect() as link:
            return any(key == api for key, _, _ in struct.iter_unpack(">hhh", ask(link, API_VERSIONS, 0)[10:]))

    def connect(self) -> socket.socket:
        return socket.create_connection(("127.0.0.1", int(self.port)), TIMEOUT_SECONDS)


@contextmanager
def serve(tools: Path, checkout: Path, *settings: str) -> Iterator[Server]:
    """Runs the server of a checkout on an empty folder."""
    data = Path(tempfile.mkdtemp(dir=tools))
    output = data.with_suffix(".log")
    command = [str(checkout / "artifacts/streamhouse"), "--data-dir", str(data), "--log-level", "warning"]
    command += ["--grpc-port", "0", "--http-port", "0", "--kafka-port", "0", *(f"--set={setting}" for setting in settings)]
    with output.open("w") as log, subprocess.Popen(command, stdout=log, stderr=log) as process:
        try:
            while not (data / "endpoints.json").exists():
                if process.poll() is not None:
                    raise SystemExit(f"The server of {checkout} did not start:\n{output.read_text()}")
                time.sleep(0.02)
            endpoints = json.loads((data / "endpoints.json").read_text())
            yield Server(tools, process.pid, endpoints["kafka"], checkout, endpoints["grpc"])
        finally:
            process.kill()
            process.wait()
            shutil.rmtree(data, ignore_errors=True)
            # The next server must not wait for the disk to free these files.
            os.sync()


@contextmanager
def serve_floor(tools: Path, program: str, *arguments: str) -> Iterator[Broker]:
    """Runs floor.c or bare.c, which prints its port first."""
    with subprocess.Popen([tools / program, *arguments], stdout=subprocess.PIPE, text=True) as process:
        try:
            assert process.stdout is not None
            yield Broker(tools, process.pid, process.stdout.readline().strip())
        finally:
            process.kill()
