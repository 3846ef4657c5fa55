#!/usr/bin/python3
"""The problems of networks, nodes and managers. problem_kinds_test.py sees that no kind is left out."""
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import time
from pathlib import Path

from incident_rig import service
from namespace_cluster import BIN, main, shell, until
from problem_rig import OPTIONS, SERVE, ProblemRig, pinned_to, site

HEALTH = "http://any/.well-known/swarm/health"


class NetworkTest(ProblemRig):
    def close_the_tunnel(self):
        self.drop(2, "udp dport 4789")
        self.assertEqual(self.visit(2, "https://shop.test"), "000")
        self.await_problem("service/unreachable", "n2 gets no answer from its task on n1 at TCP port 8080")
        self.assertIn("shop_web fails for the visitors", self.as_team("team", "status").stdout)
        until(lambda: self.visit(2, HEALTH) == "503")
        self.assertEqual(self.visit(1, HEALTH), "200")
        until(lambda: self.visit(2, "https://shop.test") and "could not reach tasks on other nodes" in
              self.ctl("gateway", "logs", "--failed"))
        self.cure("node/network", "n2 cannot reach n1: UDP port 4789", "4789",
                  fix=lambda: self.drop_nothing(2))
        until(lambda: self.visit(2, HEALTH) == "200")

    def close_gossip(self):
        for number in 1, 2:
            self.drop(number, "meta l4proto { tcp, udp } th dport 7946")
        self.cure("node/network", "n2 has no contact with n1", "7946",
                  fix=lambda: (self.drop_nothing(1), self.drop_nothing(2)))

    def take_a_port(self):
        holder = self.start(2, "holder", "busybox", "httpd", "-f", "-p", "9090")
        self.deploy("taken", {"web": service(SERVE, ports=["9090:80"], deploy=pinned_to("n1"))}, "--wait")
        self.cure("service/unreachable", "n2 cannot open TCP port 9090", "busybox", fix=holder.kill)
        until(lambda: self.visit(2, "http://any:9090") == "200")

    def stop_listening(self):
        # A node reports only a port that it has seen open, and it does not tell when it has seen that.
        script = "httpd -f -h / & sleep 12; kill $!; echo gave up; exec sleep 9999"
        self.deploy("taken", {"web": service(script, ports=["9090:80"], deploy=pinned_to("n1"))}, "--wait")
        self.cure("service/unreachable", "task on n1 no longer accepts connections at TCP port 9090",
                  "gave up", fix=lambda: self.ctl("stack", "rm", "taken"))

    def test(self):
        self.make_cluster(1)
        self.add_worker(2)
        self.deploy("shop", site("shop", ports=["8080:80"], deploy=pinned_to("n1")), "--wait")
        self.grant("team", "shop")
        self.await_no_problems()
        for step in self.close_the_tunnel, self.close_gossip, self.take_a_port, self.stop_listening:
            step()
            self.await_no_problems()


class TrafficTest(ProblemRig):
    def test(self):
        self.make_cluster(1)
        self.add_host(2)
        shell("ip -n h2 addr add 203.0.113.2/32 dev eth0; ip -n h1 route add 203.0.113.2 dev eth0")
        join = "join", "10.77.0.1", self.ctl("node", "join-command", "worker", "--quiet").strip()
        note = self.attempt(*join, at=2).stderr.decode()
        self.assertIn("uses its private address 10.77.0.2", note)
        self.await_no_problems()
        self.ctl(*re.search(r"`swarmctl (leave.*?)`", note)[1].split(), at=2)
        self.ctl("node", "remove", "--force", "n2")
        self.ctl(*join, *re.search(r"`(--data-path-addr .*?)`", note)[1].split(), at=2)
        problem = self.await_problem("cluster/unencrypted", "public addresses of n2")
        accept = re.search(r"To accept that, run `(.*?)`", problem["text"])[1]
        # The command prints the cluster's ID, or says that this kernel has no ESP.
        self.cure("cluster/unencrypted", "is not encrypted", r"^\w{25}\n|the kernel lacks",
                  fix=lambda: self.type_on(1, accept))
        self.await_no_problems()
        self.restart_node(2, "--hostname", "n1")
        self.cure("node/same-name", "n1 shares its name", "n1 10.77.0.2", fix=lambda: self.restart_node(2))


