# What backup, log-search and volume-move share. They set build, rounds, files and config.
cd "$SWARM_BENCH_FOLDER"
ip link set lo up

ctl() { "$build/bin/swarmctl" -s n1.sock "$@"; }
await() {
  for _ in $(seq 1200); do "$@" &> /dev/null && return; sleep 0.1; done
  echo "not in time: $*" >&2
  exit 1
}
start() {
  echo "$config" > swarmd.yaml
  "$build/bin/swarmd" -c swarmd.yaml -d "$PWD/n$1" --hostname "n$1" --listen-remote-api "127.0.0.1:424$1" \
    --listen-control-api "$PWD/n$1.sock" "${@:2}" &> "n$1.log" &
  pids[$1]=$!
  await grep -E 'node is ready|waiting to be told' "n$1.log"
}
peaks() { for pid in "${pids[@]}"; do awk '/^VmHWM/ { printf " %d", $2 / 1024 }' "/proc/$pid/status"; done; }
median() { sort -n "$1" | sed -n "$(((rounds + 1) / 2))p"; }
is_tidy() { ! compgen -G 'n?/executor-process/volumes/.swarm-tmp-*'; }

# timed FILE COMMAND...: adds the command's seconds to the file. What earlier rounds left to the disk does not count.
timed() {
  local TIMEFORMAT=%R
  await is_tidy
  sync -f .
  { time "${@:2}" &> said; } 2>> "$1" || { cat said >&2; exit 1; }
}
fill_small() {
  for ((made = 0; made < files; made += 1000)); do
    mkdir "$made"
    head -c "$((files - made < 1000 ? files - made : 1000))K" /dev/urandom | split -b 1K -a 3 - "$made/"
  done
}
join_workers() {
  local token node
  token=$(ctl cluster inspect default --format json | jq -r .root_ca.join_tokens.worker)
  for node; do start "$node" --join-addr 127.0.0.1:4241 --join-token "$token"; done
}
