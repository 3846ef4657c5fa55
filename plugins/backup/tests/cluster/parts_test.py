#!/usr/bin/python3
"""Backups cost what has changed, and people get back the part that they need."""
import contextlib
import os
import re
import sqlite3
import subprocess
from pathlib import Path

from backup_rig import BackupRig, processes, service
from namespace_cluster import main, shell, until

ODD_FILES = r"""mkdir -p deep/er empty; echo text > deep/er/file; ln deep/er/file link
    ln -s ../nowhere dangling; : > nothing; mkfifo pipe; echo x > "$(printf 'line\nand \377')"
    chown -h 12:34 dangling link; chmod 4750 link; touch -d 2001-02-03 nothing
    truncate -s 30M hole; echo end >> hole; head -c 5000000 /dev/urandom > large"""


def describe(folder):
    """All that a backup keeps, except for the zeros of the hole."""
    script = ("find . -printf '%p %y %m %U:%G %T@ %l\\n' -type f -printf '%s %n\\n' | sort; "
              "tail -c 4 hole; cat large deep/er/file line* | cksum; du -k hole")
    return subprocess.check_output(script, shell=True, cwd=folder), os.getxattr(folder / "link", "user.a=b")


def is_living_restic(stat):
    """A process that has been killed may still wait for FUSE, and then has no command line."""
    with contextlib.suppress(OSError):
        return "(restic)" in stat.read_text() and len(list(stat.parent.glob("task/*"))) > 1


class Rig(BackupRig):
    def start_cluster(self, size=1):
        self.make_cluster(size)
        self.ctl("backup", "enable", self.home / "store/repo", "--schedule", "0 0 29 2 *")

    def ids(self, name):
        return [one["id"] for one in self.listed("backup", "ls", name)]

    def problems(self):
        return " ".join(self.attempt("problem", "ls").stdout.decode().split())


