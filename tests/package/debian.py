"""Machines with a clean Debian and its systemd, on which the packages are installed."""
import glob
import itertools
import os
import platform
import re
import shutil
import subprocess
import sys
import time

import machines
from machines import HERE, eventually

INSTALL = "apt install ./swarmctl_*.deb ./swarmd_*.deb"
# Without what Debian's own tools write, and the operator's own files.
FILES = (
    r"find / /var/lib /run -xdev \( -path /srv -o -path /root -o -path /var/lib/dpkg -o -path /var/lib/apt "
    r"-o -path /var/log -o -path /tmp -o -path /var/tmp -o -path /var/cache -o -path /run/systemd "
    r"-o -path /run/log -o -path /run/adduser -o -path /run/mount -o -path /var/lib/systemd/timers \) -prune "
    r"-o ! -name '*-' -print")


def output_of(script, *arguments):
    """Of a script in this folder. If it fails or skips, so does the test."""
    done = subprocess.run([os.path.join(HERE, script), *arguments], stdout=subprocess.PIPE, text=True)
    if done.returncode != 0:
        sys.exit(done.returncode)
    return done.stdout.strip()


def prepare_packages(folder, build):
    """Puts the packages into FOLDER/shared/{old,new}, which machines see as /srv."""
    if subprocess.run(["findmnt", "--types", "cgroup2"], capture_output=True).returncode != 0:
        machines.skip("this machine has no control groups of version 2, which systemd needs")
    made = output_of("make-packages", build)
    for age in ("old", "new"):
        shutil.copytree(os.path.join(made, age), os.path.join(folder, "shared", age))


def prepare_root(folder, codename, *ages, also=""):
    """Fetches a Debian with what these packages depend on, so the test must still have a way out."""
    if codename == "bookworm" and platform.freedesktop_os_release().get("VERSION_CODENAME") != codename:
        machines.skip("this machine is not Debian 12, so its packages cannot be installed there")
    packages = [file for age in ages for name in ("swarmd", "swarmctl")
                for file in glob.glob("%s/shared/%s/%s_*.deb" % (folder, age, name))]
    os.symlink(output_of("clean-debian", codename, also, *packages), os.path.join(folder, codename))


def build_plugin(folder):
    """Builds a template with the SDK in FOLDER/sdk/usr, into FOLDER/shared/plugins."""
    root = folder + "/sdk"
    launcher = ["-DCMAKE_CXX_COMPILER_LAUNCHER=ccache"] if shutil.which("ccache") else []
    configure = ["-G", "Ninja", "-S", root + "/usr/share/swarmd/templates/proxy", "-B", root + "/build",
                 "-DCMAKE_PREFIX_PATH=%s/usr" % root,
                 "-DSWARM_PLUGIN_OUTPUT_DIRECTORY=%s/shared/plugins" % folder, *launcher]
    for words in (configure, ["--build", root + "/build"]):
        done = subprocess.run(["cmake", *words], capture_output=True, text=True)
        machines.check(done.returncode == 0, done.stdout + done.stderr)


def play(nodes, *steps):
    """Returns the exit code of the test. The steps put their machines into `nodes`, by name."""
    for step in steps:
        begin, title = time.monotonic(), step.__name__.replace("_", " ")
        try:
            step()
        except (RuntimeError, OSError, subprocess.SubprocessError) as error:
            print("FAILED: %s: %s" % (title, error))
            for name, node in nodes.items():
                print("== %s\n%s" % (name, node.log()))
            if "m1" in nodes:
                print(nodes["m1"].finish(
                    "swarmctl node ls; swarmctl task ls --all; "
                    "swarmctl --timeout 20s service logs --tail 10 $(swarmctl service ls -q) 2>&1").stdout)
            return 1
        print("%5.1f s  %s" % (time.monotonic() - begin, title))
    return 0


class Debian(machines.Machine):
    numbers = itertools.count(1)

    def __init__(self, name, address, folder, codename, packages, registry=None):
        self.folder = "%s/%s-%d" % (folder, name, next(self.numbers))
        root = os.readlink(os.path.join(folder, codename))
        self.name, self.address = name, address
        self.words = [HERE + "/clean-machine", name, self.folder, root, folder + "/shared"]
        os.mkdir(self.folder)
        machines.hide(self.folder)
        self.boot()
        if registry:
            registry.introduce_to(self)
        if packages:
            self.bring(packages)
        self.before = self.traces()

    def boot(self):
        super().__init__(self.name, self.address, self.words, self.folder + ".log")
        self.type("ip route add default via " + machines.BRIDGE)
        eventually(self.name + " has booted",
                   lambda: self.finish("systemctl is-active multi-user.target").returncode == 0)

    def shut_down(self):
        """The first half of a reboot. The machine stays off until `boot`."""
        # In a container, systemd leaves the real machine's disks alone. The shutdown may kill this shell.
        self.finish("systemd-detect-virt --container && systemctl reboot")
        self.await_end()

    def bring(self, packages):
        """Puts the packages where the operator is."""
        self.type("rm -f /root/*.deb; cp /srv/%s/swarm{ctl,d}_*.deb /root" % packages)

    def finish(self, command, **options):
        return super().finish("cd /root 2> /dev/null; " + command, HOME="/root",
                              DEBIAN_FRONTEND="noninteractive",
                              PATH="/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", **options)

    def log(self):
        return self.finish("journalctl --output cat --unit swarmd --lines 80").stdout

    def traces(self):
        """All that swarmd could leave behind, a line for each thing."""
        found = machines.traces(self.pid, self.type)
        found |= {"file " + line for line in self.type(FILES).splitlines()}
        found |= {"group " + line for line in self.type("cat /etc/group").splitlines()}
        of_systemd = re.compile(r"process systemd|cgroup .*/(system\.slice|init\.scope|[^/]*\.mount)")
        return {line for line in found if "swarm" in line or not of_systemd.match(line)}

    def left(self, files=True):
        """What is different from before the installation."""
        changed = machines.changed(self.before, self.traces)
        return [line for line in changed if files or not line.startswith(("file", "group"))]

    def purge(self):
        """Purges what is installed; what is left."""
        self.type("apt purge $(dpkg-query -W -f '${db:Status-Status} ${Package}\\n' 'swarm*' |"
                  " sed -nE 's/^(installed|config-files) //p')")
        return self.left()
