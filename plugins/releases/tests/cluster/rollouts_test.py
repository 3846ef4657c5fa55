#!/usr/bin/python3
"""What the leader does with a release whose client, grant or application fails."""
import json
import re
import signal

from namespace_cluster import main, until
from release_rig import SERVER, ReleaseRig, shell_service


class LeaderTest(ReleaseRig):
    def begin_held(self, version, *flags, fault=""):
        client = self.begin(*self.site(version, fault, held=True), *flags)
        until(lambda: f"began {version}" in self.migrations() and "shop_worker updated" in client[1]())
        return client

    def try_lost_client_and_leader(self):
        client, printed = self.begin_held(2, "--atomic", fault="crash")
        client.send_signal(signal.SIGINT)
        self.assertEqual(client.wait(), 255)
        self.assertIn("follow the release with: swarmctl stack watch shop", printed())
        self.kill_leader()
        watch, printed = self.begin("stack", "watch", "shop")
        until(lambda: "shop_migrate: 0/1" in printed())
        self.open_gate(2)
        self.assertEqual(watch.wait(180), 255)
        for text in "| broken", "shop_migrate of release 2 has run", "was rolled back to release 1":
            self.assertIn(text, printed())
        self.assertEqual((self.versions(), self.answer()), ({"1"}, "1"))
        self.assertEqual(self.migrations().count("began 2"), 1)

    def try_later_release(self):
        earlier, printed = self.begin_held(3, "--atomic")
        later, printed_later = self.begin(*self.site(4), "--wait")
        self.assertEqual(earlier.wait(120), 255)
        self.assertIn("has ended this release", printed())
        until(lambda: "its previous run must finish first" in printed_later())
        self.open_gate(3)
        self.assertEqual(later.wait(180), 0, printed_later())
        self.assertEqual(self.migrations()[-4:], ["began 3", "ended 3", "began 4", "ended 4"])
        self.assertEqual((self.versions(), self.answer()), ({"4"}, "4"))

    def try_revoked_grant(self):
        self.ctl("access", "grant", "ci", "--role", "admin", "--out", "ci")
        client, _ = self.begin_held(5, "--atomic", "-s", "tcp://10.77.0.2:4242", "--credentials", "ci")
        self.assertNotIn("rollout", self.ctl("secret", "ls"))
        self.ctl("access", "revoke", "ci")
        self.open_gate(5)
        self.assertIn("revoked", self.ctl("stack", "watch", "shop", code=255))
        self.assertEqual(client.wait(120), 255)
        self.assertEqual((self.versions(), self.answer()), ({"4", "5"}, "4"))

    def try_removal(self):
        client, printed = self.begin_held(6)
        self.ctl("stack", "rm", "shop")
        self.assertEqual(client.wait(120), 255, printed())
        self.assertNotIn("shop", self.ctl("service", "ls"))

    def test(self):
        self.ctl(*self.site(1), "--wait")
        self.try_lost_client_and_leader()
        self.try_later_release()
        self.try_revoked_grant()
        self.try_removal()


