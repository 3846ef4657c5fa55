"""Makes a small project for each key of Compose's schema, alone and among unrelated keys."""
import json

from generator import Files, Scope
from values import Values
from yaml_text import document

ITEM, NAME = "[]", "*"
# The name that stands for NAME below each key.
NAMES = {"services": "web", "depends_on": "db", "ulimits": "nofile"}
# Values by the end of a key's path, where any value of the type would be invalid. The longest end counts.
VALUES = {
    **dict.fromkeys(["interval", "timeout", "start_period", "start_interval", "stop_grace_period", "delay",
                     "monitor", "window", "pull_refresh_after"], "2d12h"),
    **dict.fromkeys(["memory", "mem_limit", "mem_reservation", "memswap_limit", "shm_size", "size"], "64m"),
    **dict.fromkeys(["target", "working_dir", "path"], "/dev/other"),
    **dict.fromkeys(["ipc", "pid", "uts", "userns_mode", "network_mode"], "host"),
    **dict.fromkeys(["file", "env_file", "label_file", "env_file.path"], "values.txt"),
    "version": "3.8", "context": ".", "additional_contexts": {"lib": "./lib"}, "ssh": ["default"],
    "build.target": "final", "platform": "linux/amd64", "platforms": ["linux/amd64"], "isolation": "default",
    "cpuset": "0-1", "cpu_period": 100000, "cpu_quota": 50000, "weight": 100, "max_failure_ratio": 0.5,
    "cap_add": ["NET_ADMIN"], "cap_drop": ["ALL"], "security_opt": ["no-new-privileges:true"],
    "command": ["true"], "entrypoint": ["true"], "test": ["CMD", "true"], "stop_signal": "SIGINT",
    "restart": "always", "depends_on.restart": True, "pull_policy": "always", "condition": "any",
    "depends_on.condition": "service_started", "endpoint_mode": "dnsrr", "failure_action": "rollback",
    "deploy.mode": "global", "ports.mode": "host", "mode": 288, "constraints": ["node.role==worker"],
    "spread": "node.labels.zone", "uid": "7", "gid": "7", "format": "raw", "tmpfs": ["/run"],
    "dns": ["10.0.0.53"], "extra_hosts": ["db=10.0.0.1"], "expose": ["80"], "links": ["db"],
    "volumes_from": ["db"], "extends.service": "db", "extends.file": "other.yaml",
    "device_cgroup_rules": ["c 1:3 mr"], "devices.source": "/dev/fuse", "permissions": "rw",
    "capabilities": ["gpu"], "device_ids": ["0"], "devices.driver": "nvidia", "gpus.driver": "nvidia",
    "ports.target": 81, "published": "8080", "host_ip": "127.0.0.1", "protocol": "udp",
    "source": "one", "volumes.type": "volume", "propagation": "rslave", "consistency": "cached",
    "ipv4_address": "10.1.0.9", "ipv6_address": "fd00::9", "link_local_ips": ["169.254.0.9"],
    "mac_address": "02:00:00:00:00:09", "networks.driver": "overlay", "subnet": "10.1.0.0/24",
    "ip_range": "10.1.0.0/25", "gateway": "10.1.0.1", "aux_addresses": {"router": "10.1.0.2"},
    "secrets.environment": "SET", "configs.environment": "SET", "template_driver": "golang",
    "include.path": "other.yaml", "project_directory": ".", "sysctls": {"net.core.somaxconn": "1024"},
    "profiles": ["*"], "soft": 1, "hard": 3}
# What a map needs besides the key in question, by the end of its path or of the key's path.
COMPANIONS = {
    "services": {"image": "nginx"}, "include": {"path": "other.yaml"}, "extends": {"service": "db"},
    "services.volumes": {"type": "volume", "source": "one", "target": "/data"},
    "volumes.bind.": {"type": "bind", "source": "/srv", "target": "/data"},
    "volumes.tmpfs.": {"type": "tmpfs", "target": "/data"},
    "volumes.image.": {"type": "image", "source": "tools", "target": "/data"},
    "ports": {"target": 80}, "env_file": {"path": "values.txt"}, "ulimits": {"soft": 2, "hard": 2},
    "services.devices": {"source": "/dev/null", "target": "/dev/null", "permissions": "r"},
    "reservations.devices": {"capabilities": ["gpu"]}, "discrete_resource_spec": {"kind": "gpu", "value": 1},
    "depends_on": {"condition": "service_healthy"}, "provider": {"type": "cloud"},
    "watch": {"path": ".", "action": "rebuild"}, "config": {"subnet": "10.1.0.0/24"},
    "secrets": {"file": "values.txt"}, "configs": {"file": "values.txt"}, "models": {"model": "ai/small"},
    "services.models": {}, "secrets.environment.": {}, "configs.environment.": {}, "configs.content.": {},
    "weight_device": {"path": "/dev/null", "weight": 100},
    **dict.fromkeys(["device_read_bps", "device_read_iops", "device_write_bps", "device_write_iops"],
                    {"path": "/dev/null", "rate": 100}),
    **dict.fromkeys(["services.secrets", "services.configs", "build.secrets"], {"source": "one"}),
    **dict.fromkeys(["pre_start", "post_start", "pre_stop", "exec"], {"command": ["true"]})}
