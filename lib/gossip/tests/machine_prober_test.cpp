// Which suspects have a silent machine. The first three members are watched, as managers are.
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
  // What the member has been told within a minute.
  std::string ToldTo(int number) {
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
  EXPECT_EQ(ToldTo(3), "");
}

TEST_P(SilentMachineTest, EveryMemberHearsOfAManagersMachine) {
  Start();
  CutOff(1);
  EXPECT_EQ(ToldTo(0), Address(1) + ";" + Address(1) + " confirmed;");
  EXPECT_EQ(ToldTo(5), Address(1) + ";");
}

TEST_P(SilentMachineTest, AMachineWhoseProgramHasEndedIsNotSilent) {
  Start();
  cluster_[1].Stop();
  EXPECT_EQ(ToldTo(0) + ToldTo(5), "");
  EXPECT_FALSE(cluster_[0].alive[cluster_[1].name]);
}

TEST_P(SilentMachineTest, NorIsOneThatOthersStillReach) {
  Start();
  cluster_.network().Cut([a = Address(0), b = Address(4)](const auto& from, const auto& to) {
    return (from == a && to == b) || (from == b && to == a);
  });
  cluster_[4].Stop();
  EXPECT_EQ(ToldTo(0), "");
}

TEST_P(SilentMachineTest, AManagerThatIsCutOffConfirmsNothing) {
  Start();
  CutOff(0);
  EXPECT_EQ(ToldTo(0).find("confirmed"), std::string::npos);
}

TEST_P(SilentMachineTest, SilenceMeansNothingWhereConnectionsDidNotGetThroughBefore) {
  Start();
  cluster_.network().Cut([a = Address(0), b = Address(4)](const auto& from, const auto& to) {
    return from == a && to == b;
  });
  cluster_.sim().RunFor(2min);
  CutOff(4);
  EXPECT_EQ(ToldTo(0), "");
}

TEST_P(SilentMachineTest, AShortOutageIsNotConfirmedAndALaterOneIs) {
  Start();
  CutOff(4);
  cluster_.sim().RunFor(3s);
  cluster_.network().Cut(nullptr);
  EXPECT_EQ(ToldTo(0), "");
  CutOff(4);
  EXPECT_EQ(ToldTo(0), Address(4) + " confirmed;");
}

INSTANTIATE_TEST_SUITE_P(Seeds, SilentMachineTest, testing::Range(1, 6));

}  // namespace
}  // namespace swarm::gossip
