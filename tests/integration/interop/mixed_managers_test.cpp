// Managers of ours and a Docker Engine's in one raft group: each answers for all, whoever is lost,
// of either make, another one leads, and each catches up from the other's snapshots.
#include <gmock/gmock.h>

#include <iostream>
#include <map>
#include <set>
#include <thread>

#include "mixed_managers.h"

namespace swarm::test {
namespace {

using testing::HasSubstr;
using Clock = std::chrono::steady_clock;

double Since(Clock::time_point begin) {
  return std::chrono::duration<double>(Clock::now() - begin).count();
}

// One write through one member while nobody, or somebody new, leads.
struct Writer {
  Member* through;
  std::string service;
  double seconds = 0;                        // until it was accepted; 0: it never was
  std::map<std::string, int> refusals = {};  // how often it heard what before

  void Run(Clock::time_point since) {
    Eventually(
        [&] {
          const Finished run = CreateIdle(*through, service);
          const bool taken = run.code == 0 || run.err.find("conflicts") != std::string::npos;
          if (taken) seconds = Since(since);
          if (!taken) ++refusals[run.err];
          return taken;
        },
        kElection);
  }
  std::string Told() const {
    std::string text;
    for (const auto& [refusal, times] : refusals) {
      text += "    " + std::to_string(times) + " times: " + refusal;
    }
    return text;
  }
};

class MixedManagersTest : public ::testing::Test {
 protected:
  void SetUp() override {
    if (const auto reason = DockerEngine::Unavailable()) GTEST_SKIP() << *reason;
  }

  // Everybody who runs has every service that was accepted.
  void ExpectServices() {
    for (Member* member : group_.members()) {
      for (const std::string& service : services_) {
        EXPECT_TRUE(Eventually([&] { return HasService(*member, service); }, kElection))
            << member->name() << " lacks " << service;
      }
    }
  }
  // How long it takes until a write through each of the others is accepted.
  void KillAndMeasure(Member& leader, int round) {
    std::vector<Writer> writers;
    for (Member* member : group_.members()) {
      if (member == &leader) continue;
      writers.push_back({member, "kill" + std::to_string(round) + "-" + member->name()});
    }
    leader.Kill();
    const auto killed = Clock::now();
    std::vector<std::thread> threads;
    for (Writer& writer : writers) threads.emplace_back([&writer, killed] { writer.Run(killed); });
    for (std::thread& thread : threads) thread.join();
    for (const Writer& writer : writers) {
      std::cout << "leader " << leader.name() << " killed: accepted through "
                << writer.through->name() << " after " << writer.seconds << " s\n"
                << writer.Told();
      EXPECT_GT(writer.seconds, 0) << writer.Told();
      services_.insert(writer.service);
    }
  }
  static bool IsRejected(Member& through, const std::string& service) {
    return through.Ctl({"service", "ps", service, "--all"}).out.find("REJECTED") !=
           std::string::npos;
  }
  void CreateMany(Member& through, const std::string& name, int count) {
    for (int i = 0; i < count; ++i) {
      const Finished made = through.Ctl({"service", "create", "--name", name + std::to_string(i),
                                         "--image", "busybox:latest", "--replicas", "0"});
      ASSERT_EQ(made.code, 0) << made.err;
    }
    services_.insert(name + std::to_string(count - 1));
  }

