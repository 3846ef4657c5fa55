"""Waits for a problem, types the command that `status` gives for it, and waits for the problem to end."""
import json
import os
import re
import shlex
import subprocess
import time
from pathlib import Path

from incident_rig import IncidentRig, service
from namespace_cluster import BIN, shell, until

SERVE = "echo page > /index.html; exec httpd -f -h /"
# The file in which the packaged unit finds further flags of swarmd.
OPTIONS = Path("/etc/default/swarmd")


def site(stack, script=SERVE, port=80, deploy=None, **more):
    labels = {"swarm.domain": f"{stack}.test:{port}"}
    return {"web": service(script, deploy={"labels": labels, **(deploy or {})}, **more)}


def pinned_to(name):
    return {"placement": {"constraints": [f"node.hostname=={name}"]}}


def kind_of(key):
    """Some kinds end with a dash, after which their keys name something, such as a module or a plugin."""
    first, *_, last = key.split("/")
    return first + "/" + re.sub(r"^(logged-|executor-|plugin-|update-).*", r"\1", last)


class ProblemRig(IncidentRig):
    def make_cluster(self, size):
        shell(f"mount -t tmpfs tmpfs {OPTIONS.parent}")
        os.environ["PATH"] = f"{BIN}:{os.environ['PATH']}"
        super().make_cluster(size)
        self.load()

    def start_node(self, number, *flags):
        options = OPTIONS.read_text().partition("=")[2].split() if OPTIONS.exists() else []
        super().start_node(number, *flags, *options)

    def add_worker(self, number):
        self.add_host(number)
        token = self.ctl("node", "join-command", "worker", "--quiet").strip()
        self.ctl("join", "10.77.0.1", token, at=number)

    def restart_node(self, number, *flags):
        self.kill_node(number)
        self.start_node(number, *flags)

    def renumber(self, addresses):
        """Restarts these nodes together, each with its new address."""
        for number, address in addresses.items():
            self.kill_node(number)
            shell(f"ip='ip -n h{number}'; $ip addr flush dev eth0; $ip addr add {address}/24 dev eth0;"
                  "$ip route add default via 10.77.0.254")
        for number in addresses:
            self.start_node(number)

    def configure(self, number, plugins):
        """Restarts the node with these entries beside its executor."""
        executor = {"use": "oci", "cgroup_parent": f"{self.home.name}-{number}",
                    "runtime_dir": f"/run/oci{number}", "default": True}
        plugins = {**plugins, "executor": [executor, *plugins.get("executor", [])]}
        Path(f"n{number}.yaml").write_text(json.dumps({"version": 3, "plugins": plugins}))
        self.restart_node(number)

    def drop(self, number, match):
        subprocess.run(["ip", "netns", "exec", f"h{number}", "nft", "-f-"], text=True, check=True, input=(
            f"table inet wall {{ chain in {{ type filter hook prerouting priority -400\n"
            f"iifname eth0 {match} drop\n}}\n}}\n"))

    def drop_nothing(self, number):
        shell(f"ip netns exec h{number} nft delete table inet wall")

    def problems(self):
        """Returns None if `status` cannot tell."""
        return json.loads(self.attempt("status", "--format", "json").stdout or "null")

    def find(self, problems, kind, text):
        return next((each for each in problems or []
                     if kind_of(each["key"]) == kind and re.search(text, each["text"], re.DOTALL)), None)

    def await_problem(self, kind, text, limit=150):
        begin = time.monotonic()
        try:
            problem = until(lambda: self.find(self.problems(), kind, text), limit)
        finally:
            print(f"== {kind}, after {time.monotonic() - begin:.0f} s")
            print(self.attempt("status").stdout.decode(), flush=True)
        return problem

    def type_on(self, number, command):
        """These machines have no systemd, so the rig does what its commands would do."""
        if command in ("systemctl restart swarmd", "systemctl kill --kill-who=main --signal=KILL swarmd"):
            if self.nodes[number].poll() is None:
                self.kill_node(number)
            self.start_node(number)
            return ""
        if command.startswith("journalctl --unit swarmd "):
            return Path(f"n{number}.log").read_text()
        done = subprocess.run(["nsenter", f"--net=/run/netns/h{number}", "sh", "-c", command], text=True,
                              env={**os.environ, "SWARM_SOCKET": f"/run/n{number}.sock"}, timeout=180,
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        print("$", command, "\n" + done.stdout, flush=True)
        return done.stdout

    def cure(self, kind, text, shows="", before=None, fix=None, limit=150):
        """`shows` must be in the command's output. If the command only explains the problem, `fix` then
        ends it. `before` is what the problem's text asks for first. Returns the problem."""
        problem = self.await_problem(kind, text, limit)
        command, _, comment = problem["command"].partition("   # ")
        self.assertTrue(shlex.split(command), "the problem has no command")
        there = re.fullmatch(r"on n(\d)", comment)
        if before:
            before()
        output = "".join(self.type_on(int(there[1]) if there else self.manager, each)
                         for each in command.split("; "))
        self.assertRegex(output + ".", shows or ".")
        if not shows:
            self.assertNotIn("Error:", output)
        if fix:
            fix()
        try:
            until(lambda: (now := self.problems()) is not None and not self.find(now, kind, text))
        except AssertionError:
            self.fail("the problem has not ended:\n" + self.attempt("status").stdout.decode())
        return problem

    def await_no_problems(self):
        try:
            until(lambda: self.attempt("status").stdout.startswith(b"No problems."))
        except AssertionError:
            self.fail(self.attempt("status").stdout.decode())

    def visit(self, number, url):
        """Returns the status code."""
        return subprocess.run(["curl", "-skm3", "--noproxy", "*", "--connect-to", f"::10.77.0.{number}:",
                               "-o", "/dev/null", "-w", "%{http_code}", url],
                              capture_output=True, text=True).stdout
