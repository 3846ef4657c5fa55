#!/usr/bin/python3
"""A snapshot equals its folder after any edits between its passes, and no pause outlasts it.

usage: volume_snapshot_test.py PROGRAM
"""
import contextlib
import fcntl
import mmap
import os
import random
import shutil
import signal
import socket
import struct
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path

from helper_messages import INPUT_COMPLETE, OUTCOME, PROCEED, REPORT, STAGED, encoded, request

PROGRAM = os.path.abspath(sys.argv.pop(1))
OK = encoded((OUTCOME, 0, ""))
REPORT_WITHOUT_PAUSE = encoded((REPORT, 0, 0, []))
FREEZER = Path("/sys/fs/cgroup/freezer" if os.path.exists("/sys/fs/cgroup/freezer") else "/sys/fs/cgroup")


def until(condition):
    end = time.monotonic() + 100
    while not condition():
        assert time.monotonic() < end, "waited in vain"
        time.sleep(0.002)


class Operation:
    def __init__(self, name, *fields, typed=b"", env=None):
        self.control, theirs = socket.socketpair(type=socket.SOCK_SEQPACKET)
        with theirs, tempfile.TemporaryFile() as file, tempfile.TemporaryFile() as asked:
            os.pwrite(file.fileno(), typed, 0)
            os.pwrite(asked.fileno(), request(os.getcwd(), name, *fields), 0)
            script = f'exec "$0" "$@" 3>&{theirs.fileno()}- 4<&{asked.fileno()}-'
            self.process = subprocess.Popen(
                ["bash", "-c", script, PROGRAM, name], env=env, stdin=file, stdout=subprocess.PIPE,
                pass_fds=[theirs.fileno(), asked.fileno()], start_new_session=True)
        self.output = self.process.stdout

    def packet(self):
        with contextlib.suppress(ConnectionResetError):
            return self.control.recv(4096)
        return self.control.recv(4096)


def described(root):
    first_names, out = {}, {}
    for path in sorted([Path(root), *Path(root).rglob("*")]):
        info, name = path.lstat(), str(path.relative_to(root))
        content = os.readlink(path) if path.is_symlink() else path.is_file() and hash(path.read_bytes())
        # On overlayfs, the inode numbers of folders are not unique.
        inode = name if path.is_dir() else info.st_ino
        out[name] = (info.st_mode, info.st_uid, info.st_mtime_ns, content,
                     first_names.setdefault(inode, name), os.listxattr(path, follow_symlinks=False))
    return out


def edit(root, chance, count, links):
    def write(path, _):
        with os.fdopen(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_NONBLOCK), "wb") as file:
            file.seek(chance.choice((0, 5, 300_000)))
            file.write(chance.randbytes(chance.choice((0, 9, 20_000))))
        os.utime(path, (1, 1))

    def swap(path, other):
        for old, new in (path, root + "/t"), (other, path), (root + "/t", other):
            os.rename(old, new)

    edits = [write, write, write, swap, swap, os.rename, os.link if links else write,
             *[lambda path, _: os.makedirs(path)] * 2, lambda path, _: os.unlink(path),
             lambda path, _: shutil.rmtree(path + "/"), lambda path, _: os.symlink("no/where", path),
             lambda path, _: (os.truncate(path, 3), os.truncate(path, 400_000)),
             lambda path, _: os.lchown(path, 7, 7), lambda path, _: os.chmod(path, 0o4750),
             lambda path, _: os.setxattr(path, "user.a", b"\0"), lambda path, _: os.mkfifo(path),
             lambda path, _: os.removexattr(path, "user.a")]
    for _ in range(count):
        paths = ["/".join([root, *chance.choices("abc", k=chance.randint(1, 3))]) for _ in range(2)]
        with contextlib.suppress(OSError):
            chance.choice(edits)(*paths)


