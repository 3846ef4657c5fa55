"""A real node on the loopback, with one object of each kind. It needs no rights."""
import contextlib
import http.client
import http.server
import json
import os
import socket
import subprocess
import tempfile
import threading
import time
from pathlib import Path

SOURCE = Path(__file__).resolve().parents[3]
BUILD = Path(os.environ.get("SWARM_BUILD_DIR", SOURCE / "build/dev")).absolute()
# The label stands for a fault that `network check` reports. No proxy may take the machine's ports.
CONFIGURATION = """
version: 3
node: {on_stop: leave}
listen: {remote: "127.0.0.1:0"}
plugins:
  executor:
    - {use: sim, default: true, task_millicpus: 100, task_memory: 1MiB,
       labels: {swarm.network.problem.sample: text}}
    - {use: process, cgroup_parent: ""}
    - {use: external, name: outside, command: [/bin/false]}
  network: {use: none}
  control: [{use: controlapi}, {use: dockerapi}]
  components: [{use: defaults}, {use: gateway, haproxy: /nonexistent}]
"""
COMPOSE = """
services:
  web:
    image: app:1
    environment: {MODE: test}
    networks: [back]
    ports: ["8080:80"]
    volumes: [{type: tmpfs, target: /tmp}]
    secrets: [key]
    configs: [conf]
    deploy: {replicas: 2}
  site:
    image: app:1
    deploy: {replicas: 0, labels: {swarm.domain: "shop.localhost:80"}}
networks: {back: {}}
secrets: {key: {file: compose.yaml}}
configs: {conf: {content: a=1}}
"""


def attempts(seconds):
    """Paces a loop that waits for a condition."""
    end = time.monotonic() + seconds
    yield
    while time.monotonic() < end:
        time.sleep(0.2)
        yield


def field(number: int, value: bytes) -> bytes:
    """Encodes a protobuf field that is a string or a message of less than 128 bytes."""
    return bytes([number << 3 | 2, len(value)]) + value


class Webhook(http.server.BaseHTTPRequestHandler):
    """Keeps the last body for each path, and admits everything."""

    def do_POST(self):
        self.server.bodies[self.path[1:]] = self.rfile.read(int(self.headers["Content-Length"])).decode()
        self.send_response(200)
        self.end_headers()
        self.wfile.write(b'{"allowed": true}')

    def log_message(self, *_):
        pass


