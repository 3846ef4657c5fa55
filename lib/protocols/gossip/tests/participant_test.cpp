// Tests gossip members in virtual time: each member must learn exactly what the others have
// written.
#include "gossip/participant.h"

#include <gtest/gtest.h>

#include <chrono>
#include <set>

#include "simulated_cluster.h"

namespace swarm::gossip {
namespace {

using namespace std::chrono_literals;

const std::string kNet = "net1";
const std::string kPeers = "overlay_peer_table";
const std::string kEndpoints = "endpoint_table";

// Starts all members, attaches them to one network, and gives each a record.
void Populate(SimulatedCluster& cluster) {
  cluster.StartAll();
  for (int i = 0; i < cluster.size(); ++i) {
    cluster[i].Attach(kNet);
    cluster[i].Put(kNet, kPeers, "e" + std::to_string(i), "value" + std::to_string(i));
  }
}

std::string Why(const SimulatedCluster& cluster) {
  std::string why = "all agree";
  (void)cluster.AllAgree(&why);
  return why;
}

TEST(ParticipantTest, MembersFindEachOtherAndTheirRecords) {
  SimulatedCluster cluster(1, 5);
  Populate(cluster);
  EXPECT_TRUE(cluster.UntilAllAgree(5s)) << Why(cluster);
  const auto records = cluster[1]->RecordsOf(kNet);
  EXPECT_EQ(records.size(), 4U);
  EXPECT_EQ(cluster[1]->MembersOf(kNet).size(), 4U);
  EXPECT_EQ(cluster[1]->members().size(), 4U);

  cluster[2].Remove(kNet, kPeers, "e2");
  cluster[3].Put(kNet, kPeers, "e3", "changed");
  EXPECT_TRUE(cluster.UntilAllAgree(3s)) << Why(cluster);
  cluster[4].Detach(kNet);
  EXPECT_TRUE(cluster.UntilAllAgree(3s)) << Why(cluster);
  EXPECT_EQ(cluster[1]->MembersOf(kNet).size(), 3U);
  EXPECT_TRUE(cluster[4]->RecordsOf(kNet).empty());
}

TEST(ParticipantTest, ALateMemberGetsAllRecordsAtOnce) {
  SimulatedCluster cluster(2, 6);
  Populate(cluster);
  ASSERT_TRUE(cluster.UntilAllAgree(5s)) << Why(cluster);
  SimulatedMember& late = cluster.Add("late", "10.1.9.9");
  cluster.Start(late);
  late.Attach(kNet);
  late.Put(kNet, kEndpoints, "late", "x");
  EXPECT_TRUE(cluster.UntilAllAgree(2s)) << Why(cluster);
}

TEST(ParticipantTest, KeyRotationKillsNoMember) {
  SimulatedCluster cluster(3, 50);
  Populate(cluster);
  ASSERT_TRUE(cluster.UntilAllAgree(10s)) << Why(cluster);
  const std::string a(16, 'a');
  const std::string b(16, 'b');
  // Managers replace the keys one by one, and members hear of it one after the other.
  cluster.SetKeys({b, a, std::string(16, 'd')});
  cluster.sim().RunFor(60s);
  for (int i = 0; i < cluster.size(); ++i) {
    cluster[i]->SetKeys({std::string(16, 'd'), b, std::string(16, 'e')});
    cluster.sim().RunFor(1s);
  }
  cluster.sim().RunFor(120s);
  for (int i = 0; i < cluster.size(); ++i) EXPECT_EQ(cluster[i].deaths, 0) << i;
  EXPECT_TRUE(cluster.AllAgree()) << Why(cluster);
}

TEST(ParticipantTest, ARestartGoesUnnoticed) {
  SimulatedCluster cluster(4, 5);
  Populate(cluster);
  cluster[2].Put(kNet, kPeers, "old", "of a task that ends meanwhile");
  ASSERT_TRUE(cluster.UntilAllAgree(5s)) << Why(cluster);
  cluster.sim().RunFor(60s);
  const int before = cluster[0].records_gone;
  cluster[2].Stop();
  cluster.sim().RunFor(3s);
  cluster.Start(2);
  cluster.sim().RunFor(20s);
  for (int i = 0; i < cluster.size(); ++i) EXPECT_EQ(cluster[i].deaths, 0) << i;
  EXPECT_EQ(cluster[0].records_gone, before);
  EXPECT_TRUE(cluster.AllAgree()) << Why(cluster);
  // The member's new writes take effect, although its Lamport clock has restarted.
  cluster[2].Put(kNet, kPeers, "e2", "new");
  cluster[2].Remove(kNet, kPeers, "old");
  EXPECT_TRUE(cluster.UntilAllAgree(3s)) << Why(cluster);
}

TEST(ParticipantTest, RecordsNotRewrittenAfterARestartAreDeleted) {
  SimulatedCluster cluster(5, 4);
  Populate(cluster);
  cluster[2].Put(kNet, kPeers, "forgotten", "x");
  cluster[2].Attach("net2");
  cluster[3].Attach("net2");
  ASSERT_TRUE(cluster.UntilAllAgree(5s)) << Why(cluster);
  cluster[2].Remove(kNet, kPeers, "forgotten");
  cluster[2].Detach("net2");
  // Stop the member before any other member can hear of the change.
  cluster[2].Stop();
  cluster.Start(2);
  cluster.sim().RunFor(5s);
  EXPECT_EQ(cluster[0]->RecordsOf(kNet).size(), 4U);
  EXPECT_TRUE(cluster.UntilAllAgree(60s)) << Why(cluster);
  EXPECT_TRUE(cluster[3]->MembersOf("net2").empty());
}

TEST(ParticipantTest, EndRestoreAtOnceDeletesRecordsThatWereNotRewritten) {
  // Call EndRestore once before and once after the member has received its old state from the
  // others.
  for (const Duration restore : {0s, 3s}) {
    SimulatedCluster cluster(5, 4);
    Populate(cluster);
    cluster[2].Put(kNet, kPeers, "forgotten", "x");
    for (const int i : {2, 3}) cluster[i].Attach("net2");
    ASSERT_TRUE(cluster.UntilAllAgree(5s)) << Why(cluster);
    cluster[2].Remove(kNet, kPeers, "forgotten");
    cluster[2].Detach("net2");
    cluster[2].Stop();
    cluster.Start(2);
    cluster.sim().RunFor(restore);
    cluster[2]->EndRestore();
    cluster.sim().RunFor(3s);
    EXPECT_TRUE(cluster.AllAgree()) << Why(cluster);
    EXPECT_TRUE(cluster[3]->MembersOf("net2").empty());
    EXPECT_EQ(cluster[0].records_gone, 1);
  }
}

TEST(ParticipantTest, ManyRecordsAtOnceDoNotWaitForPackets) {
  SimulatedCluster cluster(6, 10);
  Populate(cluster);
  ASSERT_TRUE(cluster.UntilAllAgree(5s)) << Why(cluster);
  for (int i = 0; i < 1000; ++i) cluster[1].Put(kNet, kEndpoints, std::to_string(i), "task");
  EXPECT_TRUE(cluster.UntilAllAgree(1s)) << Why(cluster);
  for (int i = 0; i < 1000; ++i) cluster[1].Remove(kNet, kEndpoints, std::to_string(i));
  EXPECT_TRUE(cluster.UntilAllAgree(1s)) << Why(cluster);
}

TEST(ParticipantTest, ASpreadEndsWhenAllHaveConfirmedIt) {
  SimulatedCluster cluster(7, 3);
  Populate(cluster);
  ASSERT_TRUE(cluster.UntilAllAgree(5s)) << Why(cluster);
  cluster[2].unconfirmed.emplace();
  cluster[0].Put(kNet, kPeers, "e0", "withdrawn");
  bool done = false;
  cluster[0]->Spread(kNet, 10s, [&done] { done = true; });
  cluster.sim().RunFor(5s);
  EXPECT_TRUE(cluster.AllAgree()) << Why(cluster);
  EXPECT_FALSE(done);
  ASSERT_EQ(cluster[2].unconfirmed->size(), 1U);
  cluster[2]->ConfirmSpread(cluster[2].unconfirmed->front());
  cluster.sim().RunFor(100ms);
  EXPECT_TRUE(done);
}

TEST(ParticipantTest, ADeadMembersRecordsExpireAndReturnWithIt) {
  SimulatedCluster cluster(6, 4);
  Populate(cluster);
  ASSERT_TRUE(cluster.UntilAllAgree(5s)) << Why(cluster);
  cluster[3].Stop();
  ASSERT_TRUE(cluster.sim().RunUntil([&] { return !cluster[0].alive["m3"]; }, 40s));
  EXPECT_EQ(cluster[0]->RecordsOf(kNet).size(), 3U);
  EXPECT_TRUE(cluster.UntilAllAgree(60s)) << Why(cluster);
  EXPECT_EQ(cluster[0]->RecordsOf(kNet).size(), 2U);
  cluster.sim().RunFor(5min);
  cluster.Start(3);
  EXPECT_TRUE(cluster.UntilAllAgree(30s)) << Why(cluster);
}

TEST(ParticipantTest, AMemberThatLeavesIsForgottenAtOnce) {
  SimulatedCluster cluster(7, 4);
  Populate(cluster);
  ASSERT_TRUE(cluster.UntilAllAgree(5s)) << Why(cluster);
  cluster[1].Leave();
  ASSERT_TRUE(cluster.sim().RunUntil([&] { return cluster[1].has_left(); }, 4s));
  EXPECT_TRUE(cluster.UntilAllAgree(1s)) << Why(cluster);
  const auto streams = cluster.network().SentBy(cluster[0].address).streams;
  cluster[1].Stop();
  cluster.sim().RunFor(60s);
  // No member searches for the departed member: the only streams are the regular comparisons.
  EXPECT_LT(cluster.network().SentBy(cluster[0].address).streams - streams, 10U);
  EXPECT_EQ(cluster[0]->members().size(), 2U);
}

TEST(ParticipantTest, ANewNameAtAnAddressReplacesTheOldOne) {
  SimulatedCluster cluster(8, 4);
  Populate(cluster);
  ASSERT_TRUE(cluster.UntilAllAgree(5s)) << Why(cluster);
  cluster[3].Stop();
  SimulatedMember& other = cluster.Add("other", cluster[3].address);
  cluster.Start(other);
  other.Attach(kNet);
  EXPECT_TRUE(cluster.UntilAllAgree(5s)) << Why(cluster);
}

TEST(ParticipantTest, SpreadEndsOnDeliveryToAllOrOnTimeout) {
  SimulatedCluster cluster(9, 20);
  Populate(cluster);
  ASSERT_TRUE(cluster.UntilAllAgree(10s)) << Why(cluster);
  bool spread = false;
  cluster[7].Put(kNet, kEndpoints, "e", "x");
  cluster[7]->Spread(kNet, 2s, [&] { spread = true; });
  ASSERT_TRUE(cluster.sim().RunUntil([&] { return spread; }, 100ms));
  cluster.sim().Settle();
  EXPECT_TRUE(cluster.AllAgree()) << Why(cluster);
  // One member is unreachable, and no other member has noticed yet.
  cluster.network().Cut([&](const std::string& from, const std::string& to) {
    return from == cluster[3].address || to == cluster[3].address;
  });
  spread = false;
  cluster[7].Put(kNet, kEndpoints, "f", "x");
  cluster[7]->Spread(kNet, 2s, [&] { spread = true; });
  EXPECT_FALSE(cluster.sim().RunUntil([&] { return spread; }, 1900ms));
  EXPECT_TRUE(cluster.sim().RunUntil([&] { return spread; }, 200ms));
}

TEST(ParticipantTest, ARecordThatFitsNoPacketArrivesAsWell) {
  SimulatedCluster cluster(10, 5);
  Populate(cluster);
  ASSERT_TRUE(cluster.UntilAllAgree(5s)) << Why(cluster);
  cluster[0].Put(kNet, kEndpoints, "large", std::string(5000, 'x'));
  EXPECT_TRUE(cluster.UntilAllAgree(1s)) << Why(cluster);
}

// Packets get lost all the time, a part of the members is cut off for a while, others restart, and
// all write, attach and detach meanwhile.
TEST(ParticipantTest, AllTablesAreEqualSoonAfterTheLastChange) {
  for (std::uint64_t seed = 1; seed <= 6; ++seed) {
    SimulatedCluster cluster(seed, 12);
    cluster.network().SetLoss(0.1);
    Populate(cluster);
    Random& random = cluster.sim().random();
    const std::vector<std::string> networks = {kNet, "net2", "net3"};
    for (int round = 0; round < 8; ++round) {
      const std::uint64_t split = random.Below(12);
      std::set<std::string> side;
      for (std::uint64_t i = 0; i < split; ++i) side.insert(cluster[static_cast<int>(i)].address);
      cluster.network().Cut([side](const std::string& from, const std::string& to) {
        return side.contains(from) != side.contains(to);
      });
      for (int change = 0; change < 40; ++change) {
        SimulatedMember& member = cluster[static_cast<int>(random.Below(12))];
        const std::string& id = networks[random.Below(3)];
        const std::string key = "k" + std::to_string(random.Below(10));
        const std::uint64_t what = random.Below(12);
        if (!member.running()) {
          cluster.Start(member);
        } else if (what == 0) {
          member.Stop();
        } else if (what == 1) {
          member.Detach(id);
        } else if (!member.own().contains(id)) {
          member.Attach(id);
        } else if (what < 8) {
          member.Put(id, kEndpoints, key, std::to_string(random.Below(5)));
        } else {
          member.Remove(id, kEndpoints, key);
        }
        cluster.sim().RunFor(random.Between(0s, 2s));
      }
      for (int i = 0; i < cluster.size(); ++i) {
        if (!cluster[i].running()) cluster.Start(i);
      }
      cluster.network().Cut(nullptr);
      ASSERT_TRUE(cluster.UntilAllAgree(30s))
          << "seed " << seed << ", round " << round << ": " << Why(cluster);
    }
  }
}

TEST(ParticipantTest, OptionsAreChecked) {
  Simulation simulation(1);
  SimulatedNetwork network(simulation);
  Machine& machine = simulation.AddMachine("m");
  const auto loop = machine.runtime().NewLoop("gossip", LoopKind::kShared);
  SimulatedMember events(network, machine, "m", "10.0.0.1");
  const auto make = [&](ParticipantOptions options) {
    return Participant::Make({*loop, machine.runtime().clock(), machine.runtime().NewRandom(),
                              network.NewTransport(*loop, {"10.0.0.1"}), Logger()},
                             std::move(options), events);
  };
  ParticipantOptions good;
  good.name = "m";
  good.address = "10.0.0.1";
  const auto first = make(good);
  EXPECT_TRUE(first.ok());
  EXPECT_EQ(make(good).status().code(), Code::kUnavailable) << "the port is taken";
  ParticipantOptions bad = good;
  bad.name = "a/b";
  EXPECT_EQ(make(bad).status().code(), Code::kInvalidArgument);
  bad = good;
  bad.address = "host";
  EXPECT_EQ(make(bad).status().code(), Code::kInvalidArgument);
  bad = good;
  bad.meta = std::string(501, 'x');
  EXPECT_EQ(make(bad).status().code(), Code::kInvalidArgument);
}

}  // namespace
}  // namespace swarm::gossip
