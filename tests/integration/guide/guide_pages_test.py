#!/usr/bin/python3
"""Types the commands of docs/guide in the order of its pages, and compares the output that they show.

A folder stands in for S3, pebble for Let's Encrypt, local sockets for ssh, and `env` for 1Password.
tests/package/try-ssh plays the commands that install and upgrade machines, tests/package/try-tour the tour,
and from_compose_test.py the page that needs Compose.
"""
import os
import re
import subprocess
import sys
from contextlib import suppress
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
sys.path += [str(ROOT / "tests/package"), str(ROOT / "plugins/gateway/tests/cluster")]

import guide  # noqa: E402
from gateway_rig import DIRECTORY, GatewayRig  # noqa: E402
from namespace_cluster import BIN, main, shell, until  # noqa: E402
from stand_ins import stand_in  # noqa: E402

OLD_ENGINE = "unix:///run/old1.sock"
OVER_SSH = re.compile(r"swarmctl (init .*ssh://|node add|cluster upgrade)")
GRANT = re.compile(r"SWMCRD\S+")
# These only read. A reader repeats them until a task has started or a certificate has arrived.
REPEATABLE = re.compile(r'^curl |^swarmctl status|"select ')


def agrees(output, shown):
    """Ignores times and line breaks. A page may omit all output, or replace its end with "..."."""
    real, sample = (re.sub(r"\d{4}-\d\d-\d\d.*", "TIME", text).split() for text in (output, shown or "..."))
    return sample in (real, real[:len(sample) - 1] + ["..."])


