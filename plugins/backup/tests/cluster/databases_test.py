#!/usr/bin/python3
"""Four databases move money while they are saved. Each backup is restored, started and summed up.

SWARM_RUNS sets the number of backups.
"""
import os
import re
import subprocess
from pathlib import Path

from backup_rig import BackupRig, fetched, service
from namespace_cluster import main, shell

AS_POSTGRES = ("PATH=$(echo /usr/lib/postgresql/*/bin):$PATH; "
               "export PGHOST=/dev/shm PGUSER=pg PGDATABASE=postgres")
POSTGRESQL = f"""{AS_POSTGRES}; echo pg:x:70:70::/: >> /etc/passwd; chown 70 /data
as="/usr/bin/setpriv --reuid 70 --regid 70 --clear-groups"
[ -e /data/PG_VERSION ] || {{ $as initdb --no-sync -D /data
  (until pgbench -q -i -s 2; do sleep 1; done; touch /ready; pgbench -c 2 -R 100 -T 9999) & }}
rm -f /data/postmaster.pid; $as postgres -D /data -k /dev/shm -c shared_buffers=1MB -c max_wal_size=32MB"""
POSTGRESQL_SUMS = AS_POSTGRES + """; psql -Atc 'select count(distinct s) = 1 and count(s) = 4 from (
select sum(abalance) s from pgbench_accounts union all select sum(bbalance) from pgbench_branches union all
select sum(tbalance) from pgbench_tellers union all select sum(delta) from pgbench_history) x' | grep t"""
MARIADB_CLIENT = "mariadb -S /dev/shm/s -N mysql"
MARIADB = f"""mkdir -p /tmp; echo root:x:0:0::/: >> /etc/passwd
options="--no-defaults --user=root --datadir=/data --innodb-log-file-size=4M --innodb-buffer-pool-size=8M"
move() {{ echo "update t set v = v + $1 where id = $((row = (row + 7918) % 20000 + 1));"; }}
[ -e /data/ibdata1 ] || {{ mkdir /data/mysql
  (until {MARIADB_CLIENT} -e 'create table t (primary key (id)) select seq id, 0 v, space(250) s
     from seq_1_to_20000'; do sleep 1; done; touch /ready
   while sleep 0.02; do echo 'begin;'; move 7; move -7; echo 'commit;'; done | {MARIADB_CLIENT}) & }}
/usr/sbin/mariadbd $options --socket=/dev/shm/s --skip-grant-tables --skip-networking"""
MARIADB_SUMS = (f"{MARIADB_CLIENT} -e 'select sum(v), count(*), max(v) > 0 from t' | tee /dev/stderr "
                "| grep -x 0.20000.1")
EMBEDDED = """
import lmdb, os, random, sqlite3, sys, time
kind, action = sys.argv[1:]
new = not os.listdir("/data")
if action == "write" and not new:
    time.sleep(9999)
if kind == "sqlite":
    db = sqlite3.connect("/data/db")
    db.executescript("pragma journal_mode = wal; pragma wal_autocheckpoint = 20; pragma synchronous = off;"
                     "create table if not exists t (id integer primary key, v)")
    begin = lambda: db
    get = lambda tx, key: tx.execute("select v from t where id = ?", (key,)).fetchone()[0]
    put = lambda tx, key, value: tx.execute("replace into t values (?, ?)", (key, value))
else:
    # It writes only through mmap.
    db = lmdb.open("/data", map_size=1 << 26, writemap=True, sync=False, metasync=False)
    begin = lambda: db.begin(write=True)
    get = lambda tx, key: tx.get(b"%d" % key)
    put = lambda tx, key, value: tx.put(b"%d" % key, value)
with begin() as tx:
    if action == "sum":
        values = [int(get(tx, key)) for key in range(20000)]
        sys.exit(sum(values) != 0 or not any(values))
    for key in range(20000):
        put(tx, key, b"%400d" % 0)
open("/ready", "w")
while not time.sleep(0.003):
    with begin() as tx:
        for key, amount in zip(random.sample(range(20000), 2), (7, -7)):
            put(tx, key, b"%400d" % (int(get(tx, key)) + amount))
"""


class DatabasesTest(BackupRig):
    def content_of(self, backup):
        dump = f"restic --no-cache -r repo -p swarm-backup.key dump {backup['id']} /data | tar -xO | cksum"
        return subprocess.check_output(dump, shell=True)

    def test(self):
        self.make_cluster(1)
        Path("own").mkdir()
        Path("own/bank.py").write_text(EMBEDDED)
        layers = f"{self.home}/own:{fetched('unpacked', 'backups')}/usr:/usr"
        shell(f"mount -t overlay overlay -o lowerdir={layers} /mnt")
        programs = {"postgresql": (POSTGRESQL, POSTGRESQL_SUMS), "mariadb": (MARIADB, MARIADB_SUMS)}
        for kind in "sqlite", "lmdb":
            programs[kind] = [f"python3 /usr/bank.py {kind} {action}" for action in ("write", "sum")]
        self.deploy({name: service(script, [f"{name}:/data", "/mnt:/usr:ro"], {"swarm.backup.check": sums})
                     for name, (script, sums) in programs.items()})
        for name, (_, sums) in programs.items():
            self.inside(f"[ -e /ready ] || exit; {sums}", f"shop_{name}")
        tasks = self.ctl("stack", "ps", "-q", "shop")
        self.ctl("backup", "enable", self.home / "repo", "--schedule", "0 0 29 2 *")
        runs = int(os.environ.get("SWARM_RUNS", 20))
        for run in range(runs):
            pauses = re.findall(r"paused for (\d+)", self.ctl("backup", "run", "--stack", "shop"))
            for name in programs:
                self.assertIn("has passed", self.ctl("backup", "verify", f"shop_{name}"))
            print(f"run {run + 1}: all sums are right; pauses in ms:", *pauses, flush=True)
        contents = {self.content_of(one) for one in self.listed("backup", "ls", "--all")}
        self.assertEqual(len(contents), 4 * runs)
        self.assertEqual(self.ctl("stack", "ps", "-q", "shop"), tasks)


if __name__ == "__main__":
    main("restic", "crun")
