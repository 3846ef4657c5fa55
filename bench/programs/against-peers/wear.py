"""Three managers on small machines do the same work over and over. What they use must stop growing."""
import json
import re
import statistics
import subprocess
import sys
import time
from pathlib import Path

from client import call
from hosts import Host, run
from large_image import push_application, push_large_image, start_registry
from releases import fetch_domain
from stacks import Services, SwarmdStacks, server

# What Debian's kernel, systemd and sshd leave of 512 MB.
MEMORY_LIMIT = 400 * 10**6
# Unused images stay until the disk is nearly full. With these sizes, that happens in the first hour.
DISK_SIZE = "2500M"
LAYER_MEGABYTES = 20
ROUND_SECONDS = 60
LISTS = ("tasks", "services", "secrets", "configs", "networks")


def limit_memory(host: Host) -> None:
    """Makes the control group that will have the host's swarmd, its programs and its tasks."""
    version_1 = Path("/sys/fs/cgroup/memory").is_dir()
    group = Path("/sys/fs/cgroup", "memory" * version_1, host.cgroup, host.name)
    (group / "swarmd").mkdir(parents=True)
    if version_1:
        (group / "memory.limit_in_bytes").write_text(str(MEMORY_LIMIT))
        (group / "memory.swappiness").write_text("0")
    else:
        (group.parent / "cgroup.subtree_control").write_text("+memory")
        (group / "memory.max").write_text(str(MEMORY_LIMIT))
        (group / "memory.swap.max").write_text("0")
    host.cgroup += f"/{host.name}/containers"
    host.limiter = ["sh", "-ec", 'echo $$ > "$0"; exec "$@"', group / "swarmd/cgroup.procs"]


def limit_disk(host: Host) -> None:
    run("mkfs.ext4", "-q", host.folder / "disk", DISK_SIZE)
    run("mount", "-o", "loop,X-mount.mkdir", host.folder / "disk", host.folder / "state")


def number_in(file: Path, name: str) -> int:
    return int(re.findall(rf"^{name}\s+(\d+)", file.read_text(), re.M)[0])


class MemoryKills:
    """Counts on the whole machine, because a control group of version 1 loses its count when it is removed.
    A kill is left out only if the kernel's log puts it in another control group."""

    def __init__(self, work: Path) -> None:
        self._cgroup, self._log = work.name, work / "kernel"
        self._earlier = number_in(Path("/proc/vmstat"), "oom_kill")
        with self._log.open("w") as log:
            self._follower = subprocess.Popen(["dmesg", "--follow-new"], stdout=log)

    def end(self) -> int:
        self._follower.terminate()
        self._follower.wait()
        groups = re.findall(r"oom-kill:.*,task_memcg=([^,]*)", self._log.read_text(errors="replace"))
        # In a container, the kernel's paths begin with the container's group.
        elsewhere = len([group for group in groups if self._cgroup not in group.split("/")])
        return number_in(Path("/proc/vmstat"), "oom_kill") - self._earlier - elsewhere


def usage(stacks: SwarmdStacks, hosts: list[Host]) -> dict[str, float]:
    """Each figure is that of the node that uses most."""
    processes = [Path(f"/proc/{server.process.pid}") for server in stacks.swarm.servers]
    # Files come and go while du counts.
    sizes = subprocess.run(["du", "-sxk", *(host.folder / "state" for host in hosts)], capture_output=True)
    return {"memory": max(number_in(folder / "status", "RssAnon:") for folder in processes) * 1024 / 1e6,
            "descriptors": max(len(list((folder / "fd").iterdir())) for folder in processes),
            "disk": max(int(line.split()[0]) for line in sizes.stdout.splitlines()) * 1024 / 1e6,
            "objects": sum(len(call(stacks.swarm.servers[0].api, "GET", "/" + kind)) for kind in LISTS)}


def play_round(stacks: SwarmdStacks, hosts: list[Host], base: str, number: int) -> None:
    """A new image, secret and domain, a new service that crashes, a backup, and a search."""
    domain, secret = f"v{number}.localhost", stacks.hosts.work / "password"
    secret.write_text(str(number))
    image = push_application(hosts[0], number, LAYER_MEGABYTES)
    services: Services = {
        "db": server(0, "head -c 200000000 /dev/urandom > /data/rows; ", base, volumes=["data:/data"]),
        "files": server(0, "(while sleep 1; do date | tee /files/now; done) & ", base,
                        volumes=["files:/files"]),
        "web": server(number, "seq 1000; ", image, secrets=["password"],
                      deploy={"replicas": 2, "labels": {"swarm.domain": f"{domain}:80"}})}
    file = stacks.write(services, volumes={"data": {}, "files": {}},
                        secrets={"password": {"file": str(secret)}})
    run(*stacks.client, "service", "create", "--name", "crash", "--image", base,
        "--args", "sh,-c,seq 99; false")
    run(*stacks.client, "stack", "deploy", "shop", "-c", file, "--wait")
    for host in hosts:
        if fetch_domain(host, domain).split()[0] != str(number):
            raise OSError(f"{host.name} does not serve version {number}")
    if number % 30 == 1:
        run(*stacks.client, "backup", "run")
        run(*stacks.client, "backup", "verify")
    elif number % 5 == 1:
        run(*stacks.client, "backup", "run", "shop_files")
    run(*stacks.client, "service", "logs", "shop_web", "--grep", "777")
    run(*stacks.client, "gateway", "logs")


def wear(stacks: SwarmdStacks, minutes: int) -> dict[str, float]:
    hosts = [stacks.hosts.add() for _ in range(3)]
    kills = MemoryKills(stacks.hosts.work)
    for host in hosts:
        limit_memory(host)
        limit_disk(host)
        start_registry(host)
    push_large_image(hosts[0])
    base = push_application(hosts[0], 0, 1)
    stacks.start(hosts, pulls=True)
    # So that the client counts too.
    stacks.client[:0] = map(str, hosts[0].limiter)
    stacks.swarm.run_large_image()
    (key := stacks.hosts.work / "key").write_text("key")
    run(*stacks.client, "backup", "enable", stacks.hosts.work / "backups", "--key-file", key)
    samples: list[dict[str, float]] = []
    end = time.monotonic() + minutes * 60
    while (begun := time.monotonic()) < end:
        play_round(stacks, hosts, base, len(samples) + 1)
        time.sleep(max(0, begun + ROUND_SECONDS - time.monotonic()))
        samples.append(usage(stacks, hosts))
        print(len(samples), json.dumps(samples[-1]), file=sys.stderr, flush=True)
        run(*stacks.client, "service", "remove", "crash")
    count = max(1, len(samples) // 10)
    parts = {"half": samples[len(samples) // 2:][:count], "end": samples[-count:]}
    return {"killed": kills.end(),
            **{f"{name}-{when}": statistics.median(sample[name] for sample in part)
               for when, part in parts.items() for name in samples[0]}}
