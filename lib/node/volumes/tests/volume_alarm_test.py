#!/usr/bin/env python3
"""swarm-volume ends by itself if it makes no progress.

usage: volume_alarm_test.py PROGRAM SHORT_ALARM
"""
import os
import socket
import subprocess
import sys
import tempfile

PROGRAM, SHORT_ALARM = sys.argv[1:]


def check_gives_up(*words, typed=b""):
    """Nobody reads the output. The control socket has to close without an outcome."""
    ours, theirs = socket.socketpair(type=socket.SOCK_SEQPACKET)
    _, output = os.pipe()
    with theirs:
        subprocess.run(["bash", "-c", f'LD_PRELOAD=$0 exec "$@" 3>&{theirs.fileno()}', SHORT_ALARM, PROGRAM,
                        *words], input=typed, stdout=output, pass_fds=[theirs.fileno()], check=True)
    ours.settimeout(50)
    outcome = ours.recv(4096)
    assert not outcome, f"{words[0]} has not hung: {outcome}"


with tempfile.TemporaryDirectory() as folder:
    os.chdir(folder)
    os.mkfifo("list")
    check_gives_up("note", folder + "/list", "+" + folder)
    check_gives_up("measure", typed=b"x\0" * 400_000)
