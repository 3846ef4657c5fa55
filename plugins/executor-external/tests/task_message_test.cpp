#include "task_message.h"

#include <gmock/gmock.h>
#include <google/protobuf/text_format.h>

#include "executor_fields.h"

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

wire::Description ProgramThatAppliesAll() {
  wire::Description all;
  const auto* task = wire::Task::descriptor();
  for (int i = 0; i < task->field_count(); ++i) all.add_fields(task->field(i)->name());
  return all;
}

// The message as text, or "refused: " and the reason.
std::string OutcomeOf(const pb::Task& task, const wire::Description& program) {
  const EchoDependencies dependencies;
  const auto plan = PlanOf(task);
  if (!plan.ok()) return "refused: " + plan.status().message();
  const auto message = MessageFor(program, *plan, &dependencies);
  if (!message.ok()) return "refused: " + message.status().message();
  return message->ShortDebugString() + " signal " + std::to_string(plan->stop_signal) + " grace " +
         std::to_string(plan->grace / std::chrono::seconds(1));
}

std::string OutcomeOf(const std::string& text, const wire::Description& program = {}) {
  pb::Task task;
  EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString("id: 't' " + text, &task));
  return OutcomeOf(task, program);
}

TEST(TaskMessageTest, HasWhatTheServiceSays) {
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
                ProgramThatAppliesAll()),
      R"(id: "t" name: "web.2.t" service: "web" labels { key: "a" value: "container" } )"
      R"(command: "run" args: "fast" environment { key: "A" value: "2=3" } working_dir: "/d" )"
      R"(image { name: "app" registry_auth: "login" } )"
      R"(user: "u" secrets { path: "/run/secrets/pw" data: "s" mode: 256 } )"
      R"(configs { path: "/app.conf" data: "c" } )"
      R"(mounts { type: "volume" source: "v" target: "/v" read_only: true } )"
      R"(cpu_limit: 5 memory_limit: 6 process_limit: 7 )"
      R"(ports { protocol: "udp" target: 53 published: 53 } signal 2 grace 10)");
}

TEST(TaskMessageTest, RefusesWhatTheProgramDoesNotApply) {
  EXPECT_THAT(OutcomeOf("spec {container {command: 'x' secrets {file {name: 's'}}}}"),
              HasSubstr("refused: the executor's program does not apply a task's secrets"));
  EXPECT_THAT(OutcomeOf("spec {container {image: 'app'}}"), HasSubstr("names no command"));
  EXPECT_THAT(OutcomeOf("spec {container {image: 'app' command: 'x' pull_options {registry_auth: "
                        "'login'}}}"),
              testing::Not(testing::AnyOf(HasSubstr("refused"), HasSubstr("login"))));
}

TEST(TaskMessageTest, RefusesWhatTheProtocolCannotSay) {
  const std::string runs = " spec {container {command: 'x'}}";
  EXPECT_THAT(OutcomeOf("networks {network {spec {annotations {name: 'back'}}}}" + runs),
              HasSubstr("cannot give a task the network \"back\""));
  EXPECT_THAT(OutcomeOf("networks {network {spec {ingress: true}}}" + runs),
              HasSubstr("ports in mode ingress"));
  EXPECT_THAT(OutcomeOf("log_driver {name: 'syslog'}" + runs), HasSubstr("log_driver.name"));
  EXPECT_THAT(OutcomeOf("spec {container {healthcheck {test: ['CMD', 'x']}}}"),
              HasSubstr("the setting container.healthcheck.test"));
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
  // The samples have a health check and a ulimit, which are refused. So only a change of them is.
  const auto outcome = [](const pb::Task& sample) {
    pb::Task task = sample;
    pb::ContainerSpec* container = task.mutable_spec()->mutable_container();
    if (container->healthcheck().ShortDebugString() == R"(test: "CMD" test: "check")") {
      container->clear_healthcheck();
    }
    if (container->ulimits_size() == 1 &&
        container->ulimits(0).ShortDebugString() == R"(name: "nofile" soft: 1 hard: 5)") {
      container->clear_ulimits();
    }
    // The check counts the login as part of the pull. HasWhatTheServiceSays covers it.
    container->clear_pull_options();
    return OutcomeOf(task, ProgramThatAppliesAll());
  };
  EXPECT_TRUE(test::ExecutorCoversEveryField(
      outcome, {{"task.container.isolation", "`process` is the default, and `hyperv` is refused"},
                {"task.container.mounts.volume_options.labels", "they only describe a volume"}}));
}

}  // namespace
}  // namespace swarm::executor_external
