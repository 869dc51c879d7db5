"""Starts an operation, polls until it is done, and prints its seconds.

timer.py mirror URL TOPIC SOURCE RECORDS   creates a mirror over the link east, and waits until that many records are durable
timer.py promote URL TOPIC                 waits until a mirror has caught up, and then measures its planned promotion
timer.py jetstream PORT RECORDS            creates a mirror of the stream BENCH in the domain east, waits for that many records, and deletes it
"""
import functools
import http.client
import json
import socket
import sys
import time
from collections.abc import Callable
from typing import Any


def until(condition: Callable[[], bool]) -> None:
    deadline = time.monotonic() + 120
    while not condition():
        if time.monotonic() > deadline:
            sys.exit("The operation is not done after two minutes.")
        time.sleep(0.01)


def measure(begin: Callable[[], object], is_done: Callable[[], bool]) -> None:
    began = time.monotonic()
    begin()
    until(is_done)
    print(f"{time.monotonic() - began:.4f}")


@functools.cache
def connect(url: str) -> http.client.HTTPConnection:
    return http.client.HTTPConnection(url.removeprefix("http://"), timeout=60)


def call(url: str, path: str, body: object = None) -> dict[str, Any]:
    connect(url).request("GET" if body is None else "POST", path, json.dumps(body) if body else None, {"Content-Type": "application/json"})
    response = connect(url).getresponse()
    answer = json.load(response)
    if response.status >= 300:
        sys.exit(f"{path}: {answer}")
    return answer


def mirror(url: str, topic: str, source: str, records: str) -> None:
    measure(lambda: call(url, "/v1/mirrors", {"link": "east", "topic": topic, "source": source}),
            lambda: sum(end["offset"] for end in call(url, f"/v1/topics/{topic}/offsets?at=latest")["offsets"]) == int(records))


def promote(url: str, topic: str) -> None:
    def has_state(state: str) -> bool:
        status = call(url, f"/v1/mirrors/{topic}")["mirrors"][0]
        return status["state"] == state and status["lagOffsets"] == 0

    until(lambda: has_state("copying"))
    measure(lambda: call(url, f"/v1/mirrors/{topic}/promote", {"mode": "planned"}), lambda: has_state("promoted"))


def jetstream(port: str, records: str) -> None:
    with socket.create_connection(("127.0.0.1", int(port)), 60) as connection, connection.makefile("rb") as lines:
        def ask(operation: str, body: str = "") -> dict[str, Any]:
            connection.sendall(f"PUB $JS.API.STREAM.{operation}.COPY answers {len(body)}\r\n{body}\r\n".encode())
            while not (line := next(lines)).startswith(b"MSG"):
                if line.startswith(b"PING"):
                    connection.sendall(b"PONG\r\n")
            answer = json.loads(next(lines))
            if "error" in answer:
                sys.exit(f"JetStream: {answer}")
            return answer

        connection.sendall(b'CONNECT {"verbose":false}\r\nSUB answers 1\r\n')
        stream = {"name": "COPY", "storage": "file", "mirror": {"name": "BENCH", "external": {"api": "$JS.east.API"}}}
        measure(lambda: ask("CREATE", json.dumps(stream)), lambda: ask("INFO")["state"]["messages"] >= int(records))
        ask("DELETE")


if __name__ == "__main__":
    {"mirror": mirror, "promote": promote, "jetstream": jetstream}[sys.argv[1]](*sys.argv[2:])
