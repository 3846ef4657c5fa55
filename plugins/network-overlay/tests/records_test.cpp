#include "records.h"

#include <gtest/gtest.h>

#include "addresses.h"

namespace swarm::network_overlay {
namespace {

std::string FromHex(std::string_view hex) {
  std::string out;
  for (std::size_t i = 0; i + 1 < hex.size(); i += 2) {
    out += static_cast<char>(std::stoi(std::string(hex.substr(i, 2)), nullptr, 16));
  }
  return out;
}

// Both records are encoded as Docker Engines write them.
constexpr std::string_view kPeer =
    "0a0b31302e302e312e372f3234121130323a34323a30613a30303a30313a30371a093139322e302e322e31";
constexpr std::string_view kEndpoint =
    "0a087765622e312e743112037765621a027331220831302e302e302e352a0831302e302e302e37320518502090"
    "3f3a0177420c3031323334353637383961624801";

Endpoint Web() {
  Endpoint web;
  web.name = "web.1.t1";
  web.service = "web";
  web.service_id = "s1";
  web.virtual_ip = "10.0.0.5";
  web.address = "10.0.0.7";
  web.ports = {{"", Protocol::kTcp, 80, 8080}};
  web.aliases = {"w"};
  web.task_names = {"0123456789ab"};
  web.ready = false;
  return web;
}

TEST(RecordsTest, PeersAreEncodedAsByDockerEngines) {
  const RemotePeer peer{"10.0.1.7/24", "02:42:0a:00:01:07", "192.0.2.1"};
  EXPECT_EQ(EncodePeer(peer), FromHex(kPeer));
  const auto read = DecodePeer(FromHex(kPeer));
  ASSERT_TRUE(read.ok()) << read.status();
  EXPECT_EQ(*read, peer);
  EXPECT_EQ(MacOf(peer.address), peer.mac);
}

TEST(RecordsTest, EndpointsAreEncodedAsByDockerEngines) {
  EXPECT_EQ(EncodeEndpoint(Web()), FromHex(kEndpoint));
  const auto read = DecodeEndpoint({"n1", kEndpointTable, "e1", FromHex(kEndpoint), "m1"});
  ASSERT_TRUE(read.ok()) << read.status();
  Endpoint wanted = Web();
  wanted.id = "e1";
  wanted.network = "n1";
  wanted.member = "m1";
  EXPECT_EQ(*read, wanted);
}

TEST(RecordsTest, InvalidAddressesInRecordsAreRejected) {
  const RemotePeer good{"10.0.1.7/24", "02:42:0a:00:01:07", "192.0.2.1"};
  for (auto [address, mac, node] : {std::tuple{"10.0.1.7", good.mac.c_str(), "192.0.2.1"},
                                    std::tuple{"10.0.1.777/24", good.mac.c_str(), "192.0.2.1"},
                                    std::tuple{"10.0.1.7/24", "02:42:0a", "192.0.2.1"},
                                    std::tuple{"10.0.1.7/24", good.mac.c_str(), "127.0.0.1"},
                                    std::tuple{"10.0.1.7/24", good.mac.c_str(), "0.0.0.0"},
                                    std::tuple{"10.0.1.7/24", good.mac.c_str(), "224.0.0.1"}}) {
    EXPECT_FALSE(DecodePeer(EncodePeer({address, mac, node})).ok()) << address << mac << node;
  }
  EXPECT_FALSE(DecodePeer("\xff\xff").ok());
  Endpoint nowhere = Web();
  nowhere.address = "<nil>";
  EXPECT_FALSE(DecodeEndpoint({"n", kEndpointTable, "e", EncodeEndpoint(nowhere), "m"}).ok());
  Endpoint plain = Web();
  plain.virtual_ip = "<nil>";
  EXPECT_EQ(DecodeEndpoint({"n", kEndpointTable, "e", EncodeEndpoint(plain), "m"})->virtual_ip, "");
}

TEST(RecordsTest, ATaskMayHaveAllPortsThatAServiceMayPublish) {
  Endpoint task = Web();
  task.ports.assign(15'000, {"", Protocol::kUdp, 80, 8080});
  const auto read = DecodeEndpoint({"n", kEndpointTable, "e", EncodeEndpoint(task), "m"});
  ASSERT_TRUE(read.ok());
  EXPECT_EQ(read->ports.size(), task.ports.size());
  task.ports.push_back(task.ports.back());
  EXPECT_FALSE(DecodeEndpoint({"n", kEndpointTable, "e", EncodeEndpoint(task), "m"}).ok());
}

TEST(RecordsTest, SubnetsContainTheirAddresses) {
  EXPECT_TRUE(Contains("10.0.1.0/24", "10.0.1.255/24"));
  EXPECT_FALSE(Contains("10.0.1.0/24", "10.0.2.1"));
  EXPECT_TRUE(Contains("0.0.0.0/0", "10.0.2.1"));
  EXPECT_FALSE(Contains("10.0.1.0/33", "10.0.1.1"));
  EXPECT_FALSE(Contains("10.0.1.0", "10.0.1.0"));
}

TEST(RecordsTest, InternalPortsAreInAFieldThatEnginesIgnore) {
  Endpoint web = Web();
  web.ports.push_back({"", Protocol::kTcp, 81, 30001, true});
  const std::string record = EncodeEndpoint(web);
  EXPECT_EQ(record, FromHex(kEndpoint) + FromHex("d23e06185120b1ea01"));
  const auto read = DecodeEndpoint({"n1", kEndpointTable, "e1", record, "m1"});
  ASSERT_TRUE(read.ok()) << read.status();
  EXPECT_EQ(read->ports, web.ports);
}

}  // namespace
}  // namespace swarm::network_overlay
