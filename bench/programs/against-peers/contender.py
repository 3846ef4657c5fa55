"""What the experiments need of a contender. Each trial calls one of the methods `start_...`, once."""
import subprocess
from dataclasses import dataclass
from typing import Protocol

from client import Address


@dataclass
class Server:
    api: Address
    process: subprocess.Popen[bytes]


class ContainerRunner(Protocol):
    def version(self) -> str:
        """Can be asked after the start."""

    def start_with_image(self) -> None:
        """Starts a node that has the image."""

    def run_containers(self, name: str, count: int) -> None:
        """Returns when all of them run."""


class Unpacker(Protocol):
    def start_with_registry(self) -> None:
        """Starts a node that lacks the large image, and a registry that has it."""

    def run_large_image(self) -> None:
        """Returns when a container of it runs."""


class Orchestrator(ContainerRunner, Protocol):
    def start_node(self) -> Server:
        """Starts a cluster of one node, which manages it and takes tasks."""

    def start_managers(self) -> tuple[Server, Server]:
        """Starts three managers. Returns the leader and another one."""

    def start_with_tasks(self, count: int) -> tuple[Server, str]:
        """Starts a manager with tasks that do not run. Returns it, and the path that lists them."""

    def creation(self, name: str) -> bytes:
        """Returns the request for a service with one task, which no node can run."""
