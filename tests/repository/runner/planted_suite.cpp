// Input for the test of the test runner: one case for each way in which a test can end.
// runner_test.py picks among them by filters.
#include <gtest/gtest.h>
#include <unistd.h>

#include <csignal>
#include <cstdlib>
#include <fstream>
#include <string>

namespace {

void WriteLog(const std::string& name) {
  const char* folder = std::getenv("SWARM_TEST_LOGS");
  ASSERT_NE(folder, nullptr);
  std::ofstream(std::string(folder) + "/" + name) << "last words\n";
}

TEST(Planted, Passes) { WriteLog("node.log"); }

TEST(Planted, Fails) {
  WriteLog("node.log");
  FAIL() << "bytes that are no text: \xff\x01";
}

TEST(Planted, Crashes) {
  WriteLog("node.log");
  std::raise(SIGKILL);
}

TEST(Planted, Exits) { _exit(0); }
TEST(Planted, Hangs) { pause(); }
TEST(Planted, HasASanitizersReport) { WriteLog("sanitizer.1"); }
TEST(Planted, Skips) { GTEST_SKIP() << "not today"; }
TEST(Planted, LacksARight) { GTEST_SKIP() << "mounting needs root"; }
TEST(Planted, DISABLED_IsDisabled) {}

class Environment : public testing::Environment {
  void SetUp() override {
    if (std::getenv("PLANTED_GIVE_UP") != nullptr) GTEST_SKIP() << "no case runs";
  }
};

}  // namespace

int main(int argc, char** argv) {
  testing::InitGoogleTest(&argc, argv);
  testing::AddGlobalTestEnvironment(new Environment);
  return RUN_ALL_TESTS();
}
