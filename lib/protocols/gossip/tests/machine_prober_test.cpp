// Tests when a gossip member that is suspected of being dead is reported as an unreachable machine.
// The first three members play the managers: every member gets their addresses through Meet.
#include <gtest/gtest.h>

#include <chrono>
#include <string>

#include "simulated_cluster.h"

namespace swarm::gossip {
namespace {

using namespace std::chrono_literals;

class SilentMachineTest : public testing::TestWithParam<int> {
 protected:
  void Start() {
    cluster_.StartAll();
    cluster_[0]->ConfirmSilence(true);
    cluster_.sim().RunFor(20s);
  }
  void CutOff(int number) {
    cluster_.network().Cut([lost = cluster_[number].address](const auto& from, const auto& to) {
      return from == lost || to == lost;
    });
  }
  // Runs for a minute, and returns the unreachable machines reported to the member.
  std::string ReportsAfterAMinute(int number) {
    cluster_.sim().RunFor(1min);
    return cluster_[number].silent_machines;
  }
  std::string Address(int number) { return cluster_[number].address; }

  SimulatedCluster cluster_{static_cast<std::uint64_t>(GetParam()), 6};
};

TEST_P(SilentMachineTest, AManagerConfirmsAMachineThatIsOff) {
  Start();
  CutOff(4);
  cluster_.sim().RunFor(4s);
  EXPECT_EQ(cluster_[0].silent_machines, "");
  cluster_.sim().RunFor(7s);
  EXPECT_EQ(cluster_[0].silent_machines, Address(4) + " confirmed;");
  EXPECT_EQ(ReportsAfterAMinute(3), "");
}

TEST_P(SilentMachineTest, EveryMemberReportsAnUnreachableManager) {
  Start();
  CutOff(1);
  EXPECT_EQ(ReportsAfterAMinute(0), Address(1) + ";" + Address(1) + " confirmed;");
  EXPECT_EQ(ReportsAfterAMinute(5), Address(1) + ";");
}

TEST_P(SilentMachineTest, AMachineWhoseDaemonHasExitedIsNotReported) {
  Start();
  cluster_[1].Stop();
  EXPECT_EQ(ReportsAfterAMinute(0) + ReportsAfterAMinute(5), "");
  EXPECT_FALSE(cluster_[0].alive[cluster_[1].name]);
}

TEST_P(SilentMachineTest, ADeadMembersRecordsStayUntilItsMachineIsUnreachableOrGivenUp) {
  Start();
  const auto take_part = [this](int number) {
    cluster_[number]->KeepWhileMachinesAnswer({});
    cluster_[number].Attach("net");
  };
  const auto later_has_record = [this](int number) {
    cluster_.sim().RunFor(1min);
    return cluster_[number]->RecordsOf("net").size() == 1;
  };
  for (int number = 0; number < cluster_.size(); ++number) take_part(number);
  cluster_[4].Put("net", "table", "key", "value");
  cluster_.sim().RunFor(5s);
  cluster_[4].Stop();
  EXPECT_TRUE(later_has_record(3));
  cluster_[3].Stop();
  cluster_.Start(3);
  take_part(3);
  EXPECT_TRUE(later_has_record(3)) << "a restarted member gets the record from the others";
  cluster_[3]->KeepWhileMachinesAnswer({Address(4)});
  EXPECT_FALSE(later_has_record(3));
  CutOff(4);
  EXPECT_FALSE(later_has_record(5));
}

TEST_P(SilentMachineTest, AMachineThatOthersStillReachIsNotReported) {
  Start();
  cluster_.network().Cut([a = Address(0), b = Address(4)](const auto& from, const auto& to) {
    return (from == a && to == b) || (from == b && to == a);
  });
  cluster_[4].Stop();
  EXPECT_EQ(ReportsAfterAMinute(0), "");
}

TEST_P(SilentMachineTest, AManagerThatIsCutOffConfirmsNothing) {
  Start();
  CutOff(0);
  EXPECT_EQ(ReportsAfterAMinute(0).find("confirmed"), std::string::npos);
}

TEST_P(SilentMachineTest, AMachineThatWasAlreadyFirewalledIsNotReported) {
  Start();
  cluster_.network().Cut([a = Address(0), b = Address(4)](const auto& from, const auto& to) {
    return from == a && to == b;
  });
  cluster_.sim().RunFor(2min);
  CutOff(4);
  EXPECT_EQ(ReportsAfterAMinute(0), "");
}

TEST_P(SilentMachineTest, AShortOutageIsNotConfirmedAndALaterOneIs) {
  Start();
  CutOff(4);
  cluster_.sim().RunFor(3s);
  cluster_.network().Cut(nullptr);
  EXPECT_EQ(ReportsAfterAMinute(0), "");
  CutOff(4);
  EXPECT_EQ(ReportsAfterAMinute(0), Address(4) + " confirmed;");
}

INSTANTIATE_TEST_SUITE_P(Seeds, SilentMachineTest, testing::Range(1, 6));

}  // namespace
}  // namespace swarm::gossip
