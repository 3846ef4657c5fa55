// The commands of `swarmctl compose` that show a project's containers.
#include <gmock/gmock.h>

#include "../fake_manager.h"
#include "../objects.h"
#include "base/json.h"
#include "conditions/task_status.h"
#include "output/words.h"
#include "services/port_ranges.h"
#include "swarmd/v1/images.pb.h"
#include "swarmd/v1/task_streams.pb.h"
#include "swarmkit/v1/logbroker.pb.h"
#include "swarmkit/v1/watch.pb.h"

namespace swarm::ctl {
namespace {

using testing::HasSubstr;

class ComposeViewsTest : public CommandTest {
 protected:
  void SetUp() override {
    AddService("web");
    AddService("db");
    *services_.mutable_services(0)->mutable_endpoint() =
        Make<pb::Endpoint>("ports { target_port: 80 published_port: 8080 }");
    manager_->answers["ListServices"] = [this](const Payload&) {
      return Payload::Of(pb::ListServicesResponse(services_));
    };
    manager_->answers["ListTasks"] = [this](const Payload&) {
      return Payload::Of(pb::ListTasksResponse(tasks_));
    };
    Answer("ListImages", Make<swarmd::v1::ListImagesResponse>(R"(images {
      id: "sha256:0123456789abcdef" name: "docker.io/library/app:1" size: 4260000
      defaults { entrypoint: "start" command: "a b" exposed_ports: "9000/tcp"
                 has_health_check: true platform: "linux/arm64" } })"));
  }

  void AddService(const std::string& key) {
    pb::Service& service = *services_.add_services();
    service.set_id(key);
    pb::Annotations& annotations = *service.mutable_spec()->mutable_annotations();
    annotations.set_name("shop_" + key);
    (*annotations.mutable_labels())["com.docker.stack.namespace"] = "shop";
    service.mutable_spec()->mutable_replicated()->set_replicas(1);
  }

  // Each task is newer than the one before.
  pb::Task& AddTask(const std::string& id, const std::string& key, int slot, pb::TaskState state,
                    const std::string& image = "app:1") {
    pb::Task& task = *tasks_.add_tasks();
    task.set_id(id);
    task.set_service_id(key);
    task.set_slot(static_cast<std::uint64_t>(slot));
    task.set_node_id("n");
    *task.mutable_service_annotations() =
        std::ranges::find(services_.services(), key, &pb::Service::id)->spec().annotations();
    task.mutable_meta()->mutable_created_at()->set_seconds(kNow - 200 + tasks_.tasks_size());
    task.mutable_spec()->mutable_container()->set_image(image);
    task.mutable_status()->mutable_timestamp()->set_seconds(kNow - 5);
    SetState(state, &task);
    return task;
  }

  static void SetState(pb::TaskState state, pb::Task* task) {
    task->set_desired_state(state > pb::RUNNING ? pb::SHUTDOWN : pb::RUNNING);
    task->mutable_status()->set_state(state);
    if (state < pb::STARTING) return;
    pb::ContainerStatus& container = *task->mutable_status()->mutable_container();
    container.set_container_id("of-" + task->id());
    container.set_pid(7);
    container.set_exit_code(state == pb::FAILED ? 3 : 0);
  }

  static pb::SubscribeLogsMessage Lines(const std::string& task, int first,
                                        const std::vector<std::string>& lines) {
    pb::SubscribeLogsMessage out;
    for (const std::string& line : lines) {
      pb::LogMessage& message = *out.add_messages();
      message.mutable_context()->set_task_id(task);
      message.mutable_timestamp()->set_seconds(first++);
      message.set_stream(line.starts_with('!') ? pb::LOG_STREAM_STDERR : pb::LOG_STREAM_STDOUT);
      message.set_data(line);
    }
    return out;
  }

  Outcome Compose(const std::string& line) { return Run(Split("compose -p shop " + line, ' ')); }

