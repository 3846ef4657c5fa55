#include "failed_logins.h"

#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <vector>

#include "swarm/simulation.h"
#include "swarmd/v1/audit.pb.h"

namespace swarm::webview {
namespace {

struct KeptRecords final : audit::Recorder {
  void Record(swarmd::v1::AuditRecord record) noexcept override {
    lines.push_back(record.from() + " " + record.message());
  }
  void RecordChange(audit::AutomaticChange /*change*/) noexcept override {}

  std::vector<std::string> lines;
};

TEST(FailedLoginsTest, AFloodMakesTenRecordsAndOneSummaryPerMinute) {
  Simulation simulation(1);
  const auto loop = simulation.AddMachine("manager").runtime().NewLoop("test", LoopKind::kShared);
  KeptRecords kept;
  FailedLogins logins(&kept, *loop);
  for (int i = 1; i <= 1000; ++i) logins.Add("host:" + std::to_string(i), "wrong\nhint: retry");
  ASSERT_EQ(kept.lines.size(), 10U);
  EXPECT_EQ(kept.lines[9], "host:10 wrong");

  simulation.RunFor(std::chrono::seconds(61));
  ASSERT_EQ(kept.lines.size(), 11U);
  EXPECT_EQ(
      kept.lines[10],
      "host:1000 further failed logins within a minute: 990; the last came from this address");
  logins.Add("other:1", "expired");
  logins.Flush();
  ASSERT_EQ(kept.lines.size(), 12U);
  EXPECT_EQ(kept.lines[11], "other:1 expired");
}

}  // namespace
}  // namespace swarm::webview
