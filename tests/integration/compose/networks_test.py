#!/usr/bin/python3
"""A project's networks on a real node: fixed addresses, changed networks, Docker's socket as Traefik
sees it, and networks that are shared with projects under Docker Compose."""
import json
import os
import subprocess
from pathlib import Path

from image_archives import image_archive
from namespace_cluster import HUB, NamespaceCluster, main, until

TOOLS = Path(__file__).resolve().parents[3] / "tools"
ENGINE = "unix:///run/engine1.sock"
LINKS = [("bin/" + name, "/busybox") for name in ("sh", "wget", "httpd", "ip", "hostname", "nslookup")]
IMAGE = {"Env": ["PATH=/bin"], "ExposedPorts": {"80/tcp": {}}, "StopSignal": "SIGKILL"}
SERVE = "echo -n $PAGE > /index.html; httpd -h /; while [ ! -e /crash ]; do /busybox sleep 0.1; done; exit 1"


def server(page, script="", **more):
    return {"image": "box:1", "command": ["sh", "-c", script + SERVE], "environment": {"PAGE": page},
            "restart": "always", **more}


def output(*command, **more):
    return subprocess.run(command, capture_output=True, text=True, timeout=180, **more).stdout


def fetched(name):
    return output(TOOLS / "fetch" / name, "--where").strip()


class Project(NamespaceCluster):
    def attempt(self, *arguments, at=1, **more):
        return super().attempt(*arguments, at=at, **more)

    def setUp(self):
        self.make_cluster(1)
        self.ctl("image", "load", "-", data=image_archive("box:1", IMAGE, LINKS))

    def write(self, name, services, networks):
        project = {"services": services, "networks": networks or {}}
        Path(name + ".yaml").write_text(json.dumps(project).replace("$", "$$"))

    def deploy(self, name, services, networks=None, *flags, code=0):
        self.write(name, services, networks)
        done = self.attempt("stack", "deploy", name, "-c", name + ".yaml", *flags)
        said = (done.stdout + done.stderr).decode()
        self.assertEqual(bool(done.returncode), bool(code), said)
        return said

    def inside(self, service, script):
        return self.attempt("exec", service, "sh", "-c", script).stdout.decode()

    def await_page(self, service, host, page):
        until(lambda: self.inside(service, f"/busybox timeout 2 wget -qO- http://{host}/") == page)

    def page_on_node(self, url, *flags):
        return output("nsenter", "--net=/run/netns/h1", "curl", "-sfm2", "--noproxy", "*", *flags, url)

    def task(self, service):
        tasks = json.loads(self.attempt("service", "ps", service, "--format", "json").stdout or "[]")
        return next((task["id"] for task in tasks
                     if task["desired_state"] == task["status"]["state"] == "RUNNING"), None)

    def crash(self, service):
        before = until(lambda: self.task(service))
        self.inside(service, ": > /crash")
        until(lambda: self.task(service) not in (None, before))

    def docker(self, *arguments, at="unix:///run/n1-docker.sock"):
        return output("docker", "-H", at, *arguments)

    def reboot(self):
        self.cut_power(1)
        self.restore_power(1)


class OnDocker:
    def executor_of(self, number):
        self.start(1, "engine1", "dockerd", "-H", ENGINE, "--data-root", self.home / "engine1", "--exec-root",
                   "/run/engine1", "--pidfile", "/run/engine1.pid", "--cgroup-parent", f"/{self.home.name}-1")
        until(lambda: self.docker("info", "--format", "{{.ID}}", at=ENGINE).strip())
        return f"use: docker, engine: '{ENGINE}'"

    def restore_power(self, number):
        subprocess.run(["sh", "-c", "grep -o ' /run/engine1/[^ ]*' /proc/mounts | xargs -r umount; "
                        "rm -rf /run/engine1 /run/engine1.* /run/containerd"], check=True)
        self.executor_of(number)
        super().restore_power(number)


class NetworksTest(Project):
    def networks(self):
        return {one["spec"]["annotations"]["name"]: one["spec"]
                for one in json.loads(self.ctl("network", "ls", "--format", "json"))}

    def expect(self, internal):
        self.assertEqual(self.networks()["shop_back"].get("internal", False), internal)
        self.await_page("shop_app", "172.30.0.2", "fixed")
        self.await_page("shop_fixed", "app", "app")
        self.assertEqual(HUB in self.inside("shop_app", f"/busybox ping -c1 -W1 {HUB} | /busybox grep from"),
                         not internal)

    def test(self):
        # `app` is created first, and would get the lowest addresses.
        ports = ["127.0.0.1:8080:80", "127.0.0.2:8080:81"]
        services = {
            "app": server("app", networks=["back"], container_name="mqtt", expose=["53/udp"]),
            "fixed": server("fixed", networks={"back": {"ipv4_address": "172.30.0.2"}}, depends_on=["app"]),
            "front": server("80", "/busybox mkdir /b; echo -n 81 > /b/index.html; httpd -p 81 -h /b; ",
                            ports=ports + ["2222:22"])}
        back = {"ipam": {"config": [{"subnet": "172.30.0.0/24"}]}}
        self.deploy("shop", services, {"back": back})
        self.expect(internal=False)
        until(lambda: [self.page_on_node(f"127.0.0.{n}:8080") for n in (1, 2)] == ["80", "81"])
        self.crash("shop_fixed")
        self.expect(internal=False)
        self.assertIn(b"several replicas", self.attempt("service", "scale", "shop_fixed=2").stderr)

        app, front = json.loads(self.docker("inspect", "mqtt", "shop-front-1"))
        self.assertEqual(set(app["NetworkSettings"]["Ports"]), {"80/tcp", "53/udp"})
        self.assertEqual(app["Config"]["Labels"]["com.docker.compose.service"], "app")
        self.assertEqual(set(front["NetworkSettings"]["Networks"]), {"shop_default"})
        self.assertEqual(self.docker("exec", "mqtt", "sh", "-c", "echo $PAGE"), "app\n")
        self.assertIn("80/tcp", self.docker("ps", "--filter", "label=com.docker.compose.service=app"))

        closed = {"back": {**back, "internal": True}}
        self.ctl("service", "create", "--name", "guest", "--image", "box:1", "--network", "shop_back",
                 "--replicas", "0")
        self.assertIn("service guest uses it from outside", self.deploy("shop", services, closed, code=1))
        self.ctl("service", "rm", "guest")
        untouched = self.task("shop_front")
        self.deploy("shop", services, closed)
        self.expect(internal=True)
        self.assertNotIn("would", self.deploy("shop", services, closed, "--dry-run"))
        self.ctl("stack", "rollback", "shop", "--wait")
        self.expect(internal=False)
        self.assertEqual(self.task("shop_front"), untouched)
        self.ctl("stack", "rm", "shop")
        self.assertEqual([name for name in self.networks() if name.startswith("shop")], [])


