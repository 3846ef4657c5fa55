// Every flag of `service create` and `service update`, and what it makes of the service's spec.
#include <google/protobuf/util/message_differencer.h>

#include "fake_manager.h"
#include "left_out_fields.h"
#include "objects.h"
#include "output/words.h"
#include "spec_fields.h"

namespace swarm::ctl {
namespace {

struct FlagCase {
  std::vector<std::string> flags;
  const char* spec;  // as text, without what every service has
};

class ServiceFlagsTest : public CommandTest {
 protected:
  void SetUp() override {
    pb::CreateServiceResponse created;
    created.mutable_service()->set_id("id");
    Answer("CreateService", created);
    pb::UpdateServiceResponse updated;
    updated.mutable_service()->set_id("id");
    Answer("UpdateService", updated);
    pb::GetNetworkResponse network;
    network.mutable_network()->set_id("nid");
    Answer("GetNetwork", network);
    Answer("ListSecrets", Make<pb::ListSecretsResponse>(R"(
      secrets { id: "sid" spec { annotations { name: "pw" } } })"));
    Answer("ListConfigs", Make<pb::ListConfigsResponse>(R"(
      configs { id: "cid" spec { annotations { name: "app" } } })"));
  }
  std::string CreateError(std::vector<std::string> flags) {
    flags.insert(flags.begin(), {"service", "create", "--name", "n", "--image", "i"});
    const std::string err = Run(flags).err;
    return err.substr(0, err.find('\n'));
  }
};

const std::vector<FlagCase>& CreateCases() {
  static const std::vector<FlagCase> cases = {
      {{"--label", " a = b ,c=d"},
       R"(annotations { labels { key: "a" value: "b" } labels { key: "c" value: "d" } })"},
      {{"--replicas", "3"}, "replicated { replicas: 3 }"},
      {{"--mode", "global"}, "global {}"},
      {{"--mode", "replicated-job", "--replicas", "4"},
       "replicated_job { total_completions: 4 max_concurrent: 4 } task { restart { condition: "
       "ON_FAILURE } }"},
      {{"--mode", "replicated-job", "--replicas", "4", "--max-concurrent", "2"},
       "replicated_job { total_completions: 4 max_concurrent: 2 } task { restart { condition: "
       "ON_FAILURE } }"},
      {{"--mode", "global-job"}, "global_job {} task { restart { condition: ON_FAILURE } }"},
      {{"--replicas-max-per-node", "2"}, "task { placement { max_replicas: 2 } }"},
      {{"--hostname", "h"}, R"(task { container { hostname: "h" } })"},
      {{"--command", "a,b"}, R"(task { container { command: "a" command: "b" } })"},
      {{"--args", "a", "--args", "\"b,c\""}, R"(task { container { args: "a" args: "b,c" } })"},
      {{"--env", "A=1,B=2"}, R"(task { container { env: "A=1" env: "B=2" } })"},
      {{"--env", "LIST=1,2,3", "--env", "J={\"a\":\"b\"}"},
       R"(task { container { env: "LIST=1,2,3" env: "J={\"a\":\"b\"}" } })"},
      {{"--label", "rule=Host:a.example,b.example"},
       R"(annotations { labels { key: "rule" value: "Host:a.example,b.example" } })"},
      {{"--container-label", "a=b"}, R"(task { container { labels { key: "a" value: "b" } } })"},
      {{"--dir", "/d"}, R"(task { container { dir: "/d" } })"},
      {{"--user", "u:g"}, R"(task { container { user: "u:g" } })"},
      {{"--group", "g1,g2"}, R"(task { container { groups: "g1" groups: "g2" } })"},
      {{"--tty"}, "task { container { tty: true } }"},
      {{"--open-stdin"}, "task { container { open_stdin: true } }"},
      {{"--read-only"}, "task { container { read_only: true } }"},
      {{"--init"}, "task { container { init { value: true } } }"},
      {{"--init=false"}, "task { container { init {} } }"},
      {{"--stop-signal", "SIGINT"}, R"(task { container { stop_signal: "SIGINT" } })"},
      {{"--stop-grace-period", "1m30s"},
       "task { container { stop_grace_period { seconds: 90 } } }"},
      {{"--isolation", "process"}, "task { container { isolation: ISOLATION_PROCESS } }"},
      {{"--add-capability", "CAP_A"}, R"(task { container { capability_add: "CAP_A" } })"},
      {{"--rm-capability", "CAP_A"}, R"(task { container { capability_drop: "CAP_A" } })"},
      {{"--sysctl", "a.b=1"}, R"(task { container { sysctls { key: "a.b" value: "1" } } })"},
      {{"--pids-limit", "9"}, "task { container { pidsLimit: 9 } }"},
      {{"--oom-score-adj", "-5"}, "task { container { oom_score_adj: -5 } }"},
      {{"--health-cmd", "true", "--health-interval", "2s", "--health-timeout", "1s",
        "--health-retries", "3", "--health-start-period", "5s"},
       R"(task { container { healthcheck { test: "CMD-SHELL" test: "true" retries: 3
          interval { seconds: 2 } timeout { seconds: 1 } start_period { seconds: 5 } } } })"},
      {{"--no-healthcheck"}, R"(task { container { healthcheck { test: "NONE" } } })"},
      {{"--ports", "http:80/tcp:8080,dns:53/udp:5353/udp"},
       R"(endpoint {
          ports { name: "http" target_port: 80 published_port: 8080 publish_mode: HOST }
          ports { name: "dns" protocol: UDP target_port: 53 published_port: 5353
                  publish_mode: HOST } })"},
      {{"--ports", "http:80:8080", "--publish-mode", "ingress"},
       R"(endpoint { ports { name: "http" target_port: 80 published_port: 8080 } })"},
      {{"--endpoint-mode", "dnsrr"}, "endpoint { mode: DNSRR }"},
      {{"--network", "net"}, R"(task { networks { target: "nid" } })"},
      {{"--host", "10.0.0.1 db"}, R"(task { container { hosts: "10.0.0.1 db" } })"},
      {{"--dns", "1.1.1.1", "--dns-search", "x", "--dns-option", "rotate"},
       R"(task { container { dns_config { nameservers: "1.1.1.1" search: "x" options: "rotate" } } })"},
      {{"--memory-reservation", "32m"},
       "task { resources { reservations { memory_bytes: 33554432 } } }"},
      {{"--memory-limit", "1g"}, "task { resources { limits { memory_bytes: 1073741824 } } }"},
      {{"--memory-swap", "64m", "--memory-limit", "1m"},
       "task { resources { swap_bytes { value: 67108864 } limits { memory_bytes: 1048576 } } }"},
      {{"--memory-swap=-1"}, "task { resources { swap_bytes { value: -1 } } }"},
      {{"--memory-swappiness", "7"}, "task { resources { memory_swappiness { value: 7 } } }"},
      {{"--cpu-reservation", "0.5"},
       "task { resources { reservations { nano_cpus: 500000000 } } }"},
      {{"--cpu-limit", "3/2"}, "task { resources { limits { nano_cpus: 1500000000 } } }"},
      {{"--generic-resources", "gpu=3,fpga=1"},
       R"(task { resources { reservations {
          generic { discrete_resource_spec { kind: "gpu" value: 3 } }
          generic { discrete_resource_spec { kind: "fpga" value: 1 } } } } })"},
      {{"--ulimit", "nofile=10:20"},
       R"(task { container { ulimits { name: "nofile" soft: 10 hard: 20 } } })"},
      {{"--update-parallelism", "2"}, "update { parallelism: 2 }"},
      {{"--update-parallelism", "0"}, "update {}"},
      {{"--update-delay", "2s"}, "update { parallelism: 1 delay { seconds: 2 } }"},
      {{"--update-on-failure", "rollback"}, "update { parallelism: 1 failure_action: ROLLBACK }"},
      {{"--update-order", "start-first"}, "update { parallelism: 1 order: START_FIRST }"},
      {{"--update-monitor", "9s"}, "update { parallelism: 1 monitor { seconds: 9 } }"},
      {{"--update-max-failure-ratio", "0.5"}, "update { parallelism: 1 max_failure_ratio: 0.5 }"},
      {{"--rollback-parallelism", "2"}, "rollback { parallelism: 2 }"},
      {{"--rollback-delay", "2s"}, "rollback { parallelism: 1 delay { seconds: 2 } }"},
      {{"--rollback-on-failure", "continue"},
       "rollback { parallelism: 1 failure_action: CONTINUE }"},
      {{"--rollback-order", "start-first"}, "rollback { parallelism: 1 order: START_FIRST }"},
      {{"--rollback-monitor", "9s"}, "rollback { parallelism: 1 monitor { seconds: 9 } }"},
      {{"--rollback-max-failure-ratio", "1"}, "rollback { parallelism: 1 max_failure_ratio: 1 }"},
      {{"--restart-condition", "failure"}, "task { restart { condition: ON_FAILURE } }"},
      {{"--restart-delay", "500ms"}, "task { restart { delay { nanos: 500000000 } } }"},
      {{"--restart-max-attempts", "3"}, "task { restart { max_attempts: 3 } }"},
      {{"--restart-window", "1m"}, "task { restart { window { seconds: 60 } } }"},
      {{"--constraint", "node.role==manager"},
       R"(task { placement { constraints: "node.role==manager" } })"},
      {{"--placement-pref", "spread=node.labels.rack"},
       R"(task { placement { preferences { spread { spread_descriptor: "node.labels.rack" } } } })"},
      {{"--platform", "linux/amd64"},
       R"(task { placement { platforms { os: "linux" architecture: "amd64" } } })"},
      {{"--bind", "/a:/b"},
       R"(task { container { mounts { type: BIND source: "/a" target: "/b" } } })"},
      {{"--bind", "/a:/b:ro"},
       R"(task { container { mounts { type: BIND source: "/a" target: "/b" readonly: true } } })"},
      {{"--tmpfs", "/t:size=1m,ro,/u"},
       R"(task { container { mounts { type: TMPFS target: "/t" readonly: true
          tmpfs_options { size_bytes: 1048576 } } mounts { type: TMPFS target: "/u" } } })"},
      {{"--volume", "/v"}, R"(task { container { mounts { type: VOLUME target: "/v" } } })"},
      {{"--tmpfs", "\"/t:size=1m,mode=755,ro,noexec\""},
       R"(task { container { mounts { type: TMPFS target: "/t" readonly: true
          tmpfs_options { size_bytes: 1048576 mode: 493 options: "[[\"noexec\"]]" } } } })"},
      {{"--npipe", "a:b"},
       R"(task { container { mounts { type: NPIPE source: "a" target: "b" } } })"},
      {{"--mount", "type=volume,source=v,target=/v,readonly,volume-driver=d,volume-opt=a=b"},
       R"(task { container { mounts { type: VOLUME source: "v" target: "/v" readonly: true
          volume_options { driver_config { name: "d" options { key: "a" value: "b" } } } } } })"},
      {{"--mount", "type=bind,src=/a,dst=/b,bind-propagation=rslave"},
       R"(task { container { mounts { type: BIND source: "/a" target: "/b"
          bind_options { propagation: RSLAVE } } } })"},
      {{"--mount", "type=bind,src=/a,dst=/b,bind-nonrecursive,consistency=cached"},
       R"(task { container { mounts { type: BIND source: "/a" target: "/b" consistency: CACHED
          bind_options { nonrecursive: true } } } })"},
      {{"--mount", "dst=/v,volume-nocopy,volume-label=a=b,volume-subpath=s"},
       R"(task { container { mounts { type: VOLUME target: "/v"
          volume_options { nocopy: true subpath: "s" labels { key: "a" value: "b" } } } } })"},
      {{"--secret", "pw:target"},
       R"(task { container { secrets { secret_id: "sid" secret_name: "pw"
          file { name: "target" uid: "0" gid: "0" mode: 292 } } } })"},
      {{"--config", "app"},
       R"(task { container { configs { config_id: "cid" config_name: "app"
          file { name: "app" uid: "0" gid: "0" mode: 292 } } } })"},
      {{"--secret", "source=pw,target=t,uid=7,mode=0400"},
       R"(task { container { secrets { secret_id: "sid" secret_name: "pw"
          file { name: "t" uid: "7" gid: "0" mode: 256 } } } })"},
      {{"--publish", "8080:80", "-p", "53:53/udp"},
       R"(endpoint { ports { protocol: UDP target_port: 53 published_port: 53 }
          ports { target_port: 80 published_port: 8080 } })"},
      {{"--publish", "target=80,published=8080,mode=host"},
       R"(endpoint { ports { target_port: 80 published_port: 8080 publish_mode: HOST } })"},
      {{"--limit-memory", "1m", "--host", "db:10.0.0.1"},
       R"(task { resources { limits { memory_bytes: 1048576 } }
          container { hosts: "10.0.0.1 db" } })"},
      {{"--log-driver", "syslog", "--log-opt", "env=a,b,max-size=1m", "--log-opt", "c"},
       R"(task { log_driver { name: "syslog" options { key: "env" value: "a,b" }
          options { key: "max-size" value: "1m" } options { key: "c" value: "" } } })"},
  };
  return cases;
}

