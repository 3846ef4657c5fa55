// Tests schedules, rebalancer and autoscaler, which service labels control, in a real manager, with
// a metrics server that the test controls.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <signal.h>

#include <atomic>
#include <ctime>
#include <string>
#include <vector>

#include "fake_engine.h"
#include "support/test_cluster.h"

namespace swarm::test {
namespace {

using engine::test::FakeConnection;
using engine::test::FakeEngine;
using engine::test::FakeRequest;
using testing::HasSubstr;

class AutomationTest : public testing::Test {
 protected:
  void SetUp() override {
    metrics_.On("GET /api/v1/query", [this](FakeConnection& connection, const FakeRequest&) {
      connection.Answer(200, R"({"status":"success","data":{"resultType":"scalar","result":[)" +
                                 std::to_string(std::time(nullptr)) + ",\"" +
                                 std::to_string(load_) + "\"]}}");
    });
    ASSERT_TRUE(Start()) << manager_.log();
  }

  bool Start() {
    return manager_.StartWithConfig(
        "plugins:\n"
        "  components:\n"
        "    - use: defaults\n"
        "    - {use: autoscaler, interval: 1s, settle: 1s, server: \"http://" +
        metrics_.address().substr(std::string("tcp://").size()) + "\"}\n");
  }
  Finished Create(const std::string& name, const std::vector<std::string>& labels,
                  std::vector<std::string> more) {
    std::vector<std::string> line = {"service", "create",  kAsProcess, "--name",
                                     name,      "--image", "any"};
    for (const std::string& label : labels) {
      line.emplace_back("--label");
      line.push_back(label);
    }
    line.insert(line.end(), more.begin(), more.end());
    return manager_.Ctl(line);
  }

  std::atomic<int> load_ = 0;
  FakeEngine metrics_{FakeEngine::Kind::kTcp};
  TestNode manager_;
};

TEST_F(AutomationTest, AServiceWithWrongLabelsIsRefused) {
  const auto error = [this](const std::string& label) {
    const Finished created = Create("web", {label}, {"--args", "sleep,3600"});
    EXPECT_NE(created.code, 0) << label;
    return created.err;
  };
  EXPECT_THAT(error("swarm.schedule=0 25 * * *"),
              HasSubstr("hour \"25\": use * or numbers from 0 to 23"));
  EXPECT_THAT(error("swarm.rebalance=maybe"), HasSubstr("use true or false"));
  EXPECT_THAT(error("swarm.autoscale.cpu=1"), HasSubstr("swarm.autoscale.min"));
  EXPECT_EQ(manager_.TasksIn("RUNNING"), 0);
}

TEST_F(AutomationTest, AServiceGetsTheReplicasThatItsLoadNeeds) {
  load_ = 25;
  ASSERT_EQ(Create("web",
                   {"swarm.autoscale.min=1", "swarm.autoscale.max=5", "swarm.autoscale.query=load",
                    "swarm.autoscale.target=10"},
                   {"--args", "sleep,3600"})
                .code,
            0);
  EXPECT_TRUE(Eventually([this] { return manager_.TasksIn("RUNNING") == 3; })) << manager_.log();
  manager_.Kill();
  load_ = 100;
  ASSERT_TRUE(Start()) << manager_.log();
  EXPECT_TRUE(Eventually([this] { return manager_.TasksIn("RUNNING") == 5; })) << manager_.log();
}

// Takes up to a minute, the shortest time between two runs.
TEST_F(AutomationTest, AJobRunsAgainAtItsTime) {
  ASSERT_EQ(Create("job", {"swarm.schedule=* * * * *", "swarm.schedule.on-deploy=true"},
                   {"--mode", "replicated-job", "--args", "sleep,0"})
                .code,
            0);
  ASSERT_TRUE(Eventually([this] { return manager_.TasksIn("COMPLETE") == 1; })) << manager_.log();
  manager_.process().Signal(SIGTERM);
  manager_.process().Wait();
  ASSERT_TRUE(Start()) << manager_.log();
  EXPECT_TRUE(Eventually(
      [this] { return manager_.log().find("scheduled run begins") != std::string::npos; }, 80s))
      << manager_.log();
  EXPECT_TRUE(Eventually([this] { return manager_.TasksIn("COMPLETE") >= 1; }));
}

}  // namespace
}  // namespace swarm::test
