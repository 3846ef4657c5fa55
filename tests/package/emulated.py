"""An emulated machine that boots Debian from a disk, with that release's own kernel."""
import glob
import os
import platform
import shlex
import shutil
import socket
import subprocess
from pathlib import Path

import machines
from machines import BRIDGE, eventually, run

# What it needs beyond a Debian in namespaces. This kernel reads ext4 from NVMe without modules.
PACKAGES = "linux-image-cloud-amd64,tiny-initramfs,systemd-sysv,udev,dbus,ifupdown"
# The test types into a shell at this port, which only its own bridge reaches.
SHELL_PORT = 2323
# tools/support/virtual-machine explains the settings that make emulation faster.
EMULATOR = "qemu-system-x86_64 -accel tcg -cpu Westmere -m 2G -nodefaults -display none".split()
KERNEL_OPTIONS = ("root=/dev/nvme0n1 rootwait rw console=ttyS0 net.ifnames=0 quiet "
                  "no_timer_check mitigations=off norandmaps init_on_alloc=0 cryptomgr.notests")


def skip_unless_possible():
    if platform.machine() != "x86_64":
        machines.skip("this machine is no x86_64")
    if not os.path.exists("/dev/net/tun"):
        machines.skip("this kernel has no tap devices")


class Machine:
    """On the bridge of the test, with the files of the folder `packages` in /root."""
    type = machines.Machine.type

    def __init__(self, name, address, folder, root, packages):
        self.name, self.address, self.folder = name, address, Path(folder, name)
        self.kernel, = glob.glob(root + "/boot/vmlinuz-*")
        self.process = None
        self.make_disk(root, packages)
        run("ip", "tuntap", "add", name, "mode", "tap")
        run("ip", "link", "set", name, "master", "bridge", "up")

    def make_disk(self, root, packages):
        own, whole = self.folder / "own", self.folder / "whole"
        shutil.copytree(packages, own / "root")
        for path, text in {
            "hostname": self.name,
            "hosts": "127.0.0.1 localhost " + self.name,
            "resolv.conf": "nameserver 127.0.0.1",
            "machine-id": os.urandom(16).hex(),
            "apt/apt.conf.d/90yes": 'APT::Get::Assume-Yes "true";',
            "modules-load.d/network.conf": "virtio_pci\nvirtio_net",
            "network/interfaces":
                "auto eth0\niface eth0 inet static\naddress %s/24\ngateway %s" % (self.address, BRIDGE),
            "systemd/system/multi-user.target.d/shell.conf": "[Unit]\nWants=shell.socket",
            "systemd/system/shell.socket": "[Socket]\nListenStream=%d\nAccept=yes" % SHELL_PORT,
            "systemd/system/shell@.service":
                "[Service]\nExecStart=-bash\nStandardInput=socket\nWorkingDirectory=/root\n"
                "Environment=HOME=/root DEBIAN_FRONTEND=noninteractive",
        }.items():
            file = own / "etc" / path
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_text(text + "\n")
        # These would take most of the boot, above all the search for hardware.
        for unit in ("timers.target", "getty.target", "ldconfig.service", "systemd-udev-trigger.service"):
            (own / "etc/systemd/system" / unit).symlink_to("/dev/null")
        whole.mkdir()
        run("mount", "-t", "overlay", "-o", "lowerdir=%s:%s" % (own, root), "overlay", whole)
        run("mke2fs", "-q", "-t", "ext4", "-d", whole, self.folder / "disk", "8G", timeout=600)

    def boot(self):
        with open(self.folder / "console", "ab") as console:
            self.process = subprocess.Popen(
                [*EMULATOR, "-no-reboot", "-serial", "stdio", "-kernel", self.kernel,
                 "-append", KERNEL_OPTIONS, "-device", "nvme,drive=disk,serial=1",
                 "-drive", "id=disk,if=none,format=raw,cache=unsafe,file=%s/disk" % self.folder,
                 "-nic", "tap,model=virtio-net-pci,script=no,downscript=no,ifname=" + self.name],
                stdin=subprocess.DEVNULL, stdout=console, stderr=console)

        def answers():
            machines.check(self.process.poll() is None, "the emulator has ended")
            return self.finish("systemctl is-system-running --wait || true").returncode == 0

        eventually(self.name + " has booted", answers, 600, pause=1)

    def shut_down(self):
        """The first half of a reboot. The machine stays off until `boot`."""
        self.finish("systemctl reboot")
        self.process.wait(600)

    def finish(self, command, typed=""):
        """Types a command, and `typed` as its input. Its errors are part of its output."""
        try:
            with socket.create_connection((self.address, SHELL_PORT), timeout=600) as shell:
                shell.sendall(("printf '%%s\\n' %s | (%s) 2>&1; printf '\\0%%d' $?; exit\n"
                               % (shlex.quote(typed), command)).encode())
                output, _, code = shell.makefile(errors="replace").read().partition("\0")
        except OSError as error:
            return subprocess.CompletedProcess(command, 255, "", str(error))
        return subprocess.CompletedProcess(command, int(code or 255), output, "")

    def log(self):
        console = (self.folder / "console").read_text(errors="replace")
        return console[-3000:] + self.finish("journalctl --output cat --unit swarmd --lines 80").stdout
