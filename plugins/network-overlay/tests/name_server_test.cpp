#include "name_server.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <net/if.h>
#include <sched.h>
#include <sys/ioctl.h>

#include <cstring>
#include <set>
#include <thread>

#include "name_server_fixture.h"

namespace swarm::network_overlay {
namespace {

using dns::Outcome;
using dns::Type;
using testing::ElementsAre;
using testing::IsEmpty;
using testing::SizeIs;

// No query is forwarded, because there is no resolv.conf.
class NameServerTest : public NameServerFixture {
 protected:
  NameServerTest() {
    Start({.resolv_conf = "/nonexistent"});
    server_->SetAsker("127.0.0.2", {{"n1", "n2"}, {}});
    server_->SetAsker("127.0.0.3", {{"n2"}, {}});
  }
};

TEST_F(NameServerTest, EachTaskSeesItsOwnNetworks) {
  Set(MakeTask("n1", "web", 1, "10.0.1.1"));
  Set(MakeTask("n2", "web", 1, "10.0.2.1"));
  EXPECT_THAT(Client("127.0.0.2").Ask("web").data, ElementsAre("10.0.1.1"));
  EXPECT_THAT(Client("127.0.0.3").Ask("WEB").data, ElementsAre("10.0.2.1"));
  EXPECT_THAT(Client("127.0.0.3").AskByTcp("web").data, ElementsAre("10.0.2.1"));
  EXPECT_EQ(Client("127.0.0.3").Ask("web.front").outcome, Outcome::kFailed);
  // This address belongs to no task.
  EXPECT_EQ(Client("127.0.0.4").Ask("web").outcome, Outcome::kRefused);
  server_->RemoveAsker("127.0.0.3");
  EXPECT_EQ(Client("127.0.0.3").Ask("web").outcome, Outcome::kRefused);
}

TEST_F(NameServerTest, TaskAddressesHaveAShortTtl) {
  Endpoint web = MakeTask("n1", "web", 1, "10.0.1.1");
  web.virtual_ip = "10.0.1.100";
  Set(web);
  const NameClient client = Client("127.0.0.2");
  EXPECT_EQ(client.Ask("web").seconds, 600);
  EXPECT_THAT(client.Ask("tasks.web").seconds, testing::AllOf(testing::Gt(0), testing::Le(5)));
}

TEST_F(NameServerTest, OtherRecordTypesOfKnownNamesGetEmptyAnswers) {
  Set(MakeTask("n1", "web", 1, "10.0.1.1"));
  const NameClient client = Client("127.0.0.2");
  for (const Type type : {Type::kAddress6, Type::kMail, Type{65}}) {
    const ParsedAnswer parsed_answer = client.Ask("web", type);
    EXPECT_EQ(parsed_answer.outcome, Outcome::kOk);
    EXPECT_THAT(parsed_answer.data, IsEmpty());
  }
  // This query is forwarded, and fails because there is no upstream server.
  EXPECT_EQ(client.Ask("web", Type::kService).outcome, Outcome::kFailed);
}

TEST_F(NameServerTest, AnswersReverseLookups) {
  Set(MakeTask("n2", "web", 1, "10.0.2.1"));
  const NameClient client = Client("127.0.0.2");
  EXPECT_THAT(client.Ask("1.2.0.10.in-addr.arpa", Type::kPointer).data,
              ElementsAre("web.1.n7f0x.back.end"));
  EXPECT_EQ(client.Ask("2.2.0.10.in-addr.arpa", Type::kPointer).outcome, Outcome::kFailed);
}

TEST_F(NameServerTest, AddressesOfTasksAreShuffled) {
  for (int i = 1; i <= 3; ++i) Set(MakeTask("n1", "db", i, "10.0.1." + std::to_string(i)));
  std::set<std::string> first;
  const NameClient client = Client("127.0.0.2");
  for (int i = 0; i < 200; ++i) first.insert(client.Ask("db").data.at(0));
  EXPECT_THAT(first, SizeIs(3));
}

TEST_F(NameServerTest, LongAnswersAreTruncatedOverUdpAndCompleteOverTcp) {
  Change([](Names& names) {
    for (int i = 0; i < 10'000; ++i) {
      const std::string address = "10." + std::to_string(i / 2500) + "." +
                                  std::to_string(i / 250 % 10) + "." + std::to_string(i % 250);
      names.Set(MakeTask(i < 1000 ? "n1" : "n2", "db", i, address));
    }
  });
  const NameClient client = Client("127.0.0.2");
  const ParsedAnswer part = client.Ask("db");
  EXPECT_TRUE(part.truncated);
  EXPECT_THAT(part.data, SizeIs((512 - 12 - 8) / 16));
  EXPECT_GT(client.Ask("db", Type::kAddress, 1232).data.size(), 60U);
  EXPECT_LE(client.Ask("db", Type::kAddress, 1232).message.size(), 1232U);
  const ParsedAnswer whole = client.AskByTcp("db");
  EXPECT_FALSE(whole.truncated);
  EXPECT_THAT(whole.data, SizeIs(1000));
  // More than a message can hold.
  EXPECT_GT(client.AskByTcp("db.back.end").data.size(), 4000U);
}

TEST_F(NameServerTest, BadMessagesGetAnErrorOrNothing) {
  const NameClient client = Client("127.0.0.2");
  Set(MakeTask("n1", "web", 1, "10.0.1.1"));
  std::string answer = MakeQuery("web");
  answer[2] = static_cast<char>(answer[2] | 0x80);
  client.Send("short");
  client.Send(answer);
  client.Send(MakeQuery("web").substr(0, 14));
  EXPECT_EQ(client.Receive().outcome, Outcome::kMalformed);
  std::string update = MakeQuery("web");
  update[2] = 5 << 3;
  client.Send(update);
  EXPECT_EQ(client.Receive().outcome, Outcome::kNotImplemented);
  EXPECT_THAT(client.Ask("web").data, ElementsAre("10.0.1.1"));
}

TEST_F(NameServerTest, IdleConnectionsOfOtherTasksLockNobodyOut) {
  Set(MakeTask("n1", "web", 1, "10.0.1.1"));
  std::vector<int> idle;
  for (int i = 0; i < 512; ++i) {
    idle.push_back(BindTo(SOCK_STREAM, "127.0.1." + std::to_string(1 + i % 8)));
    ASSERT_EQ(connect(idle.back(), reinterpret_cast<const sockaddr*>(&by_tcp_), sizeof by_tcp_), 0);
  }
  EXPECT_THAT(Client("127.0.0.2").AskByTcp("web").data, ElementsAre("10.0.1.1"));
  for (const int fd : idle) close(fd);
}

TEST_F(NameServerTest, TakesOverNewSockets) {
  Set(MakeTask("n1", "web", 1, "10.0.1.1"));
  const int udp = BindTo(SOCK_DGRAM, "127.0.0.1");
  by_udp_ = Loopback("127.0.0.1", PortOf(udp));
  server_->Listen({udp, -1});
  EXPECT_THAT(Client("127.0.0.2").Ask("web").data, ElementsAre("10.0.1.1"));
}

TEST(BindNameServerTest, BindsInTheNamespaceOfItsCaller) {
  EXPECT_EQ(BindNameServer("web").status().code(), Code::kInvalidArgument);
  std::thread([] {
    if (unshare(CLONE_NEWNET) != 0) GTEST_SKIP() << "needs root";
    ifreq loopback{};
    std::strcpy(loopback.ifr_name, "lo");
    loopback.ifr_flags = IFF_UP;
    const int any = BindTo(SOCK_DGRAM, "0.0.0.0");
    EXPECT_EQ(ioctl(any, SIOCSIFFLAGS, &loopback), 0);
    close(any);
    const Status status = BindNameServer("192.0.2.1").status();
    EXPECT_EQ(status.code(), Code::kUnavailable);
    EXPECT_THAT(status.message(), testing::HasSubstr("192.0.2.1:53"));
    const auto sockets = BindNameServer("127.0.0.1");
    ASSERT_TRUE(sockets.ok()) << sockets.status();
    EXPECT_EQ(PortOf(sockets->udp), 53);
    EXPECT_EQ(PortOf(sockets->tcp), 53);
    close(sockets->udp);
    close(sockets->tcp);
  }).join();
}

}  // namespace
}  // namespace swarm::network_overlay
