"""Runs play.yaml twice, then its tasks that remove, and prints for each task whether it changed anything.
usage: ansible_modules.py SOCKET ADVERTISE_ADDRESS"""
import json
import os
import subprocess
import sys
import tempfile

play = os.path.join(os.path.dirname(os.path.abspath(__file__)), "play.yaml")
variables = {"socket": sys.argv[1], "address": sys.argv[2], "ansible_python_interpreter": sys.executable}
with tempfile.TemporaryDirectory() as home:
    environment = dict(os.environ, HOME=home, LC_ALL="C.UTF-8", ANSIBLE_PIPELINING="1",
                       ANSIBLE_REMOTE_TMP=home, ANSIBLE_STDOUT_CALLBACK="ansible.posix.json")
    for tags in ("all", "all", "remove"):
        run = subprocess.run(
            ["ansible-playbook", "-i", "localhost,", "-e", json.dumps(variables), "--tags", tags, play],
            env=environment, stdin=subprocess.DEVNULL, capture_output=True, text=True)
        if run.returncode != 0:
            sys.exit(run.stdout[-3000:] + run.stderr)
        for task in json.loads(run.stdout)["plays"][0]["tasks"]:
            print(task["task"]["name"], "changed" if task["hosts"]["localhost"]["changed"] else "ok")
print("done")
