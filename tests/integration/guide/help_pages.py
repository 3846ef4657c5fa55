"""Reads the help of swarmctl."""
import functools
import os
import re
import subprocess
from pathlib import Path

BIN = Path(os.environ["SWARM_BUILD_DIR"]) / "bin"
# The help needs no manager, and must not find the manager of this machine.
VARIABLES = {"PATH": str(BIN), "SWARM_SOCKET": "/dev/null/swarmd.sock"}


def swarmctl(*words):
    return subprocess.run(["swarmctl", *words], env=VARIABLES, stdin=subprocess.DEVNULL, capture_output=True,
                          text=True, check=False)


@functools.cache
def help_of(command):
    done = swarmctl(*command.split(), "--help")
    assert done.returncode == 0, f"swarmctl {command}: {done.stderr}"
    return done.stdout


def examples_of(command):
    block = re.search(r"^Examples:\n((?:  .*\n)+)", help_of(command), re.MULTILINE)
    return [line.strip() for line in block[1].splitlines()] if block else []


def all_commands(group=""):
    """The commands that can be run, such as "node remove"."""
    if f"swarmctl {group}".strip() + " [command]" not in help_of(group):
        return [group]
    blocks = re.findall(r" Commands:\n((?:  .*\n)+)", help_of(group))
    names = [line.split()[0] for line in "".join(blocks).splitlines()]
    children = [f"{group} {name}".strip() for name in names if name != "help"]
    return [command for child in children for command in all_commands(child)]
