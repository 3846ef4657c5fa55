#!/usr/bin/env python3
"""Takes generated projects through their life under Docker Compose, and on default nodes with the executors
`oci` and `docker`. What the programs observe may differ only as DIFFERENCES says.

usage: compose_life_test.py BUILD      exit code 77: not possible on this machine
SWARM_SEED=17 runs that project alone, and SWARM_RUNS=10 runs ten projects.
"""
import collections
import http.server
import ipaddress
import json
import os
import random
import re
import shutil
import socket
import socketserver
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parents[1] / "package"))
import built  # noqa: E402
import debian  # noqa: E402
import machines  # noqa: E402
import registry  # noqa: E402
from machines import BRIDGE, eventually  # noqa: E402

STEPS = ["first start", "restart", "crash", "reboot", "changed variable", "moved tag", "pull", "down and up"]
# Between them, these have each restart policy, condition and layout of networks.
USUAL_SEEDS = [2, 5, 6, 7]
CALLER = '#!/bin/sh\nprintf "Content-Type: text/plain\\r\\n\\r\\n%s" "$REMOTE_ADDR"\n'
ADDRESS = r"\d+\.\d+\.\d+\.\d+"
# The services that a row of DIFFERENCES may name.
KINDS = {
    "any": lambda service: True,
    "without `hostname`": lambda service: "hostname" not in service,
    "without `restart`": lambda service: "restart" not in service,
    "with `on-failure`": lambda service: service.get("restart") == "on-failure",
    'with `restart: "no"`': lambda service: service.get("restart") == "no",
    "with volumes": lambda service: bool(service["volumes"]),
    "without volumes": lambda service: not service["volumes"],
    "with ports and without volumes": lambda service: bool(service["ports"]) and not service["volumes"],
}
# None of these may change what the other keys mean.
UNRELATED_KEYS = [{}, {"deploy": {"labels": {"team": "shop"}}}, {"deploy": {"endpoint_mode": "vip"}},
                  {"labels": {"team": "shop"}}]
# What may differ: (observation, steps, kind of service). docs/reference/compose.md sums it up.
DIFFERENCES = [
    # Starts a new container.
    ("files outside volumes", "restart, crash, reboot", "any"),
    # Restarts it.
    ("whether it runs", "crash, reboot", "without `restart`"),
    # Restarts it.
    ("whether it runs", "reboot", "with `on-failure`"),
    # Assigns a new one.
    ("hostname", "restart", "without volumes"),
    # Assigns a new one at the next deployment, unless the service has volumes.
    ("hostname", "crash, reboot", 'with `restart: "no"`'),
    # Keeps it.
    ("hostname", "changed variable, pull", "with volumes"),
    # Starts the new task first.
    ("whether it starts first", "restart, changed variable, pull", "with ports and without volumes"),
    # 12 letters and digits under `oci`.
    ("form of the hostname", "any", "without `hostname`"),
    # The peer's virtual IP.
    ("address of a peer's name", "any", "any"),
    # 1450, to leave room for the tunnel.
    ("MTU", "any", "any"),
    # 2 lower, but a packet that would reach a container still arrives.
    ("TTL of packets from outside", "any", "any"),
]
# What the programs have told during this step: (machine's address, project, service, event).
EVENTS = []
# How often each observation had a result under Compose. A broken one would be empty on all hosts, and equal.
RESULTS = collections.Counter()


def generate(seed, first_port):
    """Returns the services of a project."""
    dice, services = random.Random(seed), {}
    networks = dice.choice([["default"], ["front", "back"]])
    for port, key in zip(range(first_port, first_port + 6, 2), ("db", "app", "web")):
        service = {
            "image": "registry.test/observer:1", "stop_grace_period": "1m",
            "environment": {"TEST": BRIDGE, "PROJECT": "p%d" % seed, "SERVICE": key,
                            "SETTING": dice.choice(["fixed", "${SETTING}", "${SETTING}"])},
            "networks": dice.sample(networks, dice.randint(1, len(networks))),
            "hostname": dice.choice([None, key + "-host"]),
            "restart": dice.choice([None, "no", "on-failure", "always", "unless-stopped"]),
            "volumes": [mount for mount in (key + ":/named", "/anonymous") if dice.random() < 0.4],
            "ports": dice.choice([[], ["%d:80" % port, "%d:81" % (port + 1)]]),
            "depends_on": {other: {"condition": dice.choice(["service_started", "service_healthy"])}
                           for other in services if dice.random() < 0.6}}
        for other, dependency in service["depends_on"].items():
            if dependency["condition"] == "service_healthy":
                services[other]["healthcheck"] = {"test": "test -e /dev/shm/ready", "interval": "2s",
                                                  "retries": 100}
        services[key] = {name: value for name, value in service.items() if value is not None}
    for service in services.values():
        service |= dice.choice(UNRELATED_KEYS)
    return services


