// Tests how tasks are found: by their service's DNS name, and at published ports. Announce adds a
// task to its service's addresses, and Withdraw removes it.
#include <algorithm>
#include <sstream>

#include "conformance/network_suite.h"

namespace swarm::conformance {
namespace {

using Space = NetworkNamespace;

std::string FirstServer(const std::string& resolv_conf) {
  std::istringstream words(resolv_conf);
  for (std::string word; words >> word;) {
    if (word == "nameserver" && words >> word) return word;
  }
  return "";
}

}  // namespace

TEST_P(NetworkSuite, ExistingConnectionsOutliveAWithdrawal) {
  const Space a, b;
  const pb::Task task = TaskOn({1});
  const auto at_a = Connected(task, a);
  (void)Connected(TaskOn({1}), b);
  networks().Announce(task.id());
  const Socket listener = a.Listen(7001);
  const Socket client = b.Dial(at_a[0], 7001, std::chrono::seconds(10));
  Socket server;
  ASSERT_TRUE(Talk(client, listener, &server));
  Withdraw(task.id());
  EXPECT_TRUE(PassWord(client, server));
  Withdraw(task.id());
  EXPECT_TRUE(PassWord(client, server));
}

TEST_P(NetworkSuite, AServiceHasTheAddressesOfItsAnnouncedTasks) {
  if (!GetParam().traits.names) GTEST_SKIP() << GetParam().name << " has no DNS names";
  const Space a, b;
  const pb::Task task = TaskOn({1});
  const auto at_a = Connected(task, a);
  const auto connected = Connect(TaskOn({1}), b.path());
  ASSERT_TRUE(connected.ok()) << connected.status();
  const std::string server = FirstServer(connected->resolv_conf);
  ASSERT_NE(server, "") << connected->resolv_conf;
  const auto finds = [&](const std::vector<std::string>& addresses) {
    return Eventually([&] { return b.LookUp(server, "web") == addresses; });
  };
  EXPECT_TRUE(finds({}));
  networks().Announce(task.id());
  EXPECT_TRUE(finds(at_a));
  Withdraw(task.id());
  EXPECT_TRUE(finds({}));
}

// After a restart of the node, the agent announces a running task before the executor connects it.
TEST_P(NetworkSuite, AnAnnouncementMayComeBeforeTheConnection) {
  const Space a, b;
  const pb::Task task = TaskOn({1});
  networks().Announce(task.id());
  const auto at_a = Connected(task, a);
  const auto connected = Connect(TaskOn({1}), b.path());
  ASSERT_TRUE(connected.ok()) << connected.status();
  EXPECT_TRUE(Reaches(b, a, at_a[0]));
  if (!GetParam().traits.names) return;
  const std::string server = FirstServer(connected->resolv_conf);
  EXPECT_TRUE(Eventually([&] { return b.LookUp(server, "web") == at_a; }));
}

TEST_P(NetworkSuite, PortsOfTheMachineLeadToTheTask) {
  if (!GetParam().traits.published_ports) {
    GTEST_SKIP() << GetParam().name << " publishes no ports";
  }
  const Space space;
  pb::Task task = TaskOn({1});
  for (const unsigned published : {8080U, 0U}) {
    auto* port = task.mutable_endpoint()->add_ports();
    port->set_publish_mode(pb::PortConfig::HOST);
    port->set_protocol(pb::PortConfig::TCP);
    port->set_target_port(80);
    port->set_published_port(published);
  }
  const auto connected = Connect(task, space.path());
  ASSERT_TRUE(connected.ok()) << connected.status();
  networks().Announce(task.id());
  ASSERT_EQ(connected->ports.ports_size(), 2);
  EXPECT_EQ(connected->ports.ports(0).published_port(), 8080U);
  EXPECT_NE(connected->ports.ports(1).published_port(), 0U) << "port 0 asks for a free port";
  const Socket listener = space.Listen(80);
  const auto dial = [&](unsigned port, NetworkNamespace::Patience patience) {
    return machine().outside().Dial(OwnMachine::kAddress, static_cast<int>(port), patience);
  };
  for (const auto& port : connected->ports.ports()) {
    EXPECT_TRUE(Talk(dial(port.published_port(), std::chrono::seconds(10)), listener))
        << port.published_port();
  }
  const Socket client = dial(8080, std::chrono::seconds(10));
  Socket server;
  ASSERT_TRUE(Talk(client, listener, &server));
  Restart();
  const auto again = Connect(task, space.path());
  ASSERT_TRUE(again.ok()) << again.status();
  EXPECT_EQ(again->ports.DebugString(), connected->ports.DebugString());
  EXPECT_TRUE(PassWord(client, server)) << "the connection broke";
  Disconnect(task.id());
  EXPECT_FALSE(dial(8080, std::chrono::milliseconds(300)));
}

}  // namespace swarm::conformance
