#include "base/log_faults.h"

#include <gmock/gmock.h>

namespace swarm {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

class LogFaultsTest : public testing::Test {
 protected:
  static LogFaults::Time At(int second) { return LogFaults::Time(std::chrono::seconds(second)); }
  void LogAt(std::initializer_list<int> seconds, const std::string& message = "no space") {
    for (const int second : seconds) faults_.Count({"raft", message}, At(second));
  }
  std::vector<std::string> ListAt(int second) {
    std::vector<std::string> out;
    for (const LoggedFault& fault : faults_.List(At(second)))
      out.push_back(fault.module + ": " + fault.text);
    return out;
  }

  LogFaults faults_;
};

TEST_F(LogFaultsTest, ABurstAndRareLinesAreNoFault) {
  LogAt({0, 0, 1, 2, 3, 29});
  EXPECT_THAT(ListAt(35), IsEmpty());
  LogAt({100, 140, 180, 220});
  EXPECT_THAT(ListAt(220), IsEmpty());
}

TEST_F(LogFaultsTest, ALineThatRepeatsIsAFaultUntilItStops) {
  LogAt({0, 10, 20, 30});
  EXPECT_THAT(ListAt(60), ElementsAre("raft: no space"));
  EXPECT_THAT(ListAt(61), IsEmpty());
}

TEST_F(LogFaultsTest, AFaultLastsThroughTheGrowingPausesOfARetry) {
  LogAt({0, 1, 3, 7, 15, 31, 63, 127});
  EXPECT_THAT(ListAt(255), ElementsAre("raft: no space"));
  EXPECT_THAT(ListAt(300), IsEmpty());
}

TEST_F(LogFaultsTest, DifferentMessagesDoNotAddUp) {
  LogAt({0, 20}, "one");
  LogAt({25, 40}, "two");
  EXPECT_THAT(ListAt(40), IsEmpty());
}

TEST_F(LogFaultsTest, ARaisedFaultCountsWhileItIsHeldAndEachModuleShowsItsOldest) {
  RaisedFault first = faults_.Raise({"ca", "first"}, At(0));
  const RaisedFault second = faults_.Raise({"ca", "second"}, At(1));
  const RaisedFault other = faults_.Raise({"images", "other"}, At(2));
  EXPECT_THAT(ListAt(19), IsEmpty());
  EXPECT_THAT(ListAt(1000), ElementsAre("ca: first", "images: other"));
  first.reset();
  EXPECT_THAT(ListAt(1000), ElementsAre("ca: second", "images: other"));
}

}  // namespace
}  // namespace swarm
