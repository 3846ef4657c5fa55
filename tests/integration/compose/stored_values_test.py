#!/usr/bin/python3
"""Secrets that get a new value, and variables that the cluster stores, on a real node."""
import json
from pathlib import Path

from image_archives import image_archive
from namespace_cluster import NamespaceCluster, main

PROJECT = """
name: shop
services:
  web:
    image: box:1
    command: [sh, -c, "exec sleep 999"]
    init: true
    restart: always
    deploy: {update_config: {monitor: 1ms}}
    env_file: .env
    environment: {URL: "db://${PASSWORD:?}", COLOR: "${COLOR:-}"}
    secrets: [{source: key, target: token}]
secrets: {key: {external: true}}
"""


class StoredValuesTest(NamespaceCluster):
    def attempt(self, *arguments, at=1, **more):
        return super().attempt(*arguments, at=at, **more)

    def grant(self, name, *flags):
        self.ctl("access", "grant", name, "--out", name, *flags)
        return ["-s", "tcp://10.77.0.1", "--credentials", name]

    def deploy(self, *connection, code=0):
        done = self.attempt(*connection, "stack", "deploy", "--resolve-image", "never")
        self.assertEqual(done.returncode, code, done.stderr.decode())
        return done.stderr.decode()

    def inside(self, script, service="shop_web"):
        return self.ctl("exec", service, "--", "sh", "-c", script).strip()

    def test(self):
        self.make_cluster(1)
        self.ctl("image", "load", "-", data=image_archive("box:1", {}, [("bin/sh", "/busybox")]))
        self.ctl("secret", "create", "key", data=b"leaked")
        self.ci = self.grant("ci", "--role", "deployer", "--stack", "shop", "--allow", "secret:key")
        Path("compose.yaml").write_text(PROJECT)
        Path(".env").write_text("PASSWORD=hunter2\nCOLOR=blue\n")
        self.deploy()
        self.try_lacking_variable()
        self.try_stored_variables()
        self.try_rights()
        self.try_new_secret()
        self.ctl("stack", "rm", "shop")
        self.assertEqual(self.ctl("stack", "env", "get", "PASSWORD"), "hunter3\n")
        self.ctl("service", "rm", "alone")
        self.ctl("secret", "rm", "key")
        self.assertEqual(self.ctl("secret", "ls", "-q"), "")
        self.try_copied_mounts()
        self.try_removal_after_update()
        self.try_lacking_variable_with_a_folder()

    def try_copied_mounts(self):
        web = {"image": "box:1", "command": ["sh", "-c", "exec sleep 999"], "stop_grace_period": "0s",
               "restart": "always", "deploy": {"update_config": {"monitor": "1ms"}}, "secrets": ["own"],
               "volumes": ["./conf:/conf:ro", "./src:/src"]}
        project = {"name": "shop", "services": {"web": web}, "secrets": {"own": {"file": "own"}}}
        Path("compose.yaml").write_text(json.dumps(project))
        Path("src").mkdir()
        for name in "own", "conf", "src/code":
            Path(name).write_text("old")
        self.deploy(*self.ci)
        for name in "conf", "src/code":
            Path(name).write_text("new")
            done = self.attempt(*self.ci, "compose", "restart", "web")
            self.assertNotEqual(done.returncode, 0)
            self.assertIn("compose up -d web", done.stderr.decode())
            Path(name).write_text("old")
        self.ctl(*self.ci, "compose", "restart", "web")
        done = self.attempt(*self.ci, "run", "web", "--", "sh", "-c", "echo made > /src/made")
        self.assertEqual(done.stderr.decode().count("`swarmctl cp shop_web:/src/. ./src`"), 1, done.stderr)
        self.ctl(*self.ci, "cp", "shop_web:/src/.", "./src")
        self.assertEqual(Path("src/made").read_text(), "made\n")

    def try_removal_after_update(self):
        self.ctl("secret", "update", "shop_own", data=b"fresh")
        versions = sorted(self.ctl("secret", "ls", "-q").split())
        for removal in ("compose", "down"), ("stack", "rm", "shop"):
            self.ctl(*removal)
            self.assertEqual(sorted(self.ctl("secret", "ls", "-q").split()), versions)
            self.assertIn("has replaced", self.deploy(*self.ci, code=255))
        Path("own").write_text("fresh")
        self.deploy(*self.ci)
        Path("own").write_text("old")
        self.assertIn("has replaced", self.deploy(*self.ci, code=255))
        self.ctl("compose", "down", "-v")
        self.assertEqual(self.ctl("secret", "ls", "-q"), "")

    def try_lacking_variable_with_a_folder(self):
        web = {"image": "box:1", "command": ["sh", "-c", "exec sleep 999"], "stop_grace_period": "0s",
               "environment": {"MODE": "${MODE:-dev}"}, "volumes": ["./rows:/rows"]}
        Path("compose.yaml").write_text(json.dumps({"name": "wiki", "services": {"web": web}}))
        Path(".env").write_text("MODE=production\n")
        self.ctl("compose", "up", "-d")
        self.ctl("compose", "down", "-v")
        Path(".env").unlink()
        self.assertIn("variable MODE is not set", self.attempt("compose", "up", "-d").stderr.decode())

    def try_lacking_variable(self):
        Path(".env").write_text("PASSWORD=hunter2\n")
        self.assertIn("variable COLOR is not set, but had a value for shop_web", self.deploy(code=255))

    def try_stored_variables(self):
        Path(".env").write_text("PASSWORD=hunter2\nCOLOR=blue\n")
        self.ctl("stack", "env", "import")
        self.ctl(*self.ci, "stack", "env", "set", "PASSWORD", data=b"hunter3\n")
        self.assertIn("a deployer has stored PASSWORD", self.deploy(code=255))
        self.assertIn("cannot unset", self.ctl(*self.ci, "stack", "env", "unset", "PASSWORD", code=255))
        self.ctl("stack", "env", "set", "PASSWORD=hunter3")
        warnings = self.deploy()
        self.assertIn(".env differs from the stored variables in PASSWORD", warnings)
        self.assertNotIn("hunter", warnings)
        self.assertEqual(self.inside("echo $URL $PASSWORD $COLOR"), "db://hunter3 hunter3 blue")
        Path(".env").unlink()
        self.ctl(*self.ci, "stack", "env", "set", "PASSWORD=other")
        self.ctl(*self.ci, "stack", "env", "set", "PASSWORD=hunter3")
        self.assert_deployment_changes_nothing()

    def assert_deployment_changes_nothing(self):
        before = json.loads(self.ctl("service", "inspect", "shop_web", "--format", "json"))
        self.deploy(*self.ci)
        self.assertEqual(json.loads(self.ctl("service", "inspect", "shop_web", "--format", "json"))["spec"],
                         before["spec"])

    def try_rights(self):
        viewer = self.grant("viewer", "--role", "viewer")
        other = self.grant("other", "--role", "deployer", "--stack", "blog")
        self.assertEqual(self.ctl(*viewer, "stack", "env", "ls", "-q"), "COLOR\nPASSWORD\n")
        for caller in viewer, other:
            self.ctl(*caller, "stack", "env", "get", "PASSWORD", code=255)
            self.ctl(*caller, "stack", "env", "set", "PASSWORD=hunter4", code=255)
            self.assertIn("PASSWORD must be set", self.ctl(*caller, "stack", "config", code=255))
        records = self.ctl("audit", "--format", "json")
        self.assertIn("ChangeVariables", records)
        self.assertNotIn("hunter", records + self.ctl("secret", "ls", "--format", "json"))

    def try_new_secret(self):
        self.ctl("service", "create", "--name", "alone", "--secret", "key", "--init",
                 "--update-monitor", "1ms", "box:1", "sh", "-c", "exec sleep 999")
        self.assertIn("secret update key", self.ctl("secret", "rm", "key", code=255))
        self.assertIn("secret update key", self.ctl("secret", "create", "key", data=b"x", code=255))
        version = self.ctl("secret", "update", "key", data=b"fresh")
        self.assertEqual(self.ctl("secret", "update", "key", data=b"fresh"), version)
        self.assertEqual(self.inside("cat /run/secrets/token"), "fresh")
        self.assertEqual(self.inside("cat /run/secrets/key", "alone"), "fresh")
        self.assert_deployment_changes_nothing()
        self.ctl(*self.ci, "stack", "rollback", "shop", "1", "--wait")
        self.assertEqual(self.inside("echo $PASSWORD; cat /run/secrets/token"), "hunter2\nfresh")
        self.ctl("service", "update", "alone", "--rollback", "--wait")
        self.assertEqual(self.inside("cat /run/secrets/key", "alone"), "fresh")
        self.assertIn("in use", self.ctl("secret", "rm", "key", code=255))


if __name__ == "__main__":
    main()
