"""Sends the same framed orders to the topics NAME-off and NAME-on in alternating pairs. Only the second has a check.

produce.py KAFKA HTTP SERVER_PID NAME kcat|replay|single RECORD_BYTES

"replay" sends a finished request again and again. It takes almost no processor time, so the server limits the rate.
"single" does the same, but changes the topic after each response. Its many short pairs show small differences.
Prints for each topic: the median records/s, the server's median processor time for a record in ns, and MB of payload for a second of all its time.
"""
import json
import random
import socket
import struct
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from statistics import median
from typing import BinaryIO

import orders
import versions
from kafka.record.default_records import DefaultRecordBatchBuilder

BATCH_BYTES, FRAMING_BYTES, IN_FLIGHT, PATIENCE, INVALID_RECORD = 900_000, 5, 5, 120, 87
# The server uploads after 32 MiB, or 37 batches. So both turns of a pair have equally many uploads.
KCAT_BATCHES, KCAT_PAIRS, REPLAY_BATCHES, REPLAY_PAIRS = 74, 2, 37, 8
SINGLE_PAIRS = 592
DELIMITER = "~end~"


def request(topic: str, records: list[bytes]) -> bytes:
    """Returns a Produce request of version 8, with acks=all, for partition 0."""
    builder = DefaultRecordBatchBuilder(2, 0, False, -1, -1, -1, 2 * BATCH_BYTES)
    for offset, record in enumerate(records):
        builder.append(offset, None, None, record, [])
    batch = bytes(builder.build())
    body = struct.pack(">hhihhhiih", 0, 8, 0, -1, -1, -1, PATIENCE * 1000, 1, len(topic)) + topic.encode() + struct.pack(">iii", 1, 0, len(batch))
    return struct.pack(">i", len(body) + len(batch)) + body + batch


def replay(connection: socket.socket, responses: BinaryIO, sent: bytes, count: int, error: int = 0) -> None:
    for step in range(count + IN_FLIGHT):
        if step >= IN_FLIGHT:
            response = responses.read(int.from_bytes(responses.read(4)))
            if (found := struct.unpack_from(">h", response, 18 + int.from_bytes(response[8:10]))[0]) != error:
                sys.exit(f"Produce returned the error {found}, not {error}: {response!r}")
        if step < count:
            connection.sendall(sent)


def measure(server: int, topics: list[str], send: Callable[[str], object], pairs: int, records: list[bytes]) -> None:
    # This is the result of clock_getcpuclockid. The times in /proc have steps of 10 ms.
    server_clock = ~server << 3 | 2
    elapsed: dict[str, list[float]] = {topic: [] for topic in topics}
    used: dict[str, list[float]] = {topic: [] for topic in topics}
    order = random.sample(topics, 2)
    for _ in range(pairs):
        order.reverse()
        for topic in order:
            began, before = time.monotonic(), time.clock_gettime(server_clock)
            send(topic)
            elapsed[topic].append(time.monotonic() - began)
            used[topic].append(time.clock_gettime(server_clock) - before)
    count, megabytes = len(records), pairs * (sum(map(len, records)) - len(records) * FRAMING_BYTES) / 1e6
    print(*(f"{count / median(elapsed[topic])} {median(used[topic]) / count * 1e9} {megabytes / sum(used[topic])}" for topic in topics))


def main(kafka: str, http: str, server: int, name: str, producer: str, size: int) -> None:
    topics = [f"{name}-off", f"{name}-on"]
    [registered] = versions.call(http, [versions.registration(f"{topics[1]}-value", orders.schema("shop", 2))])
    schema_id, chance = json.loads(registered)["id"], random.Random(1)
    records = [orders.record(schema_id, size, chance) for _ in range(BATCH_BYTES // size)]
    requests = {topic: request(topic, records) for topic in topics}
    host, port = kafka.rsplit(":", 1)
    with socket.create_connection((host, int(port)), PATIENCE) as connection, connection.makefile("rb") as responses:
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        for topic in topics:
            replay(connection, responses, requests[topic], REPLAY_BATCHES)
        # A topic without its check would give perfect figures.
        replay(connection, responses, request(topics[1], [b"not framed"]), 1, INVALID_RECORD)
        if producer == "replay":
            measure(server, topics, lambda to: replay(connection, responses, requests[to], REPLAY_BATCHES), REPLAY_PAIRS, records * REPLAY_BATCHES)
            return
        if producer == "single":
            measure(server, topics, lambda to: replay(connection, responses, requests[to], 1), SINGLE_PAIRS, records)
            return
    with tempfile.NamedTemporaryFile() as file:
        file.write(b"".join(record + DELIMITER.encode() for record in records) * KCAT_BATCHES)
        file.flush()
        command = ["kcat", "-P", "-b", kafka, "-X", "acks=all", "-X", "queue.buffering.max.messages=1000000", "-D", DELIMITER, "-l", file.name]
        measure(server, topics, lambda to: subprocess.run([*command, "-t", to], check=True, timeout=PATIENCE), KCAT_PAIRS, records * KCAT_BATCHES)


if __name__ == "__main__":
    main(sys.argv[1], sys.argv[2], int(sys.argv[3]), sys.argv[4], sys.argv[5], int(sys.argv[6]))