class FilesTest(Rig):
    def keep_odd_files(self):
        folder = self.folder_of("shop_a")
        shell(f"cd {folder}; {ODD_FILES}")
        os.setxattr(folder / "link", "user.a=b", b"\0\xff")
        self.ctl("backup", "run")
        self.ctl("backup", "restore", "shop_a", "--as", "shop_same")
        self.assertEqual(describe(self.folder_of("shop_same")), describe(folder))
        self.ctl("volume", "rm", "shop_same")
        shell(f"rm {folder}/hole; mkdir alone")
        self.ctl("backup", "run", "shop_a")
        subprocess.check_call(self.restic("restore", "latest", "--tag", 'name: "shop_a"', "-t", "alone"))
        self.assertEqual(Path("alone/data/large").read_bytes(), (folder / "large").read_bytes())

    def send_only_changes(self):
        # The same size and time, so only the ctime tells of the change.
        self.inside("touch -r /a/link /a/time; echo TEXT > /a/link; touch -r /a/time /a/link")
        saved = self.ctl("backup", "run", "shop_a")
        self.assertNotRegex(saved, "MiB (added|sent|staged)")
        self.assertEqual(self.ctl("backup", "export", "shop_a", "-", "--path", "/deep/er/file"), "TEXT\n")

    def rename_a_tree(self):
        self.inside("for n in $(seq 300); do mkdir -p /a/old/$n; echo $n > /a/old/$n/file; done")
        # The files' times are settled once a backup begins two seconds after them.
        until(lambda: "staged" not in self.ctl("backup", "run", "shop_a"))
        self.inside("mv /a/old /a/new")
        self.ctl("backup", "run", "shop_a")
        self.assertEqual(self.ctl("backup", "export", "shop_a", "-", "--path", "new/77/file"), "77\n")

    def restore_parts(self):
        first = self.ids("shop_a")[0]
        self.inside("rm -r /a/deep; echo new > /a/newer; echo ruined > /a/large")
        tasks = self.ctl("service", "ps", "-q", "shop_ledger")
        for path, error in ("absent", "has no absent"), ("../b", "within the volume"):
            self.assertIn(error, self.ctl("backup", "restore", "shop_a", "--path", path, code=255))
        self.assertEqual(self.ctl("service", "ps", "-q", "shop_ledger"), tasks)
        self.ctl("backup", "restore", "--id", first, "--path", "deep/er/file")
        self.ctl("backup", "restore", "shop_a", "--path", "large")
        self.assertEqual(self.inside("cat /a/deep/er/file /a/newer; wc -c < /a/large"), "text\nnew\n5000000")
        undo = "volume", "copy", "shop_a.replaced-part-1", "shop_a", "--replace", "--stop"
        self.assertIn("only one path", self.ctl(*undo, code=255))

    def refuse_half_a_database(self):
        with contextlib.closing(sqlite3.connect(self.folder_of("shop_a") / "app.db")) as database:
            database.executescript("pragma journal_mode=wal; create table orders(item)")
            self.ctl("backup", "run", "shop_a")
        self.assertIn("app.db-wal", self.ctl("backup", "restore", "shop_a", "--path", "app.db", code=255))
        exported = self.attempt("backup", "export", "shop_a", "-", "--path", "app.db")
        self.assertIn(b"app.db-wal", exported.stderr)

    def refuse_a_part_of_a_servers_folder(self):
        self.inside("mkdir -p /a/pg/base; echo 15 > /a/pg/PG_VERSION; echo saved > /a/pg/base/table")
        self.ctl("backup", "run", "shop_a")
        self.inside("echo newer > /a/pg/base/table")
        tasks = self.ctl("service", "ps", "-q", "shop_ledger")
        restore = "backup", "restore", "shop_a", "--path"
        for path in "pg/base", "pg/base/table", "pg/PG_VERSION":
            self.assertIn("would corrupt the database", self.ctl(*restore, path, code=255))
        self.assertEqual(self.ctl("service", "ps", "-q", "shop_ledger"), tasks)
        self.assertEqual(self.inside("cat /a/pg/base/table"), "newer")
        self.assertEqual(self.ctl("backup", "export", "shop_a", "-", "--path", "pg/base/table"), "saved\n")
        self.ctl(*restore, "pg")
        self.assertEqual(self.inside("cat /a/pg/base/table; rm -r /a/pg"), "saved")

    def lose_the_node_meanwhile(self):
        self.inside("head -c 200000000 /dev/urandom > /a/huge")
        client = subprocess.Popen(self.words("backup", "run", "shop_a", at=1), stderr=subprocess.PIPE)
        until(lambda: processes("--parent="))
        while not processes("swarm-volume\0read\0") and client.poll() is None:
            pass
        self.kill_node(2)
        client.communicate()
        until(lambda: not [file for file in Path("/proc").glob("[0-9]*/stat") if is_living_restic(file)])
        self.start_node(2)
        self.inside("rm /a/huge")

    def follow_a_rename(self):
        self.ctl("volume", "copy", "shop_a", "shop_b", "--stop")
        self.deploy({"ledger": service("sleep 9999", ["b:/a"])})
        self.assertEqual(self.ids("shop_b"), self.ids("shop_a"))
        self.assertIn("shop_b as shop_a was", self.ctl("backup", "restore", "shop_b"))
        self.assertEqual(self.inside("cat /a/deep/er/file"), "text")

    def notice_emptiness(self):
        self.ctl("backup", "run", "shop_b")
        full = self.ids("shop_b")[-1]
        self.inside("rm -r /a/*")
        self.ctl("backup", "run", "shop_b")
        until(lambda: "has become empty" in self.problems())
        self.assertIn(f"--id {full}".encode(), self.attempt("backup", "restore", "shop_b").stderr)
        self.ctl("backup", "restore", "shop_b", "--id", full)
        until(lambda: "has become empty" not in self.problems())

    def test(self):
        self.start_cluster(2)
        self.deploy({"ledger": service("sleep 9999", ["a:/a"], node=2)})
        self.keep_odd_files()
        self.send_only_changes()
        self.restore_parts()
        self.refuse_half_a_database()
        self.refuse_a_part_of_a_servers_folder()
        self.rename_a_tree()
        self.lose_the_node_meanwhile()
        self.follow_a_rename()
        self.notice_emptiness()


