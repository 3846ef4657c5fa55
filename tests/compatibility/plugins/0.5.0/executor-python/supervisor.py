"""Runs one task in the working folder, and records its process ID, its output and its exit code there."""
import contextlib
import json
import os
import subprocess
import sys
import threading
import time
from pathlib import Path
from typing import IO

import isolation


def report(**status: int) -> None:
    Path("status.new").write_text(json.dumps(status))
    os.replace("status.new", "status")


def record(output: IO[bytes], is_error: bool) -> None:
    while line := output.readline(16384):
        with writing:
            log.write(json.dumps([time.time_ns(), is_error, line.decode("latin-1")]) + "\n")


log, writing = open("log", "a", buffering=1), threading.Lock()
try:
    wanted = json.loads(Path("task").read_text())
    isolation.create(wanted)
    task = subprocess.Popen(wanted["args"], cwd=wanted["cwd"], env=wanted["env"], start_new_session=True,
                            stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                            **(isolation.become(wanted["user"]) if wanted["user"] else {}))
except (OSError, ValueError) as error:
    sys.exit(str(error))
report(pid=task.pid)
readers = [threading.Thread(target=record, args=pair, daemon=True)
           for pair in [(task.stdout, False), (task.stderr, True)]]
for reader in readers:
    reader.start()
code = task.wait()
with contextlib.suppress(ProcessLookupError):
    os.killpg(task.pid, 9)
for reader in readers:
    reader.join(5)
report(pid=task.pid, exit_code=code if code >= 0 else 128 - code)
