"""Watches a quorum topic over Kafka's protocol, without the delays of a client's retries. Prints one JSON line.

probe.py whole TOPIC PORT...          waits until every partition has a leader and three replicas in sync. Prints the sum of the epochs
probe.py leaders TOPIC PID PORT...    kills the server at the first port, and waits until the others lead all partitions
probe.py kill TOPIC PORT=PID...       kills the leader of partition 0, and waits until another server acknowledges a record
probe.py pause TOPIC PORT... -- COMMAND...    runs a command that moves the leader, and prints the time without acknowledgements
probe.py transact TOPIC PORT COUNT    commits transactions of version 2 over four partitions, and prints their median time
probe.py topics PREFIX PORT COUNT     creates topics with one request, and prints its time
probe.py available TOPIC PORT...      writes and reads each partition 100 times a second. Prints what has failed for each line of its input
"""

import itertools
import json
import os
import signal
import subprocess
import sys
import threading
import time

from admin import topics, transact
from availability import available
from wire import Server, batch_of, wait_until


def start_writers(topic: str, ports: list[int]) -> list[tuple[float, int]]:
    """Offers each server a record for partition 0 every 3 ms. Returns the growing list of the acknowledgements' times and ports."""
    batch = batch_of()
    acknowledged: list[tuple[float, int]] = []

    def write(server: Server, port: int) -> None:
        try:
            while True:
                if server.produce(topic, 0, batch) is not None:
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


COMMANDS = {command.__name__: command for command in (whole, leaders, kill, pause, transact, topics, available)}
if len(sys.argv) < 4 or sys.argv[1] not in COMMANDS:
    sys.exit(__doc__)
print(json.dumps(COMMANDS[sys.argv[1]](sys.argv[2], sys.argv[3:])))
