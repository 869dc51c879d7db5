"""Starts the servers of a checkout: one, a cluster or a fleet, with or without TLS and logins."""

import json
import os
import shutil
import subprocess
import tempfile
import time
from collections.abc import Iterator, Sequence
from contextlib import AbstractContextManager, ExitStack, contextmanager
from pathlib import Path
from urllib.parse import urlsplit
from uuid import uuid4

from programs import Server

START_SECONDS = 120


def security(tools: Path) -> list[str]:
    """Release 0.6.0 needs own certificates for TLS between servers, so all sides get them."""
    files = [f"TlsCertificatePath={tools}/certificate.pem", f"TlsKeyPath={tools}/key.pem"]
    peers = [f"Peers:{setting}" for setting in (*files, f"TlsAuthorityPath={tools}/authority.pem")]
    return [*files, *peers, "Security:CreateAdmin=true", f"Security:AdminPassword={(tools / 'password').read_text()}"]


def free_ports(count: int) -> list[str]:
    return subprocess.check_output(["eng/free-port.sh", str(count)], text=True).split()


def await_endpoints(folder: Path, process: subprocess.Popen[bytes]) -> dict[str, str]:
    deadline = time.monotonic() + START_SECONDS
    while not (folder / "endpoints.json").exists():
        if process.poll() is not None or time.monotonic() > deadline:
            raise SystemExit(f"A server did not start:\n{(folder / 'log').read_text()}")
        time.sleep(0.02)
    return json.loads((folder / "endpoints.json").read_text())


@contextmanager
def serve_all(tools: Path, checkout: Path, servers: Sequence[Sequence[str]], is_secure: bool) -> Iterator[Server]:
    """Runs a server for each list of settings, on empty folders. Clients begin at the first."""
    with ExitStack() as stack:
        # The next server must not wait for the disk to free these files.
        stack.callback(os.sync)
        started: dict[Path, subprocess.Popen[bytes]] = {}
        for own in servers:
            folder = Path(tempfile.mkdtemp(dir=tools))
            stack.callback(shutil.rmtree, folder, ignore_errors=True)
            settings = [f"EndpointsFile={folder}/endpoints.json", *own, *(security(tools) if is_secure else ())]
            command = [str(checkout / "artifacts/streamhouse"), "--data-dir", str(folder / "data"), "--log-level", "warning"]
            command += ["--grpc-port", "0", "--http-port", "0", "--kafka-port", "0", *(f"--set={setting}" for setting in settings)]
            log = stack.enter_context((folder / "log").open("w"))
            started[folder] = stack.enter_context(subprocess.Popen(command, stdout=log, stderr=log))
            stack.callback(started[folder].kill)
        first, *_ = [await_endpoints(folder, process) for folder, process in started.items()]
        pids = [process.pid for process in started.values()]
        try:
            yield Server(tools, pids, first["kafka"], is_secure, checkout, first["grpc"], first["http"])
        except SystemExit as failure:
            logs = "\n".join((folder / "log").read_text()[-2000:] for folder in started)
            raise SystemExit(f"{failure}\nThe servers of {checkout} have logged:\n{logs}") from None


def serve(tools: Path, checkout: Path, *settings: str, is_secure: bool = False) -> AbstractContextManager[Server]:
    return serve_all(tools, checkout, [settings], is_secure)


def serve_cluster(tools: Path, checkout: Path, *, is_secure: bool) -> AbstractContextManager[Server]:
    ports = free_ports(3)
    shared = ["Mode=Cluster", f"Peers:SecretPath={tools}/secret", f"Cluster:Seeds={','.join(f'127.0.0.1:{port}' for port in ports)}"]
    nodes = [[*shared, f"Peers:Port={port}", f"Cluster:AgentId=node-{number}"] for number, port in enumerate(ports, 1)]
    return serve_all(tools, checkout, nodes, is_secure)


@contextmanager
def serve_agent(tools: Path, checkout: Path, *own: str, is_secure: bool) -> Iterator[Server]:
    """One agent with a database and a bucket of its own, in the stores that bench/against.sh has started."""
    name, url = f"bench{uuid4().hex}", urlsplit(os.environ["BENCH_DATABASE"])
    subprocess.run(["psql", "-q", url.geturl(), "-c", f"CREATE DATABASE {name}"], check=True)
    settings = ["Mode=Distributed", "Cluster:AgentId=agent", f"Peers:Port={free_ports(1)[0]}"]
    settings += [f"Postgres:Url={url._replace(path=name).geturl()}", f"S3:Bucket={name}", "S3:CreateBucket=true"]
    with serve(tools, checkout, *settings, *own, is_secure=is_secure) as server:
        yield server

    # The S3 server keeps its objects in memory, which three rounds would fill.
    subprocess.run(["eng/s3-server.sh", "purge", tools / "s3", name], check=True)
