#include "record_copies.h"

#include <gtest/gtest.h>

#include <random>

#include "swarm/simulation.h"
#include "swarm/times.h"

namespace swarm::audit {
namespace {

// Tests the copying of audit records while managers come and go, restart, set their clocks back,
// and get answers late.
TEST(RecordCopiesTest, TheLastManagerHasEachRecordOfItsPredecessorsOnce) {
  constexpr std::uint64_t kRoom = 1 << 20;
  for (unsigned seed = 0; seed < 5; ++seed) {
    std::mt19937 random(seed);
    Simulation simulation(seed);
    Runtime& runtime = simulation.AddMachine("all").runtime();
    const auto start = [&runtime](int number) {
      const std::string id = "m" + std::to_string(number);
      return std::make_unique<RecordCopies>(runtime.files(), runtime.clock(),
                                            RecordCopies::Options{"/" + id, "cluster", id, kRoom});
    };
    std::multiset<std::string> written;
    auto newer = start(0);
    for (int number = 1; number < 4; ++number) {
      const auto older = std::exchange(newer, start(number));
      FileSeries own(runtime.files(), "/m" + std::to_string(number - 1), "changes", kRoom);
      std::vector<api::CopyRecordsRequest> asked;
      for (int step = 0; step < 30; ++step) {
        api::AuditRecord record;
        record.set_name(*written.insert(std::to_string(written.size())));
        SetTimestamp(runtime.clock().Now() - std::chrono::seconds(random() % 100),
                     record.mutable_time());
        std::string lines = random() % 8 == 0 ? "{\"time\":\"torn\n" : "";
        AppendLine(record, &lines);
        std::string_view rest = lines;
        ASSERT_TRUE(own.Append(&rest).ok());
        if (random() % 5 == 0) newer = start(number);
        asked.push_back(newer->Request());
        const auto& late = asked[random() % asked.size()];
        ASSERT_TRUE(newer->Add(late, *older->Answer(late)).ok());
      }
      for (int i = 0; i < number; ++i)
        ASSERT_TRUE(newer->Add(newer->Request(), *older->Answer(newer->Request())).ok());
      EXPECT_EQ(older->Answer(newer->Request())->lines(), "");
    }
    api::ListRecordsRequest all;
    all.set_limit(1000);
    const auto found = newer->Search(all, {});
    std::multiset<std::string> copied;
    for (const auto& [node, records] : *found) {
      for (const api::AuditRecord& record : records) copied.insert(record.name());
    }
    EXPECT_EQ(copied, written) << "seed " << seed;
  }
}

}  // namespace
}  // namespace swarm::audit
