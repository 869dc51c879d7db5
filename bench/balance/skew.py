"""Sends a skewed load, first with balance=off and then with balance=load. Prints a row of bench/balance.sh.

skew.py DURABILITY HASTE ENDPOINTS-FILE...

The first agent's partitions get 40 KB/s each, and the others 4 KB/s. The agents' loads are computed from these rates and the leaders, not taken
from the servers' reports. A followed byte counts half, as it does for the balancer.
"""
import http.client
import json
import sys
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

PARTITIONS = 36


class Load:
    def __init__(self, durability: str, haste: float, files: list[str]) -> None:
        self.is_replicated = durability == "quorum"
        self.haste = haste
        self.period = min(1, 3 / haste)
        addresses = {Path(file).stem: json.loads(Path(file).read_text())["http"].removeprefix("http://") for file in files}
        self.agents = {name: http.client.HTTPConnection(address, timeout=60) for name, address in addresses.items()}
        self.first = min(self.agents)
        self.call("POST", "/v1/topics", {"name": "skewed", "partitions": PARTITIONS, "durability": durability})
        deadline = time.monotonic() + 120
        while len(leaders := self.leaders()) < PARTITIONS or list(leaders.values()).count(self.first) != PARTITIONS // len(files):
            if time.monotonic() > deadline:
                sys.exit(f"The partitions are not spread evenly after two minutes: {leaders}")
            time.sleep(0.1)
        busy = [p for p, agent in leaders.items() if agent == self.first][:PARTITIONS // 3]
        self.rates = [40_000 if p in busy else 4_000 for p in range(PARTITIONS)]
        self.sent_at = time.monotonic()

    def call(self, method: str, path: str, body: object = None, agent: str | None = None) -> dict[str, Any]:
        connection = self.agents[agent or self.first]
        connection.request(method, path, None if body is None else json.dumps(body), {"Content-Type": "application/json"})
        response = connection.getresponse()
        text = response.read()

        # A partition that has just moved misses one round of records.
        if response.status >= 300 and not (agent and response.status in (421, 503, 504)):
            sys.exit(f"{path}: {response.status} {text.decode()}")
        return json.loads(text or "{}")

    def leaders(self) -> dict[int, str]:
        rows = self.call("GET", "/v1/cluster/assignments?topic=skewed&limit=100")["assignments"]
        return {row["partition"]: row["leader"] if len(self.agents) > 1 else self.first for row in rows if row.get("leader")}

    def excess(self) -> float:
        """Returns how far the busiest agent is above the mean, in percent. All agents are voters of each quorum partition."""
        leaders = self.leaders()
        followed = 0.5 if self.is_replicated else 0
        loads = [sum(rate * (1 if leaders.get(p) == agent else followed) for p, rate in enumerate(self.rates)) for agent in self.agents]
        return 100 * (max(loads) * len(loads) / sum(loads) - 1)

    def moves(self) -> int:
        return len(self.call("GET", "/v1/cluster/balance")["made"])

    def send(self, seconds: float, until: Callable[[], bool] = lambda: False) -> str:
        """Sends for a time that the haste shortens, or until a condition holds. Returns the seconds until then."""
        began = time.monotonic()
        while not until():
            if time.monotonic() - began > seconds / self.haste:
                return "never"
            time.sleep(max(0, self.sent_at + self.period - time.monotonic()))

            # A late round is larger, so that the rates hold.
            now = time.monotonic()
            elapsed, self.sent_at = min(2, now - self.sent_at), now
            leaders = self.leaders()
            for agent in self.agents:
                records = [{"partition": p, "key": f"key-{i}", "value": "x" * int(self.rates[p] * elapsed / 4)}
                           for p in leaders if leaders[p] == agent for i in range(4)]
                if records:
                    self.call("POST", "/v1/topics/skewed/records", {"records": records}, agent)
        return f"{time.monotonic() - began:.1f}"


def main(durability: str, haste: str, *files: str) -> None:
    load = Load(durability, float(haste), list(files))
    found = load.send(300, until=lambda: any(p["hot"] for p in load.call("GET", "/v1/cluster/loads")["partitions"]))
    if len(files) == 1:
        print(f"| {durability} | {found} | one server | | | | |")
        return
    without = load.excess()
    load.call("PATCH", "/v1/cluster/settings", {"settings": {"balance": "load"}})
    took = load.send(600, until=lambda: load.excess() <= 20)
    moves = load.moves()

    # Moved partitions stay for ten minutes anyway.
    load.send(660)
    print(f"| {durability} | {found} | {without:.0f} % | {load.excess():.0f} % | {took} | {moves} | {load.moves() - moves} |")


if __name__ == "__main__":
    main(*sys.argv[1:])
