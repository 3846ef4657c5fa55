#!/usr/bin/env python3
"""Starts real nodes on all that a release has left in the folder VERSION. See README.md.

usage: PYTHONPATH=tests/package stored_node_test.py BUILD VERSION
Exit code 77: not possible on this machine.
"""
import contextlib
import json
import os
import re
import subprocess
import sys
import time
from pathlib import Path

import machines
from machines import check, eventually, output, run

STORED = Path(__file__).resolve().parent / Path(sys.argv[-1]).name
VERSION = tuple(int(number) for number in re.findall(r"\d+", STORED.name))
# The stored state names these addresses. They exist only in the network namespace of this test.
NODE, ETCD = "10.77.0.1", "10.77.0.254"


def stored(kind):
    return json.loads((STORED / (kind + ".json")).read_text(encoding="utf-8"))


def shown(*words):
    return json.loads(run("swarmctl", *words, "--format", "json"))


def only(objects, *keys):
    return [{key: one[key] for key in keys} for one in objects]


def is_past(moment):
    return moment < time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())


def expect(what, found, expected):
    """Compares JSON. A later release may show more keys."""
    if isinstance(expected, dict) and isinstance(found, dict):
        for key, value in expected.items():
            expect("%s.%s" % (what, key), found.get(key), value)
    elif isinstance(expected, list) and isinstance(found, list) and len(found) == len(expected):
        for index, value in enumerate(expected):
            expect("%s[%d]" % (what, index), found[index], value)
    else:
        check(found == expected, "%s is %r, not %r" % (what, found, expected))


def unpack(archive, *members):
    # An attribute marks the folders of a layer that hide those below.
    run("tar", "--extract", "--xattrs", "--xattrs-include=trusted.*", "--file", STORED / archive, *members)


def swarmd(*flags):
    return machines.running("swarmd", "--config", "n1.yaml", "--state-dir", os.path.abspath("n1"),
                            "--hostname", "n1", "--listen-remote-api", NODE + ":4242",
                            "--listen-control-api", os.environ["SWARM_SOCKET"], *flags)


@contextlib.contextmanager
def node(*flags):
    with swarmd(*flags) as server:
        eventually("the node is ready",
                   lambda: server.poll() is not None or "READY" in output("swarmctl", "node", "ls"))
        check(server.poll() is None, "the node has ended")
        yield


def expect_migrated():
    expect("the cluster", shown("cluster", "ls"),
           [{"spec": {"annotations": {"labels": {"swarm.version": "2", "swarm.defaults": "3"}}}}])
    check("swarm.executor" not in json.dumps(shown("service", "ls")), "a container has become a process")


def expect_objects(new_node):
    for kind in ("service", "network", "secret", "config"):
        found, expected = (sorted(objects, key=lambda one: one["id"])
                           for objects in (shown(kind, "ls"), stored(kind)))
        expect(kind, found, expected)
    nodes = sorted(shown("node", "ls"), key=lambda one: "manager_status" in one)
    if new_node:
        # The restored manager is a new node, and the former one stays listed.
        expect("node", nodes, only(stored("node"), "id") + [{"role": "MANAGER"}])
    else:
        # The other fields describe the machine on which the node runs now.
        expect("node", nodes, only(stored("node"), "id", "spec", "role"))
    expect_migrated()
    if VERSION >= (0, 3):
        expect_records()


def expect_records():
    """What plugins store since 0.3.0."""
    expect("releases", shown("stack", "history", "shop"), stored("history"))
    expect("receivers", shown("notify", "ls"), only(stored("notify"), "name", "created_by", "created_at"))
    expect("volume", [one for one in shown("volume", "ls", "--local") if one["claims"]],
           only(stored("volume"), "node_id", "stack", "claims"))
    # The domain's certificate is renewed in time, but its root stays.
    expect("domains", shown("gateway", "ls"), only(stored("gateway"), "host", "port", "service_id"))
    expect("the local root", run("swarmctl", "gateway", "root"), (STORED / "root.pem").read_text())


