"""A cluster of machines. Its script must be the first process in new namespaces for network, mounts and processes. So everything ends with it."""
import itertools
import json
import os
import random
import secrets
import time

from machines import Machine, connect_clients, run


class Nodes(list):
    def __init__(self, program, folder, patience):
        assert os.getpid() == 1, __doc__
        self.program, self.folder, self.patience, self.turns = program, folder, patience, itertools.count()
        os.environ["PATH"] += ":/sbin:/usr/sbin"
        run("mount", "-t", "tmpfs", "tmpfs", "/dev/shm")
        connect_clients(folder)
        with open(os.open(f"{folder}/secret", os.O_CREAT | os.O_WRONLY, 0o600), "w") as secret:
            secret.write(secrets.token_hex(32))

    def grow(self, count):
        """Starts further nodes. The first three are the seeds, and the others find them by DNS."""
        added = [Machine(len(self) + i + 1, self.program, self.folder) for i in range(count)]
        self.extend(added)
        self.until(f"start of {added[-1].name}", self.are_ready, added)

    def until(self, what, is_so, mortal=(), explain=str):
        """Waits for a condition, and starts the nodes that a fault has ended. Each start gets another wrong clock."""
        deadline = time.monotonic() + self.patience
        while True:
            for machine in [m for m in self if m.process is None or m.process.poll() is not None]:
                assert machine in mortal, f"{machine.name} has ended by itself with code {machine.process.returncode}."
                machine.minutes = random.randint(-5, 5)
                machine.start()
            if result := is_so():
                return result
            assert time.monotonic() < deadline, f"No {what} within {self.patience} s. {explain()} The last errors: {[m.error for m in self]}"
            time.sleep(0.2)

    def are_ready(self):
        return all(machine.ask("/health/ready") is not None for machine in self)

    def ask(self, path, body=None, method=None):
        """Asks the nodes in turn. Returns the parsed answer, or None."""
        answer = self[next(self.turns) % len(self)].ask(path, body, method)
        return None if answer is None else json.loads(answer or "{}")

    def create_topic(self, name, partitions, durability):
        """A busy node may not answer in time, and create the topic all the same."""
        topic = {"name": name, "partitions": partitions, "durability": durability}
        self.until(f"topic {name}", lambda: self.ask("/v1/topics", topic) or self.ask(f"/v1/topics/{name}"))

    def list_replicas(self, topic):
        return self.until(f"replicas of {topic}", lambda: self.ask(f"/v1/cluster/replicas?topic={topic}&limit=1000"))["partitions"]

    def find_troubles(self):
        """Returns the numbers of quorum partitions that are offline, migrating or under-replicated. It omits zeros."""
        counts = (self.ask("/v1/cluster/replicas?limit=1") or {"counts": {"unanswered": 1}})["counts"]
        return {state: count for state, count in counts.items() if count and state != "partitions"}

    def await_whole(self, mortal=()):
        def explain():
            return [self.ask(f"/v1/cluster/replicas?limit=2&filter={state}") for state in ("offline", "migrating", "under-replicated")]

        self.until("full set of replicas in sync", lambda: self.are_ready() and not self.find_troubles(), mortal, explain)