TEST_F(ServiceFlagsTest, CreateMakesOfEachFlagItsField) {
  for (const FlagCase& c : CreateCases()) {
    std::vector<std::string> line = {"service", "create", "--name", "n", "--image", "i"};
    line.insert(line.end(), c.flags.begin(), c.flags.end());
    const Outcome outcome = Run(line);
    ASSERT_EQ(outcome.exit_code, 0) << outcome.err;
    auto want = Make<pb::ServiceSpec>(
        R"(annotations { name: "n" } replicated { replicas: 1 }
           task { container { image: "i" } restart { condition: ANY } })");
    want.MergeFrom(Make<pb::ServiceSpec>(c.spec));
    const auto got = Request<pb::CreateServiceRequest>("CreateService").spec();
    EXPECT_TRUE(google::protobuf::util::MessageDifferencer::Equals(got, want))
        << testing::PrintToString(c.flags) << "\n"
        << got.DebugString();
  }
}

// No flag of the command is missing above.
TEST_F(ServiceFlagsTest, TheTableNamesEveryFlagOfCreate) {
  const std::string help = Run({"service", "create", "--help"}).out;
  std::set<std::string> tried = {"name",         "image",      "help",   "format",  "wait",
                                 "max-failures", "no-resolve", "socket", "timeout", "credentials"};
  tried.insert("context");
  tried.insert("with-registry-auth");  // It reads a file, so OutputTest has it.
  for (const FlagCase& c : CreateCases()) {
    for (const std::string& word : c.flags) {
      if (word.starts_with("--")) tried.insert(word.substr(2, word.find('=') - 2));
    }
  }
  std::istringstream lines(help.substr(help.find("\nFlags:\n")));
  for (std::string line; std::getline(lines, line);) {
    const auto dashes = line.find("--");
    if (dashes == std::string::npos || dashes > 6) continue;
    const std::string name = line.substr(dashes + 2, line.find(' ', dashes) - dashes - 2);
    EXPECT_TRUE(tried.contains(name)) << name;
  }
}

