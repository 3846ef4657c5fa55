#include "task_message.h"

#include <gmock/gmock.h>
#include <google/protobuf/text_format.h>

#include "executor_fields.h"
#include "fakes/task_networks.h"

namespace swarm::executor_external {
namespace {

using testing::HasSubstr;

// The data of each secret and config is its ID.
class EchoDependencies final : public Dependencies {
 public:
  Result<std::shared_ptr<const pb::Secret>> Secret(std::string_view id) const noexcept override {
    return Make<pb::Secret>(id);
  }
  Result<std::shared_ptr<const pb::Config>> Config(std::string_view id) const noexcept override {
    return Make<pb::Config>(id);
  }

 private:
  template <class Object>
  static std::shared_ptr<const Object> Make(std::string_view id) {
    auto object = std::make_shared<Object>();
    object->mutable_spec()->set_data(std::string(id));
    return object;
  }
};

// The node provides the fields with this number or a higher one.
constexpr int kNetworkField = wire::Task::kNetworkFieldNumber;

wire::Description ProgramThatAppliesAll(int below = 1000) {
  wire::Description all;
  all.add_calls("CheckHealth");
  const auto* task = wire::Task::descriptor();
  for (int i = 0; i < task->field_count(); ++i) {
    if (task->field(i)->number() < below) all.add_fields(task->field(i)->name());
  }
  return all;
}

// Returns the message as text, or "refused: " and the reason.
std::string OutcomeOf(const pb::Task& task, const wire::Description& program) {
  const EchoDependencies dependencies;
  fakes::FakeTaskNetworks networks;
  networks.carries = [](const pb::Task& one) {
    return one.networks_size() > 0 &&
           one.networks(0).network().spec().driver_config().name() == "overlay";
  };
  const auto plan = PlanOf(task, {"/state", "/mounts"}, &networks);
  if (!plan.ok()) return "refused: " + plan.status().message();
  const auto message = MessageFor(program, *plan, &dependencies);
  if (!message.ok()) return "refused: " + message.status().message();
  std::string more;
  const supervisor::PlanHealth& health = plan->health;
  for (const std::string& word : health.command) more += " check " + word;
  for (const auto number : {health.interval, health.timeout, health.retries, health.start_period,
                            health.start_interval}) {
    if (number != 0) more += " " + std::to_string(number);
  }
  for (const std::string& source : plan->bind_sources_to_create) more += " create " + source;
  for (const PlannedVolume& volume : plan->volumes) more += volume.copy_image ? "" : " nocopy";
  return message->ShortDebugString() + more + " signal " + std::to_string(plan->stop_signal) +
         " grace " + std::to_string(plan->grace / std::chrono::seconds(1));
}

std::string OutcomeOf(const std::string& text, const wire::Description& program = {}) {
  pb::Task task;
  EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString("id: 't' " + text, &task));
  return OutcomeOf(task, program);
}

TEST(TaskMessageTest, ContainsTheSettingsOfTheService) {
  EXPECT_EQ(
      OutcomeOf(R"(slot: 2 service_annotations {name: 'web' labels {key: 'a' value: 'service'}}
        endpoint {ports {target_port: 53 protocol: UDP publish_mode: HOST}}
        spec {resources {limits {nano_cpus: 5 memory_bytes: 6}} container {
          image: 'app' command: 'run' args: 'fast' env: ['A=1', 'A=2=3'] dir: '/d' user: 'u'
          labels {key: 'a' value: 'container'} pidsLimit: 7 stop_signal: 'INT'
          pull_options {registry_auth: 'login'}
          secrets {secret_id: 's' file {name: 'pw' mode: 256}}
          configs {config_id: 'c' file {name: 'app.conf'}}
          mounts {type: VOLUME source: 'v' target: '/v' readonly: true}}})",
                ProgramThatAppliesAll(kNetworkField)),
      R"(id: "t" name: "web.2.t" service: "web" labels { key: "a" value: "container" } )"
      R"(command: "run" args: "fast" environment { key: "A" value: "2=3" } working_dir: "/d" )"
      R"(image { name: "app" registry_auth: "login" } )"
      R"(user: "u" secrets { path: "/run/secrets/pw" data: "s" mode: 256 } )"
      R"(configs { path: "/app.conf" data: "c" } )"
      R"(mounts { type: "volume" source: "v" target: "/v" read_only: true } )"
      R"(cpu_limit: 5 memory_limit: 6 process_limit: 7 )"
      R"(ports { protocol: "udp" target: 53 published: 53 } signal 2 grace 10)");
}

