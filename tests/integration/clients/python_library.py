"""Makes the swarm and image calls of Python's docker library, and prints what each one returns or raises.
usage: python_library.py SOCKET ADVERTISE_ADDRESS [no-engine]"""
import hashlib
import io
import json
import re
import sys
import tarfile
import time
from pathlib import Path

import docker
from docker import types

api = docker.APIClient(base_url=sys.argv[1], version="1.41", timeout=120)
address = sys.argv[2]
IMAGE = "team/tool:2"


def show(name, call):
    """IDs differ between any two clusters, and our errors may say more than an engine's."""
    try:
        result = call()
    except docker.errors.APIError as error:
        result = f"status {error.status_code}"
    print(name, re.sub(r"\b[a-z0-9]{25}\b|\b[a-f0-9]{64}\b", "ID", json.dumps(result, sort_keys=True)))
    return result


def until(condition):
    deadline = time.monotonic() + 120
    while not condition():
        assert time.monotonic() < deadline, "a condition did not come true"
        time.sleep(0.05)


def pick(mapping, *keys):
    return {key: mapping.get(key) for key in keys}


def names(objects):
    return sorted(each.get("Name") or each["Spec"]["Name"] for each in objects)


def with_version(inspect, name, change):
    """Managers write to objects too, so an update may come too late."""
    while True:
        found = inspect(name)
        try:
            return change(found["Version"]["Index"], found)
        except docker.errors.APIError as error:
            if "out of sequence" not in str(error):
                raise


def outside_of_a_swarm():
    show("info", lambda: pick(api.info()["Swarm"], "LocalNodeState", "ControlAvailable", "NodeID"))
    for call in (api.inspect_swarm, api.nodes, api.services, api.tasks, api.secrets, api.configs):
        show(call.__name__, call)
    show("leave", api.leave_swarm)
    if "no-engine" in sys.argv:
        return
    show("create_network", lambda: bool(api.create_network("local", labels={"a": "b"})["Id"]))
    show("inspect_network", lambda: pick(api.inspect_network("local"), "Driver", "Scope", "Labels"))
    show("networks", lambda: names(api.networks(filters={"label": "a=b"})))
    show("prune_networks", lambda: api.prune_networks({"label": "a=b"}))


def swarm():
    spec = api.create_swarm_spec(task_history_retention_limit=2, snapshot_interval=5000, labels={"a": "b"})
    show("init", lambda: api.init_swarm(address, default_addr_pool=["10.77.0.0/16"], subnet_size=25,
                                        swarm_spec=spec))
    show("init again", lambda: api.init_swarm(address))
    show("inspect_swarm", lambda: pick(api.inspect_swarm(), "DefaultAddrPool", "SubnetSize", "DataPathPort"))
    show("settings", lambda: pick(api.inspect_swarm()["Spec"], "Name", "Orchestration"))
    show("label", lambda: api.inspect_swarm()["Spec"]["Labels"]["a"])
    show("snapshots", lambda: api.inspect_swarm()["Spec"]["Raft"]["SnapshotInterval"])
    tokens = api.inspect_swarm()["JoinTokens"]
    show("update_swarm", lambda: with_version(
        lambda _: api.inspect_swarm(), None,
        lambda version, found: api.update_swarm(version, found["Spec"], rotate_worker_token=True)))
    show("tokens", lambda: {role: token == tokens[role]
                            for role, token in api.inspect_swarm()["JoinTokens"].items()})
    show("unlock key", api.get_unlock_key)


def nodes():
    node = api.info()["Swarm"]["NodeID"]
    spec = {"Availability": "active", "Role": "manager", "Name": "first", "Labels": {"zone": "a"}}
    show("update_node", lambda: with_version(api.inspect_node, node,
                                             lambda version, _: api.update_node(node, version, spec)))
    show("inspect_node", lambda: api.inspect_node(node)["Spec"])
    for filters in ({"role": "manager"}, {"role": "worker"}, {"node.label": "zone=a"}, {"colour": "x"}):
        show(f"nodes {filters}", lambda: len(api.nodes(filters)))
    show("remove_node", lambda: api.remove_node("nobody"))


def payloads():
    for kind in ("secret", "config"):
        create, inspect, remove = (getattr(api, f"{verb}_{kind}") for verb in ("create", "inspect", "remove"))
        for name in ("kept", "gone", "kept"):
            show(f"create_{kind}", lambda: create(name, "süß", labels={"a": name}))
        show(f"inspect_{kind}", lambda: inspect("kept")["Spec"])
        show(f"{kind}s", lambda: names(getattr(api, kind + "s")({"label": "a=gone"})))
        show(f"remove_{kind}", lambda: remove("gone"))
        show(f"remove_{kind} again", lambda: remove("gone"))


def networks():
    pool = types.IPAMPool(subnet="10.66.0.0/24", gateway="10.66.0.1")
    show("create_network", lambda: api.create_network(
        "back", driver="overlay", attachable=True, ipam=types.IPAMConfig(pool_configs=[pool]))["Id"])
    # An engine names the driver only once its allocator has seen the network.
    until(lambda: api.inspect_network("back")["Driver"])
    show("inspect_network", lambda: pick(api.inspect_network("back"), "Driver", "Scope", "Attachable"))
    for scope in ("swarm", "local"):
        show(f"scope {scope}", lambda: api.inspect_network("back", scope=scope)["Name"])
    show("networks", lambda: names(api.networks(filters={"driver": "overlay"})))


