#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <poll.h>
#include <sys/eventfd.h>

#include <atomic>
#include <fstream>
#include <functional>
#include <list>
#include <mutex>
#include <thread>

#include "name_forwarder.h"
#include "name_server_fixture.h"

namespace swarm::network_overlay {
namespace {

using dns::Outcome;
using dns::Type;
using testing::ElementsAre;
using testing::IsEmpty;

// An upstream name server with scripted behaviour.
class OtherServer {
 public:
  // Returns the messages to send. If the function is null, nothing is sent.
  using Behaviour = std::function<std::vector<std::string>(const std::string& query)>;

  OtherServer(int udp, int tcp) : udp_(udp), tcp_(tcp), thread_([this] { Run(); }) {}
  ~OtherServer() {
    const std::uint64_t one = 1;
    EXPECT_EQ(write(end_, &one, sizeof one), static_cast<ssize_t>(sizeof one));
    thread_.join();
    for (const int fd : {udp_, tcp_, end_}) close(fd);
  }
  OtherServer(const OtherServer&) = delete;
  OtherServer& operator=(const OtherServer&) = delete;

  void Behave(Behaviour behaviour) {
    const std::lock_guard lock(mutex_);
    behaviour_ = std::move(behaviour);
  }
  int asked() const { return asked_; }
  // Returns once `count` queries have arrived. Anything the behaviour recorded may then be read.
  void AwaitQuestion(int count) const {
    for (int asked = asked_; asked < count; asked = asked_) asked_.wait(asked);
  }
  // Returns the address of the last UDP client.
  sockaddr_in from() {
    const std::lock_guard lock(mutex_);
    return from_;
  }
  // Sends a message to the last UDP client.
  void SendToLastClient(const std::string& message) {
    const std::lock_guard lock(mutex_);
    EXPECT_GT(sendto(udp_, message.data(), message.size(), 0,
                     reinterpret_cast<const sockaddr*>(&from_), sizeof from_),
              -1);
  }

 private:
  void Run() {
    for (;;) {
      pollfd ready[] = {{end_, POLLIN, 0}, {udp_, POLLIN, 0}, {tcp_, POLLIN, 0}};
      if (poll(ready, 3, -1) < 0) continue;
      if (ready[0].revents != 0) return;
      if (ready[1].revents != 0) ServeUdp();
      if (ready[2].revents != 0) ServeTcp();
    }
  }
  std::vector<std::string> Answer(const std::string& query) {
    Behaviour behaviour;
    {
      const std::lock_guard lock(mutex_);
      behaviour = behaviour_;
    }
    std::vector<std::string> answers;
    if (behaviour) answers = behaviour(query);
    ++asked_;
    asked_.notify_all();
    return answers;
  }
  void ServeUdp() {
    std::string query(4096, '\0');
    sockaddr_in from{};
    socklen_t length = sizeof from;
    const ssize_t size =
        recvfrom(udp_, query.data(), query.size(), 0, reinterpret_cast<sockaddr*>(&from), &length);
    if (size < 0) return;
    query.resize(static_cast<std::size_t>(size));
    {
      const std::lock_guard lock(mutex_);
      from_ = from;
    }
    for (const std::string& answer : Answer(query)) SendToLastClient(answer);
  }
  void ServeTcp() {
    const int fd = accept(tcp_, nullptr, nullptr);
    std::string query(2, '\0');
    // The client may have closed the connection because another server answered first.
    if (recv(fd, query.data(), 2, MSG_WAITALL) != 2) {
      close(fd);
      return;
    }
    query.resize(static_cast<unsigned char>(query[1]));
    EXPECT_EQ(recv(fd, query.data(), query.size(), MSG_WAITALL),
              static_cast<ssize_t>(query.size()));
    for (const std::string& answer : Answer(query)) {
      const std::string whole =
          std::string{static_cast<char>(answer.size() >> 8), static_cast<char>(answer.size())} +
          answer;
      EXPECT_EQ(write(fd, whole.data(), whole.size()), static_cast<ssize_t>(whole.size()));
    }
    close(fd);
  }

