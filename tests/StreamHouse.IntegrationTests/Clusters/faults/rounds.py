"""rounds.py PROGRAM FOLDER ROUNDS SEED: runs three nodes under faults, adds a fourth by DNS, and then audits their records.

It must be the first process in new namespaces for network, mounts and processes. So everything ends with it.
"""
import json
import os
import random
import secrets
import sys
import time

from clients import PARTITIONS, PATIENCE, Group, Idempotent, Transactional
from machines import Machine, connect_clients, run

assert os.getpid() == 1, __doc__
program, folder, rounds = sys.argv[1], sys.argv[2], int(sys.argv[3])
random.seed(sys.argv[4])
os.environ["PATH"] += ":/sbin:/usr/sbin"
run("mount", "-t", "tmpfs", "tmpfs", "/dev/shm")
connect_clients(folder)
with open(os.open(f"{folder}/secret", os.O_CREAT | os.O_WRONLY, 0o600), "w") as secret:
    secret.write(secrets.token_hex(32))
machines = [Machine(number, program, folder) for number in (1, 2, 3)]

# For each fault: what it does to a victim, and whether it may end the victim, all nodes or none.
FAULTS = {
    "is killed": (Machine.kill, "victim"),
    "is killed with all others": (lambda _: [m.kill() for m in machines], "all"),
    "pauses": (Machine.pause, "none"),
    "hears no other node": (lambda victim: [victim.drop(f"ip saddr {m.address}") for m in machines if m is not victim], "none"),
    "is not heard by one node": (lambda victim: next(m for m in machines if m is not victim).drop(f"ip saddr {victim.address}"), "none"),
    "loses 30 % with all others": (lambda _: [m.drop("iifname eth0 numgen random mod 100 lt 30") for m in machines], "none"),
    "has no room for objects": (lambda victim: victim.fill_disk(48 << 20), "none"),
    "has no room at all": (lambda victim: victim.fill_disk(0), "victim"),
}


def until(what, is_so, mortal=()):
    """Waits for a condition, and starts the nodes that a fault has ended. Each start gets another wrong clock."""
    deadline = time.monotonic() + PATIENCE
    while True:
        for machine in [m for m in machines if m.process is None or m.process.poll() is not None]:
            assert machine in mortal, f"{machine.name} has ended by itself with code {machine.process.returncode}."
            machine.minutes = random.randint(-5, 5)
            machine.start()
        if result := is_so():
            return result
        assert time.monotonic() < deadline, f"No {what} within {PATIENCE} s. The last errors: {[m.error for m in machines]}"
        time.sleep(0.1)


def are_ready():
    return all(machine.ask("/health/ready") is not None for machine in machines)


def create_topic(name):
    """A busy node may not answer in time, and create the topic all the same."""
    ask = machines[0].ask
    until(f"topic {name}", lambda: ask("/v1/topics", {"name": name, "partitions": PARTITIONS}) or ask(f"/v1/topics/{name}"))


def find_leader():
    name = json.loads(random.Random().choice(machines).ask("/v1/cluster/nodes") or "{}").get("leader")
    return next((m for m in machines if m.name == name), None)


def play(number, name):
    (apply, ends), hits_leader, seconds, drawn = FAULTS[name], random.random() < 0.6, random.uniform(1, 6), random.choice(machines)
    victim = until("leader", find_leader) if hits_leader else drawn
    print(f"round {number}: {victim.name}{' (the leader)' * hits_leader} {name} for {seconds:.1f} s", end="", flush=True)
    apply(victim)
    time.sleep(seconds)
    for machine in machines:
        machine.heal()
    healed, sent = time.monotonic(), [writer.sent for writer in writers]
    until(
        "new record in each partition", lambda: are_ready() and all(min(w.newest) >= least for w, least in zip(writers, sent, strict=True)),
        {"victim": [victim], "all": machines, "none": []}[ends])
    print(f"; all is well {time.monotonic() - healed:.1f} s later", flush=True)


until("start", are_ready, machines)
*writers, group = (kind(",".join(f"{m.address}:9092" for m in machines)) for kind in (Idempotent, Transactional, Group))
for writer in writers:
    create_topic(writer.topic)
    writer.start()
group.start()
until("first record", lambda: all(min(writer.newest) >= 0 for writer in writers))
order = [name for _ in range(rounds // len(FAULTS) + 1) for name in random.sample(list(FAULTS), len(FAULTS))]
for number, name in enumerate(order[:rounds], 1):
    play(number, name)
machines.append(Machine(4, program, folder))
until("fourth node", are_ready, machines[3:])
for writer in writers:
    writer.finish()
until("end of the group's reading", lambda: len(group.seen) == writers[0].sent)
group.finish()
print(f"{rounds} rounds: {' and '.join(writer.audit() for writer in writers)} are there once and in order, and {group.audit()} hold")
