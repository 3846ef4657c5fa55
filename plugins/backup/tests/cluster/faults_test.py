#!/usr/bin/python3
"""No fault leaves a task paused or a part listed as a backup, and the next run works."""
import os
import subprocess
from pathlib import Path

from backup_rig import SECRET, BackupRig, fetched, ledger, processes, service
from namespace_cluster import BIN, HUB, kill, main, shell, until


class KillsTest(BackupRig):
    """Each party dies at each step. The data lies on a worker, and goes to a REST server."""

    def interrupt(self, command, step, victim):
        print(f"{command}: the {victim} dies at '{step}'", flush=True)
        number = self.leader() if victim == "leader" else 4
        with open("client.log", "w") as log:
            client = subprocess.Popen(self.words("backup", command, "--stack", "shop", at=1), stderr=log,
                                      stdout=log)
        printed = Path("client.log").read_text
        # A pause is too short for a slower poll.
        while step == "pause" and not self.frozen() and client.poll() is None:
            (self.folders[0] / "large").touch()
        until(lambda: step == "pause" or step in printed() or client.poll() is not None)
        self.missed += client.poll() is not None
        self.assertEqual(processes(SECRET) + processes("SWMBAK"), [self.server.pid])
        if victim == "client":
            client.kill()
        elif victim == "bucket":
            self.server.kill()
            self.server.wait()
            self.serve_rest()
        else:
            self.kill_node(number)
            until(lambda: not self.frozen())
            self.start_node(number)
        client.wait(300)
        until(lambda: not self.frozen())
        until(lambda: not any(copy["operation"] for copy in self.volumes().values()))
        if any(copy["partly_restored"] for copy in self.volumes().values()):
            until(lambda: self.attempt("backup", "restore", "--stack", "shop").returncode == 0)
        self.inside("true")

    def test(self):
        self.make_cluster(4)
        self.missed = 0
        self.deploy({"ledger": service("sleep 9999", ["a:/a", "b:/b"], node=4, stop_signal="SIGTERM",
                                       stop_grace_period="2s")})
        self.inside("head -c 40000000 /dev/urandom > /a/large; echo saved | tee /a/row /b/row")
        self.folders = [self.folder_of(name) for name in ("shop_a", "shop_b")]
        self.ctl("backup", "enable", self.serve_rest(), "--schedule", "0 0 29 2 *", "--keep", "last=99")
        for victim in "client", "node", "leader", "bucket":
            for step in "opening", "copying", "pause", "saving volume shop_a", "saving volume shop_b":
                self.interrupt("run", step, victim)
            self.ctl("backup", "run", "--stack", "shop")
            for step in "backup of shop_a", "backup of shop_b", "stopping":
                self.inside("echo later | tee /a/row /b/row")
                self.interrupt("restore", step, victim)
                self.assertEqual(len({(folder / "row").read_text() for folder in self.folders}), 1)
            self.interrupt("verify", "backup of shop_b", victim)
            self.ctl("backup", "restore", "--stack", "shop")
            self.assertEqual(self.inside("cat /a/row /b/row"), "saved\nsaved")
        self.assertLess(self.missed, 4)
        listed = self.listed("backup", "ls", "shop_a")
        self.assertEqual([one["time"] for one in listed],
                         [one["time"] for one in self.listed("backup", "ls", "shop_b")])
        for one in listed:
            row = subprocess.check_output(self.restic("dump", "--no-lock", one["id"], "/data/row"))
            self.assertIn(row, (b"saved\n", b"later\n"))
        self.ctl("backup", "run")
        self.ctl("backup", "verify")
        self.assertEqual(list(self.home.glob("n4/executor-oci/volumes/*swarm-*")), [])
        self.expect_no_credentials()


class SwitchTest(BackupRig):
    """The node dies when one of two volumes has switched."""

    def test(self):
        self.make_cluster(1)
        self.deploy({"ledger": service("sleep 9999", ["a:/a", "b:/b"])})
        self.inside("echo saved | tee /a/row /b/row")
        self.ctl("backup", "enable", self.home / "repo", "--schedule", "0 0 29 2 *")
        self.ctl("backup", "run")
        self.inside("echo later | tee /a/row /b/row")
        # The node dies, and only the first of two pairs is exchanged. The request (helper_protocol.h) has a
        # folder, the operation, the number of paths, the paths, an empty part, and `only_checks`.
        Path("dying").write_text(f"""#!/usr/bin/python3
import os, sys
data = bytearray(os.pread(4, 65536, 0))
def after_text(at):
    return at + 1 + data[at] if data[at] < 128 else at + 2 + data[at] - 128 + 128 * data[at + 1]
if sys.argv[1] == "exchange" and not data[-1]:
    os.kill({self.nodes[1].pid}, 9)
    count = after_text(0) + 1
    data[count] = 2
    del data[after_text(after_text(count + 1)):-2]
    os.ftruncate(4, os.pwrite(4, data, 0))
os.execv("{self.home}/swarm-volume", sys.argv)
""")
        shell(f"chmod +x dying; cp {BIN}/swarm-volume .; mount --bind dying {BIN}/swarm-volume")
        self.ctl("backup", "restore", "--stack", "shop", code=255)
        self.kill_node(1)
        shell(f"umount --lazy {BIN}/swarm-volume")
        self.start_node(1)
        until(lambda: b"restore was interrupted" in self.attempt("service", "ps", "shop_ledger").stdout)
        self.assertEqual({(self.folder_of(name) / "row").read_text() for name in ("shop_a", "shop_b")},
                         {"saved\n", "later\n"})
        self.assertIn("was interrupted", self.ctl("backup", "run", "shop_a", code=255))
        self.ctl("volume", "export", "shop_a", "a.tar")
        self.ctl("volume", "import", "shop_a", "a.tar", "--replace")
        self.assertFalse(self.volumes()["shop_a"]["partly_restored"])
        self.ctl("backup", "restore", "--stack", "shop")
        self.assertEqual(self.inside("cat /a/row /b/row"), "saved\nsaved")


