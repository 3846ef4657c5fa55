// Managers of ours and Docker Engines in one raft group catch up from each other's snapshots.
#include <gmock/gmock.h>

#include <set>

#include "mixed_managers.h"

namespace swarm::test {
namespace {

using testing::HasSubstr;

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

  TestEngine& second = group_.AddEngine(/*newest=*/true);
  TestNode& ours = group_.AddNodeWith(BesideEngines(
      "m1", {"consensus: {use: raft, snapshot_interval: 20, log_entries_for_slow_followers: 1}"}));
  const std::string token = JoinToken(engine, "manager");
  ASSERT_TRUE(second.Join(engine.address(), token)) << second.log();
  ASSERT_TRUE(CreateRejected(engine, "rejected"));
  ASSERT_TRUE(Eventually([&] { return IsRejected(engine, "rejected"); }));
  CreateMany(engine, "before", 30);
  ASSERT_TRUE(ours.Join(engine.address(), token)) << ours.log();
  EXPECT_THAT(ours.log(), HasSubstr("Installed a snapshot from the leader"));
  ASSERT_TRUE(Eventually([&] { return group_.Leader() == &ours; }, kElection));
  ASSERT_TRUE(group_.AwaitManagers(3));
  ExpectServices();

  // An engine leads, because ours is away for long.
  const std::size_t seen = ours.log().size();
  ASSERT_TRUE(ours.Stop());
  Member* leader = group_.Leader();
  ASSERT_NE(leader, nullptr);
  CreateMany(*leader, "engine-led", 60);
  ASSERT_TRUE(CreateRejected(engine, "rejected-again"));
  ASSERT_TRUE(Eventually([&] { return IsRejected(engine, "rejected-again"); }));
  ASSERT_TRUE(ours.Start()) << ours.log();
  ASSERT_TRUE(Eventually([&] { return group_.Leader() == &ours; }, kElection));
  ASSERT_TRUE(group_.AwaitManagers(3));
  ExpectServices();
  EXPECT_THAT(ours.log().substr(seen), HasSubstr("Installed a snapshot from the leader"));
  // What an engine has written that is not UTF-8 reaches ours in snapshots and in the log.
  for (const char* service : {"rejected", "rejected-again"})
    EXPECT_TRUE(Eventually([&] { return IsRejected(ours, service); })) << ours.log();

  // Ours leads, and an engine was away for long.
  engine.Kill();
  CreateMany(ours, "ours-led", 60);
  const std::size_t said = ours.log().size();
  ASSERT_TRUE(engine.Start()) << engine.log();
  ASSERT_TRUE(group_.AwaitManagers(3));
  ExpectServices();
  EXPECT_THAT(ours.log().substr(said), HasSubstr("Sending a snapshot to a member"));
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