class SnapshotTest(unittest.TestCase):
    def setUp(self):
        os.chdir(self.enterContext(tempfile.TemporaryDirectory(dir="/var/tmp", ignore_cleanup_errors=True)))
        os.mkdir("data")

    def begin(self, *folders, pause=60_000):
        snapshot = Operation("snapshot", "id", pause, list(folders), [])
        self.addCleanup(snapshot.control.close)
        self.assertEqual(snapshot.packet(), encoded(STAGED) if pause else REPORT_WITHOUT_PAUSE)
        return snapshot

    @staticmethod
    def let_files_age():
        """Files of the last two seconds are copied in any case."""
        second = int(time.time())
        until(lambda: time.time() > second + 2)

    def make_trees(self, links):
        trees = {f"tree{seed}": random.Random(seed) for seed in range(25)}
        for root, chance in trees.items():
            for name in "abc":
                os.makedirs(f"{root}/{name}/a")
            edit(root, chance, 150, links)
        self.let_files_age()
        return trees

    def test_only_a_whole_archive_is_an_export(self):
        for tar, whole in (shutil.which("tar") + ' "$@"; exit 1', True), ("exit 1", False), (":", False):
            Path("tar").write_text(f"#!/bin/sh\n{tar}\n")
            os.chmod("tar", 0o755)
            export = Operation("export", os.getcwd(), "", 0, env={"PATH": os.getcwd() + ":/bin"})
            self.assertEqual((bool(export.output.read()), export.packet() == OK), (whole, whole), tar)

    def test_edits_and_writes_through_mmap(self):
        Path("data/file").write_bytes(bytes(4096))
        mapped = mmap.mmap(os.open("data/file", os.O_RDWR), 0)
        mapped[0] = 1
        trees = self.make_trees(True)
        snapshot = self.begin(*trees, "data")
        mapped[0] = 2
        for root, chance in trees.items():
            edit(root, chance, 25, True)
        snapshot.control.send(encoded((PROCEED, [])))
        self.assertEqual(snapshot.packet(), REPORT_WITHOUT_PAUSE)
        for number, root in enumerate([*trees, "data"]):
            self.assertEqual(described(f".swarm-tmp-id/{number}/data"), described(root), root)
        snapshot.control.close()
        until(lambda: not os.path.exists(".swarm-tmp-id"))

    def patch(self, folder, changes):
        patch = Operation("patch", folder, typed=changes)
        with contextlib.suppress(OSError):
            patch.control.send(encoded(INPUT_COMPLETE))
        return patch.packet()

    def test_changes_travel_and_damaged_ones_stay_inside(self):
        trees = self.make_trees(False)
        self.begin(*trees, pause=0)
        os.makedirs("data/inner")
        os.symlink("..", "data/inner/up")
        for number, (root, chance) in enumerate(trees.items()):
            subprocess.run(["cp", "-a", root, root + ".far"], check=True)
            edit(root, chance, 25, False)
            changes = bytearray(Operation("changes", root, "id", number).output.read())
            self.assertEqual(self.patch(root + ".far", changes), OK)
            self.assertEqual(described(root + ".far"), described(root), root)
            for _ in range(3):
                changes[chance.randrange(min(len(changes), 600))] = chance.choice(b"\0\1\3./\xff")
            self.assertTrue(self.patch(root + ".far", changes), "it has crashed")
        for kind, name in (0, b".."), (0, b"up"), (0, b"/"), (0, b"..\0"), (1, b"."):
            step = struct.pack("<q48xqq", kind, len(name), 0) + name
            self.assertNotEqual(self.patch("data/inner", step), OK)

    def test_folders_of_two_disks_change_places_together(self):
        other = self.enterContext(tempfile.TemporaryDirectory(dir="/dev/shm"))
        for folder in "data", other:
            Path(folder, "row").write_text(folder)
        pairs = ["data", other, "absent", "second"]
        self.assertNotEqual(Operation("exchange", pairs, "", False).packet(), OK)
        self.assertEqual(Path("data/row").read_text(), "data")
        self.assertEqual(Operation("exchange", pairs[:2], "", False).packet(), OK)
        self.assertEqual([Path(folder, "row").read_text() for folder in ("data", other)], [other, "data"])

    def test_no_pause_outlasts_its_owner(self):
        group = Path(tempfile.mkdtemp(prefix="swarm-pause-", dir=FREEZER))
        self.addCleanup(group.rmdir)
        writer = self.enterContext(subprocess.Popen(["cat"], stdin=subprocess.PIPE))
        (group / "cgroup.procs").write_text(str(writer.pid))
        state = group / ("freezer.state" if FREEZER.name == "freezer" else "cgroup.freeze")

        def is_frozen():
            return state.read_text() not in ("THAWED\n", "0\n")

        signal.signal(signal.SIGIO, signal.SIG_IGN)
        for end in "client", signal.SIGKILL, signal.SIGSTOP:
            snapshot = self.begin("data", pause=4000 if end == signal.SIGSTOP else 600_000)
            # The last pass waits at a file with a lease.
            with open("data/file", "w") as file:
                fcntl.fcntl(file, fcntl.F_SETLEASE, fcntl.F_WRLCK)
                snapshot.control.send(encoded((PROCEED, [(group.name, True)])))
                until(lambda: fcntl.fcntl(file, fcntl.F_GETLEASE) != fcntl.F_WRLCK)
                self.assertTrue(is_frozen())
                snapshot.control.close() if end == "client" else os.killpg(snapshot.process.pid, end)
                until(lambda: not is_frozen())
            if end == signal.SIGSTOP:
                os.killpg(snapshot.process.pid, signal.SIGCONT)
                self.assertIn(b"not copied within a pause", snapshot.packet())
            self.assertEqual(snapshot.output.read(), b"")


if not os.access(FREEZER, os.W_OK):
    print("skipped: the freezer needs root")
    sys.exit(77)
unittest.main(warnings="ignore")
