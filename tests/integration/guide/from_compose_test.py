#!/usr/bin/env python3
"""Follows docs/guide/from-compose.md with Docker Compose and PostgreSQL, and then makes the mistake of not
stopping Compose. A client notes each committed row, and all these rows must be there after each step.

usage: from_compose_test.py BUILD      exit code 77: not possible on this machine
"""
import itertools
import os
import re
import shutil
import sys
import threading
from pathlib import Path

sys.path += [str(Path(__file__).resolve().parents[2] / name) for name in ("package", "support")]
import built  # noqa: E402
import debian  # noqa: E402
import guide  # noqa: E402
import machines  # noqa: E402
from image_archives import image_archive  # noqa: E402
from machines import check, eventually, output  # noqa: E402

PROGRAMS = "/usr/lib/postgresql/15/bin"
DATA, NOTES = "/var/lib/postgresql/data", "/notes"
# The layer has a new database in /data, and no pg_isready. Each server has the process ID 1, as in Docker's
# image, so PostgreSQL's own lock file does not keep a second server out.
SERVER = f"""/busybox --install -s /bin
printf '#!/bin/sh\\nexec psql -U postgres -c "select 1" "$@"\\n' > /bin/pg_isready; chmod +x /bin/pg_isready
[ -s {DATA}/PG_VERSION ] || {{ cp -a /data/. {DATA}; echo 'host all all all trust' >> {DATA}/pg_hba.conf; }}
chown -R postgres: {DATA}; chmod 700 {DATA}
exec start-stop-daemon -S -c postgres -n none -a {PROGRAMS}/postgres -- -D {DATA} -h '*' -k '' -c jit=off
"""
DOCKER = {"DOCKER_HOST": "unix:///run/docker.sock", "DOCKER_CONFIG": "/srv/client"}


