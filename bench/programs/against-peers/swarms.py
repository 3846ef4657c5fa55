"""The contenders behind Docker's API: swarmd and Docker's own swarm. Both get the same requests."""
import abc
import json
import os
import shutil
import time
import urllib.parse
from pathlib import Path

from client import CallFailed, Connections, call, encode
from contender import Server
from engine import load_image, start_engine
from hosts import COMMAND, IMAGE, ROOT, Host, Hosts, run, wait_until
from laptop import URL, connect_laptop
from large_image import LARGE_IMAGE, push_large_image, start_registry

PORT = 2377
BUSYBOX = "/bin/busybox"
NO_NODE = ("node.labels.none==x",)


def service(name: str, replicas: int, constraints: tuple[str, ...] = (), image: str = IMAGE) -> object:
    return {"Name": name, "Mode": {"Replicated": {"Replicas": replicas}},
            "TaskTemplate": {"ContainerSpec": {"Image": image, "Command": COMMAND},
                             "Placement": {"Constraints": constraints}}}


class Swarm(abc.ABC):
    def __init__(self, hosts: Hosts) -> None:
        self.hosts = hosts
        self.servers: list[Server] = []
        self.pulls = False

    @abc.abstractmethod
    def start_server(self, host: Host) -> Server:
        """Starts a node that is in no cluster yet."""

    @abc.abstractmethod
    def load_image(self, host: Host, server: Server) -> None:
        """Gives the small image to a node of the cluster."""

    @abc.abstractmethod
    def client(self, host: Host) -> list[str]:
        """Returns the beginning of a command for that node."""

    def form_cluster(self, hosts: list[Host], managers: int = 3) -> None:
        self.servers = [self.start_server(host) for host in hosts]
        first = self.servers[0].api
        for number, (host, server) in enumerate(zip(hosts, self.servers)):
            wait_until(lambda: call(server.api, "GET", "/version"), starting=True)
            addresses = dict.fromkeys(("ListenAddr", "AdvertiseAddr"), f"{host.address}:{PORT}")
            if number == 0:
                call(first, "POST", "/swarm/init", addresses)
            else:
                role = "Manager" if number < managers else "Worker"
                token = call(first, "GET", "/swarm")["JoinTokens"][role]
                call(server.api, "POST", "/swarm/join",
                     {**addresses, "RemoteAddrs": [f"{hosts[0].address}:{PORT}"], "JoinToken": token})
            wait_until(lambda: number + 1 == sum(
                node["Status"]["State"] == "ready"
                and (node["Spec"]["Role"] == "worker"
                     or node.get("ManagerStatus", {}).get("Reachability") == "reachable")
                for node in call(server.api if number < managers else first, "GET", "/nodes")), starting=True)

    def version(self) -> str:
        server = next(server for server in self.servers if server.process.poll() is None)
        return str(call(server.api, "GET", "/version")["Version"]).rpartition("swarmd.")[2]

    def start_node(self) -> Server:
        self.form_cluster([self.hosts.add()])
        return self.servers[0]

    def leader_among(self, hosts: list[Host]) -> int:
        managers = [node.get("ManagerStatus", {}) for node in call(self.servers[0].api, "GET", "/nodes")]
        address = next(manager["Addr"] for manager in managers if manager.get("Leader"))
        return [f"{host.address}:{PORT}" for host in hosts].index(address)

    def start_managers(self) -> tuple[Server, Server]:
        hosts = [self.hosts.add() for _ in range(3)]
        self.form_cluster(hosts)
        leader = self.leader_among(hosts)
        return self.servers[leader], self.servers[leader - 1]

    def start_with_image(self) -> None:
        host = self.hosts.add()
        self.form_cluster([host])
        self.load_image(host, self.servers[0])

    def start_with_registry(self) -> None:
        host = self.hosts.add()
        start_registry(host)
        push_large_image(host)
        self.pulls = True
        self.form_cluster([host])

    def run_large_image(self) -> None:
        self.run_containers("large", 1, LARGE_IMAGE)

    def start_with_task_on_each(self, leader_dies: bool) -> tuple[Host, Server]:
        """Starts three managers and a worker. Returns the host that is to die, and a manager that stays."""
        hosts = [self.hosts.add() for _ in range(4)]
        self.form_cluster(hosts)
        for host, server in zip(hosts, self.servers):
            self.load_image(host, server)
        self.run_containers("spread", len(hosts))
        if len({task["NodeID"] for task in call(self.servers[0].api, "GET", "/tasks")}) != len(hosts):
            raise CallFailed("not every node has got a task")
        leader = self.leader_among(hosts)
        return hosts[leader if leader_dies else 3], self.servers[(leader + 1) % 3]

    def start_with_sites(self, scripts: dict[int, str]) -> list[Host]:
        """Starts a manager and two workers, and on the last one a server for each port. The first of these
        is tied to it. Only that node publishes the ports, because the mesh of Docker needs IPVS."""
        hosts = [self.hosts.add() for _ in range(3)]
        self.form_cluster(hosts, managers=1)
        for host, server in zip(hosts, self.servers):
            if host is hosts[0] or isinstance(self, Docker):
                self.load_image(host, server)
        api = self.servers[0].api
        nodes = {node["Status"]["Addr"]: node["ID"] for node in call(api, "GET", "/nodes")}
        *others, home = (nodes[host.address] for host in hosts)
        self.set_availability(others, "pause")
        for number, (port, script) in enumerate(scripts.items()):
            check = {"Test": ["CMD", BUSYBOX, "wget", "-qO-", "127.0.0.1/hostname"], "Interval": 10**9,
                     "StartPeriod": 60 * 10**9, "StartInterval": 10**9}
            container = {"Image": IMAGE, "Command": [BUSYBOX, "sh", "-c", script], "Healthcheck": check,
                         "StopSignal": "SIGKILL"}
            call(api, "POST", "/services/create", {
                "Name": f"site{port}",
                "TaskTemplate": {"ContainerSpec": container,
                                 "Placement": {"Constraints": [] if number else [f"node.id=={home}"]}},
                "EndpointSpec": {
                    "Ports": [{"PublishedPort": port, "TargetPort": 80, "PublishMode": "host"}]}})
        wait_until(lambda: len(self.running_tasks(self.servers[0])) == len(scripts))
        self.set_availability(others, "active")
        return hosts

    def set_availability(self, node_ids: list[str], availability: str) -> None:
        def attempt(path: str) -> bool:
            node = call(self.servers[0].api, "GET", path)
            call(self.servers[0].api, "POST", f"{path}/update?version={node['Version']['Index']}",
                 {**node["Spec"], "Availability": availability})
            return True

        for node_id in node_ids:
            wait_until(lambda: attempt("/nodes/" + node_id), starting=True)

    def running_tasks(self, server: Server) -> set[str]:
        """Empty if there is no answer within half a second: the call may wait for a dead leader."""
        with Connections(server.api) as connections:
            connections.send(encode("GET", "/tasks"))
            deadline = time.monotonic() + 0.5
            while (left := deadline - time.monotonic()) > 0:
                for reply, _ in connections.receive(left):
                    tasks = json.loads(reply.body()) if reply.status < 300 else []
                    return {task["ID"] for task in tasks if task["Status"]["State"] == "running"}
        return set()

    def start_with_services(self, count: int, over_ssh: bool) -> list[str]:
        """Returns the command that lists them."""
        host = self.hosts.add()
        self.form_cluster([host])
        for number in range(count):
            call(self.servers[0].api, "POST", "/services/create", service(f"s{number}", 1, NO_NODE))
        program, flag, socket = self.client(host)
        if over_ssh:
            connect_laptop(host, Path(program).parent)
        return [program, flag, URL + socket.removeprefix("unix://") if over_ssh else socket, "service", "ls"]

    def start_with_tasks(self, count: int) -> tuple[Server, str]:
        server = self.start_node()
        call(server.api, "POST", "/services/create", service("many", count, NO_NODE))
        # The scheduler's reason is the last change of such a task.
        wait_until(lambda: count == sum(
            "Err" in task["Status"] for task in call(server.api, "GET", "/tasks")))
        return server, "/tasks"

    def creation(self, name: str) -> bytes:
        return encode("POST", "/services/create", service(name, 1, NO_NODE))

    def run_containers(self, name: str, count: int, image: str = IMAGE) -> None:
        api = self.servers[0].api
        call(api, "POST", "/services/create", service(name, count, image=image))
        path = "/tasks?filters=" + urllib.parse.quote(json.dumps({"service": {name: True}}))
        wait_until(lambda: count == sum(
            task["Status"]["State"] == "running" for task in call(api, "GET", path)))


