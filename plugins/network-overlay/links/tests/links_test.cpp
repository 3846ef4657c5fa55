// With the real kernel, in namespaces that vanish with the test.
#include "links/links.h"

#include <arpa/inet.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/resource.h>
#include <sys/select.h>
#include <sys/socket.h>
#include <unistd.h>

#include "links/connections.h"
#include "links/nft.h"
#include "links/security.h"

namespace swarm::links {
namespace {

Prefix P(const char* text) { return *ParsePrefix(text); }

class LinksTest : public testing::Test {
 protected:
  void SetUp() override {
    if (geteuid() != 0) GTEST_SKIP() << "network namespaces need root";
    auto first = NetworkNamespace::Make();
    auto second = NetworkNamespace::Make();
    if (!first.ok()) GTEST_SKIP() << first.status().message();
    here_.emplace(std::move(*first));
    there_.emplace(std::move(*second));
    links_.emplace(std::move(*Links::Of(*here_)));
    others_.emplace(std::move(*Links::Of(*there_)));
  }

  std::optional<NetworkNamespace> here_;
  std::optional<NetworkNamespace> there_;
  std::optional<Links> links_;
  std::optional<Links> others_;
};

TEST_F(LinksTest, AThreadReturnsFromANamespace) {
  const auto before = NetworkNamespace::Current();
  ASSERT_TRUE(before.ok());
  const Status status = here_->Inside([&] {
    EXPECT_TRUE(NetworkNamespace::Current()->Is(*here_));
    return Status(Code::kAborted, "as told");
  });
  EXPECT_EQ(status.message(), "as told");
  EXPECT_TRUE(NetworkNamespace::Current()->Is(*before));
  EXPECT_FALSE(here_->Is(*there_));
}

TEST_F(LinksTest, RejectsPathsThatAreNotNetworkNamespaces) {
  EXPECT_EQ(NetworkNamespace::At("/dev/null").status().message(),
            "/dev/null is not a network namespace");
  EXPECT_EQ(NetworkNamespace::At("/proc/self/ns/uts").status().code(), Code::kInvalidArgument);
  EXPECT_EQ(NetworkNamespace::At("/nowhere").status().code(), Code::kNotFound);
}

TEST_F(LinksTest, SettingsBelongToTheNamespace) {
  const std::string before = ReadSetting("net/ipv4/ip_forward");
  const Status status = here_->Inside([&] {
    SWARM_RETURN_IF_ERROR(WriteSetting("net/ipv4/ip_forward", "1"));
    EXPECT_EQ(ReadSetting("net/ipv4/ip_forward"), "1");
    return WriteSetting("net/ipv4/no_such_setting", "1");
  });
  EXPECT_EQ(status.code(), Code::kNotFound) << status;
  EXPECT_EQ(ReadSetting("net/ipv4/ip_forward"), before);
}

TEST_F(LinksTest, ConnectsTwoNamespaces) {
  ASSERT_EQ(links_->AddBridge({.name = "bridge", .mac = "02:42:0a:00:01:01", .up = true}),
            Status::Ok());
  const int bridge = links_->Find("bridge")->index;
  ASSERT_EQ(
      links_->AddPair({.name = "port", .mtu = 1450, .bridge = bridge},
                      {.name = "eth0", .mac = "02:42:0a:00:01:07", .mtu = 1450, .space = &*there_}),
      Status::Ok());
  const int port = links_->Find("port")->index;
  ASSERT_EQ(links_->Change(port, {.up = true, .alias = "task 1", .isolated = true}), Status::Ok());
  const auto end = others_->Find("eth0");
  ASSERT_TRUE(end.ok()) << end.status();
  EXPECT_EQ(end->peer, port);
  EXPECT_EQ(end->mac, "02:42:0a:00:01:07");
  EXPECT_EQ(end->mtu, 1450);
  const auto found = links_->Find("port");
  EXPECT_EQ(found->peer, end->index);
  EXPECT_EQ(found->alias, "task 1");
  EXPECT_EQ(found->bridge, bridge);
  EXPECT_TRUE(found->up);

  ASSERT_EQ(links_->Remove("port"), Status::Ok());
  EXPECT_EQ(links_->Remove("port"), Status::Ok());
  EXPECT_EQ(others_->Find("eth0").status().code(), Code::kNotFound);
}

TEST_F(LinksTest, RejectsInvalidAndDuplicateLinks) {
  EXPECT_EQ(links_->AddBridge({.name = "sixteen-letters-"}).code(), Code::kInvalidArgument);
  EXPECT_EQ(links_->AddBridge({.name = "b", .mac = "02:42"}).code(), Code::kInvalidArgument);
  ASSERT_EQ(links_->AddBridge({.name = "b"}), Status::Ok());
  const Status again = links_->AddBridge({.name = "b"});
  EXPECT_EQ(again.code(), Code::kAlreadyExists);
  EXPECT_EQ(again.message(), "cannot make the bridge interface b: File exists");
}

TEST_F(LinksTest, KeepsAddressesAndRoutes) {
  ASSERT_EQ(links_->AddBridge({.name = "b", .up = true}), Status::Ok());
  const int link = links_->Find("b")->index;
  ASSERT_EQ(links_->AddAddress(link, P("10.0.1.1/24")), Status::Ok());
  EXPECT_EQ(links_->AddAddress(link, P("10.0.1.1/24")), Status::Ok());
  EXPECT_EQ(links_->AddAddress(link, P("10.0.2.1/24")), Status::Ok());
  EXPECT_THAT(*links_->Addresses(link), testing::ElementsAre(P("10.0.1.1/24"), P("10.0.2.1/24")));
  EXPECT_EQ(links_->AddRoute({P("10.0.3.0/24"), P("10.0.1.9").address, link}), Status::Ok());
  EXPECT_EQ(links_->AddRoute({P("10.0.3.0/24"), 0, link}).code(), Code::kAlreadyExists);
  EXPECT_EQ(links_->SetRoute({P("10.0.3.0/24"), 0, link}), Status::Ok());
  EXPECT_EQ(links_->SetRoute({P("0.0.0.0/0"), P("10.0.1.9").address, link}), Status::Ok());
  EXPECT_EQ(links_->RemoveAddress(link, P("10.0.2.1/24")), Status::Ok());
  EXPECT_EQ(links_->RemoveAddress(link, P("10.0.2.1/24")), Status::Ok());
  EXPECT_THAT(*links_->Addresses(), testing::ElementsAre(P("10.0.1.1/24")));
}

TEST_F(LinksTest, MarkedPacketsUseTheirOwnRoutingTable) {
  ASSERT_EQ(links_->AddBridge({.name = "b", .up = true}), Status::Ok());
  ASSERT_EQ(links_->AddAddress(links_->Find("b")->index, P("10.0.1.1/24")), Status::Ok());
  const MarkRule first{0x0a000107, 0x0a000107};
  const MarkRule second{7, 1};
  ASSERT_EQ(links_->SetRoute({P("0.0.0.0/0"), P("10.0.1.7").address, 0, first.table}),
            Status::Ok());
  for (const MarkRule& rule : {first, second, first}) {
    ASSERT_EQ(links_->AddMarkRule(rule), Status::Ok());
  }
  EXPECT_THAT(*links_->MarkRules(), testing::UnorderedElementsAre(first, second));
  EXPECT_EQ(links_->RemoveMarkRule(second), Status::Ok());
  EXPECT_EQ(links_->RemoveMarkRule(second), Status::Ok());
  EXPECT_THAT(*links_->MarkRules(), testing::ElementsAre(first));

  // Only the marked socket has a way out.
  const auto reaches = [&](std::uint32_t mark) {
    return here_->Inside([&] {
      const base::Fd sender(socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
      setsockopt(sender.get(), SOL_SOCKET, SO_MARK, &mark, sizeof mark);
      sockaddr_in address{};
      address.sin_family = AF_INET;
      address.sin_port = htons(9);
      address.sin_addr.s_addr = inet_addr("192.0.2.1");
      const int done =
          connect(sender.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address);
      return done == 0 ? Status::Ok() : Status(Code::kNotFound, "no way");
    });
  };
  EXPECT_EQ(reaches(first.mark), Status::Ok());
  EXPECT_EQ(reaches(0).code(), Code::kNotFound);
}

TEST_F(LinksTest, SetsAndRemovesATunnelsNeighboursAndForwardings) {
  ASSERT_EQ(others_->AddBridge({.name = "b", .up = true}), Status::Ok());
  const Tunnel tunnel{4097, 4789, P("192.0.2.1").address};
  const int bridge = others_->Find("b")->index;
  ASSERT_EQ(
      links_->AddTunnel({.name = "vx", .bridge = bridge, .up = true, .space = &*there_}, tunnel),
      Status::Ok());
  const auto link = others_->Find("vx");
  ASSERT_TRUE(link.ok()) << link.status();
  EXPECT_EQ(link->tunnel, tunnel);
  EXPECT_EQ(link->bridge, bridge);
  EXPECT_EQ(links_->AddTunnel({.name = "other"}, tunnel).code(), Code::kAlreadyExists);

  const Neighbour peer{P("10.0.1.7").address, "02:42:0a:00:01:07"};
  ASSERT_EQ(others_->SetNeighbour(link->index, peer), Status::Ok());
  EXPECT_EQ(others_->SetNeighbour(link->index, peer), Status::Ok());
  EXPECT_EQ(others_->FindNeighbour(link->index, peer.address)->mac, peer.mac);
  ASSERT_EQ(others_->Neighbours(link->index)->size(), 1U);
  EXPECT_TRUE(others_->Neighbours(bridge)->empty());

  ASSERT_EQ(others_->SetForwarding(link->index, {peer.mac, P("192.0.2.2").address}), Status::Ok());
  ASSERT_EQ(others_->SetForwarding(link->index, {peer.mac, P("192.0.2.3").address}), Status::Ok());
  const auto entries = others_->Forwardings(link->index);
  ASSERT_EQ(entries->size(), 1U);
  EXPECT_EQ(entries->front().node, P("192.0.2.3").address);
  EXPECT_EQ(entries->front().mac, peer.mac);
  ASSERT_EQ(others_->RemoveForwarding(link->index, {peer.mac, P("192.0.2.2").address}),
            Status::Ok());
  EXPECT_EQ(others_->FindForwarding(link->index, peer.mac)->node, P("192.0.2.3").address);
  EXPECT_EQ(others_->RemoveForwarding(link->index, {peer.mac, P("192.0.2.3").address}),
            Status::Ok());
  EXPECT_TRUE(others_->Forwardings(link->index)->empty());
  EXPECT_EQ(others_->FindForwarding(link->index, peer.mac).status().code(), Code::kNotFound);
  EXPECT_EQ(others_->ForgetLearnt(link->index, peer.mac), Status::Ok());
  EXPECT_EQ(others_->RemoveNeighbour(link->index, peer.address), Status::Ok());
  EXPECT_EQ(others_->RemoveNeighbour(link->index, peer.address), Status::Ok());
  EXPECT_EQ(others_->FindNeighbour(link->index, peer.address).status().code(), Code::kNotFound);
}

TEST_F(LinksTest, ListsAndRemovesOnlyThePoliciesOfItsGroup) {
  ASSERT_EQ(here_->Inside([] {
    const auto own = Security::Open(7);
    const auto others = Security::Open(8);
    SecurityPolicy policy{P("192.0.2.1").address, P("192.0.2.2").address, 4789, 0xd0c4e3, 0x1234};
    EXPECT_EQ(own->Set(policy), 0);
    policy.index = 0x1235;
    EXPECT_EQ(own->Set(policy), 0);
    SecurityPolicy other = policy;
    other.to = P("192.0.2.3").address;
    EXPECT_EQ(others->Set(other), 0);
    std::vector<SecurityPolicy> found;
    EXPECT_EQ(own->List(found), 0);
    EXPECT_THAT(found, testing::ElementsAre(policy));
    own->RemoveAll();
    found.clear();
    EXPECT_EQ(own->List(found), 0);
    EXPECT_THAT(found, testing::IsEmpty());
    EXPECT_EQ(others->List(found), 0);
    EXPECT_THAT(found, testing::ElementsAre(other));
    return Status::Ok();
  }),
            Status::Ok());
}

TEST_F(LinksTest, EncryptsIfTheKernelCan) {
  ASSERT_EQ(here_->Inside([] {
    const auto security = Security::Open(7);
    const SecurityState state{P("192.0.2.1").address, P("192.0.2.2").address, 0x1234,
                              std::string(20, 'k')};
    const int error = security->Add(state);
    if (error == EPROTONOSUPPORT || error == ENOSYS) return Status::Ok();  // no ESP, no AES-GCM
    EXPECT_EQ(error, 0);
    std::vector<SecurityState> found;
    EXPECT_EQ(security->List(found), 0);
    EXPECT_EQ(found.size(), 1U);
    security->RemoveAll();
    found.clear();
    EXPECT_EQ(security->List(found), 0);
    EXPECT_TRUE(found.empty());
    return Status::Ok();
  }),
            Status::Ok());
}

TEST_F(LinksTest, ScriptsApplyWholeOrNotAtAll) {
  ASSERT_EQ(here_->Inside([] {
    EXPECT_TRUE(RunNft("table ip a {\n}\n").ok);
    const NftResult refused = RunNft("table ip b {\n}\nadd rule ip b nowhere accept\n");
    EXPECT_FALSE(refused.ok);
    EXPECT_THAT(refused.output, testing::HasSubstr("No such file or directory"));
    EXPECT_THAT(RunNft("list tables").output, testing::StartsWith("table ip a"));
    EXPECT_THAT(RunNft("list tables").output, testing::Not(testing::HasSubstr("table ip b")));
    return Status::Ok();
  }),
            Status::Ok());
}

TEST_F(LinksTest, ScriptsRunInAProcessWithManyDescriptors) {
  rlimit limit{};
  ASSERT_EQ(getrlimit(RLIMIT_NOFILE, &limit), 0);
  limit.rlim_cur = limit.rlim_max;
  if (setrlimit(RLIMIT_NOFILE, &limit) != 0 || limit.rlim_cur < rlim_t{2} * FD_SETSIZE) {
    GTEST_SKIP() << "this process may not have so many descriptors";
  }
  std::vector<base::Fd> many;
  while (many.size() < FD_SETSIZE) ASSERT_TRUE(many.emplace_back(dup(here_->fd())));
  ASSERT_EQ(here_->Inside([] {
    EXPECT_TRUE(RunNft("table ip a {\n}\n").ok);
    EXPECT_THAT(RunNft("list tables").output, testing::StartsWith("table ip a"));
    return Status::Ok();
  }),
            Status::Ok());
  // The library has closed none of the caller's descriptors.
  for (base::Fd& one : many) ASSERT_EQ(close(one.Release()), 0);
}

TEST_F(LinksTest, RemovesManyInterfacesAndNoOthers) {
  for (const char* name : {"a", "b", "c"}) {
    ASSERT_EQ(links_->AddPair({.name = name}, {.name = name, .space = &*there_}), Status::Ok());
  }
  EXPECT_EQ(links_->RemoveAll({}), Status::Ok());
  EXPECT_EQ(links_->RemoveAll({"a", "missing", "c"}), Status::Ok());
  for (const Links* side : {&*links_, &*others_}) {
    EXPECT_FALSE(side->Find("a").ok());
    EXPECT_TRUE(side->Find("b").ok());
    EXPECT_FALSE(side->Find("c").ok());
  }
}

// A new connection could replace a closed connection between listing and removing.
TEST_F(LinksTest, ForgetsOpenTcpConnectionsButNotClosedOnes) {
  ASSERT_EQ(links_->Change(links_->Find("lo")->index, {.up = true}), Status::Ok());
  ASSERT_EQ(here_->Inside([] {
    EXPECT_TRUE(RunNft("table ip t {\n chain c { type filter hook output priority 0; "
                       "ct state new accept; }\n}\n")
                    .ok);
    const sockaddr_in address{AF_INET, htons(80), {inet_addr("127.0.0.7")}, {}};
    const auto* to = reinterpret_cast<const sockaddr*>(&address);
    const auto open = [] { return base::Fd(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)); };
    const base::Fd listener = open();
    EXPECT_EQ(bind(listener.get(), to, sizeof address), 0);
    EXPECT_EQ(listen(listener.get(), 2), 0);
    base::Fd closed = open();
    EXPECT_EQ(connect(closed.get(), to, sizeof address), 0);
    close(accept(listener.get(), nullptr, nullptr));
    char byte = 0;
    EXPECT_EQ(recv(closed.get(), &byte, 1, 0), 0);
    closed.Reset();
    const base::Fd established = open();
    EXPECT_EQ(connect(established.get(), to, sizeof address), 0);
    EXPECT_EQ(*ForgetConnections({"127.0.0.7"}), 1);
    return Status::Ok();
  }),
            Status::Ok());
}

TEST_F(LinksTest, ForgetsTheConnectionsOfAnAddress) {
  ASSERT_EQ(links_->Change(links_->Find("lo")->index, {.up = true}), Status::Ok());
  ASSERT_EQ(here_->Inside([] {
    // The kernel remembers connections once a rule asks for them.
    EXPECT_TRUE(RunNft("table ip t {\n chain c { type filter hook output priority 0; "
                       "ct state new accept; }\n}\n")
                    .ok);
    const base::Fd sender(socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
    for (const char* to : {"127.0.0.7", "127.0.0.8"}) {
      sockaddr_in address{};
      address.sin_family = AF_INET;
      address.sin_port = htons(9);
      address.sin_addr.s_addr = inet_addr(to);
      EXPECT_EQ(sendto(sender.get(), "x", 1, 0, reinterpret_cast<const sockaddr*>(&address),
                       sizeof address),
                1);
    }
    EXPECT_EQ(*ForgetConnections({"127.0.0.7"}), 1);
    EXPECT_EQ(*ForgetConnections({"127.0.0.7"}), 0);
    EXPECT_EQ(*ForgetConnections({"127.0.0.8"}), 1);
    EXPECT_EQ(ForgetConnections({"web"}).status().code(), Code::kInvalidArgument);
    return Status::Ok();
  }),
            Status::Ok());
}

}  // namespace
}  // namespace swarm::links
