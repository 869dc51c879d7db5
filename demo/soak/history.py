"""The figures of a soak over time."""

import csv
from array import array
from collections import defaultdict
from collections.abc import Iterator
from itertools import pairwise
from pathlib import Path
from statistics import median

from gauges import MIB, Sample
from loads.common import Period
from loads.streams import STREAMS

# Seconds since the start, and a value.
Series = list[tuple[float, float]]

STEP_SECONDS = 20


class History:
    def __init__(self, period: Period) -> None:
        self.period = period
        self.figures: dict[str, dict[str, Series]] = defaultdict(lambda: defaultdict(list))
        self.kills: list[float] = []

        # When each record was sent, and how many seconds it waited for its acknowledgement.
        self.waits: Series = []

    @property
    def seconds(self) -> float:
        return self.period.end - self.period.start

    def add(self, time: float, sample: Sample) -> None:
        for (figure, server), value in sample.items():
            self.figures[figure][server].append((time - self.period.start, value))

    def complete(self, folder: Path) -> None:
        """Adds the kills and the producers' times, and derives the rates."""
        self.kills = [float(line) - self.period.start for file in folder.glob("kills") for line in file.read_text().split()]
        written: Series = []
        for stream in STREAMS:
            for file in folder.glob(f"{stream.topic}.times"):
                times = [time - self.period.start for time in array("d", file.read_bytes())]
                self.waits += [(sent, acknowledged - sent) for sent, acknowledged in zip(times[::2], times[1::2], strict=True)]
                written += [(acknowledged, stream.record_bytes / MIB) for acknowledged in times[1::2]]
        self.figures["writes"]["producers"] = [(time, sum(sizes) / STEP_SECONDS) for time, sizes in self.steps(written)]
        self.figures["latency"]["producers"] = [(time, 1000 * percentile(waits, 0.99)) for time, waits in self.steps(self.waits)]
        self.figures["p99"]["producers"] = [(time, 1000 * percentile(waits, 0.99)) for time, waits in self.steps(self.waits, 1)]
        used = [(end, seconds) for _, end, seconds in self.increases("processor")]
        self.figures["cores"]["servers"] = [(time, sum(seconds) / STEP_SECONDS) for time, seconds in self.steps(used)]
        self.figures["work"]["servers"] = self.at_usual_speed(self.figures["cores"]["servers"])

    def at_usual_speed(self, cores: Series) -> Series:
        """A shared machine has slow minutes, in which the same work takes more processor time. The yardstick tells how much more."""
        yardsticks = {time: median(values) for time, values in self.steps(self.figures["yardstick"]["machine"])}
        return [(time, used * median(yardsticks.values()) / yardsticks[time]) for time, used in cores if time in yardsticks]

    def increases(self, counter: str) -> Iterator[tuple[float, float, float]]:
        """The start, the end and the amount of each rise of a counter. It begins anew after a kill."""
        for series in self.figures[counter].values():
            for (start, before), (end, after) in pairwise(series):
                if after > before:
                    yield start, end, after - before

    def save(self, file: Path) -> None:
        with file.open("w", newline="") as output:
            rows = csv.writer(output)
            rows.writerow(["figure", "server", "seconds", "value"])
            for figure, servers in self.figures.items():
                rows.writerows((figure, server, f"{time:.1f}", f"{value:.3f}") for server, series in servers.items() for time, value in series)

    def steps(self, series: Series, seconds: int = STEP_SECONDS) -> list[tuple[float, list[float]]]:
        """Groups the values by their time."""
        steps: dict[float, list[float]] = defaultdict(list)
        for time, value in series:
            if time < self.seconds:
                steps[time // seconds * seconds].append(value)
        return sorted(steps.items())


def percentile(values: list[float], share: float) -> float:
    return sorted(values)[int(share * (len(values) - 1))]
