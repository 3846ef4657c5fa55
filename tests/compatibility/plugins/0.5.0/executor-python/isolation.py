"""Gives a process the network, host name, volumes, root and user of a task. Only root may do so.

As a program, it joins the task of the working folder and runs the command in $COMMAND there."""
import ctypes
import json
import os
import signal
import sys
from pathlib import Path
from typing import Any

CLONE_NEWNS, CLONE_NEWUTS, CLONE_NEWNET = 0x20000, 0x4000000, 0x40000000
MS_RDONLY, MS_REMOUNT, MS_BIND, MS_REC, MS_SLAVE = 1, 32, 4096, 16384, 1 << 19
PR_SET_PDEATHSIG = 1
LIBC = ctypes.CDLL(None, use_errno=True)


def check(result: int, what: str) -> None:
    if result != 0:
        raise OSError(f"cannot {what}: {os.strerror(ctypes.get_errno())}")


def mount(source: str, target: str, flags: int, kind: str = "") -> None:
    check(LIBC.mount(source.encode(), target.encode(), kind.encode(), flags, None), f"mount {target}")


def entry(file: str, name: str) -> list[str]:
    """Finds a name or a number in /etc/passwd or /etc/group. NSS would load the image's libraries."""
    for line in Path(file).read_text().splitlines() if os.path.isfile(file) else []:
        fields = line.split(":")
        if len(fields) > 3 and name in (fields[0], fields[2]):
            return fields
    if not name.isdigit():
        raise OSError(f"{name} is not in {file}")
    return [name, "", name, "0"]


def become(user: str) -> dict[str, Any]:
    """Returns the arguments of subprocess.Popen for USER or USER:GROUP."""
    name, _, group = user.partition(":")
    uid, gid = entry("/etc/passwd", name)[2:4]
    return {"user": int(uid), "group": int(entry("/etc/group", group or gid)[2]), "extra_groups": []}


def create(task: dict[str, Any]) -> None:
    """Changes what this process and its children see. Its working folder stays."""
    binds = task["binds"] + ([["/dev", "/dev", False]] if task["root"] else [])
    if task["network"]:
        check(LIBC.setns(os.open(task["network"], os.O_RDONLY), CLONE_NEWNET), "enter the network")
    if name := task["hostname"].encode():
        check(LIBC.unshare(CLONE_NEWUTS) or LIBC.sethostname(name, len(name)), "set the host name")
    if not binds:
        return
    check(LIBC.unshare(CLONE_NEWNS), "create a mount namespace")
    mount("", "/", MS_REC | MS_SLAVE)
    sources = {target: os.open(source, os.O_PATH) for source, target, _ in binds}
    if task["root"]:
        # From here on, no link in the image leads out of it.
        os.chroot(task["root"])
        os.makedirs("/proc", exist_ok=True)
        mount("proc", "/proc", 0, "proc")
    for _, target, read_only in sorted(binds, key=lambda bind: str(bind[1])):
        source = f"/proc/self/fd/{sources[target]}"
        os.makedirs(target if os.path.isdir(source) else os.path.dirname(target), exist_ok=True)
        if not os.path.exists(target):
            Path(target).touch()
        mount(source, target, MS_BIND | MS_REC)
        if read_only:
            mount("", target, MS_BIND | MS_REMOUNT | MS_RDONLY)
        elif task["user"] and not task["root"] and os.path.isdir(target) and not os.listdir(target):
            # Without an image, nothing else says who owns a new volume.
            owner = become(task["user"])
            os.chown(target, owner["user"], owner["group"])
    if task["root"]:
        os.makedirs(task["cwd"], exist_ok=True)


def join(task: dict[str, Any], pid: int, command: dict[str, Any]) -> None:
    if task["binds"] or task["root"] or task["hostname"]:
        root, *namespaces = [os.open(f"/proc/{pid}/{name}", os.O_RDONLY)
                             for name in ("root", "ns/net", "ns/uts", "ns/mnt")]
        for namespace in namespaces:
            check(LIBC.setns(namespace, 0), "enter the task")
        os.fchdir(root)
        os.chroot(".")
    os.chdir(command["cwd"] or task["cwd"])
    if user := command["user"] or task["user"]:
        owner = become(user)
        os.setgroups([])
        os.setgid(owner["group"])
        os.setuid(owner["user"])
    LIBC.prctl(PR_SET_PDEATHSIG, signal.SIGKILL)
    signal.signal(signal.SIGPIPE, signal.SIG_DFL)
    os.execvpe(command["args"][0], command["args"], task["env"] | command["env"])


if __name__ == "__main__":
    import warnings  # noqa: F401  os.execvpe needs it, and the task's root may have no Python.
    wanted = json.loads(os.environ["COMMAND"])
    try:
        if os.isatty(0):
            os.login_tty(0)
        else:
            os.setsid()
        join(json.loads(Path("task").read_text()), json.loads(Path("status").read_text())["pid"], wanted)
    except OSError as error:
        print(f"cannot run {wanted['args'][0]}: {error}", file=sys.stderr)
        sys.exit(127 if isinstance(error, FileNotFoundError) else 126)
