// Tests members on real sockets, each at its own loopback address.
#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <condition_variable>
#include <future>
#include <mutex>
#include <set>

#include "gossip/participant.h"
#include "runtime/production.h"

namespace swarm::gossip {
namespace {

using namespace std::chrono_literals;

constexpr std::uint16_t kPort = 17946;
const std::string kNetwork = "net";
const std::string kKey(16, 'k');

// The address depends on the pid, so that two runs of the test do not collide.
std::string Address(int number) {
  const int process = getpid() % 60'000;
  return "127." + std::to_string(10 + process / 250) + "." + std::to_string(process % 250) + "." +
         std::to_string(number);
}

class Node final : public ParticipantEvents {
 public:
  Node(Runtime& runtime, int number) : loop_(runtime.NewLoop("gossip", LoopKind::kShared)) {
    OnLoop([&] {
      ParticipantOptions options;
      options.name = "m" + std::to_string(number);
      options.address = Address(number);
      options.port = kPort;
      auto made = Participant::Make(
          {*loop_, runtime.clock(), runtime.NewRandom(),
           MakeSocketTransport(runtime, *loop_, {options.address, kPort}), Logger()},
          options, *this);
      status_ = made.status();
      if (!made.ok()) return;
      participant_ = *std::move(made);
      participant_->SetKeys({kKey});
      participant_->Meet({Address(1)});
      participant_->Attach(kNetwork);
      participant_->Put({kNetwork, "table", options.name, std::string(20'000, 'x'), ""});
    });
  }
  ~Node() override {
    OnLoop([this] { participant_.reset(); });
    loop_->Stop();
  }

  const Status& status() const { return status_; }
  Participant& participant() { return *participant_; }
  template <class Fn>
  void OnLoop(Fn fn) {
    std::promise<void> done;
    loop_->Post([&] {
      fn();
      done.set_value();
    });
    done.get_future().wait();
  }
  bool AwaitRecordsOf(const std::set<std::string>& owners) {
    std::unique_lock lock(mutex_);
    return changed_.wait_for(lock, 30s, [&] { return owners_ == owners; });
  }

  void OnRecord(const Record& record) override {
    const std::lock_guard lock(mutex_);
    owners_.insert(record.owner);
    changed_.notify_all();
  }
  void OnRecordGone(const Record& record) override {
    const std::lock_guard lock(mutex_);
    owners_.erase(record.owner);
    changed_.notify_all();
  }
  void OnMember(const KnownMember&) override {}

 private:
  const std::unique_ptr<Loop> loop_;
  std::unique_ptr<Participant> participant_;
  Status status_;
  std::mutex mutex_;
  std::condition_variable changed_;
  std::set<std::string> owners_;
};

// A client that is no member.
class Stranger {
 public:
  explicit Stranger(const std::string& to, const std::string& from = "0.0.0.0")
      : socket_(socket(AF_INET, SOCK_STREAM, 0)) {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    inet_pton(AF_INET, from.c_str(), &address.sin_addr);
    EXPECT_EQ(bind(socket_, reinterpret_cast<sockaddr*>(&address), sizeof address), 0);
    address.sin_port = htons(kPort);
    inet_pton(AF_INET, to.c_str(), &address.sin_addr);
    connected_ = connect(socket_, reinterpret_cast<sockaddr*>(&address), sizeof address) == 0;
  }
  Stranger(const Stranger&) = delete;
  Stranger& operator=(const Stranger&) = delete;
  ~Stranger() { close(socket_); }
  void Say(const std::string& bytes) {
    (void)!send(socket_, bytes.data(), bytes.size(), MSG_NOSIGNAL);
  }
  // Returns whether the other side closes the stream within a second, without sending anything.
  bool IsDisconnected() {
    pollfd polled{socket_, POLLIN, 0};
    char byte = 0;
    return connected_ && poll(&polled, 1, 1000) == 1 && recv(socket_, &byte, 1, 0) <= 0;
  }

 private:
  const int socket_;
  bool connected_ = false;
};

TEST(SocketTest, MembersExchangeRecords) {
  const auto runtime = MakeRuntime();
  Node first(*runtime, 1);
  Node second(*runtime, 2);
  ASSERT_TRUE(first.status().ok()) << first.status();
  {
    Node third(*runtime, 3);
    EXPECT_TRUE(first.AwaitRecordsOf({"m2", "m3"}));
    EXPECT_TRUE(second.AwaitRecordsOf({"m1", "m3"}));
    EXPECT_TRUE(third.AwaitRecordsOf({"m1", "m2"}));
    std::promise<void> spread;
    third.OnLoop([&] {
      third.participant().Put({kNetwork, "table", "more", "y", ""});
      third.participant().Spread(kNetwork, 10s, [&] { spread.set_value(); });
    });
    spread.get_future().wait();
    std::promise<void> left;
    third.OnLoop([&] { third.participant().Leave([&] { left.set_value(); }); });
    left.get_future().wait();
  }
  EXPECT_TRUE(first.AwaitRecordsOf({"m2"}));
  EXPECT_TRUE(second.AwaitRecordsOf({"m1"}));
}

TEST(SocketTest, ATakenPortIsNamed) {
  const auto runtime = MakeRuntime();
  Node first(*runtime, 1);
  const Node again(*runtime, 1);
  EXPECT_NE(again.status().message().find("port 17946"), std::string::npos) << again.status();
}

TEST(SocketTest, InvalidAndExcessClientsAreDisconnected) {
  const auto runtime = MakeRuntime();
  Node node(*runtime, 1);
  Stranger plain(Address(1));
  plain.Say("GET / HTTP/1.1\r\n\r\n");
  EXPECT_TRUE(plain.IsDisconnected());
  Stranger large(Address(1));
  large.Say("\x0a\x7f\xff\xff\xff");
  EXPECT_TRUE(large.IsDisconnected());
  Stranger wrong_key(Address(1));
  wrong_key.Say(std::string("\x0a\0\0\0\x1d\x01", 6) + std::string(28, 'x'));
  EXPECT_TRUE(wrong_key.IsDisconnected());
  // One address may have at most 16 open streams, so a further connection is closed.
  std::vector<std::unique_ptr<Stranger>> silent;
  silent.reserve(16);
  for (int i = 0; i < 16; ++i) silent.push_back(std::make_unique<Stranger>(Address(1)));
  EXPECT_TRUE(Stranger(Address(1)).IsDisconnected());
}

TEST(SocketTest, IdleClientsAreEvictedForAMember) {
  const auto runtime = MakeRuntime();
  Node first(*runtime, 1);
  std::vector<std::unique_ptr<Stranger>> silent(128);
  int number = 0;
  for (auto& one : silent) one = std::make_unique<Stranger>(Address(1), Address(10 + number++ % 8));
  Node second(*runtime, 2);
  EXPECT_TRUE(first.AwaitRecordsOf({"m2"}));
  EXPECT_TRUE(silent.front()->IsDisconnected());
}

}  // namespace
}  // namespace swarm::gossip
