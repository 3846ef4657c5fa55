#!/usr/bin/env python3
"""A swarmd of 0.5.0 can still start tasks after a package has replaced swarm-volume.

usage: previous_daemon_test.py PROGRAM
"""
import os
import socket
import subprocess
import sys
import tempfile
from pathlib import Path

OK = b"\0"


def ask(*arguments: str, paths: str = "") -> tuple[bytes, str]:
    """Calls the program as that release does, and returns the outcome and the output."""
    ours, theirs = socket.socketpair(type=socket.SOCK_SEQPACKET)
    with ours, theirs:
        script = f'exec "$0" "$@" 3>&{theirs.fileno()} 4<&-'
        ran = subprocess.run(["bash", "-c", script, sys.argv[1], *arguments], input=paths,
                             stdout=subprocess.PIPE, text=True, pass_fds=[theirs.fileno()], check=True)
        ours.settimeout(50)
        return ours.recv(4096), ran.stdout


with tempfile.TemporaryDirectory() as top:
    data, absent, records = f"{top}/data", f"{top}/absent", f"{top}/list"
    os.mkdir(data)
    Path(data, "PG_VERSION").write_text("17")

    outcome, output = ask("probe", paths=f"{data}\0{absent}\0{data}/PG_VERSION")
    folder, missing, file = (line.split() for line in output.splitlines())
    assert outcome == OK, outcome
    assert folder[0].startswith("dfbl") and folder[1].startswith(str(os.stat(data).st_ino)), folder
    assert missing[0].startswith("m") and len(missing) == 4, missing
    assert file == ["n"], file

    outcome, output = ask("note", records, f"?{data}", f"?{absent}", f"+{data}", f"=shop{data}", f"-{absent}")
    assert outcome == OK, outcome
    assert output == f"\0+{absent}\n\0+{data}\n\0=shop{data}\n\0-{absent}\n", output
    assert output == Path(records).read_text()

    outcome, output = ask("export", data)
    assert outcome.startswith(b"\x0c") and outcome.endswith(b"restart swarmd") and not output, outcome
