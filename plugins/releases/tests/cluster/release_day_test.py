#!/usr/bin/python3
"""Deploys, fails and rolls back from another host, through sshd and as a deployer, and kills the leader."""
import json
import re

from laptop_rig import BIN, SERVER, LaptopRig, main, until


class ReleaseDayTest(LaptopRig):
    plugins = (LaptopRig.plugins + ", components: [{use: defaults}, "
               "{use: admission-policy, rules: ['from=grant:ci allow=executor:process']}]")

    def write(self, version, web="exec sleep 600", more=""):
        (self.home / "key.txt").write_text(f"key {version}")
        (self.home / "compose.yaml").write_text(f"""
x-base: &base
  image: i
  labels: {{swarm.executor: process}}
  network_mode: none
  environment: {{VERSION: hush{version}}}
secrets: {{key: {{file: key.txt}}}}
services:
  migrate:
    <<: *base
    entrypoint: [sh, -c, 'echo {version} >> {self.home}/migrations']
  web:
    <<: *base
    entrypoint: [sh, -c, '{web}']
    secrets: [key]
    depends_on: {{migrate: {{condition: service_completed_successfully}}}}
    deploy: {{replicas: 2, update_config: {{monitor: 3s}}, restart_policy: {{delay: 1s}}}}
  {more}
""")

    def deploy(self, *flags, code=0):
        return self.ctl("stack", "deploy", "shop", "--resolve-image=never", "--wait=false", *flags, code=code)

    def history(self):
        return self.ctl("stack", "history", "shop", "--format",
                        "{{.Release}} {{.User}} {{.Origin}} {{.Outcome}}").splitlines()

    def assert_runs(self, version):
        self.assertIn(f"VERSION=hush{version}\n", self.ctl("exec", "shop_web", "--", "env"))

    def try_bad_releases(self):
        self.write(1)
        self.deploy("--atomic")
        self.assertIn("no other release that converged", self.ctl("stack", "rollback", "shop", code=255))
        extra = "extra: {<<: *base, entrypoint: [sleep, '600']}"
        self.write(2, web="exit 3", more=extra)
        self.deploy()
        until(lambda: self.history()[-1] == "2 grant:ci deploy failed")
        self.write(3, web="exit 4", more=extra)
        error = self.deploy("--wait", code=255)
        self.assertIn("would be removed", self.ctl("stack", "rollback", "shop", "--dry-run"))
        done = self.ctl(*re.search("undo the whole release with: swarmctl (.*)", error)[1].split(), "--wait")
        self.assertIn("service shop_migrate stays as it is", done)
        self.assertIn("runs release 1; shop_migrate of release 3 has run, and is not undone", done)
        self.assert_runs(1)
        self.assertNotIn("shop_extra", self.ctl("service", "ls"))
        self.assertEqual((self.home / "migrations").read_text(), "1\n2\n3\n")
        self.assertEqual(self.history(), ["1 grant:ci deploy converged", "2 grant:ci deploy failed",
                                          "3 grant:ci deploy failed", "4 grant:ci rollback to 1 converged"])
        self.assertIn("shop_web: environment: changed VERSION",
                      self.ctl("stack", "history", "shop"))

    def try_atomic(self):
        self.write(4, web="exit 5")
        self.assertIn("was rolled back to release 4", self.deploy("--atomic", code=255))
        self.write(4, more="late: {<<: *base, entrypoint: [sleep, '600'], "
                           "deploy: {placement: {constraints: [node.labels.none==1]}}}")
        self.assertIn("was rolled back to release 6",
                      self.deploy("--atomic", "--no-validate", "--timeout", "25s", code=255))
        self.assert_runs(1)

    def try_rights(self):
        admin = ("--context", "admin")
        self.ctl(*admin, "access", "grant", "eye", "--role", "viewer", "--out", "eye")
        self.ctl(*admin, "access", "grant", "blog", "--role", "deployer", "--stack", "blog", "--out", "blog")
        seen = self.ctl("--credentials", "eye", "stack", "history", "shop", "--format", "json")
        self.assertEqual(len(json.loads(seen)), 8)
        self.assertIn("VERSION", seen)
        self.assertNotIn("hush", seen)
        self.assertIn("environment: changed VERSION",
                      self.ctl("--credentials", "eye", "stack", "history", "shop"))
        self.assertIn("role viewer",
                      self.ctl("--credentials", "eye", "stack", "rollback", "shop", "2", code=255))
        self.assertIn("no stack named shop",
                      self.ctl("--credentials", "blog", "stack", "rollback", "shop", code=255))
        self.ctl(*admin, "service", "update", "shop_web", "--cap-add", "NET_ADMIN")
        self.assertRegex(self.history()[-1], "^9 socket update")
        self.ctl(*admin, "stack", "rollback", "shop", "8", "--wait")
        self.assertRegex(self.ctl("stack", "rollback", "shop", "9", code=255),
                         "(?s)NET_ADMIN.*was not changed")

    def try_dying_leader(self):
        self.write(5)
        self.deploy("--wait")
        self.ctl("service", "restart", "shop_web", "--wait")
        self.assertRegex(self.ctl("node", "ls"), r"m1 .*REACHABLE \*")
        rollback = self.start("rollback", *self.on_client, BIN / "swarmctl", "stack", "rollback", "shop",
                              "--wait")
        self.await_line(*rollback, "service shop_web updated")
        self.first.kill()
        self.assertEqual(rollback[0].wait(), 0, rollback[1].read_text())
        self.assert_runs(1)
        self.assertEqual(self.history()[-2:],
                         ["11 grant:ci deploy converged", "12 grant:ci rollback to 10 converged"])
        self.assertEqual(len(self.history()), 10)
        self.assertEqual((self.home / "migrations").read_text(), "1\n2\n3\n4\n5\n")

    def try_removal(self):
        newest = json.loads(self.ctl("stack", "history", "shop", "--format", "json"))[-2]
        self.ctl("secret", "rm", re.search(r"shop_key-\w+", json.dumps(newest))[0])
        self.assertIn("has been removed since", self.ctl("stack", "rollback", "shop", "11", code=255))
        self.ctl("stack", "rm", "shop")
        self.assertIn("no stack named shop", self.ctl("stack", "history", "shop", code=255))

    def try_refused_replacement(self):
        web = ("services: {web: {image: i, labels: {swarm.executor: process}, network_mode: none, "
               "entrypoint: [sleep, '600'], %s}}")
        (self.home / "compose.yaml").write_text(web % "environment: {VERSION: hush6}")
        self.deploy("--wait")
        (self.home / "compose.yaml").write_text(
            web % "cap_add: [NET_ADMIN], deploy: {mode: replicated-job}")
        self.assertRegex(self.deploy("--atomic", "--no-validate", code=255),
                         "(?s)shop_web removed.*was rolled back to release 1")
        self.assert_runs(6)

    def as_other_team(self, *arguments):
        return self.ctl("-s", f"ssh://{SERVER}/127.0.0.2:4242", "--credentials", "eu", *arguments)

    def deploy_other_team(self, flag):
        return self.as_other_team("stack", "deploy", "shop_eu", "-c", "eu.yaml", "--resolve-image=never",
                                  flag)

    def start_other_team(self):
        self.ctl("--context", "admin", "access", "grant", "eu", "--role", "deployer", "--stack", "shop_eu",
                 "--out", "eu", "--allow", "executor:process")
        (self.home / "eu.txt").write_text("eu")
        (self.home / "eu.yaml").write_text("""
services:
  web:
    image: i
    labels: {swarm.executor: process}
    network_mode: none
    entrypoint: [sleep, '600']
    secrets: [key]
secrets: {key: {file: eu.txt}}
""")
        self.deploy_other_team("--wait")

    def view_of_other_team(self):
        return [self.as_other_team("task", "ls", "--all", "-q"), self.as_other_team("secret", "ls", "-q"),
                self.as_other_team("stack", "history", "shop_eu", "--format", "{{.Release}} {{.Origin}}"),
                self.deploy_other_team("--dry-run")]

    def test_a_day(self):
        self.ctl("node", "drain", "m1", "--wait")
        self.move_to_another_host()
        self.assertIn("cannot connect to", self.ctl("-s", "/run/swarmd.sock", "node", "ls", code=255))
        self.ctl("context", "create", "admin", f"ssh://{SERVER}")
        self.ctl("--context", "admin", "access", "grant", "ci", "--role", "deployer", "--stack", "shop",
                 "--out", "ci")
        for address in ("tcp://127.0.0.1:4242", f"tcp://{SERVER}:4242"):
            error = self.ctl("-s", address, "--credentials", "ci", "service", "ls", code=255)
            self.assertIn("refused", error)
        self.ctl("context", "create", "ci", f"ssh://{SERVER}", f"ssh://{SERVER}/127.0.0.2:4242",
                 "--credentials", "ci")
        self.start_other_team()
        before = self.view_of_other_team()
        self.ctl("context", "use", "ci")
        self.try_bad_releases()
        self.try_atomic()
        self.try_rights()
        self.try_dying_leader()
        self.try_removal()
        self.try_refused_replacement()
        self.assertEqual(self.view_of_other_team(), before)


if __name__ == "__main__":
    main()
