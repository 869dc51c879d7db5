"""Loads the servers of site.sh, measures them, and judges the result.

run.py FOLDER RESULTS MINUTES DISK_MIB
"""

import itertools
import multiprocessing
import sys
import time
import traceback
from collections.abc import Callable
from functools import partial
from pathlib import Path

import gauges
import plots
import verdict
from history import History
from loads import compacted, queues, streams, transactions, visitors
from loads.common import Period
from servers import Fault, Servers

Load = Callable[[Servers, Period], str]

LOADS: list[Load] = [
    *(partial(streams.flow, stream) for stream in streams.STREAMS), streams.reread, compacted.run, transactions.run, visitors.run, queues.run,
]
SAMPLE_SECONDS = 2
SAMPLES_PER_STORE_SAMPLE = 10
SAMPLES_PER_PLOT = 150


def run_load(load: Load, folder: Path, period: Period) -> str:
    try:
        return load(Servers(folder), period)
    except Fault:
        raise
    except Exception as error:
        # The errors of librdkafka cannot pass to another process.
        raise Fault(traceback.format_exc()) from error


def soak(servers: Servers, history: History, results: Path) -> list[str]:
    """Runs each load in a process of its own. The first fault ends them all."""
    with multiprocessing.Pool(len(LOADS)) as pool:
        loads = [pool.apply_async(run_load, (load, servers.folder, history.period)) for load in LOADS]
        for number in itertools.count():
            lines = [load.get() for load in loads if load.ready()]
            if len(lines) == len(loads):
                break
            history.add(time.time(), gauges.take_sample(servers) | gauges.of_machine())
            if (servers.folder / "s3").exists() and number % SAMPLES_PER_STORE_SAMPLE == 0:
                history.add(time.time(), gauges.of_fleet_stores(servers.folder))
            if number % SAMPLES_PER_PLOT == SAMPLES_PER_PLOT - 1:
                plots.draw(history, results / "plots.png")
            time.sleep(SAMPLE_SECONDS)
        return [load.get() for load in loads]


def main(folder: Path, results: Path, minutes: int, disk_mib: int) -> int:
    servers = Servers(folder)
    streams.create(servers)
    history = History(Period(time.time(), time.time() + 60 * minutes))
    try:
        audits = soak(servers, history, results)
    except Fault as fault:
        print(f"FAILED after {(time.time() - history.period.start) / 60:.1f} minutes: {fault}")
        return 1
    finally:
        history.complete(folder)
        history.save(results / "samples.csv")
        plots.draw(history, results / "plots.png")
    checks = [(True, line) for line in audits] + verdict.judge(history, disk_mib)
    for has_passed, line in checks:
        print(f"  {'ok    ' if has_passed else 'FAILED'} {line}")
    failed = sum(not has_passed for has_passed, _ in checks)
    print(f"{len(history.kills)} servers were killed. The plots are in {results / 'plots.png'}.")
    print(f"{len(checks) - failed} passed, {failed} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main(Path(sys.argv[1]), Path(sys.argv[2]), int(sys.argv[3]), int(sys.argv[4])))
