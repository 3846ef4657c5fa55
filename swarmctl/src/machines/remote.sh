# What swarmctl runs as root on another machine. It sends this text to `sh`, with a call of one function behind
# it. Each function can be repeated.
set -eu
PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
configuration=/etc/swarmd/swarmd.yaml
lock=/run/swarmd-install.lock

# An installation goes on when its connection is lost, so the next command waits for it.
await_installation() {
  while owner=$(readlink $lock); do
    if [ -e "/proc/$owner/exe" ]; then sleep 1; else rm -f $lock; fi
  done
}

setting() { sed -n "s/^[^#]*$1: *[\"']*\([^\"',} ]*\).*/\1/p" $configuration 2> /dev/null | tr -d '\r' | head -n 1; }
ctl() {
  # A plugin may have a setting of the same name.
  socket=$(sed -n '/^[^#]*control:/,/^[a-z]/p' $configuration | configuration=- setting socket)
  swarmctl --socket "${socket:-/run/swarmd.sock}" "$@"
}

# The kernel adds " (deleted)" if the file was replaced.
runs_installed_files() {
  for process in $(grep -lsx swarmd /proc/[0-9]*/comm); do
    [ "$(readlink "${process%comm}exe")" != "$(readlink -f "$(command -v swarmd)")" ] || return 0
  done
  return 1
}

# Not every machine has the program `ip`.
own_addresses() {
  sed -n '/|--/ { s/.* //; h; }; /32 host LOCAL/ { g; p; }' /proc/net/fib_trie || true
  sed 's/ .*//; s/..../&:/g; s/:$//' /proc/net/if_inet6 || true
}

# probe HOST PORT
probe() {
  ip route get "$1" 2> /dev/null | sed -n 's/.* src \([^ ]*\).*/from=\1/p'
  command -v bash > /dev/null && command -v timeout > /dev/null || return 0
  timeout 5 bash -c ': <> "/dev/tcp/$0/$1"' "$1" "$2" 2> /dev/null || echo closed=yes
}

# facts UPLOAD-FOLDER
facts() {
  await_installation
  # The user cannot remove what root has unpacked before a power cut.
  rm -rf "$1"/swarmd-*/ /usr/lib/swarmd-trial.*
  echo "system=$(uname -s) $(uname -m)"
  echo "hostname=$(uname -n)"
  echo "addresses=$(own_addresses 2> /dev/null | sort -u | tr '\n' ' ')"
  if grep -qs '^ENABLED=yes' /etc/ufw/ufw.conf; then echo firewall=ufw; fi
  if grep -qsx firewalld /proc/[0-9]*/comm; then echo firewall=firewalld; fi
  state=$(setting state_dir)
  if [ -e /usr/bin/swarmd ] && release=$(dpkg-query -W -f '${Version}' swarmd 2> /dev/null); then
    printf 'kind=packages\nrelease=%s\n' "$release"
  elif [ -L /usr/local/bin/swarmd ] && [ -e /opt/swarmd/current ]; then
    printf 'kind=archive\nrelease=%s\n' "$(cat /opt/swarmd/current/RELEASE)"
  elif command -v swarmd > /dev/null; then
    echo kind=other
  fi
  if runs_installed_files; then echo runs=yes; fi
  echo "on_stop=$(setting on_stop)"
  if grep -qs '^SWARMD_OPTIONS=.*-' /etc/default/swarmd /etc/swarmd/environment; then echo options=yes; fi
  [ ! -e /var/lib/docker/swarm/certificates/swarm-node.crt ] || echo docker_swarm=yes
  cat "${state:-/var/lib/swarmd}/certificates/swarm-node.crt" 2> /dev/null || true
}

# install_archive CLOCK-OFFSET
install_archive() {
  said=$(tar -xzf swarmd-*.tar.gz 2>&1) || { echo "cannot unpack the archive in $PWD: $said" | head -n 2; return 1; }
  sh swarmd-*/install --clock $(($(date +%s) + $1))
}

