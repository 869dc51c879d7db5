"""The probe of availability. A call is due every 10 ms, tries the servers in turn, and fails if it takes over a second."""

import itertools
import json
import sys
import threading
import time
from collections.abc import Callable

from wire import Server, batch_of, wait_until

INTERVAL_SECONDS = 0.01
ATTEMPT_SECONDS = 0.4
LIMIT_SECONDS = 1


class Caller(threading.Thread):
    """Writes a record to one partition, and reads it back, until the program ends."""

    def __init__(self, topic: str, partition: int, ports: list[int]) -> None:
        super().__init__(daemon=True)
        self.topic, self.partition, self.ports = topic, partition, itertools.cycle(ports)
        self.batch = batch_of()
        self.server: Server | None = None
        self.offset: int | None = None
        self.waits: list[float] = []

    def run(self) -> None:
        while True:
            began = time.monotonic()
            self.call(self.write)
            self.call(self.read)
            time.sleep(max(0, began + INTERVAL_SECONDS - time.monotonic()))

    def write(self, server: Server) -> bool:
        self.offset = server.produce(self.topic, self.partition, self.batch)
        return self.offset is not None

    def read(self, server: Server) -> bool:
        return server.has_record(self.topic, self.partition, self.offset or 0)

    def call(self, request: Callable[[Server], bool]) -> None:
        began = time.monotonic()
        wait_until(lambda: self.attempt(request), INTERVAL_SECONDS)
        self.waits.append(time.monotonic() - began)

    def attempt(self, request: Callable[[Server], bool]) -> bool:
        try:
            self.server = self.server or Server(next(self.ports), ATTEMPT_SECONDS)
            if request(self.server):
                return True
        except OSError:
            pass
        self.server = None
        return False

    def take_waits(self) -> list[float]:
        """Includes the call in progress."""
        count = len(self.waits)
        wait_until(lambda: len(self.waits) > count, INTERVAL_SECONDS)
        taken, self.waits = self.waits, []
        return taken


def report(callers: list[Caller]) -> dict[str, float]:
    """All calls fail that were due over a second before the end of a wait. The seconds are those of the worst partition."""
    waits = [caller.take_waits() for caller in callers]
    return {
        "calls": sum(map(len, waits)),
        "longest": max(map(max, waits)),
        "failedSeconds": max(sum(max(0, wait - LIMIT_SECONDS) for wait in partition) for partition in waits),
    }


def available(topic: str, arguments: list[str]) -> dict[str, float]:
    ports = [int(port) for port in arguments]
    callers = [Caller(topic, partition, ports) for partition in range(len(Server(ports[0]).partitions(topic)))]
    for caller in callers:
        caller.start()
    for _ in sys.stdin:
        print(json.dumps(report(callers)), flush=True)
    return report(callers)
