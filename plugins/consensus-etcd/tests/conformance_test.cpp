// The consensus conformance suite, on a real etcd of three members.
#include <gtest/gtest.h>

#include "group_rig.h"

namespace swarm::conformance {
namespace {

std::unique_ptr<Instance> MakeOnEtcd(Runtime& runtime, const ConsensusSetup& setup) {
  static etcd::Bridge bridge(etcd::SharedEtcd(), setup.node.node_id, nullptr);
  bridge.Poll();  // forgets the watches of earlier instances
  etcd::Options options = etcd::OptionsForTest("/" + setup.node.cluster_id + "/");
  options.snapshot_interval = setup.snapshot_interval;
  if (setup.small_files) options.piece_bytes = 8 << 10;
  return std::make_unique<etcd::EtcdConsensus>(
      etcd::Host{runtime, bridge, bridge, NoMetrics(), Logger(),
                 [](const Status& why) { ADD_FAILURE() << why; }},
      std::move(options), setup.node);
}

std::unique_ptr<ConsensusGroup> MakeGroupOnEtcd(std::size_t members) {
  auto rig = std::make_unique<etcd::GroupRig>();
  rig->Form(members);
  return rig;
}

}  // namespace

INSTANTIATE_TEST_SUITE_P(Etcd, ConsensusSuite,
                         testing::Values(ConsensusFactory{"etcd", MakeOnEtcd}));
INSTANTIATE_TEST_SUITE_P(Etcd, ConsensusDurabilitySuite,
                         testing::Values(ConsensusFactory{"etcd", MakeOnEtcd}));
INSTANTIATE_TEST_SUITE_P(Etcd, ConsensusGroupSuite,
                         testing::Values(ConsensusGroupFactory{"etcd", MakeGroupOnEtcd}));

}  // namespace swarm::conformance

// Skips two cases that break the manager's own disk, because that disk does not hold this log.
// group_test.cpp tests a full quota and lost answers instead.
int main(int argc, char** argv) {
  testing::InitGoogleTest(&argc, argv);
  const std::string filter = GTEST_FLAG_GET(filter);
  GTEST_FLAG_SET(filter, filter + (filter.find('-') == std::string::npos ? "-" : ":") +
                             "*.AFullDiskRefuses*:*.AFailedSyncEnds*");
  return RUN_ALL_TESTS();
}
