// What an operator meets at the edges: a disk that fails, an address that nobody reaches, several
// executors.
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <sstream>
#include <vector>

#include "support/test_cluster.h"

namespace swarm::test {
namespace {

TEST(OperatorTest, ADiskThatFailsEndsTheManagerWithACodeOfItsOwn) {
  const TemporaryFolder folder;
  TestNode manager;
  manager.RunThrough({"env", "LD_PRELOAD=" + BuildDirectory() + "/tests/libfailing_sync.so",
                      "SWARM_TEST_FAIL_SYNC=" + folder / "disk-failed"});
  ASSERT_TRUE(manager.Start()) << manager.log();
  const auto create = [&](const std::string& name) {
    return manager.Ctl({"service", "create", "--name", name, "--image", "any", "--replicas", "0"});
  };
  ASSERT_EQ(create("before").code, 0);
  WriteText(folder / "disk-failed", "");
  EXPECT_NE(create("after").code, 0);
  EXPECT_EQ(manager.process().Wait(), 3) << manager.log();
  const std::string said = manager.log();
  EXPECT_NE(said.find("Error: "), std::string::npos) << said;
  EXPECT_NE(said.find(manager.state() + "/raft"), std::string::npos) << said;
  EXPECT_NE(said.find("check the disk"), std::string::npos) << said;
}

// The warning is one more line of the log, also for programs that read it.
TEST(OperatorTest, AnAddressThatOthersCannotReachIsWarnedOf) {
  TestNode manager;
  ASSERT_TRUE(manager.StartWithConfig("log: {format: json}\n")) << manager.log();
  std::istringstream lines(manager.log());
  std::vector<nlohmann::json> warnings;
  for (std::string text; std::getline(lines, text);) {
    const auto line = nlohmann::json::parse(text, nullptr, false);
    ASSERT_TRUE(line.is_object()) << text;
    const bool about_listening = line.value("msg", "").find("listen.remote") != std::string::npos;
    if (about_listening) warnings.push_back(line);
  }
  ASSERT_EQ(warnings.size(), 1U) << manager.log();
  EXPECT_EQ(warnings[0].value("level", ""), "warning");
  EXPECT_EQ(warnings[0].value("address", ""), "127.0.0.1:0");
}

TEST(OperatorTest, ANodeOffersWhatItsDefaultExecutorDescribes) {
  TestNode manager;
  ASSERT_TRUE(manager.StartWithConfig(
      "plugins:\n  executor: [{use: process}, {use: sim, default: true, cpus: 77}]\n"))
      << manager.log();
  const Finished nodes = manager.Ctl({"node", "ls", "-q"});
  std::istringstream words(nodes.out);
  std::string id;
  words >> id;
  const Finished node = manager.Ctl({"node", "inspect", id});
  EXPECT_NE(node.out.find(": 77"), std::string::npos) << node.out;
}

}  // namespace
}  // namespace swarm::test
