"""Nomad, of tools/fetch/nomad. A job with one group stands for a service, and an allocation for a task."""
import json
from pathlib import Path
from typing import Any

from client import call, encode
from contender import Server
from engine import load_image, start_engine
from hosts import COMMAND, IMAGE, INTERFACE, ROOT, Host, Hosts, run, wait_until

Json = dict[str, Any]

# Only these fingerprinters run, so none that a later release adds can ask a cloud's metadata service.
LOCAL_FINGERPRINTERS = "arch,bridge,cgroup,cpu,host,memory,network,nomad,signal,storage"
ASKING_FINGERPRINTERS = "env_aws,env_azure,env_digitalocean,env_gce,consul,vault"
DOCKER_TASK: Json = {"Driver": "docker", "Config": {"image": IMAGE, "entrypoint": COMMAND}}
PROCESS_TASK: Json = {"Driver": "raw_exec", "Config": {"command": COMMAND[0], "args": COMMAND[1:]}}
SERVER: Json = {"enabled": True, "bootstrap_expect": 1}


def configuration(folder: Path, address: str, sections: Json) -> Json:
    """Returns that of an agent which asks no host but its servers."""
    return {
        "name": folder.name, "data_dir": str(folder / "nomad"), "bind_addr": address,
        "advertise": dict.fromkeys(("http", "rpc", "serf"), address),
        "disable_update_check": True,
        "consul": dict.fromkeys(("auto_advertise", "server_auto_join", "client_auto_join"), False),
        "vault": {"enabled": False},
        # All calls come from one address, and more than 100 wait during an election.
        "limits": {"http_max_conns_per_client": 0},
        **sections}


def client(driver: str) -> Json:
    """Returns the section of a client that has room for any number of tasks."""
    resources = ("cpu_total_compute", "memory_total_mb", "disk_total_mb", "disk_free_mb")
    return {
        "enabled": True, "network_interface": INTERFACE, "gc_max_allocs": 1_000_000,
        **dict.fromkeys(resources, 10_000_000),
        "options": {"fingerprint.allowlist": LOCAL_FINGERPRINTERS,
                    "fingerprint.denylist": ASKING_FINGERPRINTERS, "driver.allowlist": driver}}


def job(name: str, count: int, task: Json, node: str = "") -> object:
    constraints = [{"LTarget": "${node.unique.name}", "Operand": "=", "RTarget": node}] if node else []
    small: Json = {"Resources": {"CPU": 1, "MemoryMB": 16}, "LogConfig": {"MaxFiles": 1, "MaxFileSizeMB": 1}}
    group = {"Name": "group", "Count": count, "EphemeralDisk": {"SizeMB": 10},
             "Tasks": [{"Name": "task", **task, **small}]}
    return {"Job": {"ID": name, "Type": "service", "Constraints": constraints, "TaskGroups": [group]}}


class Nomad:
    def __init__(self, hosts: Hosts) -> None:
        self.hosts = hosts
        self.program = Path(run(ROOT / "tools/fetch/nomad", "--where"), "nomad")
        self.agents: list[Server] = []

    def start_agent(self, host: Host, **sections: object) -> Server:
        file = host.folder / "nomad.json"
        file.write_text(json.dumps(configuration(host.folder, host.address, sections)))
        process = host.start("nomad", self.program, "agent", "-config", file)
        self.agents.append(Server((host.address, 4646), process))
        return self.agents[-1]

    def start_server(self, host: Host, **settings: object) -> Server:
        """Returns when it has the key that signs nodes. A client that comes earlier waits 15 s or more."""
        server = self.start_agent(host, server={**SERVER, **settings})
        wait_until(lambda: call(server.api, "GET", "/v1/operator/keyring/keys"), starting=True)
        return server

    def start_server_with_client(self, host: Host, **sections: object) -> Server:
        first = self.start_server(host)
        first.process.terminate()
        first.process.wait()
        self.agents.clear()
        return self.start_agent(host, server=SERVER, client=client("docker"), **sections)

    def wait_for_nodes(self, driver: str | None = None, count: int = 1) -> None:
        wait_until(lambda: count == sum(
            node["Status"] == "ready" and (not driver or node["Drivers"].get(driver, {}).get("Healthy", 0))
            for node in call(self.agents[0].api, "GET", "/v1/nodes")), starting=True)

    def version(self) -> str:
        return run(self.program, "version").split()[1].removeprefix("v")

    def start_node(self) -> Server:
        agent = self.start_server_with_client(self.hosts.add())
        self.wait_for_nodes()
        return agent

    def start_with_image(self) -> None:
        host = self.hosts.add()
        engine = start_engine(host)
        # Nomad pulls no image that the engine has, unless its tag is `latest`.
        load_image(host, engine)
        plugin = {"docker": {"config": {"endpoint": f"unix://{engine.api}", "gc": {"image": False}}}}
        self.start_server_with_client(host, plugin=plugin)
        self.wait_for_nodes("docker")

    def start_managers(self) -> tuple[Server, Server]:
        hosts = [self.hosts.add() for _ in range(3)]
        join = {"retry_join": [host.address for host in hosts], "retry_interval": "1s"}
        for host in hosts:
            self.start_agent(host, server={**SERVER, "bootstrap_expect": 3, "server_join": join})
        for agent in self.agents:
            wait_until(lambda: 3 == sum(server["Voter"] for server in call(
                agent.api, "GET", "/v1/operator/raft/configuration")["Servers"]), starting=True)
        address = call(self.agents[0].api, "GET", "/v1/status/leader")
        leader = [f"{host.address}:4647" for host in hosts].index(address)
        return self.agents[leader], self.agents[leader - 1]

    def start_with_tasks(self, count: int) -> tuple[Server, str]:
        """An allocation exists only on a node. So clients register and are killed, and the server, which
        does not miss them for an hour, places allocations there. With one client that would take a minute,
        because each placement reads all allocations of its node."""
        host = self.hosts.add()
        server = self.start_server(host, heartbeat_grace="1h")
        nodes = [self.hosts.add() for _ in range(10)]
        for node in nodes:
            self.start_agent(node, client={**client("raw_exec"), "servers": [host.address]},
                             plugin={"raw_exec": {"config": {"enabled": True}}})
        self.wait_for_nodes("raw_exec", len(nodes))
        for agent in self.agents[1:]:
            agent.process.kill()
            agent.process.wait()
        for index, node in enumerate(nodes):
            share = len(range(index, count, len(nodes)))
            call(server.api, "POST", "/v1/jobs", job(node.name, share, PROCESS_TASK, node.name))
        wait_until(lambda: count == sum(self.allocations(node.name, "Starting") for node in nodes))
        return server, "/v1/allocations"

    def creation(self, name: str) -> bytes:
        return encode("POST", "/v1/jobs", job(name, 1, DOCKER_TASK, node="none"))

    def run_containers(self, name: str, count: int) -> None:
        call(self.agents[0].api, "POST", "/v1/jobs", job(name, count, DOCKER_TASK))
        wait_until(lambda: self.allocations(name, "Running") == count)

    def allocations(self, name: str, state: str) -> int:
        return int(call(self.agents[0].api, "GET", f"/v1/job/{name}/summary")["Summary"]["group"][state])
