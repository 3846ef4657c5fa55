#!/usr/bin/python3
"""Types every example of swarmctl's help, on the cluster that the first pages of docs/guide create."""
import shlex
from pathlib import Path

import guide_pages_test
from help_pages import all_commands, examples_of
from namespace_cluster import main, until
from stand_ins import stand_in


class ExamplesTest(guide_pages_test.GuideTest):
    test_pages = None

    def run_examples(self, commands, machine="laptop"):
        for command in commands.split(", "):
            self.untried.remove(command)
            for example in examples_of(command):
                self.run_example(example, machine)

    def run_example(self, example, machine):
        if guide_pages_test.OVER_SSH.match(example):
            # tests/package/try-ssh types these lines of the guide.
            pages = (guide_pages_test.guide.read(f"guide/{page}.md")[0] for page in ("install", "upgrade"))
            self.assertIn(example, [step.text for steps in pages for step in steps])
        elif " -it " in example:
            typed = f"echo 'echo $((6 * 7)); exit' | script -qec {shlex.quote(example)}"
            self.assertIn("42", self.type(typed))
        elif "port-forward" in example:
            # It runs until it is stopped.
            self.assertIn("Forwarding", self.finish(f"{example} --timeout 5s").stdout)
        else:
            self.type(example, machine)

    def test_examples(self):
        self.untried = {command for command in all_commands() if examples_of(command)}
        self.play_deploy()
        self.play("database", {"Move it to another node": lambda: self.add_node(2)})
        self.play("domain")
        self.type("swarmctl volume move shop_data m1")
        Path("dump.sql").write_text("select item from orders")
        Path("wiki.tar").write_bytes(stand_in("wiki:1"))
        # Neither a Docker Engine nor a chat server runs here.
        self.replacements |= {"docker save wiki:1": "cat wiki.tar",
                              "https://chat.example.com": "http://127.0.0.1:1"}
        self.add_host(4)
        self.run_examples("init", "m4")

        Path("site/index.html").write_text("Open")
        self.run_examples("stack deploy, stack history, stack ps, stack logs, stack watch, status")
        self.run_examples("web, events, service ls, service logs, service history")
        self.run_examples("exec, run, cp, port-forward, secret create, image load, image prune")
        Path("production.env").write_text("SMTP_PORT=587")
        self.run_examples("secret update, stack env set, stack env import")
        self.run_examples("compose config, compose build, compose up, compose ps, compose logs, compose cp")
        self.run_examples("compose exec, compose run, compose restart, compose stop, compose start")
        self.run_examples("service create, service scale, service update")
        self.run_examples("gateway enable, gateway ls, gateway trust, gateway root, gateway logs")
        self.run_examples("stack rollback, stack ls, stats, top, completion bash")
        self.run_examples("volume export, volume import, volume copy, volume ls, volume remove")
        self.run_examples("backup enable, backup run, backup ls, backup verify, backup restore, backup key")
        self.run_examples("backup cancel, backup unlock")
        self.run_examples("access grant, access update, access inspect, access ls")
        self.run_examples("context create, context use", "ann")
        self.run_examples("access renew")
        self.run_examples("context update", "ann")
        self.type("swarmctl service ls", "ann")
        self.run_examples("access revoke, audit, volume move, network check, notify add")
        self.run_examples("node ls, node update, node drain, node activate, node add, cluster upgrade")
        self.add_host(3)
        self.variables["m3"] = {"SWARM_SOCKET": "/run/n3.sock"}
        self.type("swarmctl node join-command manager -q > token.txt")
        self.run_examples("join", "m3")
        self.type("swarmctl node demote m2")
        until(lambda: self.ctl("node", "ls").count("REACHABLE") == 2)
        self.cut_power(2)
        until(lambda: "DOWN" in self.ctl("node", "ls"))
        self.run_examples("volume forget, node remove, stack remove, compose down")

        self.add_host(5)
        self.variables["m5"] = {"SWARM_SOCKET": "/run/n5.sock"}
        self.type("swarmctl init --from s3:https://s3.example.com/shop-backups --key-file swarm-backup.key",
                  "m5")
        self.run_examples("backup resume", "m5")
        self.assertEqual(self.untried, set())


if __name__ == "__main__":
    main("crun", "busybox", "haproxy", "pebble", "restic", "openssl", "curl", "script")
