#!/usr/bin/python3
"""`swarmd check` and `swarmctl init` on machines that lack something.

usage: machine_check_test.py BIN SMALLER_KERNEL
"""
import os
import signal
import socket
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path

if os.getpid() != 1:
    UNSHARE = ["unshare", "--net", "--pid", "--kill-child", "--mount-proc"]
    if subprocess.run([*UNSHARE, "true"]).returncode != 0:
        print("skipped: namespaces need root")
        sys.exit(77)
    os.execvp("unshare", [*UNSHARE, sys.executable, *sys.argv])
os.environ["PATH"] = f"{sys.argv.pop(1)}:{os.environ['PATH']}:/usr/sbin"
SMALLER_KERNEL = sys.argv.pop(1)
subprocess.run("ip link set lo up && ip address add 192.0.2.1 dev lo && mount -t tmpfs none /run",
               shell=True, check=True)


def kernel(without):
    return {**os.environ, "LD_PRELOAD": SMALLER_KERNEL, "KERNEL_WITHOUT": without}


class MachineCheck(unittest.TestCase):
    def setUp(self):
        os.chdir(tempfile.mkdtemp(dir="/run"))
        self.configure("{use: oci}")

    def configure(self, executor):
        Path("c.yaml").write_text(f"{{version: 3, node: {{state_dir: {os.getcwd()}/state}}, "
                                  f"plugins: {{executor: [{executor}]}}}}")

    def check(self, code, before=":", without="", ahead=0):
        script = f"{before}; swarmd check --config c.yaml --clock {int(time.time()) - ahead}"
        ran = subprocess.run(["unshare", "--mount", "sh", "-ec", script], env=kernel(without),
                             capture_output=True, text=True)
        self.assertEqual((ran.returncode, ran.stderr), (code, ""), ran.stdout)
        return ran.stdout

    def init(self, without):
        self.configure("{use: process, cgroup_parent: ''}")
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as ready:
            ready.bind("ready")
            ready.settimeout(30)
            node = subprocess.Popen(["swarmd", "--config", "c.yaml", "--log-level", "warn"],
                                    env={**kernel(without), "NOTIFY_SOCKET": os.path.abspath("ready")})
            self.addCleanup(node.wait)
            self.addCleanup(node.send_signal, signal.SIGQUIT)
            ready.recv(100)
        return subprocess.run("swarmctl -s /run/swarmd.sock init --advertise-addr 192.0.2.1".split(),
                              capture_output=True, text=True, check=True).stderr

    def test_warnings_pass_and_nothing_is_left(self):
        with socket.create_server(("127.0.0.1", 80)):
            said = self.check(0, "mount --bind /bin/false /bin/tar", ahead=100)
        self.assertRegex(said, r"Warning: port 80/tcp is in use by \S+ \(process 1\)")
        self.assertRegex(said, "Warning: tar .* install GNU tar")
        self.assertRegex(said, "Warning: .* s ahead of yours")
        self.assertEqual(os.listdir(), ["c.yaml"])
        self.assertEqual(subprocess.check_output(["nft", "list", "ruleset"]), b"")

    def test_all_errors_are_named_at_once(self):
        self.configure("{use: oci, runtime: absent, seccomp_profile: /absent}")
        with socket.create_server(("127.0.0.1", 4242)), socket.create_server(("127.0.0.1", 7946)):
            said = self.check(1, "umount -l /sys/fs/cgroup", "numgen fib", ahead=-1000)
        for error in ("lacks CONFIG_NFT_NUMGEN, CONFIG_NFT_FIB_IPV4, so", "4242.*listen.remote", "7946",
                      "mount -t cgroup2", "program absent", "seccomp profile", "behind yours"):
            self.assertRegex(said, "Error: .*" + error)

    def test_init_is_silent_and_the_nodes_ports_are_no_fault(self):
        self.assertEqual(self.init(""), "")
        self.assertNotIn("port", self.check(0))

    def test_optional_features_are_done_without(self):
        without = "timeout socket bridge"
        for said in self.init(without), self.check(0, without=without):
            for option in "NF_CONNTRACK_TIMEOUT", "NFT_SOCKET", "NF_TABLES_BRIDGE":
                self.assertIn("Warning: the kernel lacks CONFIG_" + option, said)
        subprocess.run("swarmctl -s /run/swarmd.sock service create --name web --publish 8080:80 --wait "
                       "--timeout 60s --label swarm.executor=process any busybox httpd -f && "
                       "curl -s --noproxy '*' --retry 30 --retry-delay 1 --retry-all-errors 127.0.0.1:8080",
                       shell=True, check=True)


unittest.main()
