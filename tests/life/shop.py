"""The stack `shop`, and how its operator releases it. It has a site with a port and a domain, whose image
comes from the registry, a database, a migration, and a probe on each node."""
import json
import shutil
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from cluster import Cluster, retry
from history import Definition, History
from node import Node, read
from project import PLAIN_IMAGE
from registry import NAME, TAGS, Registry
from visitors import DOMAIN

Json = dict[str, Any]
# All machines see this folder, which is in the working directory.
SHARED = Path("shared")
BROKEN = ("crash", "never-healthy", "loopback")
# By default, each deployment would follow the tag, and no release would show that an image is kept.
POLICIES = {"same": "missing", "policy": "always", "tag": "always"}


def service(name: str, *program: str, definition: int | str = 1, **keys: Any) -> Json:
    who = name + " {{.Task.Slot}} {{.Task.ID}} {{.Node.Hostname}}"
    return {"image": PLAIN_IMAGE, "command": ["/busybox", "sh", "/shared/shop.sh", *program],
            "environment": {"TASK": name + "/{{.Task.ID}}", "WHO": who, "V": str(definition)},
            "stop_grace_period": "2s", **keys,
            "volumes": [f"{SHARED.resolve()}:/shared:ro", *keys.get("volumes", [])]}


def definition_in(spec: Json) -> str:
    """`spec` is that of a task, or a service's template."""
    return str(dict(each.split("=", 1) for each in spec["ContainerSpec"]["Env"])["V"])


@dataclass
class File:
    """What the operator edits in the Compose file, besides the definition of `web`."""
    replicas: int = 2
    secret: int = 1
    database: int = 1
    migration: int = 1
    migration_seconds: int = 0
    restart_policy: Json = field(default_factory=dict)


