"""What the tests of reboots share: their images, and what must hold for each machine."""
import json
import os
import re
from pathlib import Path

import debian
import registry
from machines import BRIDGE, check

# The page is the name of the task's host.
NGINX = """
daemon off;
pid /tmp/nginx.pid;
events {}
http { access_log off; server { return 200 $hostname; } }
"""
# It notes its signals and does not end. A second after its own signal, it tries the network.
STUBBORN = """
services:
  stubborn:
    image: busybox
    command:
      - sh
      - -c
      - |
        exec >> /notes/events
        trap 'echo USR1; sleep 1; nc $PEER 443 -e true && echo online' USR1
        trap 'echo TERM' TERM
        echo started
        while :; do sleep 3600 & wait; done
    volumes: ["/root/notes:/notes"]
    stop_signal: SIGUSR1
    stop_grace_period: 15s
    deploy: {placement: {constraints: [node.hostname == m1]}}
"""


def prepare(folder, build, also=""):
    debian.prepare_packages(folder, build)
    debian.prepare_root(folder, "trixie", "new", also=also)
    os.symlink(debian.output_of("small-layers"), folder + "/layers")


def start_registry(folder):
    """It has busybox, nginx and postgres, with the stop signals of Docker's images."""
    hub, busybox = registry.Registry(folder, registry.HUB), registry.busybox_layer()
    nginx, postgres = (Path(folder, "layers", name + ".tar.gz").read_bytes()
                       for name in ("nginx", "postgresql"))
    hub.push("library/busybox:latest", [busybox])
    hub.push("library/nginx:latest", [busybox, nginx, registry.layer_of({"etc/nginx/nginx.conf": NGINX})],
             Cmd=["nginx"], StopSignal="SIGQUIT")
    hub.push("library/postgres:latest", [busybox, postgres], User="postgres", StopSignal="SIGINT",
             Cmd=["postgres", "-D", "/data", "-k", "/tmp"],
             Env=["PATH=/usr/lib/postgresql/15/bin:/bin", "PGHOST=/tmp"])
    return hub


def running_tasks(manager):
    """Their ids. There are none while the manager does not answer."""
    return {task["id"] for task in json.loads(manager.finish("swarmctl task ls --format json").stdout or "[]")
            if task["status"]["state"] == task["desired_state"] == "RUNNING"}


def start_stubborn_task(m1):
    m1.type("mkdir notes; PEER=%s swarmctl stack deploy -c - notes --wait" % BRIDGE, typed=STUBBORN)


def check_stubborn_task(m1):
    """After a reboot. SIGTERM would be systemd's, to the processes that outlast all units."""
    events = m1.type("cat notes/events").split()
    print("  the stubborn task noted:", *events)
    check(events[:3] == ["started", "USR1", "online"] and events[3:] in ([], ["started"]),
          "the task was not stopped by its own signal and grace period")


def check_last_shutdown(machine):
    """systemd did not have to wait for a unit or kill it, and no task kept a disk busy."""
    journal = machine.type("journalctl --boot -1 --output cat _PID=1")
    check("Stopped swarmd.service" in journal, "the journal does not have the shutdown:\n" + journal)
    faults = re.findall(r"^(?:Failed unmounting .*/var/lib|swarmd.*(?:timed out|Failed with result)).*",
                        journal, re.MULTILINE)
    check(not faults, "at the shutdown of %s: %s" % (machine.name, faults))
