"""Runs the driver of a client library, and audits its work.

A driver has the arguments HOSTS and NAME, and logs in as admin with PASSWORD from its environment. It writes and reads the topics NAME-idempotent
and NAME-transactional. Call N of the idempotent producer writes N to partition N % 6. Transaction N writes N to all partitions, and is aborted if
N % 4 is 3. Its timeout is 15 minutes, because the nodes judge it by clocks that differ by up to ten.

A line on the driver's input ends the writing. Each line of its output begins with idempotent or transactional:

    began N | done N OFFSET (or -1) | failed N ERROR | read N PARTITION OFFSET | ended 0
"""
import collections
import os
import subprocess
import threading
import time

from clients import PARTITIONS, read
from machines import PASSWORD


class Calls:
    """What a driver has reported about one topic."""

    def __init__(self, topic):
        self.topic, self.began, self.done, self.failed, self.seconds, self.seen = topic, [], {}, {}, [], set()
        self.newest, self.newest_read, self.has_ended = [-1] * PARTITIONS, [-1] * PARTITIONS, False

    def note(self, event, number, details):
        if event == "began":
            self.began.append(time.monotonic())
        elif event == "done":
            self.done[number] = int(details[0])
            self.seconds.append(time.monotonic() - self.began[number])
            for partition in self.partitions_of(number):
                self.newest[partition] = max(self.newest[partition], number)
        elif event == "failed":
            self.failed[number] = " ".join(details)
        elif event == "read":
            self.seen.add((int(details[0]), int(details[1]), number))
            self.newest_read[int(details[0])] = number
        else:
            self.has_ended = True

    def has_passed(self, number):
        """Whether each partition has acknowledged and returned this call or a later one."""
        return min(self.newest + self.newest_read) >= number

    def audit(self, settings):
        assert len(self.done) + len(self.failed) == len(self.began), f"Calls for {self.topic} have never ended."
        # The markers of the last transaction may still be on their way.
        deadline = time.monotonic() + 60
        while True:
            seen = self.seen.copy()
            log = {(p, offset, n) for p, records in enumerate(read(settings, self.topic)) for offset, n in records.items()}
            hidden = [(p, offset, n) for p, offset, n in log | seen if p not in self.partitions_of(n)]
            assert not hidden, f"{self.topic} has shown aborted records, such as (partition, offset, number) {hidden[:9]}."
            assert seen <= log, f"{self.topic} has lost or moved records that its reader saw, such as {sorted(seen - log)[:9]}."
            # librdkafka may not learn the offset of a batch that it has sent twice.
            moved = [n for _, offset, n in log if self.done.get(n, -1) not in (offset, -1)]
            assert not moved, f"Acknowledged records of {self.topic} have moved, such as {moved[:9]}."
            counts = collections.Counter(n for _, _, n in log)
            torn = [n for n in {*self.done, *counts} if counts[n] != len(self.partitions_of(n))]
            if not torn and seen == log:
                return
            assert time.monotonic() < deadline, f"{self.topic} lacks records of the calls {torn[:9]}. Unread: {sorted(log - seen)[:9]}"


class Records(Calls):
    def partitions_of(self, number):
        return [number % PARTITIONS]


class Transactions(Calls):
    def partitions_of(self, number):
        return [] if number % 4 == 3 else range(PARTITIONS)


class Driver:
    def __init__(self, name, command, durability="quorum", retries_all=True, **environment):
        """retries_all says whether the library retries every temporary error by itself."""
        self.name, self.command, self.durability, self.retries_all, self.environment = name, command, durability, retries_all, environment
        self.records, self.transactions = self.calls = Records(f"{name}-idempotent"), Transactions(f"{name}-transactional")

    def start(self, hosts, folder):
        with open(f"{folder}/{self.name}.log", "w") as log:
            self.process = subprocess.Popen(
                [*self.command, ",".join(hosts), self.name], env=os.environ | self.environment | {"PASSWORD": PASSWORD},
                stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, text=True)
        self.listener = threading.Thread(target=self.listen, daemon=True)
        self.listener.start()

    def listen(self):
        for kind, event, number, *details in map(str.split, self.process.stdout):
            {"idempotent": self.records, "transactional": self.transactions}[kind].note(event, int(number), details)

    def stop_writing(self):
        print(file=self.process.stdin, flush=True)

    def audit(self, settings):
        assert not (self.retries_all and self.records.failed), f"{self.name} has given up records: {list(self.records.failed.items())[:9]}"
        for calls in self.calls:
            calls.audit(settings)
        return f"{self.name}: {len(self.records.done)} records and {len(self.transactions.done)} transactions; {describe_availability(self.calls)}"


def describe_availability(all_calls):
    total, seconds = sum(len(calls.began) for calls in all_calls), [s for calls in all_calls for s in calls.seconds]
    return (f"{len(seconds)} of {total} calls succeeded ({100 * len(seconds) / total:.4f} %), "
            f"{100 * sum(s < 1 for s in seconds) / total:.2f} % within 1 s, the slowest in {max(seconds):.1f} s")
