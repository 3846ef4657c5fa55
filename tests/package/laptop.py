"""A laptop with swarmctl and an ssh key, and the users whom it finds on its machines."""
import subprocess
from pathlib import Path

import archives
from machines import HERE, check, run

PASSWORD = "it's $a secret"
# The user `typist` has to give sudo a password.
USERS = """set -e
for user in typist admin; do useradd -m $user; echo "$user:$PASSWORD" | chpasswd; done
printf 'typist ALL=(ALL) ALL\\nadmin ALL=(ALL) NOPASSWD: ALL\\n' > /etc/sudoers.d/test
for home in /root /home/*; do install -D -m 644 /srv/key.pub $home/.ssh/authorized_keys; done
cat /etc/ssh/ssh_host_ed25519_key.pub"""


class Laptop:
    def __init__(self, folder, addresses):
        """`addresses`: of the machines, by their names in ssh's configuration."""
        self.folder, self.home, self.nodes = folder, Path(folder, "shared"), {}
        self.environment = {"HOME": str(self.home), "PATH": f"{self.home}/bin:/usr/bin:/bin",
                            "XDG_RUNTIME_DIR": folder}
        (self.home / "bin").mkdir()
        (self.home / "bin/ssh").symlink_to(HERE + "/cutting-ssh")
        (self.home / "compose.yaml").write_text(archives.SITE)
        run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", self.home / "key")
        (self.home / "ssh_config").write_text(
            f"IdentityFile {self.home}/key\nUserKnownHostsFile {self.home}/known\nBatchMode yes\n"
            + "".join(f"Host {name}\nHostName {address}\n" for name, address in addresses.items()))

    def finish(self, command, typed=PASSWORD):
        return subprocess.run("swarmctl " + command, shell=True, cwd=self.home, input=typed, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=900,
                              env=self.environment)

    def type(self, command):
        done = self.finish(command)
        check(done.returncode == 0, f"swarmctl {command}\n{done.stdout}")
        return done.stdout

    def refused(self, command, reason, **options):
        done = self.finish(command, **options)
        print(f"$ swarmctl {command}\n{done.stdout}")
        check(done.returncode != 0 and reason in done.stdout, f"it should have failed with {reason!r}")
        return done.stdout

    def unpack_the_archive(self):
        self.archive, = self.home.glob("swarmd-*.tar.gz")
        top = archives.unpack(self.archive, self.folder + "/unpacked")
        (self.home / "bin/swarmctl").symlink_to(top / "swarmctl")
