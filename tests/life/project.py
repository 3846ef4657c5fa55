"""The Compose file of the project, a second stack whose data the user rearranges."""
import json
from dataclasses import dataclass
from pathlib import Path

from rows import Writer

SCRIPT = Path(__file__).with_name("writer.sh").read_text()
# Each machine has its own.
FOLDERS = "/var/lib/srv"
# The executor `process` makes the targets of mounts on its machine.
TARGETS = "/run/targets"
PLAIN_IMAGE, IMAGE_WITH_VOLUME, IMAGE_VOLUME = "plain:1", "with-volume:1", TARGETS + "/state/current"
MOUNTS = ("volume", "fixed-name", "folder", "prepared", "project", "image", "above-image")
NAMED = ("volume", "fixed-name")


@dataclass
class Service:
    name: str
    role: str
    mount: str
    # The last part of the name of its volume or folder.
    data: str
    target: str = TARGETS + "/data"
    replicas: int = 1
    update_order: str = "stop-first"
    # These two count only for a named volume.
    subpath: str = ""
    disk: str = ""
    node: str = "any"


class Project:
    def __init__(self, executor="oci"):
        self.stack, self.release, self.has_images = "notes", 1, executor != "process"
        # A Docker Engine ignores new options of a volume, and Debian's has no subpaths.
        self.has_volume_options = executor == "oci"
        # By application.
        self.services = {}
        self.names = 0

    def new_name(self, prefix):
        """No name is a part of another, so each can be searched for in a command's output."""
        self.names += 1
        return f"{prefix}{self.names:03}"

    def source_of(self, service):
        """The kind and the name of the data."""
        match service.mount:
            case "volume":
                return "volume", f"{self.stack}_{service.data}"
            case "fixed-name":
                return "volume", f"fixed-{service.data}"
            case "folder" | "prepared":
                return "folder", f"{FOLDERS}/{service.data}"
            case "project":
                return "project", service.data
        return "image", IMAGE_VOLUME

    def parts_of(self, service):
        """The subpath and the device of its volume. Each may be empty."""
        if service.mount not in NAMED or not self.has_volume_options:
            return "", ""
        return service.subpath, service.disk and f"{FOLDERS}/{service.disk}-{self.source_of(service)[1]}"

    def sources(self, *mounts):
        return {self.source_of(service)[1] for service in self.services.values() if service.mount in mounts}

    def mounts_of(self, service, volumes):
        """Also declares the service's volume in `volumes`."""
        _, source = self.source_of(service)
        match service.mount:
            case "image":
                return []
            case "above-image":
                volumes[service.data] = {}
                return [f"{service.data}:{Path(IMAGE_VOLUME).parent}"]
            case "volume":
                source, volumes[service.data] = service.data, {}
            case "fixed-name":
                volumes[source] = {"name": source}
            case "project":
                source = "./" + source
        subpath, device = self.parts_of(service)
        if device:
            volumes[source]["driver_opts"] = {"type": "none", "o": "bind", "device": device}
        if subpath:
            volume = {"subpath": subpath}
            return [{"type": "volume", "source": source, "target": service.target, "volume": volume}]
        return [f"{source}:{service.target}"]

    def text(self, resolved_in=None):
        """`resolved_in`: the project's folder, if the client just makes relative paths absolute."""
        services, volumes = {}, {}
        for application, service in self.services.items():
            kind, source = self.source_of(service)
            if kind == "project" and resolved_in:
                kind, source = "folder", f"{resolved_in}/{source}"
            writer = Writer("{{.Task.ID}}", "{{.Service.ID}}", "{{.Service.Name}}", "{{.Task.Slot}}",
                            application, service.role, service.update_order, kind, source,
                            f"{self.release}{service.target}", "".join(self.parts_of(service)) or "-")
            services[service.name] = {
                "image": IMAGE_WITH_VOLUME if kind == "image" else PLAIN_IMAGE,
                "environment": {"WRITER": " ".join(writer), "ROLE": service.role,
                                "FOLDER": IMAGE_VOLUME if kind == "image" else service.target},
                "volumes": self.mounts_of(service, volumes),
                "deploy": {"replicas": service.replicas, "restart_policy": {"delay": "1s"},
                           "update_config": {"order": service.update_order, "monitor": "100ms"}}}
            if service.node != "any":
                placement = {"constraints": ["node.hostname==" + service.node]}
                services[service.name]["deploy"]["placement"] = placement
            if not self.has_images:
                script = SCRIPT.replace("/busybox ", "").replace("$", "$$")
                services[service.name]["entrypoint"] = ["/bin/sh", "-c", script]
                services[service.name]["deploy"]["labels"] = {"swarm.executor": "process"}
                services[service.name]["volumes"] += [IMAGE_VOLUME] if kind == "image" else []
        return json.dumps({"version": "3.8", "services": services, "volumes": volumes})
