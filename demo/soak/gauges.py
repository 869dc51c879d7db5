"""Measures the servers from outside."""

import http.client
import json
import os
import shutil
import socket
import subprocess
import time
from pathlib import Path

from servers import Fault, Servers

MIB = 1 << 20

# A sample's figures by name and server.
Sample = dict[tuple[str, str], float]

METRICS = {
    "streamhouse_objects_live_bytes": "live",
    "streamhouse_objects_dead_bytes": "dead",
    "streamhouse_objects_held_bytes": "held",
    "streamhouse_merge_moved_bytes_total": "moved",
}

YARDSTICK_MESSAGE = {f"key-{number}": "value" * number for number in range(50)}
YARDSTICK_ROUNDS = 200

TABLES_SQL = "SELECT sum(pg_table_size(relid)), sum(n_live_tup) FROM pg_stat_user_tables"


def take_sample(servers: Servers) -> Sample:
    sample: Sample = {}
    for name, endpoints in servers.running().items():
        try:
            figures = of_process(endpoints["pid"]) | of_folder(servers.folder / name)
        except (FileNotFoundError, ProcessLookupError, KeyError) as error:
            if servers.running().get(name) == endpoints:
                raise Fault(f"{name} has ended by itself.") from error
            continue
        sample |= {(figure, name): value for figure, value in (figures | of_metrics(servers, endpoints["http"])).items()}
    return sample


def of_process(pid: int) -> dict[str, float]:
    process = Path(f"/proc/{pid}")
    status = dict(line.split(":", 1) for line in (process / "status").read_text().splitlines())
    ticks = (process / "stat").read_text().rpartition(")")[2].split()[11:13]
    return {
        # Linux can take back the other pages of a container.
        "memory": (int(status["RssAnon"].split()[0]) + int(status["RssShmem"].split()[0])) / 1024,
        "descriptors": len(os.listdir(process / "fd")),
        "threads": int(status["Threads"]),
        "processor": sum(map(int, ticks)) / os.sysconf("SC_CLK_TCK"),
    }


def of_machine() -> Sample:
    """The processor time of the same work, which no server has a part in. It tells how fast the machine is just now."""
    began = time.thread_time()
    sender, receiver = socket.socketpair()
    with sender, receiver:
        for _ in range(YARDSTICK_ROUNDS):
            sender.sendall(json.dumps(YARDSTICK_MESSAGE).encode())
            json.loads(receiver.recv(MIB))
    return {("yardstick", "machine"): 1000 * (time.thread_time() - began)}


def of_folder(folder: Path) -> dict[str, float]:
    """A server of a fleet has none."""
    if not folder.exists():
        return {}
    disk = os.statvfs(folder)
    return {
        "disk": shutil.disk_usage(folder).used / MIB,
        "files": disk.f_files - disk.f_ffree,
        "metadata": (folder / "metadata.db").stat().st_size / MIB,
    }


def of_metrics(servers: Servers, address: str) -> dict[str, float]:
    try:
        lines = servers.send(f"{address}/metrics", "admin", seconds=5).splitlines()
    except (OSError, http.client.HTTPException):
        return {}
    values = dict(line.rsplit(" ", 1) for line in lines if line.startswith(tuple(METRICS)))
    return {"moved": 0} | {figure: float(values[metric]) / MIB for metric, figure in METRICS.items() if metric in values}


def of_fleet_stores(folder: Path) -> Sample:
    """The bucket stands for the disk, and the database has the metadata."""
    table_bytes, rows = subprocess.check_output(["psql", os.environ["DATABASE_URL"], "-AtF", " ", "-c", TABLES_SQL]).split()
    command = ["radosgw-admin", "-c", folder / "s3" / "ceph.conf", "--admin-socket", "", "bucket", "stats"]
    bucket = json.loads(subprocess.check_output([*command, "--bucket", os.environ["STREAMHOUSE_BUCKET"]]))["usage"]["rgw.main"]
    return {
        ("metadata", "PostgreSQL"): int(table_bytes) / MIB,
        ("rows", "PostgreSQL"): int(rows),
        ("disk", "bucket"): bucket["size"] / MIB,
        ("files", "bucket"): bucket["num_objects"],
    }