# These keys say nothing about any other key.
UNRELATED = ["environment", "labels", "healthcheck", "logging", "ulimits", "cap_add", "stop_grace_period",
             "stop_signal", "user", "working_dir", "tty", "init", "x-note"]


def read_schema(program):
    """The program contains the schema against which it checks files."""
    content = program.read_bytes()
    begin = content.rindex(b"{", 0, content.index(b'"compose_spec.json"'))
    return json.JSONDecoder().raw_decode(content[begin:begin + 2 ** 20].decode(errors="replace"))[0]


def list_keys(schema, node=None, path=()):
    """Returns the forms of each key that has no keys below it, by the key's path."""
    def forms(node):
        if "$ref" in node:
            return forms(schema["$defs"][node["$ref"].split("/")[-1]])
        return [form for one in node["oneOf"] for form in forms(one)] if "oneOf" in node else [node]

    keys, own = {}, forms(schema if node is None else node)
    for form in own:
        for name, child in form.get("properties", {}).items():
            keys |= list_keys(schema, child, (*path, name))
        for pattern, child in form.get("patternProperties", {}).items():
            if pattern != "^x-":
                keys |= list_keys(schema, child, (*path, NAME))
        if "items" in form:
            keys |= list_keys(schema, form["items"], (*path, ITEM))
    return keys or ({} if path[-1] in (ITEM, NAME) else {path: own})


def dotted(path):
    return ".".join(step for step in path if step not in (ITEM, NAME))


def by_end(table, text, otherwise):
    ends = [end for end in table if f".{text}".endswith(f".{end}")]
    return table[max(ends, key=len)] if ends else otherwise


def value_of_type(forms):
    if "enum" in forms[0]:
        return forms[0]["enum"][0]
    types = {name for form in forms
             for name in ([form["type"]] if isinstance(form["type"], str) else form["type"])}
    values = {"object": {"KEY": "text"}, "array": ["text"], "integer": 2, "number": 2, "boolean": True}
    return next((value for name, value in values.items() if name in types), "text")


def nest(path, value, at=0):
    """Returns the value of the first `at` steps of the path."""
    if at == len(path):
        return value
    step, inner = path[at], nest(path, value, at + 1)
    if step == ITEM:
        return [inner]
    if step == NAME:
        return {NAMES.get(path[at - 1], "one"): inner}
    others = by_end(COMPANIONS, dotted(path[:at]), {})
    return {**by_end(COMPANIONS, dotted(path[:at + 1]) + ".", others), step: inner}


class KeyProject(Files):
    """Has the key at `path`. swarmctl may refuse that key, but not because of unrelated keys."""

    def __init__(self, path, forms, seed=None):
        super().__init__(seed or 0)
        self.write(f"{self.FOLDER}/values.txt", "A=1\n")
        self.write(f"{self.FOLDER}/other.yaml", "services: {db: {image: db}}\n")
        self.key = dotted(path)
        own = nest(path, by_end(VALUES, self.key, None) or value_of_type(forms))
        web = {"image": "nginx", **own.pop("services", {}).get("web", {})}
        content = {"services": {"db": {"image": "db"}, "web": web},
                   "networks": {"one": {"ipam": {"config": [{"subnet": "10.1.0.0/24"}]}}},
                   "volumes": {"one": {}}, "secrets": {"one": {"file": "values.txt"}},
                   "configs": {"one": {"file": "values.txt"}}, **own}
        if "models" in web:
            content["models"] = {"one": COMPANIONS["models"]}
        if "include" in own:
            del content["services"]["db"]
        # An object counts only if a service uses it.
        if path[0] in ("networks", "secrets", "configs"):
            web[path[0]] = ["one"]
        if "memswap_limit" in web:
            web["mem_limit"] = "32m"
        scope = Scope(self)
        if seed is not None:
            values = Values(scope, self.FOLDER, {"services": []})
            makers = values.service_keys()
            for key in self.random.sample(UNRELATED, 4):
                web.setdefault(key, makers[key]())
            web.setdefault("deploy", {}).setdefault("labels", {"team": "shop"})
        self.write(f"{self.FOLDER}/compose.yaml", document(content, self.random))
        self.write(f"{self.FOLDER}/.env", "".join(scope.lines))
