// Tests the messages of commands when a release goes wrong, failover between managers, and ssh
// addresses.
#include <gmock/gmock.h>

#include <random>

#include "fake_manager.h"
#include "manager/failover.h"
#include "manager/ssh_tunnel.h"
#include "monitoring/board.h"
#include "objects.h"
#include "swarmd/v1/task_lists.pb.h"
#include "swarmkit/v1/control.calls.h"
#include "swarmkit/v1/logbroker.pb.h"
#include "wait/failure_cause.h"

namespace swarm::ctl {
namespace {

class ReleaseDayTest : public CommandTest {
 protected:
  std::string CauseOf(const Observation& seen) {
    Client client([this] { return std::shared_ptr<Channel>(manager_); }, {});
    Environment environment;
    environment.now = [] { return WallTime(); };
    Flags flags({{"context", 0, FlagKind::kString, "", ""}});
    std::vector<std::string> words = {"--context=test"};
    EXPECT_TRUE(flags.Parse(words).ok());
    Invocation run(client, environment, flags, {});
    return WithFailureCause({Code::kAborted, "failed"}, run, seen).message();
  }

  // Returns the error for a service whose only task has this status.
  std::string AdviceOn(const std::string& status) {
    Observation seen;
    seen.service = Make<pb::Service>(R"(spec { annotations { name: "web" } })");
    seen.tasks.push_back(std::make_shared<Task>(TaskFromProto(
        Make<pb::Task>("id: 't' spec { container { image: 'r.test/web:1@sha256:0' } } status { " +
                       status + " }"))));
    Answer("GetTaskSummary", Make<swarmd::v1::GetTaskSummaryResponse>(
                                 R"(services { verdict { state: "failing" task_id: "t" } })"));
    return CauseOf(seen);
  }
};

TEST_F(ReleaseDayTest, AFailureQuotesTheLastLinesAndNamesTheNextCommands) {
  Observation seen;
  seen.service = Make<pb::Service>(
      R"(spec { annotations { name: "web" } } previous_spec {} update_status { state: PAUSED })");
  for (const char* text : {R"(id: "new" status { state: FAILED timestamp { seconds: 2 } })",
                           R"(id: "old" status { state: FAILED timestamp { seconds: 1 } })"})
    seen.tasks.push_back(std::make_shared<Task>(TaskFromProto(Make<pb::Task>(text))));
  Answer("GetTaskSummary", Make<swarmd::v1::GetTaskSummaryResponse>(
                               R"(services { verdict { state: "paused" task_id: "new" } })"));
  const std::string hints =
      "\nhint: see all logs with: swarmctl service logs web --context test"
      "\nhint: undo the last update with: swarmctl service rollback web --context test";
  manager_->stream_end = {Code::kUnavailable, "the node is down"};
  EXPECT_EQ(CauseOf(seen), "failed" + hints);

  pb::SubscribeLogsMessage output;
  for (int i = 0; i < 30; ++i) output.add_messages()->set_data(std::to_string(i) + "\r\n");
  output.add_messages()->set_data(std::string(100'000, 'x'));
  manager_->stream = {Payload::Of(output)};
  EXPECT_THAT(CauseOf(seen),
              testing::AllOf(testing::StartsWith("failed\nthe last lines of web:\n  | 21\n"),
                             testing::EndsWith("| " + std::string(500, 'x') + "..." + hints)));
}

TEST_F(ReleaseDayTest, ATaskWithoutLogsGetsNoHintToReadThem) {
  EXPECT_EQ(AdviceOn("state: FAILED err: 'task: non-zero exit (3)'"),
            "failed\nweb has written no logs");
  EXPECT_THAT(AdviceOn("state: FAILED err: 'crun create: executable file `x` not found in $PATH'"),
              testing::StartsWith("failed\nhint: check the service's command and entrypoint"));
  for (const char* status : {"state: FAILED err: 'unhealthy container'",
                             "state: STARTING err: 'unhealthy since its start'"}) {
    EXPECT_THAT(AdviceOn(status), testing::HasSubstr("no logs\nhint: check the health check's"));
  }
}

TEST_F(ReleaseDayTest, AMissingImageGetsTheWaysToProvideIt) {
  for (const std::string error : {"image r.test/web:1: not found", "No such image: r.test/web:1"}) {
    EXPECT_THAT(
        AdviceOn("state: REJECTED err: '" + error + "'"),
        testing::AllOf(
            testing::HasSubstr("`docker login r.test` and add --with-registry-auth"),
            testing::EndsWith("docker save r.test/web:1 | swarmctl image load - --context test")));
  }
  EXPECT_EQ(AdviceOn("state: REJECTED err: 'the folder /images does not exist'"), "failed");
}

TEST_F(ReleaseDayTest, AJobShowsOnlyTheLastFailureOfItsNewestRun) {
  Answer("GetService", Make<pb::GetServiceResponse>(R"(service { id: "s" })"));
  pb::ListTasksResponse list;
  for (const auto& [id, run] : {std::pair("earlier", 1), {"repeated", 2}, {"last", 2}}) {
    pb::Task& task = *list.add_tasks() =
        Make<pb::Task>(R"(service_id: "s" desired_state: SHUTDOWN status { state: FAILED })");
    task.set_id(id);
    task.set_node_id(std::to_string(run));
    task.mutable_job_iteration()->set_index(run);
    task.mutable_meta()->mutable_created_at()->set_seconds(list.tasks_size());
  }
  Answer("ListTasks", list);
  EXPECT_THAT(Run({"service", "ps", "s"}).out,
              testing::AllOf(testing::HasSubstr("\nlast "),
                             testing::Not(testing::ContainsRegex("earlier|repeated"))));
  EXPECT_EQ(Run({"service", "ps", "s", "-q"}).out, "") << "scripts count the IDs that -q prints";
}

TEST_F(ReleaseDayTest, ADrainWaitsForTheTasksOfServicesWhileTheNodeIsUp) {
  const auto set_node = [this](const std::string& state) {
    Answer("GetNode", Make<pb::GetNodeResponse>(R"(node { id: "n" description { hostname: "w1" }
        spec { availability: DRAIN } status { state: )" +
                                                state + " } }"));
  };
  Answer("ListTasks",
         Make<pb::ListTasksResponse>(R"(tasks { service_id: "s" status { state: RUNNING } })"));
  set_node("DOWN");
  EXPECT_THAT(Run({"node", "drain", "n", "--wait"}).err, testing::HasSubstr("may still run"));
  set_node("READY");
  EXPECT_THAT(Run({"node", "drain", "n", "--wait", "--timeout", "1s"}).err,
              testing::HasSubstr("node w1 is not ready yet: 1 to be stopped"));
  paused_ = [this] {
    Answer("ListTasks", Make<pb::ListTasksResponse>("tasks { status { state: RUNNING } }"));
    return true;
  };
  const Outcome outcome = Run({"node", "drain", "n", "--wait"});
  EXPECT_EQ(outcome.exit_code, 0);
  EXPECT_THAT(outcome.err, testing::EndsWith("w1: 1 to be stopped\nw1: drained\n"));
}

TEST_F(ReleaseDayTest, APromotionAndADrainNameTheServicesThatTheyInterrupt) {
  Answer("GetNode",
         Make<pb::GetNodeResponse>(R"(node { id: "n" description { hostname: "w1" } })"));
  Answer("UpdateNode", pb::UpdateNodeResponse());
  const std::string task = R"(tasks { service_id: "s" slot: 1 status { state: RUNNING } })";
  Answer("ListTasks", Make<pb::ListTasksResponse>(task));
  const auto set_service = [this](const std::string& constraint, const std::string& replicas) {
    Answer("GetService",
           Make<pb::GetServiceResponse>(
               "service { id: 's' spec { annotations { name: 'web' } replicated { replicas: " +
               replicas + " } endpoint { ports { target_port: 80 published_port: 80 } } " +
               "task { placement { constraints: '" + constraint + "' } } } }"));
  };
  set_service("node.role == worker", "1");
  const Outcome promoted = Run({"node", "promote", "n"});
  EXPECT_EQ(promoted.exit_code, 0);
  EXPECT_THAT(promoted.err, testing::ContainsRegex("tasks of web stop .*`swarmctl node demote "));
  EXPECT_EQ(Run({"node", "update", "n", "--role", "manager"}).err, promoted.err);
  EXPECT_THAT(Run({"node", "drain", "n"}).err, testing::ContainsRegex("web: .* will not answer"));
  set_service("node.hostname == w1", "2");
  EXPECT_EQ(Run({"node", "promote", "n"}).err, "");
  EXPECT_THAT(Run({"node", "drain", "n"}).err, testing::Not(testing::HasSubstr("not answer")));
}

TEST_F(ReleaseDayTest, TopShowsANodeAsLeaderUntilItIsDemoted) {
  Board board;
  const auto after = [&board](const std::string& fields) {
    Feed::News news;
    *news.changes.emplace_back().event.mutable_object()->mutable_node() =
        Make<pb::Node>(R"(id: "n" )" + fields);
    board.Apply(news);
    return board.Listing(0, WallTime());
  };
  EXPECT_THAT(after("role: MANAGER manager_status { leader: true }"), testing::HasSubstr("LEADER"));
  EXPECT_THAT(after("role: MANAGER"), testing::HasSubstr("LEADER"));
  EXPECT_THAT(after("role: WORKER"), testing::Not(testing::HasSubstr("LEADER")));
}

TEST_F(ReleaseDayTest, TheHelpHasEachCommandOnce) {
  const std::string help = Run({"--help"}).out;
  EXPECT_THAT(help, testing::HasSubstr("\nApplication Commands:\n  compose "));
  const Command root = RootCommand("swarmctl");
  for (const Command& child : root.children) {
    const std::string row = "\n  " + child.name + " ";
    EXPECT_NE(help.find(row), std::string::npos) << child.name;
    EXPECT_EQ(help.find(row), help.rfind(row)) << child.name;
  }
}

TEST_F(ReleaseDayTest, AFailedChangeIsNotRepeatedAndTheNextCallFindsAnotherManager) {
  Answer("ListClusters", Make<pb::ListClustersResponse>(R"(clusters { id: "theirs" })"));
  const auto stranger = std::make_shared<FakeManager>();
  stranger->answers = manager_->answers;
  Answer("ListClusters", Make<pb::ListClustersResponse>(R"(clusters { id: "ours" })"));
  const auto other = std::make_shared<FakeManager>();
  other->answers = manager_->answers;
  Refuse("RemoveService", {Code::kUnavailable, "gone"});
  const auto connect = [&](const std::string& address) -> Result<std::shared_ptr<Channel>> {
    if (address == "dead") return Status(Code::kUnavailable, "refused");
    if (address == "stranger") return std::shared_ptr<Channel>(stranger);
    return std::shared_ptr<Channel>(address == "first" ? manager_ : other);
  };
  Client client([&] { return ConnectToAny({"dead", "first", "stranger", "other"}, connect); }, {});
  for (int at_other = 0; at_other < 2; ++at_other) {
    EXPECT_FALSE(client.Call(pb::Control::kRemoveService, pb::RemoveServiceRequest()).ok());
    EXPECT_EQ(manager_->calls["RemoveService"], 1);
    EXPECT_EQ(other->calls["RemoveService"], at_other);
  }
}

TEST(SshAddressTest, HasUserHostPortAndTarget) {
  const auto parts = [](const std::string& text, bool with_grant) {
    const auto address = ParseSshAddress(text, with_grant);
    return address.ok() ? address->destination + " " + address->port + " " + address->target : "";
  };
  EXPECT_EQ(parts("ssh://m1", false), "m1  /var/run/swarmd.sock");
  EXPECT_EQ(parts("ssh://a@b.c@[::1]:2222/run/s", false), "a@b.c@::1 2222 /run/s");
  EXPECT_EQ(parts("ssh://ci@m1/", true), "ci@m1  127.0.0.1:4242");
  EXPECT_EQ(parts("ssh://m1/10.0.0.1:1", true), "m1  10.0.0.1:1");
  EXPECT_EQ(parts("ssh://m1/run/s", true), "");
  EXPECT_EQ(parts("ssh://m1:99999", false), "");
}

TEST(SshAddressTest, NoTextBecomesAnOptionOrReachesAShell) {
  const std::string alphabet = "aaa111@@::/[]-. $`;'\n%";
  std::mt19937 random(1);
  int accepted = 0;
  for (int i = 0; i < 20'000; ++i) {
    std::string text = "ssh://";
    while (random() % 7 != 0) text += alphabet[random() % alphabet.size()];
    const auto address = ParseSshAddress(text, i % 2 == 0);
    if (!address.ok()) continue;
    ++accepted;
    const std::string all = address->destination + address->port + address->target;
    ASSERT_NE(all[0], '-') << text;
    ASSERT_EQ(all.find_first_of(" $`;'\n%"), std::string::npos) << text;
  }
  EXPECT_GT(accepted, 100);
}

}  // namespace
}  // namespace swarm::ctl