TEST_F(ServiceFlagsTest, EveryFieldOfAServiceHasAFlagOrIsLeftOut) {
  // Other tests show these: --force, and --with-registry-auth.
  test::FieldPaths handled = {"task.force_update", "task.container.pull_options.registry_auth"};
  for (const FlagCase& c : CreateCases()) {
    std::vector<std::string> line = {"service", "create", "--name", "n", "--image", "i"};
    line.insert(line.end(), c.flags.begin(), c.flags.end());
    ASSERT_EQ(Run(line).exit_code, 0);
    handled.merge(test::FieldsSetIn(Request<pb::CreateServiceRequest>("CreateService").spec()));
  }
  const char* by_docker = "there is no flag yet; Docker's client or API sets it";
  auto left_out = kFieldsNoClientWrites;
  left_out.insert({{"task.container.privileges", by_docker},
                   {"task.container.configs.runtime", "only Windows has credential specs"},
                   {"task.container.healthcheck.start_interval", by_docker},
                   {"task.container.mounts.bind_options.createmountpoint", by_docker},
                   {"task.container.mounts.bind_options.readonlynonrecursive", by_docker},
                   {"task.container.mounts.bind_options.readonlyforcerecursive", by_docker},
                   {"task.networks.aliases", by_docker},
                   {"task.networks.driver_attachment_opts", by_docker}});
  EXPECT_TRUE(test::CoversEveryField(handled, left_out));
}

