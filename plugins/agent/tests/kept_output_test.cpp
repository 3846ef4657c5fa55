#include "kept_output.h"

#include <gtest/gtest.h>

#include <random>

#include "output_scan.h"
#include "swarm/simulation.h"

namespace swarm::agent {
namespace {

class KeptOutputTest : public testing::Test {
 protected:
  void Add(const std::string& service, int end, bool short_lived,
           const std::string& records = task_output::LogRecordOf({1, false, "x\n"})) {
    KeptOutput task;
    task.set_task_id(service + std::to_string(end));
    task.set_service_name(service);
    task.set_stack("shop");
    task.set_ended_at(end);
    task.set_short_lived(short_lived);
    ASSERT_TRUE(kept.Write(task, records).ok());
  }

  std::string AfterRestart() {
    RetainedLogs loaded(files, "/output");
    loaded.Load();
    std::string out;
    for (const auto& [id, task] : loaded.all()) out += id + " ";
    return out;
  }

  std::string Scan(pb::SubscriptionMessage wanted, const std::string& stacks) {
    task_output::KeptOutputAccess allowed;
    allowed.add_stacks(stacks);
    if (!stacks.empty()) task_output::Attach(allowed, &wanted);
    OutputScan scan(files, kept, LogRequest::From(wanted.options()), {});
    scan.AddKept(wanted, "node");
    std::string out;
    while (!scan.ended()) {
      const auto batch = scan.Next();
      for (const auto& line : batch.messages()) out += line.data();
    }
    return out;
  }

  Simulation simulation{1};
  FileSystem& files = simulation.AddMachine("node").runtime().files();
  RetainedLogs kept{files, "/output"};
};

TEST_F(KeptOutputTest, ACrashLoopEvictsOnlyItsOwnLogsAndKeepsItsFirstTask) {
  Add("db", 1, true);
  Add("web", 2, false);
  for (int end = 10; end < 100; ++end) {
    Add("web", end, true);
    kept.Trim({}, 1 << 20);
  }
  EXPECT_EQ(AfterRestart(), "db1 web10 web2 web98 web99 ");
  kept.Trim(WallTime(Duration(10)), 1 << 20);
  EXPECT_EQ(AfterRestart(), "web10 web98 web99 ");
  kept.Trim({}, 0);
  EXPECT_EQ(AfterRestart(), "");
}

TEST_F(KeptOutputTest, AScanFindsWhatTheFilterAcceptsLineByLine) {
  std::mt19937 random(1);
  std::vector<LogLine> lines;
  std::string records;
  for (int time = 1; time <= 6000; ++time) {
    std::string text(random() % 12, ' ');
    for (char& c : text) c = "abF0 \xff\0"[random() % 7];
    records +=
        task_output::LogRecordOf(lines.emplace_back(LogLine{time, time % 2 == 0, text + "\n"}));
    if (time == 3000) records += std::string(200'000, '\0') + "\n";
  }
  Add("web", 6000, false, records);
  for (const char* pattern : {"", "aba", "^ab", "ab$", "^$", "0|^a", "F ", "(?i)^f", "[^a]b",
                              "\\bb", "x*", "stdout|aaa", "\\s0"}) {
    task_output::LogQuery query;
    query.add_service_names("web");
    query.set_pattern(pattern);
    query.set_until(static_cast<std::int64_t>(3500 + random() % 3000));
    pb::SubscriptionMessage wanted;
    wanted.mutable_options()->mutable_since()->set_nanos(static_cast<int>(random() % 3000));
    task_output::Attach(query, wanted.mutable_options());
    const LogRequest request = LogRequest::From(wanted.options());
    std::string expected;
    for (const LogLine& line : lines) {
      if (line.unix_nanos >= request.since && request.Wants(line)) expected += line.data;
    }
    EXPECT_FALSE(expected.empty()) << pattern;
    EXPECT_TRUE(Scan(wanted, "sh*") == expected) << pattern;
    EXPECT_EQ(Scan(wanted, "blog") + Scan(wanted, ""), "");
  }
}

}  // namespace
}  // namespace swarm::agent