TEST(TaskMessageTest, HasWhatTheNodeProvides) {
  EXPECT_THAT(
      OutcomeOf(R"(networks {network {spec {driver_config {name: 'overlay'}}}}
        annotations {labels {key: 'swarm.borrowed-volumes' value: '/oci/data'}}
        endpoint {ports {target_port: 53 publish_mode: HOST}}
        spec {container {hosts: '10.0.0.1 db'
          mounts {type: VOLUME source: 'v' target: '/v' readonly: true}
          mounts {type: TMPFS target: '/tmp'}
          mounts {type: VOLUME target: '/cache/'}
          mounts {type: BIND source: '/oci/data' target: '/data'}}})",
                ProgramThatAppliesAll()),
      HasSubstr(
          R"(mounts { type: "tmpfs" target: "/tmp" } )"
          R"(network { namespace_path: "/mounts/t/net" )"
          R"(resolv_conf_path: "/state/tasks/t/resolv.conf" hosts_path: "/state/tasks/t/hosts" } )"
          R"(root: "/mounts/t/root" )"
          R"(volumes { path: "/state/volumes/v" target: "/v" read_only: true } )"
          R"(volumes { path: "/state/tasks/t/volumes/2" target: "/cache" } )"
          R"(volumes { path: "/oci/data" target: "/data" } signal)"));
  EXPECT_THAT(OutcomeOf("spec {container {mounts {type: VOLUME source: '../v' target: '/v'}}}",
                        ProgramThatAppliesAll()),
              HasSubstr("is not a volume name"));
}

TEST(TaskMessageTest, RefusesWhatTheProgramDoesNotApply) {
  EXPECT_THAT(OutcomeOf("networks {network {spec {driver_config {name: 'overlay'}}}} spec "
                        "{container {command: 'x'}}"),
              HasSubstr("does not apply a task's network"));
  EXPECT_THAT(OutcomeOf("spec {container {command: 'x' healthcheck {test: ['CMD', 'x']}}}"),
              HasSubstr("does not apply a task's health check"));
  EXPECT_THAT(OutcomeOf("spec {container {command: 'x' secrets {file {name: 's'}}}}"),
              HasSubstr("refused: the executor's program does not apply a task's secrets"));
  EXPECT_THAT(OutcomeOf("spec {container {image: 'app'}}"), HasSubstr("names no command"));
  EXPECT_THAT(OutcomeOf("spec {container {image: 'app' command: 'x' pull_options {registry_auth: "
                        "'login'}}}"),
              testing::Not(testing::AnyOf(HasSubstr("refused"), HasSubstr("login"))));
}

TEST(TaskMessageTest, RefusesSettingsThatTheProtocolLacks) {
  const std::string runs = " spec {container {command: 'x'}}";
  EXPECT_THAT(OutcomeOf("networks {network {spec {annotations {name: 'back'}}}}" + runs),
              HasSubstr("cannot give a task the network \"back\""));
  EXPECT_THAT(OutcomeOf("networks {network {spec {ingress: true}}}" + runs),
              HasSubstr("ports in mode ingress"));
  EXPECT_THAT(OutcomeOf("log_driver {name: 'syslog'}" + runs), HasSubstr("log_driver.name"));
  EXPECT_THAT(OutcomeOf("spec {container {command: 'x' hosts: '10.0.0.1 db'}}"),
              HasSubstr("the setting container.hosts"));
  EXPECT_THAT(OutcomeOf("spec {container {secrets {file {name: '../s'}}}}"),
              HasSubstr("is not a name for the file"));
  EXPECT_THAT(OutcomeOf("spec {container {labels {key: 'swarm.privileged' value: 'true'}}}"),
              HasSubstr("label swarm.privileged"));
}

TEST(TaskMessageTest, AcceptsTheDefaultsThatClientsSend) {
  EXPECT_THAT(OutcomeOf(R"(networks {network {spec {annotations {name: 'host'}}}}
    spec {restart {max_attempts: 1} resources {reservations {nano_cpus: 1}} container {
      command: 'x' init {} dns_config {} privileges {seccomp {}} healthcheck {test: 'NONE'}}})"),
              testing::StartsWith("id:"));
}

TEST(TaskMessageTest, EachFieldIsPassedOnRefusedOrLeftOut) {
  // The samples have a ulimit, which is refused. Drop it, so that only a changed ulimit is refused.
  const auto outcome = [](const pb::Task& sample) {
    pb::Task task = sample;
    pb::ContainerSpec* container = task.mutable_spec()->mutable_container();
    if (container->ulimits_size() == 1 &&
        container->ulimits(0).ShortDebugString() == R"(name: "nofile" soft: 1 hard: 5)") {
      container->clear_ulimits();
    }
    // ExecutorCoversEveryField counts the login as part of the pull, so leave it out.
    // ContainsTheSettingsOfTheService covers the login.
    container->clear_pull_options();
    return OutcomeOf(task, ProgramThatAppliesAll());
  };
  EXPECT_TRUE(test::ExecutorCoversEveryField(
      outcome, {{"task.container.isolation", "`process` is the default, and `hyperv` is refused"},
                {"task.container.mounts.volume_options.labels", "they only describe a volume"}}));
}

}  // namespace
}  // namespace swarm::executor_external