def expect_rules_for_data():
    said = run("swarmctl", "stack", "deploy", "-c", "stack.yaml", "shop", "--dry-run")
    kept = said.count(" unchanged") + said.count(" keep its tasks")
    check(kept == len(stored("service")), "the same file replaces tasks: " + said)
    run("swarmctl", "stack", "deploy", "-c", "stack.yaml", "shop", "--wait=false")
    run("swarmctl", "service", "update", "shop_db", "--replicas", "0", "--wait")
    volume = Path("n1/executor-oci/volumes/shop_data")
    volume.rename("disk")
    volume.mkdir()
    run("swarmctl", "service", "update", "shop_db", "--replicas", "1")
    eventually("the task waits", lambda: "no longer has" in output("swarmctl", "service", "ps", "shop_db"))
    Path("disk").rename(volume)
    expect("the volume", inside("shop_db.1", "cat /data/row"), "kept\n")


def expect_domain_and_rollback():
    eventually("the domain answers", lambda: output(
        "curl", "--max-time", "5", "--cacert", STORED / "root.pem", "--resolve", "shop.localhost:443:" + NODE,
        "https://shop.localhost") == "two\n")
    run("swarmctl", "stack", "rollback", "shop", "1", "--wait")
    expect("the first release's secret", inside("shop_web.1", "cat /run/secrets/key"), "one\n")
    expect("the volume", inside("shop_db.1", "cat /data/row"), "kept\n")


def expect_redirect_and_kept_logs():
    target = output("curl", "--max-time", "5", "--cacert", STORED / "root.pem", "--output", os.devnull,
                    "--resolve", "www.shop.localhost:443:" + NODE, "--write-out", "%{redirect_url}",
                    "https://www.shop.localhost/cart")
    expect("the redirect", target, "https://shop.localhost/cart")
    kept = run("swarmctl", "service", "logs", "--removed", "gone")
    check(kept.endswith(" last-words\n"), "the kept logs are " + kept)


def expect_grant():
    unpack("raft.tar.xz", "ci")
    grant, = stored("access")
    valid = not is_past(grant["expires_at"])
    expect("grant", shown("access", "ls"), [grant if valid else {**grant, "state": "EXPIRED"}])
    if valid:
        holder = ["swarmctl", "--socket", "tcp://%s:4242" % NODE, "--credentials", "ci"]
        check("shop_web" in run(*holder, "service", "ls"), "the grant does not show its stack")
        refused = subprocess.run([*holder, "access", "ls"], capture_output=True, text=True, timeout=60)
        check(refused.returncode != 0 and "deployer" in refused.stderr,
              "the grant is not held to its role: " + refused.stderr)


def inside(task, script):
    """The task may still be waiting to replace the one that ran when the state was stored."""
    eventually(task + " runs", lambda: output("swarmctl", "exec", task, "--", "echo", "here") == "here\n")
    return run("swarmctl", "exec", task, "--", "sh", "-c", script)


def expect_application():
    # The image's second layer replaces index.html, deletes /www/gone, and hides /old/a.
    eventually("the port answers", lambda: machines.page("http://%s:8080" % NODE) == "two\n")
    expect("the image", inside("shop_web.1", "echo /www/* /old/* $FROM_IMAGE"),
           "/www/index.html /www/same /old/b yes\n")
    expect("the secret and the config", inside("shop_web.1", "cat /run/secrets/key /conf"), "two\na=1")
    expect("the volume", inside("shop_db.1", "cat /data/row"), "kept\n")
    expect("the service's name", inside("shop_db.1", "wget -q -O - http://web"), "two\n")


def expect_writes():
    # After a restore, shop_db waits for the node that has its volume.
    run("swarmctl", "service", "update", "shop_db", "--label-add", "swarm.volumes=disposable")
    run("swarmctl", "service", "update", "shop_db", "--replicas", "2", "--wait")


def backup():
    Path("n1.yaml").write_text("plugins: {executor: [{use: sim}]}\n", encoding="utf-8")
    # git does not keep the key's mode.
    run("install", "--mode", "600", STORED / "cluster.backup", STORED / "cluster.backup.key", ".")
    held = run("swarmctl", "cluster", "backup", "--verify", "cluster.backup")
    check(all(one["spec"]["annotations"]["name"] in held for one in stored("service")), "it holds " + held)
    with node("--restore", "cluster.backup", "--restore-key-file", "cluster.backup.key"):
        expect_objects(new_node=True)
        expect_grant()
        expect_writes()


