"""The release archive, and a site whose image is busybox."""
import os
import shutil
import subprocess
from pathlib import Path

import debian
from machines import SOURCE, run

# No runtime, no proxy, no certificates of authorities.
EMPTY_MACHINE = "curl,iproute2,systemd,openssh-server,sudo"
SITE = """services:
  front:
    image: app:latest
    command: sh -c 'uname -m > /tmp/index.html; exec httpd -f -h /tmp'
    init: true
    ports: ["8080:80"]
    deploy: {mode: global, labels: {swarm.domain: "shop.localhost:80"}}
"""
# On control groups v2, Debian 12's crun lifts RLIMIT_MEMLOCK, which no current kernel needs. Root on a real
# machine may do that, but not in every container that runs these tests.
ANY_MEMLOCK = """#include <sys/syscall.h>
long syscall(long, ...);
int setrlimit(int kind, void* limit) { return kind == 8 ? 0 : syscall(SYS_prlimit64, 0, kind, limit, 0L); }
int setrlimit64(int kind, void* limit) { return setrlimit(kind, limit); }
"""


def boot(name, address, folder, codename, packages=None):
    machine = debian.Debian(name, address, folder, codename, packages)
    if codename != "bookworm" and machine.finish("ulimit -l unlimited").returncode != 0:
        run("cc", "-shared", "-fPIC", "-xc", "-", "-o", f"{folder}/shared/{name}.so", input=ANY_MEMLOCK)
        machine.type(f"echo /srv/{name}.so > /etc/ld.so.preload")
        machine.before = machine.traces()
    return machine


def prepare(folder, build, *sysroot):
    """Puts the archive and the image app.tar into FOLDER/shared."""
    shared = Path(folder, "shared")
    shared.mkdir(exist_ok=True)
    debian.output_of(SOURCE + "/package/archive/make", build, shared, *sysroot)
    prepare_image(folder)


def prepare_image(folder):
    with open(folder + "/shared/app.tar", "wb") as file:
        subprocess.run([SOURCE + "/tools/support/busybox-image", "app:latest"], check=True, stdout=file)


def prepare_empty_roots(folder, *more):
    for codename in ("bookworm", "trixie"):
        os.symlink(debian.output_of("debian-root", codename, ",".join([EMPTY_MACHINE, *more])),
                   f"{folder}/{codename}")


def unpack(archive, folder):
    os.makedirs(folder)
    run("tar", "-C", folder, "-xf", archive, timeout=300)
    top, = Path(folder).iterdir()
    return top


def as_later_release(archive, folder, year):
    """Writes the same programs as a release of that year into the folder."""
    top = unpack(archive, folder)
    old = top.name.removeprefix("swarmd-")
    new = old.replace(old.split("-")[1], f"{year}0101000000")
    for file in map(Path, run("grep", "-rlF", old, top).splitlines()):
        file.write_bytes(file.read_bytes().replace(old.encode(), new.encode()))
    top = top.rename(top.with_name("swarmd-" + new))
    run("tar", "-C", folder, "-I", "gzip -1", "-cf", Path(folder, archive.name), top.name, timeout=300)
    shutil.rmtree(top)