class StackTest(Rig):
    def restore_folder_with_mounts(self):
        self.inside("echo good | tee /d/row /d/up/row /d/disk/row", "site_app")
        self.ctl("backup", "run")
        self.inside("echo better > /up/row", "site_worker")
        self.ctl("backup", "run", self.home / "data/up")
        self.inside("echo bad | tee /d/row /d/up/row /d/disk/row /d/disk/more", "site_app")
        self.ctl("backup", "restore", "--stack", "site")
        self.assertEqual(self.inside("cat /d/row /d/disk/*", "site_app"), "good\ngood")
        self.inside("echo later >> /up/row", "site_worker")
        self.assertEqual(Path("data/up/row").read_text(), "better\nlater\n")

    def restore_removed_stack(self):
        self.inside("echo kept > /a/row")
        self.ctl("backup", "run")
        restore = "backup", "restore", "--stack", "shop", "--services"
        self.assertIn("exists", self.ctl(*restore, code=255))
        self.ctl("stack", "rm", "shop")
        until(lambda: self.attempt("volume", "rm", "shop_a").returncode == 0)
        self.load_image("2")
        self.ctl(*restore)
        self.ctl("stack", "watch", "shop")
        self.assertEqual(self.inside("cat /a/row /run/secrets/word; echo $CONTENT"), "kept\nsesame\n1")
        # A volume that still exists has newer data than its backup.
        self.inside("echo newer > /a/row")
        self.ctl("stack", "rm", "shop")
        self.assertIn("still exists", self.ctl(*restore))
        self.assertEqual(self.inside("cat /a/row"), "newer")

    def finish_half_a_stack(self):
        self.deploy({"db": service("sleep 9999"), "web": service("sleep 9999", depends_on=["db"])}, "half")
        self.ctl("backup", "run")
        self.ctl("service", "rm", "half_web")
        tasks = self.ctl("service", "ps", "-q", "half_db")
        self.assertIn("Left service half_db", self.ctl("backup", "restore", "--stack", "half", "--services"))
        self.ctl("stack", "watch", "half")
        self.inside("true", "half_web")
        self.assertEqual(self.ctl("service", "ps", "-q", "half_db"), tasks)
        self.ctl("stack", "rm", "half")

    def restore_volume_with_options(self):
        shell("mkdir device")
        options = {"type": "none", "o": "bind", "device": str(Path("device").resolve())}
        self.deploy({"db": service("sleep 9999", ["a:/a"])}, "bound", volumes={"a": {"driver_opts": options}})
        self.inside("echo saved > /a/row", "bound_db")
        self.ctl("backup", "run")
        restore = "backup", "restore", "--stack", "bound", "--services"
        for change, row in ("echo newer > device/row", "newer"), ("rm device/row", "saved"):
            self.ctl("stack", "rm", "bound", "--volumes")
            shell(f"{change}; mv device unmounted")
            self.assertIn("mount its disk", self.ctl(*restore, code=255))
            shell("mv unmounted device")
            self.assertIn("had driver options", self.ctl("backup", "restore", "bound_a", code=255))
            self.ctl(*restore)
            self.assertEqual(self.inside("cat /a/row", "bound_db"), row)
        self.ctl("stack", "rm", "bound", "--volumes")

    def restore_anonymous_volume(self):
        services = {"db": service("sleep 9999", ["/a"])}
        self.deploy(services, "anon")
        self.inside("echo saved > /a/row", "anon_db")
        self.ctl("backup", "run")
        self.inside("echo newer > /a/row", "anon_db")
        for flags in (), ("--volumes",):
            self.ctl("stack", "rm", "anon", *flags)
            warning = self.attempt("backup", "restore", "--stack", "anon", "--services").stderr.decode()
            self.ctl(*re.search("starts empty.*`swarmctl (.*?)`", warning)[1].split())
            self.assertEqual(self.inside("cat /a/row", "anon_db"), "newer")
            self.ctl("backup", "run")
        self.ctl("stack", "rm", "anon", "--volumes")
        self.deploy(services, "anon")
        until(lambda: self.attempt("backup", "restore", "--stack", "anon").stdout.count(b" as anon_db") == 1)
        self.assertEqual(self.inside("cat /a/row", "anon_db"), "newer")
        self.ctl("stack", "rm", "anon", "--volumes")

    def outlive_the_client(self):
        self.inside("echo ruined > /a/row")
        self.ctl("service", "update", "shop_ledger", "--stop-signal", "SIGTERM",
                 "--stop-grace-period", "5s", "--wait")
        client = subprocess.Popen(self.words("backup", "restore", "shop_a", at=1), stderr=subprocess.PIPE)
        next(line for line in client.stderr if b"stopping" in line)
        client.kill()
        client.communicate()
        until(lambda: self.inside("cat /a/row") == "kept")

    def cancel(self):
        self.deploy({"db": service("sleep 9999", ["a:/a"], {"swarm.backup.dump": "sleep 9999"})}, "slow")
        client = subprocess.Popen(self.words("backup", "run", "slow_a", at=1), stderr=subprocess.PIPE)
        next(line for line in client.stderr if b"saving a dump" in line)
        self.assertIn("Cancelled 1 job", self.ctl("backup", "cancel"))
        self.assertIn(b"backup cancel", client.communicate()[1])
        self.assertEqual(self.ids("slow_a"), [])
        self.ctl("stack", "rm", "slow")

    def keep_the_last_policy(self):
        labels = {"swarm.backup": "false"}
        for mount in "a:/a", "b:/b":
            self.deploy({"cache": service("sleep 9999", [mount], labels)}, "private")
        self.ctl("stack", "rm", "private")
        for name in "private_a", "private_b":
            until(lambda: "leaves it out" in self.coverage()[name]["not_covered"])

    def forget_one_of_two(self):
        self.deploy({"db": service("echo row > /a/row; sleep 9999", ["a:/a", "b:/b"])}, "pair")
        self.inside("cat /a/row", "pair_db")
        self.ctl("backup", "run", "--stack", "pair")
        self.ctl("backup", "forget", "pair_b", "--all", "--yes")
        self.assertEqual(self.ids("pair_b"), [])
        self.assertEqual(self.ctl("backup", "export", "pair_a", "-", "--path", "row"), "row\n")

    def administer(self):
        self.ctl("backup", "key", "second.key")
        self.assertEqual(Path("second.key").read_text(), Path("swarm-backup.key").read_text())
        self.assertEqual(Path("second.key").stat().st_mode & 0o077, 0)
        self.ctl("backup", "enable", "--keep", "last=1")
        before = self.ids("shop_a")
        self.ctl("backup", "run")
        self.assertEqual(self.ids("shop_a")[:-1], before)
        self.assertIn(before[-1], self.ctl("backup", "forget", "shop_a"))
        self.assertEqual(self.ids("shop_a")[:-1], before)
        self.ctl("backup", "forget", "shop_a", "--yes")
        self.assertNotIn(before[-1], self.ids("shop_a"))
        self.ctl("backup", "forget", "shop_a", "--all", "--yes")
        self.assertNotIn("good_at", self.coverage()["shop_a"]["status"]["saved"])

    def test(self):
        self.start_cluster()
        shell("mkdir -p data/up data/disk; mount -t tmpfs tmpfs data/disk; echo sesame > word")
        self.deploy({"app": service("sleep 9999", ["./data:/d"]),
                     "worker": service("sleep 9999", ["./data/up:/up"])}, "site")
        self.deploy({"ledger": service("sleep 9999", ["a:/a"], secrets=["word"])},
                    secrets={"word": {"file": "word"}})
        self.restore_folder_with_mounts()
        self.restore_removed_stack()
        self.outlive_the_client()
        self.cancel()
        self.keep_the_last_policy()
        self.forget_one_of_two()
        self.administer()
        self.finish_half_a_stack()
        self.restore_volume_with_options()
        self.restore_anonymous_volume()


