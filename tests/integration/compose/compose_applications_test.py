#!/usr/bin/env python3
"""Takes the projects of the folder `applications` through their life on two default nodes. After each step,
a client outside the cluster must get the right version and all that it has stored, and stores one more note.

usage: compose_applications_test.py BUILD      exit code 77: not possible on this machine
"""
import base64
import gzip
import json
import os
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "package"))
import debian  # noqa: E402
import machines  # noqa: E402
import registry  # noqa: E402
import two_nodes  # noqa: E402
from machines import check  # noqa: E402
from two_nodes import await_text, in_parallel, request  # noqa: E402
from visitor import Visitor  # noqa: E402

PACKAGES = ("nginx,php8.2-fpm,php8.2-mysql,mariadb-server-core,mariadb-client-core,python3-django,"
            "python3-celery,python3-redis,gunicorn,redis-server,rabbitmq-server,nodejs,netbase")
# `routed` needs the network of `traefik`.
INDEPENDENT = ["php", "django", "rabbitmq", "node", "traefik"]
QUEUE = "/api/queues/%2F/notes"
# In seconds. All servers start at once, and a service returns to its node only after a minute.
PATIENCE = 300


def ask_broker(machine, method, path, **body):
    return request(machine, 8003, method, path, json.dumps(body) if body else None,
                   {"Authorization": "Basic " + base64.b64encode(b"guest:guest").decode()})[0]


def broker_page(machine):
    """Returns the broker's state in the form of the other pages. The messages stay in the queue."""
    answers = [ask_broker(machine, "GET", "/api/overview"),
               ask_broker(machine, "POST", QUEUE + "/get", count=1000, ackmode="ack_requeue_true",
                          encoding="auto")]
    if not all(answer.startswith("200 ") for answer in answers):
        return str(answers[::-1])
    overview, messages = (json.loads(answer[4:]) for answer in answers)
    # A write that was repeated may have arrived twice.
    notes = sorted({message["payload"] for message in messages})
    return " ".join(["200", overview["product_name"], overview["product_version"], *notes])


def domain_page(machine):
    return machines.output("curl", "--silent", "--fail", "--insecure", "--max-time", "20",
                           "--write-out", "%{onerror}error: %{errormsg}",
                           "--connect-to", "::%s:" % machine.address, "https://node.localhost")


def stop_swarmd(machine, signal):
    machine.type("systemctl kill --signal=%s swarmd" % signal)
    await_text("swarmd ends", lambda: machine.finish("systemctl is-active swarmd").stdout, "inactive\n")


