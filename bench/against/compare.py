"""Measures the servers of several checkouts in turn, and compares the last one with the others. bench/against.sh prepares the tools."""

import argparse
import os
import resource
import subprocess
import sys
from pathlib import Path

from programs import Rows
from ratios import Results, table
from workloads import DEFAULT_GROUPS, GROUPS, SECURED, SHARING_A_SERVER, SITES, measure, measure_peers


def run_in_turn(results: list[Results], work: list[Rows]) -> None:
    """Measures each row on all sides before the next one, because the speed of a machine drifts."""
    for rows in zip(*work, strict=True):
        for side, (row, figure) in zip(results, rows, strict=True):
            side.setdefault(row, []).append(figure)


def name_of(checkout: Path) -> str:
    return subprocess.run(["git", "-C", checkout, "rev-parse", "--short", "HEAD"], capture_output=True, text=True).stdout.strip() or checkout.name


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--tools", type=Path, required=True)
    parser.add_argument("--rounds", type=int, required=True)
    parser.add_argument("--only", default="")
    parser.add_argument("--site", choices=SITES, required=True)
    parser.add_argument("--security", choices=("secure", "plain"), required=True)
    parser.add_argument("checkouts", type=lambda path: Path(path).resolve(), nargs="+")
    options = parser.parse_args()
    groups: list[str] = options.only.split(",") if options.only else DEFAULT_GROUPS
    if unknown := [group for group in groups if group not in GROUPS]:
        parser.error(f"There is no group '{unknown[0]}'. The groups are {', '.join(GROUPS)}.")

    files_max = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))
    names = [name_of(checkout) for checkout in options.checkouts]
    sides: list[Results] = [{} for _ in names]
    peers: Results = {}
    is_secure = options.security == "secure"
    for done in range(options.rounds):
        print(f"round {done + 1} of {options.rounds}", file=sys.stderr)
        order = -1 if done % 2 else 1
        work = [measure(options.tools, checkout, groups, options.site, is_secure) for checkout in options.checkouts[::order]]
        run_in_turn(sides[::order], work)
        run_in_turn([peers], [measure_peers(options.tools, options.checkouts[-1], groups)])
        if report := os.environ.get("BENCH_REPORT"):
            Path(report).write_text(table(names, sides, peers))
    model = Path("/proc/cpuinfo").read_text().partition("model name")[2].partition(":")[2].partition("\n")[0].strip()
    print(f"Machine: {model}, {os.cpu_count()} cores, shared by clients and servers")
    for group in groups:
        site = options.site if group in SHARING_A_SERVER else "server"
        has_tls = is_secure and group in SECURED
        print(f"{group}: one {site}, {'with' if has_tls else 'without'} TLS and logins")
    print()
    print(table(names, sides, peers))


if __name__ == "__main__":
    main()