class GenerationsTest(Rig):
    """A cluster is recovered from a copy of the repository, and its predecessor lives on."""

    def test(self):
        self.start_cluster()
        self.deploy({"ledger": service("sleep 9999", ["a:/a"])})
        self.inside("echo first > /a/row")
        self.ctl("backup", "run")
        self.deploy({"ledger": service("sleep 9999", ["a:/a"], environment={"RELEASE": "2"})})
        self.assertIn("cluster's state", self.ctl("backup", "run", "shop_a"))
        self.assertNotIn("cluster's state", self.ctl("backup", "run", "shop_a"))
        shell("mv store/repo original")
        origin = "--from-repo", "original", "--from-password-file", "swarm-backup.key"
        for words in ("init",), ("copy", *origin), ("tag", "--add", "copied"):
            subprocess.check_call(self.restic(*words), stdout=subprocess.DEVNULL)
        self.add_host(2)
        recovered = self.ctl("init", "--from", self.home / "store/repo", "--key-file", "swarm-backup.key",
                             at=2)
        self.assertRegex(recovered, r"(?s)image \S*box:1.*volume shop_a")
        self.manager = 2
        self.assertEqual(self.inside("echo $RELEASE"), "2")
        self.manager = 1
        self.inside("echo stale > /a/row")
        self.ctl("backup", "run", "shop_a")
        self.assertIn(b"does not have their data", self.attempt("backup", "resume", at=2).stderr)
        self.assertIn("another cluster", self.ctl("backup", "run", code=255))
        until(lambda: "makes no backups" in self.problems())
        self.manager = 2
        self.assertEqual(self.ctl("backup", "export", "shop_a", "--path", "row", "-"), "first\n")
        stale = self.listed("backup", "ls", "shop_a")[-1]
        self.assertTrue(stale["of_other_cluster"])
        self.ctl("backup", "restore", "--id", stale["id"])
        self.assertEqual(self.inside("cat /a/row"), "stale")
        self.ctl("backup", "run")
        self.ctl("backup", "verify")
        self.lose_a_release()

    def lose_a_release(self):
        self.deploy({"ledger": service("sleep 9999", ["a:/a"], environment={"RELEASE": "3"})})
        self.ctl("backup", "run", "shop_a")
        subprocess.check_call(self.restic("forget", self.ids("(cluster)")[-1]), stdout=subprocess.DEVNULL)
        self.add_host(3)
        self.assertIn("has that release's data", self.ctl(
            "init", "--from", self.home / "store/repo", "--key-file", "swarm-backup.key", at=3, code=255))