class GuideTest(GatewayRig):
    def start_node(self, number, *flags):
        super().start_node(number, "--hostname", f"m{number}", *flags)

    def attempt(self, *arguments, at=1, **more):
        return super().attempt(*arguments, at=at, **more)

    def setUp(self):
        self.make_cluster(1)
        for image in ("nginx:alpine", "postgres:15"):
            self.ctl("image", "load", "-", data=stand_in(image))
        self.start_pebble(90 * 86400, {"shop.example.com": "10.77.0.1", "blog.example.com": "10.77.0.1",
                                       **{f"m{number}": f"10.77.0.{number}" for number in (1, 2, 3)}})
        self.replacements = {"s3:https://s3.example.com": str(self.home), "ssh://root@old1": OLD_ENGINE,
                             "gateway enable": f"gateway enable --acme {DIRECTORY} --acme-ca pebble.pem",
                             "op run --env-file secrets.env --": "env DB_PASSWORD=from-the-vault",
                             "-c compose.yaml": "-c compose.yaml -c database.yaml -c domain.yaml"}
        self.variables = {"laptop": {"SWARM_SOCKET": "/run/n1.sock"}, "m4": {"SWARM_SOCKET": "/run/n4.sock"},
                          "ci": {}, "ann": {}}
        self.compose_files, self.played, self.printed = ["compose.yaml"], set(), {}

    def finish(self, command, machine="laptop"):
        for old, new in self.replacements.items():
            command = command.replace(old, new)
        variables = {"PATH": f"{BIN}:{os.environ['PATH']}", "HOME": self.home, "TMPDIR": self.home,
                     "XDG_CONFIG_HOME": self.home / f"{machine}.config", "CURL_CA_BUNDLE": "acme.pem",
                     "COMPOSE_FILE": ":".join(self.compose_files), **self.variables[machine]}
        return subprocess.run(["bash", "-eo", "pipefail", "-c", re.sub("^curl", "curl -sS -m 10", command)],
                              env=variables, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, timeout=180)

    def type(self, command, machine="laptop", shown=""):
        code = 255 if shown.startswith("Error") else 1 if shown.startswith("OUTAGE") else 0
        runs = []

        def as_shown():
            runs.append(done := self.finish(command, machine))
            return done.returncode == code and agrees(done.stdout, shown)

        right = False
        with suppress(AssertionError):
            right = until(as_shown) if REPEATABLE.search(command) else as_shown()
        output = self.printed[command] = runs[-1].stdout
        print(f"{machine}$ {command}\n{output}", end="", flush=True)
        self.assertTrue(right, f"{command}: exit code {runs[-1].returncode}, expected {code}\n{shown}")
        return output

    def play(self, page, before=None):
        """`before` has a function for each heading that needs a preparation."""
        steps, files = guide.read(f"guide/{page}.md")
        self.played.add(page)
        self.printed, before = {}, dict(before or {})
        for name, text in files.items():
            if name == "+compose.yaml":
                self.compose_files.append(name := f"{page}.yaml")
            Path(name).write_text(text)
        for step in steps:
            before.pop(step.heading, lambda: None)()
            if step.text.startswith("export "):
                names = re.findall(r"(\w+)=", step.text)
                values = self.type(f"{step.text}; printenv {' '.join(names)}", step.machine)
                self.variables[step.machine].update(zip(names, values.splitlines()))
            elif not OVER_SSH.match(step.text):
                self.type(step.text, step.machine, step.shown)
            if re.match("swarmctl access grant .* --print", step.text):
                self.variables["ci"]["SWARM_GRANT"] = GRANT.search(self.printed[step.text])[0]
        self.assertFalse(before, f"{page}.md lacks these headings")

    def play_deploy(self):
        """The first release converges while the reader edits the site."""
        self.play("deploy", {"Change it, and go back": lambda: until(
            lambda: "converged" in self.ctl("stack", "history", "shop"))})

    def expect(self, part_of_command, pattern):
        output, = (text for command, text in self.printed.items() if part_of_command in command)
        self.assertRegex(output, pattern)

    def start_docker_swarm(self):
        shell("""ip netns add h9; ip link add v9 type veth peer name eth0 netns h9
                 ip link set v9 master hub up; ip -n h9 addr add 10.77.0.9/24 dev eth0
                 ip -n h9 link set eth0 up; ip -n h9 link set lo up; echo {} > old1.json""")
        self.start(9, "old1", "dockerd", "-H", OLD_ENGINE, "--config-file", "old1.json", "--exec-root",
                   "/run/old1", "--data-root", self.home / "old1", "--pidfile", "/run/old1.pid",
                   "--exec-opt", "native.cgroupdriver=cgroupfs", "--cgroup-parent", f"/{self.home.name}-9")
        docker = f"docker -H {OLD_ENGINE}"
        until(lambda: self.finish(f"{docker} version").returncode == 0)
        for image in ("wiki:1", "busybox:latest"):
            Path("image.tar").write_bytes(stand_in(image))
            self.type(f"{docker} load -i image.tar")
        self.type(f"""{docker} swarm init --advertise-addr 10.77.0.9 > /dev/null
                      echo old-key | {docker} secret create wiki_key -
                      {docker} stack deploy -c wiki.yaml --resolve-image never wiki""")
        task = until(lambda: self.finish(f"{docker} ps -q").stdout.strip())
        self.type(f"{docker} exec {task} sh -c 'echo How to pack a teapot > /data/index.html'")

    def visit_the_preview(self):
        self.type("curl -k --connect-to ::m1: https://pr-42.preview.example.com", shown="From CI")
        self.type("swarmctl exec pr-42_db -- cat /run/secrets/db_password", "ci", "from-the-vault")

    def release_a_broken_database(self, grant):
        self.variables["ci"]["SWARM_GRANT"] = grant
        Path("typo.yaml").write_text("services: {db: {command: postgres -c max_conections=200}}")
        self.type("COMPOSE_FILE+=:typo.yaml swarmctl stack deploy shop --wait=false", "ci")

    def test_pages(self):
        self.play("install")
        self.expect("node ls", "m1 .*READY")
        self.play_deploy()
        self.play("database", {"Move it to another node": lambda: self.add_node(2)})
        self.assertRegex(self.ctl("volume", "ls"), "shop_data .*m2")
        self.play("domain")
        self.expect("gateway ls", "shop.example.com.* acme")

        Path("site/index.html").write_text("From CI")
        self.play("ci")
        self.expect("stack history", "grant:ci .*converged")
        self.type("curl https://shop.example.com", shown="From CI")
        self.assertEqual(self.finish("swarmctl service ls", "ci").returncode, 255, "the old grant works")
        renewed = GRANT.search(self.printed["swarmctl access renew ci --print"])[0]
        production = set(self.printed)

        self.play("previews", {"Remove the preview": self.visit_the_preview})
        self.expect("stack rm \"pr", "volume pr-42_data removed")
        self.assertNotRegex(self.ctl("volume", "ls") + self.ctl("stack", "ls"), "pr-42|staging")
        workflow = re.findall(r"- run: (.*)", (ROOT / "docs/guide/previews.md").read_text())
        self.assertEqual(len(set(workflow) & (production | set(self.printed))), 4, workflow)

        self.play("backup", {"Restore the whole cluster": lambda: self.add_host(4)})
        self.expect("backup ls", "shop_data")
        self.assertIn("shop_data.replaced-1", self.ctl("volume", "ls"))
        self.play("teams")
        self.expect("audit", "blog_web")
        self.assertEqual(self.finish("swarmctl service ls", "ann").returncode, 255, "the revoked grant works")
        self.play("upgrade")

        self.release_a_broken_database(renewed)
        self.play("site-is-down")
        self.expect("--tail", "FATAL")
        self.expect("--grep", "FATAL")
        self.expect("service history", "(?s)grant:ci.*max_conections")

        self.play("from-docker-swarm", {"1. Copy images and secrets": self.start_docker_swarm})
        self.type("swarmctl exec wiki_app -- cat /run/secrets/wiki_key", shown="old-key")
        pages = {page.stem for page in ROOT.glob("docs/guide/*.md")}
        self.assertEqual(self.played | {"from-compose", "tour"}, pages)


if __name__ == "__main__":
    main("crun", "busybox", "haproxy", "pebble", "restic", "dockerd", "docker", "curl", "openssl")