def cluster_in_etcd():
    unpack("etcd.tar.xz")
    address = "http://%s:2379" % ETCD
    with machines.running("etcd", "--data-dir", "etcd", "--listen-client-urls", address,
                          "--advertise-client-urls", address):
        eventually("etcd is healthy", lambda: "true" in machines.page(address + "/health"))
        with node():
            # Release 0.2.0 has restored the manager under its former ID.
            expect_objects(new_node=VERSION >= (0, 3))
            # This change is in etcd's log, after the snapshot that the restore wrote.
            expect("node", [one for one in shown("node", "ls") if "manager_status" in one],
                   [{"spec": {"annotations": {"labels": {"after": "restore"}}}}])
            expect("audit", [one for one in shown("audit") if one["method"] != "RestoreBackup"][:1],
                   [{"method": "UpdateNode", "name": "n1"}])
            expect_grant()
            expect_writes()


def restic_repository():
    unpack("repository.tar.xz")
    Path("n1.yaml").write_text("version: 3\nnode: {on_stop: leave}\n", encoding="utf-8")
    run("install", "--mode", "600", STORED / "repository.key", ".")
    by_hand = "restic --no-cache -r repository -p repository.key " + (
        "dump --tag 'name: \"shop_data\"' latest /data/row" if VERSION >= (0, 5) else
        "dump --path /shop_data.tar latest /shop_data.tar | tar -xO ./row")
    expect("the volume with restic alone", run("sh", "-c", by_hand), "kept\n")
    with swarmd():
        eventually("the node waits for a cluster",
                   lambda: "swarmctl init" in output("sh", "-c", "swarmctl node ls 2>&1"))
        run("swarmctl", "init", "--advertise-addr", NODE, "--from", os.path.abspath("repository"),
            "--key-file", "repository.key")
        expect("service", sorted(one["id"] for one in shown("service", "ls")),
               sorted(one["id"] for one in stored("service")))
        expect("releases", shown("stack", "history", "shop"), stored("history"))
        expect_migrated()
        expect_application()


def state_folder():
    unpack("raft.tar.xz")
    if VERSION >= (0, 4):
        # The stored logs would otherwise expire after a week.
        with open("n1.yaml", "a", encoding="utf-8") as settings:
            settings.write("plugins: {agent: {use: agent, output_max_age: 100000h}}\n")
    with node():
        expect_objects(new_node=False)
        records = stored("audit")
        expect("audit", shown("audit")[:len(records)], records)
        expect_grant()
        expect_application()
        eventually("the volume is listed", lambda: "shop_data" in output("swarmctl", "volume", "ls"))
        eventually("the volume has its owner",
                   lambda: output("swarmctl", "volume", "owner", "shop_data").split()[-1:] == ["shop"])
        run("swarmctl", "volume", "export", "shop_data", "data.tar")
        expect("the volume's export", run("tar", "-xOf", "data.tar", "--no-anchored", "row"), "kept\n")
        expect("image", shown("image", "ls"), stored("image"))
        if VERSION >= (0, 3):
            expect_rules_for_data()
            expect_domain_and_rollback()
        if VERSION >= (0, 4):
            expect_redirect_and_kept_logs()
            # Release 0.4.0 has left out the mounts of which no node had a copy.
            copies = [one for one in shown("backup", "ls")
                      if VERSION >= (0, 5) or one["node_id"] or not one["not_covered"]]
            expect("backups", copies, only(stored("backup"), "name", "stack", "node_id"))
        expect_writes()


def main(folder, build, _):
    if not is_past(stored("audit")[-1]["time"]):
        machines.skip("this machine has a date at which the stored certificates are not valid yet")
    machines.hide("/run")
    for address in (NODE, ETCD):
        run("ip", "address", "add", address + "/24", "dev", "bridge")
    os.environ.update(PATH="%s/bin:%s" % (build, os.environ["PATH"]), SWARM_SOCKET="/run/swarmd.sock")
    failed = False
    # The last case leaves containers, which end with the namespaces.
    for case in (backup, cluster_in_etcd, *[restic_repository] * (VERSION >= (0, 4)), state_folder):
        os.mkdir(os.path.join(folder, case.__name__))
        os.chdir(os.path.join(folder, case.__name__))
        try:
            case()
            print("passed:", case.__name__)
        except (RuntimeError, subprocess.SubprocessError) as error:
            print("FAILED: %s: %s %s" % (case.__name__, error, getattr(error, "stderr", "")))
            failed = True
    return failed


if __name__ == "__main__":
    machines.main(main, __doc__, [2], own_groups=True)
