"""Runs a trial in namespaces without a route out, and removes what it leaves."""
import contextlib
import glob
import json
import os
import select
import shutil
import signal
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import Any

STOP_SIGNALS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)
# Whatever a trial starts or mounts ends with the first process, which also reaps orphans.
NAMESPACES = ["unshare", "--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc",
              "catatonit", "--"]
# The variables of proxies, clouds and the peers themselves stay outside.
KEPT_VARIABLES = ("PATH", "HOME", "XDG_CACHE_HOME")


class NoResult(Exception):
    pass


def control_groups(*names: str) -> set[str]:
    return {path for name in names for level in ("", "*/")
            for path in glob.glob(f"/sys/fs/cgroup/{level}{name}")}


@contextlib.contextmanager
def signals_held() -> Iterator[None]:
    earlier = signal.pthread_sigmask(signal.SIG_BLOCK, STOP_SIGNALS)
    try:
        yield
    finally:
        signal.pthread_sigmask(signal.SIG_SETMASK, earlier)


def print_logs(work: Path) -> None:
    for log in sorted([*work.glob("*.log"), *work.glob("host*/*.log")]):
        lines = log.read_text(errors="replace").splitlines()[-12:]
        print(f"--- {log.relative_to(work)}", *(line[:300] for line in lines), sep="\n", file=sys.stderr)


def run_trial(request: object, image: bytes, limit: int) -> Any:
    """Returns what trial.py prints."""
    # Nomad cannot be told where to make its control groups.
    nomad_groups = ("nomad", "nomad.slice")
    earlier_groups = control_groups(*nomad_groups)
    # /tmp may be in memory, where a synced write costs nothing.
    work = Path(tempfile.mkdtemp(prefix="swarm-peers-", dir="/var/tmp"))
    trial = None
    try:
        (work / "image.tar").write_bytes(image)
        environment = {name: value for name, value in os.environ.items() if name in KEPT_VARIABLES}
        command = [sys.executable, "-B", str(Path(__file__).with_name("trial.py")), str(work)]
        with (work / "trial.log").open("w") as log:
            trial = subprocess.Popen([*NAMESPACES, *command, json.dumps(request)], env=environment,
                                     stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log,
                                     start_new_session=True)
        assert trial.stdout
        in_time = select.select([trial.stdout], [], [], limit)[0]
        if in_time and (line := trial.stdout.readline()):
            return json.loads(line)
        print_logs(work)
        errors = (work / "trial.log").read_text(errors="replace").splitlines() or ["the trial was killed"]
        raise NoResult(errors[-1][:200] if in_time else f"a round took more than {limit} s")
    finally:
        with signals_held():
            if trial:
                # A trial ends when its input does, so also if this process is killed.
                trial.communicate()
            for group in control_groups(work.name, *nomad_groups) - earlier_groups:
                subprocess.run(["find", group, "-depth", "-type", "d", "-delete"])
            shutil.rmtree(work)
