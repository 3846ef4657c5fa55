"""The application of the fault run, its clients, and what the cluster has promised them."""
import collections
import contextlib
import json
import socket
import subprocess
import threading
from pathlib import Path

from machines import SOURCE
from node import read

IMAGE = "localhost:5000/shop:1"
# A row has eight bytes, so a full disk cannot tear it. A second writer would repeat a number.
DATABASE = """
trap 'echo $TASK > /data/stopped; exit 0' USR1
httpd -h /data
row=$(tail -1 /data/rows)
while :; do
  row=$((row + 1))
  printf '%7d\\n' $row >> /data/rows && sync /data/rows /data && echo $row > /dev/shm/synced || exit 1
  sleep 1 & wait
done"""


def answers(node):
    """Whether the published port leads to a web server."""
    try:
        with socket.create_connection((node.address, 8080), 5) as connection:
            connection.sendall(b"GET /word HTTP/1.0\r\n\r\n")
            return b"word-" in connection.makefile("rb").read()
    except OSError:
        return False


@contextlib.contextmanager
def traffic(nodes, pause):
    """Sends requests through these nodes during the block, and counts them."""
    counts, over = collections.Counter(), threading.Event()

    def client(node):
        while not over.wait(pause):
            counts["requests answered" if answers(node) else "requests lost"] += 1

    clients = [threading.Thread(target=client, args=[node]) for node in nodes]
    for thread in clients:
        thread.start()
    try:
        yield counts
    finally:
        over.set()
        for thread in clients:
            thread.join()


def service(name, script, **keys):
    return {name: {"image": IMAGE, "command": ["sh", "-c", script.replace("$", "$$")], "networks": ["front"],
                   "environment": {"TASK": name + "/{{.Task.ID}}"}, "stop_grace_period": "1s", **keys}}


class Shop:
    """Keeps its files in the working directory."""

    def __init__(self, cluster):
        self.cluster, self.database_node = cluster, cluster.nodes[3]
        self.replicas, self.secret_version = 3, 1
        self.acknowledged, self.synced_rows = set(), 1

    def load_image(self):
        with open("image.tar", "wb") as archive:
            subprocess.run([SOURCE + "/tools/busybox-image", IMAGE], stdout=archive, check=True)
        self.cluster.must("image load image.tar")

    def deploy(self):
        services = {
            **service("web", "exec httpd -f -h /run/secrets", ports=["8080:80"], secrets=["word"],
                      healthcheck={"test": "wget -qO- 127.0.0.1/word", "interval": "10s",
                                   "start_period": "60s", "start_interval": "1s"},
                      deploy={"replicas": self.replicas,
                              "update_config": {"order": "start-first", "parallelism": 3}}),
            **service("db", DATABASE, volumes=["data:/data"], networks=["back"], stop_signal="SIGUSR1",
                      stop_grace_period="30s",
                      deploy={"placement": {"constraints": ["node.hostname == " + self.database_node.name]},
                              "restart_policy": {"condition": "on-failure"}}),
            **service("probe", "exec sleep 99999", networks=["front", "back"],
                      deploy={"mode": "global", "update_config": {"parallelism": 2}}),
            **service("crash", "sleep 1; exit 1", secrets=["word"],
                      deploy={"restart_policy": {"delay": "8s"}})}
        Path("word").write_text(f"word-{self.secret_version}\n")
        Path("shop.yaml").write_text(json.dumps({
            "services": services, "networks": {"front": {}, "back": {}}, "volumes": {"data": {}},
            "secrets": {"word": {"file": "word"}}}))
        self.cluster.must("stack deploy -c shop.yaml shop")

    def remove(self):
        self.cluster.must("stack rm shop", done="(?i)nothing found|not found")

    def write(self):
        """Adds an object that the cluster may never lose."""
        name = f"write-{len(self.acknowledged)}"
        self.cluster.must(f"config create {name} word", done="already exists")
        self.acknowledged.add(name)

    def note_synced_rows(self):
        if self.database_node.is_on:
            for process in self.database_node.containers("db"):
                self.synced_rows = max(self.synced_rows, int(read(process / "root/dev/shm/synced") or 0))

    def volume_file(self, name):
        """Returns the file as the running database sees it."""
        return "".join(read(process / "root/data" / name) for process in self.database_node.containers("db"))
