// Anybody with the cluster's key can send any message. A member must neither crash nor fill its
// memory, and must still work with the others.
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <span>

#include "content.h"
#include "gossip/frame.h"
#include "messages.h"
#include "simulated_cluster.h"

namespace swarm::gossip {
namespace {

using namespace std::chrono_literals;

const std::string kNetwork = "net";
const std::string kKey(16, 'a');

class FuzzTest : public testing::Test {
 protected:
  FuzzTest() : cluster_(7, 3) {
    cluster_.StartAll();
    for (int i = 0; i < cluster_.size(); ++i) {
      cluster_[i].Attach(kNetwork);
      cluster_[i].Put(kNetwork, "table", "k" + std::to_string(i), "v");
    }
    loop_ = cluster_.sim().AddMachine("stranger").runtime().NewLoop("stranger", LoopKind::kShared);
    transport_ = cluster_.network().NewTransport(*loop_, {"10.9.9.9"});
    const auto nothing = [](const Endpoint&, const std::string&) {};
    EXPECT_TRUE(transport_
                    ->Open({nothing, [](const Endpoint&, const std::string&,
                                        const Function<void(std::string)>&) {}})
                    .ok());
  }
  ~FuzzTest() override { loop_->Stop(); }

  std::uint64_t Pick(std::uint64_t limit) { return cluster_.sim().random().Below(limit); }

  // A good message of each kind, as others would send it.
  static std::vector<std::string> Messages() {
    Member member;
    member.name = "x1";
    member.address = std::string("\x0a\x09\x09\x09", 4);
    member.port = 7946;
    member.incarnation = 3;
    member.versions = std::string("\x01\x05\x02\0\0\0", 6);
    wire::TableEvent record;
    record.set_type(wire::BEGIN);
    record.set_l_time(70);
    record.set_node_name("x1");
    record.set_network_id(kNetwork);
    record.set_table_name("table");
    record.set_key("key");
    record.set_value("value");
    wire::NetworkEvent joined;
    joined.set_type(wire::BEGIN);
    joined.set_l_time(60);
    joined.set_node_name("x1");
    joined.set_network_id(kNetwork);
    wire::NodeEvent leaving;
    leaving.set_type(wire::CHANGE);
    leaving.set_l_time(80);
    leaving.set_node_name("x1");
    wire::Compound compound;
    compound.add_messages()->set_payload(Wrap(wire::NETWORK_EVENT, joined));
    compound.add_messages()->set_payload(Wrap(wire::TABLE_EVENT, record));
    wire::BulkSync sync;
    sync.set_l_time(90);
    sync.set_unsolicited(true);
    sync.set_node_name("x1");
    sync.add_networks(kNetwork);
    sync.add_digests(17);
    sync.set_payload(Wrap(wire::COMPOUND, compound));
    PushPull state;
    state.join = true;
    state.members = {member};
    state.node_name = "x1";
    state.time = 50;
    const Endpoint source{"10.9.9.9"};
    const std::string ping = Encode(Ping{5, "m1", source, "x1"});
    return {ping,
            Encode(IndirectPing{6, {"10.1.0.2"}, "m1", true, source, "x1"}),
            EncodeAnswer(MessageType::kAck, 7),
            Encode(MessageType::kSuspect, Accusation{1, "x1", "m1"}),
            Encode(MessageType::kDead, Accusation{1, "x1", "m2"}),
            EncodeAlive(member),
            Join({ping, EncodeAlive(member), ping}),
            Encode(state),
            EncodePacket(Wrap(wire::COMPOUND, compound)),
            EncodePacket(Wrap(wire::NODE_EVENT, leaving)),
            EncodeStream(Wrap(wire::COMPOUND, compound)),
            EncodeStream(Wrap(wire::BULK_SYNC, sync))};
  }