TEST_F(ServiceFlagsTest, UpdateChangesWhatItNames) {
  const std::vector<FlagCase> cases = {
      {{"--add-capability", "A"}, R"(capability_add: "B" capability_add: "A")"},
      {{"--rm-capability", "B"}, R"(capability_drop: "A" capability_drop: "B")"},
      {{"--rm-mount", "/m"}, R"(capability_add: "B" capability_drop: "A")"},
      {{"--rm-secret", "s"}, R"(capability_add: "B" capability_drop: "A")"},
      {{"--rm-config", "c"}, R"(capability_add: "B" capability_drop: "A")"},
  };
  const auto before = Make<pb::GetServiceResponse>(R"(service {
    id: "id"
    spec { task { force_update: 4 restart {} networks { target: "n" } container {
      image: "i" capability_add: "B" capability_drop: "A" healthcheck { test: "NONE" }
      mounts { type: VOLUME target: "/m" }
      secrets { secret_name: "s" secret_id: "secretid" }
      configs { config_name: "c" config_id: "configid" } } } } })");
  Answer("GetService", before);
  const auto updated = [this](std::vector<std::string> flags) {
    flags.insert(flags.begin(), {"service", "update", "id"});
    EXPECT_EQ(Run(flags).out, "id\n") << testing::PrintToString(flags);
    return Request<pb::UpdateServiceRequest>("UpdateService").spec().task();
  };
  for (const FlagCase& c : cases) {
    const auto container = updated(c.flags).container();
    const auto want = Make<pb::ContainerSpec>(c.spec);
    EXPECT_EQ(std::vector<std::string>(container.capability_add().begin(),
                                       container.capability_add().end()),
              std::vector<std::string>(want.capability_add().begin(), want.capability_add().end()));
    EXPECT_EQ(
        std::vector<std::string>(container.capability_drop().begin(),
                                 container.capability_drop().end()),
        std::vector<std::string>(want.capability_drop().begin(), want.capability_drop().end()));
  }
  EXPECT_EQ(updated({"--rm-mount", "/m"}).container().mounts_size(), 0);
  EXPECT_EQ(updated({"--rm-secret", "s"}).container().secrets_size(), 0);
  EXPECT_EQ(updated({"--rm-config", "c"}).container().configs_size(), 0);
  EXPECT_EQ(updated({"--rm-secret", "secretid"}).container().secrets_size(), 0);
  EXPECT_EQ(updated({"--rm-config", "conf"}).container().configs_size(), 0);
  const auto error = [this](const std::string& flag, const std::string& value) {
    const std::string err = Run({"service", "update", "id", "--image", "new", flag, value}).err;
    return err.substr(0, err.find('\n'));
  };
  EXPECT_EQ(error("--rm-secret", "x"), "Error: the service has no secret x");
  EXPECT_EQ(error("--rm-config", "x"), "Error: the service has no config x");
  EXPECT_EQ(error("--rm-mount", "/x"), "Error: the service has no mount at /x");
  EXPECT_EQ(updated({"--add-secret", "pw"}).container().secrets(1).secret_id(), "sid");
  EXPECT_EQ(updated({"--add-secret", "sid"}).container().secrets(1).file().name(), "pw");
  EXPECT_EQ(updated({"--add-config", "app"}).container().configs(1).config_id(), "cid");
  EXPECT_EQ(updated({"--network", ""}).networks_size(), 0);
  EXPECT_EQ(updated({"--no-healthcheck=false"}).container().healthcheck().test_size(), 0);
  EXPECT_EQ(updated({"--force"}).force_update(), 5U);
  EXPECT_EQ(updated({"--volume", "/w"}).container().mounts_size(), 2) << "mounts are added";
}

