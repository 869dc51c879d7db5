#!/usr/bin/env python3
"""Saturates servers with JSON records over HTTP, while each gets a share of a core. Prints the records a second, and the share that each has used.

Arguments: topic, partitions, seconds, percent of a core, then the endpoints file of each server.
The requests are prepared once, so this client needs little of the machine. It follows a partition to its leader.
"""
import contextlib
import http.client
import json
import os
import signal
import sys
import threading
import time
from pathlib import Path
from urllib.parse import urlsplit

RECORDS = 500
PERIOD_US = 100_000

topic = sys.argv[1]
partitions, seconds, percent = map(int, sys.argv[2:5])
servers = [json.loads(Path(file).read_text()) for file in sys.argv[5:]]
acknowledged = [0] * partitions
errors = []


def produce(partition):
    body = json.dumps({"records": [{"partition": partition, "value": f"{i:020}"} for i in range(RECORDS)]}).encode()
    connection = http.client.HTTPConnection(urlsplit(servers[partition % len(servers)]["http"]).netloc)
    while True:
        connection.request("POST", f"/v1/topics/{topic}/records", body, {"Content-Type": "application/json"})
        response = connection.getresponse()
        answer = response.read()
        if response.status == 200:
            acknowledged[partition] += RECORDS
            continue
        if response.status not in (408, 421, 429, 503, 504):
            raise RuntimeError(f"{response.status} {answer[:300]}")
        connection.close()
        if leader := json.loads(answer).get("records", [{}])[0].get("leader"):
            connection = http.client.HTTPConnection(urlsplit(leader).netloc)
        time.sleep(0.1)


def processor_seconds(pid):
    return sum(map(int, Path(f"/proc/{pid}/stat").read_text().split()[13:15])) / os.sysconf("SC_CLK_TCK")


def cgroup_of(pid):
    """The folder of the process in the first version's cpu controller, or None if this user cannot create groups there."""
    for line in Path(f"/proc/{pid}/cgroup").read_text().splitlines():
        _, controllers, path = line.split(":", 2)
        folder = Path("/sys/fs/cgroup/cpu" + path)
        if "cpu" in controllers.split(",") and os.access(folder / "cpu.cfs_quota_us", os.W_OK):
            return folder
    return None


def hold_by_cgroup(pid, parent, undo):
    group = parent / f"streamhouse-bench-{pid}"
    group.mkdir()
    undo.callback(group.rmdir)
    (group / "cpu.cfs_period_us").write_text(str(PERIOD_US))
    (group / "cpu.cfs_quota_us").write_text(str(PERIOD_US * percent // 100))
    (group / "cgroup.procs").write_text(str(pid))
    undo.callback((parent / "cgroup.procs").write_text, str(pid))


def hold_by_signals(pid, undo):
    def run():
        began, used = time.monotonic(), processor_seconds(pid)
        while not done.wait(0.01):
            is_over = processor_seconds(pid) - used > (time.monotonic() - began) * percent / 100
            os.kill(pid, signal.SIGSTOP if is_over else signal.SIGCONT)
        os.kill(pid, signal.SIGCONT)

    done = threading.Event()
    thread = threading.Thread(target=run)
    thread.start()
    undo.callback(thread.join)
    undo.callback(done.set)


def sample():
    return time.monotonic(), sum(acknowledged), sum(processor_seconds(server["pid"]) for server in servers)


threading.excepthook = lambda failure: errors.append(failure.exc_value)
signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
with contextlib.ExitStack() as held:
    for server in servers:
        if cgroup := cgroup_of(server["pid"]):
            hold_by_cgroup(server["pid"], cgroup, held)
        else:
            hold_by_signals(server["pid"], held)
    for number in range(partitions):
        threading.Thread(target=produce, args=(number,), daemon=True).start()
    # Every partition must have found its leader first.
    deadline = time.monotonic() + 120
    while min(acknowledged) < 5 * RECORDS and not errors:
        if time.monotonic() > deadline:
            sys.exit("Some partitions accept no records.")
        time.sleep(0.1)
    first = sample()
    time.sleep(seconds)
    elapsed, records, processor = (after - before for after, before in zip(sample(), first))
if errors:
    sys.exit(f"The load has failed: {errors[0]!r}")
print(records / elapsed, 100 * processor / elapsed / len(servers))
