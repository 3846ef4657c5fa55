// A new field of ServiceSpec fails this test until Compose files can set it, or it is listed as
// left out.
#include "left_out_fields.h"
#include "spec_fields.h"
#include "stack/convert/convert_test.h"

namespace swarm::ctl::convert {
namespace {

using ComposeTest = ConvertTest;

TEST_F(ComposeTest, EveryFieldOfAServiceHasAKeyOrIsLeftOut) {
  files_["/stack/file"] = "text";
  const auto stack = Read(R"(
services:
  all:
    image: i
    entrypoint: [a]
    command: [b]
    hostname: h
    environment: {A: b}
    working_dir: /d
    user: u
    group_add: [g]
    init: true
    tty: true
    stdin_open: true
    read_only: true
    stop_signal: SIGINT
    stop_grace_period: 1s
    isolation: process
    platform: linux/amd64
    security_opt: [no-new-privileges, seccomp=file, apparmor=unconfined, label=disable, "label=user:u",
                   "label=role:r", "label=type:t", "label=level:l"]
    extra_hosts: ["db:10.0.0.1"]
    dns: [10.0.0.2]
    dns_search: [example]
    dns_opt: [rotate]
    sysctls: {a.b: 1}
    cap_add: [KILL]
    cap_drop: [CHOWN]
    ulimits: {nofile: {soft: 1, hard: 2}}
    pids_limit: 9
    oom_score_adj: 5
    mem_swappiness: 7
    memswap_limit: 1g
    logging: {driver: local, options: {max-size: 1m}}
    healthcheck: {test: a, interval: 1s, timeout: 1s, retries: 1, start_period: 1s, start_interval: 1s}
    secrets: [s]
    configs: [c]
    networks: {n: {driver_opts: {a: b}}}
    ports: [{name: dns, target: 53, published: 53, protocol: udp, mode: host}]
    volumes:
      - {type: bind, source: /a, target: /a, read_only: true,
         bind: {propagation: rslave, create_host_path: true, recursive: disabled}}
      - {type: bind, source: /b, target: /b, bind: {recursive: writable}}
      - {type: bind, source: /c, target: /c, bind: {recursive: readonly}}
      - {type: volume, source: v, target: /v, volume: {nocopy: true, subpath: s}}
      - {type: tmpfs, target: /t, tmpfs: {size: 1m, mode: 493}}
    tmpfs: ["/u:noexec"]
    deploy:
      endpoint_mode: dnsrr
      update_config: &update {parallelism: 2, delay: 1s, failure_action: continue, monitor: 1s,
                              max_failure_ratio: 0.5, order: start-first}
      rollback_config: *update
      restart_policy: {condition: any, delay: 1s, max_attempts: 1, window: 1s}
      placement:
        {constraints: [node.role==manager], preferences: [{spread: node.labels.a}], max_replicas_per_node: 1}
      resources:
        limits: {cpus: "1", memory: 8m}
        reservations:
          {cpus: "1", memory: 8m, generic_resources: [{discrete_resource_spec: {kind: gpu, value: 1}}]}
  global: {image: i, deploy: {mode: global}}
  job: {image: i, deploy: {mode: replicated-job}}
  everywhere: {image: i, deploy: {mode: global-job}}
networks: {n: {}}
volumes: {v: {driver: d, driver_opts: {a: b}}}
secrets: {s: {file: file}}
configs: {c: {file: file}}
)");
  ASSERT_TRUE(stack.ok()) << stack.status().message();
  test::FieldPaths handled;
  for (const auto& [key, service] : stack->services) handled.merge(test::FieldsSetIn(service.spec));
  const char* by_deployment = "the deployment sets it";
  const char* refused = "its key is refused";
  auto left_out = kFieldsNoClientWrites;
  left_out.insert({{"task.force_update", by_deployment},
                   {"task.container.pull_options", by_deployment},
                   {"task.container.secrets.secret_id", by_deployment},
                   {"task.container.configs.config_id", by_deployment},
                   {"task.container.configs.runtime", refused},
                   {"task.container.privileges.credential_spec", refused},
                   {"task.container.mounts.consistency", "Linux has no such setting"}});
  EXPECT_TRUE(test::CoversEveryField(handled, left_out));
}

}  // namespace
}  // namespace swarm::ctl::convert
