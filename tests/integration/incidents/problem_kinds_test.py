#!/usr/bin/python3
"""Whatever the product knows to be wrong is a problem, and each kind of problem has a test."""
import re
import unittest
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[2]

# A warning or an error that a node keeps logging is a problem, unless it is one of these notices.
CLIENT = "anybody who reaches the node can cause it, and the cluster is right to refuse"
SERVICE = "the task's own state shows the fault, and makes it a problem of its service"
NO_LEADER = "the leader reports the node as down, or `status` reports that there is no leader"
WRITE = "it is advice on a change that has succeeded, which a user's client would print"
NOTICES = {
    "core/src/node/managing.cpp": ["the first failure has raised a fault, which lasts through the retries"],
    "core/src/node/refusal_log.cpp": [CLIENT],
    "core/src/tls/gate.cpp": [CLIENT],
    "lib/common/base/src/connection_limit.cpp": [CLIENT],
    "lib/policy/automation/src/author.cpp": [WRITE],
    "plugins/agent/src/connecting.cpp": [NO_LEADER],
    "plugins/agent/src/log_reader.cpp": ["a client reads logs too slowly, and is told so"],
    "plugins/agent/src/manager_search.cpp": [NO_LEADER],
    "plugins/agent/src/node_monitor.cpp": ["the condition is a problem itself"],
    "plugins/agent/src/worker_restarts.cpp": [NO_LEADER, NO_LEADER],
    "plugins/ca/src/authority.cpp": [CLIENT],
    "plugins/dispatcher/src/assigning.cpp": [SERVICE],
    "plugins/dispatcher/src/clones.cpp": ["the condition `cloned` is the problem"],
    "plugins/dispatcher/src/mass_loss.cpp": ["each of the nodes is a problem"],
    "plugins/dispatcher/src/sessions.cpp": ["the leader has caught up by itself", "node/down"],
    "plugins/executor-docker/src/added_images.cpp": ["the node has begun a new record by itself"],
    "plugins/executor-docker/src/compose_containers.cpp": ["the node has begun a new record by itself"],
    "plugins/executor-docker/src/prepare.cpp": [SERVICE, WRITE, WRITE],
    "plugins/gateway/src/site_keeper.cpp": ["domain/order"],
}

# For each command that shows the state of something: the kinds of problems that cover its faults, or why
# it needs none.
PAST = "it shows the past"
INERT = "these objects have no state that can go wrong"
SERVICES = ["service/fails", "service/waits", "service/nowhere", "service/update-", "volume/left-behind",
            "job/hung"]
NODES = ["node/down", "node/silent", "node/unreachable", "node/executor-", "node/disk-full"]
COMMANDS = {
    "access": ["grant/ends"],
    "admission": ["node/logged-"],
    "audit": PAST,
    "backup": ["backup/overdue", "backup/verify", "backup/prune", "backup/standby", "backup/emptied",
               "backup/restore", "backup/superseded"],
    "cluster": ["cluster/ends", "node/logged-"],
    "compose": SERVICES,
    "config": INERT,
    "context": "contexts are files of the user, which the cluster does not know",
    "engine": ["node/down", "node/logged-"],
    "gateway": ["domain/errors", "domain/order", "gateway/wait", "gateway/unserved", "node/gateway-failed"],
    "image": ["node/logged-"],
    "info": NODES,
    "network": ["node/network", "service/unreachable", "cluster/unencrypted"],
    "node": NODES,
    "notify": ["receiver/failing"],
    "plugin": ["cluster/differ"],
    "problem": "it lists the problems",
    "ready": ["cluster/missing", "cluster/safe-mode", "node/down"],
    "secret": ["secret/ends"],
    # Its advice to spread replicas, and its warnings about the mounts that a user has chosen, are no faults.
    "service": SERVICES,
    "stack": [*SERVICES, "release/slow"],
    "stats": ["node/low-memory", "node/low-disk-space"],
    "task": SERVICES,
    "top": "it shows the problems",
    "volume": ["volume/missing", "volume/left-behind", "node/logged-"],
}


def product_sources():
    for folder in "client", "core", "lib", "plugins", "sdk/kit", "swarmctl", "swarmd":
        for file in sorted((ROOT / folder).rglob("*.cpp")):
            if "tests" not in file.relative_to(ROOT).parts:
                yield str(file.relative_to(ROOT)), file.read_text()


def kinds_in_the_product():
    names = (ROOT / "lib/model/conditions/include/conditions/names.h").read_text()
    kinds = {"node/" + name for name in re.findall(r'string_view k\w+ = "([\w-]+)"', names)}
    for _, text in product_sources():
        for first, last in re.findall(r'ProblemKey\(\s*"(\w+)",[^,]+,\s*"([\w-]+)"', text):
            kinds.add(f"{first}/{last}")
    return kinds


class KindsTest(unittest.TestCase):
    maxDiff = None

    def test_each_kind_is_caused_and_cured_by_a_test(self):
        tests = "".join(file.read_text() for file in HERE.glob("*_problems_test.py"))
        self.assertEqual(kinds_in_the_product(), set(re.findall(r'self\.cure\("([^"]+)"', tests)))

    def test_no_key_is_made_in_a_way_that_this_test_cannot_see(self):
        for name, text in product_sources():
            if re.search(r"vector<Problem>|ProblemList", text):
                self.assertEqual(re.findall(r'(?:\.key = |push_back\(\s*\{)\s*"[^"]*"', text), [], name)

    def test_each_notice_has_a_reason(self):
        found = {name: count for name, text in product_sources()
                 if (count := len(re.findall(r"[.>]Notice\(", text)))}
        self.assertEqual(found, {name: len(reasons) for name, reasons in NOTICES.items()})

    def test_each_command_that_shows_a_state_is_covered(self):
        page = (ROOT / "docs/reference/commands.md").read_text()
        views = re.findall(r"^\| `(\w+) (?:ls|ps|check|inspect)\b|^`(audit|info|ready|stats|top)\b", page,
                           re.MULTILINE)
        self.assertEqual({first or second for first, second in views}, set(COMMANDS))
        named = {kind for kinds in COMMANDS.values() if isinstance(kinds, list) for kind in kinds}
        self.assertLessEqual(named, kinds_in_the_product())


if __name__ == "__main__":
    unittest.main()
