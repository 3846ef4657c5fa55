#!/usr/bin/env python3
"""swarm-volume ends by itself if it makes no progress.

usage: volume_alarm_test.py PROGRAM SHORT_ALARM
"""
import os
import socket
import subprocess
import sys
import tempfile
from pathlib import Path

from helper_messages import request

PROGRAM, SHORT_ALARM = sys.argv[1:]


def check_gives_up(operation, *fields):
    """Nobody reads the output. The control socket has to close without an outcome."""
    ours, theirs = socket.socketpair(type=socket.SOCK_SEQPACKET)
    _, output = os.pipe()
    Path("request").write_bytes(request("", operation, *fields))
    with theirs:
        subprocess.run(["bash", "-c", f'LD_PRELOAD=$0 exec "$@" 3>&{theirs.fileno()} 4<request', SHORT_ALARM,
                        PROGRAM, operation], stdout=output, pass_fds=[theirs.fileno()], check=True)
    ours.settimeout(50)
    outcome = ours.recv(4096)
    assert not outcome, f"{operation} has not hung: {outcome}"


with tempfile.TemporaryDirectory() as folder:
    os.chdir(folder)
    os.mkfifo("list")
    check_gives_up("note", folder + "/list", [(0, folder, "")])
    check_gives_up("measure", ["x"] * 400_000)