  const int udp_;
  const int tcp_;
  const int end_ = eventfd(0, EFD_CLOEXEC);
  std::mutex mutex_;
  Behaviour behaviour_;  // guarded by mutex_
  sockaddr_in from_{};   // guarded by mutex_
  std::atomic<int> asked_{0};
  std::thread thread_;
};

std::string AnswerTo(const std::string& query, const std::string& address) {
  return dns::Write(*dns::ReadHead(query), {Outcome::kOk, {*dns::AddressRecord(address, 60)}});
}
OtherServer::Behaviour AnswersWith(const std::string& address) {
  return [address](const std::string& query) {
    return std::vector<std::string>{AnswerTo(query, address)};
  };
}
OtherServer::Behaviour Fails(Outcome outcome) {
  return [outcome](const std::string& query) {
    return std::vector<std::string>{dns::Write(*dns::ReadHead(query), {outcome, {}})};
  };
}

class NameForwardingTest : public NameServerFixture {
 protected:
  static constexpr int kServers = 4;

  NameForwardingTest() {
    std::string pattern = testing::TempDir() + "swarm-names-XXXXXX";
    const int fd = mkstemp(pattern.data());
    EXPECT_GE(fd, 0);
    close(fd);
    options_.resolv_conf = pattern;
    options_.port = OpenOthers();
    // A long delay, so that a slow machine is not mistaken for an unreachable server.
    options_.next_after = std::chrono::seconds(30);
    HostUses({0, 1, 2});
  }
  ~NameForwardingTest() override {
    Stop();
    EXPECT_EQ(unlink(options_.resolv_conf.c_str()), 0);
  }

  void Start() {
    NameServerFixture::Start(options_);
    server_->SetAsker("127.0.0.2", {{"n1"}, {}});
    server_->SetAsker("127.0.0.3", {{"n1"}, {"127.0.0.104"}});
    server_->SetAsker("127.0.0.4", {{"n1"}, {}, false});
  }
  void HostUses(std::initializer_list<int> servers) const {
    std::ofstream file(options_.resolv_conf, std::ios::trunc);
    file << "# nameserver 127.0.0.99\nsearch example.com\n";
    for (const int server : servers) file << "nameserver " << AddressOf(server) << "\n";
  }
  static std::string AddressOf(int server) { return "127.0.0.10" + std::to_string(server + 1); }
  OtherServer& other(int i) { return *others_.at(static_cast<std::size_t>(i)); }

  NameServerOptions options_;
  std::vector<std::unique_ptr<OtherServer>> others_;

