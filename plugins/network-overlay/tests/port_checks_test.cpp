#include "port_checks.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <poll.h>

#include <functional>

#include "links/links.h"
#include "links/network_namespace.h"
#include "raw_packets.h"
#include "swarm/simulation.h"
#include "syn_probe.h"

namespace swarm::network_overlay {
namespace {

class FakeSyn final : public SynProbe {
 public:
  explicit FakeSyn(bool accepted) : accepted_(accepted) {}
  bool Accepted() override { return accepted_; }

 private:
  const bool accepted_;
};

class PortChecksTest : public testing::Test {
 protected:
  PortChecksTest() { checks_.Set({{"10.0.0.1", ""}, {"10.0.0.3", ""}}, {80, 443}); }
  void Pass(int seconds) {
    for (int i = 0; i < 2 * seconds; ++i) {
      checks_.Tick();
      simulation_.RunFor(std::chrono::milliseconds(500));
    }
  }
  std::unique_ptr<SynProbe> Send(bool from_switch, const std::string& address, int port) {
    const std::string target =
        (from_switch ? "forward " : "") + address + ":" + std::to_string(port);
    probed_targets_.insert(target);
    ++sent_;
    return std::make_unique<FakeSyn>(!closed_.contains(target));
  }

  Simulation simulation_{7};
  std::set<std::string> closed_;
  std::set<std::string> probed_targets_;
  int sent_ = 0;
  PortChecks checks_{simulation_.AddMachine("node").runtime().clock(),
                     {"10.0.0.2", "switch"},
                     [this](bool from_switch, const std::string& address, std::uint16_t port) {
                       return Send(from_switch, address, port);
                     }};
};

TEST_F(PortChecksTest, NamesClosedPortsUntilTheyAreOpened) {
  closed_ = {"10.0.0.3:80", "10.0.0.3:443"};
  Pass(10);
  EXPECT_FALSE(checks_.Complete());
  EXPECT_THAT(checks_.DeadPorts(), testing::IsEmpty());
  Pass(15);
  EXPECT_TRUE(checks_.Complete());
  EXPECT_THAT(checks_.DeadPorts(), testing::ElementsAre("10.0.0.3 ports/80,443"));
  EXPECT_FALSE(checks_.ForwardingFails());
  closed_.clear();
  Pass(10);
  EXPECT_THAT(checks_.DeadPorts(), testing::IsEmpty());
}

TEST_F(PortChecksTest, APortWithoutAListenerIsNoFaultAndCountsAsUntested) {
  closed_ = {"10.0.0.3:80", "switch:80", "10.0.0.3:443", "switch:443"};
  Pass(120);
  EXPECT_THAT(checks_.DeadPorts(), testing::IsEmpty());
  EXPECT_TRUE(checks_.Complete());
  EXPECT_FALSE(checks_.tried_ports());
  EXPECT_TRUE(checks_.tried_forwarding());
}

TEST_F(PortChecksTest, ForwardingFailsIfOnlyTheHostGetsThrough) {
  closed_ = {"forward 10.0.0.1:7946", "10.0.0.1:7946"};
  Pass(120);
  EXPECT_FALSE(checks_.ForwardingFails());
  closed_.insert("forward 10.0.0.3:7946");
  Pass(60);
  EXPECT_TRUE(checks_.ForwardingFails());
  closed_.clear();
  Pass(10);
  EXPECT_FALSE(checks_.ForwardingFails());
}

TEST_F(PortChecksTest, TriesFewPortsUpToTheNextSwarmdAtABoundedRate) {
  std::set<std::uint16_t> ports;
  for (std::uint16_t port = 1; port <= 5000; ++port) ports.insert(port);
  checks_.Set({{"10.0.0.0", ""}, {"10.0.0.1", ""}, {"10.0.0.3", "", false}}, ports);
  Pass(100);
  EXPECT_LE(sent_, 100 * 4);
  for (const char* target : {"10.0.0.3:1", "10.0.0.3:16", "10.0.0.0:16"})
    EXPECT_TRUE(probed_targets_.contains(target)) << target;
  for (const char* target : {"10.0.0.3:17", "10.0.0.1:1"})
    EXPECT_FALSE(probed_targets_.contains(target)) << target;
}

void ExpectUnseenProbeAt(const std::string& text) {
  SocketAddress address(*base::IpAddress::Parse(text), 0);
  const base::Fd listener(socket(address.address().family(), SOCK_STREAM | SOCK_CLOEXEC, 0));
  ASSERT_EQ(bind(listener.get(), address.get(), address.size()), 0);
  ASSERT_TRUE(address.ReadFrom(listener.get()));
  const auto refused = SendSyn(text, address.port());
  ASSERT_EQ(listen(listener.get(), 1), 0);
  const auto accepted = SendSyn(text, address.port(), "lo");
  ASSERT_TRUE(refused && accepted);
  // Loopback answers before the call returns.
  EXPECT_FALSE(refused->Accepted());
  EXPECT_TRUE(accepted->Accepted());
  pollfd connection{listener.get(), POLLIN, 0};
  EXPECT_EQ(poll(&connection, 1, 0), 0);
}

TEST(SynProbeTest, FindsAListenerWhichSeesNoConnection) {
  const auto space = links::NetworkNamespace::Make();
  if (!space.ok()) GTEST_SKIP() << "needs root";
  const Status status = space->Inside([&] {
    SWARM_ASSIGN_OR_RETURN(links::Links all, links::Links::Of(*space));
    SWARM_RETURN_IF_ERROR(all.Change(1, {.up = true}));
    ExpectUnseenProbeAt("127.0.0.1");
    if (links::ReadSetting("net/ipv6/conf/lo/disable_ipv6") == "0") ExpectUnseenProbeAt("::1");
    EXPECT_EQ(SendSyn("no address", 80), nullptr);
    return Status::Ok();
  });
  EXPECT_TRUE(status.ok()) << status;
}

}  // namespace
}  // namespace swarm::network_overlay