TEST_F(ServiceFlagsTest, UpdateChangesPartsOfLists) {
  Answer("GetService", Make<pb::GetServiceResponse>(R"(service { id: "id" spec {
    annotations { name: "web" labels { key: "a" value: "1" } labels { key: "b" value: "2" } }
    endpoint { ports { target_port: 80 published_port: 8080 } ports { target_port: 90 } }
    task { container { env: "A=1" env: "B=2" hosts: "10.0.0.1 db" }
           placement { constraints: "node.role==manager" preferences { spread {
             spread_descriptor: "node.labels.x" } } }
           networks { target: "nid" } } } })"));
  const auto updated = [this](std::vector<std::string> flags) {
    flags.insert(flags.begin(), {"service", "update", "id"});
    const Outcome outcome = Run(flags);
    EXPECT_EQ(outcome.out, "id\n") << testing::PrintToString(flags) << outcome.err;
    return Request<pb::UpdateServiceRequest>("UpdateService").spec();
  };
  using Texts = std::vector<std::string>;
  const auto texts = [](const auto& list) { return Texts(list.begin(), list.end()); };
  EXPECT_EQ(texts(updated({"--env-add", "B=3", "--env-add", "C=4"}).task().container().env()),
            (Texts{"A=1", "B=3", "C=4"}));
  EXPECT_EQ(texts(updated({"--env-rm", "A"}).task().container().env()), Texts{"B=2"});
  EXPECT_EQ(
      PairText(updated({"--label-add", "c=3", "--label-rm", "a"}).annotations().labels(), " "),
      "b=2 c=3");
  EXPECT_EQ(
      texts(updated({"--constraint-add", "node.labels.z==1"}).task().placement().constraints()),
      (Texts{"node.role==manager", "node.labels.z==1"}));
  EXPECT_EQ(
      updated({"--constraint-rm", "node.role==manager"}).task().placement().constraints_size(), 0);
  EXPECT_EQ(updated({"--placement-pref-rm", "spread=node.labels.x"})
                .task()
                .placement()
                .preferences_size(),
            0);
  EXPECT_EQ(updated({"--publish-rm", "8080:80", "--publish-add", "443:443"})
                .endpoint()
                .ports(1)
                .target_port(),
            443U);
  EXPECT_EQ(updated({"--network-rm", "net"}).task().networks_size(), 0);
  EXPECT_EQ(updated({"--network-add", "net"}).task().networks_size(), 2);
  EXPECT_EQ(updated({"--host-rm", "db:10.0.0.1"}).task().container().hosts_size(), 0);
  EXPECT_EQ(updated({"--mount-add", "type=volume,target=/v"}).task().container().mounts_size(), 1);
  EXPECT_EQ(updated({"--secret-add", "pw"}).task().container().secrets_size(), 1);
  EXPECT_TRUE(Run({"service", "update", "id", "--env-rm", "X"})
                  .err.starts_with("Error: there is no env X to remove\n"));
  EXPECT_TRUE(Run({"service", "update", "id", "--publish-rm", "81"})
                  .err.starts_with("Error: the service does not publish port 81\n"));
}

