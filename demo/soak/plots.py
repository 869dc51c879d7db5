"""Draws the figures of a soak with gnuplot."""

import subprocess
from pathlib import Path

from history import History

PLOTS = {
    "memory, MiB": ["memory"],
    "open files and sockets": ["descriptors"],
    "threads": ["threads"],
    "disk, MiB": ["disk"],
    "files on the disk": ["files"],
    "objects, MiB": ["live", "dead", "held"],
    "metadata, MiB": ["metadata"],
    "write rate, MiB/s": ["writes"],
    "p99 of the producers, ms": ["latency"],
    "processor cores in use": ["cores"],
    "processor time of the yardstick, ms": ["yardstick"],
    "work: those cores at the usual speed of the machine": ["work"],
}


def draw(history: History, file: Path) -> None:
    script = [
        "set terminal pngcairo size 1600,1800 font ',10'",
        "set multiplot layout 6,2",
        f"set xrange [0:{history.seconds / 60}]; set yrange [0:*]; set xlabel 'minutes'; set key bottom right; set grid ytics",
        *(f"set arrow from {kill / 60}, graph 0 to {kill / 60}, graph 1 nohead linecolor 'gray' dashtype 2" for kill in history.kills),
    ]
    for title, figures in PLOTS.items():
        # Only the maintainer reports the objects, so their lines join the samples of all servers.
        lines = history.figures[figures[0]] if len(figures) == 1 else {
            figure: sorted(point for series in history.figures[figure].values() for point in series) for figure in figures
        }
        shown = {name: series for name, series in lines.items() if series}
        if shown:
            script += [f"set title '{title}'", "plot " + ", ".join(f"'-' with lines title '{name}'" for name in shown)]
            for series in shown.values():
                script += [*(f"{time / 60} {value}" for time, value in series), "e"]
    file.write_bytes(subprocess.check_output(["gnuplot"], input="\n".join(script).encode()))