  TestCluster group_{{}, AtEnd::kKill};
  std::set<std::string> services_;
};

TEST_F(MixedManagersTest, EachOfThemLeadsInTurn) {
  TestEngine& engine = group_.AddEngine(/*newest=*/true);
  TestNode& first = group_.AddNodeWith(BesideEngines("m1"));
  TestNode& second = group_.AddNodeWith(BesideEngines("m2"));
  ASSERT_TRUE(first.CreateCluster()) << first.log();
  const std::string token = JoinToken(first, "manager");
  ASSERT_TRUE(second.Join(first.address(), token)) << second.log();
  ASSERT_TRUE(engine.Join(first.address(), token)) << engine.log();
  ASSERT_TRUE(group_.AwaitManagers(3));

  // The engine's own commands work though another make leads.
  const Finished nodes =
      engine.Docker({"node", "ls", "--format", "{{.Hostname}} {{.ManagerStatus}}"});
  EXPECT_EQ(nodes.code, 0) << nodes.err;
  EXPECT_THAT(nodes.out, HasSubstr("m1 Leader"));
  EXPECT_THAT(nodes.out, HasSubstr("m2 Reachable"));

  std::set<Member*> led;
  for (int round = 0;; ++round) {
    ASSERT_LT(round, 24) << "the same ones are elected again and again";
    Member* leader = group_.Leader();
    ASSERT_NE(leader, nullptr);
    if (led.insert(leader).second) {
      const std::string name = "led-by-" + leader->name();
      const Finished with_volume =
          first.Ctl({"service", "create", "--name", "data-" + name, "--image", "busybox:latest",
                     "--replicas", "0", "--mount", "type=volume,source=data,target=/data"});
      EXPECT_EQ(with_volume.code, 0) << with_volume.err;
      EXPECT_EQ(with_volume.err.find("the leader is a Docker Engine") != std::string::npos,
                leader == &engine)
          << with_volume.err;
      const Finished created =
          leader->Ctl({"service", "create", "--name", name, "--image", "busybox:latest", "--mode",
                       "global", "--args", "serve"});
      ASSERT_EQ(created.code, 0) << created.err;
      for (Member* member : group_.members()) {
        EXPECT_TRUE(Eventually([&] { return RunningTasks(*member, name) == 3; }, kElection))
            << name << " as seen by " << member->name() << ": " << member->Ctl({"task", "ls"}).out;
      }
      services_.insert(name);
    }
    if (led.size() == 3) break;
    KillAndMeasure(*leader, round);
    ASSERT_TRUE(leader->Start()) << leader->log();
    ASSERT_TRUE(group_.AwaitManagers(3));
  }
  ExpectServices();
}

TEST_F(MixedManagersTest, EachCatchesUpFromTheOthersSnapshots) {
  TestEngine& engine = group_.AddEngine();
  ASSERT_TRUE(engine.CreateCluster()) << engine.log();
  // Nothing is kept in the log besides what a snapshot does not have yet.
  const auto swarm = engine.engine().Call(engine::Request::Get("/swarm"));
  ASSERT_TRUE(swarm.ok()) << swarm.status;
  auto spec = swarm.Json().value()["Spec"];
  spec["Raft"]["SnapshotInterval"] = 20;
  spec["Raft"]["LogEntriesForSlowFollowers"] = 1;
  const auto version = swarm.Json().value()["Version"]["Index"].get<std::uint64_t>();
  const auto updated = engine.engine().Call(
      engine::Request::PostJson("/swarm/update", spec).Query("version", std::to_string(version)));
  ASSERT_TRUE(updated.ok()) << updated.status;

  const Words settings = {
      "consensus: {use: raft, snapshot_interval: 20, log_entries_for_slow_followers: 1}"};
  TestNode& first = group_.AddNodeWith(BesideEngines("m1", settings));
  TestNode& second = group_.AddNodeWith(BesideEngines("m2", settings));
  const std::string token = JoinToken(engine, "manager");
  ASSERT_TRUE(CreateRejected(engine, "rejected"));
  ASSERT_TRUE(Eventually([&] { return IsRejected(engine, "rejected"); }));
  CreateMany(engine, "before", 30);
  for (TestNode* member : {&first, &second}) {
    ASSERT_TRUE(member->Join(engine.address(), token)) << member->log();
    EXPECT_THAT(member->log(), HasSubstr("Installed a snapshot from the leader"));
  }
  ASSERT_TRUE(group_.AwaitManagers(3));
  ExpectServices();
  // What an engine has written that is not UTF-8 reaches ours in snapshots and in the log.
  ASSERT_TRUE(CreateRejected(engine, "rejected-again"));
  for (const char* service : {"rejected", "rejected-again"})
    EXPECT_TRUE(Eventually([&] { return IsRejected(first, service); })) << first.log();

  // The engine leads, and one of ours was away for long.
  ASSERT_EQ(group_.Leader(), &engine);
  const std::size_t seen = second.log().size();
  second.Kill();
  CreateMany(first, "engine-led", 60);
  ASSERT_TRUE(second.Start()) << second.log();
  ASSERT_TRUE(group_.AwaitManagers(3));
  ExpectServices();
  EXPECT_THAT(second.log().substr(seen), HasSubstr("Installed a snapshot from the leader"));

  // One of ours leads, and the engine was away for long.
  engine.Kill();
  TestNode* leader = dynamic_cast<TestNode*>(group_.Leader());
  ASSERT_NE(leader, nullptr);
  CreateMany(first, "ours-led", 60);
  const std::size_t said = leader->log().size();
  ASSERT_TRUE(engine.Start()) << engine.log();
  ASSERT_TRUE(group_.AwaitManagers(3));
  ExpectServices();
  EXPECT_THAT(leader->log().substr(said), HasSubstr("Sending a snapshot to a member"));
}

// A newer engine refuses a snapshot that does not list it, and without the engine nothing commits.
TEST_F(MixedManagersTest, AnEngineJoinsASingleManagerWhoseLogIsCompacted) {
  TestEngine& engine = group_.AddEngine(/*newest=*/true);
  TestNode& first = group_.AddNodeWith(BesideEngines(
      "m1", {"consensus: {use: raft, snapshot_interval: 20, log_entries_for_slow_followers: 1}"}));
  ASSERT_TRUE(group_.Enter(first));
  CreateMany(first, "before", 30);
  ASSERT_TRUE(group_.Enter(engine));
  ASSERT_TRUE(group_.AwaitManagers(2));
  EXPECT_THAT(first.log(), HasSubstr("Sending a snapshot to a member"));
  CreateMany(engine, "after", 1);
  ExpectServices();
}

}  // namespace
}  // namespace swarm::test