TEST_F(ServiceFlagsTest, UpdateDropsNoItemThatItDoesNotName) {
  Answer("GetService", Make<pb::GetServiceResponse>(R"(service { id: "id" spec {
    annotations { labels { key: "l" value: "1" } }
    task { placement { constraints: "node.role==worker" } container {
      image: "i" env: "A=0" env: "DB=db" sysctls { key: "s" value: "1" }
      labels { key: "c" value: "1" } ulimits { name: "nofile" soft: 1 hard: 1 } } } } })"));
  const auto updated = [this](std::vector<std::string> flags) {
    flags.insert(flags.begin(), {"service", "update", "id"});
    const Outcome outcome = Run(flags);
    EXPECT_EQ(outcome.exit_code, 0) << outcome.err;
    return Request<pb::UpdateServiceRequest>("UpdateService").spec();
  };
  const pb::ServiceSpec spec = updated({"--env", "A=1", "--label", "m=2", "--container-label",
                                        "d=2", "--sysctl", "t=2", "--ulimit", "nproc=5"});
  const pb::ContainerSpec& container = spec.task().container();
  EXPECT_EQ(std::vector(container.env().begin(), container.env().end()),
            (std::vector<std::string>{"A=1", "DB=db"}));
  EXPECT_EQ(spec.annotations().labels().size(), 2U);
  EXPECT_EQ(container.labels().size(), 2U);
  EXPECT_EQ(container.sysctls().size(), 2U);
  EXPECT_EQ(container.ulimits_size(), 2);
  EXPECT_EQ(updated({"--env", "A=1", "--replace-lists"}).task().container().env_size(), 1);
  EXPECT_EQ(updated({"--env", ""}).task().container().env_size(), 0);

  EXPECT_TRUE(Run({"service", "update", "id", "--constraint", "node.id==a"})
                  .err.starts_with("Error: --constraint would remove node.role==worker\n"));
  const pb::ServiceSpec moved = updated({"--constraint", "node.id==a", "--replace-lists"});
  EXPECT_EQ(moved.task().placement().constraints_size(), 1);
}

