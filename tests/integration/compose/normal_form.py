"""Brings the outputs of swarmctl and Compose into one form. The comparison overlooks nothing else."""
import json
import re
import shlex

import yaml

DURATIONS = {"interval", "timeout", "start_period", "start_interval", "stop_grace_period", "delay", "monitor",
             "window"}
SECONDS = {"ms": 0.001, "s": 1, "m": 60, "h": 3600}
SIZES = {"memory", "mem_limit", "mem_reservation", "memswap_limit", "shm_size", "size"}
# In these, keys are the user's, and each value counts as it is.
USERS_OWN = {"environment", "labels", "annotations", "args", "options", "driver_opts", "sysctls", "command",
             "entrypoint"}


def from_yaml(node):
    """Scalars stay texts, because PyYAML and Go would not read all numbers alike."""
    if isinstance(node, yaml.MappingNode):
        return {key.value: from_yaml(value) for key, value in node.value}
    if isinstance(node, yaml.SequenceNode):
        return [from_yaml(item) for item in node.value]
    return None if node.tag.endswith(":null") else node.value


def from_json(value):
    if isinstance(value, dict):
        return {key: from_json(item) for key, item in value.items()}
    if isinstance(value, list):
        return [from_json(item) for item in value]
    return value if value is None or isinstance(value, str) else json.dumps(value)


def normal(value, key=""):
    """Turns quantities into numbers. Drops extensions, and the `false` that Compose does not print."""
    if key in USERS_OWN:
        return value
    if key == "create_host_path":
        return None if value == "true" else "never"  # Only here, Compose prints `false` and omits `true`.
    if isinstance(value, dict):
        fields = {name: normal(item, name) for name, item in value.items() if not name.startswith("x-")}
        if key == "networks":
            return {name: item or {} for name, item in fields.items()}
        return {name: item for name, item in fields.items()
                if item not in (None, "false", {}, []) or name in ("command", "entrypoint") and item == []}
    if isinstance(value, list):
        items = [normal(item) for item in value]
        return sorted(set(items)) if key == "extra_hosts" else items
    if key in DURATIONS:
        return sum(float(number) * SECONDS[unit] for number, unit in re.findall(r"([\d.]+)(ms|s|m|h)", value))
    if key in SIZES:
        number, unit = re.fullmatch(r"([\d.]+)([kmg]?)b?", value.lower()).groups()
        return float(number) * 1024 ** ["", "k", "m", "g"].index(unit)
    if key == "condition":
        return {"no": "none", "unless-stopped": "any"}.get(value, value)
    return float(value) if key in ("cpus", "max_failure_ratio") else value


def of_compose(text):
    project = from_json(json.loads(text))
    project.get("networks", {}).pop("default", None)
    for service in project["services"].values():
        # swarmctl has applied these, and prints only their results.
        service.pop("profiles", None)
        service.pop("label_file", None)
        for limits in service.get("blkio_config", {}).values():
            if isinstance(limits, list):
                limits[:] = [{key.lower(): value for key, value in limit.items()} for limit in limits]
        for grant in (service.get("secrets", []) + service.get("configs", [])
                      + service.get("build", {}).get("secrets", [])):
            if "mode" in grant:
                grant["mode"] = str(int(grant["mode"], 8))
    return normal(project)


def long_bind(text):
    """swarmctl prints a bind without options in the short form."""
    source, target, read_only = re.fullmatch(r"(/[^:]*):([^:]+)(:ro)?", text).groups()
    return {"type": "bind", "source": source, "target": target, "read_only": "true" if read_only else "false"}


def of_swarmctl(text, name):
    """Adds the defaults that Compose prints. swarmctl applies them when it deploys."""
    project = from_yaml(yaml.compose(text, yaml.CSafeLoader))
    project.pop("version", None)
    project.pop("models", None)  # Compose prints only those that a service uses.
    name = project.setdefault("name", name)
    for service in project["services"].values():
        service.pop("pull_refresh_after", None)  # Compose does not print it.
        if not service.get("networks") and "network_mode" not in service:
            service["networks"] = {"default": {}}
        for key, restart in (("links", "true"), ("volumes_from", "false")):
            for other in service.get(key, []):
                service.setdefault("depends_on", {}).setdefault(
                    other, {"condition": "service_started", "required": "true", "restart": restart})
        for step in service.get("pre_start", []):
            step.setdefault("image", service["image"])
        for key in ("command", "entrypoint"):
            if isinstance(service.get(key), str):
                service[key] = shlex.split(service[key])
        for secret in service.get("secrets", []):
            secret.setdefault("target", "/run/secrets/" + secret["source"])
        if "scale" in service and "deploy" in service:
            service["deploy"].setdefault("replicas", service["scale"])
        if "volumes" in service:
            service["volumes"] = [long_bind(mount) if isinstance(mount, str) else mount
                                  for mount in service["volumes"]]
        if "build" in service and "dockerfile_inline" not in service["build"]:
            service["build"].setdefault("dockerfile", "Dockerfile")
    for kind in ("networks", "volumes", "secrets", "configs"):
        for key, declared in project[kind].items():
            declared.setdefault("name", key if declared.get("external") == "true" else f"{name}_{key}")
    return normal(project)