class WorkerTest(ProblemRig):
    def stop_swarmd(self):
        self.kill_node(2)
        self.await_problem("node/down", "Its machine answers")
        self.await_problem("service/unwatched", "shop_web")
        self.assertNotRegex(self.attempt("status").stdout.decode(), "OUTAGE|forget|import")
        self.assertEqual([self.visit(2, url) for url in ("https://shop.test", HEALTH)], ["200", "200"])
        self.cure("service/unwatched", "probably still serves")

    def cut_the_power(self):
        self.cut_power(2)
        self.assertEqual(self.await_problem("service/fails", "shop_data")["severity"], "outage")
        self.assertNotRegex(self.attempt("status").stdout.decode(), "forget|import|restore VOLUME")
        self.cure("node/down", "n2 is down", before=lambda: shell("ip link set v2 up"))

    def miss_a_new_leader(self):
        self.kill_node(2)
        self.restart_node(1)
        self.cure("node/silent", "n2")

    def move_the_manager(self):
        self.renumber({1: "10.77.0.11"})
        self.cure("node/down", "address has changed", "now uses the manager at 10.77.0.11")

    def clone(self):
        self.add_host(5)
        self.kill_node(5)
        shell("rm -r n5; mkdir -m 700 n5; cp -a n2/certificates n2/state.json n5")
        self.start_node(5)
        self.cure("node/cloned", "n2", "10.77.0.5", fix=lambda: self.kill_node(5))

    def test(self):
        self.make_cluster(1)
        self.add_worker(2)
        self.ctl("volume", "create", "shop_data", "--node", "n2")
        self.deploy("shop", site("shop", volumes=["data:/data"]), "--wait")
        for step in self.stop_swarmd, self.cut_the_power, self.miss_a_new_leader, self.move_the_manager:
            self.await_no_problems()
            step()
        self.await_no_problems()
        self.clone()


class AddressesTest(ProblemRig):
    def drop_large_packets(self):
        for number in 1, 2, 3:
            shell(f"ip -n h{number} link set eth0 gso_max_segs 1")
            self.drop(number, "meta length gt 1300")
        self.ctl("config", "create", "large", "-", data=os.urandom(100_000))
        for number in 1, 2, 3:
            self.assertIn("large", self.ctl("config", "ls", at=number))
            self.drop_nothing(number)

    def move_the_managers_while_the_worker_is_off(self):
        self.cut_power(4)
        for number in 1, 2, 3:
            self.renumber({number: f"10.77.0.1{number}"})
            until(lambda: all(f"10.77.0.1{number}:" in Path(f"n{each}/state.json").read_text()
                              for each in (1, 2, 3)))
        self.restore_power(4)
        until(lambda: "10.77.0.13:" in Path("n4/state.json").read_text())

    def move_all_managers_at_once(self):
        self.renumber({number: f"10.77.0.2{number}" for number in (1, 2, 3)})
        until(lambda: "run `swarmctl join ADDRESS`" in Path("n4.log").read_text())
        self.cure("cluster/missing", "n1 has changed from 10.77.0.11:4242 to 10.77.0.21:4242", "level=",
                  fix=lambda: self.renumber({number: f"10.77.0.1{number}" for number in (1, 2, 3)}))

    def test(self):
        self.make_cluster(4)
        for step in (self.drop_large_packets, self.move_the_managers_while_the_worker_is_off,
                     self.move_all_managers_at_once):
            self.await_no_problems()
            step()
        self.await_no_problems()


