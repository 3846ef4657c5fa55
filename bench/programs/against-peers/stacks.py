"""A Compose file, and the command with which each contender deploys it."""
import abc
import copy
import json
from pathlib import Path
from typing import Any

from engine import load_image, start_engine
from hosts import IMAGE, ROOT, Host, Hosts, run
from swarms import Swarm

SITE_PORT = 8080
DOMAIN = "shop.localhost"
Services = dict[str, dict[str, Any]]
# The database records a migration as a file with the version's name.
MIGRATION_CGI = ("mkdir cgi-bin; printf '#!/bin/sh\\ntouch /tmp/$$QUERY_STRING; echo\\n' > cgi-bin/migrate; "
                 "chmod +x cgi-bin/migrate; ")


def after(*addresses: str) -> str:
    """Docker's swarm knows no depends_on, so each program also waits for what it needs."""
    return "".join(f"until timeout 1 wget -qO- {address}; do sleep 0.1; done; " for address in addresses)


def server(version: int, first: str = "", image: str = IMAGE, **more: object) -> dict[str, Any]:
    """It listens after a second, answers with its version and host name, and ends at once on SIGTERM."""
    script = (f"trap exit TERM; cd /tmp; {first}sleep 1; "
              f"echo {version} $$(hostname) | tee {version} > index.html; httpd -f & wait")
    return {"image": image, "command": ["sh", "-c", script],
            "healthcheck": {"test": ["CMD", "wget", "-qO-", "127.0.0.1"], "interval": "5s"}, **more}


def shop(version: int, domain: bool = False) -> Services:
    """A new version changes the last three services."""
    healthy, completed = {"condition": "service_healthy"}, {"condition": "service_completed_successfully"}
    return {
        "db": server(0, MIGRATION_CGI),
        "cache": server(0),
        "migrate": {"image": IMAGE, "command": ["sh", "-c", after(f"db/cgi-bin/migrate?{version}")],
                    "depends_on": {"db": healthy}},
        "api": server(version, after(f"db/{version}", "cache"),
                      depends_on={"migrate": completed, "cache": healthy}),
        "web": server(version, after(f"api/{version}"), depends_on={"api": healthy},
                      ports=[f"{SITE_PORT}:80"],
                      deploy={"labels": {"swarm.domain": f"{DOMAIN}:80"} if domain else {}})}


class Deployer(abc.ABC):
    def __init__(self, hosts: Hosts) -> None:
        self.hosts = hosts

    def write(self, services: Services, **more: object) -> Path:
        file = self.hosts.work / "compose.yaml"
        file.write_text(json.dumps({"services": services, **more}))
        return file

    @abc.abstractmethod
    def version(self) -> str:
        """Can be asked after the start."""

    @abc.abstractmethod
    def start(self, hosts: list[Host], pulls: bool) -> None:
        """Starts nodes. The first has the small image."""

    @abc.abstractmethod
    def deploy(self, services: Services) -> None:
        """Returns when the contender says that the release is complete."""

    @abc.abstractmethod
    def roll_back(self, earlier: Services) -> None:
        """Returns as `deploy` does."""

    @abc.abstractmethod
    def compose_command(self) -> list[str]:
        """Returns what stands for `docker compose` on the first node."""


class SwarmdStacks(Deployer):
    def __init__(self, swarm: Swarm) -> None:
        super().__init__(swarm.hosts)
        self.swarm = swarm

    def version(self) -> str:
        return self.swarm.version()

    def start(self, hosts: list[Host], pulls: bool) -> None:
        self.swarm.pulls = pulls
        self.swarm.form_cluster(hosts)
        self.swarm.load_image(hosts[0], self.swarm.servers[0])
        self.client = self.swarm.client(hosts[0])

    def deploy(self, services: Services) -> None:
        run(*self.client, "stack", "deploy", "shop", "-c", self.write(services), "--wait")

    def roll_back(self, earlier: Services) -> None:
        run(*self.client, "stack", "rollback", "shop", "--wait")

    def compose_command(self) -> list[str]:
        return [*self.client, "compose"]


class DockerStacks(SwarmdStacks):
    def deploy(self, services: Services) -> None:
        services = copy.deepcopy(services)
        for service in services.values():
            service.pop("depends_on", None)
            # Its virtual IPs and its mesh need IPVS, which not every kernel has.
            service.setdefault("deploy", {})["endpoint_mode"] = "dnsrr"
            if "ports" in service:
                service["ports"] = [{"published": SITE_PORT, "target": 80, "mode": "host"}]
            if "healthcheck" not in service:
                service["deploy"].update(mode="replicated-job", restart_policy={"condition": "none"})
        run(*self.client, "stack", "deploy", "shop", "-c", self.write(services), "--detach=false",
            "--resolve-image=never")

    def roll_back(self, earlier: Services) -> None:
        for name in earlier:
            run(*self.client, "service", "rollback", f"shop_{name}")


class Compose(Deployer):
    """It runs the file on one engine after the other, as a script would."""

    def __init__(self, hosts: Hosts) -> None:
        super().__init__(hosts)
        self.program = run(ROOT / "tools/fetch/compose", "--where") + "/docker-compose"

    def version(self) -> str:
        # The build of conda-forge does not know its version.
        return run(self.program, "version", "--short").removeprefix("dev")

    def start(self, hosts: list[Host], pulls: bool) -> None:
        self.engines = [start_engine(host) for host in hosts]
        for host, engine in zip(hosts, self.engines):
            load_image(host, engine)

    def deploy(self, services: Services) -> None:
        file = self.write({name: {**service, "deploy": {}} for name, service in services.items()})
        for engine in self.engines:
            run(self.program, "--host", f"unix://{engine.api}", "-p", "shop", "-f", file, "up", "--wait")

    def roll_back(self, earlier: Services) -> None:
        self.deploy(earlier)

    def compose_command(self) -> list[str]:
        return [self.program, "--host", f"unix://{self.engines[0].api}"]
