"""A site that starts slowly, databases and a job, and what the run sees of them beside the product."""
import contextlib
import http.client
import json
import socket
import ssl
import threading
import time
from pathlib import Path

from cluster import FAILURES, retry
from image_archives import image_archive
from machines import check, eventually

DOMAIN = "shop.localhost"
# Its page comes from a database, which it finds by name.
SITE = r"""mkdir -p /www/cgi-bin; echo up > /www/up
printf '#!/busybox sh\necho; timeout 3 wget -qO- %s/row\n' > /www/cgi-bin/row; chmod +x /www/cgi-bin/row
trap 'echo stops $SLOT $TASK >> /shared/events; exit' TERM
sleep $(cat /shared/start-seconds) & wait
httpd -h /www; echo serves $SLOT $TASK >> /shared/events; sleep 9999 & wait"""
DATABASE = "echo kept > /data/row; exec httpd -f -h /data"
POSTGRESQL = """echo kept > /data/row; /busybox httpd -h /data; install -d -o postgres /data/pg
PATH=/usr/lib/postgresql/15/bin:$PATH; as="/usr/bin/setpriv --reuid postgres --regid postgres --init-groups"
[ -s /data/pg/PG_VERSION ] || $as initdb --no-sync -D /data/pg; exec $as postgres -D /data/pg"""
JOB = "echo $TASK >> /shared/runs; sleep 9999"


def service(name, script, image="box", **more):
    return {"image": image, "command": ["/busybox", "sh", "-c", script.replace("$", "$$")],
            "environment": {"TASK": name + "/{{.Task.ID}}", "SLOT": "{{.Task.Slot}}"},
            "stop_grace_period": "2s", **more}


def stopped_too_early(events):
    """The tasks that were stopped while they served, although no other task of their slot did."""
    serving, found = {}, []
    for kind, slot, task in map(str.split, events.splitlines()):
        tasks = serving.setdefault(slot, set())
        if kind == "serves":
            tasks.add(task)
            continue
        if tasks == {task}:
            found.append(task)
        tasks.discard(task)
    return found


def fetch(node, path="/cgi-bin/row", by_domain=False):
    with contextlib.closing(http.client.HTTPConnection(DOMAIN)) as connection:
        connection.sock = socket.create_connection((node.address, 443 if by_domain else 8080), 10)
        if by_domain:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
            context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
            connection.sock = context.wrap_socket(connection.sock, server_hostname=DOMAIN)
        connection.request("GET", path)
        body = connection.getresponse().read()
    check(body in (b"kept\n", b"up\n"), f"{node.name} answers {body!r}")


class Requests(threading.Thread):
    """During a block, asks each node at the published port and at the domain."""

    def __init__(self, nodes, path="/cgi-bin/row"):
        super().__init__(daemon=True)
        self.nodes, self.path = nodes, path
        self.count, self.failures, self.ending = 0, [], threading.Event()

    def run(self):
        while not self.ending.wait(0.3):
            for node in self.nodes:
                for by_domain in (False, True):
                    self.count += 1
                    try:
                        fetch(node, self.path, by_domain)
                    except FAILURES as error:
                        self.failures.append(f"{time.strftime('%T')} {node.name}: {error}")

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_):
        self.ending.set()
        self.join()

    def go_on_for(self, seconds):
        """The length of an outage is the input of these tests."""
        self.ending.wait(seconds)


class Application:
    def __init__(self, cluster, layers=None):
        self.cluster, self.layers = cluster, layers
        self.shared = Path("shared").resolve()
        self.shared.mkdir()
        self.ctl = cluster.nodes[0].swarmctl

    def load(self, name, layers=()):
        Path("image.tar").write_bytes(image_archive(name, {}, below=layers))
        self.ctl("image", "load", "image.tar", "--timeout", "110s")

    def deploy(self, homes):
        """Each of these nodes gets a database. The site uses the last one."""
        self.load("box")
        if self.layers:
            self.load("pg", [self.layers / f"{name}.tar.gz" for name in ("base", "client", "postgresql")])
        mounts, labels = [f"{self.shared}:/shared"], {"swarm.volumes": "disposable"}
        replicas = len(self.cluster.nodes)
        services = {
            "site": service(
                "site", SITE % f"db-{homes[-1].name}", ports=["8080:80"], volumes=mounts,
                healthcheck={"test": "CMD /busybox wget -qO- 127.0.0.1/up".split(), "interval": "3s",
                             "start_period": "5m", "start_interval": "1s"},
                deploy={"replicas": replicas, "labels": {**labels, "swarm.domain": DOMAIN + ":80"},
                        "restart_policy": {"condition": "on-failure", "max_attempts": 1}}),
            "job": service("job", JOB, volumes=mounts, deploy={
                "mode": "replicated-job", "replicas": replicas, "labels": labels,
                "restart_policy": {"condition": "none"}})}
        for node in homes:
            self.cluster.must(f"volume create shop_{node.name} --node {node.name}", done="exists")
            program = (POSTGRESQL, "pg") if self.layers else (DATABASE,)
            services["db-" + node.name] = service("db", *program, volumes=[node.name + ":/data"])
        Path("compose.yaml").write_text(
            json.dumps({"services": services, "volumes": {node.name: {} for node in homes}}))
        self.set_start_seconds(0)
        self.ctl("stack", "deploy", "shop")
        eventually("all databases run", lambda: len(self.containers("db")) == len(homes), 300, pause=0.5)
        self.settle()
        self.cluster.must("network check")

    def set_start_seconds(self, seconds):
        (self.shared / "start-seconds").write_text(str(seconds))

    def containers(self, name):
        return {process: task for node in self.cluster.nodes if node.is_on
                for process, task in node.containers(name).items()}

    def wanted(self, name):
        return [task for task in self.cluster.get("/tasks") if task["DesiredState"] in ("ready", "running")
                and f"TASK={name}/{{{{.Task.ID}}}}" in task["Spec"]["ContainerSpec"].get("Env", [])]

    def settle(self):
        """Waits until all nodes are ready and serve, and each slot has one task."""
        def attempt():
            states = {node["Status"]["State"] for node in self.cluster.get("/nodes")}
            check(states == {"ready"}, f"the nodes are {states}")
            site = self.wanted("site")
            states = [task["Status"]["State"] for task in site + self.wanted("db")]
            check(set(states) == {"running"} and len(site) == len(self.cluster.nodes), f"tasks: {states}")
            check({task["ID"] for task in site} == set(self.containers("site").values()), "surplus tasks run")
            for node in self.cluster.nodes:
                fetch(node)
                fetch(node, by_domain=True)
        retry(attempt)

    def spread(self):
        """Gives each node a task of the site. Later tasks start slowly."""
        self.set_start_seconds(0)
        if not all(node.containers("site") for node in self.cluster.nodes):
            for count in (len({task["NodeID"] for task in self.wanted("site")}), len(self.cluster.nodes)):
                self.ctl("service", "scale", f"shop_site={count}")
                eventually("the site is scaled", lambda: len(self.containers("site")) == count, pause=0.5)
            self.settle()
        self.set_start_seconds(15)

    @contextlib.contextmanager
    def unharmed(self):
        """The block may end no database, repeat no job, and stop no task before its successor serves."""
        def facts():
            return {"databases": self.containers("db"), "runs of the job": (self.shared / "runs").read_text(),
                    "tasks stopped too early": stopped_too_early((self.shared / "events").read_text())}

        before = facts()
        yield
        self.settle()
        for name, now in facts().items():
            check(now == before[name], f"{name}: {before[name]} before, and now {now}")
