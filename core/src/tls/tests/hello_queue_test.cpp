#include "tls/hello_queue.h"

#include <gtest/gtest.h>
#include <sys/socket.h>

#include <array>
#include <chrono>
#include <map>
#include <string>

namespace swarm::tls {
namespace {

using std::chrono::seconds;

class HelloQueueTest : public testing::Test {
 protected:
  void AddPeer(const std::string& name, seconds at = {}) {
    std::array<int, 2> ends{};
    ASSERT_EQ(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()), 0);
    ASSERT_EQ(send(ends[0], "\x16", 1, 0), 1);
    clients_.emplace(name, Fd(ends[0]));
    queue_.Add({Fd(ends[1]), name, SteadyTime(at)});
  }
  // Takes all peers, and returns their names in order.
  std::string TakeAll(seconds at = {}) {
    std::string names;
    while (const auto peer = queue_.Take(SteadyTime(at))) names += peer->address;
    return names;
  }

  std::map<std::string, Fd> clients_;
  std::map<std::string, Code> dropped_;
  HelloQueue queue_{3, seconds(10), [this](const std::string& name, const Status& why) {
                      dropped_[name] = why.code();
                    }};
};

TEST_F(HelloQueueTest, TheNewestIsAnsweredFirstAndTheOldestMakesRoom) {
  for (const char* name : {"a", "b", "c", "d"}) AddPeer(name);
  EXPECT_EQ(TakeAll(), "dcb");
  EXPECT_EQ(dropped_, (std::map<std::string, Code>{{"a", Code::kResourceExhausted}}));
}

TEST_F(HelloQueueTest, DisconnectedAndExpiredPeersAreDropped) {
  AddPeer("a");
  AddPeer("b", seconds(5));
  AddPeer("c", seconds(6));
  clients_.erase("c");
  EXPECT_EQ(TakeAll(seconds(11)), "b");
  EXPECT_EQ(dropped_, (std::map<std::string, Code>{{"a", Code::kResourceExhausted},
                                                   {"c", Code::kCancelled}}));
}

}  // namespace
}  // namespace swarm::tls
