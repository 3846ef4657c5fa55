#!/usr/bin/python3
"""Twelve causes of a dead site. `status` names each first, and its command cures or explains it."""
import json
import re
import shlex
import subprocess
import time
from pathlib import Path

from incident_rig import IncidentRig, service
from namespace_cluster import main, shell, until

SERVE = "echo page > /index.html; exec httpd -f -h /"


def site(stack, script=SERVE, port=80, deploy=None, **more):
    labels = {"swarm.domain": f"{stack}.test:{port}"}
    return {"web": service(script, deploy={"labels": labels, **(deploy or {})}, **more)}


class StatusRig(IncidentRig):
    def expect_first(self, cause, *stack):
        """Returns the problem."""
        def first():
            done = self.attempt("status", *stack, "--format", "json")
            Path("status.log").write_bytes(done.stdout + done.stderr)
            found = json.loads(done.stdout or "[]")
            return done.returncode == 1 and re.search(cause, found[0]["text"], re.DOTALL) and found[0]
        problem = until(first)
        print(self.attempt("status", *stack).stdout.decode(), flush=True)
        return problem

    def follow(self, problem):
        return "".join(self.ctl(*shlex.split(command, comments=True)[1:])
                       for command in problem["command"].split(";"))

    def expect_well(self, stack):
        until(lambda: self.attempt("status", stack).stdout == b"No problems. Services: 1 running.\n")
        curl = ["curl", "-skm5", "--noproxy", "*", "--connect-to", "::10.77.0.1:", f"https://{stack}.test"]
        until(lambda: subprocess.run(curl, capture_output=True).stdout == b"page\n")


class ServicesTest(StatusRig):
    def test(self):
        self.make_cluster(1)
        self.load()
        sick = {"test": "echo no database; false", "interval": "1s", "retries": 1}
        # The change, the cause, and what the command prints unless it cures.
        faults = {
            "tag": ({"image": "127.0.0.1:1/box:2"}, "box:2", None),
            "crash": ({"script": "echo no password; exit 3"}, r"exit (code |\()3", "no password"),
            "health": ({"script": "echo connecting; " + SERVE, "healthcheck": sick},
                       "no database", "connecting"),
            "memory": ({"script": "dd if=/dev/zero of=/dev/null bs=40M count=1 || exit; " + SERVE,
                        "mem_limit": "32m", "memswap_limit": "32m"}, "out of memory", None),
            "place": ({"deploy": {"placement": {"constraints": ["node.labels.a==b"]}}}, "constraints", None),
            "mount": ({"volumes": ["/var/lib/docker/none:/x:ro"]}, "/var/lib/docker/none", None),
            "port": ({"port": 81, "script": "echo listening; " + SERVE}, "port 81", "listening"),
        }
        for stack in faults:
            self.deploy(stack, site(stack), "--wait")
        self.assertEqual(self.ctl("status"), "No problems. Services: 7 running.\n")
        self.ctl("status", "typo", code=255)
        self.grant("team", "crash")
        needs = {"migrate": {"condition": "service_completed_successfully"}}
        Path("hung.yaml").write_text(json.dumps(
            {"services": {"migrate": service("sleep 9999"), "web": service(SERVE, depends_on=needs)}}))
        self.start(1, "hung", *self.words("stack", "deploy", "-c", "hung.yaml", "hung", at=1))
        self.deploy("slow", site("slow", "[ $SLOT = 1 ] || sleep 9999; " + SERVE, deploy={"replicas": 2},
                                 environment={"SLOT": "{{.Task.Slot}}"}))
        for stack, (change, _, _) in faults.items():
            self.deploy(stack, site(stack, **change), "--no-validate")
        self.assertNotEqual(self.expect_first("accepts no connection", "slow")["severity"], "outage")
        until(lambda: "crash_web" in self.as_team("team", "status").stdout)
        for stack, (_, cause, shown) in faults.items():
            problem = self.expect_first("(is failing|keeps crashing|does not answer yet).*" + cause, stack)
            self.assertEqual(int(problem["release"]), 2)
            self.assertNotIn("tag_web", self.as_team("team", "status").stdout)
            self.assertIn(shown or "", self.follow(problem))
            if shown:
                self.ctl("stack", "rollback", stack)
        for stack in faults:
            self.expect_well(stack)
        self.deploy("crash", site("crash", "echo >> /data/n; [ $(wc -l < /data/n) = 4 ] || exit; " + SERVE,
                                  volumes=["data:/data"]))
        self.assertEqual(self.expect_first("runs again now", "crash")["severity"], "warning")
        shell("rm -r n1/executor-oci/volumes/crash_data")
        self.ctl("volume", "ls")
        self.expect_first("crash_data is missing", "crash")
        self.expect_first("wait for their dependencies: hung_web", "hung")
        self.ctl("service", "scale", "tag_web=0", "--wait")
        self.assertIn("1 stopped (tag_web)", self.ctl("status", "tag"))


