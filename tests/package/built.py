"""Machines that run the programs of a build folder, and a cluster of three such managers."""
import itertools
import json
import os
import re
import shutil
import subprocess
import time

import machines
from machines import HERE, SOURCE, eventually


class Machine(machines.Machine):
    """Sees FOLDER/shared as /srv."""
    boots = itertools.count(1)

    def __init__(self, name, address, folder, build):
        self.name, self.address, self.folder = name, address, os.path.join(folder, name)
        self.words = [HERE + "/built-machine", name, self.folder, folder + "/shared", build, SOURCE]
        self.boot()

    def boot(self):
        # In shared control groups, a node would take the containers of the others for its own remains.
        group = "%s-%d" % (os.path.basename(os.path.dirname(self.folder)), next(self.boots))
        through = [HERE + "/own-groups", group] if os.path.isdir("/sys/fs/cgroup") else []
        super().__init__(self.name, self.address, through + self.words, self.folder + ".log",
                         self.folder + "/run/booted")
        self.type("ip route add default via " + machines.BRIDGE)

    def is_on(self):
        return self.process.poll() is None

    def power_on(self):
        """Undoes `end`. Of /run, only the log is left."""
        run = self.folder + "/run"
        os.rename(run + "/swarmd.log", self.folder + "/swarmd.log")
        shutil.rmtree(run)
        os.renames(self.folder + "/swarmd.log", run + "/swarmd.log")
        self.boot()
        self.type("systemctl start swarmd")

    def upgrade(self, build):
        for program in ("swarmd", "swarmctl"):
            link = os.path.join(self.folder, "programs", program)
            os.remove(link)
            os.symlink(os.path.join(build, "bin", program), link)
        self.type("systemctl restart swarmd")


class Cluster:
    """The operator works in /srv, on any machine that is on and not `cut_off`."""

    def __init__(self, folder, build):
        os.makedirs(folder + "/shared", exist_ok=True)
        self.nodes = {"m%d" % n: Machine("m%d" % n, "10.0.0.%d" % n, folder, build) for n in (1, 2, 3)}
        self.cut_off = None

    def found(self):
        for node in self.nodes.values():
            node.type("systemctl start swarmd")
        self.type("swarmctl init && swarmctl cluster update --heartbeatperiod 3s")
        token = re.search(r"Manager: (\S+)", self.type("swarmctl cluster inspect"))[1]
        for name in ("m2", "m3"):
            self.nodes[name].type("swarmctl join 10.0.0.1:4242 " + token)
        self.await_nodes()

    def manager(self):
        return next(node for node in self.nodes.values() if node.is_on() and node is not self.cut_off)

    def type(self, command):
        """Returns the output and the warnings of a command that has to succeed."""
        return self.manager().type("exec 2>&1; cd /srv; " + command)

    def ask(self, command):
        """Returns a list of swarmctl, which is empty while there is no leader."""
        return json.loads(self.manager().finish("swarmctl %s --format json" % command).stdout or "[]")

    def await_nodes(self):
        eventually("all managers are ready", lambda: len(self.nodes) == len(
            re.findall(r"READY.* REACHABLE", self.manager().finish("swarmctl node ls").stdout)))

    def await_task(self, service, what, condition):
        """Returns a task that is meant to run and meets the condition."""
        found = []

        def look():
            found.extend(task for task in self.ask("service ps " + service)
                         if task["desired_state"] in ("READY", "RUNNING") and condition(task))
            return found

        eventually("%s %s" % (service, what), look, 180, pause=0.5)
        return found[0]

    def running(self, service, instead_of=None):
        """Waits for a running task with another id. Returns its id and its machine."""
        task = self.await_task(service, "runs",
                               lambda task: task["status"]["state"] == "RUNNING" and task["id"] != instead_of)
        name, = (node["description"]["hostname"] for node in self.ask("node ls")
                 if node["id"] == task["node_id"])
        return task["id"], self.nodes[name]

    def await_waiting(self, service, volume, node):
        text = "waiting for volume %s on node %s" % (volume, node.name)
        task = self.await_task(service, "is " + text, lambda task: text in task["status"].get("err", ""))
        print("  " + task["status"]["err"])

    def play(self, *steps):
        """Returns the exit code of the test."""
        for step in steps:
            begin, name = time.monotonic(), step.__name__.replace("_", " ")
            try:
                step()
            except (RuntimeError, OSError, subprocess.SubprocessError) as error:
                print("FAILED: %s: %s" % (name, error))
                for node in self.nodes.values():
                    print("== " + node.name)
                    print(machines.output("tail", "-n", "30", node.folder + "/run/swarmd.log"))
                print(self.type("swarmctl node ls; swarmctl volume ls; swarmctl task ls --all; "
                                "for service in $(swarmctl service ls -q); do "
                                "timeout 10 swarmctl service logs --tail 10 $service; done; true"))
                return 1
            print("%5.1f s  %s" % (time.monotonic() - begin, name))
        return 0