class ApplicationTest(ReleaseRig):
    def try_quorum(self):
        names = ("one", "two", "three")
        members = ",".join(f"{name}=http://{name}:2380" for name in names)
        self.ctl(*self.write("etcd", {name: {
            "image": "box:1", "volumes": ["/usr:/usr:ro"],
            "command": f"/usr/bin/etcd --name {name} --data-dir /data --initial-cluster {members} "
                       "--listen-peer-urls http://0.0.0.0:2380 "
                       f"--initial-advertise-peer-urls http://{name}:2380",
            "healthcheck": {"test": ["CMD", "/usr/bin/etcdctl", "endpoint", "health"]},
        } for name in names}), "etcd", "--wait")
        self.ctl("stack", "rm", "etcd")

    def try_never_healthy(self):
        check = {"test": ["CMD", "/busybox", "cat", "/ready"], "interval": "1s", "retries": 1}
        app = shell_service(SERVER % 80, healthcheck=check)
        deploy = [*self.write("slow", {"app": app}), "slow", "--wait"]
        self.assertIn("unhealthy since its start", self.ctl(*deploy, "--timeout", "15s", code=255))
        self.assertIn("failing", self.ctl("service", "ls", "--format", "{{.State}}"))
        self.ctl("exec", "slow_app", "--", "/busybox", "touch", "/ready")
        self.ctl(*deploy)
        self.assertEqual(len(self.ctl("service", "ps", "slow_app", "--all", "-q").split()), 1)

    def recorded_digests(self):
        def of_newest_release():
            releases = json.loads(self.ctl("stack", "history", "shop", "--format", "json"))
            services = max(releases, key=lambda one: int(one["number"]))["services"]
            return {one["image_digest"] for one in services.values()}

        until(lambda: "" not in of_newest_release())
        return of_newest_release()

    def try_closed_port_and_reused_tag(self):
        self.ctl(*self.site(1), "--wait")
        self.load_image("2")
        self.ctl("image", "prune", "--all")
        self.assertIn("listens at 127.0.0.1:80", self.ctl(*self.site(2, "loopback"), "--atomic", code=255))
        self.assertEqual(self.answer(), "1")
        self.assertIn("CONTENT=1", self.ctl("exec", "shop_web", "--", "/busybox", "env"))
        self.ctl(*self.site(3), "--wait")
        until(lambda: len(self.recorded_digests()) == 1)
        self.assertIn("CONTENT=2", self.ctl("exec", "shop_web", "--", "/busybox", "env"))

    def try_restart_with_other_content(self):
        self.load_image("3")
        self.ctl("service", "restart", "shop_web", "--wait")
        self.assertIn("CONTENT=2", self.ctl("exec", "shop_web", "--", "/busybox", "env"))
        self.ctl("service", "update", "shop_web", "--pull", "--wait")
        until(lambda: "(update, converged)" in self.ctl("stack", "watch", "shop"))
        self.ctl("stack", "rollback", "shop", "--wait")
        self.assertIn("CONTENT=2", self.ctl("exec", "shop_web", "--", "/busybox", "env"))

    def try_update_to_a_closed_port(self):
        def deploy(address):
            update = {"order": "start-first", "failure_action": "rollback"}
            web = shell_service(SERVER % address, deploy={
                "replicas": 2, "update_config": update, "labels": {"swarm.domain": "blog.test:80"}})
            return [*self.write("blog", {"web": web}), "blog", "--wait"]

        def tasks():
            return set(re.findall(r"(\w+) +\S+ +RUNNING +RUNNING", self.ctl("service", "ps", "blog_web")))

        self.ctl(*deploy(80))
        before = tasks()
        self.assertIn("listens at 127.0.0.1:80", self.ctl(*deploy("127.0.0.1:80"), code=255))
        until(lambda: len(tasks()) == 2)
        self.assertEqual(tasks(), before)

    def try_job_that_keeps_its_times(self):
        labels = {"swarm.schedule": "0 3 29 2 *", "swarm.schedule.on-deploy": "false"}
        for version in 1, 2:
            job = shell_service(f"echo sent {version}", deploy={"mode": "replicated-job", "labels": labels})
            self.ctl(*self.write("jobs", {"bills": job}), "jobs", "--wait")
        self.ctl("service", "restart", "jobs_bills", "--wait")
        self.assertRegex(self.ctl("service", "logs", "jobs_bills"), r"^[^\n]*sent 2\n$")

    def test(self):
        self.try_quorum()
        self.try_never_healthy()
        self.try_closed_port_and_reused_tag()
        self.try_restart_with_other_content()
        self.try_update_to_a_closed_port()
        self.try_job_that_keeps_its_times()


main("crun", "busybox", "haproxy", "curl", "etcd", "etcdctl")
