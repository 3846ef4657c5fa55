#include "comparison_rows.h"

namespace swarm::test {
namespace {

// Prints what a process can find out about its environment, except for values that differ between
// any two containers, and except for the known differences in the executor's README.
constexpr const char* kPrintEnvironment = R"sh(
  echo "arguments: $*"; echo "pid: $$"; id; pwd; umask; hostname; cat /etc/hostname
  env | sort
  grep -E '^(Cap|Seccomp:|NoNewPrivs|Groups)' /proc/self/status
  cat /proc/self/oom_score_adj; ulimit -n; ulimit -Hn
  for fd in 0 1; do readlink /proc/$$/fd/$fd | tr -d '0-9'; done
  ls /dev | grep -vx core | xargs
  grep -v ' /sys/fs/cgroup' /proc/mounts | sort -u -k2,2 |
    awk '{ split($4, o, ","); print $2, ($2 ~ "^/proc/" && $3 != "proc" ? "masked" : o[1]) }' |
    grep -vE '^/(proc/interrupts|sys/devices/virtual/powercap|.swarm/gate|.swarm/pipe) '
  grep -E ' /(scratch|dev/shm) ' /proc/mounts | cut -d' ' -f2-
  stat -c '%n %u:%g %a' / /data /data/* /anonymous /scratch /run/secrets/* /settings 2> /dev/null
  cat /data/file /run/secrets/* /settings 2> /dev/null
  grep -E 'localhost|db' /etc/hosts | tr '\t' ' '; grep -E '^search' /etc/resolv.conf
  cd /proc/sys/net; cat core/somaxconn ipv4/ip_unprivileged_port_start ipv4/ping_group_range
  cd /sys/fs/cgroup
  cat memory.max pids.max cpu.max memory/memory.limit_in_bytes pids/pids.max cpu/cpu.cfs_quota_us 2> /dev/null
  for call in 'unshare -U true' 'mount -t tmpfs none /tmp' 'touch /file' 'chown 1 /tmp' 'ping -c1 127.0.0.1'; do
    $call > /dev/null 2>&1 && echo "may: $call"
  done
  echo "default routes: $(ip route | grep -c ^default)"
)sh";

// System calls that the seccomp filter allows or denies by their arguments or by a capability.
constexpr const char* kFilteredCalls = R"sh(
  grep ^Seccomp: /proc/self/status
  for call in linux32 'unshare -U' 'unshare -u'; do
    busybox $call /bin/busybox true 2> /dev/null && echo "may: $call"
  done
)sh";

constexpr const char* kManyKeys = R"(
    command: [own, "two words"], environment: {A: service, B: "$$x"}, user: web, group_add: ["777"],
    working_dir: /data, read_only: true, cap_add: [NET_ADMIN], cap_drop: [MKNOD], oom_score_adj: 300,
    sysctls: {net.core.somaxconn: 77}, extra_hosts: ["db:10.1.1.1"], dns_search: [example.test],
    volumes: ["data:/data", {type: tmpfs, target: /scratch, tmpfs: {size: 1048576}}],
    secrets: [{source: key, uid: "33", mode: 0400}], configs: [settings],
    deploy: {resources: {limits: {memory: 64M, cpus: "0.5", pids: 60}}})";

}  // namespace

std::vector<images::test::TarEntry> ComparisonFiles() {
  using Entry = images::test::TarEntry;
  return {{"etc", "", Entry::kFolder},
          {"etc/passwd", "root:x:0:0::/root:/bin/sh\nweb:x:33:44::/srv:/bin/sh\n"},
          {"etc/group", "root:x:0:\nweb:x:44:\nlogs:x:55:web\n"},
          {"tmp", "", Entry::kFolder, 01777},
          {"run", "", Entry::kFolder, 0755},
          {"var", "", Entry::kFolder},
          {"var/lock", "../run/lock", Entry::kSymbolicLink},
          {"data", "", Entry::kFolder, 0750, 33, 44},
          {"data/file", "of the image\n", Entry::kFile, 0640, 33, 44},
          {"bin/.hidden", "#!/bin/sh\nexec /rows/dot\n"},
          {"links", "", Entry::kFolder},
          {"links/volume", "/absent/volume", Entry::kSymbolicLink},
          {"links/declared", "/absent/declared", Entry::kSymbolicLink},
          {"links/config", "../absent/config", Entry::kSymbolicLink},
          {"links/work", "../../../absent/work", Entry::kSymbolicLink}};
}

std::string ComparisonSections() {
  return R"(
volumes:
  data: {}
  linked: {}
  lock: {}
  untyped: {driver_opts: {type: "", o: bind, device: $STATE/folder}}
  memory: {driver_opts: {type: tmpfs, device: tmpfs, o: "size=1m,uid=33"}}
secrets: {key: {content: "password\n"}}
configs:
  settings: {content: "a=b\n"}
  users: {content: "guest:x:1000:1000::/guest:/bin/sh\n"}
)";
}

std::vector<ComparisonRow> ControlGroupRows() {
  const std::string limits =
      "network_mode: host, deploy: {resources: {limits: {memory: 32M, cpus: '0.5', pids: 60}}}";
  // An engine may notice an OOM kill only after the container has exited, so it need not name the
  // reason.
  return {
      {"limits", limits,
       "cd /sys/fs/cgroup; cat memory.max pids.max cpu.max 2> /dev/null || "
       "cat memory/memory.limit_in_bytes pids/pids.max cpu/cpu.cfs_quota_us cpu/cpu.cfs_period_us",
       "33554432\n60\n50000.100000\n"},
      {"oom", limits, "exec busybox dd if=/dev/zero of=/dev/null bs=200M count=1",
       R"(task: non-zero exit \(137\)(: out of memory.*)?)"},
      {"earlier-oom", limits, "busybox dd if=/dev/zero of=/dev/null bs=200M count=1; exit 3",
       R"(task: non-zero exit \(3\)(: one of its processes was killed earlier: .*)?)"}};
}

std::vector<ComparisonRow> ComparisonRows() {
  std::vector<ComparisonRow> rows = {
      {"plain", "", kPrintEnvironment, ""},
      {"fields", kManyKeys, kPrintEnvironment, ""},
      {"terminal", "tty: true, stdin_open: true", kPrintEnvironment, ""},
      {"home", "user: '1000:1000'", "echo $HOME", "/\n/\n/srv\n",
       "for user in 1234 web; do docker exec -u $user $C sh -c 'echo $HOME'; done"},
      {"mounted-home", "user: '1000', configs: [{source: users, target: /etc/passwd}]",
       "echo $HOME", "/guest\n"},
      {"links",
       "volumes: ['linked:/links/volume'], working_dir: /links/work, "
       "configs: [{source: settings, target: /links/config}]",
       "pwd -P; cat /links/config; grep -o ' /absent/[a-z]*' /proc/mounts | sort | xargs",
       "/absent/work\na=b\n/absent/config /absent/declared /absent/volume\n"},
      {"tmpfs", "tmpfs: [/run, /tmp, /data, /new], volumes: ['lock:/var/lock/app']",
       "stat -c %a /run /tmp /data /new; grep -c ' /run/lock/app ' /proc/mounts",
       "755\n1777\n750\n1777\n1\n"},
      {"propagation", "volumes: [{type: bind, source: $STATE, target: /host, read_only: true}]", "",
       "1\n0\n",
       "count() { docker exec $C grep -c ^new-disk /proc/mounts; }; mkdir $STATE/disk; "
       "mount -t tmpfs new-disk $STATE/disk; count; umount $STATE/disk; count"},
      {"volume-writer", "volumes: ['memory:/memory', 'untyped:/bound']",
       "stat -fc %T /memory; stat -c %u /memory; echo shared > /memory/file; touch /bound/file",
       "tmpfs\n33\nfile\n", "ls $STATE/folder"},
      {"volume-reader", "volumes: ['memory:/memory:ro']",
       "until [ -s /memory/file ]; do sleep 0.2; done; cat /memory/file", "shared\n"},
      {"health-words",
       "healthcheck: {test: [CMD-SHELL, 'echo $$0 $$1 >> /tmp/words', one, two], interval: 5s}",
       "until [ -s /tmp/words ]; do sleep 0.2; done; head -1 /tmp/words", "one two\n"},
      {"dot", "entrypoint: [.hidden]", "ls /.dockerenv", "/.dockerenv\n"},
      {"not-executable", "entrypoint: [/data/file], network_mode: host", "",
       "starting container failed: .*/data/file.*"},
      {"late-output", "", "", "1000\n",
       "docker exec $C sh -c '(while kill -0 $$; do sleep 0.1; done 2> /dev/null; seq 1000) &' | "
       "wc -l"},
      {"copy-owner", "user: '33'", "", "33\n",
       "docker cp -a /etc/passwd $C:/tmp/file; docker exec $C stat -c %u /tmp/file"},
      {"signal", "", "trap 'touch /tmp/hup' HUP", "1\n/tmp/hup\n",
       "docker top $C | grep -m1 -c /rows/signal; docker kill -s HUP $C > /dev/null; "
       "docker exec $C timeout 20 sh -c 'until ls /tmp/hup 2> /dev/null; do sleep 0.1; done'"},
      {"no-network", "network_mode: none", "ip -o link | grep ,UP | cut -d' ' -f2", "lo:\n"},
      {"host-gateway", "extra_hosts: ['machine:host-gateway']",
       R"(awk '$2 == "machine" { print $1; exit }' /etc/hosts)", "[0-9.]+\n"},
      {"seccomp", "network_mode: host", kFilteredCalls, ""},
      {"seccomp-admin", "network_mode: host, cap_add: [SYS_ADMIN]", kFilteredCalls, ""},
  };
  for (const ComparisonRow& row : ControlGroupRows()) rows.push_back(row);
  return rows;
}

}  // namespace swarm::test