class ManagersTest(ProblemRig):
    def timed_status(self):
        begin = time.monotonic()
        done = self.attempt("status")
        print(f"after {time.monotonic() - begin:.1f} s:", done.stdout.decode(), done.stderr.decode())
        return done

    def close_a_port(self):
        self.drop(3, "tcp dport 4242")
        self.cure("node/unreachable", "n3 .*10.77.0.3:4242", "UNREACHABLE", fix=lambda: self.drop_nothing(3))

    def freeze_the_manager(self):
        self.nodes[1].send_signal(signal.SIGSTOP)
        self.assertIn(b"nothing was checked", self.timed_status().stderr)
        self.manager = 2
        until(lambda: b"n1" in self.timed_status().stdout)
        self.nodes[1].send_signal(signal.SIGCONT)
        self.manager = 1

    def lose_the_majority(self):
        self.kill_node(2)
        self.kill_node(3)
        problem = self.cure("cluster/missing", r"n1 cannot reach n\d \(.*, n\d ")
        self.assertLess(len(problem["text"].splitlines()), 6)
        self.cure("node/down", "n[23] is down")

    def change_the_plugins(self):
        self.configure(3, {"components": [{"use": "defaults"}, {"use": "admission-policy"}]})
        self.cure("cluster/differ", "admission-policy.*n3", "n3", fix=lambda: self.configure(3, {}))
        complete = Path("n3.yaml").read_text()
        self.configure(3, {"components": [{"use": "orchestrator"}]})
        self.cure("node/no-local-volumes", "n3", before=lambda: Path("n3.yaml").write_text(complete))

    def lose_a_manager(self):
        self.cut_power(3)
        for command in re.findall("`(swarmctl .*?)`", self.await_problem("node/down", "n3")["text"]):
            self.assertNotIn("Error", self.type_on(1, command))

    def test(self):
        self.make_cluster(3)
        for step in (self.close_a_port, self.freeze_the_manager, self.lose_the_majority,
                     self.change_the_plugins, self.lose_a_manager):
            self.await_no_problems()
            step()
        self.await_no_problems()


class EngineTest(ProblemRig):
    def engine_leads(self) -> bool:
        """A manager hands over when it stops, and does not take the leadership back in safe mode."""
        self.nodes[1].terminate()
        self.nodes[1].wait()
        self.start_node(1)
        nodes = json.loads(until(lambda: self.attempt("node", "ls", "--format", "json").stdout))
        return any(node["manager_status"].get("leader") and node["description"]["hostname"] != "n1"
                   for node in nodes)

    def test(self) -> None:
        self.make_cluster(1)
        self.add_host(2)
        self.kill_node(2)
        self.start(2, "engine", "dockerd", "-H", "unix:///run/engine.sock", "--data-root",
                   self.home / "engine", "--iptables=false", "--bridge=none",
                   "--cgroup-parent", f"/{self.home.name}-2")
        docker = ["docker", "-H", "unix:///run/engine.sock"]
        until(lambda: subprocess.run([*docker, "version"], capture_output=True).returncode == 0)
        token = self.ctl("node", "join-command", "manager", "--quiet").strip()
        subprocess.run([*docker, "swarm", "join", "--token", token, "10.77.0.1:4242"], check=True)
        until(lambda: self.attempt("node", "ls").stdout.count(b" REACHABLE") == 2)

        OPTIONS.write_text("SWARMD_OPTIONS=--safe-mode\n")
        until(self.engine_leads)
        self.cure("cluster/docker-engine", "is a Docker Engine", before=OPTIONS.unlink)