  std::string Mutate(std::string bytes) {
    for (std::uint64_t i = Pick(4); i > 0 && !bytes.empty(); --i) {
      const std::size_t at = Pick(bytes.size());
      switch (Pick(5)) {
        case 0:
          bytes[at] = static_cast<char>(bytes[at] ^ (1 << Pick(8)));
          break;
        case 1:
          bytes[at] = static_cast<char>(Pick(256));
          break;
        case 2:
          bytes.resize(at);
          break;
        case 3:
          bytes.erase(at, 1 + Pick(8));
          break;
        default:
          bytes.insert(at, bytes.substr(Pick(bytes.size()), 1 + Pick(64)));
      }
    }
    return bytes;
  }

  void Say(const std::string& message, bool over_a_stream, int member = 0) {
    Nonce nonce{};
    nonce[0] = static_cast<unsigned char>(Pick(256));
    const Endpoint to{cluster_[member].address};
    if (over_a_stream) {
      transport_->Ask(to, Seal(message, kKey, nonce).value(), Pick(2) == 0, 1s, [](const auto&) {});
    } else {
      transport_->Send(to, SealPacket(message, kKey, nonce).value());
    }
  }

  SimulatedCluster cluster_;
  std::unique_ptr<Loop> loop_;
  std::unique_ptr<Transport> transport_;
};

TEST_F(FuzzTest, DamagedMessagesDoNoHarm) {
  const auto messages = Messages();
  for (int i = 0; i < 4'000; ++i) {
    Say(Mutate(messages[Pick(messages.size())]), Pick(2) == 0, static_cast<int>(Pick(3)));
    if (i % 20 == 0) cluster_.sim().RunFor(5ms);
  }
  cluster_.sim().RunFor(40s);
  for (int i = 0; i < 3; ++i) {
    for (int k = 0; k < 3; ++k) {
      if (i == k) continue;
      EXPECT_TRUE(cluster_[i].alive["m" + std::to_string(k)]) << i << " of " << k;
    }
  }
  cluster_[0].Put(kNetwork, "table", "after", "all");
  EXPECT_TRUE(cluster_.sim().RunUntil(
      [&] { return cluster_[1].Knows({kNetwork, "table", "after", "all", "m0"}); }, 10s));
}

TEST_F(FuzzTest, MembersAndRecordBytesAreLimited) {
  Member member;
  member.address = std::string("\x0a\x09\x09\x09", 4);
  member.incarnation = 1;
  member.versions = std::string("\x01\x05\x02\0\0\0", 6);
  PushPull state;
  for (int i = 0; i < 20'500; ++i) {
    member.name = "x" + std::to_string(i);
    member.port = static_cast<std::uint32_t>(1 + i);
    state.members.push_back(member);
  }
  Say(Encode(state), true);
  cluster_.sim().RunFor(1s);
  EXPECT_EQ(cluster_[0]->members().size(), 20'000U);

  wire::NetworkEvent joined;
  joined.set_type(wire::BEGIN);
  joined.set_l_time(1);
  joined.set_node_name("x1");
  joined.set_network_id(kNetwork);
  wire::TableEvent record;
  record.set_type(wire::BEGIN);
  record.set_l_time(5);
  record.set_node_name("x1");
  record.set_network_id(kNetwork);
  record.set_table_name("table");
  record.set_value(std::string(60'000, 'x'));
  for (int part = 0; part < 6; ++part) {
    wire::Compound compound;
    compound.add_messages()->set_payload(Wrap(wire::NETWORK_EVENT, joined));
    for (int i = 0; i < 200; ++i) {
      record.set_key(std::to_string(part * 1000 + i));
      compound.add_messages()->set_payload(Wrap(wire::TABLE_EVENT, record));
    }
    Say(EncodeStream(Wrap(wire::COMPOUND, compound)), true);
    cluster_.sim().RunFor(10ms);
  }
  std::size_t bytes = 0;
  for (const Record& known : cluster_[0]->RecordsOf(kNetwork)) bytes += known.value.size();
  EXPECT_LE(bytes, 64U << 20);
  EXPECT_GE(bytes, 60U << 20);
}

}  // namespace
}  // namespace swarm::gossip