 private:
  // All upstream servers use the same port, each at its own address.
  std::uint16_t OpenOthers() {
    for (;;) {
      std::vector<int> fds = {BindTo(SOCK_DGRAM, AddressOf(0))};
      const std::uint16_t port = PortOf(fds[0]);
      for (int i = 0; i < kServers; ++i) {
        if (i > 0) fds.push_back(BindTo(SOCK_DGRAM, AddressOf(i), port));
        fds.push_back(BindTo(SOCK_STREAM, AddressOf(i), port));
      }
      if (std::count(fds.begin(), fds.end(), -1) == 0) {
        for (std::size_t i = 0; i < fds.size(); i += 2) {
          EXPECT_EQ(listen(fds[i + 1], 16), 0);
          others_.push_back(std::make_unique<OtherServer>(fds[i], fds[i + 1]));
        }
        return port;
      }
      for (const int fd : fds) close(fd);
    }
  }
};

TEST_F(NameForwardingTest, QueriesAreForwardedUnchanged) {
  Start();
  std::string got;
  other(0).Behave([&got](const std::string& query) {
    got = query;
    return std::vector<std::string>{AnswerTo(query, "192.0.2.1")};
  });
  const NameClient client = Client("127.0.0.2");
  const std::string query = MakeQuery("Example.COM", Type::kAddress, 1232);
  client.Send(query);
  const ParsedAnswer parsed_answer = client.Receive();
  EXPECT_THAT(parsed_answer.data, ElementsAre("192.0.2.1"));
  EXPECT_EQ(parsed_answer.seconds, 60);
  EXPECT_EQ(parsed_answer.message.substr(0, 2), query.substr(0, 2));
  other(0).AwaitQuestion(1);
  EXPECT_EQ(got.substr(2), query.substr(2));
  EXPECT_THAT(client.AskByTcp("example.com").data, ElementsAre("192.0.2.1"));
  EXPECT_EQ(other(0).asked(), 2);
  EXPECT_EQ(other(1).asked(), 0);
}

TEST_F(NameForwardingTest, NxdomainIsReturnedWithoutAskingTheNextServer) {
  Start();
  other(0).Behave(Fails(Outcome::kNoSuchName));
  EXPECT_EQ(Client("127.0.0.2").Ask("example.com").outcome, Outcome::kNoSuchName);
  EXPECT_EQ(other(1).asked(), 0);
}

TEST_F(NameForwardingTest, TheNextServerIsAskedAfterAnError) {
  Start();
  other(0).Behave(Fails(Outcome::kFailed));
  other(1).Behave(Fails(Outcome::kRefused));
  other(2).Behave(AnswersWith("192.0.2.3"));
  EXPECT_THAT(Client("127.0.0.2").Ask("example.com").data, ElementsAre("192.0.2.3"));
  EXPECT_THAT(Client("127.0.0.2").AskByTcp("example.com").data, ElementsAre("192.0.2.3"));
  other(2).Behave(Fails(Outcome::kFailed));
  EXPECT_EQ(Client("127.0.0.2").Ask("example.com").outcome, Outcome::kFailed);
}

TEST_F(NameForwardingTest, TheNextServerIsAskedIfOneIsSilentOrAbsent) {
  options_.next_after = std::chrono::milliseconds(50);
  Start();
  other(1).Behave([](const std::string&) -> std::vector<std::string> { return {}; });
  other(2).Behave(AnswersWith("192.0.2.3"));
  EXPECT_THAT(Client("127.0.0.2").Ask("example.com").data, ElementsAre("192.0.2.3"));
  others_.erase(others_.begin());
  EXPECT_THAT(Client("127.0.0.2").Ask("example.com").data, ElementsAre("192.0.2.3"));
  EXPECT_THAT(Client("127.0.0.2").AskByTcp("example.com").data, ElementsAre("192.0.2.3"));
}

TEST_F(NameForwardingTest, ReturnsServfailIfNoServerAnswers) {
  options_.next_after = options_.patience = std::chrono::milliseconds(20);
  Start();
  EXPECT_EQ(Client("127.0.0.2").Ask("example.com").outcome, Outcome::kFailed);
  other(2).AwaitQuestion(1);
  HostUses({});
  EXPECT_EQ(Client("127.0.0.2").Ask("example.com").outcome, Outcome::kFailed);
}

TEST_F(NameForwardingTest, ASlowServerMayStillAnswerWhenOthersHaveBeenAsked) {
  options_.next_after = std::chrono::milliseconds(50);
  Start();
  std::string first;
  other(0).Behave([&first](const std::string& query) -> std::vector<std::string> {
    first = query;
    return {};
  });
  other(1).Behave([this, &first](const std::string&) -> std::vector<std::string> {
    other(0).AwaitQuestion(1);
    other(0).SendToLastClient(AnswerTo(first, "192.0.2.1"));
    return {};
  });
  EXPECT_THAT(Client("127.0.0.2").Ask("example.com").data, ElementsAre("192.0.2.1"));
}

TEST_F(NameForwardingTest, ForgedAnswersAreIgnored) {
  Start();
  other(0).Behave([this](const std::string& query) {
    std::string other_id = AnswerTo(query, "192.0.2.66");
    other_id[0] = static_cast<char>(other_id[0] ^ 1);
    std::string other_name = MakeQuery("example.org");
    other_name.replace(0, 2, query.substr(0, 2));
    const int other_sender = BindTo(SOCK_DGRAM, "127.0.0.1");
    const std::string answer = AnswerTo(query, "192.0.2.67");
    const sockaddr_in to = other(0).from();
    EXPECT_GT(sendto(other_sender, answer.data(), answer.size(), 0,
                     reinterpret_cast<const sockaddr*>(&to), sizeof to),
              0);
    close(other_sender);
    return std::vector<std::string>{"", other_id, AnswerTo(other_name, "192.0.2.68"), query,
                                    AnswerTo(query, "192.0.2.1")};
  });
  EXPECT_THAT(Client("127.0.0.2").Ask("example.com").data, ElementsAre("192.0.2.1"));
}

TEST_F(NameForwardingTest, ForwardedQueriesGetRandomIds) {
  Start();
  std::set<std::string> ids;
  other(0).Behave([&ids](const std::string& query) {
    ids.insert(query.substr(0, 2));
    return std::vector<std::string>{AnswerTo(query, "192.0.2.1")};
  });
  const NameClient client = Client("127.0.0.2");
  const std::string query = MakeQuery("example.com");
  for (int i = 0; i < 50; ++i) {
    client.Send(query);
    EXPECT_THAT(client.Receive().data, ElementsAre("192.0.2.1"));
  }
  other(0).AwaitQuestion(50);
  EXPECT_GT(ids.size(), 45U);
}

TEST_F(NameForwardingTest, TasksMayHaveServersOfTheirOwnOrNone) {
  Start();
  other(0).Behave(AnswersWith("192.0.2.1"));
  other(3).Behave(AnswersWith("192.0.2.4"));
  EXPECT_THAT(Client("127.0.0.2").Ask("example.com").data, ElementsAre("192.0.2.1"));
  EXPECT_THAT(Client("127.0.0.3").Ask("example.com").data, ElementsAre("192.0.2.4"));
  EXPECT_EQ(Client("127.0.0.4").Ask("example.com").outcome, Outcome::kNoSuchName);
  HostUses({3});
  EXPECT_THAT(Client("127.0.0.2").Ask("example.com").data, ElementsAre("192.0.2.4"));
}

TEST_F(NameForwardingTest, OwnServersAreAskedOnlyFromTheTasksNamespace) {
  Start();
  other(3).Behave(AnswersWith("192.0.2.4"));
  server_->SetAsker("127.0.0.5", {{"n1"}, {"127.0.0.104"}, false});
  // Another process has reused the PID of a task that has exited.
  server_->SetAsker("127.0.0.6", {{"n1"}, {"127.0.0.104"}, true, "", {"/proc/self/ns/net", 1}});
  Change([](Names&) {});
  EXPECT_THAT(Client("127.0.0.5").Ask("example.com").data, ElementsAre("192.0.2.4"));
  EXPECT_EQ(Client("127.0.0.6").Ask("example.com").outcome, Outcome::kFailed);
  EXPECT_EQ(Client("127.0.0.6").AskByTcp("example.com").outcome, Outcome::kFailed);
}

TEST_F(NameForwardingTest, ServfailReplacesNxdomainWhileNamesAreIncomplete) {
  Start();
  server_->SetIncomplete(true);
  Change([](Names&) {});
  other(0).Behave(Fails(Outcome::kNoSuchName));
  EXPECT_EQ(Client("127.0.0.2").Ask("db").outcome, Outcome::kFailed);
  other(0).Behave(AnswersWith("192.0.2.1"));
  EXPECT_THAT(Client("127.0.0.2").Ask("example.com").data, ElementsAre("192.0.2.1"));
}

TEST_F(NameForwardingTest, APendingQueryIsAnsweredAfterListeningStops) {
  Start();
  std::string query;
  other(0).Behave([&query](const std::string& got) -> std::vector<std::string> {
    query = got;
    return {};
  });
  const NameClient client = Client("127.0.0.2");
  client.Send(MakeQuery("example.com"));
  other(0).AwaitQuestion(1);
  server_->Listen({});
  Change([](Names&) {});
  other(0).SendToLastClient(AnswerTo(query, "192.0.2.1"));
  EXPECT_THAT(client.Receive().data, ElementsAre("192.0.2.1"));
}

TEST_F(NameForwardingTest, LongAnswersAreGivenByTcp) {
  Start();
  other(0).Behave([](const std::string& query) {
    dns::Reply reply;
    for (int i = 0; i < 100; ++i) reply.records.push_back(*dns::AddressRecord("192.0.2.1", 60));
    return std::vector<std::string>{dns::Write(*dns::ReadHead(query), reply)};
  });
  const ParsedAnswer parsed_answer = Client("127.0.0.2").Ask("example.com");
  EXPECT_TRUE(parsed_answer.truncated);
  EXPECT_THAT(parsed_answer.data, IsEmpty());
  EXPECT_THAT(Client("127.0.0.2").AskByTcp("example.com").data, testing::SizeIs(100));
}

TEST_F(NameForwardingTest, OneTaskCannotKeepOthersWaiting) {
  Start();
  other(3).Behave(AnswersWith("192.0.2.4"));
  const NameClient greedy = Client("127.0.0.2");
  for (int i = 0; i < 256; ++i) {
    greedy.Send(MakeQuery("example.com"));
    // The kernel drops packets if too many arrive at once.
    if (i % 32 == 31) other(0).AwaitQuestion(i + 1);
  }
  // All forwarded queries are still waiting, so this reply belongs to the new query.
  EXPECT_EQ(greedy.Ask("example.org").outcome, Outcome::kFailed);
  EXPECT_THAT(Client("127.0.0.3").Ask("example.com").data, ElementsAre("192.0.2.4"));
}

TEST(ResolvConfTest, NamesAtMostThreeServers) {
  EXPECT_THAT(
      ReadNameServers("nameserver 127.0.0.53\r\n#nameserver 1.1.1.1\n nameserver\tfd00::1 x"
                      "\nnameservers 2\nnameserver\noptions ndots:1\nnameserver 3\nnameserver 4"),
      ElementsAre("127.0.0.53", "fd00::1", "3"));
  EXPECT_THAT(ReadNameServers(""), IsEmpty());
}

}  // namespace
}  // namespace swarm::network_overlay
