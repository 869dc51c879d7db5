#!/usr/bin/env python3
"""Measures the start of server programs on an empty folder, in alternating rounds. Usage: bench/start.py ROUNDS PROGRAM..."""

import json
import socket
import statistics
import struct
import subprocess
import sys
import tempfile
import time
from http.client import HTTPConnection
from pathlib import Path

STEPS = ("ready", "first Kafka answer", "first HTTP answer")


def ask_kafka(address: str) -> None:
    """Sends ApiVersions, version 0."""
    host, port = address.rsplit(":", 1)
    with socket.create_connection((host, int(port)), timeout=60) as connection:
        connection.sendall(struct.pack(">ihhih", 10, 18, 0, 1, -1))
        if not connection.recv(4):
            raise ConnectionError("The server did not answer.")


def ask_http(url: str) -> None:
    connection = HTTPConnection(url.removeprefix("http://"), timeout=60)
    connection.request("GET", "/health/ready")
    connection.getresponse().read()
    connection.close()


def measure(program: str) -> list[float]:
    """Returns the milliseconds from the start of the process to each of STEPS."""
    with tempfile.TemporaryDirectory() as folder:
        file = Path(folder, "endpoints.json")
        began = time.monotonic()
        ports = ["--grpc-port", "0", "--http-port", "0", "--kafka-port", "0"]
        with subprocess.Popen([program, "--data-dir", folder, *ports], stderr=subprocess.DEVNULL) as server:
            try:
                while not file.exists():
                    if server.poll() is not None:
                        sys.exit(f"{program} ended with {server.returncode}.")
                    time.sleep(0.002)
                times = [time.monotonic()]
                endpoints = json.loads(file.read_text())
                ask_kafka(endpoints["kafka"])
                times.append(time.monotonic())
                ask_http(endpoints["http"])
                times.append(time.monotonic())
            finally:
                server.terminate()
    return [1000 * (at - began) for at in times]


def main() -> None:
    if len(sys.argv) < 3 or not sys.argv[1].isdigit() or int(sys.argv[1]) == 0:
        sys.exit(__doc__)
    programs = sys.argv[2:]
    rounds = [[measure(program) for program in programs] for _ in range(int(sys.argv[1]))]
    for index, program in enumerate(programs):
        print(program)
        for step, name in enumerate(STEPS):
            values = [one[index][step] for one in rounds]
            print(f"  {name}: {statistics.median(values):.0f} ({min(values):.0f} to {max(values):.0f}) ms")


if __name__ == "__main__":
    main()
