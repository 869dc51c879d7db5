"""The group "bare": the server in turn with bare.c, which shows what this machine's disk and sockets allow."""

import os
import tempfile
from pathlib import Path

from programs import Rows, serve_floor
from server import SHAPES, kload, own_topic, warm_up
from sites import serve

VERBS = ("produce", "fetch")


def bare_rates(tools: Path, writers: int, settings: str) -> list[float]:
    with tempfile.TemporaryDirectory(dir=tools) as folder, serve_floor(tools, "bare", folder, str(writers)) as floor:
        rates = [kload(floor, verb, "bare", settings)["recordsPerSecond"] for verb in VERBS]
    os.sync()
    return rates


def bare(tools: Path, checkout: Path) -> Rows:
    with serve(tools, checkout) as server:
        warm_up(server)

        # bare.c has too few partitions for the last shape.
        for name, settings in SHAPES[:-1]:
            bare_write, bare_read = bare_rates(tools, 1, settings)
            with own_topic(server) as topic:
                write, read = (kload(server, verb, topic, settings)["recordsPerSecond"] for verb in VERBS)
            server.settle()
            os.sync()
            overlapped, _ = bare_rates(tools, 2, settings)
            yield f"bare.c writes {name}, times the server's rate", bare_write / write
            yield f"bare.c writes {name} with two frames at once, times the server's rate", overlapped / write
            yield f"bare.c reads {name}, times the server's rate", bare_read / read