class Docker(Swarm):
    def start_server(self, host: Host) -> Server:
        return start_engine(host, pulls=self.pulls)

    def load_image(self, host: Host, server: Server) -> None:
        load_image(host, server)

    def client(self, host: Host) -> list[str]:
        programs = run(ROOT / "tools/newer-engine", "--where")
        return [shutil.which("docker", path=programs) or "docker", "--host", f"unix://{self.servers[0].api}"]


class Swarmd(Swarm):
    """It has the defaults of a new installation, but pulls only the large image."""

    def __init__(self, hosts: Hosts, build: Path, executor: str) -> None:
        super().__init__(hosts)
        self.build, self.executor = build, executor
        # A copy of a build would otherwise load the libraries of the original.
        os.environ["LD_LIBRARY_PATH"] = f"{build}/lib"

    def start_server(self, host: Host) -> Server:
        executor: dict[str, object] = {"use": "oci", "cgroup_parent": host.cgroup}
        if self.executor == "docker":
            engine = start_engine(host, f"SWARM_BUILD_DIR={self.build}")
            load_image(host, engine)
            # The engine has a /run of its own.
            executor = {"use": "docker", "engine": f"unix://{engine.api}", "pull": "never",
                        "payload_dir": str(host.folder / "engine/payloads")}
        (host.folder / "swarmd.yaml").write_text(json.dumps({
            "version": 3,
            "node": {"hostname": host.name, "state_dir": str(host.folder / "state")},
            "listen": {"remote": f"{host.address}:{PORT}",
                       "control": {"socket": str(host.folder / "swarmd.sock")}},
            "plugins": {
                "executor": [{**executor, "default": True}, {"use": "process", "cgroup_parent": host.cgroup}],
                "components": [{"use": "defaults"},
                               {"use": "images", "pull": "always" if self.pulls else "never"}]}}))
        return Server(str(host.folder / "swarmd-docker.sock"), host.start(
            "swarmd", *host.limiter, self.build / "bin/swarmd", "--config", host.folder / "swarmd.yaml"))

    def load_image(self, host: Host, server: Server) -> None:
        if self.executor == "oci":
            run(*self.client(host), "image", "load", host.image)

    def client(self, host: Host) -> list[str]:
        return [str(self.build / "bin/swarmctl"), "--socket", str(host.folder / "swarmd.sock")]
