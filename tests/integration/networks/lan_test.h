// Three machines on a LAN. Nodes take the first two, in the order in which they are added, and the
// third is a client. `probe_` is a script that tests run as a server or as a client.
#pragma once

#include <gtest/gtest.h>

#include <string>

#include "support/test_cluster.h"

namespace swarm::test {

class LanTest : public ::testing::Test {
 protected:
  static constexpr int kClient = 2;

  void SetUp() override {
    if (const auto reason = TestCluster::NoHosts()) GTEST_SKIP() << *reason;
    cluster_.MakeLan(kClient + 1);
  }

  TestNode& Node(int index) { return cluster_.node(index); }
  std::string Ip(int host) { return cluster_.lan().Ip(host); }
  Words On(int host) { return cluster_.lan().On(host); }
  Words InTask(int node) { return InItsTask(Node(node)); }

  const std::string probe_ = SourceDirectory() + "/tests/support/network-probe";
  const TemporaryFolder folder_;
  TestCluster cluster_{{.host = Host::kLan}};
};

}  // namespace swarm::test
