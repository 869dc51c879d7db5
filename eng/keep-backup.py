#!/usr/bin/env python3
"""Lets the built programs store some of everything, and prints their backup as text. KeptBackupTests knows its contents."""

import base64
import json
import os
import subprocess
import tempfile
import time
from pathlib import Path

PROGRAMS = Path(__file__).resolve().parent.parent / "artifacts"
PASSWORD = "a password of a test"
BLOCK_BYTES = 96
COMMANDS = """
topic create orders --partitions 1 --config retention.ms=600000
topic create objects --partitions 1 --durability object --config cleanup.policy=compact
produce orders trimmed one two
produce objects --key k stored
topic trim orders --partition 0 --before-offset 1
group reset-offsets billing --topic orders --to-offset 2 --execute
topic branch orders trial --groups
produce trial branched
produce orders three
user add alice
acl add alice read --topic orders
backup create --to vault
"""


def write_backup(folder: Path) -> None:
    (folder / "key").write_text("k" * 40)
    ports = ["--grpc-port=0", "--http-port=0", "--kafka-port=0"]
    settings = ["--create-admin", "--set", f"Security:AdminPassword={PASSWORD}", "--set", "Recovery:KeyFile=key"]
    endpoints = folder / "data" / "endpoints.json"
    with subprocess.Popen([PROGRAMS / "streamhouse", *ports, *settings], cwd=folder, stdout=subprocess.DEVNULL) as server:
        try:
            while not endpoints.exists() and server.poll() is None:
                time.sleep(0.1)
            address = json.loads(endpoints.read_text())["grpc"]
            variables = os.environ | {"STREAMHOUSE_ADDR": address, "STREAMHOUSE_USER": "admin", "STREAMHOUSE_PASSWORD": PASSWORD}
            for line in COMMANDS.strip().splitlines():
                command = [PROGRAMS / "streamctl", *line.split()]
                subprocess.run(command, cwd=folder, env=variables, input=PASSWORD.encode(), stdout=subprocess.DEVNULL, check=True)
        finally:
            server.terminate()


def print_archive(folder: Path) -> None:
    """Prints the format of TextArchive in eng/release-guard."""
    for file in sorted(path for path in folder.rglob("*") if path.is_file()):
        data = file.read_bytes()
        print("file", len(data), file.relative_to(folder))
        for at in range(0, len(data), BLOCK_BYTES):
            print(at, base64.b64encode(data[at : at + BLOCK_BYTES]).decode())


with tempfile.TemporaryDirectory() as work:
    write_backup(Path(work))
    print_archive(Path(work) / "vault")