class SampleNode(contextlib.ExitStack):
    def start(self):
        self.home = Path(self.enter_context(tempfile.TemporaryDirectory(prefix="swarm-frozen-")))
        self.environment = {"PATH": os.environ["PATH"], "HOME": str(self.home),
                            "SWARM_SOCKET": str(self.home / "swarmd.sock")}
        self.listeners = {"metrics": self.reserve_port(), "debug": self.reserve_port(),
                          "docker": str(self.home / "swarmd-docker.sock")}
        (self.home / "swarmd.yaml").write_text(CONFIGURATION)
        log = Path(os.environ.get("SWARM_TEST_LOGS", self.home)) / "swarmd.log"
        node = self.enter_context(subprocess.Popen(
            [BUILD / "bin/swarmd", "-c", "swarmd.yaml", "-d", self.home / "state", "--hostname", "n1",
             "--listen-control-api", self.environment["SWARM_SOCKET"],
             "--listen-metrics", "%s:%d" % self.listeners["metrics"],
             "--listen-debug", "%s:%d" % self.listeners["debug"]],
            cwd=self.home, env=self.environment, stderr=self.enter_context(log.open("w"))))
        self.callback(node.terminate)
        settled = any(node.poll() or "waiting to be told" in log.read_text() for _ in attempts(120))
        if not settled or node.poll():
            raise RuntimeError("swarmd does not start:\n" + log.read_text())
        self.ctl("init")

    def reserve_port(self):
        reservation = self.enter_context(socket.socket())
        reservation.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        reservation.bind(("127.0.0.1", 0))
        return reservation.getsockname()

    def attempt(self, *words):
        return subprocess.run([BUILD / "bin/swarmctl", *words], cwd=self.home, env=self.environment,
                              stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=180)

    def ctl(self, line):
        done = self.attempt(*line.split())
        if done.returncode != 0:
            raise RuntimeError(f"swarmctl {line}: {done.stderr}")
        return done.stdout

    def request(self, listener, method, path, body=None):
        """Returns the status and the text of the answer."""
        address = self.listeners[listener]
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1")) as connection:
            connection.sock = socket.socket(socket.AF_UNIX if isinstance(address, str) else socket.AF_INET)
            connection.sock.settimeout(120)
            connection.sock.connect(address)
            connection.request(method, path, body and json.dumps(body), {"Content-Type": "application/json"})
            answer = connection.getresponse()
            return answer.status, answer.read().decode(errors="replace")

    def control(self, method: str, message: bytes) -> None:
        """Calls a method of the control API for which swarmctl has no command."""
        subprocess.run(["curl", "--silent", "--http2-prior-knowledge", "--noproxy", "*",
                        "--unix-socket", self.environment["SWARM_SOCKET"], "--data-binary", "@-",
                        "-H", "content-type: application/grpc", "-H", "te: trailers",
                        "http://localhost/docker.swarmkit.v1.Control/" + method],
                       input=b"\0" + len(message).to_bytes(4) + message, stdout=subprocess.DEVNULL,
                       check=True)

    def start_webhook(self):
        server = self.enter_context(http.server.HTTPServer(("127.0.0.1", 0), Webhook))
        server.bodies = self.webhook_bodies = {}
        threading.Thread(target=server.serve_forever).start()
        self.callback(server.shutdown)
        return "http://%s:%d" % server.server_address

    def create_objects(self):
        """Returns the name of the object of each kind."""
        webhook = self.start_webhook()
        (self.home / "compose.yaml").write_text(COMPOSE)
        image = subprocess.check_output([SOURCE / "tools/support/busybox-image", "app:1"])
        (self.home / "app.tar").write_bytes(image)
        for line in ("image load app.tar", "volume create shared --driver csi",
                     "service create --name plain --label swarm.executor=process --health-cmd true "
                     "--health-interval 1s --wait none sleep 600",
                     "volume create data", f"admission add rules {webhook}/admission",
                     "stack deploy shop --wait --timeout 2m", "service scale shop_web=1 --wait",
                     "service update shop_web --env-add A=b --update-monitor 1ms --wait",
                     "access grant ci --role deployer --stack shop --out ci",
                     f"notify add chat {webhook}/notification", "notify test chat",
                     f"backup enable {self.home}/repository",
                     "context create shop tcp://127.0.0.1:1 --credentials ci"):
            self.ctl(line)
        self.control("CreateExtension", field(1, field(1, b"sample")))
        self.control("CreateResource", field(1, field(1, b"record")) + field(2, b"sample"))
        self.request("docker", "POST", "/images/create?fromImage=app&tag=1")
        task, process = (self.ctl(f"service ps -q -f desired-state=running {name}").strip()
                         for name in ("shop_web", "plain"))
        created = self.request("docker", "POST", f"/containers/shop_web.1.{task}/exec", {"Cmd": ["true"]})[1]
        return {"access": "ci", "cluster": "default", "config": "shop_conf", "image": "app:1",
                "network": "shop_back", "node": "n1", "secret": "shop_key", "service": "shop_web",
                "stack": "shop", "task": task, "volume": "shared", "container": f"shop_web.1.{task}",
                "process": f"plain.1.{process}", "exec": json.loads(created).get("Id")}

    def add_engine(self):
        """Nothing listens at its address."""
        address = "tcp://%s:%d" % self.reserve_port()
        self.ctl("engine add " + address)
        return address
