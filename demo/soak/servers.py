"""How the clients of the soak reach its servers."""

import base64
import http.client
import json
import random
import ssl
import time
import urllib.error
import urllib.request
from pathlib import Path
from typing import Any

from confluent_kafka import Consumer, Producer

NAMES = ["node-1", "node-2", "node-3"]

# No client may wait longer than this many seconds, also while a server is killed.
PATIENCE = 90


class Fault(Exception):
    """The servers have broken a promise."""


def require(holds: object, fault: str) -> None:
    if not holds:
        raise Fault(fault)


class Servers:
    """Clients log in as the user shop, whose names all begin with "shop."."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self._authority = str(folder / "clients-ca.pem")
        self._passwords = {user: (folder / f"{user}.password").read_text().strip() for user in ("admin", "shop")}
        self._brokers = ",".join(endpoints["kafka"] for endpoints in self.running().values())
        tls = urllib.request.HTTPSHandler(context=ssl.create_default_context(cafile=self._authority))
        self._http = urllib.request.build_opener(urllib.request.ProxyHandler({}), tls)

    def running(self) -> dict[str, dict[str, Any]]:
        """The endpoints and process ids of the servers that have started, and were not killed on purpose."""
        found = {}
        for name in NAMES:
            try:
                found[name] = json.loads((self.folder / f"{name}.json").read_text())
            except FileNotFoundError:
                continue
        return found

    def producer(self, **settings: object) -> Producer:
        return Producer(self._kafka_settings({"enable_idempotence": True, "message_timeout_ms": PATIENCE * 1000} | settings))

    def consumer(self, group: str, **settings: object) -> Consumer:
        return Consumer(self._kafka_settings({"group_id": group, "auto_offset_reset": "earliest"} | settings))

    def send(self, url: str, user: str, method: str = "GET", body: object = None, seconds: float = 20) -> str:
        login = base64.b64encode(f"{user}:{self._passwords[user]}".encode()).decode()
        headers = {"Authorization": f"Basic {login}", "Content-Type": "application/json"}
        request = urllib.request.Request(url, None if body is None else json.dumps(body).encode(), headers, method=method)
        with self._http.open(request, timeout=seconds) as response:
            return response.read().decode()

    def ask(self, method: str, path: str, body: object = None, repeated: int = 0) -> dict[str, Any]:
        """Asks any server, until one answers. The status `repeated` means that an earlier attempt has succeeded."""
        deadline = time.monotonic() + PATIENCE
        failure = None
        while time.monotonic() < deadline:
            address = random.choice(list(self.running().values()))["http"]
            try:
                return json.loads(self.send(f"{address}/v1/{path}", "shop", method, body) or "{}")
            except urllib.error.HTTPError as error:
                if failure and error.code == repeated:
                    return {}
                failure = f"{method} {path} has got the status {error.code}: {error.read().decode()}"
                require(error.code > 500, failure)
            except (OSError, http.client.HTTPException) as error:
                failure = f"{method} {path} has failed: {error}"
            time.sleep(0.2)
        raise Fault(failure)

    def create_topic(self, name: str, partitions: int, config: dict[str, Any]) -> None:
        self.ask("POST", "topics", {"name": name, "partitions": partitions, "config": config}, repeated=409)

    def delete_topic(self, name: str) -> None:
        self.ask("DELETE", f"topics/{name}", repeated=404)

    def _kafka_settings(self, settings: dict[str, Any]) -> dict[str, Any]:
        return {name.replace("_", "."): value for name, value in settings.items()} | {
            "bootstrap.servers": self._brokers,
            "security.protocol": "sasl_ssl",
            "ssl.ca.location": self._authority,
            "sasl.mechanisms": "SCRAM-SHA-256",
            "sasl.username": "shop",
            "sasl.password": self._passwords["shop"],
            "reconnect.backoff.max.ms": 1000,
            "log_level": 2,
        }
