#!/usr/bin/python3
"""Backups as they are used from day to day, with a folder as the repository."""
import io
import os
import subprocess
import tarfile
from pathlib import Path

from backup_rig import BALANCED, LEDGER, BackupRig, ledger, processes, service
from namespace_cluster import kill, main, shell, until


def file_in(archive, name):
    return tarfile.open(fileobj=io.BytesIO(archive)).extractfile(f"./{name}").read()


class DayTest(BackupRig):
    def save_and_verify(self):
        self.assertIn("backup enable", self.ctl("backup", "run", code=255))
        self.assertIn("outside of the cluster", self.ctl("backup", "enable", self.home / "store/repo",
                                                         "--schedule", "0 0 29 2 *"))
        self.inside("echo first > /a/row")
        saved = self.ctl("backup", "run")
        for text in "shop_a", "shop_b", "paused for", "box:1", "the cluster's state":
            self.assertIn(text, saved)
        self.assertEqual(self.coverage()["shop_cache"]["not_covered"], "it is disposable")
        self.assertIn("backed_up_at", self.volumes()["shop_a"])
        self.assertIn("the check of shop_ledger has passed", self.ctl("backup", "verify", "shop_a"))
        a, b = (subprocess.check_output(self.restic("dump", "--tag", tag, "latest", "/data/log"))
                for tag in ('name: "shop_a"', 'name: "shop_b"'))
        self.assertIn(len(a) - len(b), (0, 1))
        self.assertEqual(self.ctl("backup", "export", "shop_a", "-", "--path", "/row"), "first\n")
        self.assertRegex(self.ctl("backup", "key", "-"), r"^\S{20,}\n$")

    def export_and_move(self):
        self.inside("echo second > /a/row")
        exported = self.attempt("volume", "export", "shop_a", "-")
        self.assertEqual(file_in(exported.stdout, "row"), b"second\n")
        other = "n2" if self.volumes()["shop_a"]["hostname"] == "n1" else "n1"
        moved = self.attempt("volume", "move", "shop_a", other)
        self.assertEqual(moved.returncode, 0, moved.stderr)
        self.assertNotRegex((exported.stderr + moved.stderr).decode(), "No snapshot|once more")

    def restore_as_deployers(self):
        def flags(team):
            self.ctl("access", "grant", team, "--role", "deployer", "--stack", team, "--out", team)
            return "-s", "tcp://10.77.0.2:4242", "--credentials", team
        shop, blog = flags("shop"), flags("blog")
        self.assertNotRegex(self.ctl("backup", "ls", *blog), "shop|repo")
        for words in ("restore shop_a --stack shop", "export shop_a x --stack blog", "disable"):
            self.ctl("backup", *words.split(), *blog, code=255)
        self.assertIn("blog_a", self.ctl("backup", "restore", "shop_a", "--as", "blog_a", *shop, code=255))
        self.ctl("backup", "restore", "--stack", "shop", *shop)
        self.assertEqual(self.inside("cat /a/row"), "first")
        self.assertEqual((self.folder_of("shop_a.replaced-1") / "row").read_text(), "second\n")

    def test(self):
        self.make_cluster(2)
        check = f"{BALANCED} && grep first /a/row && [ $(ls /sys/class/net | grep -c eth) = 0 ]"
        self.deploy({"ledger": ledger(**{"swarm.backup.check": check}),
                     "cache": service("sleep 9999", ["cache:/c"], {"swarm.volumes": "disposable"})})
        self.save_and_verify()
        self.export_and_move()
        self.restore_as_deployers()
        self.expect_no_credentials()
        until(lambda: not list(self.home.glob("n?/executor-oci/volumes/*swarm-*")))


