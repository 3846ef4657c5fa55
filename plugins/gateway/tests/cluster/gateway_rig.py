"""A cluster with an application, clients for its domains, and pebble as an authority."""
import http.client
import json
import os
import socket
import ssl
import subprocess
import threading
from contextlib import closing, contextmanager
from pathlib import Path

from image_archives import image_archive
from namespace_cluster import HUB, NamespaceCluster, shell, until

APPLICATION = Path(__file__).with_name("application.py")
DIRECTORY = f"https://{HUB}:14000/dir"


def service(name, domain, replicas=1, rules=None):
    """A service of a Compose file. Its Python is that of this machine."""
    labels = {"swarm.domain": domain, **{f"swarm.domain.{key}": text for key, text in (rules or {}).items()}}
    return {"image": "box:1", "command": ["/usr/bin/python3", "-S", "/application.py", "8000"],
            "environment": {"NAME": name}, "volumes": ["/usr:/usr:ro", f"{APPLICATION}:/application.py:ro"],
            "healthcheck": {"test": ["CMD", "/busybox", "wget", "-qO-", "http://127.0.0.1:8000"],
                            "interval": "1s", "timeout": "20s", "start_period": "60s"},
            "deploy": {"replicas": replicas, "labels": labels if domain else {}}}


def make_certificate(name, subject):
    """Writes NAME.pem, which is its own root, and NAME.key."""
    shell(f"""openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 30 -subj /CN={name} \
              -addext 'subjectAltName={subject}' -out {name}.pem -keyout {name}.key 2> /dev/null""")


def connect(node, host, roots):
    """Returns a verified connection. Once it is closed, requests fail instead of opening another."""
    connection = http.client.HTTPConnection(host)
    connection.auto_open = False
    connection.sock = ssl.create_default_context(cafile=roots).wrap_socket(
        socket.create_connection((f"10.77.0.{node}", 443), timeout=60), server_hostname=host)
    return connection


def get(node, host, roots, path="/", headers=None):
    """Returns the application's answer, or else the status and text, or else None."""
    try:
        with closing(connect(node, host, roots)) as connection:
            connection.request("GET", path, headers=headers or {})
            response = connection.getresponse()
            text = response.read().decode()
            return json.loads(text) if response.status == 200 else {"status": response.status, "text": text}
    except (OSError, http.client.HTTPException):
        return None


def name_at(node, host, roots, path="/"):
    return (get(node, host, roots, path) or {}).get("name")


def curl(node, host, *arguments):
    return subprocess.run(["curl", "-sS", "-m", "120", "--noproxy", "*", "--connect-to",
                           f"{host}::10.77.0.{node}:", *arguments], capture_output=True, text=True)


class GatewayRig(NamespaceCluster):
    def make_cluster(self, size):
        super().make_cluster(size)
        links = [(name, f"usr/{name}") for name in ("bin", "lib", "lib64")]
        self.ctl("image", "load", "-", data=image_archive("box:1", {}, links))

    def deploy(self, stack, services, secrets=(), **more):
        files = {name: {"file": name} for name in secrets}
        Path("compose.yaml").write_text(json.dumps({"services": services, "secrets": files}))
        return self.ctl("stack", "deploy", stack, "--wait", "--resolve-image", "never", **more)

    def listed(self, at=2):
        done = self.attempt("gateway", "ls", at=at)
        return (done.stdout + done.stderr).decode()

    def save_local_root(self):
        until(lambda: self.attempt("gateway", "root").returncode == 0)
        Path("local.pem").write_text(self.ctl("gateway", "root"))

    def await_name(self, name, host, roots, path="/", nodes=None):
        for node in nodes or self.nodes:
            until(lambda: name_at(node, host, roots, path) == name)

    def proxy_of(self, node):
        """The id of its process, or None."""
        found = subprocess.run(["pgrep", "-f", f"haproxy -C {self.home}/n{node}/"], capture_output=True)
        return int(found.stdout.split()[-1]) if found.stdout else None

    def stop_node(self, node, signal):
        self.nodes[node].send_signal(signal)
        self.nodes[node].wait(120)

    @contextmanager
    def steady_requests(self, host, roots):
        """Each node gets requests on two connections that must last. Nobody may repeat a POST."""
        names, failures, ending = set(), [], threading.Event()

        def send(node, connection):
            try:
                while not ending.wait(0.01):
                    connection.request("POST", "/", body=b"row")
                    response = connection.getresponse()
                    text = response.read()
                    assert response.status == 200, response.status
                    names.add(json.loads(text)["name"])
            except Exception as error:
                failures.append(f"n{node}: {error!r}")

        clients = [threading.Thread(target=send, args=(node, connect(node, host, roots)))
                   for node in list(self.nodes) * 2]
        for client in clients:
            client.start()
        try:
            until(lambda: names or failures)
            yield names
        finally:
            ending.set()
            for client in clients:
                client.join()
        self.assertEqual(failures, [])

    def start_pebble(self, seconds, hosts, command=("pebble",), **settings):
        """Its certificates last so long, and its root is acme.pem. `hosts` has the domains' addresses."""
        Path("hosts").write_text("".join(f"{address} {name}\n" for name, address in hosts.items()))
        shell("mount --bind hosts /etc/hosts")
        make_certificate("pebble", f"IP:{HUB}")
        Path("pebble.json").write_text(json.dumps({"pebble": {
            "listenAddress": f"{HUB}:14000", "managementListenAddress": f"{HUB}:15000", "httpPort": 80,
            "tlsPort": 443, "certificate": "pebble.pem", "privateKey": "pebble.key",
            "certificateValidityPeriod": seconds, **settings}}))
        variables = {"PEBBLE_VA_NOSLEEP": "1",  "PEBBLE_AUTHZREUSE": "0"}
        with open("pebble.log", "w") as log:
            subprocess.Popen([*command, "-config", "pebble.json"], stdout=log, stderr=log,
                             env={"PATH": os.environ["PATH"], **variables})
        until(lambda: curl(254, HUB, "-f", "--cacert", "pebble.pem", "-o", "acme.pem",
                           f"https://{HUB}:15000/roots/0").returncode == 0)

    def orders(self):
        return Path("pebble.log").read_text().count("Added order")
