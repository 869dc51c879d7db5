"""Fills a registry with subjects of ten versions each, or looks all of them up.

versions.py register|read HTTP SUBJECTS
"""
import json
import socket
import sys
from collections.abc import Iterator

import orders

VERSIONS, PIPELINED, PATIENCE = 10, 50, 120


def call(address: str, requests: list[bytes]) -> Iterator[bytes]:
    """Yields the bodies of the responses. It pipelines the requests, because Python's HTTP client is slower than the server."""
    host, port = address.removeprefix("http://").rsplit(":", 1)
    with socket.create_connection((host, int(port)), PATIENCE) as connection, connection.makefile("rb") as responses:
        for first in range(0, len(requests), PIPELINED):
            sent = requests[first:first + PIPELINED]
            connection.sendall(b"".join(sent))
            for _ in sent:
                status, body, length = responses.readline(), b"", None
                while line := responses.readline().strip():
                    length = int(line[15:]) if line.startswith(b"Content-Length:") else length
                if length is None:
                    while chunk := responses.read(int(responses.readline(), 16) + 2)[:-2]:
                        body += chunk
                else:
                    body = responses.read(length)
                if b" 200 " not in status:
                    sys.exit(f"The registry responded with {status!r} {body!r}")
                yield body


def registration(subject: str, schema: str) -> bytes:
    body = json.dumps({"schema": schema})
    return (f"POST /subjects/{subject}/versions HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/vnd.schemaregistry.v1+json\r\n"
            f"Content-Length: {len(body)}\r\n\r\n{body}").encode()


def register(address: str, subjects: int) -> None:
    requests = [registration(f"orders-{subject}-value", orders.schema(f"shop.team{subject}", version))
                for subject in range(1, subjects + 1) for version in range(1, VERSIONS + 1)]
    if [json.loads(body)["id"] for body in call(address, requests)] != list(range(1, len(requests) + 1)):
        sys.exit("The schemas did not get the ids from 1 upwards.")


def read(address: str, subjects: int) -> None:
    paths = [f"/schemas/ids/{n}" for n in range(1, subjects * VERSIONS + 1)]
    paths += [f"/subjects/orders-{n}-value/versions/latest" for n in range(1, subjects + 1)]
    if not all(b"shop.team" in body for body in call(address, [f"GET {path} HTTP/1.1\r\nHost: localhost\r\n\r\n".encode() for path in paths])):
        sys.exit("A response lacks its schema.")


if __name__ == "__main__":
    {"register": register, "read": read}[sys.argv[1]](sys.argv[2], int(sys.argv[3]))