class MachineTest(ProblemRig):
    def use_safe_mode(self):
        OPTIONS.write_text("SWARMD_OPTIONS=--safe-mode\n")
        self.restart_node(1)
        self.cure("cluster/safe-mode", "n1")

    def fill_the_disk(self):
        filler = Path("n1/executor-oci/filler")
        shell(f"fallocate -l {shutil.disk_usage(filler.parent).free - (4 << 20)} {filler}")
        self.cure("node/low-disk-space", "n1", fix=filler.unlink)
        shell(f"fallocate -l {shutil.disk_usage(filler.parent).free} {filler}")
        self.cure("node/disk-full", "n1", fix=filler.unlink)
        filler.mkdir()
        for number in range(os.statvfs(filler).f_ffree - 120):
            (filler / str(number)).touch()
        self.cure("node/low-inodes", "n1", fix=lambda: shutil.rmtree(filler))

    def delay_the_disk(self):
        delay = Path("sync-delay")
        self.ctl("config", "create", "first", "-", data=b"x")
        for milliseconds in 1500, 40000:
            delay.write_text(str(milliseconds))
            writes = subprocess.Popen(["sh", "-c", f"for n in 1 2 3 4 5 6 7 8; do echo x | swarmctl -s "
                                       f"/run/n1.sock config create c{milliseconds}-$n -; done"])
            if milliseconds == 1500:
                self.cure("node/disk-slow", "n1", "disk-slow", fix=delay.unlink)
            else:
                self.cure("node/disk-stalled", "n1", "disk-stalled", fix=delay.unlink)
            writes.wait()

    def use_up_the_memory(self):
        Path("meminfo").write_text("MemTotal: 2000000 kB\nMemFree: 20000 kB\nMemAvailable: 50000 kB\n")
        shell("mount --bind meminfo /proc/meminfo")
        self.await_problem("node/low-memory", "uses the most memory", 150)
        self.cure("node/low-memory", "only 48 of 1953 MiB", "shop_web",
                  fix=lambda: shell("umount -l /proc/meminfo"))

    def stop_a_helper(self):
        shell("pkill -STOP swarm-container")
        self.cure("node/helper-hung", "n1", "helper-hung")

    def take_ports(self):
        holder = self.start(1, "holder", "busybox", "httpd", "-f", "-p", "9323")
        self.restart_node(1, "--listen-metrics", "0.0.0.0:9323")
        self.cure("node/logged-", "endpoints are not served", "9323", fix=holder.kill)

    def lack_an_engine(self):
        self.configure(1, {"executor": [{"use": "docker", "engine": "unix:///run/none.sock"}]})
        self.cure("node/executor-", "none.sock", "none.sock", fix=lambda: self.configure(1, {}))

    def load_a_faulty_plugin(self):
        Path("spoil").touch()
        self.configure(1, {"path": [str(BIN.parent / "tests")],
                           "components": [{"use": "defaults"}, {"use": "faulty"}]})
        self.cure("record/unreadable", "faulty-note")
        Path("hang").touch()
        self.await_problem("plugin/hung", "faulty")
        self.assertIn(b"Not checked: whatever the plugin faulty", self.attempt("status").stdout)

        def unblock():
            self.cure("node/plugin-", "faulty is blocked", "faulty", fix=Path("hang").unlink)
        self.cure("plugin/hung", "faulty", "faulty", fix=unblock)

    def test(self):
        shell("mkdir -p -m 700 n1 n1/executor-oci;"
              "mount -t tmpfs -o size=128m,nr_inodes=4000 tmpfs n1/executor-oci")
        os.environ.update(LD_PRELOAD=str(BIN.parent / "tests/libslow_sync.so"),
                          SWARM_TEST_SYNC_DELAY=str(Path("sync-delay").resolve()))
        self.make_cluster(1)
        self.deploy("shop", site("shop"), "--wait")
        for step in (self.use_safe_mode, self.fill_the_disk, self.use_up_the_memory, self.stop_a_helper,
                     self.take_ports, self.lack_an_engine, self.load_a_faulty_plugin, self.delay_the_disk):
            self.await_no_problems()
            step()
        self.await_no_problems()


if __name__ == "__main__":
    main("crun", "haproxy", "busybox", "curl", "nft", "ss", *["dockerd"] * ("EngineTest" in sys.argv))