class StorageTest(BackupRig):
    """The repository is reached by SFTP. It and the node have small disks."""

    def serve_sftp(self):
        shell("ssh-keygen -q -t ed25519 -N '' -f id; echo \"[%s]:2022 $(cat id.pub)\" > hosts" % HUB)
        root = fetched("unpacked", "sshd")
        parts = [f"-o{part.name.replace('-', '')}Path={part}" for part in root.glob("usr/lib/openssh/sshd-*")]
        self.serve("sshd", 2022, root / "usr/sbin/sshd", "-De", "-f/dev/null", "-p2022", f"-h{self.home}/id",
                   "-oAuthorizedKeysFile=id.pub", "-oStrictModes=no", "-oSubsystem=sftp internal-sftp",
                   *parts)
        return f"sftp://root@{HUB}:2022/store/repo"

    def fails(self, text, *words):
        self.assertIn(text, self.ctl("backup", *words, code=255))

    def fill_the_disks(self):
        self.inside("head -c 40000000 /dev/urandom > /a/large")
        self.fails("free some space in the repository", "run", "shop_a")
        self.ctl("backup", "restore", "shop_a", "--as", "shop_old")
        shell("mount -o remount,size=500m store")
        self.inside("head -c 30000000 /dev/urandom >> /a/large")
        self.fails("swarm.backup.dump", "run", "shop_a")
        self.assertIn(b"too little free space", self.attempt("volume", "export", "shop_a", "-").stderr)
        self.assertEqual(len(self.listed("backup", "ls", "shop_a")), 1)
        self.inside("truncate -s 40000000 /a/large")
        self.ctl("backup", "run")

    def leave_locks(self):
        for host in os.uname().nodename, "other":
            # It has its exclusive lock while it waits for the new password.
            holder = subprocess.Popen(["unshare", "--uts", "sh", "-c", 'hostname $0; exec "$@"', host,
                                       *self.restic("key", "passwd")], stdin=subprocess.PIPE)
            until(lambda: list(Path("store/repo/locks").glob("?" * 64)))
            kill([holder.pid])
            holder.wait()
            if host == "other":
                self.fails("swarmctl backup unlock", "run", "shop_a")
                self.ctl("backup", "export", "shop_b", "b.tar")
                self.ctl("backup", "unlock")
            self.ctl("backup", "run", "shop_a")

    def damage(self):
        # Some packs have only the data of a failed backup.
        for pack in Path("store/repo/data").glob("*/" + "?" * 64):
            if pack.stat().st_size > 1 << 20:
                pack.write_bytes(bytes(pack.stat().st_size))
        self.inside("echo newer > /a/row")
        tasks = self.ctl("service", "ps", "-q", "shop_ledger")
        self.fails("was not verified", "verify", "shop_a")
        self.fails("restic", "restore", "--stack", "shop")
        self.assertEqual(self.ctl("service", "ps", "-q", "shop_ledger"), tasks)
        self.assertEqual(self.inside("cat /a/row"), "newer")
        self.ctl("backup", "enable", self.home / "second", "--keep", "last=50")
        self.ctl("backup", "run")
        self.ctl("backup", "verify")

    def test(self):
        shell("""mkdir -p -m 700 store n1 n1/executor-oci/volumes; mount -t tmpfs -o size=20m tmpfs store
                 mount -t tmpfs -o size=128m tmpfs n1/executor-oci/volumes""")
        self.make_cluster(1)
        # So no key of the machine's user is read.
        Path("passwd").write_text(f"root:*:0:0::{self.home}:/bin/sh\nsshd:*:99:99::/run/sshd:/bin/false\n")
        shell("mount --bind passwd /etc/passwd; mkdir -m 755 /run/sshd")
        self.deploy({"ledger": ledger()})
        enable = ["enable", self.serve_sftp(), "--schedule", "0 0 29 2 *", "--ssh-key", "id"]
        self.fails("--ssh-known-hosts", *enable)
        self.ctl("backup", *enable, "--ssh-known-hosts", "hosts")
        self.fails("key does not open", "enable", "--key-file", "hosts")
        self.ctl("backup", "run")
        self.fill_the_disks()
        self.leave_locks()
        self.server.kill()
        self.fails("nothing was saved", "run")
        shell("rm id")
        self.ctl("backup", "enable", self.serve_sftp(), "--ssh-key", "id", "--ssh-known-hosts", "hosts")
        self.damage()
        shell("mv second unmounted")
        self.ctl("backup", "enable", "--zone", "UTC", code=255)
        self.ctl("backup", "disable")
        self.fails("key does not open", "enable", self.home / "unmounted", "--key-file", "new.key")
        self.assertFalse(Path("new.key").exists())
        self.assertIn("last=50", self.ctl("backup", "enable", self.home / "unmounted"))


if __name__ == "__main__":
    main("restic", "crun", "ssh")
