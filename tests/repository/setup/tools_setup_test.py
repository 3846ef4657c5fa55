#!/usr/bin/env python3
"""Runs tools/setup with fakes of apt's programs. The real ones are not in its PATH."""
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

SETUP = Path(__file__).resolve().parents[3] / "tools/setup"
FAKES = {
    "id": 'echo "${USER_ID:-0}"',
    "fetch/unpacked": "",
    "install-toolchain": "",
    "dpkg-query": "echo 'config-files ccache'; sed 's/^/installed /' installed",
    "apt-cache": r"""
        if [ "$1" = pkgnames ]; then [[ " $NOT_OFFERED " == *" $2 "* ]] || echo "$2"; exit; fi
        echo policy >> calls
        [ -e lists ] || exit 0
        for name in "${@:2}"; do
          [[ " $NOT_OFFERED " == *" $name "* ]] && version='(none)' || version=1:2.0
          printf '%s:\n  Installed: (none)\n  Candidate: %s\n' "$name" "$version"
        done""",
    "apt-get": r"""
        echo "$1" >> calls
        if [ "$1" = update ]; then : > lists; exit; fi
        usr/sbin/policy-rc.d
        [ $? -eq 101 ] || ERROR='services would start'
        echo "${ERROR:-debconf: delaying package configuration}" >&2
        [ -z "$ERROR" ] || exit 100
        printf '%s\n' "${@:2}" | sed '/^-/d' >> installed""",
}


class SetupTest(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.bin = self.root / "usr/sbin"
        (self.bin / "fetch").mkdir(parents=True)
        for name in ("awk", "chmod", "dirname", "fold", "rm", "sed", "tail"):
            (self.bin / name).symlink_to(shutil.which(name))
        for name, script in FAKES.items():
            self.program(name, script)
        shutil.copy(SETUP, self.bin)
        self.have()

    def program(self, name, script=""):
        (self.bin / name).write_text(f"#!/bin/bash\n{script}\n")
        (self.bin / name).chmod(0o755)

    def have(self, *packages):
        (self.root / "installed").write_text("".join(f"{name}\n" for name in packages))

    def read(self, name):
        return set((self.root / name).read_text().split())

    def run_setup(self, *arguments, code=0, **environment):
        (self.root / "calls").write_text("")
        done = subprocess.run([self.bin / "setup", *arguments], cwd=self.root, text=True,
                              env={"PATH": self.bin, "DPKG_ROOT": self.root, **environment},
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual(done.returncode, code, done.stdout)
        self.assertFalse((self.bin / "policy-rc.d").exists())
        return done.stdout

    def test_installs_with_one_line_and_then_asks_apt_nothing(self):
        self.assertRegex(self.run_setup(), r"\AInstalling \d+ packages \.\.\.\n\Z")
        self.assertLessEqual({"ccache", "clang-22", "node-xterm"}, self.read("installed"))
        self.assertNotIn("docker.io", self.read("installed"))
        self.assertEqual(self.run_setup(), "")
        self.assertEqual(self.read("calls"), set())

    def test_the_short_run_gets_no_servers_and_no_linters(self):
        self.program("fetch/unpacked", "false")
        self.run_setup("--short-tests")
        self.assertLessEqual({"ccache", "busybox-static", "iproute2"}, self.read("installed"))
        self.assertFalse({"docker.io", "etcd-server", "chromium", "mypy"} & self.read("installed"))

    def test_takes_dockers_client_where_it_is_a_package(self):
        self.run_setup("--tests")
        self.assertLessEqual({"docker.io", "docker-cli"}, self.read("installed"))

    def test_does_not_miss_dockers_client_where_the_engine_has_it(self):
        self.assertNotIn("docker-cli", self.run_setup("--tests", NOT_OFFERED="docker-cli"))
        self.program("docker")
        self.assertEqual(self.run_setup("--tests"), "")
        self.assertEqual(self.read("calls"), set())

    def test_keeps_an_installed_alternative(self):
        self.have("docker-ce", "containerd.io")
        self.program("docker")
        self.run_setup("--tests")
        self.assertFalse({"docker.io", "docker-cli", "runc"} & self.read("installed"))

    def test_takes_the_first_alternative_that_is_offered(self):
        self.run_setup(NOT_OFFERED="pkgconf")
        self.assertEqual({"pkgconf", "pkg-config", "busybox-static", "busybox"} & self.read("installed"),
                         {"pkg-config", "busybox-static"})

    def test_says_once_what_is_lost_without_an_optional_package(self):
        self.assertIn("no node-xterm, so the web view has no", self.run_setup(NOT_OFFERED="node-xterm"))
        self.assertEqual(self.run_setup(NOT_OFFERED="node-xterm"), "")
        self.assertEqual(self.read("calls"), {"policy"})

    def test_installs_nothing_if_a_required_package_is_not_offered(self):
        self.assertIn("does not offer these packages:\n  crun\n", self.run_setup(code=1, NOT_OFFERED="crun"))
        self.assertEqual(self.read("installed"), set())

    def test_shows_why_apt_has_failed(self):
        self.assertIn("E: the disk is full", self.run_setup(code=1, ERROR="E: the disk is full"))

    def test_gives_another_user_the_command(self):
        self.assertRegex(self.run_setup(code=1, USER_ID="1000"), r"apt-get install [^|]* ccache [^|]*\Z")
        self.assertEqual(self.read("calls"), {"policy"})

    def test_lets_another_user_go_on_without_an_optional_package(self):
        self.run_setup(NOT_OFFERED="node-xterm")
        self.assertIn("node-xterm is not installed", self.run_setup(USER_ID="1000"))

    def test_uses_sudo_for_another_user_who_may(self):
        self.program("sudo", "false")
        self.assertIn("apt-get install", self.run_setup("--tour", code=1, USER_ID="1000"))
        self.program("sudo", '[ "$1" = -n ] || USER_ID=0 exec "$@"')
        self.run_setup("--tour", USER_ID="1000")
        self.assertLessEqual({"ccache", "haproxy", "restic"}, self.read("installed"))

    def test_takes_the_default_clang_of_a_newer_system(self):
        self.run_setup(NOT_OFFERED="clang-22")
        self.assertIn("clang", self.read("installed"))

    def test_lists_the_needs_and_a_way_on_without_apt(self):
        (self.bin / "apt-get").unlink()
        said = self.run_setup(code=1)
        for word in ("ccache", "libgrpc++-dev", "node-xterm", "SWARM_SETUP=skip"):
            self.assertIn(word, said)
        self.assertEqual(self.run_setup("--tests", SWARM_SETUP="skip"), "")

    def test_installs_nothing_with_a_compiler_that_is_too_old(self):
        shutil.copy(SETUP.with_name("install-toolchain"), self.bin)
        for name in ("readlink", "sort", "uname"):
            (self.bin / name).symlink_to(shutil.which(name))
        self.program("g++", "echo 12")
        self.program("cmake", "echo cmake version 3.25.1")
        self.assertRegex(self.run_setup(code=1), r"(?s)needs GCC 16.*needs CMake 4.4.*/install-toolchain\n")
        self.assertEqual(self.read("installed"), set())
        self.program("g++", "echo 17.1.0")
        self.program("cmake", "echo cmake version 4.10.0")
        self.run_setup()

    def test_refuses_an_unknown_option(self):
        self.assertIn("usage:", self.run_setup("--test", code=2))


if __name__ == "__main__":
    unittest.main()
