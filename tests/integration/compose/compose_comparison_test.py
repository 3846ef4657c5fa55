#!/usr/bin/python3
"""Compares `swarmctl stack config` with `docker compose config` on generated projects: large ones with
the usual keys, and small ones for every key of Compose's schema.

SWARM_SEED=17 repeats one project and keeps its files, SWARM_RUNS=1000 runs that many, SWARM_SOAK=1 thousands.
SWARM_KEY=services.ports.mode repeats the projects of one key.
"""
import itertools
import os
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import normal_form
import schema_keys
from generator import Counters, Project

USUAL_RUNS, SOAK_RUNS = 260, 4000
ROOT = Path(__file__).resolve().parents[3]
SWARMCTL = Path(os.environ["SWARM_BUILD_DIR"]).resolve() / "bin/swarmctl"
IS_REPEATED = "SWARM_SEED" in os.environ or "SWARM_KEY" in os.environ
OUR_OPTIONS = {"file": "--compose-file"}


def run(command, folder, environment, text=""):
    return subprocess.run(command, cwd=folder, env=environment, input=text, capture_output=True,
                          encoding="utf-8", timeout=120)


def differences(ours, theirs, path=""):
    if isinstance(ours, list) and isinstance(theirs, list) and len(ours) == len(theirs):
        ours, theirs = dict(enumerate(ours)), dict(enumerate(theirs))
    if isinstance(ours, dict) and isinstance(theirs, dict):
        for key in {**ours, **theirs}:
            yield from differences(ours.get(key, "(absent)"), theirs.get(key, "(absent)"), f"{path}/{key}")
    elif ours != theirs:
        yield f"{path}: swarmctl has {ours!r}, Compose has {theirs!r}"


def refuses_key(key, result):
    """Whether swarmctl says that it cannot support the key, or a key above it."""
    found = re.search(r"^Error: \S+: (\S+) (cannot work|is not supported)", result.stderr, re.MULTILINE)
    return found and set(found[1].split(".")) - {"web", "db", "one", "nofile"} <= set(key.split("."))


def compare(project, compose, root):
    """Returns what is wrong."""
    for name, text in project.files.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_bytes(text.encode())
    folder = root / project.start
    theirs = run([compose, *(f"--{name}={value}" for name, value in project.options), "--all-resources",
                  "config", "--format=json"], folder, project.environment)
    ours = run([SWARMCTL, "stack", "config",
                *(f"{OUR_OPTIONS.get(name, '--' + name)}={value}" for name, value in project.options)],
               folder, project.environment)
    if project.fault:
        refused = {"swarmctl": ours.returncode > 0 and "Error: " in ours.stderr,
                   "Compose": theirs.returncode > 0}
        return [f"{who} does not refuse the fault: {project.fault}" for who in refused if not refused[who]]
    if not theirs.returncode and refuses_key(project.key, ours):
        project.count["refused keys"] += 1
        return []
    if ours.returncode or theirs.returncode:
        return [f"{who} refuses it: {result.stderr.strip().splitlines()[-1:]}"
                for who, result in (("swarmctl", ours), ("Compose", theirs)) if result.returncode]

    wrong = list(differences(normal_form.of_swarmctl(ours.stdout, project.default_name),
                             normal_form.of_compose(theirs.stdout)))
    wrong += differences(set(re.findall(r"variable (\w+) is not set", ours.stderr)),
                         set(re.findall(r'The \\"(\w+)\\" variable is not set', theirs.stderr)), "warnings")
    # In another folder, and with only the variables that secrets and configs still need.
    needed = {name: project.environment[name] for name in ("SET", "WITH_DOLLAR")}
    again = run([SWARMCTL, "stack", "config", "--compose-file=-"], root, needed, ours.stdout)
    wrong += differences(again.stdout.splitlines() or again.stderr, ours.stdout.splitlines(), "read back")
    return wrong


def check(project, compose, setting):
    """`setting` is the variable that repeats the project."""
    root = Path(tempfile.mkdtemp(prefix="compose-comparison-")).resolve()
    try:
        wrong = compare(project, compose, root)
    finally:
        if IS_REPEATED:
            variables = shlex.join(f"{name}={value}" for name, value in project.environment.items())
            print(f"folder: {root / project.start}\noptions: {project.options}\nenvironment: {variables}")
        else:
            shutil.rmtree(root)
    return project.count, [f"{setting}: {line}" for line in wrong]


def check_key(path, forms, compose):
    setting = "SWARM_KEY=" + schema_keys.dotted(path)
    alone, wrong = check(schema_keys.KeyProject(path, forms), compose, setting)
    among, more = check(schema_keys.KeyProject(path, forms, seed=setting), compose, setting)
    if not wrong + more and alone["refused keys"] != among["refused keys"]:
        more = [f"{setting}: unrelated keys decide whether it is refused"]
    return {"keys of the schema": 1, "refused keys": alone["refused keys"]}, wrong or more


def main():
    where = run([ROOT / "tools/fetch/compose", "--where"], ROOT, os.environ)
    if where.returncode:
        print("skipped:", where.stderr.strip())
        return 77
    compose = Path(where.stdout.strip()) / "docker-compose"
    runs = int(os.environ.get("SWARM_RUNS", SOAK_RUNS if "SWARM_SOAK" in os.environ else USUAL_RUNS))
    seeds, keys = range(1, runs + 1), schema_keys.list_keys(schema_keys.read_schema(compose))
    listed = (ROOT / "swarmctl/tests/stack/reader/specification_keys.txt").read_text().splitlines()
    if unlisted := sorted(set(map(schema_keys.dotted, keys)) - set(listed)):
        print("specification_keys.txt lacks these keys of Compose's schema:", *unlisted)
        return 1
    if IS_REPEATED:
        seeds = [int(seed) for seed in os.environ.get("SWARM_SEED", "").split()]
        keys = {path: keys[path] for path in keys if schema_keys.dotted(path) == os.environ.get("SWARM_KEY")}

    counters, failed = Counters(), 0
    with ThreadPoolExecutor(2) as pool:
        for count, wrong in itertools.chain(
                pool.map(lambda seed: check(Project(seed), compose, f"SWARM_SEED={seed}"), seeds),
                pool.map(lambda path: check_key(path, keys[path], compose), keys)):
            counters.update(count)
            failed += bool(wrong)
            for line in wrong:
                print(line, flush=True)
    unused = [name for name, count in counters.items() if count == 0 and len(seeds) >= USUAL_RUNS]
    for name in unused:
        print(f"no project has the feature {name}")
    print("; ".join(f"{name} {count}" for name, count in sorted(counters.items())))
    print(f"{len(seeds)} projects, {counters['broken']} of them broken on purpose; {failed} with differences")
    return 1 if failed or unused else 0


if __name__ == "__main__":
    sys.exit(main())