class LeftoversTest(Rig):
    """All nodes are lost, but a disk survives with data that is newer than the backup."""

    def recover(self):
        self.cut_power(1)
        self.cut_power(2)
        self.add_host(3)
        self.manager = 3
        return self.attempt("init", "--from", self.home / "store/repo", "--key-file", "swarm-backup.key")

    def keep_newer_files(self, recovered):
        self.assertIn(b"the former files of shop_a may be newer than the backup", recovered.stdout)
        self.assertEqual(Path("device/row").read_text(), "saved\n")
        retained = self.volumes()["volume-shop-a.replaced-1"]
        self.assertFalse(retained.get("expires_at"))
        self.assertEqual(Path(retained["volume"]["path"], "row").read_text(), "newer\n")

    def save_and_remove_a_stack(self):
        self.load_image("old", "old:1")
        self.deploy({"web": service("sleep 9999", image="old:1", ports=["8080:80"])}, "old")
        self.ctl("backup", "run")
        self.ctl("stack", "rm", "old")

    def restore_the_removed_stack(self):
        restore = "backup", "restore", "--stack", "old", "--services"
        self.deploy({"web": service("sleep 9999", ports=["8080:80"])}, "other")
        self.assertIn("port '8080' is already in use", self.ctl(*restore, code=255))
        self.ctl("stack", "rm", "other")
        self.ctl(*restore)
        self.assertEqual(self.inside("echo $CONTENT", "old_web"), "old")

    def test(self):
        self.start_cluster(2)
        self.save_and_remove_a_stack()
        shell("mkdir device; echo saved > device/row")
        options = {"type": "none", "o": "bind", "device": str(Path("device").resolve())}
        self.deploy({"db": service("sleep 9999", ["a:/a"])}, volumes={"a": {"driver_opts": options}})
        self.deploy({"db": service("hostname >> /a/row; sleep 9999", ["a:/a"], deploy={"mode": "global"})},
                    "shards")
        self.ctl("backup", "run")
        shell("echo newer > device/row")
        recovered = self.recover()
        self.keep_newer_files(recovered)
        self.assertEqual(recovered.returncode, 255)
        self.assertRegex(recovered.stderr, rb"volume shards_a on node n[12]: each node already has another")
        self.ctl("backup", "resume")
        self.restore_the_removed_stack()