class Shop:
    def __init__(self, cluster: Cluster, history: History, registry: Registry) -> None:
        self.cluster, self.history, self.registry = cluster, history, registry
        self.is_open, self.file = False, File()
        self.definitions: dict[str, Definition] = {}
        # For each definition of `web`, the definition of the database in the same file.
        self.databases: dict[str, str] = {}
        # The service `web` as it was when the cluster last settled.
        self.current, self.image = "", f"{NAME}:{TAGS[0]}"
        # The definition that the cluster has acknowledged. It is None after a rollback.
        self.expected: str | None = None
        # The definitions of this period that look up the tag, and so may see it move.
        self.resolving: list[str] = []
        SHARED.mkdir()
        shutil.copy(Path(__file__).with_name("shop.sh"), SHARED)
        self.set_start_seconds(0)

    @staticmethod
    def set_start_seconds(seconds: int) -> None:
        """Each later task of `web` needs this long until it listens."""
        (SHARED / "start-seconds").write_text(str(seconds))

    def note_settled(self) -> None:
        spec = self.cluster.get("/services/shop_web")["Spec"]
        template, self.file.replicas = spec["TaskTemplate"], spec["Mode"]["Replicated"]["Replicas"]
        self.current, self.image = definition_in(template), template["ContainerSpec"]["Image"]
        self.file.database = int(definition_in(self.cluster.get("/services/shop_db")["Spec"]["TaskTemplate"]))
        self.expected, self.resolving = self.current, []

    def announce(self, definition: Definition, resolves: bool = False) -> str:
        """Tells the rules of a release of `web` that is about to begin, and returns its number."""
        number = self.expected = str(len(self.definitions) + 1)
        self.definitions[number] = definition
        self.history.now.changed.add("web")
        self.history.now.releases.append(definition)
        # A deployment looks up a tag again if an earlier deployment has pinned it.
        is_pinned = "@" in self.image
        images = self.history.images[number] = set()
        if resolves or is_pinned:
            images.add(str(self.registry.version))
            self.resolving.append(number)
        # If a fault keeps the registry out of reach, the service keeps its image.
        if self.current and (not resolves or is_pinned or self.history.now.disturbed):
            images |= self.history.images_of(self.current)
        return number

    def announce_rollback(self) -> None:
        """The product chooses the earlier release, and with it the order and the parallelism."""
        self.history.now.changed |= {"web", "db"}
        self.history.now.releases += self.definitions.values()
        self.expected = None

    def move_tags(self) -> None:
        self.registry.move_tags()
        for number in self.resolving:
            self.history.images[number].add(str(self.registry.version))

    def prepare(self, definition: Definition, image: str = "same") -> list[str]:
        """Writes the file of the next release, and returns the command that deploys it.
        `image`: `same`, or how the operator asks for the newest image: `first`, `tag`, `flag` or `policy`."""
        number, file = self.announce(definition, resolves=image != "same"), self.file
        if image == "tag":
            # A name that a failed update has left in some slots keeps its digest.
            self.history.images[number] |= {task.image for task in self.history.before.running
                                            if task.service == "web" and task.definition != self.current}
        name, self.databases[number] = self.image.split("@")[0], str(file.database)
        update = {"order": definition.order, "parallelism": definition.parallelism, "monitor": "500ms"}
        soon = {"condition": "on-failure", "delay": "1s"}
        # Checks cost CPU time, but Docker Engines before version 25 ignore `start_interval`.
        interval = "2s" if self.cluster.executor == "docker" else "30s"
        web = service(
            "web", "web", definition.behaviour, definition=number, ports=["8080:80"], secrets=["word"],
            image=next(f"{NAME}:{tag}" for tag in TAGS if name.endswith(tag) != (image == "tag")),
            networks=["front", "back"],
            depends_on={"migrate": {"condition": "service_completed_successfully"}},
            healthcheck={"test": "CMD /busybox wget -qO- 127.0.0.1".split(), "interval": interval,
                         "retries": 100, "start_period": "1h",
                         "start_interval": "5s" if definition.behaviour in BROKEN else "1s"},
            deploy={"replicas": file.replicas, "update_config": update, "rollback_config": update,
                    "labels": {"swarm.domain": DOMAIN + ":80"},
                    "restart_policy": {"delay": "8s" if definition.behaviour == "crash" else "1s",
                                       **file.restart_policy}},
            **{"pull_policy": POLICIES[image]} if image in POLICIES else {})
        services = {
            "web": web,
            "db": service("db", "db", definition=file.database, volumes=["data:/data"], networks=["back"],
                          stop_signal="SIGUSR1", stop_grace_period="30s",
                          deploy={"restart_policy": soon, "update_config": {"monitor": "500ms"}}),
            "migrate": service("migrate", "migrate", str(file.migration_seconds), definition=file.migration,
                               networks=["back"], depends_on=["db"], deploy={"restart_policy": soon}),
            "probe": service("probe", "idle", networks=["front", "back"], deploy={
                "mode": "global", "restart_policy": {"delay": "1s"},
                "update_config": {"parallelism": 2, "monitor": "500ms"}})}
        Path(f"word-{file.secret}").write_text(f"word-{file.secret}\n")
        Path(f"shop-{number}.yaml").write_text(json.dumps({
            "services": services, "networks": {"front": {}, "back": {}}, "volumes": {"data": {}},
            "secrets": {"word": {"file": f"word-{file.secret}"}}}))
        flags = ["--resolve-image", "always"] if image == "flag" else []
        return ["stack", "deploy", "-c", f"shop-{number}.yaml", "--wait=false", *flags, "shop"]

    def edit_migration(self, seconds: int, with_database: bool) -> None:
        """A shared `env_file` would change the database together with the migration."""
        self.file.migration, self.file.migration_seconds = self.file.migration + 1, seconds
        if with_database:
            self.file.database += 1
            self.history.now.changed.add("db")

    def deploy(self, definition: Definition | None = None, image: str = "same") -> None:
        """Without a definition, it deploys a working site with the current order and parallelism."""
        definition = definition or self.definitions[self.current]._replace(behaviour="good")
        self.cluster.must(" ".join(self.prepare(definition, image)))

    def create(self) -> None:
        self.history.now.may_replace_all = True
        self.history.now.changed.add("db")
        self.image = self.image.split("@")[0]
        self.deploy(self.definitions.get(self.current, Definition())._replace(behaviour="good"), "first")
        self.is_open = True

    def remove(self) -> None:
        self.history.now.may_replace_all = True
        self.history.now.changed.add("web")
        self.history.now.may_end |= {node.name for node in self.cluster.nodes}
        self.cluster.must("stack rm shop", done="(?i)nothing found|not found|nothing belongs")

    def deploy_beside(self, stack: str, services: Json, **objects: Json) -> None:
        Path(stack + ".yaml").write_text(json.dumps({"services": services, **objects}))
        self.cluster.must(f"stack deploy --detach -c {stack}.yaml {stack}")

    def releases(self) -> list[Json]:
        words = "stack history shop --format json".split()
        return list(json.loads(retry(lambda: self.cluster.manager().swarmctl(*words))))

    def await_release(self) -> list[Json]:
        """The leader goes on with a release whose client has died. Returns all releases."""
        self.releases()
        self.cluster.attempt("stack", "watch", "shop", "--timeout", "90s")
        return self.releases()

    def database_node(self) -> Node:
        return next(node for node in self.cluster.nodes if node.containers("db"))

    def volume_file(self, name: str) -> str:
        """Returns the file as the running database sees it."""
        return "".join(read(process / "root/data" / name)
                       for node in self.cluster.nodes for process in node.containers("db"))
