"""Judges the figures of a soak. Each check gives a line, and says whether it has passed."""

from collections.abc import Iterator
from statistics import mean, median

from history import STEP_SECONDS, History, Series

Check = tuple[bool, str]

CONTAINER_MIB = 512
DISKS_AN_HOUR = 20

# The seconds after a kill in which clients wait for that reason.
KILL_SECONDS = 45

# A second with a move is compared with this many on each side.
NEAR_SECONDS = 10

# From the middle third to the last one, a median may rise by a tenth, and by this much more.
NOISE = {"memory": 0, "descriptors": 5, "threads": 2, "files": 10, "disk": 0, "metadata": 0.25, "rows": 0, "work": 0.05}


def judge(history: History, disk_mib: int) -> list[Check]:
    return [*levels(history), fits_container(history), *writes(history, disk_mib), space(history), *reclaiming(history)]


def part(history: History, series: Series, start: float, end: float) -> list[float]:
    """The values between two shares of the whole time."""
    return [value for time, value in series if start <= time / history.seconds < end]


def written_mib(history: History) -> float:
    return sum(rate for _, rate in history.figures["writes"]["producers"]) * STEP_SECONDS


def levels(history: History) -> Iterator[Check]:
    for figure, noise in NOISE.items():
        servers = history.figures[figure]
        thirds = {name: [median(part(history, series, third / 3, (third + 1) / 3)) for third in range(3)] for name, series in servers.items()}
        if thirds:
            text = "; ".join(f"{name} " + ", ".join(f"{round(value, 2):.5g}" for value in values) for name, values in thirds.items())
            yield all(last <= 1.1 * middle + noise for _, middle, last in thirds.values()), f"level of {figure}, by thirds: {text}"


def fits_container(history: History) -> Check:
    peak = max(value for series in history.figures["memory"].values() for _, value in series)
    return peak <= CONTAINER_MIB, f"the most memory of a server was {peak:.0f} MiB (at most {CONTAINER_MIB})"


def writes(history: History, disk_mib: int) -> Iterator[Check]:
    disks, disks_min = written_mib(history) / disk_mib, DISKS_AN_HOUR * history.seconds / 3600
    yield disks >= disks_min, f"the records had {disks:.1f} times the {disk_mib} MiB of a disk (at least {disks_min:.1f})"
    rates = history.figures["writes"]["producers"]
    ratio = mean(part(history, rates, 5 / 6, 1)) / mean(part(history, rates, 0, 1 / 6))
    yield ratio >= 0.9, f"the last sixth wrote {ratio:.2f} times as fast as the first (at least 0.9)"


def space(history: History) -> Check:
    live, dead = (mean(value for series in history.figures[figure].values() for _, value in series) for figure in ("live", "dead"))
    ratio = (live + dead) / live
    return ratio <= 1.25, f"on average the objects in use had {ratio:.2f} times their live bytes (at most 1.25)"


def reclaiming(history: History) -> Iterator[Check]:
    moves = list(history.increases("moved"))
    ratio = sum(mib for _, _, mib in moves) / written_mib(history)
    yield ratio <= 0.2, f"reclaiming copied {ratio:.4f} bytes for each byte written (at most 0.2)"

    disturbed = {second for kill in history.kills for second in range(int(kill), int(kill) + KILL_SECONDS)}
    moving = {second for start, end, _ in moves for second in range(int(start), int(end) + 1)}
    calm = {int(second): p99 for second, p99 in history.figures["p99"]["producers"] if second not in disturbed}
    ratios = list(slowdowns(calm, moving))
    if not ratios:
        yield False, "nothing was reclaimed while all servers ran"
        return
    ratio, usual = median(ratios), median(calm.values())
    yield ratio <= 1.25, f"{len(moves)} moves changed the producers' p99 of {usual:.0f} ms by a factor of {ratio:.2f} (at most 1.25)"


def slowdowns(p99s: dict[int, float], moving: set[int]) -> Iterator[float]:
    """Each moving second's p99 relative to its neighbours. A store has slow minutes, so the whole hour is no fair reference."""
    still = p99s.keys() - moving
    for second in moving & p99s.keys():
        near = [p99s[other] for other in range(second - NEAR_SECONDS, second + NEAR_SECONDS + 1) if other in still]
        if near:
            yield p99s[second] / median(near)
