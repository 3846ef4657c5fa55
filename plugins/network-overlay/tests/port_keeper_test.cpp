#include "port_keeper.h"

#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sched.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <functional>
#include <thread>
#include <vector>

#include "runtime/production.h"
#include "spaces.h"
#include "support/cut_network.h"
#include "support/process.h"

namespace swarm::network_overlay::test {
namespace {

// Runs `fn` in a temporary network namespace.
void InNewNamespace(const std::function<void()>& fn) {
  std::thread([&] {
    ASSERT_EQ(unshare(CLONE_NEWNET), 0);
    for (const char* command : {"ip link set lo up", "ip link add swarm-up type bridge"}) {
      ASSERT_EQ(swarm::test::Execute({"sh", "-c", command}).code, 0);
    }
    fn();
  }).join();
}

// Whether another program could take the port; the socket stays open in `holder`.
bool Bindable(int type, std::uint16_t port, int& holder) {
  holder = socket(AF_INET, type | SOCK_CLOEXEC, 0);
  const int on = 1;
  setsockopt(holder, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  sockaddr_in own{};
  own.sin_family = AF_INET;
  own.sin_port = htons(port);
  return bind(holder, reinterpret_cast<const sockaddr*>(&own), sizeof own) == 0;
}

bool Free(int type, std::uint16_t port) {
  int holder = -1;
  const bool free = Bindable(type, port, holder);
  close(holder);
  return free;
}

class PortKeeperTest : public testing::Test {
 protected:
  void SetUp() override {
    if (const auto reason = swarm::test::CutNetwork::Unavailable()) GTEST_SKIP() << *reason;
  }
  const std::unique_ptr<Runtime> runtime_ = MakeRuntime();
};

TEST_F(PortKeeperTest, OtherProgramsCannotTakeKeptPorts) {
  InNewNamespace([&] {
    PortKeeper keeper(*runtime_, "swarm-up");
    for (const auto& [protocol, type] :
         {std::pair(Protocol::kTcp, SOCK_STREAM), std::pair(Protocol::kUdp, SOCK_DGRAM)}) {
      EXPECT_EQ(keeper.Take(protocol, 8080).value(), 8080);
      EXPECT_EQ(keeper.Take(protocol, 8080).value(), 8080) << "taking it again succeeds";
      EXPECT_FALSE(Free(type, 8080));
      // A client must not be left waiting for an answer that never comes.
      EXPECT_EQ(Client(protocol, "127.0.0.1", 8080).Ask().error, ECONNREFUSED);
      EXPECT_NE(Client(protocol, "::1", 8080).Ask().error, ETIMEDOUT);
      keeper.Release(protocol, 8080);
      keeper.Release(protocol, 8080);
      EXPECT_TRUE(Free(type, 8080));
    }
  });
}

TEST_F(PortKeeperTest, APortOfAnotherProgramIsRefusedWithItsNumber) {
  InNewNamespace([&] {
    int holder = -1;
    ASSERT_TRUE(Bindable(SOCK_STREAM, 8080, holder) && listen(holder, 1) == 0);
    PortKeeper keeper(*runtime_, "swarm-up");
    const Status refused = keeper.Take(Protocol::kTcp, 8080).status();
    EXPECT_EQ(refused.code(), Code::kAlreadyExists);
    EXPECT_EQ(refused.message(),
              "tcp port 8080 of this host is in use by another program; publish another port");
    close(holder);
    EXPECT_TRUE(keeper.Take(Protocol::kTcp, 8080).ok());
  });
}

TEST_F(PortKeeperTest, APortAtOneAddressLeavesOtherAddressesFree) {
  InNewNamespace([&] {
    PortKeeper keeper(*runtime_, "swarm-up");
    EXPECT_TRUE(keeper.Take(Protocol::kTcp, 8080).ok());
    EXPECT_TRUE(keeper.Take(Protocol::kTcp, 8080, "127.0.0.1").ok()) << "after all addresses";
    EXPECT_EQ(Client(Protocol::kTcp, "::1", 8080).Ask().error, ECONNREFUSED);
    EXPECT_EQ(keeper.Take(Protocol::kTcp, 81, "192.0.2.1").status().code(),
              Code::kFailedPrecondition);
    EXPECT_EQ(keeper.Take(Protocol::kTcp, 81, "eth0").status().code(), Code::kInvalidArgument);
  });
}

TEST_F(PortKeeperTest, FreePortsAreChosen) {
  InNewNamespace([&] {
    PortKeeper keeper(*runtime_, "swarm-up");
    const std::uint16_t first = keeper.Take(Protocol::kTcp, 0).value();
    const std::uint16_t second = keeper.Take(Protocol::kTcp, 0).value();
    EXPECT_NE(first, 0);
    EXPECT_NE(first, second);
    EXPECT_FALSE(Free(SOCK_STREAM, first));
  });
}

TEST_F(PortKeeperTest, PortsLeaveHalfOfTheDescriptorsToOthers) {
  rlimit before{};
  ASSERT_EQ(getrlimit(RLIMIT_NOFILE, &before), 0);
  const rlimit scarce{200, before.rlim_max};
  ASSERT_EQ(setrlimit(RLIMIT_NOFILE, &scarce), 0);
  InNewNamespace([&] {
    int holder = -1;
    ASSERT_TRUE(Bindable(SOCK_STREAM, 8080, holder) && listen(holder, 1) == 0);
    PortKeeper keeper(*runtime_, "swarm-up");
    for (std::uint16_t port = 1001; port <= 1300; ++port) {
      EXPECT_TRUE(keeper.Take(Protocol::kTcp, port).ok()) << port;
    }
    EXPECT_FALSE(Free(SOCK_STREAM, 1050));
    EXPECT_TRUE(Free(SOCK_STREAM, 1051));
    EXPECT_EQ(keeper.Take(Protocol::kTcp, 8080).status().code(), Code::kAlreadyExists);
    EXPECT_EQ(keeper.Take(Protocol::kTcp, 0).status().code(), Code::kResourceExhausted);

    keeper.Release(Protocol::kTcp, 1300);
    keeper.Release(Protocol::kTcp, 1001);
    for (const std::uint16_t port : {std::uint16_t{1051}, std::uint16_t{1052}}) {
      EXPECT_TRUE(keeper.Take(Protocol::kTcp, port).ok());
    }
    EXPECT_FALSE(Free(SOCK_STREAM, 1051)) << "1051 is reserved now that 1001 was released";
    EXPECT_TRUE(Free(SOCK_STREAM, 1052));
    close(holder);
  });
  EXPECT_EQ(setrlimit(RLIMIT_NOFILE, &before), 0);
}

// Listens on a port for IPv6 only, as PortKeeper does.
int ListenIpv6(std::uint16_t port) {
  const int listener = socket(AF_INET6, SOCK_STREAM | SOCK_CLOEXEC, 0);
  const int on = 1;
  setsockopt(listener, IPPROTO_IPV6, IPV6_V6ONLY, &on, sizeof on);
  sockaddr_in6 own{};
  own.sin6_family = AF_INET6;
  own.sin6_port = htons(port);
  EXPECT_EQ(bind(listener, reinterpret_cast<const sockaddr*>(&own), sizeof own), 0);
  EXPECT_EQ(listen(listener, SOMAXCONN), 0);
  return listener;
}

TEST_F(PortKeeperTest, Ipv6ConnectionsAreRelayedOverIpv4) {
  InNewNamespace([&] {
    const int server = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    sockaddr_in own{};
    own.sin_family = AF_INET;
    own.sin_port = htons(8080);
    ASSERT_EQ(bind(server, reinterpret_cast<const sockaddr*>(&own), sizeof own), 0);
    ASSERT_EQ(listen(server, 10), 0);
    Ipv6Relay relay(*runtime_);
    relay.Add(8080, ListenIpv6(8080));

    // Send much more than the buffers hold, and expect an answer after the half-close.
    const std::string question(3'000'000, 'q');
    std::string received;
    std::thread task([&] {
      const int connection = accept(server, nullptr, nullptr);
      std::vector<char> buffer(100'000);
      for (ssize_t size = 0; (size = recv(connection, buffer.data(), buffer.size(), 0)) > 0;) {
        received.append(buffer.data(), static_cast<std::size_t>(size));
      }
      EXPECT_EQ(send(connection, "answer", 6, MSG_NOSIGNAL), 6);
      close(connection);
    });
    const int client = socket(AF_INET6, SOCK_STREAM | SOCK_CLOEXEC, 0);
    sockaddr_in6 to{};
    to.sin6_family = AF_INET6;
    to.sin6_port = htons(8080);
    to.sin6_addr = in6addr_loopback;
    ASSERT_EQ(connect(client, reinterpret_cast<const sockaddr*>(&to), sizeof to), 0);
    for (std::size_t sent = 0; sent < question.size();) {
      const ssize_t size = send(client, &question[sent], question.size() - sent, MSG_NOSIGNAL);
      ASSERT_GT(size, 0);
      sent += static_cast<std::size_t>(size);
    }
    shutdown(client, SHUT_WR);
    std::vector<char> answer(100);
    EXPECT_EQ(recv(client, answer.data(), answer.size(), MSG_WAITALL), 6);
    task.join();
    EXPECT_EQ(received, question);
    close(client);
    close(server);
  });
}

TEST_F(PortKeeperTest, ClosedConnectionsOfAnEarlierServerDoNotKeepItsPort) {
  InNewNamespace([&] {
    PortKeeper keeper(*runtime_, "swarm-up");
    int server = -1;
    ASSERT_TRUE(Bindable(SOCK_STREAM, 8080, server) && listen(server, 1) == 0);
    EXPECT_EQ(keeper.Take(Protocol::kTcp, 8080).status().code(), Code::kAlreadyExists);
    {
      const base::Fd client(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
      const sockaddr_in to{AF_INET, htons(8080), {htonl(INADDR_LOOPBACK)}, {}};
      ASSERT_EQ(connect(client.get(), reinterpret_cast<const sockaddr*>(&to), sizeof to), 0);
      close(accept(server, nullptr, nullptr));
    }
    close(server);
    EXPECT_EQ(keeper.Take(Protocol::kTcp, 8080).status(), Status::Ok());
    EXPECT_FALSE(Free(SOCK_STREAM, 8080));
  });
}

}  // namespace
}  // namespace swarm::network_overlay::test