def in_parallel(function, items):
    with ThreadPoolExecutor(len(items)) as pool:
        return list(pool.map(function, items))


class Listener(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        if self.path != "/":
            EVENTS.append((self.client_address[0], *self.path.split("/")[1:]))
        self.send_response(200)
        self.end_headers()
        self.wfile.write(self.client_address[0].encode())

    def log_message(self, *_):
        pass


class NameServer(socketserver.BaseRequestHandler):
    """Knows no name. Without it, an engine would wait for public servers that this network lacks."""

    def handle(self):
        question, connection = self.request
        connection.sendto(question[:2] + b"\x81\x83" + question[4:], self.client_address)


def start_servers():
    plain, near = (http.server.ThreadingHTTPServer((BRIDGE, port), Listener) for port in (8000, 8001))
    # Its answers just reach a container behind a machine, like those that give EC2's instances their roles.
    near.socket.setsockopt(socket.IPPROTO_IP, socket.IP_TTL, 2)
    for server in (plain, near, socketserver.UDPServer((BRIDGE, 53), NameServer)):
        threading.Thread(target=server.serve_forever, daemon=True).start()


class Host(built.Machine):
    """Its name says what runs the projects: `compose`, or a node with the executor `oci` or `docker`."""

    def start(self):
        self.type("cd /proc/sys/kernel/random; cat uuid > /run/boot_id; mount --bind /run/boot_id boot_id")
        if self.name in ("compose", "docker"):
            self.type("setsid dockerd > /run/dockerd.log 2>&1 < /dev/null &")
            eventually("the engine answers", lambda: machines.output(
                "docker", "-H", "unix://%s/run/docker.sock" % self.folder, "ps"), 180, pause=0.5)
        if self.name != "compose":
            self.type("systemctl start swarmd")

    def reboot(self):
        for signal, program in (("PWR", "swarmd"), ("TERM", "docker")):
            self.type("pid=$(cat /run/%s.pid) || exit 0; kill -%s $pid; tail --pid $pid -f /dev/null"
                      % (program, signal))
        self.end()
        shutil.rmtree(self.folder + "/run")
        os.mkdir(self.folder + "/run")
        self.boot()
        self.start()


class Project:
    """One project on one host. The subclasses have the commands."""

    def __init__(self, host, name, services):
        self.host, self.name, self.services = host, name, services
        self.setting, self.reports, self.earlier, self.stayed_down = "old", {}, {}, set()

    def type(self, command, may_fail=False):
        line = "cd /srv/%s; export SETTING=%s DOCKER_CONFIG=/run/client; " % (self.name, self.setting)
        return self.host.finish(line + command).stdout if may_fail else self.host.type(line + command)

    def events(self):
        return [event[2:] for event in EVENTS if event[:2] == (self.host.address, self.name)]

    def live(self, step):
        self.earlier, self.stayed_down = self.reports, set()
        if step == "restart":
            self.type(self.RESTART.format(" ".join(self.name + "_" + key for key in self.services)))
        elif step == "crash":
            for key in self.services:
                self.type(self.EXEC.format(self.name, key) + " kill -USR1 1", may_fail=True)
        elif step == "changed variable":
            self.setting = "new"
        elif step == "down and up":
            self.type(self.DOWN)
        if step in ("crash", "reboot"):
            eventually("%s on %s has settled" % (self.name, self.host.name), self.settled, 180, pause=1)
        # After a crash or a reboot, the operator starts what has stayed down, so that all peers are there.
        if self.stayed_down or step not in ("restart", "crash", "reboot"):
            self.type(self.PULL if step == "pull" else self.UP)

    def settled(self):
        self.stayed_down = self.given_up()
        return all(key in self.stayed_down or (key, "started") in self.events() for key in self.services)

    def ask(self, key, words):
        lines = []

        def answers():
            lines[:] = self.type(self.EXEC.format(self.name, key) + " " + words, may_fail=True).splitlines()
            return lines

        eventually("%s of %s on %s answers" % (key, self.name, self.host.name), answers, pause=1)
        return lines

    def observe(self, step):
        """Returns {(service, observation): value}, without the names and numbers that chance decides."""
        peers = {key: key + ":" + self.ask(key, "hostname")[0] for key in self.services}
        self.reports = {key: dict(line.split("=", 1) for line in self.ask(key, " ".join(
            ["/observer", str(STEPS.index(step)), *(peers[other] for other in peers if other != key)])))
            for key in self.services}
        return {(key, what): value for key in self.services
                for part in (self.inside, self.network, self.order) for what, value in part(key, step)}

    def inside(self, key, step):
        now, before = self.reports[key], self.earlier.get(key, {})
        yield "whether it runs", key not in self.stayed_down
        yield "image", "same" if now["image"] == before.get("image") else now["image"]
        yield "variables", now["variables"].replace(now["hostname"], "HOST")
        yield "rights", now["rights"]
        yield "form of the hostname", re.sub("^[0-9a-f]{12}$", "ID", now["hostname"])
        yield "/etc/hostname", now["hostname-file"] == now["hostname"]
        yield "hostname", "same" if now["hostname"] == before.get("hostname") else "new"
        for what, folder in (("files outside volumes", "/tmp"), ("files in named volumes", "/named"),
                             ("files in anonymous volumes", "/anonymous")):
            yield what, str(STEPS.index(step) - 1) in now.get(folder, "").split()

    def network(self, key, _):
        now, service = self.reports[key], self.services[key]

        def owners(text):
            """Says whose addresses these are."""
            return sorted({self.owner(address) for address in re.findall(ADDRESS, text)})

        yield "interfaces", sorted(re.findall(r"(\S+) \S+", now["addresses"]))
        yield "MTU", now["mtu"]
        # With several networks, chance decides under Compose which interface each of them gets.
        single = len(service["networks"]) == 1
        routes = re.sub(ADDRESS + r"(/\d+)?", "ADDRESS", now["routes"])
        yield "routes", routes if single else re.sub(r"eth\d", "ethN", routes)
        yield "TTL of packets from outside", re.findall(r"ttl=(\d+)", now["ping"])
        yield "answers with a TTL of 2", owners(now["near"])
        yield "its address outside", owners(now["outside"])
        yield "name server", now["resolver"]
        yield "address of its hostname", owners(now["hostname-address"])
        yield "address of its own name", owners(now["own-name"])
        peers = [other for other in self.services if other != key]
        for what, line in (("address of a peer's name", "name "), ("a peer's hostname", "hostname "),
                           ("a peer's container name", "container ")):
            yield what, {other: owners(now[line + other]) for other in peers}
        yield "peers that answer", [other for other in peers if now["call " + other]]
        if single:
            yield "calls from the address of its name", [
                other for other in peers if now["call " + other] == self.reports[other]["name " + key]]
        if service["ports"]:
            everywhere, at_hostname = ("http://%%s:%s/cgi-bin/caller" % port.split(":")[0]
                                       for port in service["ports"])
            yield "a client's address", owners(machines.page(everywhere % self.host.address))
            for what, address in (("127.0.0.1", "127.0.0.1"), ("the machine's address", self.host.address)):
                yield "a local client's address, at " + what, owners(
                    self.type("timeout 5 busybox wget -q -O - " + everywhere % address, may_fail=True))
            if single:
                yield "a server at its hostname", owners(machines.page(at_hostname % self.host.address))

    def owner(self, address):
        known = {BRIDGE: "the test", self.host.address: "the machine"}
        for key, report in self.reports.items():
            known.update(dict.fromkeys(re.findall(ADDRESS, report["addresses"]), key))
        parsed = ipaddress.ip_address(address)
        private = parsed.is_private and not parsed.is_loopback and not parsed.is_link_local
        return known.get(address, "another private address" if private else address)

    def order(self, key, step):
        """Only the orders that Compose promises. It has none for a restart, a crash or a reboot."""
        events, dependencies = self.events(), self.services[key]["depends_on"]

        def before(first, second):
            return first in events and second in events and events.index(first) < events.index(second)

        own = [event for service, event in events if service == key]
        starts_first = own == ["started", "stopping", "stopped"]
        yield "its stops and starts", ["stopping", "stopped", "started"] if starts_first else own
        yield "whether it starts first", str(starts_first)
        if step == "down and up":
            yield "order of stops", [other for other in dependencies
                                     if before((key, "stopped"), (other, "stopping"))]
        if step not in ("restart", "crash", "reboot"):
            yield "order of starts", [other for other, how in dependencies.items()
                                      if how["condition"] == "service_healthy"
                                      and before((other, "started"), (key, "started"))]


class UnderCompose(Project):
    UP = "../docker-compose up --detach --wait"
    PULL = UP + " --pull always"
    RESTART, DOWN = "../docker-compose restart", "../docker-compose down"
    EXEC = "../docker-compose exec -T {1}"

    def given_up(self):
        return set(self.type("../docker-compose ps --services --status exited").split())


class OnNode(Project):
    # By default, a deployment pulls for services without data, as image_cluster_test shows.
    UP = "swarmctl stack deploy --wait --timeout 4m --pull missing"
    PULL = UP.replace("missing", "always")
    RESTART, DOWN = "swarmctl service restart --wait --timeout 4m {}", "swarmctl stack rm"
    EXEC = "swarmctl exec {0}_{1} --"

    def given_up(self):
        lists = {key: self.type("swarmctl service ps --all --format json %s_%s" % (self.name, key),
                                may_fail=True) for key in self.services}
        return {key for key, tasks in lists.items() if tasks and not any(
            task["desired_state"] in ("READY", "RUNNING") for task in json.loads(tasks))}


def compare(step, projects, listed, occurred):
    """`projects` has the same project on each host, Compose's first. Returns the unlisted differences."""
    theirs, *others = in_parallel(lambda project: project.observe(step), projects)
    for (_, what), value in theirs.items():
        RESULTS[what] += any(value.values()) if isinstance(value, dict) else bool(value)
    unlisted = []
    for project, ours in zip(projects[1:], others):
        for (key, what), value in ours.items():
            if value != theirs[key, what]:
                rows = listed & {(what, when, kind) for when in ("any", step)
                                 for kind, fits in KINDS.items() if fits(project.services[key])}
                occurred |= rows
                if not rows:
                    unlisted.append("%s: %s of %s: %s: Compose has %r, %s has %r" % (
                        step, key, project.name, what, theirs[key, what], project.host.name, value))
    return unlisted


def main(folder, build):
    listed = {(what, step, kind) for what, steps, kind in DIFFERENCES for step in steps.split(", ")}
    occurred, faults = set(), []
    seeds = range(1, int(os.environ["SWARM_RUNS"]) + 1) if "SWARM_RUNS" in os.environ else USUAL_SEEDS
    seeds = [int(os.environ["SWARM_SEED"])] if "SWARM_SEED" in os.environ else seeds
    start_servers()
    machines.bind_text(folder, "/etc/resolv.conf", "nameserver %s\n" % BRIDGE)
    hub, busybox = registry.Registry(folder, "registry.test"), registry.busybox_layer()
    program = registry.layer_of({"observer": (HERE / "observer").read_text(), "www/cgi-bin/caller": CALLER})
    hosts = [Host(name, "10.0.0.%d" % number, folder, build)
             for number, name in enumerate(("compose", "oci", "docker"), 1)]
    groups = []
    for number, seed in enumerate(seeds):
        name, services = "p%d" % seed, generate(seed, 8010 + 10 * number)
        text = json.dumps({"services": services, "networks": {"front": {}, "back": {}},
                           "volumes": {key: {} for key in services}})
        print(name, text)
        os.mkdir(folder + "/shared/" + name)
        Path(folder, "shared", name, "compose.yaml").write_text(text)
        groups.append([UnderCompose(hosts[0], name, services),
                       *(OnNode(host, name, services) for host in hosts[1:])])
    in_parallel(hub.introduce_to, hosts)
    in_parallel(Host.start, hosts)
    for host in hosts[1:]:
        host.type("swarmctl init; grep %s /var/lib/swarmd/default-executor" % host.name)

    for step in STEPS:
        begin = time.monotonic()
        # The tag moves before every step, so each step shows whether it takes the new image.
        hub.push("observer:1", [busybox, program, registry.layer_of({"version": step})], Cmd=["/observer"])
        EVENTS.clear()
        try:
            if step == "reboot":
                in_parallel(Host.reboot, hosts)
            in_parallel(lambda project: project.live(step), sum(groups, []))
            for projects in groups:
                # A task may run a moment before its name and its port lead to it.
                for _ in range(3):
                    if not (unlisted := compare(step, projects, listed, occurred)):
                        break
                faults += unlisted
        except RuntimeError as error:
            for host in hosts:
                print("== " + host.name)
                print(host.finish("tail -n 30 /run/*.log; swarmctl task ls --all").stdout)
            faults.append("%s: %s" % (step, error))
            break
        print("%5.1f s  %s" % (time.monotonic() - begin, step))
    else:
        if set(USUAL_SEEDS) <= set(seeds):
            faults += ["a listed difference never occurred: %s (%s; %s)" % row
                       for row in sorted(listed - occurred)]
            faults += ["no program has observed this: " + what for what in RESULTS if not RESULTS[what]]
    print(dict(RESULTS))
    for fault in faults:
        print("FAILED: " + fault)
    return 1 if faults else 0


def prepare(folder, _):
    os.mkdir(folder + "/shared")
    os.symlink(debian.output_of("../../tools/fetch/compose") + "/docker-compose",
               folder + "/shared/docker-compose")


if __name__ == "__main__":
    machines.main(main, __doc__, [1], prepare)
