# shellcheck shell=bash
# Sourced by benchmarks: three nodes in network namespaces of this machine, with the overlay network `back`.
# Node N has the address 192.168.79.N, and host 4 is for clients. All is removed when the shell ends.
# Set before: `build`, the absolute path of a build, and `make`, which is swarmd or docker.
requests=$build/bin/requests-bench
[ -x "$requests" ] || { echo "$requests is missing: cmake --build $build --target requests-bench" >&2; exit 1; }
folder=$(mktemp -d --tmpdir swarm-networks-XXXXXX)
name=swnet$BASHPID
on() { nsenter --net="/run/netns/$name-$1" "${@:2}"; }
at() { docker -H "unix://$folder/n$1/swarmd-docker.sock" "${@:2}"; }
pause() { read -rt "$1" <> <(:) || true; }
await() {
  for _ in $(seq 600); do "$@" &> /dev/null && return; pause 0.2; done
  echo "not in time: $*" >&2
  exit 1
}

# Kills a node with its tasks: processes work in its folder, and containers are in its control group.
end_node() {
  kill -KILL $({
    grep -lsFf <(echo "$folder/n$1/"; echo "/$name-$1/") /proc/[0-9]*/{cmdline,cgroup}
    find /proc/[0-9]*/cwd -maxdepth 0 -lname "$folder/n$1/*"
  } 2> /dev/null | cut -d / -f 3) 2> /dev/null || true
}
clean() {
  set +e
  local groups
  groups=$(ls "$folder"/n?/state/executor-process/tasks 2> /dev/null | grep -x '[a-z0-9]\{25\}')
  for node in 1 2 3; do end_node "$node"; done
  wait 2> /dev/null
  findmnt -rno TARGET | grep -F "$folder/" | sort -r | xargs -r umount -l
  for space in hub 1 2 3 4; do ip netns del "$name-$space"; done
  find /sys/fs/cgroup -depth -type d 2> /dev/null | grep -Ff <(printf '/%s\n' "$name-" $groups) | xargs -r rmdir 2> /dev/null
  rm -rf "$folder"
}
trap clean EXIT

ip netns add "$name-hub"
ip -n "$name-hub" link add hub type bridge
ip -n "$name-hub" link set hub up
for host in 1 2 3 4; do
  ip netns add "$name-$host"
  ip -n "$name-hub" link add "host$host" type veth peer name eth0 netns "$name-$host"
  ip -n "$name-hub" link set "host$host" master hub up
  ip -n "$name-$host" address add "192.168.79.$host/24" dev eth0
  ip -n "$name-$host" link set eth0 up
  ip -n "$name-$host" link set lo up
done

# start_MAKE NODE [TOKEN]
start_swarmd() {
  cat > "$folder/n$1/swarmd.yaml" << END
node: {hostname: n$1, state_dir: $folder/n$1/state}
listen: {remote: "192.168.79.$1:2377", control: {socket: $folder/n$1/swarmd.sock}}
plugins:
  path: [$build/plugins]
  executor: [{use: process}]
  network: {use: overlay}
END
  on "$1" "$build/bin/swarmd" --config "$folder/n$1/swarmd.yaml" \
    ${2:+--join-addr 192.168.79.1:2377 --join-token "$2"} &> "$folder/n$1/log" &
  await grep 'node is ready' "$folder/n$1/log"
}
start_docker() {
  local own=$folder/n$1
  on "$1" dockerd -H "unix://$own/swarmd-docker.sock" --exec-root "$own/exec" --data-root "$own/data" \
    --pidfile "$own/pid" --cgroup-parent "/$name-$1" &> "$own/log" &
  await at "$1" version
  tar -ch "$requests" /bin/{sh,busybox} $(ldd "$requests" | grep -o '/[^ ]*') 2> /dev/null | at "$1" import - requests
  if [ $# -eq 1 ]; then
    at "$1" swarm init --advertise-addr eth0
  else
    at "$1" swarm join --token "$2" 192.168.79.1:2377
  fi
}
mkdir "$folder"/n{1,2,3}
"start_$make" 1 > /dev/null
for node in 2 3; do "start_$make" "$node" "$(at 1 swarm join-token -q worker)" > /dev/null; done

at 1 network create --driver overlay back > /dev/null
# Docker Engines ignore the label.
create() {
  at 1 service create --quiet --no-resolve-image --label swarm.executor=process --network back "$@" > /dev/null
}

# Replaces the networks by some with room for 4,000 tasks.
widen_networks() {
  echo y | at 1 network rm back ingress
  await at 1 network create --driver overlay --ingress --subnet 10.1.0.0/20 ingress
  await at 1 network create --driver overlay --subnet 10.2.0.0/20 back
} > /dev/null