class MachinesTest(StatusRig):
    def take_the_port(self):
        holder = self.start(1, "holder", "busybox", "httpd", "-f", "-p", "443")
        self.deploy("shop", site("shop"))
        self.assertIn("443", self.follow(self.expect_first("n1 .*gateway-failed.*443")))
        holder.kill()
        self.expect_well("shop")

    def let_a_certificate_expire(self):
        Path("ca.cnf").write_text("[ca]\ndatabase=db\nserial=serial\npolicy=any\ncopy_extensions=copy\n"
                                  "[any]\ncommonName=supplied\n")
        end = time.strftime("%y%m%d%H%M%SZ", time.gmtime(time.time() + 20))
        shell(f"""touch db; exec 2> openssl.log
            openssl req -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=shop.test -keyout key \\
              -addext subjectAltName=DNS:shop.test -out request
            openssl ca -batch -config ca.cnf -name ca -selfsign -keyfile key -in request -rand_serial \\
              -md sha256 -outdir . -notext -enddate {end} | cat - key > own.pem""")
        self.ctl("secret", "create", "--label", "swarm.certificate=true", "own", "own.pem")
        self.assertIn("expired", self.follow(self.expect_first("secret own .*expired", "shop")))
        self.ctl("secret", "rm", "own")

    def fill_a_disk(self):
        for name in "app:1", "app:2", "app:3", "other:1":
            self.load(name)
        self.ctl("service", "create", "--name", "app", "--replicas", "0", "app:2")
        self.deploy("shop", site("shop", "echo row >> /data/rows || exit; " + SERVE, volumes=["data:/data"],
                                 deploy={"placement": {"constraints": ["node.hostname!=n1"]}}), "--wait")
        self.ctl("backup", "enable", self.home / "repo", "--schedule", "0 0 29 2 *")
        self.ctl("backup", "run", "shop_data")
        filler = self.home / "n2/executor-oci/volumes/shop_data/filler"
        shell(f"cat /dev/zero > {filler} 2> /dev/null || true")
        self.ctl("service", "restart", "shop_web")
        self.assertIn("shop_data", self.follow(self.expect_first("n2 .*disk-full", "shop")))
        until(lambda: "app:1" not in self.ctl("image", "ls"))
        filler.unlink()
        until(lambda: b"disk" not in self.attempt("status").stdout)
        self.ctl("service", "restart", "shop_web")
        self.expect_well("shop")
        for name in "app:2", "app:3", "other:1":
            self.assertIn(name, self.ctl("image", "ls"))

    def lose_the_home(self):
        self.add_node(3)
        until(lambda: self.ctl("node", "ls").count(" REACHABLE") == 3)
        self.cut_power(2)
        # The node may come back, so nothing that gives up its data is suggested.
        self.assertIn("shop_data", self.follow(self.expect_first("shop_web .*volume shop_data.* n2")))
        self.ctl("backup", "restore", "shop_data")
        self.expect_first("n2 is down")

    def lose_the_majority(self):
        self.kill_node(3)
        self.expect_first(r"it needs 2 of its 3 managers.\nn1 cannot reach n[23] .*, n[23] ")
        self.start_node(3)
        self.restore_power(2)
        # The returned node may have rows that the backup lacks.
        left = self.expect_first("stayed behind in .*shop_data.* n2", "shop")
        self.ctl(*shlex.split(re.search(r"swarmctl (volume forget [^`]*)", left["text"])[1]))
        self.expect_well("shop")
        self.add_node(4)
        for number in 1, 2, 3, 4:
            self.kill_node(number)
        for number in 1, 2, 3:
            self.start_node(number)
        until(lambda: b"Node n4 has not reported" in self.attempt("status", "shop").stdout)

    def test(self):
        shell("mkdir -p -m 700 n2 n2/executor-oci; mount -t tmpfs -o size=128m tmpfs n2/executor-oci")
        self.make_cluster(2)
        self.load()
        self.take_the_port()
        self.let_a_certificate_expire()
        self.fill_a_disk()
        self.lose_the_home()
        self.lose_the_majority()


if __name__ == "__main__":
    main("crun", "haproxy", "restic", "busybox", "curl")
