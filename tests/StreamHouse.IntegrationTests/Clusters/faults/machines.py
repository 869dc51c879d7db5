"""The machines of a Raft cluster. Each has a network namespace, a disk of a fixed size, a wrong clock, and the settings of deploy/cluster."""
import base64
import errno
import glob
import json
import os
import pathlib
import secrets
import shlex
import signal
import subprocess
import time
import urllib.request

NETWORK = "10.29.0"
ZONES = "abc"
DISK = "1g"
PASSWORD = secrets.token_hex(12)
SETTINGS = pathlib.Path(__file__).parents[4] / "deploy/cluster/systemd/node.env"


def run(*command):
    subprocess.run([str(word) for word in command], check=True)


def connect_clients(folder):
    """Makes the bridge that joins the machines and this process, and gives the machines their names in this mount namespace."""
    hosts = pathlib.Path(folder, "hosts")
    hosts.write_text("127.0.0.1 localhost\n" + "".join(f"{NETWORK}.{n} node-{n}.example.org nodes.example.org\n" for n in (1, 2, 3))
                     + "".join(f"{NETWORK}.{n} node-{n}.example.org\n" for n in range(4, 254)))
    run("mount", "--bind", hosts, "/etc/hosts")
    run("ip", "link", "set", "lo", "up")
    run("ip", "link", "add", "lan", "type", "bridge")
    run("ip", "address", "add", f"{NETWORK}.254/24", "dev", "lan")
    run("ip", "link", "set", "lan", "up")


class Machine:
    def __init__(self, number, program, folder):
        self.name, self.address, self.zone = f"node-{number}", f"{NETWORK}.{number}", ZONES[(number - 1) % len(ZONES)]
        self.program, self.secret, self.data, self.log = program, f"{folder}/secret", f"{folder}/{self.name}", f"{folder}/{self.name}.log"
        self.minutes = 0
        self.process = self.error = None
        os.mkdir(self.data)
        run("mount", "-t", "tmpfs", "-o", f"size={DISK}", "tmpfs", self.data)
        self.keeper = subprocess.Popen(["unshare", "--net", "sh", "-c", "echo; exec sleep infinity"], stdout=subprocess.PIPE)
        self.keeper.stdout.readline()
        self.enter = ["nsenter", "-t", str(self.keeper.pid), "-n"]
        run("ip", "link", "add", self.name, "type", "veth", "peer", "name", "eth0", "netns", self.keeper.pid)
        run("ip", "link", "set", self.name, "master", "lan", "up")
        run(*self.enter, "sh", "-c", f"ip link set lo up && ip address add {self.address}/24 dev eth0 && ip link set eth0 up")
        run(*self.enter, "nft", "add table ip faults; add chain ip faults arriving { type filter hook input priority 0; }")

    def start(self):
        settings = dict(word.split("=", 1) for word in shlex.split(SETTINGS.read_text(), comments=True)) | {
            "AGENT_ID": self.name, "STREAMHOUSE_ADVERTISED_HOST": f"{self.name}.example.org", "STREAMHOUSE_SECURITY__ADMIN_PASSWORD": PASSWORD,
            "STREAMHOUSE_DATA_DIR": self.data, "STREAMHOUSE_PEERS__SECRET_PATH": self.secret, "STREAMHOUSE_START_TIMEOUT": "3m",
            "STREAMHOUSE_CLUSTER__RESERVED_BYTES": str(64 << 20), "STREAMHOUSE_CLUSTER__ZONE": self.zone,
        }
        if self.name not in settings["STREAMHOUSE_CLUSTER__SEEDS"]:
            del settings["STREAMHOUSE_CLUSTER__SEEDS"]
            settings["STREAMHOUSE_CLUSTER__DNS"] = "nodes.example.org"
        clock = [
            f"LD_PRELOAD={glob.glob('/usr/lib/*/faketime/libfaketime.so.1')[0]}", f"FAKETIME={self.minutes:+}m",
            "FAKETIME_DONT_FAKE_MONOTONIC=1", "FAKETIME_FORCE_MONOTONIC_FIX=0", "FAKETIME_CACHE_DURATION=1000000",
        ]
        with open(self.log, "a") as log:
            # Linux shares the processors among sessions. Without its own, a node would starve beside other tests.
            self.process = subprocess.Popen(
                [*self.enter, "env", *clock, self.program], env=os.environ | settings, stdout=log, stderr=log, start_new_session=True)

    def kill(self):
        self.process.kill()
        self.process.wait()

    def stop(self):
        self.process.terminate()
        assert self.process.wait(60) == 0, f"The stop of {self.name} has ended with code {self.process.returncode}."

    def pause(self):
        self.process.send_signal(signal.SIGSTOP)

    def drop(self, packets):
        """Drops the arriving packets that match an expression of nftables."""
        run(*self.enter, "nft", f"add rule ip faults arriving {packets} drop")

    def fill_disk(self, free_bytes):
        """Takes the space in small steps, because a failed allocation gives all of its pages back."""
        with open(f"{self.data}/ballast", "wb") as ballast:
            while (surplus := (disk := os.statvfs(self.data)).f_bavail * disk.f_frsize - free_bytes) > 0:
                try:
                    os.posix_fallocate(ballast.fileno(), os.fstat(ballast.fileno()).st_size, min(surplus, 4 << 20))
                except OSError as error:
                    # The node has written meanwhile.
                    assert error.errno == errno.ENOSPC, error

    def heal(self):
        run(*self.enter, "nft", "flush chain ip faults arriving")
        self.process.send_signal(signal.SIGCONT)
        if os.path.exists(f"{self.data}/ballast"):
            os.remove(f"{self.data}/ballast")

    def ask(self, path, body=None, method=None):
        """Returns the node's answer, or None if it gives none or an error."""
        content = body and json.dumps(body).encode()
        headers = {"Content-Type": "application/json", "Authorization": "Basic " + base64.b64encode(f"admin:{PASSWORD}".encode()).decode()}
        request = urllib.request.Request(f"http://{self.address}:8080{path}", content, headers, method=method)
        try:
            with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=10) as response:
                return response.read()
        except OSError as error:
            self.error = error
            time.sleep(0.1)
            return None
