#!/usr/bin/env python3
"""A user's plugin keeps its place, whatever plugins swarmd ships."""
import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

BUILD = Path(os.environ["SWARM_BUILD_DIR"])
SWARMD = BUILD / "bin/swarmd"


class OwnPluginsTest(unittest.TestCase):
    """The plugins of the tests have the setting `size`, which no shipped one accepts."""

    def setUp(self):
        self.home = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def install(self, name, folder="mine"):
        (self.home / folder).mkdir(0o755, exist_ok=True)
        return Path(shutil.copy(BUILD / f"namesake_plugins/libswarm_{name}.so", self.home / folder))

    def configure(self, plugins, path="mine"):
        (self.home / "c.yaml").write_text(
            "node: {state_dir: state}\nlisten: {remote: '127.0.0.1:0', control: {socket: ./s}}\n"
            f"plugins: {{path: [{path}], {plugins}}}\n")

    def swarmd(self, *arguments, code=0):
        done = subprocess.run([SWARMD, *arguments], cwd=self.home, text=True, timeout=60,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual(done.returncode, code, done.stdout)
        return done.stdout

    def check(self, plugins="", *flags, code=0, path="mine"):
        self.configure(plugins, path)
        return self.swarmd(*flags, "config", "check", "c.yaml", code=code)

    def test_a_node_loads_it_and_logs_that(self):
        own = self.install("schedules")
        self.configure("executor: [{use: sim}], network: {use: none}, control: [], "
                       "components: [{use: schedules, size: 2}]")
        note = "mine/libswarm_schedules.so is used in place of the shipped plugin schedules"
        with subprocess.Popen([SWARMD, "-c", "c.yaml"], cwd=self.home, text=True, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT) as node:
            try:
                self.assertIn(note, node.stdout.readline())
            finally:
                node.kill()
        self.assertRegex(self.swarmd("-c", "c.yaml", "plugins"), r"\nschedules +1\.0\.0 .* used ")
        own.unlink()
        self.assertIn('unknown key "size"', self.swarmd("config", "check", "c.yaml", code=1))

    def test_every_shipped_plugin_gives_way(self):
        (self.home / "mine").mkdir(0o755)
        names = [file.name for file in (BUILD / "plugins").glob("libswarm_*.so")]
        self.assertIn("libswarm_notify.so", names)
        for name in names:
            (self.home / "mine" / name).touch(0o644)
        uses = (name.removeprefix("libswarm_").removesuffix(".so").replace("_", "-") for name in names)
        said = self.check("components: [%s]" % ", ".join("{use: %s}" % use for use in uses), code=1)
        for name in names:
            self.assertRegex(said, f"plugin file mine/{name} refused: .* so fix or remove it")

    def test_the_flag_comes_first_and_the_shipped_folder_last(self):
        self.install("schedules")
        self.install("schedules", "flag")
        self.assertIn("Warning: mine/libswarm_schedules.so", self.check(path=f"{BUILD}/plugins/, mine"))
        self.assertIn("flag/libswarm_schedules.so is used in place of mine/libswarm_schedules.so",
                      self.check("", "--plugin-path", "flag"))
        self.assertNotIn("in place of", self.check(path=f"{BUILD}/plugins"))

    def test_the_defaults_do_not_add_it_to_another_section(self):
        self.install("dockerapi")
        self.check("components: [{use: defaults}, {use: dockerapi, size: 2}]")
        self.check("components: [{use: dockerapi, size: 2}], control: [{use: defaults}]")

    def test_an_error_about_it_names_its_file(self):
        self.install("dockerapi")
        self.assertRegex(self.check(code=1), r"not control\nWarning: mine/libswarm_dockerapi.so is used in")

    def test_a_former_name_of_a_shipped_plugin_is_free(self):
        self.install("standalone")
        self.check("components: [{use: standalone, size: 2}]")

    def test_the_short_name_of_a_consensus_may_be_that_of_a_shipped_plugin(self):
        self.install("consensus_notify")
        self.check("consensus: {use: notify, size: 2}")
        for plugin in ("notify", "consensus-notify"):
            self.assertRegex(self.swarmd("-c", "c.yaml", "plugins"), rf"\n{plugin} .* used ")

    def test_an_executor_may_have_the_name_of_a_shipped_component(self):
        self.check("executor: [{use: sim, name: notify}]")
        self.assertIn("named twice", self.check("executor: [{use: sim, name: agent}]", code=1))

    def test_a_folder_that_gives_no_plugin_is_named(self):
        self.assertIn(f"folder {self.home.resolve()}/mine cannot be searched: No such file", self.check())
        self.assertIn("c.yaml cannot be searched: Not a directory", self.check(path="c.yaml"))
        self.assertIn("has no plugin", self.check(path="."))


if __name__ == "__main__":
    unittest.main()