class NightTest(BackupRig):
    def start_node(self, number, *flags):
        super().start_node(number, "--listen-metrics", f"10.77.0.{number}:9323", *flags)

    def label(self, text):
        self.ctl("service", "update", "shop_ledger", "--label-add", text)

    def follow_schedule(self):
        self.label("swarm.backup.schedule=* * * * *")
        until(lambda: "good_at" in self.coverage()["shop_b"].get("status", {}).get("verified", {}), 240)
        self.assertNotIn("saved", self.coverage()["shop_c"].get("status", {}))
        # The label was a release, so the volume's first backup has also saved the state.
        self.assertIn("good_at", self.coverage()["(cluster)"]["status"]["saved"])
        metrics = ["curl", "-s", f"10.77.0.{self.leader()}:9323/metrics"]
        until(lambda: b'volume="shop_a"} 1' in subprocess.check_output(metrics))
        os.rename("store", "away")
        until(lambda: "has no recent backup" in self.attempt("problem", "ls").stdout.decode(), 240)
        os.rename("away", "store")
        self.label("swarm.backup.schedule=0 0 29 2 *")

    def keep_full_backups(self):
        self.inside("echo full > /c/row", "shop_files")
        self.ctl("backup", "run", "shop_c")
        full = self.listed("backup", "ls", "shop_c")[0]
        self.inside("rm /c/row", "shop_files")
        for _ in range(2):
            self.ctl("backup", "run")
        self.assertEqual(len(self.listed("backup", "ls", "shop_c")), 2)
        self.ctl("backup", "restore", "shop_c", "--at", full["time"], "--as", "shop_old")
        self.assertEqual((self.folder_of("shop_old") / "row").read_text(), "full\n")
        # A minute lasts until its end, also without its day.
        newest = max(backup["time"] for backup in self.listed("backup", "ls", "shop_c"))
        self.ctl("backup", "restore", "shop_c", "--at", newest[11:16], "--as", "shop_new")
        self.assertFalse((self.folder_of("shop_new") / "row").exists())

    def fail_a_check(self):
        self.label("swarm.backup.check=echo wrong sum >&2; false")
        self.label("swarm.backup.check-timeout=15s")
        self.assertIn("wrong sum", self.ctl("backup", "verify", "shop_a", code=255))
        until(lambda: "failed its verification" in self.attempt("problem", "ls").stdout.decode())

    def lose_the_node(self):
        self.cut_power(4)
        until(lambda: "gone for good" in " ".join(self.ctl("service", "ps", "shop_ledger").split()))
        for name in "shop_a", "shop_b":
            self.ctl("backup", "restore", name)
        self.assertEqual(self.inside("cat /a/row"), "kept")

    def dump(self):
        self.label("swarm.backup.dump=true")
        self.label("swarm.backup.dump-path=/a")
        for command, error in ("echo part; false | cat", "with code 1"), ("true", "wrote nothing"):
            self.label(f"swarm.backup.dump={command}")
            self.assertIn(error, self.ctl("backup", "run", "shop_a", code=255))
        self.label("swarm.backup.dump=cat /a/row")
        self.ctl("backup", "run", "--stack", "shop")
        self.assertNotIn("DUMP", [one["kind"] for one in self.listed("backup", "ls", "shop_b")])
        self.assertEqual(self.ctl("backup", "export", "shop_a", "-"), "kept\n")
        self.assertIn("backup export", self.ctl("backup", "restore", "shop_a", code=255))

    def test(self):
        self.make_cluster(4)
        until(lambda: self.attempt("volume", "create", "shop_a", "--node", "n4").returncode == 0)
        self.deploy({"ledger": ledger(),
                     "files": service("sleep 9999", ["c:/c"], {"swarm.backup.keep": "last=1"}, node=1)})
        self.inside("echo kept > /a/row")
        self.ctl("backup", "enable", self.home / "store/repo", "--schedule", "0 0 29 2 *")
        self.follow_schedule()
        self.keep_full_backups()
        self.fail_a_check()
        self.lose_the_node()
        self.dump()


class ExecutorsTest(BackupRig):
    """Under each executor, a pause that lasts until its deadline costs no task."""

    def executor_of(self, number):
        return {1: super().executor_of(1), 2: f"use: process, cgroup_parent: {self.home.name}-2",
                3: "use: docker, engine: 'unix:///run/engine.sock'"}[number]

    def start_node(self, number, *flags):
        if number == 3:
            self.start(3, "engine", "dockerd", "-H", "unix:///run/engine.sock", "--data-root",
                       self.home / "engine", "--cgroup-parent", f"/{self.home.name}-3", "--bridge", "none")
            until(lambda: os.path.exists("/run/engine.sock"))
        super().start_node(number, *flags)

    def try_executor(self, number, executor):
        name = f"{executor}_ledger"
        labels = {"swarm.executor": executor, "swarm.backup.max-pause": "12s"}
        one = service(f"exec busybox sh -c '{LEDGER}'".replace(" /", " /mnt/"), ["a:/mnt/a", "b:/mnt/b"],
                      labels, number, healthcheck={"test": "[ ! -e /mnt/a/ill ]", "interval": "1s",
                                                   "timeout": "4s", "retries": 2})
        self.deploy({"ledger": one}, executor)
        tasks = self.ctl("service", "ps", "-q", name)
        self.assertIn("paused for", self.ctl("backup", "run", "--stack", executor))
        # The copy reads this file again during the pause, which makes that long enough to be seen.
        large = self.folder_of(f"{executor}_a") / "large"
        large.write_bytes(bytes(400 << 20))
        client = subprocess.Popen(self.words("backup", "run", "--stack", executor, at=1))
        while not self.frozen():
            self.assertIsNone(client.poll())
            large.touch()
        owner = min(processes("swarm-volume\0snapshot\0"))
        shell(f"kill -STOP {owner}")
        until(lambda: not self.frozen())
        kill([client.pid, owner])
        log = large.with_name("log")
        size = log.stat().st_size
        until(lambda: log.stat().st_size > size + 100)
        self.assertEqual(self.ctl("service", "ps", "-q", name), tasks)
        large.rename(large.with_name("ill"))
        until(lambda: self.ctl("service", "ps", "-q", name) != tasks)
        self.ctl("backup", "restore", "--stack", executor)
        self.inside("[ ! -e /mnt/a/ill ]", name)
        self.ctl("stack", "rm", executor)

    def test(self):
        self.make_cluster(3)
        shell("mount -t tmpfs tmpfs /mnt; mkdir /mnt/a /mnt/b")
        self.ctl("backup", "enable", Path("repo").resolve(), "--schedule", "0 0 29 2 *")
        for number, executor in enumerate(("oci", "process", "docker"), 1):
            self.try_executor(number, executor)


if __name__ == "__main__":
    main("restic", "crun")
