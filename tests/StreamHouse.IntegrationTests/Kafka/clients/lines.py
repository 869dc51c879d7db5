"""The line protocol of the drivers: a JSON command on each line of standard input, JSON answers and events on standard output.

    produce  {"op": "produce", "topic", "partition", "codec", "records": [{"k", "v", "h": [[name, value]], "t"}]}  ->  {"offsets": [...]}
    consume  {"op": "consume", "topics": {topic: records in partition 0}}  ->  {"topics": {topic: [{"o", "k", "v", "h", "t"}]}}
    join     {"op": "join", "group", "topics", "assignor", "session"}  ->  events until "leave":
             {"event": "assigned" | "revoked", "partitions": [[topic, partition]], "at": nanoseconds of the machine's monotonic clock}
             {"event": "records", "records": [[topic, partition, offset, value]]}, and {"event": "committed", "offsets": [[topic, partition, next]]}
    flood    {"op": "flood", "topic", "partitions", "producer", "codec", "linger", "timeout", "burst", "pause"}  ->  events until a line comes:
             {"event": "acked", "records": [[partition, sequence, offset]]}, {"event": "refused", "code", "isFatal", "why"}, at last "stopped"

Keys, values and header values are base64, or null. A failure is {"error": text}.
"""
import base64
import json
import os
import sys
import threading
import time

_lock = threading.Lock()


def encode(data):
    return None if data is None else base64.b64encode(data).decode()


def decode(text):
    return None if text is None else base64.b64decode(text)


def say(answer):
    with _lock:
        sys.stdout.write(json.dumps(answer) + "\n")
        sys.stdout.flush()


def event(name, **fields):
    say({"event": name, "at": time.monotonic_ns(), **fields})


def records_of(command):
    for record in command["records"]:
        yield decode(record["k"]), decode(record["v"]), [(name, decode(value)) for name, value in record["h"]], record["t"]


def record_of(offset, key, value, headers, timestamp):
    return {"o": offset, "k": encode(key), "v": encode(value), "h": [[name, encode(v)] for name, v in headers], "t": timestamp}


class Stop:
    """Set by the next line of standard input, or when it ends."""

    def __init__(self):
        self.isSet = False
        threading.Thread(target=self._wait, daemon=True).start()

    def _wait(self):
        sys.stdin.readline()
        self.isSet = True


def serve(operations):
    """Serves commands until the input ends. `operations` maps each name to a function, whose result is the answer unless it is None."""
    while True:
        line = sys.stdin.readline()
        if not line:
            os._exit(0)
        command = json.loads(line)
        try:
            answer = operations[command["op"]](command)
            if answer is not None:
                say(answer)
        except Exception as e:  # The test reports it.
            say({"error": f"{type(e).__name__}: {e}"})


def serve_object(target):
    """Serves commands by the methods of an object. The fields of a command are the arguments."""
    class Operations:
        def __getitem__(self, name):
            return lambda command: getattr(target, name)(**{key: value for key, value in command.items() if key != "op"}) or {}

    serve(Operations())


class Inbox:
    """Polls a consumer on a thread of its own, and keeps the records for a reader that waits until there are enough."""

    def __init__(self, poll, close):
        self._records = []
        self._failure = None
        self._isClosed = False
        self._thread = threading.Thread(target=self._run, args=(poll, close), daemon=True)
        self._thread.start()

    def add(self, partition, offset, value):
        self._records.append([partition, offset, int(value)])

    def read(self, count):
        """Waits for a number of records, and a little longer for records that should not come."""
        end = time.monotonic() + 40
        while len(self._records) < count and self._failure is None:
            if time.monotonic() > end:
                raise RuntimeError(f"only {len(self._records)} of {count} records arrived")
            time.sleep(0.02)
        time.sleep(0.3)
        if self._failure is not None:
            raise self._failure
        return {"records": self._records}

    def close(self):
        self._isClosed = True
        self._thread.join()

    def _run(self, poll, close):
        try:
            while not self._isClosed:
                poll(self)
        except Exception as e:
            self._failure = e
        close()