install_packages() {
  dpkg-query -s swarmd-dev > /dev/null 2>&1 || rm -f swarmd-dev_*.deb
  # The running swarmd stays if the new one would not start, as with a plugin that needs a rebuild.
  trial=$(mktemp -d /usr/lib/swarmd-trial.XXXXXX)
  trap 'rm -rf "$trial"' EXIT
  for package in *.deb; do dpkg-deb --extract "$package" "$trial"; done
  libraries=$(find "$trial" -name '*.so.*' -printf '%h\n' | sort -u | paste -sd :)
  # 127: apt has yet to install a library.
  said=$(LD_LIBRARY_PATH=$libraries "$trial/usr/bin/swarmd" config check $configuration 2>&1) || [ $? -eq 127 ] ||
    { echo "the new release refuses the configuration, so nothing was changed: $said"; return 1; }
  export DEBIAN_FRONTEND=noninteractive
  # An earlier run may have ended in the middle, and new dependencies need current lists.
  { dpkg --configure -a; timeout 60 apt-get update -o Acquire::Retries=0; } > /dev/null 2>&1 || true
  said=$(apt-get install -y -q --no-remove -o DPkg::Lock::Timeout=300 -o APT::Sandbox::User=root ./*.deb 2>&1) ||
    { echo "$said" | tail -n 15; return 1; }
  runs_installed_files || systemctl restart swarmd
}

# install_release archive|packages|plugins FOLDER UNIX-SECONDS UNLOCK-KEY
install_release() {
  offset=$(($3 - $(date +%s)))
  until ln -s $$ $lock 2> /dev/null; do
    [ -L $lock ] || { echo "cannot write $lock"; return 1; }
    await_installation
  done
  [ -d "$2" ] || { rm $lock; echo "another command has just installed it; run this one again when that has ended"; return 1; }
  trap '' HUP PIPE
  set +e
  said=$(exec 2>&1; set -e; cd "$2"; "install_$1" $offset "$4"; [ -z "$4" ] || await_ready "$4")
  code=$?
  rm -rf "$2" $lock
  echo "$said"
  return $code
}

# start UNIX-SECONDS
start() {
  swarmd check --config $configuration --clock "$1"
  if runs_installed_files; then return; fi
  if [ -d /run/systemd/system ]; then systemctl start swarmd; else /opt/swarmd/current/service start; fi
}

# uninstall_node archive|packages: the volumes stay. The certificate goes last, because it tells a second run which node
# this machine is.
uninstall_node() {
  state=$(setting state_dir)
  state=${state:-/var/lib/swarmd}
  ln -s $$ $lock 2> /dev/null || { echo "another command is installing or uninstalling swarmd"; return 1; }
  trap 'rm -f $lock' EXIT
  trap '' HUP PIPE
  said=$(
    case $1 in
      archive) /opt/swarmd/current/uninstall --force ;;
      packages) DEBIAN_FRONTEND=noninteractive apt-get remove -y -q -o DPkg::Lock::Timeout=300 swarmd ;;
    esac 2>&1
  ) || { echo "$said" | tail -n 15; return 1; }
  # With the file `left`, a later installation removes the rest of the membership, and starts without a cluster.
  : > "$state/left"
  # The next cluster may have other plugins, or another release that refuses these.
  [ ! -d /etc/swarmd/plugins.d ] || mv /etc/swarmd/plugins.d "/etc/swarmd/plugins.d.$(date +%s)"
  rm -rf "$state/raft" "$state/state.json" "$state/certificates"
  echo "swarmd is uninstalled. /etc/swarmd and $state stay."
  [ ! -d "$state/replaced" ] || echo "Delete $state/replaced before you give the machine away: it has the cluster's keys and secrets."
}

# allow USER
allow() {
  if id -Gn "$1" | tr ' ' '\n' | grep -qx swarmd; then return; fi
  if command -v usermod > /dev/null; then
    usermod -a -G swarmd "$1"
  else
    sed -i "/^swarmd:/ { s/[^:]\$/&,/; s/\$/$1/; }" /etc/group
  fi
  echo "The user $1 is now in the group swarmd, whose members control the cluster."
}

# join_cluster TOKEN ADDRESS NAME FLAG...: printf is part of the shell, so no process has a secret in its arguments.
join_cluster() {
  token=$1 address=$2 name=$3
  shift 3
  [ -z "$name" ] || set -- "--name=$name" "$@"
  printf %s "$token" | ctl join "$@" -- "$address" - > /dev/null
}

# await_ready UNLOCK-KEY
await_ready() {
  if [ -n "$1" ] && ctl ready --timeout 2m 2> /dev/null; then return; fi
  [ -z "$1" ] || printf %s "$1" | ctl unlock > /dev/null
  ctl ready --timeout 2m
}