class NamesakesTest(Rig):
    """Each of two lost nodes had a volume in use, and an unused copy of the other node's volume."""

    def recover_the_copies_in_use(self):
        self.cut_power(1)
        self.cut_power(2)
        self.add_host(3)
        self.manager = 3
        recovered = self.attempt("init", "--from", self.home / "store/repo", "--key-file", "swarm-backup.key")
        for stack, other_node in ("shop", "n2"), ("blog", "n1"):
            self.assertIn(f"Warning: volume {stack}_a on node {other_node}:".encode(), recovered.stderr)
            self.assertEqual(self.inside("cat /a/row", f"{stack}_db"), stack)
        self.ctl("backup", "resume")
        self.ctl("node", "remove", "--force", "n1-lost", "n2-lost")

    def ask_for_a_bound_folder(self):
        self.ctl("stack", "rm", "bound", "--volumes")
        shell("rm -r device")
        restore = "backup", "restore", "--stack", "bound", "--services"
        self.assertIn("device, which no node has", self.ctl(*restore, code=255))
        shell("mkdir device")
        self.ctl(*restore)
        self.assertEqual(self.inside("cat /c/row", "bound_c"), "c")

    def forget_the_unused_copies(self):
        for name in "shop_a", "blog_a":
            advice = re.search("`swarmctl (volume forget .*)`", self.ctl("backup", "run", name, code=255))
            self.ctl(*advice[1].split())
        self.ctl("backup", "run")

    def test(self):
        self.start_cluster(2)
        for stack, node, other_node in ("shop", "n1", "n2"), ("blog", "n2", "n1"):
            self.deploy({"db": service("sleep 9999", ["a:/a"], {"swarm.machine": node})}, stack)
            self.inside(f"echo {stack} > /a/row", f"{stack}_db")
            self.ctl("volume", "create", f"{stack}_a", "--node", other_node)
        shell("mkdir device; echo c > device/row")
        options = {"type": "none", "o": "bind", "device": str(Path("device").resolve())}
        self.deploy({"c": service("sleep 9999", ["c:/c"])}, "bound", volumes={"c": {"driver_opts": options}})
        self.ctl("backup", "run")
        self.recover_the_copies_in_use()
        self.ask_for_a_bound_folder()
        self.forget_the_unused_copies()


if __name__ == "__main__":
    main("restic", "crun")