TEST_F(ServiceFlagsTest, WordsMistakesAsKnown) {
  EXPECT_EQ(CreateError({"--label", "a"}), "Error: malformed label: a");
  EXPECT_EQ(CreateError({"--mode", "global", "--replicas", "2"}),
            "Error: --replicas can only be specified in --mode replicated");
  EXPECT_EQ(CreateError({"--mode", "global", "--replicas-max-per-node", "2"}),
            "Error: --replicas-max-per-node can only be specified in --mode replicated");
  EXPECT_EQ(CreateError({"--mode", "gobal"}),
            "Error: --mode must be replicated, global, replicated-job or global-job: gobal");
  EXPECT_EQ(CreateError({"--update-on-failure", "x"}),
            "Error: --update-on-failure value must be pause or continue, or rollback");
  EXPECT_EQ(CreateError({"--update-order", "x"}),
            "Error: --update-order value must be stop-first or start-first");
  EXPECT_EQ(CreateError({"--restart-condition", "x"}), "Error: invalid restart condition: x");
  EXPECT_EQ(CreateError({"--bind", "a"}), "Error: bind format \"a\" not supported");
  EXPECT_EQ(CreateError({"--volume", "a:b"}), "Error: volume format \"a:b\" not supported");
  EXPECT_EQ(CreateError({"--tmpfs", "/t:bogus"}), "Error: unsupported flag");
  EXPECT_EQ(CreateError({"--tmpfs", "/t:size=x"}), "Error: invalid size format: size=x");
  EXPECT_EQ(CreateError({"--mount", "type=volume"}), "Error: a mount needs a target: type=volume");
  EXPECT_EQ(CreateError({"--mount", "type=pipe,dst=/a"}), "Error: invalid value for type: pipe");
  EXPECT_EQ(CreateError({"--generic-resources", "gpu=x"}),
            "Error: invalid argument for resource gpu");
  EXPECT_EQ(CreateError({"--update-max-failure-ratio", "2"}),
            "Error: --update-max-failure-ratio must be a number from 0 to 1: 2");
  EXPECT_EQ(CreateError({"--tmpfs", "t"}), "Error: invalid mount spec: t");
  EXPECT_EQ(CreateError({"--mount", "type=bind,src=/a,dst=/b,volume-nocopy"}),
            "Error: a mount has options of another type than its own: "
            "type=bind,src=/a,dst=/b,volume-nocopy");
  EXPECT_EQ(CreateError({"--env", "A"}), "Error: --env must be NAME=value: A");
  EXPECT_EQ(CreateError({"--host", "foo 10.1.2.3"}),
            "Error: --host must be an address and a name, such as \"10.0.0.1 db\": foo 10.1.2.3");
  EXPECT_EQ(CreateError({"--dns", "foo"}), "Error: --dns must be an address: foo");
  EXPECT_EQ(CreateError({"--memory-swap", "1g"}),
            "Error: swap can be limited only together with memory: --memory-swap needs "
            "--memory-limit");
  EXPECT_EQ(CreateError({"--log-opt", "a=b"}),
            "Error: --log-opt needs a driver: name it with --log-driver");
  EXPECT_EQ(CreateError({"--publish-mode", "host"}),
            "Error: --publish-mode needs ports to publish: add --ports");
  Answer("ListSecrets", pb::ListSecretsResponse());
  EXPECT_EQ(CreateError({"--secret", "x"}), "Error: secret x not found");
  EXPECT_EQ(CreateError({"--secret", ":x"}), "Error: invalid secret name provided");
  EXPECT_EQ(CreateError({"--secret", "x:"}), "Error: invalid presentation name provided");
}

