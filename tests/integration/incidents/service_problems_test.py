#!/usr/bin/python3
"""The problems of services, domains, backups and dates.
problem_kinds_test.py sees that no kind is left out."""
import http.server
import json
import os
import shutil
import subprocess
import threading
from pathlib import Path

from incident_rig import service
from namespace_cluster import BIN, HUB, main, shell, until
from problem_rig import SERVE, ProblemRig, site

DAY = 86400


class Chat(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        self.send_response(200 if Path("chat-is-open").exists() else 404)
        self.send_header("Content-Length", "0")
        self.end_headers()


class ServicesTest(ProblemRig):
    def release_badly(self):
        self.deploy("shop", site("shop"), "--wait")
        self.deploy("shop", {"web": {**site("shop")["web"], "image": "127.0.0.1:1/box:2"}}, "--no-validate")
        self.cure("service/fails", "box:2")
        self.deploy("shop", site("shop", port=81))
        self.cure("service/waits", "port 81")

    def pause_an_update(self):
        self.deploy("two", {"web": service(SERVE, deploy={"replicas": 2})}, "--wait")
        fails_once = "[ -e /data/tried ] || { touch /data/tried; exit 1; }; " + SERVE
        self.deploy("two", {"web": service(fails_once, deploy={"replicas": 2}, volumes=["data:/data"])})
        self.cure("service/update-", "two_web has a paused update")

    def suit_no_node(self):
        self.ctl("service", "create", "--name", "agent", "--mode", "global", "--constraint",
                 "node.labels.agent==true", "box:1", "sh", "-c", SERVE)
        self.cure("service/nowhere", "agent runs on no node", "node.labels.agent",
                  fix=lambda: self.ctl("node", "update", "--label-add", "agent=true", "n1"))

    def lose_a_volume(self):
        self.deploy("db", {"db": service(SERVE, volumes=["data:/data"])}, "--wait")
        self.ctl("exec", "db_db", "sh", "-c", "echo row > /data/rows")
        self.ctl("volume", "export", "db_data", "db.tar")
        shell("rm -r n1/executor-oci/volumes/db_data")
        self.ctl("volume", "ls")
        self.cure("volume/missing", "db_data", "db_data",
                  fix=lambda: self.ctl("volume", "import", "db_data", "db.tar", "--replace", "--stop"))

    def lose_the_chat(self):
        server = http.server.ThreadingHTTPServer((HUB, 8000), Chat)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.ctl("notify", "add", "ops", f"http://{HUB}:8000/hook")
        self.ctl("notify", "test", "ops", code=255)
        self.cure("receiver/failing", "ops", before=Path("chat-is-open").touch)

    def test(self):
        self.make_cluster(1)
        needs = {"migrate": {"condition": "service_completed_successfully"}}
        Path("hung.yaml").write_text(json.dumps(
            {"services": {"migrate": service("sleep 9999"), "web": service(SERVE, depends_on=needs)}}))
        self.start(1, "hung", *self.words("stack", "deploy", "-c", "hung.yaml", "hung", at=1))
        for step in (self.release_badly, self.pause_an_update, self.suit_no_node, self.lose_a_volume,
                     self.lose_the_chat):
            step()
        self.cure("release/slow", "hung_web", "hung_migrate", fix=lambda: self.ctl("stack", "rm", "hung"))
        self.await_no_problems()


class MovesTest(ProblemRig):
    def test(self):
        self.make_cluster(1)
        self.deploy("db", {"db": service("echo row >> /data/rows; " + SERVE, volumes=["data:/data"])},
                    "--wait")
        self.ctl("volume", "ls")
        # Without its record, the node takes the folder for a new volume of that name.
        self.kill_node(1)
        Path("n1/executor-oci/volume-records/db_data.pb").unlink()
        self.start_node(1)
        self.cure("volume/left-behind", "db_db runs without its former data", "db_data",
                  fix=lambda: self.ctl("service", "update", "--force", "db_db"))


class DomainsTest(ProblemRig):
    def enable_orders(self):
        """The CA cannot resolve the domain, so each order fails."""
        shell(f"""openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=pebble \\
                  -addext subjectAltName=IP:{HUB} -out pebble.pem -keyout pebble.key 2> openssl.log""")
        Path("pebble.json").write_text(json.dumps({"pebble": {
            "listenAddress": f"{HUB}:14000", "certificate": "pebble.pem", "privateKey": "pebble.key"}}))
        subprocess.Popen(["pebble", "-config", "pebble.json", "-dnsserver", "127.0.0.1:9"],
                         stdout=subprocess.DEVNULL, env={**os.environ, "PEBBLE_VA_NOSLEEP": "1"})
        until(lambda: self.attempt("gateway", "enable", "--acme", f"https://{HUB}:14000/dir", "--acme-ca",
                                   "pebble.pem", "--email", "a@shop.test").returncode == 0)

    def fail_orders(self):
        holder = self.start(1, "holder", "busybox", "httpd", "-f", "-p", "80")
        self.enable_orders()
        self.deploy("shop", site("shop"), "--wait")
        self.await_problem("node/gateway-failed", "80")
        self.cure("gateway/wait", "cannot order", "80", fix=holder.kill)
        self.cure("domain/order", "shop.test", "shop.test", fix=lambda: self.ctl("gateway", "disable"))

    def take_a_port(self):
        self.ctl("stack", "rm", "shop")
        until(lambda: self.visit(1, "https://shop.test") == "000")
        holder = self.start(1, "holder", "busybox", "httpd", "-f", "-p", "443")
        self.deploy("shop", site("shop"), "--wait")
        self.cure("node/gateway-failed", "443", "443", fix=holder.kill)

    def exclude_all_nodes(self):
        self.ctl("gateway", "nodes", "--constraint", "node.labels.edge==true")
        self.cure("gateway/unserved", "serves no domain", "node.labels.edge==true",
                  fix=lambda: self.ctl("node", "update", "--label-add", "edge=true", "n1"))

    def let_a_certificate_end(self):
        Path("ca.cnf").write_text("[ca]\ndatabase=db\nserial=serial\npolicy=any\ncopy_extensions=copy\n"
                                  "[any]\ncommonName=supplied\n")
        shell("""touch db; exec 2> openssl.log
            openssl req -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=shop.test -keyout key \\
              -addext subjectAltName=DNS:shop.test -out request
            openssl ca -batch -config ca.cnf -name ca -selfsign -keyfile key -in request -rand_serial \\
              -md sha256 -outdir . -notext -startdate 20200101000000Z -days 1 | cat - key > own.pem""")
        self.ctl("secret", "create", "--label", "swarm.certificate=true", "own", "own.pem")
        self.cure("secret/ends", "own", "own", fix=lambda: self.ctl("secret", "rm", "own"))

    def answer_with_errors(self):
        broken = ("mkdir /cgi-bin; printf '#!/bin/sh\\necho Status: 500 No\\necho' > /cgi-bin/x; "
                  "chmod +x /cgi-bin/x; ")
        self.deploy("shop", site("shop", broken + SERVE), "--wait")
        path = ["cgi-bin/x"]

        def visit():
            while not self.done.wait(0.5):
                self.visit(1, "https://shop.test/" + path[0])

        self.done = threading.Event()
        threading.Thread(target=visit, daemon=True).start()
        self.cure("domain/errors", "shop.test", "/cgi-bin/x", fix=lambda: path.insert(0, ""))
        self.done.set()

    def test(self):
        self.make_cluster(1)
        for step in (self.fail_orders, self.take_a_port, self.exclude_all_nodes, self.let_a_certificate_end,
                     self.answer_with_errors):
            step()
        self.await_no_problems()


class BackupsTest(ProblemRig):
    def label(self, text):
        self.ctl("service", "update", "db_db", "--label-add", text)

    def fail_a_backup(self):
        os.rename("repo", "away")
        self.ctl("backup", "run", code=255)
        self.cure("backup/overdue", "db", before=lambda: os.rename("away", "repo"))

    def fail_a_verification(self):
        self.label("swarm.backup.check=false")
        self.label("swarm.backup.check-timeout=5s")
        self.ctl("backup", "verify", "db_data", code=255)
        self.cure("backup/verify", "db", before=lambda: self.label("swarm.backup.check=true"))

    def fail_to_prune(self):
        Path("no-pruning").touch()
        self.attempt("backup", "run")
        self.cure("backup/prune", "not now", ".",
                  fix=lambda: (Path("no-pruning").unlink(), self.ctl("backup", "run")))

    def empty_a_volume(self):
        self.ctl("exec", "db_db", "--", "sh", "-c", "rm -r /data/*")
        self.ctl("backup", "run")
        self.cure("backup/emptied", "db_data")

    def fail_a_restore(self):
        os.mkfifo("no-dump")
        client = subprocess.Popen(self.words("backup", "restore", "db_data", at=1))
        with open("no-dump", "w"):
            client.kill()
            client.wait()
            # The leader learns of the closed connection before it answers on a later one.
            self.ctl("backup", "ls")
        os.unlink("no-dump")
        self.cure("backup/restore", "db_data")

    def recover(self):
        self.add_host(2)
        self.manager = 2
        self.ctl("init", "--from", self.home / "repo", "--key-file", "swarm-backup.key")
        self.cure("backup/standby", "recovered")
        self.manager = 1
        self.ctl("backup", "run", code=255)
        self.cure("backup/superseded", "another cluster")
        self.manager = 2

    def test(self):
        Path("bin").mkdir()
        Path("bin/restic").write_text(f"""#!/bin/sh
case " $* " in *" prune "* | *" forget "*)
  [ ! -e {Path.cwd()}/no-pruning ] || {{ echo not now >&2; exit 1; }} ;;
*" dump "*" /attributes "*)
  [ ! -e {Path.cwd()}/no-dump ] || {{ cat {Path.cwd()}/no-dump; exit 1; }} ;;
esac
exec {shutil.which("restic")} "$@"
""")
        Path("bin/restic").chmod(0o755)
        os.environ["PATH"] = f"{Path.cwd()}/bin:{os.environ['PATH']}"
        self.make_cluster(1)
        self.deploy("db", {"db": service("echo row > /data/rows; " + SERVE, volumes=["data:/data"])},
                    "--wait")
        self.ctl("backup", "enable", self.home / "repo", "--schedule", "0 0 29 2 *", "--keep", "last=1")
        self.ctl("backup", "run")
        for step in (self.fail_a_backup, self.fail_a_verification, self.fail_to_prune, self.fail_a_restore,
                     self.empty_a_volume, self.recover):
            step()


class DatesTest(ProblemRig):
    def let_time_pass(self, seconds):
        os.environ.update(LD_PRELOAD=str(BIN.parent / "tests/libshifted_clock.so"),
                          SWARM_TEST_CLOCK_SHIFT=str(int(seconds)))
        self.restart_node(1)

    def test(self):
        self.make_cluster(1)
        self.ctl("service", "create", "--name", "report", "--mode", "replicated-job", "--label",
                 "swarm.schedule=0 * * * *", "--label", "swarm.schedule.on-deploy=true",
                 "box:1", "sh", "-c", "echo stuck; exec sleep 9999")
        until(lambda: "stuck" in self.ctl("service", "logs", "report"))
        self.ctl("access", "grant", "ann", "--role", "viewer", "--expires", "48h", "--out", "ann")
        self.add_worker(2)
        self.kill_node(2)
        self.let_time_pass(1.9 * DAY)
        self.cure("job/hung", "report", "stuck", fix=lambda: self.ctl("service", "rm", "report"))
        self.cure("grant/ends", "ann")
        self.let_time_pass(85 * DAY)
        self.cure("certificate/ends", "n2", "n2", fix=lambda: self.start_node(2))
        self.kill_node(2)
        self.ctl("node", "remove", "--force", "n2")
        self.let_time_pass((20 * 365 - 15) * DAY)
        self.cure("cluster/ends", "root certificate")


if __name__ == "__main__":
    main("crun", "haproxy", "busybox", "curl", "restic", "pebble")