class DockerNetworksTest(OnDocker, NetworksTest):
    def expect(self, internal):
        super().expect(internal)
        until(lambda: self.docker("exec", "mqtt", "sh", "-c", "echo $PAGE", at=ENGINE) == "app\n")


class TraefikTest(Project):
    """The routed services name no port and no network, as under Compose."""

    def expect(self, **pages):
        # Traefik may choose any address that the socket lists, so one answer would prove little.
        for host, page in pages.items():
            until(lambda: all(self.page_on_node("10.77.0.1:8000", "-H", f"Host: {host}.test") == page
                              for _ in range(5)))

    def test(self):
        if not (traefik := fetched("traefik")):
            self.skipTest("tools/fetch/traefik has failed")
        loader = "/lib64/ld-linux-x86-64.so.2" if os.path.exists("/lib64") else "/lib"
        self.deploy("edge", {"proxy": {
            "image": "box:1", "restart": "always", "ports": ["8000:80"], "networks": ["proxy"],
            "command": "/traefik --providers.docker.exposedbydefault=false --global.checknewversion=false",
            "volumes": ["/var/run/docker.sock:/var/run/docker.sock:ro", traefik + "/traefik:/traefik:ro",
                        f"{loader}:{loader}:ro"]}}, {"proxy": {"name": "proxy"}})

        def deploy(version):
            def routed(key, **more):
                labels = {"traefik.enable": "true", f"traefik.http.routers.{key}.rule": f"Host(`{key}.test`)"}
                return server(key + version, labels=labels, networks=["proxy"], **more)

            self.deploy("site", {"git": routed("git", ports=["2222:2222"]), "web": routed("web", scale=2),
                                 "api": routed("api", script="httpd -p 70 -h /; ", expose=[70])},
                        {"proxy": {"external": True}})

        deploy("1")
        self.expect(git="git1", web="web1", api="api1")
        deploy("2")
        pages = {"git": "git2", "web": "web2", "api": "api2"}
        self.expect(**pages)
        self.crash("site_git")
        self.expect(**pages)
        self.reboot()
        self.expect(**pages)


class DockerTraefikTest(OnDocker, TraefikTest):
    pass


class SharedNetworkTest(OnDocker, Project):
    """Three projects share a network, and move from Compose one at a time."""

    def compose(self, name, *arguments):
        done = subprocess.run([self.program, "-p", name, "-f", name + ".yaml", *arguments], text=True,
                              capture_output=True, env={**os.environ, "DOCKER_HOST": ENGINE})
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def await_from_compose(self, host):
        until(lambda: self.docker("exec", "old-old-1", "sh", "-c", f"/busybox timeout 2 wget -qO- {host}",
                                  at=ENGINE) == host)

    def test(self):
        if not (folder := fetched("compose")):
            self.skipTest("tools/fetch/compose has failed")
        self.program = folder + "/docker-compose"
        subprocess.run(["docker", "-H", ENGINE, "load"], input=image_archive("box:1", IMAGE, LINKS),
                       check=True, capture_output=True)
        projects = {
            "edge": ({"edge": server("edge", networks=["proxy"], ports=["8000:80"])},
                     {"proxy": {"name": "proxy"}}),
            "shop": ({"shop": server("shop", networks=["lan", "default"]), "db": server("db")},
                     {"lan": {"external": True}}),
            "old": ({"old": server("old", networks=["proxy", "lan"])},
                    {"proxy": {"external": True}, "lan": {"external": True}})}
        self.docker("network", "create", "lan", at=ENGINE)
        for name, project in projects.items():
            self.write(name, *project)
            self.compose(name, "up", "--detach")
        for name in "shop", "edge":
            self.compose(name, "down")
            self.assertIn("in the Docker Engine of node n1", self.deploy(name, *projects[name]))
            self.await_from_compose(name)
            self.await_page(f"{name}_{name}", "old", "old")
            self.assertNotIn("would", self.deploy(name, *projects[name], "--dry-run"))
        self.await_page("shop_shop", "db", "db")
        until(lambda: self.page_on_node("10.77.0.1:8000") == "edge")

        # Compose does not take the tasks for its own containers, despite their labels.
        before = self.task("shop_db")
        self.assertEqual(self.compose("shop", "ps", "--all", "--quiet"), "")
        self.compose("shop", "down", "--remove-orphans")
        self.await_from_compose("shop")
        self.assertEqual(self.task("shop_db"), before)
        self.ctl("stack", "rm", "edge")
        self.assertIn("proxy", self.docker("network", "ls", at=ENGINE))


if __name__ == "__main__":
    main("curl", "docker", "dockerd")
