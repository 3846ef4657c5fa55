"""A laptop that reaches a host through ssh, with a round trip of 50 ms."""
import os
import socket
import subprocess
from pathlib import Path

from hosts import ROOT, Host, run, wait_until

ROUND_TRIP_MS = 50
PORT = 2222
# ssh has its default settings, so it shares no connection unless the client asks for that.
URL = f"ssh://root@127.0.0.1:{PORT}"


def connect_laptop(host: Host, programs: Path) -> None:
    """Starts sshd on the host. A login there finds the programs of that folder."""
    home = host.folder / "home"
    key = home / ".ssh/id_ed25519"
    key.parent.mkdir(parents=True)
    # ssh and sshd take the home folder from here, so no file of the machine's user is read.
    (home / "passwd").write_text(f"root:*:0:0::{home}:/bin/sh\nsshd:*:99:99::/run/sshd:/bin/false\n")
    run("mount", "--bind", home / "passwd", "/etc/passwd")
    os.mkdir("/run/sshd", 0o755)
    os.environ["XDG_RUNTIME_DIR"] = "/run"
    run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key)
    (key.parent / "known_hosts").write_text(f"[127.0.0.1]:{PORT} " + key.with_suffix(".pub").read_text())
    root = Path(run(ROOT / "tools/fetch/unpacked", "sshd", "--where"))
    # Newer versions of sshd consist of several programs.
    parts = [f"-o{part.name.replace('-', '')}Path={part}" for part in root.glob("usr/lib/openssh/sshd-*")]
    host.start("sshd", root / "usr/sbin/sshd", "-De", "-f", "/dev/null", "-h", key, "-p", PORT,
               f"-oAuthorizedKeysFile={key}.pub", "-oStrictModes=no", f"-oSetEnv=PATH={programs}:/usr/bin",
               *parts)
    subprocess.Popen([ROOT / "bench/support/delay-relay", str(ROUND_TRIP_MS), host.address, str(PORT)],
                     stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL)

    def greets() -> bytes:
        with socket.create_connection(("127.0.0.1", PORT)) as connection:
            connection.settimeout(1)
            return connection.recv(1)

    wait_until(greets, starting=True)