  pb::ListServicesResponse services_;
  pb::ListTasksResponse tasks_;
};

TEST_F(ComposeViewsTest, PsShowsWhatTheTaskAndItsImageTell) {
  AddTask("w", "web", 1, pb::RUNNING);
  EXPECT_EQ(Compose("ps").out,
            "NAME         IMAGE     COMMAND         SERVICE   CREATED         STATUS"
            "                   PORTS\n"
            "shop-web-1   app:1     \"start 'a b'\"   web       3 minutes ago   "
            "Up 5 seconds (healthy)   0.0.0.0:8080->80/tcp, 9000/tcp\n");
  const nlohmann::json fields = base::ParseJson(Compose("ps --format json").out);
  EXPECT_EQ(fields["Health"], "healthy");
  EXPECT_EQ(fields["ExitCode"], 0);
  EXPECT_EQ(fields["Publishers"][0]["PublishedPort"], 8080);
  const std::string label = R"({{.Label "com.docker.compose.service"}}:{{.Label "other"}})";
  EXPECT_EQ(Run({"compose", "-p", "shop", "ps", "--format", label}).out, "web:\n");
}

TEST_F(ComposeViewsTest, EachReplicaIsOneContainer) {
  AddTask("serving", "web", 1, pb::RUNNING);
  AddTask("successor", "web", 1, pb::STARTING, "app:2");
  AddTask("crashed", "web", 2, pb::FAILED);
  AddTask("next", "web", 2, pb::READY);
  AddTask("surplus", "web", 3, pb::SHUTDOWN).set_desired_state(pb::REMOVE);
  AddTask("ended", "db", 1, pb::FAILED);
  EXPECT_EQ(Compose("ps -q").out, "of-serving\nof-crashed\n");
  EXPECT_EQ(Compose("ps -a --format {{.Name}}:{{.Status}}").out,
            "shop-db-1:Exited (3) 5 seconds ago\nshop-web-1:Up 5 seconds (healthy)\n"
            "shop-web-2:Restarting (3) 5 seconds ago\n");
  EXPECT_EQ(Compose("ps --services --filter status=exited").out, "db\n");
  EXPECT_EQ(Compose("ps --filter name=x").exit_code, 1);
  EXPECT_THAT(Compose("ls -a").out, HasSubstr("exited(1), restarting(1), running(1)"));
  EXPECT_EQ(Compose("ls -q --filter name=^hop").out, "");
}

TEST_F(ComposeViewsTest, PsShowsAnUnhealthyTaskAndTheLastExitOfAStoppedCrashLoop) {
  AddTask("w", "web", 1, pb::STARTING)
      .mutable_status()
      ->set_err(conditions::TextOf(conditions::TaskReason::kUnhealthySinceStart));
  AddTask("crashed", "db", 1, pb::FAILED);
  AddTask("unstarted", "db", 1, pb::SHUTDOWN).mutable_status()->clear_container();
  EXPECT_EQ(Compose("ps -a --format {{.ExitCode}}:{{.Health}}").out, "3:\n0:unhealthy\n");
  EXPECT_THAT(Compose("ps web").out, HasSubstr("Up 5 seconds (unhealthy)"));
  EXPECT_EQ(Compose("ps -q other").exit_code, 0);
}

TEST_F(ComposeViewsTest, PsShowsNoSuccessForATaskWithoutAnExitCode) {
  AddTask("d", "db", 1, pb::REJECTED).mutable_status()->clear_container();
  AddTask("w", "web", 1, pb::ORPHANED);
  EXPECT_EQ(Compose("ps -a --format {{.ExitCode}}").out, "128\n255\n");
  EXPECT_THAT(Compose("ps -a db").out, HasSubstr("Exited (128)"));
}

TEST_F(ComposeViewsTest, ImagesAndPortsAreThoseOfTheContainers) {
  AddTask("w", "web", 1, pb::RUNNING);
  EXPECT_THAT(Compose("images").out,
              testing::ContainsRegex("shop-web-1 +app +1 +linux/arm64 +0123456789ab +4.26MB"));
  EXPECT_EQ(Compose("images -q").out, "0123456789abcdef\n");
  EXPECT_EQ(Compose("port web 80").out, "0.0.0.0:8080\n");
  EXPECT_THAT(Compose("port web 80 --protocol udp").err, HasSubstr("no port 80/udp"));
  EXPECT_THAT(Compose("port db 80").err, HasSubstr("service \"db\" is not running"));
}

TEST_F(ComposeViewsTest, CopyReachesOnlyTheLastingMountsOfAStoppedService) {
  services_.mutable_services(1)->mutable_spec()->MergeFrom(Make<pb::ServiceSpec>(R"(
      annotations { labels { key: "swarm.stopped" value: "true" } }
      task { container { mounts { type: VOLUME source: "data" target: "/data" }
                         mounts { type: TMPFS target: "/data/tmp" } } })"));
  for (const std::string path : {"/etc/x", "/database", "/data/../x", "/data/tmp/x"}) {
    const std::string error = Compose("cp db:" + path + " .").err;
    EXPECT_THAT(error, HasSubstr("is in no named volume or bind mount")) << path;
    EXPECT_THAT(error, HasSubstr("`swarmctl service start shop_db")) << path;
  }
}

TEST_F(ComposeViewsTest, TopGoesOnAfterANodeThatCannotAnswer) {
  AddTask("d", "db", 1, pb::RUNNING);
  AddTask("w", "web", 2, pb::RUNNING);
  int calls = 0;
  manager_->streams["ListProcesses"] = [&calls] {
    if (calls++ == 0)
      return std::make_shared<FakeStream>(std::vector<Payload>(), Status(Code::kUnknown, "down"));
    const auto answer = Make<swarmd::v1::TaskStreamResponse>(
        R"(processes { columns: ["root", "7", "1", "0", "10:00", "?", "00:00:00", "a\x1b"] })");
    return std::make_shared<FakeStream>(std::vector{Payload::Of(answer)}, Status::Ok());
  };
  const Outcome outcome = Compose("top");
  EXPECT_THAT(outcome.out, testing::ContainsRegex(R"(web +2 +root +7 .* a\\x1b)"));
  EXPECT_THAT(outcome.err, HasSubstr("shop-db-1: down"));
  EXPECT_EQ(outcome.exit_code, 1);
}

TEST_F(ComposeViewsTest, LogsSurviveARestartButNotANewDefinition) {
  AddTask("replaced", "web", 1, pb::SHUTDOWN, "app:0");
  AddTask("crashed", "web", 1, pb::FAILED);
  AddTask("w", "web", 1, pb::RUNNING);
  AddTask("d", "db", 1, pb::RUNNING);
  manager_->stream = {
      Payload::Of(Lines("w", 3, {"!again\n"})), Payload::Of(Lines("replaced", 1, {"earlier\n"})),
      Payload::Of(Lines("crashed", 2, {"no end"})), Payload::Of(Lines("d", 4, {"rows"}))};
  EXPECT_EQ(Compose("logs").out, "web-1  | no end\nweb-1  | !again\ndb-1   | rows\n");
  EXPECT_THAT(Compose("logs -t --no-log-prefix").out,
              testing::StartsWith("1970-01-01T00:00:02.000000000Z no end\n"));
}

TEST_F(ComposeViewsTest, FollowedLogsAreCompleteBeforeTheExitIsTold) {
  pb::Task& task = AddTask("w", "web", 1, pb::RUNNING);
  const auto watch = std::make_shared<LiveStream>();
  manager_->watches = {watch};
  const auto followed = std::make_shared<LiveStream>();
  followed->Tell(Lines("w", 1, {"one\n"}));
  int calls = 0;
  manager_->streams["SubscribeLogs"] = [&]() -> std::shared_ptr<ClientStream> {
    if (calls++ > 0) {
      return std::make_shared<FakeStream>(
          std::vector{Payload::Of(Lines("w", 1, {"one\n", "two\n"}))}, Status::Ok());
    }
    SetState(pb::FAILED, &task);
    watch->Tell(pb::WatchMessage());
    return followed;
  };
  const Outcome outcome = Compose("logs -f web");
  EXPECT_EQ(outcome.out, "web-1  | one\nweb-1  | two\nweb-1 exited with code 3\n");
  EXPECT_EQ(outcome.exit_code, 0) << outcome.err;
}

TEST_F(ComposeViewsTest, FollowedLogsEndWhenANodeThatIsDownCannotReportAStop) {
  pb::Task& task = AddTask("w", "web", 1, pb::RUNNING);
  Answer("ListNodes", Make<pb::ListNodesResponse>(R"(nodes { id: "n" status { state: DOWN } })"));
  const auto watch = std::make_shared<LiveStream>();
  manager_->watches = {watch};
  manager_->streams["SubscribeLogs"] = [&]() -> std::shared_ptr<ClientStream> {
    task.set_desired_state(pb::SHUTDOWN);
    watch->Tell(pb::WatchMessage());
    return std::make_shared<LiveStream>();
  };
  const Outcome outcome = Compose("logs -f web");
  EXPECT_EQ(outcome.out, "");
  EXPECT_THAT(outcome.err, HasSubstr("web-1 may still run, because its node is down"));
}

TEST_F(ComposeViewsTest, TheVersionIsOneThatScriptsAccept) {
  const std::string number = Trim(Compose("version --short").out);
  EXPECT_THAT(number, testing::MatchesRegex("[2-9]\\.[0-9]+\\.[0-9]+"));
  EXPECT_EQ(Split(Compose("version").out, ' ')[3], "v" + number);
  EXPECT_THAT(Compose("version").out, HasSubstr("swarmctl"));
  EXPECT_TRUE(manager_->calls.empty());
}

TEST(PortRangesTest, FoldsOnlyWhatContinuesARange) {
  const auto text = [](const std::vector<std::array<std::uint32_t, 3>>& ports) {
    std::vector<PortRange> ranges;
    for (const auto& [published, target, protocol] : ports) {
      pb::PortConfig port;
      port.set_published_port(published);
      port.set_target_port(target);
      port.set_protocol(static_cast<pb::PortConfig::Protocol>(protocol));
      AddPort(port, "*", &ranges);
    }
    return PortRangesText(ranges);
  };
  EXPECT_EQ(text({{10, 1, 0}, {10, 1, 1}, {11, 2, 0}, {11, 2, 1}, {13, 3, 0}}),
            "*:10-11->1-2/tcp, *:10-11->1-2/udp, *:13->3/tcp");
  EXPECT_EQ(text({{10, 1, 0}, {11, 1, 0}, {12, 2, 0}}), "*:10-11->1/tcp, *:12->2/tcp");
  EXPECT_EQ(text({{10, 1, 0}, {11, 2, 0}, {12, 2, 0}}), "*:10-11->1-2/tcp, *:12->2/tcp");
  EXPECT_EQ(text({{0, 1, 0}, {0, 2, 0}, {1, 3, 0}}), "1-2/tcp, *:1->3/tcp");
}

}  // namespace
}  // namespace swarm::ctl