// Docker keeps services without policies, and a job may leave its number at once to the manager.
TEST_F(ServiceFlagsTest, AnUpdateWritesNoDefaults) {
  for (const char* spec :
       {"replicated { replicas: 2 } task { container { image: 'i' } }",
        "replicated_job { total_completions: 3 } task { container { image: 'i' } }",
        "replicated { replicas: 2 } task { generic { kind: 'plugin' } }"}) {
    pb::GetServiceResponse kept;
    kept.mutable_service()->set_id("id");
    *kept.mutable_service()->mutable_spec() = Make<pb::ServiceSpec>(spec);
    Answer("GetService", kept);
    EXPECT_EQ(Run({"service", "update", "id"}).err, "Error: no changes detected\n") << spec;
    EXPECT_EQ(Run({"service", "update", "id", "--label", "a=b"}).out, "id\n");
    auto got = Request<pb::UpdateServiceRequest>("UpdateService").spec();
    got.clear_annotations();
    EXPECT_TRUE(google::protobuf::util::MessageDifferencer::Equals(got, kept.service().spec()))
        << got.DebugString();
  }
  EXPECT_TRUE(Run({"service", "update", "id", "--image", "x"})
                  .err.starts_with("Error: the tasks of this service are not containers, "));
}

TEST_F(ServiceFlagsTest, AnUpdateOfAPolicyKeepsItsOtherFields) {
  Answer("GetService", Make<pb::GetServiceResponse>(R"(service { id: "id" spec {
    replicated_job { total_completions: 4 max_concurrent: 4 }
    update { parallelism: 0 failure_action: CONTINUE } } })"));
  Run({"service", "update", "id", "--update-delay", "2s", "--replicas", "6"});
  const auto spec = Request<pb::UpdateServiceRequest>("UpdateService").spec();
  EXPECT_EQ(spec.update().parallelism(), 0U);
  EXPECT_EQ(spec.update().failure_action(), pb::UpdateConfig::CONTINUE);
  EXPECT_EQ(spec.replicated_job().max_concurrent(), 6U) << "all ran at once, and go on so";
}

}  // namespace
}  // namespace swarm::ctl
