// The executor on a real Docker Engine.
#include <fstream>
#include <iterator>

#include "base/oom_score.h"
#include "json_read.h"
#include "real_engine.h"

namespace swarm::executor_docker {
namespace {

using conformance::ExecutorFactory;
using conformance::ExecutorSuite;

INSTANTIATE_TEST_SUITE_P(RealEngine, ExecutorSuite,
                         testing::Values(ExecutorFactory{
                             "engine", [] { return std::make_unique<EngineRig>(); }}));

// All that this engine and this kernel can do, in one container.
constexpr const char* kEveryField = R"(
id: 'every' slot: 1 node_id: 'nid' service_id: 'sid' service_annotations {name: 'web'}
assigned_generic_resources {named_resource_spec {kind: 'gpu' value: 'uuid1'}}
endpoint {ports {target_port: 80 published_port: 18080 publish_mode: HOST}
          ports {target_port: 81 publish_mode: HOST}}
log_driver {name: 'json-file' options {key: 'max-size' value: '1m'}}
networks {network {id: 'n1' spec {annotations {name: 'front'}} driver_state {name: 'bridge'}
  ipam {driver {name: 'default'} configs {subnet: '10.91.0.0/24' gateway: '10.91.0.1'}}}
  addresses: '10.91.0.5/24' aliases: 'www'}
networks {network {id: 'n2' spec {annotations {name: 'back'} internal: true}
  driver_state {name: 'bridge'}}}
spec {
  resources {limits {nano_cpus: 500000000 memory_bytes: 67108864}}
  container {
    image: 'busybox' labels {key: 'of' value: 'spec'}
    command: 'sh' args: '-c' args: 'cat /run/secrets/key /etc/app.conf; sleep 3600'
    env: 'A=1' dir: '/work' user: '1000:1000' groups: '2000' hostname: 'own'
    open_stdin: true read_only: true init {value: true}
    stop_signal: 'SIGUSR1' stop_grace_period {seconds: 1}
    hosts: '1.2.3.4 example.com www.example.com'
    dns_config {nameservers: '9.9.9.9' search: 'example.com' options: 'ndots:2'}
    healthcheck {test: 'CMD-SHELL' test: 'true' interval {nanos: 200000000} timeout {seconds: 2}
      retries: 3 start_period {seconds: 4}}
    pidsLimit: 100 sysctls {key: 'net.ipv4.ip_unprivileged_port_start' value: '0'}
    capability_add: 'CAP_NET_ADMIN' capability_drop: 'CAP_CHOWN'
    ulimits {name: 'nofile' soft: 100 hard: 200} oom_score_adj: 10
    privileges {selinux_context {disable: true} seccomp {mode: UNCONFINED}
      apparmor {mode: DISABLED} no_new_privileges: true}
    mounts {type: BIND source: '/etc' target: '/bind' readonly: true
      bind_options {propagation: PRIVATE nonrecursive: true}}
    mounts {type: VOLUME source: 'data' target: '/volume' volume_options {nocopy: true
      labels {key: 'l' value: 'v'} driver_config {name: 'local'
        options {key: 'type' value: 'tmpfs'} options {key: 'device' value: 'tmpfs'}}}}
    mounts {type: TMPFS target: '/tmpfs' tmpfs_options {size_bytes: 1048576 mode: 1023}}
    mounts {type: TMPFS target: '/tmpexec' tmpfs_options {size_bytes: 1048576 options: 'exec'}}
    secrets {secret_id: 's' file {name: 'key' uid: '1000' gid: '1000' mode: 256}}
    configs {config_id: 'c' file {name: '/etc/app.conf' mode: 292}}
  }
})";

json MountAt(const json& host, const std::string& target) {
  for (const json& mount : host["Mounts"]) {
    if (mount["Target"] == target) return mount;
  }
  ADD_FAILURE() << "nothing is mounted at " << target;
  return {};
}

TEST_F(RealEngineTest, HasEveryFieldOfATask) {
  Controller& task = Control(TaskOf(kEveryField));
  const StepResult prepared = Run(task, &Controller::Prepare);
  ASSERT_TRUE(prepared.status.ok()) << prepared.status;
  const StepResult started = Run(task, &Controller::Start);
  ASSERT_TRUE(started.status.ok()) << started.status;

  const json found = InspectOf(task);
  const json& config = found["Config"];
  const json& host = found["HostConfig"];
  EXPECT_EQ(found["Name"], "/web.1.every");
  EXPECT_EQ(found["State"]["Health"]["Status"], "healthy");
  EXPECT_EQ(config["Image"], "busybox");
  EXPECT_EQ(config["Labels"]["of"], "spec");
  EXPECT_EQ(config["Labels"]["com.docker.swarm.task.id"], "every");
  EXPECT_EQ(config["Entrypoint"], json({"sh"}));
  EXPECT_EQ(config["Cmd"].size(), 2u);
  EXPECT_THAT(config["Env"], testing::Contains("A=1"));
  EXPECT_THAT(config["Env"], testing::Contains("DOCKER_RESOURCE_GPU=uuid1"));
  EXPECT_EQ(config["WorkingDir"], "/work");
  EXPECT_EQ(config["User"], "1000:1000");
  EXPECT_EQ(config["Hostname"], "own");
  EXPECT_EQ(config["OpenStdin"], true);
  EXPECT_EQ(config["StopSignal"], "SIGUSR1");
  EXPECT_EQ(config["Healthcheck"]["Test"], json({"CMD-SHELL", "true"}));
  EXPECT_EQ(config["Healthcheck"]["Interval"], 200'000'000);
  EXPECT_EQ(config["Healthcheck"]["Timeout"], 2'000'000'000);
  EXPECT_EQ(config["Healthcheck"]["Retries"], 3);
  EXPECT_EQ(config["Healthcheck"]["StartPeriod"], 4'000'000'000);
  EXPECT_EQ(host["GroupAdd"], json({"2000"}));
  EXPECT_EQ(host["ReadonlyRootfs"], true);
  EXPECT_EQ(host["Init"], true);
  EXPECT_EQ(host["ExtraHosts"], json({"example.com:1.2.3.4", "www.example.com:1.2.3.4"}));
  EXPECT_EQ(host["Dns"], json({"9.9.9.9"}));
  EXPECT_EQ(host["DnsSearch"], json({"example.com"}));
  EXPECT_EQ(host["DnsOptions"], json({"ndots:2"}));
  EXPECT_EQ(host["PidsLimit"], 100);
  EXPECT_EQ(host["Sysctls"]["net.ipv4.ip_unprivileged_port_start"], "0");
  EXPECT_EQ(host["CapAdd"], json({"CAP_NET_ADMIN"}));
  EXPECT_EQ(host["CapDrop"], json({"CAP_CHOWN"}));
  EXPECT_EQ(host["Ulimits"], json::array({{{"Name", "nofile"}, {"Soft", 100}, {"Hard", 200}}}));
  EXPECT_EQ(host["OomScoreAdj"], base::TaskOomScore(10));
  EXPECT_EQ(host["NanoCpus"], 500'000'000);
  EXPECT_EQ(host["Memory"], 67108864);
  EXPECT_EQ(host["LogConfig"], json({{"Type", "json-file"}, {"Config", {{"max-size", "1m"}}}}));
  EXPECT_EQ(host["SecurityOpt"], json({"label=disable", "seccomp=unconfined", "apparmor=unconfined",
                                       "no-new-privileges=true"}));
  EXPECT_EQ(host["Mounts"].size(), 5u) << "three of the spec, the secret and the config";
  const json bind = MountAt(host, "/bind");
  EXPECT_EQ(bind["Type"], "bind");
  EXPECT_EQ(bind["Source"], "/etc");
  EXPECT_EQ(bind["ReadOnly"], true);
  EXPECT_EQ(bind["BindOptions"], json({{"Propagation", "private"}, {"NonRecursive", true}}));
  const json data = MountAt(host, "/volume");
  EXPECT_EQ(data["Type"], "volume");
  EXPECT_EQ(data["Source"], "data");
  EXPECT_EQ(data["VolumeOptions"]["NoCopy"], true);
  EXPECT_EQ(data["VolumeOptions"]["Labels"]["l"], "v");
  const json memory = MountAt(host, "/tmpfs");
  EXPECT_EQ(memory["Type"], "tmpfs");
  EXPECT_EQ(memory["TmpfsOptions"], json({{"SizeBytes", 1048576}, {"Mode", 1023}}));
  EXPECT_EQ(host["Tmpfs"]["/tmpexec"], "size=1m,exec");
  const json& networks = found["NetworkSettings"]["Networks"];
  EXPECT_EQ(networks["front"]["IPAddress"], "10.91.0.5");
  EXPECT_THAT(networks["front"]["Aliases"], testing::Contains("www"));
  EXPECT_THAT(networks["front"]["Aliases"], testing::Contains("tasks.web"));
  EXPECT_TRUE(networks.contains("back"));

  const auto ports = task.PortStatus();
  ASSERT_TRUE(ports.has_value());
  ASSERT_EQ(ports->ports_size(), 2);
  EXPECT_EQ(ports->ports(0).published_port(), 18080u);
  EXPECT_GT(ports->ports(1).published_port(), 0u) << "the engine's choice";
  EXPECT_GT(task.ContainerStatus()->pid(), 0);

  const auto volume = engine_.Call(engine::Request::Get("/volumes/data"));
  ASSERT_TRUE(volume.ok()) << volume.status;
  EXPECT_EQ((*volume.Json())["Options"]["type"], "tmpfs");
  EXPECT_EQ((*volume.Json())["Labels"]["l"], "v");

  ASSERT_TRUE(Run(task, &Controller::Shutdown).status.ok());
  EXPECT_EQ(OutputOf(task), "hush\nopen\n") << "the secret and the config";
  ASSERT_TRUE(Run(task, &Controller::Remove).status.ok());
  for (const char* network : {"front", "back"}) {
    EXPECT_EQ(engine_.Call(engine::Request::Get(std::string("/networks/") + network)).failure,
              engine::Failure::kNotFound);
  }
  EXPECT_TRUE(engine_.Call(engine::Request::Delete("/volumes/data")).ok());
}

// Engines give privileged containers all capabilities, which this machine may not have itself.
bool HasAllCapabilities() {
  std::ifstream status("/proc/self/status");
  std::uint64_t last = 0;
  std::ifstream("/proc/sys/kernel/cap_last_cap") >> last;
  for (std::string word; status >> word;) {
    std::uint64_t bounding = 0;
    if (word == "CapBnd:") return status >> std::hex >> bounding && bounding + 1 == 2ULL << last;
  }
  return false;
}

// What labels ask for beyond Docker Swarm, where the node allows it.
TEST_F(RealEngineTest, GivesDevices) {
  Controller& task = Control(TaskOf(
      "id: 'device' node_id: 'nid' service_annotations {name: 'web' labels "
      "{key: 'swarm.devices' value: '/dev/null:/dev/nothing:rw'}} spec {container {image: "
      "'busybox' args: 'sh' args: '-c' args: 'test -c /dev/nothing && echo x >/dev/nothing && "
      "echo there'}}"));
  for (const Method step : {&Controller::Prepare, &Controller::Start, &Controller::Wait}) {
    const StepResult result = Run(task, step);
    ASSERT_TRUE(result.status.ok()) << result.status;
  }
  EXPECT_EQ(OutputOf(task), "there\n");
  EXPECT_EQ(InspectOf(task)["HostConfig"]["Privileged"], false);
}

TEST_F(RealEngineTest, GivesPrivileges) {
  Controller& task = Control(TaskOf(
      "id: 'privileged' node_id: 'nid' service_annotations {name: 'vpn' labels "
      "{key: 'swarm.privileged' value: 'true'}} spec {container {image: 'busybox' args: 'sh' "
      "args: '-c' args: 'mount -t tmpfs none /tmp && echo mounted'}}"));
  const StepResult prepared = Run(task, &Controller::Prepare);
  ASSERT_TRUE(prepared.status.ok()) << prepared.status;
  const auto made = engine_.Containers({std::string(kLabelTaskId) + "=privileged"});
  ASSERT_EQ(made.size(), 1u);
  const auto inspected = engine_.Call(
      engine::Request::Get("/containers/" + made.front()["Id"].get<std::string>() + "/json"));
  ASSERT_TRUE(inspected.ok()) << inspected.status;
  EXPECT_EQ((*inspected.Json())["HostConfig"]["Privileged"], true);
  const StepResult started = Run(task, &Controller::Start);
  if (!started.status.ok() && !HasAllCapabilities()) {
    GTEST_SKIP() << "this process lacks capabilities that a privileged container gets";
  }
  ASSERT_TRUE(started.status.ok()) << started.status;
  EXPECT_TRUE(Run(task, &Controller::Wait).status.ok());
  EXPECT_EQ(OutputOf(task), "mounted\n");
}

// Pinned by SwarmKit: a task from preparation to its end, with what it wrote on both streams.
TEST_F(RealEngineTest, GivesOutputWithItsStream) {
  bool standard_error = false;
  Controller& task = Control(Shell("talk", "echo out; sleep 0.1; echo err >&2"));
  ASSERT_TRUE(Run(task, &Controller::Prepare).status.ok());
  ASSERT_TRUE(Run(task, &Controller::Start).status.ok());
  EXPECT_EQ(OutputOf(task, &standard_error), "out\nerr\n");
  EXPECT_TRUE(standard_error);
}

TEST_F(RealEngineTest, GivesTheOutputOfATerminal) {
  pb::Task spec = Shell("tty", "echo one; echo two");
  spec.mutable_spec()->mutable_container()->set_tty(true);
  Controller& task = Control(spec);
  ASSERT_TRUE(Run(task, &Controller::Prepare).status.ok());
  ASSERT_TRUE(Run(task, &Controller::Start).status.ok());
  EXPECT_EQ(OutputOf(task), "one\r\ntwo\r\n");
}

TEST_F(RealEngineTest, AnUnhealthyContainerFailsItsTask) {
  pb::Task spec = Shell("sick", "touch /tmp/well; sleep 3600");
  auto* check = spec.mutable_spec()->mutable_container()->mutable_healthcheck();
  for (const char* word : {"CMD-SHELL", "cat /tmp/well || { echo ill >&2; exit 2; }"})
    check->add_test(word);
  check->mutable_interval()->set_nanos(100'000'000);
  check->set_retries(1);
  Controller& task = Control(spec);
  ASSERT_TRUE(Run(task, &Controller::Prepare).status.ok());
  ASSERT_TRUE(Run(task, &Controller::Start).status.ok());
  const auto wait = Begin(task, &Controller::Wait);
  const auto done =
      engine_.Docker({"exec", task.ContainerStatus()->container_id(), "rm", "/tmp/well"});
  ASSERT_EQ(done.code, 0) << done.err;
  EXPECT_EQ(Await(wait).status.message(),
            "dockerexec: unhealthy container; the last health check said: exit code 2: cat: can't "
            "open '/tmp/well': No such file or directory ill");
}

TEST_F(RealEngineTest, AnImageThatIsNowhereIsRejected) {
  pb::Task spec = Shell("none", "true");
  spec.mutable_spec()->mutable_container()->set_image("127.0.0.1:1/no/such:image");
  const StepResult result = Run(Control(spec), &Controller::Prepare);
  EXPECT_THAT(result.status.message(), HasSubstr("pulling 127.0.0.1:1/no/such:image failed: "));
  EXPECT_FALSE(result.temporary);
}

TEST_F(RealEngineTest, SecretsCanBeWrittenIntoTheContainer) {
  pb::Task spec = Shell("written", "stat -c '%a %u %g' /run/secrets/key; cat /run/secrets/key");
  auto* secret = spec.mutable_spec()->mutable_container()->add_secrets();
  secret->set_secret_id("s");
  secret->mutable_file()->set_name("key");
  secret->mutable_file()->set_uid("7");
  secret->mutable_file()->set_mode(0440);
  // As for an engine of another machine.
  DockerOptions options = OptionsOf(engine_);
  const auto runtime = MakeRuntime();
  for (const bool allowed : {false, true}) {
    options.remote_secrets = allowed;
    DockerExecutor executor(*runtime, Logger(), options, ConnectTo(*runtime, options.engine), {});
    executor.Start([](const Status&) {});
    auto made = executor.NewController(spec, std::make_shared<FixedDependencies>());
    ASSERT_TRUE(made.ok());
    Controller& task = **made;
    const StepResult prepared = Run(task, &Controller::Prepare);
    if (!allowed) {
      EXPECT_THAT(prepared.status.message(), HasSubstr("set remote_secrets"));
    } else {
      ASSERT_TRUE(prepared.status.ok()) << prepared.status;
      ASSERT_TRUE(Run(task, &Controller::Start).status.ok());
      EXPECT_TRUE(Run(task, &Controller::Wait).status.ok());
      EXPECT_EQ(OutputOf(task), "440 7 0\nhush\n");
    }
    EXPECT_TRUE(Run(task, &Controller::Remove).status.ok());
    Close(task);
    executor.Stop([] {});
  }
}

TEST_F(RealEngineTest, ARunningTaskOutlivesItsKilledEngine) {
  Controller& task = Control(Shell("lasting", "sleep 3600"));
  ASSERT_TRUE(Run(task, &Controller::Prepare).status.ok());
  ASSERT_TRUE(Run(task, &Controller::Start).status.ok());
  const auto pid = task.ContainerStatus()->pid();
  const auto wait = Begin(task, &Controller::Wait);
  engine_.Kill();
  Controller& other = Control(Shell("waiting", "exit 5"));
  EXPECT_TRUE(Run(other, &Controller::Prepare).temporary);
  const auto prepare = Begin(other, &Controller::Prepare);
  ASSERT_TRUE(engine_.Start()) << engine_.log();
  EXPECT_TRUE(Await(prepare).status.ok());
  ASSERT_TRUE(Run(other, &Controller::Start).status.ok());
  EXPECT_EQ(Run(other, &Controller::Wait).exit_code, 5);
  EXPECT_FALSE(wait->has_value());
  EXPECT_EQ(task.ContainerStatus()->pid(), pid);
  ASSERT_EQ(engine_.Docker({"kill", task.ContainerStatus()->container_id()}).code, 0);
  EXPECT_EQ(Await(wait).exit_code, 137);
}

TEST_F(RealEngineTest, AnEndWhileTheEngineIsDeadIsNoticed) {
  Controller& task = Control(Shell("ending", "sleep 3600"));
  ASSERT_TRUE(Run(task, &Controller::Prepare).status.ok());
  ASSERT_TRUE(Run(task, &Controller::Start).status.ok());
  const auto wait = Begin(task, &Controller::Wait);
  engine_.Kill();
  ::kill(task.ContainerStatus()->pid(), SIGKILL);
  ASSERT_TRUE(engine_.Start()) << engine_.log();
  EXPECT_NE(Await(wait).exit_code.value_or(0), 0);
}

TEST_F(RealEngineTest, NetworksAreTheClustersAndGoWithTheirLastTask) {
  const auto on_network = [](const std::string& id, const std::string& network) {
    pb::Task task = Shell(id, "sleep 3600");
    *task.mutable_networks() = TaskOf("networks {network {" + network + "}}").networks();
    return task;
  };
  const auto inspect = [&](const std::string& format) {
    return engine_.Docker({"network", "inspect", "front", "--format", format}).out;
  };
  const std::string state = "driver_state {name: 'bridge'} ipam {driver {}}";
  Controller& old = Control(on_network(
      "old",
      "id: 'n1' spec {annotations {name: 'front'} driver_config {name: 'bridge' options {key: "
      "'com.docker.network.driver.mtu' value: '1400'}} ipam {configs {subnet: '10.92.0.0/24'}}} " +
          state));
  ASSERT_TRUE(Run(old, &Controller::Prepare).status.ok());
  ASSERT_TRUE(Run(old, &Controller::Start).status.ok());
  EXPECT_THAT(inspect("{{.IPAM.Config}} {{.Options}}"), HasSubstr("10.92.0.0/24"));
  EXPECT_THAT(inspect("{{.IPAM.Config}} {{.Options}}"), HasSubstr("mtu:1400"));

  // Made anew under the same name.
  Controller& next = Control(
      on_network("next", "id: 'n2' spec {annotations {name: 'front'} internal: true} " + state));
  EXPECT_TRUE(Run(next, &Controller::Prepare).temporary);
  ASSERT_TRUE(Run(old, &Controller::Remove).status.ok());
  const StepResult prepared = Run(next, &Controller::Prepare);
  ASSERT_TRUE(prepared.status.ok()) << prepared.status;
  ASSERT_TRUE(Run(next, &Controller::Start).status.ok());
  EXPECT_EQ(inspect("{{.Internal}}"), "true\n");
  ASSERT_TRUE(Run(next, &Controller::Remove).status.ok());

  ASSERT_EQ(engine_
                .Docker({"network", "create", "--config-only", "--subnet", "10.93.0.0/24",
                         "front-config"})
                .code,
            0);
  Controller& configured = Control(
      on_network("configured",
                 "id: 'n3' spec {annotations {name: 'front'} network: 'front-config'} " + state));
  const StepResult made = Run(configured, &Controller::Prepare);
  ASSERT_TRUE(made.status.ok()) << made.status;
  ASSERT_TRUE(Run(configured, &Controller::Start).status.ok());
  EXPECT_THAT(inspect("{{.IPAM.Config}}"), HasSubstr("10.93.0.0/24"));
  ASSERT_TRUE(Run(configured, &Controller::Remove).status.ok());
  EXPECT_NE(engine_.Docker({"network", "inspect", "front"}).code, 0);
  EXPECT_EQ(engine_.Docker({"network", "rm", "front-config"}).code, 0);
}

TEST_F(RealEngineTest, RemovesWhatNoTaskOwns) {
  pb::Node node;
  node.set_id("nid");
  rig_.executor().Configure(node);
  Controller& task = Control(Shell("kept", "sleep 3600"));
  ASSERT_TRUE(Run(task, &Controller::Prepare).status.ok());
  ASSERT_TRUE(Run(task, &Controller::Start).status.ok());
  const auto run = [&](const std::string& name, const std::string& node_id) {
    const auto made = engine_.Docker(
        {"run", "-d", "--init", "--name", name, "--label", "com.docker.swarm.task.id=gone",
         "--label", "com.docker.swarm.node.id=" + node_id, "busybox", "sleep", "3600"});
    EXPECT_EQ(made.code, 0) << made.err;
  };
  run("orphan", "nid");
  run("foreign", "other");
  rig_.docker().Retain({});
  EXPECT_TRUE(test::Eventually(
      [&] { return engine_.Containers({"com.docker.swarm.node.id=nid"}).size() == 1; }));
  EXPECT_EQ(engine_.Containers({"com.docker.swarm.node.id=other"}).size(), 1u);
  EXPECT_EQ(engine_.Docker({"rm", "-f", "foreign"}).code, 0);
}

}  // namespace
}  // namespace swarm::executor_docker

int main(int argc, char** argv) {
  testing::InitGoogleTest(&argc, argv);
  testing::AddGlobalTestEnvironment(new swarm::executor_docker::Engine);
  return RUN_ALL_TESTS();
}
