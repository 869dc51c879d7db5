"""rounds.py PROGRAM FOLDER ROUNDS SEED LIBRARIES DOTNET_DRIVER [FAULT...]: runs four nodes under faults, and then audits their records.

LIBRARIES is a folder with librdkafka-2.16 and node_modules. Each FAULT is a name in FAULTS; the default is all. nodes.py says how to start it.
"""
import os
import random
import sys
import time
from concurrent.futures import ThreadPoolExecutor

from clients import PARTITIONS, PATIENCE, Group, settings_of
from drivers import Driver, describe_availability
from machines import PASSWORD, Machine
from nodes import Nodes

program, folder, rounds, seed, libraries, dotnet, *chosen = sys.argv[1:]
random.seed(seed)
nodes = Nodes(program, folder, PATIENCE)
here = os.path.dirname(__file__)
librdkafka = [sys.executable, "-B", f"{here}/drive_librdkafka.py"]
drivers = [
    Driver("librdkafka-2.0", librdkafka, RACK="b"),
    Driver("librdkafka-2.16", librdkafka, LD_LIBRARY_PATH=f"{libraries}/librdkafka-2.16", VERSION="2.16"),
    Driver("kafkajs", ["node", f"{here}/drive-kafkajs.cjs"], retries_all=False, NODE_PATH=f"{libraries}/node_modules"),
    Driver("dotnet", [dotnet]),
    Driver("objects", librdkafka, durability="object"),
]
all_calls = [calls for driver in drivers for calls in driver.calls]


def together(work, items):
    """Works on several items at once, because the load costs processor time for as long as the script waits."""
    with ThreadPoolExecutor(4) as pool:
        return list(pool.map(work, items))


def move_away(victim):
    """Starts to move two of the victim's replicas of each quorum topic. Returns the paths of their partitions."""
    paths = []
    topics = [calls.topic for driver in drivers if driver.durability == "quorum" for calls in driver.calls]
    for topic, partitions in zip(topics, together(nodes.list_replicas, topics), strict=True):
        held = [p for p in partitions if any(replica["agent"] == victim.name for replica in p["replicas"])]
        paths += [f"/v1/cluster/replicas/{topic}/{p['partition']}" for p in random.sample(held, min(2, len(held)))]
    moves = {path: {"agents": random.sample([m.name for m in nodes if m is not victim], 3)} for path in paths}
    together(lambda path: change(f"{path}/move", "PUT", moves[path]), paths)
    return paths


def change(path, method, body=None):
    nodes.until(f"{method} of {path}", lambda: nodes.ask(path, body, method) is not None)


# For each fault: what it does to a victim, and whether it may end the victim, all nodes or none. No call may fail during a planned one.
PLANNED = {
    "is stopped": (Machine.stop, "victim"),
    "gives replicas away": (move_away, "none"),
    "gives replicas away and takes them back": (lambda victim: [change(f"{path}/last-move", "DELETE") for path in move_away(victim)], "none"),
}
FAULTS = PLANNED | {
    "is killed": (Machine.kill, "victim"),
    "is killed during moves": (lambda victim: (move_away(random.choice(nodes)), victim.kill()), "victim"),
    "is killed with all others": (lambda _: [m.kill() for m in nodes], "all"),
    "pauses": (Machine.pause, "none"),
    "hears no other node": (lambda victim: [victim.drop(f"ip saddr {m.address}") for m in nodes if m is not victim], "none"),
    "is not heard by one node": (lambda victim: next(m for m in nodes if m is not victim).drop(f"ip saddr {victim.address}"), "none"),
    "loses 30 % with all others": (lambda _: [m.drop("iifname eth0 numgen random mod 100 lt 30") for m in nodes], "none"),
    "has no room for objects": (lambda victim: victim.fill_disk(48 << 20), "none"),
    "has no room at all": (lambda victim: victim.fill_disk(0), "victim"),
}


def find_leader():
    name = (nodes.ask("/v1/cluster/nodes") or {}).get("leader")
    return next((m for m in nodes if m.name == name), None)


def await_progress(mortal=()):
    """Waits until each client has written a new record to each partition, and has read it."""
    def find_stalled():
        ended = [driver.name for driver in drivers if not driver.listener.is_alive()]
        assert not ended, f"These drivers have ended: {ended}"
        return {c.topic: f"wrote {c.newest}, read {c.newest_read}" for c, number in following.items() if not c.has_passed(number)}

    following = {calls: len(calls.began) for calls in all_calls}
    nodes.until("new record in each partition", lambda: not find_stalled(), mortal, find_stalled)
    nodes.await_whole(mortal)


def play(number, name):
    (apply, ends), hits_leader, seconds, drawn = FAULTS[name], random.random() < 0.6, random.uniform(1, 6), random.choice(nodes)
    victim = nodes.until("leader", find_leader) if hits_leader else drawn
    first = {calls: len(calls.began) for calls in all_calls}
    print(f"{time.strftime('%T')} round {number}: {victim.name}{' (the leader)' * hits_leader} {name} for {seconds:.1f} s", end="", flush=True)
    apply(victim)
    time.sleep(seconds)
    for machine in nodes:
        machine.heal()
    healed = time.monotonic()
    await_progress({"victim": [victim], "all": nodes, "none": []}[ends])
    print(f"; all is well {time.monotonic() - healed:.1f} s later", flush=True)
    for driver in drivers:
        for calls in driver.calls:
            if errors := [error for call, error in calls.failed.copy().items() if call >= first[calls]]:
                print(f"  {len(errors)} calls for {calls.topic} failed: {errors[0]}", flush=True)
                assert name not in PLANNED or not driver.retries_all, "A planned change has caused an error."


nodes.grow(3)
nodes.grow(1)
hosts = [m.address for m in nodes]
settings = settings_of(hosts, PASSWORD)
together(lambda driver: [nodes.create_topic(calls.topic, PARTITIONS, driver.durability) for calls in driver.calls], drivers)
for driver in drivers:
    driver.start(hosts, folder)
group = Group(settings, drivers[0].records.topic)
group.start()
await_progress()
names = chosen or list(FAULTS)
order = [name for _ in range(int(rounds) // len(names) + 1) for name in random.sample(names, len(names))]
for number, name in enumerate(order[:int(rounds)], 1):
    play(number, name)
for driver in drivers:
    driver.stop_writing()
nodes.until("end of the writing", lambda: all(calls.has_ended for calls in all_calls))
nodes.until("end of the group's reading", lambda: group.seen >= drivers[0].records.done.keys())
group.finish()
print(*together(lambda driver: driver.audit(settings), drivers), sep="\n", flush=True)
print(f"{rounds} rounds: nothing is lost, doubled, or aborted but read, and {group.audit()} hold")
print(f"availability: {describe_availability(all_calls)}")