def tar(files):
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode="w") as archive:
        for name, data in files.items():
            entry = tarfile.TarInfo(name)
            entry.size, entry.mode = len(data), 0o755
            archive.addfile(entry, io.BytesIO(data))
    return out.getvalue()


def saved_image(name, year):
    layer = tar({"sleep": Path("/bin/busybox").read_bytes()})
    created = f"{year}-01-02T03:04:05Z"
    config = {"architecture": api.version()["Arch"], "os": "linux", "created": created,
              "config": {"Env": ["PATH=/"], "Labels": {"year": str(year)}},
              "history": [{"created": created, "created_by": "COPY"},
                          {"created": created, "created_by": "ENV", "empty_layer": True}],
              "rootfs": {"type": "layers", "diff_ids": ["sha256:" + hashlib.sha256(layer).hexdigest()]}}
    manifest = [{"Config": "config.json", "RepoTags": [name], "Layers": ["layer.tar"]}]
    return tar({"layer.tar": layer, "config.json": json.dumps(config).encode(),
                "manifest.json": json.dumps(manifest).encode()})


def images():
    store = docker.DockerClient(base_url=sys.argv[1], version="1.41", timeout=120).images

    def tags(found):
        return [(image.short_id, sorted(image.tags)) for image in found]
    for name, year in (("tool:1", 2020), ("old:1", 2010), ("old:1", 2011)):
        show("load", lambda: tags(store.load(saved_image(name, year))))
    for source, target in (("tool:1", IMAGE), ("tool:1", "spare:1"), ("nothing", "a:1")):
        show("tag", lambda: api.tag(source, *target.split(":")))
    tool = store.get("docker.io/library/tool:1")
    show("get", lambda: pick(store.get(tool.short_id).attrs, "Created", "Os", "RootFS", "RepoDigests"))
    show("config", lambda: pick(tool.attrs["Config"], "Env", "Cmd", "Labels", "User"))
    show("history", lambda: [pick(step, "Id", "Created", "CreatedBy") for step in tool.history()])
    for filters in ({}, {"label": "year=2020"}, {"dangling": True}, {"reference": "team/*"},
                    {"before": "tool:1"}, {"since": "old:1"}, {"colour": "x"}):
        show(f"list {filters}", lambda: tags(store.list(filters={"label": "year", **filters})))
    show("df", lambda: sorted(each["Created"] for each in api.df()["Images"] if each["Labels"]))
    show("prune", lambda: len(store.prune({"label": "year"})["ImagesDeleted"]))
    saved = b"".join(store.get("old:1").save(named=True))
    for name in (tool.id, "spare:1", "old:1", "old:1"):
        show("remove", lambda: api.remove_image(name))
    show("load again", lambda: tags(store.load(saved)))


def services():
    container = types.ContainerSpec(
        IMAGE, ["sleep", "600"], env={"A": "1"}, user="7", hostname="h", stop_grace_period=1, init=True,
        mounts=[types.Mount("/scratch", None, type="tmpfs", tmpfs_size=1 << 20)], hosts={"db": "10.0.0.9"},
        secrets=[types.SecretReference(api.inspect_secret("kept")["ID"], "kept")],
        configs=[types.ConfigReference(api.inspect_config("kept")["ID"], "kept", "/kept")])
    task = types.TaskTemplate(
        container, resources=types.Resources(mem_limit=64 << 20), restart_policy=types.RestartPolicy("any"),
        placement=types.Placement(["node.labels.zone==a"]))
    for _ in range(2):
        show("create_service", lambda: api.create_service(
            task, name="web", labels={"a": "b"}, mode=types.ServiceMode("replicated", 2),
            update_config=types.UpdateConfig(parallelism=2, order="start-first", monitor=10**6),
            endpoint_spec=types.EndpointSpec(mode="dnsrr"))["ID"])
    show("inspect_service", lambda: api.inspect_service("web")["Spec"])
    show("with defaults", lambda: api.inspect_service("web", insert_defaults=True)["Spec"]["RollbackConfig"])

    def running():
        return [task for task in api.tasks({"service": "web"}) if task["Status"]["State"] == "running"]
    until(lambda: len(running()) == 2)
    show("tasks", lambda: sorted(task["Slot"] for task in running()))
    show("inspect_task", lambda: {"Runtime": "container", **api.inspect_task(running()[0]["ID"])["Spec"]})
    show("remove a used secret", lambda: api.remove_secret("kept"))
    for labels in ({"a": "b"}, {"c": "d"}):
        show("update_service", lambda: with_version(
            api.inspect_service, "web", lambda version, _: bool(api.update_service(
                "web", version, labels=labels, fetch_current_spec=True))))
        show("previous", lambda: api.inspect_service("web")["PreviousSpec"]["Labels"])
    show("stale update", lambda: api.update_service("web", 1, fetch_current_spec=True))
    for filters in ({"name": "we"}, {"label": "c=d"}, {"mode": "global"}):
        show(f"services {filters}", lambda: names(api.services(filters)))
    show("remove_service", lambda: api.remove_service("web"))
    show("remove_service again", lambda: api.remove_service("web"))


def leaving():
    show("leave", api.leave_swarm)
    show("leave by force", lambda: api.leave_swarm(force=True))
    show("info", lambda: api.info()["Swarm"]["LocalNodeState"])


for part in (outside_of_a_swarm, swarm, nodes, payloads, networks, images, services, leaving):
    print("#", part.__name__)
    part()
print("done")
