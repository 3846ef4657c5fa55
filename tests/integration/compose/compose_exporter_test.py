#!/usr/bin/env python3
"""Takes Prometheus' node exporter with `pid: host` through an update, a crash and a reboot, on default nodes
with the executors `oci` and `docker`. The operator changes only what the first refusal prints. Then come the
other keys for which SwarmKit's messages have no field.

usage: compose_exporter_test.py BUILD      exit code 77: not possible on this machine
"""
import re
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "package"))
import built  # noqa: E402
import debian  # noqa: E402
import machines  # noqa: E402
import two_nodes  # noqa: E402
from compose_life_test import Host  # noqa: E402
from machines import check, eventually, run  # noqa: E402

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
from image_archives import image_archive  # noqa: E402

PROGRAM = "/usr/bin/prometheus-node-exporter"
DEPLOY, DEPLOY_KEYS = "swarmctl stack deploy watch", "swarmctl stack deploy keys -c keys.yaml"


class SharingHost(Host):
    def start(self):
        # systemd does this on a real machine, and `rslave` needs it.
        self.type("mount --make-rshared /")
        super().start()


class Life(built.Cluster):
    def __init__(self, host):
        self.host, self.nodes, self.cut_off = host, {host.name: host}, None
        self.page, self.task = "metrics", None
        self.settings = Path(host.folder, "etc/swarmd/swarmd.yaml")
        self.installed = self.settings.read_text()

    def refusal(self, command):
        before = self.ask("service ls")
        done = self.host.finish("exec 2>&1; cd /srv; " + command)
        check(done.returncode != 0 and len(self.ask("service ls")) == len(before),
              "it is not refused: " + done.stdout)
        print(done.stdout, end="")
        return done.stdout

    def permit(self, command):
        line = re.search(r"^hint: (plugins: .*)", self.refusal(command), re.MULTILINE)[1]
        self.settings.write_text(self.installed + line + "\n")
        self.type("systemctl restart swarmd")
        eventually("the node allows it", lambda: "host-namespace" in str(self.ask("node ls")))

    def processes(self):
        return self.host.finish("pgrep -f '^%s --path.rootfs'" % PROGRAM).stdout.split()

    def expect_new_task(self):
        self.task, _ = self.running("watch_exporter", instead_of=self.task)
        metrics = two_nodes.await_text(
            "the exporter answers", lambda: two_nodes.request(self.host, 9100, "GET", "/" + self.page)[0],
            "200 .*node_processes_pids .*")
        seen = int(re.search(r"^node_processes_pids (\d+)", metrics, re.MULTILINE)[1])
        check(seen > 3, "it sees only %d processes" % seen)
        check('mountpoint="/var/lib"' in metrics, "it does not see the machine's file systems")
        check(len(self.processes()) == 1, "exporters: %s" % self.processes())

    def first_start(self):
        self.host.start()
        self.type("swarmctl init; swarmctl image load image.tar")
        self.permit(DEPLOY)
        self.type(DEPLOY)
        self.expect_new_task()

    def update(self):
        self.page = "new"
        self.type("PAGE=new " + DEPLOY)
        self.expect_new_task()

    def restart_of_swarmd(self):
        before = self.processes()
        self.type("systemctl restart swarmd")
        check(self.running("watch_exporter")[0] == self.task and self.processes() == before, "it is new")

    def crash(self):
        self.type("kill -KILL " + self.processes()[0])
        self.expect_new_task()

    def reboot(self):
        self.host.reboot()
        self.expect_new_task()

    def removal(self):
        # No PID namespace ends with the container, so its other processes must be found.
        self.type("swarmctl exec watch_exporter sh -c 'setsid sleep 4321 > /dev/null 2>&1 &'")
        self.type("swarmctl stack rm watch")
        eventually("its processes are gone",
                   lambda: not self.processes() and not self.host.finish("pgrep -fx 'sleep 4321'").stdout)

    def other_keys(self):
        self.settings.write_text(self.installed)
        self.type("systemctl restart swarmd")
        eventually("the node allows nothing", lambda: (nodes := self.ask("node ls"))
                   and "host-namespace" not in str(nodes))
        self.permit(DEPLOY_KEYS)
        check("needs the runtime missing" in self.refusal("RUNTIME=missing " + DEPLOY_KEYS), "wrong reason")
        output = self.type(DEPLOY_KEYS)
        check("arning" not in output, output)
        seen = self.type("swarmctl exec keys_limited sh -c 'hostname -f; cat /proc/sys/kernel/domainname; "
                         "nproc; grep -c /dev/shm /proc/mounts; ls /project/keys.yaml; cd /sys/fs/cgroup; "
                         "cat cpu.max cpu/cpu.cfs_quota_us cpu/cpu.cfs_period_us 2> /dev/null; true'").split()
        check(seen == ["box.shop.test", "shop.test", "1", "0", "/project/keys.yaml", "25000", "50000"],
              "it sees %s" % seen)
        script = "hostname; cd /proc/self/ns; readlink ipc uts cgroup; stat -c %d /dev/shm"
        inside, outside = self.type("swarmctl exec keys_open sh -c '%s'" % script), self.type(script)
        check(inside == outside, "the container sees\n%sand the machine\n%s" % (inside, outside))
        self.type("swarmctl stack rm keys")


def main(folder, build):
    for number, name in enumerate(("oci", "docker"), 1):
        print("== " + name)
        life = Life(SharingHost(name, "10.0.0.%d" % number, folder, build))
        if life.play(life.first_start, life.update, life.restart_of_swarmd, life.crash, life.reboot,
                     life.removal, life.other_keys):
            return 1
        life.host.end()
    return 0


def prepare(folder, _):
    shared = two_nodes.share("exporter", folder)
    root = debian.output_of("debian-root", "bookworm", "prometheus-node-exporter")
    layer = Path(folder, "layer.tar.gz")
    run("tar", "-C", root, "--numeric-owner", "--exclude=./dev/*", "--exclude=./usr/share", "-I", "gzip -1",
        "-cf", layer, ".", timeout=600)
    config = {"Env": ["PATH=/usr/sbin:/usr/bin"], "Entrypoint": [PROGRAM], "Cmd": [], "User": "nobody"}
    (shared / "image.tar").write_bytes(image_archive("node-exporter:1", config, below=[layer]))


if __name__ == "__main__":
    machines.main(main, __doc__, [1], prepare)
