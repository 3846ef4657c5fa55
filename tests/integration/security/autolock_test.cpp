// Locked managers: their keys lie encrypted on disk, and nobody starts them without the cluster's
// unlock key.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <signal.h>

#include <sstream>

#include "support/test_cluster.h"

namespace swarm::test {
namespace {

using testing::AllOf;
using testing::HasSubstr;

constexpr const char* kLocked = "node is locked, and needs a valid unlock key";
constexpr const char* kSimulated = "plugins: {executor: [{use: sim, default: true}]}\n";

std::string KeyFile(TestNode& manager) {
  return ReadText(manager.state() + "/certificates/swarm-node.key");
}
std::string Certificate(TestNode& manager) {
  return ReadText(manager.state() + "/certificates/swarm-node.crt");
}
bool Encrypted(TestNode& manager) {
  return KeyFile(manager).find("BEGIN ENCRYPTED PRIVATE KEY") != std::string::npos;
}
// The value of a header of the key file; empty: it has none.
std::string Header(TestNode& manager, const std::string& name) {
  std::istringstream lines(KeyFile(manager));
  for (std::string line; std::getline(lines, line);) {
    if (line.starts_with(name + ": ")) return line.substr(name.size() + 2);
  }
  return "";
}
// The key as swarmctl shows it; empty: there is none.
std::string KeyIn(const std::string& text) {
  const auto at = text.find("SWMKEY-1-");
  return at == std::string::npos ? "" : text.substr(at, std::string("SWMKEY-1-").size() + 43);
}
std::string UnlockKey(TestNode& manager) {
  return KeyIn(manager.Ctl({"cluster", "unlock-key", "default"}).out);
}
Finished Update(TestNode& manager, const std::string& flag) {
  return manager.Ctl({"cluster", "update", "default", flag});
}
// Why a start did not succeed. Without any key the node waits for one.
std::string Refusal(TestNode& manager, const std::vector<std::string>& arguments) {
  const std::size_t from = manager.log().size();
  if (manager.Start(arguments)) return "it started";
  if (manager.running()) manager.process().Signal(SIGTERM);
  manager.process().Wait();
  return manager.log().substr(from);
}

class AutolockTest : public testing::Test {
 protected:
  AutolockTest() { manager_.Configure(kSimulated); }

  bool Start(const std::string& key = "") {
    return manager_.Start(key.empty() ? Words{} : Words{"--unlock-key", key});
  }
  bool HasService() { return manager_.Ctl({"service", "ls"}).out.find("web") != std::string::npos; }

