"""Turns the figures of the rounds into a table."""

from math import comb, floor, log10
from statistics import median

# The figures of each row, one for each round.
Results = dict[str, list[float]]


def interval(ratios: list[float]) -> tuple[float, float, float]:
    """Returns two ratios, and the probability that the true median lies between them. That is at least 95 % from six rounds on.

    This is the sign test, which assumes nothing about the distribution of the noise.
    """
    ordered, count = sorted(ratios), len(ratios)

    def confidence(left_out: int) -> float:
        return 1 - 2 * sum(comb(count, below) for below in range(left_out + 1)) / 2**count

    left_out = 0
    while confidence(left_out + 1) >= 0.95:
        left_out += 1
    return ordered[left_out], ordered[-1 - left_out], confidence(left_out)


def number(figure: float) -> str:
    """Three significant digits."""
    decimals = 2 - floor(log10(figure)) if figure > 0 else 0
    return f"{round(figure, decimals):,.{max(0, decimals)}f}"


def compare(row: str, ours: list[float], others: list[list[float]]) -> str:
    is_rate = row.endswith("/s")
    best = (max if is_rate else min)(others, key=median, default=None)
    if best is None or 0 in best:
        return " | "
    ratios = [our / their for our, their in zip(ours, best, strict=True)]
    low, high, confidence = interval(ratios)
    verdict = "unsure" if low <= 1 <= high or confidence < 0.95 else "better" if (low > 1) == is_rate else "**worse**"
    return f"{median(ratios):.2f} ({low:.2f} to {high:.2f}) | {verdict}"


def spread(figures: list[float]) -> str:
    return f"{number(median(figures))} | {number(min(figures))} to {number(max(figures))}"


def table(names: list[str], sides: list[Results], peers: Results) -> str:
    """The last side is compared with the best of the others, if there are any."""
    rounds = len(next(iter(peers.values())))
    if len(sides) == 1:
        rows = [f"| {row} | {spread(figures)} |" for row, figures in (sides[0] | peers).items()]
        return "\n".join([f"| work | median of {rounds} rounds | range |", "| --- | --- | --- |", *rows])
    lines = [f"| work | {' | '.join(names)} | ratio to the best other | verdict |", "| --- " * (len(names) + 3) + "|"]
    for row, ours in sides[-1].items():
        medians = " | ".join(number(median(side[row])) if row in side else "" for side in sides)
        lines.append(f"| {row} | {medians} | {compare(row, ours, [side[row] for side in sides[:-1] if row in side])} |")
    lines += [f"| {row} {'| ' * len(names)}{number(median(figures))} | | |" for row, figures in peers.items()]
    confidence = interval([1.0] * rounds)[2]
    return "\n".join([*lines, "", f"Medians of {rounds} rounds. Each range holds the true median ratio with a confidence of {confidence:.0%}."])
