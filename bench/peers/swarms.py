"""The contenders behind Docker's API: swarmd and Docker's own swarm. Both get the same requests."""
import abc
import json
import urllib.parse
from pathlib import Path

from client import call, encode
from contender import Server
from engine import load_image, start_engine
from hosts import COMMAND, IMAGE, Host, Hosts, run, wait_until

PORT = 2377
NO_NODE = ("node.labels.none==x",)


def service(name: str, replicas: int, constraints: tuple[str, ...] = ()) -> object:
    return {"Name": name, "Mode": {"Replicated": {"Replicas": replicas}},
            "TaskTemplate": {"ContainerSpec": {"Image": IMAGE, "Command": COMMAND},
                             "Placement": {"Constraints": constraints}}}


class Swarm(abc.ABC):
    def __init__(self, hosts: Hosts) -> None:
        self.hosts = hosts
        self.servers: list[Server] = []

    @abc.abstractmethod
    def start_server(self, host: Host) -> Server:
        """Starts a node that is in no cluster yet."""

    def form_cluster(self, hosts: list[Host]) -> None:
        self.servers = [self.start_server(host) for host in hosts]
        first = self.servers[0].api
        for number, (host, server) in enumerate(zip(hosts, self.servers)):
            wait_until(lambda: call(server.api, "GET", "/version"), starting=True)
            addresses = dict.fromkeys(("ListenAddr", "AdvertiseAddr"), f"{host.address}:{PORT}")
            if number == 0:
                call(first, "POST", "/swarm/init", addresses)
            else:
                token = call(first, "GET", "/swarm")["JoinTokens"]["Manager"]
                call(server.api, "POST", "/swarm/join",
                     {**addresses, "RemoteAddrs": [f"{hosts[0].address}:{PORT}"], "JoinToken": token})
            wait_until(lambda: number + 1 == sum(
                node["Status"]["State"] == "ready"
                and node.get("ManagerStatus", {}).get("Reachability") == "reachable"
                for node in call(server.api, "GET", "/nodes")), starting=True)

    def version(self) -> str:
        server = next(server for server in self.servers if server.process.poll() is None)
        return str(call(server.api, "GET", "/version")["Version"]).rpartition("swarmd.")[2]

    def start_node(self) -> Server:
        self.form_cluster([self.hosts.add()])
        return self.servers[0]

    def start_managers(self) -> tuple[Server, Server]:
        hosts = [self.hosts.add() for _ in range(3)]
        self.form_cluster(hosts)
        managers = [node["ManagerStatus"] for node in call(self.servers[0].api, "GET", "/nodes")]
        address = next(manager["Addr"] for manager in managers if manager.get("Leader"))
        leader = [f"{host.address}:{PORT}" for host in hosts].index(address)
        return self.servers[leader], self.servers[leader - 1]

    def start_with_tasks(self, count: int) -> tuple[Server, str]:
        server = self.start_node()
        call(server.api, "POST", "/services/create", service("many", count, NO_NODE))
        # The scheduler's reason is the last change of such a task.
        wait_until(lambda: count == sum(
            "Err" in task["Status"] for task in call(server.api, "GET", "/tasks")))
        return server, "/tasks"

    def creation(self, name: str) -> bytes:
        return encode("POST", "/services/create", service(name, 1, NO_NODE))

    def run_containers(self, name: str, count: int) -> None:
        api = self.servers[0].api
        call(api, "POST", "/services/create", service(name, count))
        path = "/tasks?filters=" + urllib.parse.quote(json.dumps({"service": {name: True}}))
        wait_until(lambda: count == sum(
            task["Status"]["State"] == "running" for task in call(api, "GET", path)))


class Docker(Swarm):
    def start_server(self, host: Host) -> Server:
        return start_engine(host)

    def start_with_image(self) -> None:
        host = self.hosts.add()
        self.form_cluster([host])
        load_image(host, self.servers[0])


class Swarmd(Swarm):
    """It has the defaults of a new installation, but pulls no image."""

    def __init__(self, hosts: Hosts, build: Path, executor: str) -> None:
        super().__init__(hosts)
        self.build, self.executor = build, executor
        # A copy of a build would otherwise load the libraries of the original.
        self.environment = ("env", f"LD_LIBRARY_PATH={build}/lib")

    def start_server(self, host: Host) -> Server:
        executor: dict[str, object] = {"use": "oci", "cgroup_parent": host.cgroup}
        if self.executor == "docker":
            engine = start_engine(host, f"SWARM_BUILD_DIR={self.build}")
            load_image(host, engine)
            executor = {"use": "docker", "engine": f"unix://{engine.api}", "pull": "never"}
        (host.folder / "swarmd.yaml").write_text(json.dumps({
            "version": 2,
            "node": {"hostname": host.name, "state_dir": str(host.folder / "state")},
            "listen": {"remote": f"{host.address}:{PORT}",
                       "control": {"socket": str(host.folder / "swarmd.sock")}},
            "plugins": {
                "executor": [{**executor, "default": True}, {"use": "process", "cgroup_parent": host.cgroup}],
                "components": [{"use": "defaults"}, {"use": "images", "pull": "never"}]}}))
        return Server(str(host.folder / "swarmd-docker.sock"), host.start(
            "swarmd", *self.environment, self.build / "bin/swarmd", "--config", host.folder / "swarmd.yaml"))

    def start_with_image(self) -> None:
        host = self.hosts.add()
        self.form_cluster([host])
        if self.executor == "oci":
            run(*self.environment, self.build / "bin/swarmctl", "--socket", host.folder / "swarmd.sock",
                "image", "load", host.image)
