"""failover.py TOPIC PID SERVER...: kills the leader of a topic's only partition, and measures the time until the next acknowledgement.

It asks the servers in turn over HTTP, so that the figure has no back-off of a client library in it.
"""
import http.client
import itertools
import os
import signal
import sys
import time


def append(server: str, topic: str) -> bool:
    connection = http.client.HTTPConnection(server.removeprefix("http://").rstrip("/"), timeout=10)
    try:
        connection.request("POST", f"/v1/topics/{topic}/records", '{"records":[{"value":"paid"}]}', {"Content-Type": "application/json"})
        return b'"durability":"quorum"' in connection.getresponse().read()
    except (OSError, http.client.HTTPException):
        return False
    finally:
        connection.close()


def main(topic: str, leader: str, *servers: str) -> None:
    # A server compiles code at its first request.
    for server in servers:
        append(server, topic)
    killed = time.monotonic()
    os.kill(int(leader), signal.SIGKILL)
    turns = itertools.cycle(servers)
    while not append(next(turns), topic):
        if time.monotonic() - killed > 60:
            sys.exit("No server has acknowledged a record within a minute.")
        time.sleep(0.005)
    print(f"  The new leader acknowledged a record {(time.monotonic() - killed) * 1000:.0f} ms after the kill.")


main(*sys.argv[1:])