class Shop(built.Cluster):
    def __init__(self, folder, build):
        self.machine = built.Machine("m1", "10.0.0.1", folder, build)
        self.nodes, self.cut_off = {"m1": self.machine}, None
        self.steps, _ = guide.read("guide/from-compose.md")
        self.committed = set()

    def finish(self, command):
        done = self.machine.finish("exec 2>&1; cd /srv/shop; PATH=/srv:$PATH; " + command, **DOCKER)
        print(f"m1# {command}\n{done.stdout}", end="")
        return done

    def must(self, command):
        done = self.finish(command)
        check(done.returncode == 0, command + " has failed")
        return done.stdout

    def follow(self, heading):
        steps = [step for step in self.steps if step.heading.startswith(heading)]
        check(steps, "the page has no commands under " + heading)
        for step in steps:
            done = self.finish(step.text)
            check((done.returncode != 0) == ("Error: " in step.shown), f"exit code {done.returncode}")
            check(step.shown.removesuffix("...\n") in done.stdout, "the page shows\n" + step.shown)
            if step.text == "swarmctl init":
                self.await_nodes()

    def sql(self, statement):
        return output(PROGRAMS + "/psql", "host=10.0.0.1 user=postgres connect_timeout=3", "-Atc", statement)

    def order(self):
        pause = threading.Event()
        for row in map(str, itertools.count()):
            if "INSERT 0 1" in self.sql(f"insert into orders values ({row})"):
                self.committed.add(row)
            pause.wait(0.1)

    def expect(self, server):
        """The only server is in a container of that name, takes new rows, and has all earlier ones."""
        before = len(self.committed)
        eventually("the client commits rows", lambda: len(self.committed) > before + 10)
        names = self.must("docker ps --format '{{.Names}}'")
        check(re.fullmatch(server + r"\S*\n", names), f"these containers run instead of {server}: {names}")
        rows = set(self.committed)
        lost = rows - set(self.sql("select id from orders").split())
        check(not lost, f"{len(lost)} of {len(rows)} rows are lost")
        print(f"  all {len(rows)} rows are there")

    def run_under_compose(self):
        self.machine.type("setsid dockerd > /run/dockerd.log 2>&1 < /dev/null &")
        eventually("the engine answers",
                   lambda: not self.machine.finish("/srv/docker ps", **DOCKER).returncode)
        self.must("docker load -i ../image.tar && docker compose up --detach --wait")
        check("CREATE" in self.sql("create table orders (id integer)"), "the database does not answer")
        threading.Thread(target=self.order, daemon=True).start()
        self.expect("shop-db-1")
        self.must("systemctl start swarmd")

    def move(self):
        """The tag has moved since the container was created, and a VOLUME of the image has a file."""
        image = self.must("docker inspect --format '{{.Image}}' shop-db-1")
        self.must(f"docker exec shop-db-1 sh -c 'echo kept > {NOTES}/note' && docker load -i ../newer.tar")
        tagged = self.must("docker images -q postgres:15")
        self.follow("1.")
        self.follow("2.")
        self.expect("shop_db")
        self.must("swarmctl service restart --wait shop_db && swarmctl stack deploy")
        check(self.must("docker inspect --format '{{.Image}}' $(docker ps -q)") == image, "a new image runs")
        check(self.must("docker images -q postgres:15") == tagged, "the engine's tag has moved")
        check("kept" in self.must(f"swarmctl exec shop_db -- cat {NOTES}/note"), "the volume is empty")

    def go_back(self):
        self.follow("Go back")
        self.expect("shop-db-1")

    def deploy_without_stopping_compose(self):
        done = self.finish("swarmctl stack deploy --wait")
        check(done.returncode and "`docker compose -p shop down`" in done.stdout, "it was not refused")
        check(not self.ask("service ls"), "the refused deployment has created a service")
        self.expect("shop-db-1")

    def deploy_with_dockers_client(self):
        self.must("(echo 'version: \"3.8\"'; cat compose.yaml) | "
                  "docker -H unix:///run/swarmd-docker.sock stack deploy -c - --resolve-image never shop")
        task = self.await_task("shop_db", "names the project",
                               lambda task: "shop-db-1" in task["status"]["err"])
        print("  " + task["status"]["err"])
        self.must("systemctl restart swarmd")
        self.expect("shop-db-1")
        self.must(re.search("`(docker .*)`", task["status"]["err"])[1])
        self.expect("shop_db")


def main(folder, build):
    shop = Shop(folder, build)
    return shop.play(shop.run_under_compose, shop.move, shop.go_back, shop.deploy_without_stopping_compose,
                     shop.deploy_with_dockers_client)


def prepare(folder, _):
    if not (shutil.which("docker") and shutil.which("dockerd") and os.path.exists(PROGRAMS + "/psql")):
        machines.skip("needs docker, dockerd and PostgreSQL's client")
    shared = Path(folder, "shared")
    for name in "shop", "client/cli-plugins":
        (shared / name).mkdir(parents=True)
    # The machine has a /usr/local/bin of its own.
    shutil.copy(shutil.which("docker"), shared / "docker")
    os.symlink(debian.output_of("../../tools/fetch/compose") + "/docker-compose",
               shared / "client/cli-plugins/docker-compose")
    (shared / "shop/compose.yaml").write_text(guide.read("guide/from-compose.md")[1]["compose.yaml"])
    settings = {"Cmd": ["sh", "-c", SERVER], "Env": [f"PATH={PROGRAMS}:/bin"], "StopSignal": "SIGINT",
                "Volumes": {DATA: {}, NOTES: {}}}
    layer = Path(debian.output_of("small-layers"), "postgresql.tar.gz")
    for name in "image", "newer":
        image = image_archive("postgres:15", {**settings, "Labels": {"version": name}},
                              [("bin/sh", "/busybox")], [layer])
        (shared / f"{name}.tar").write_bytes(image)


if __name__ == "__main__":
    machines.main(main, __doc__, [1], prepare)