  TestNode manager_;
};

TEST_F(AutolockTest, LocksChangesTheKeyAndUnlocks) {
  ASSERT_TRUE(Start()) << manager_.log();
  ASSERT_EQ(manager_.Ctl({"service", "create", "--name", "web", "--image", "i"}).code, 0);
  EXPECT_EQ(UnlockKey(manager_), "");
  EXPECT_FALSE(Encrypted(manager_));
  const std::string plain_dek = Header(manager_, "raft-dek");
  const std::string certificate = Certificate(manager_);
  ASSERT_NE(plain_dek, "");

  // Whatever lay open until now is replaced: the private key, and the key of the log.
  ASSERT_EQ(Update(manager_, "--autolock").code, 0);
  const std::string first = UnlockKey(manager_);
  ASSERT_NE(first, "");
  EXPECT_TRUE(Eventually([&] { return Encrypted(manager_); })) << manager_.log();
  EXPECT_TRUE(Eventually([&] { return Certificate(manager_) != certificate; }, 60s))
      << manager_.log();
  EXPECT_TRUE(Eventually([&] {
    return manager_.log().find("The log is now encrypted only with the new key") !=
           std::string::npos;
  })) << manager_.log();
  EXPECT_TRUE(Eventually([&] { return Header(manager_, "raft-dek-pending").empty(); }));
  EXPECT_EQ(Header(manager_, "raft-dek-needs-rotation"), "");

  ASSERT_TRUE(manager_.Stop());
  EXPECT_THAT(Refusal(manager_, {}), AllOf(HasSubstr(kLocked), HasSubstr("--unlock-key")));
  EXPECT_THAT(Refusal(manager_, {"--unlock-key", "SWMKEY-1-" + std::string(43, 'A')}),
              HasSubstr(kLocked));
  EXPECT_THAT(Refusal(manager_, {"--unlock-key", "sesame"}), HasSubstr("invalid key string"));
  ASSERT_TRUE(Start(first)) << manager_.log();
  EXPECT_TRUE(HasService());
  EXPECT_EQ(UnlockKey(manager_), first);

  const std::string version = Header(manager_, "kek-version");
  const Finished rotated = Update(manager_, "--rotate-unlock-key");
  ASSERT_EQ(rotated.code, 0) << rotated.err;
  const std::string second = KeyIn(rotated.out);
  EXPECT_EQ(UnlockKey(manager_), second);
  EXPECT_NE(second, first);
  EXPECT_TRUE(Eventually([&] { return Header(manager_, "kek-version") != version; }));
  ASSERT_TRUE(manager_.Stop());
  EXPECT_THAT(Refusal(manager_, {"--unlock-key", first}), HasSubstr(kLocked));
  ASSERT_TRUE(Start(second)) << manager_.log();
  EXPECT_TRUE(HasService());

  ASSERT_EQ(Update(manager_, "--autolock=false").code, 0);
  EXPECT_TRUE(Eventually([&] { return !Encrypted(manager_); }));
  EXPECT_EQ(manager_.Ctl({"cluster", "unlock-key", "default"}).out, "Managers not auto-locked\n");
  ASSERT_TRUE(manager_.Stop());
  ASSERT_TRUE(Start()) << manager_.log();
  EXPECT_TRUE(HasService());
}

TEST_F(AutolockTest, ANewClusterCanBeginLocked) {
  ASSERT_TRUE(manager_.Start({"--autolock"})) << manager_.log();
  const std::string key = UnlockKey(manager_);
  ASSERT_NE(key, "");
  EXPECT_TRUE(Eventually([&] { return Encrypted(manager_); })) << manager_.log();
  ASSERT_TRUE(manager_.Stop());
  EXPECT_THAT(Refusal(manager_, {}), HasSubstr(kLocked));
  EXPECT_TRUE(Start(key)) << manager_.log();
}

TEST_F(AutolockTest, ReadsTheUnlockKeyFromAFile) {
  ASSERT_TRUE(manager_.Start({"--autolock"})) << manager_.log();
  const std::string key = UnlockKey(manager_);
  ASSERT_TRUE(Eventually([&] { return Encrypted(manager_); })) << manager_.log();
  ASSERT_TRUE(manager_.Stop());

  const std::string file = manager_.folder() / "unlock.key";
  manager_.Configure(kSimulated + ("node: {unlock_key_file: " + file + "}\n"));
  EXPECT_THAT(Refusal(manager_, {}), HasSubstr("node.unlock_key_file: " + file));
  WriteText(file, "\n");
  EXPECT_THAT(Refusal(manager_, {}), HasSubstr("node.unlock_key_file: " + file));
  WriteText(file, key + "\n");
  EXPECT_TRUE(manager_.Start()) << manager_.log();
}

TEST(AutolockGroupTest, EveryManagerFollowsTheKeyAlsoOneThatWasDown) {
  TestCluster group({.executor = "{use: sim, default: true}", .ctl_timeout = "20s"}, AtEnd::kKill);
  ASSERT_TRUE(group.StartNode("m1", "manager", {"--autolock"})) << group.Logs();
  const std::string first = UnlockKey(group["m1"]);
  ASSERT_NE(first, "");
  for (const char* name : {"m2", "m3"}) {
    ASSERT_TRUE(group.StartNode(name)) << group.Logs();
    EXPECT_TRUE(Encrypted(group[name])) << "from its first day";
    ASSERT_TRUE(ManagerIs(group["m1"], name, "REACHABLE")) << group.Logs();
  }
  ASSERT_TRUE(group["m3"].Stop());
  const std::string second = KeyIn(Update(group["m1"], "--rotate-unlock-key").out);
  ASSERT_NE(second, "");
  ASSERT_NE(second, first);

  // What is on its disk has the old key; the new one comes with the log.
  EXPECT_THAT(Refusal(group["m3"], {}), HasSubstr(kLocked));
  const std::string before = Header(group["m3"], "kek-version");
  ASSERT_TRUE(group["m3"].Start({"--unlock-key", first})) << group["m3"].log();
  EXPECT_TRUE(Eventually([&] { return Header(group["m3"], "kek-version") != before; }, 60s))
      << group["m3"].log();
  for (const char* name : {"m2", "m3"}) {
    ASSERT_TRUE(Eventually(
        [&] { return Header(group[name], "kek-version") == Header(group["m1"], "kek-version"); },
        60s));
    ASSERT_TRUE(group[name].Stop()) << group[name].log();
    EXPECT_THAT(Refusal(group[name], {"--unlock-key", first}), HasSubstr(kLocked));
    ASSERT_TRUE(group[name].Start({"--unlock-key", second})) << group[name].log();
    ASSERT_TRUE(ManagerIs(group["m1"], name, "REACHABLE")) << group.Logs();
  }

  // A worker keeps nothing that is worth locking.
  ASSERT_EQ(group["m1"].Ctl({"node", "demote", "m2"}).code, 0);
  EXPECT_TRUE(Eventually([&] { return !Encrypted(group["m2"]); }, 120s)) << group["m2"].log();
  ASSERT_TRUE(group["m2"].Stop());
  EXPECT_TRUE(group["m2"].Start()) << group["m2"].log();
}

}  // namespace
}  // namespace swarm::test