class Applications(two_nodes.Cluster):
    def __init__(self, folder, build):
        super().__init__(folder, build)
        self.registry = registry.Registry(folder, "registry.test")
        for node in self.nodes.values():
            self.registry.introduce_to(node)
        self.layer = Path(folder, "layer.tar.gz")
        self.greeting, self.version, self.notes = "hello", "v1", []

    def publish(self, version):
        self.registry.push("debian:stable", [self.layer.read_bytes()],
                           Env=["PATH=/usr/sbin:/usr/bin", "VERSION=" + version])

    def up(self, flags="--pull missing"):
        """All services have one tag, so by default those without data would follow it."""
        def deploy(project):
            return self.deploy(project, "GREETING=" + self.greeting, flags)

        in_parallel(deploy, INDEPENDENT)
        deploy("routed")

    def await_pages(self, machine):
        plain = "%s %s" % (self.greeting, self.version)
        with_notes = " ".join(["200", plain, *self.notes])
        for name, fetch, text in [
                ("PHP", lambda: request(machine, 8001, "GET", "/")[0], with_notes),
                ("Django", lambda: request(machine, 8002, "GET", "/")[0], with_notes),
                ("RabbitMQ", lambda: broker_page(machine), with_notes),
                ("Node's port", lambda: request(machine, 8004, "GET", "/")[0], "200 " + plain),
                ("Node's domain", lambda: domain_page(machine), plain),
                ("Traefik", lambda: request(machine, 8005, "GET", "/", None, {"Host": "routed.test"})[0],
                 "200 " + plain)]:
            await_text("%s answers on %s" % (name, machine.name), fetch, text, PATIENCE)

    def store_note(self, machine):
        note = "note-%02d" % len(self.notes)
        for port in (8001, 8002):
            await_text("port %d takes a note" % port, lambda: request(machine, port, "POST", "/", note)[0],
                       "200 .*")
        await_text("RabbitMQ takes a note", lambda: ask_broker(
            machine, "POST", "/api/exchanges/%2F/amq.default/publish", routing_key="notes", payload=note,
            payload_encoding="string", properties={"delivery_mode": 2}), '200 {"routed":true}')
        self.notes.append(note)

    def await_status(self, pattern):
        await_text("the status", lambda: self.type("swarmctl status --no-trunc || true"), pattern, PATIENCE)

    def running_tasks(self):
        """Returns the names of their nodes by the tasks' IDs."""
        names = {node["id"]: node["description"]["hostname"] for node in self.ask("node ls")}
        return {task["id"]: names[task["node_id"]] for task in self.ask("task ls")
                if task["status"]["state"] == "RUNNING"}

    def judge(self):
        m1, m2 = self.nodes.values()
        self.await_pages(m1)
        self.store_note(m2)
        self.await_pages(m2)
        await_text("all tasks run on m1", lambda: " ".join({*self.running_tasks().values()}), "m1", PATIENCE)
        self.await_status("No problems. Services: 10 running, 1 complete.\n")

    def first_start(self):
        self.publish("v1")
        self.up()
        await_text("RabbitMQ creates the queue",
                   lambda: ask_broker(self.nodes["m2"], "PUT", QUEUE, durable=True), "20[14] ")
        self.judge()

    def restart(self):
        before = self.running_tasks()
        self.type("swarmctl service restart --wait php_proxy php_app php_db django_web django_worker "
                  "django_redis rabbitmq_broker node_web traefik_proxy routed_web")
        self.judge()
        check(not before.keys() & self.running_tasks().keys(), "a task was not restarted")

    def move_the_tag(self):
        """Until `pull_the_moved_tag`, no step may bring the new image."""
        before = self.running_tasks()
        self.publish("v2")
        self.up()
        check(self.running_tasks() == before, "a deployment of the same files has replaced a task")

    def crash(self):
        """Kills the first process of each container."""
        before = self.running_tasks()
        self.type("kill -KILL $(lsns --type pid --noheadings --output PID | grep -vw 1)")
        self.judge()
        check(not before.keys() & self.running_tasks().keys(), "a task did not crash")

    def reboot(self):
        for node in self.nodes.values():
            stop_swarmd(node, "PWR")
            node.end()
            node.power_on()
        self.judge()

    def kill_swarmd(self):
        """Traefik keeps running, so in the next step it needs the new socket to find its application."""
        before, m1 = self.running_tasks(), self.nodes["m1"]
        stop_swarmd(m1, "KILL")
        self.await_pages(m1)
        m1.type("systemctl start swarmd")
        self.judge()
        check(self.running_tasks() == before, "a task was replaced")

    def change_a_variable(self):
        self.greeting = "welcome"
        self.up()
        self.judge()

    def pull_the_moved_tag(self):
        self.version = "v2"
        self.up("--pull always")
        self.judge()

    def down_and_up(self):
        hostname = self.type("swarmctl exec rabbitmq_broker -- hostname").strip()
        for project in ["routed", *INDEPENDENT]:
            self.type("cd %s; swarmctl stack rm" % project)
        check(not self.ask("service ls"), "a service is left")
        self.up()
        # A new service has a new hostname, as under Compose. RabbitMQ finds its data only under the old name.
        self.type("swarmctl service update rabbitmq_broker --wait --hostname " + hostname)
        self.judge()

    def drain_and_return(self):
        """The Node server uses nothing of the machine, so it moves and returns without a failed request."""
        with Visitor([self.nodes["m2"]], fetch=domain_page):
            self.type("swarmctl node drain m1 --wait --timeout 4m")
            for service in ("php_db", "django_redis", "rabbitmq_broker", "traefik_proxy"):
                self.await_status(r".*%s [^\n]*waiting for [^\n]*node m1, which is drained.*" % service)
            self.type("swarmctl node activate m1")
            self.judge()


def main(folder, build):
    life = Applications(folder, build)
    return life.play(life.found, life.first_start, life.restart, life.move_the_tag, life.crash, life.reboot,
                     life.kill_swarmd, life.change_a_variable, life.pull_the_moved_tag, life.down_and_up,
                     life.drain_and_return)


def prepare(folder, _):
    shared = two_nodes.share("applications", folder)
    os.symlink(debian.output_of("../../tools/fetch/traefik"), shared / "programs")
    root = debian.output_of("debian-root", "bookworm", PACKAGES)
    files = subprocess.check_output(["tar", "-C", root, "--numeric-owner", "--exclude=./dev/*",
                                     "--exclude=./usr/share/doc", "--exclude=./usr/share/locale", "-c", "."])
    # Compression would take longer than all transfers together.
    Path(folder, "layer.tar.gz").write_bytes(gzip.compress(files, 0))


if __name__ == "__main__":
    machines.main(main, __doc__, [1], prepare)
