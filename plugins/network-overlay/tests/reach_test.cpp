#include "reach.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <net/if.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cstring>
#include <functional>
#include <thread>

#include "icmp_echoes.h"
#include "swarm/simulation.h"

namespace swarm::network_overlay {
namespace {

using std::chrono::minutes;
using std::chrono::seconds;
using testing::ElementsAre;
using testing::IsEmpty;

// What the network does to packets.
struct FakeNetwork {
  std::function<bool(const std::string& address, std::size_t size)> passes =
      [](const std::string&, std::size_t) { return true; };
  std::vector<std::uint16_t> answered;
  std::map<std::string, int> asked;
  int packets = 0;
  int route_mtu = 1500;
};

class FakeEchoes final : public Echoes {
 public:
  explicit FakeEchoes(FakeNetwork& network) : network_(network) {}
  void Ask(const std::string& address, std::uint16_t number, std::size_t size) override {
    ++network_.packets;
    ++network_.asked[address];
    if (network_.passes(address, size)) network_.answered.push_back(number);
  }
  std::vector<std::uint16_t> Answered() override { return std::exchange(network_.answered, {}); }

 private:
  FakeNetwork& network_;
};

class FakeRoutes final : public HostRoutes {
 public:
  explicit FakeRoutes(FakeNetwork& network) : network_(network) {}
  int Mtu(const std::string& /*node*/) override { return network_.route_mtu; }
  void Probe(const std::string& /*node*/) override {}

 private:
  FakeNetwork& network_;
};

class ReachTest : public testing::Test {
 protected:
  ReachTest() {
    Do([this] {
      reach_ = std::make_unique<Reach>(*loop_, runtime().clock(), ReachOptions(),
                                       [this] { ++changes_; });
      reach_->Use(std::make_unique<FakeEchoes>(network_), std::make_unique<FakeRoutes>(network_));
      reach_->SetPeers({{"10.0.0.3", "172.16.0.3"}, {"10.0.0.4", "172.16.0.4"}});
    });
  }
  ~ReachTest() override {
    Do([this] { reach_.reset(); });
    loop_->Stop();
  }
  Runtime& runtime() { return machine_.runtime(); }
  void Do(std::function<void()> fn) {
    loop_->Post([fn = std::move(fn)] { fn(); });
    simulation_.Settle();
  }

  Simulation simulation_{5};
  Machine& machine_ = simulation_.AddMachine("node");
  const std::unique_ptr<Loop> loop_ = runtime().NewLoop("reach", LoopKind::kShared);
  FakeNetwork network_;
  int changes_ = 0;
  std::unique_ptr<Reach> reach_;
};

TEST_F(ReachTest, AClosedPortIsAFaultUntilItIsOpened) {
  simulation_.RunFor(minutes(5));
  EXPECT_EQ(reach_->Text(), "");
  EXPECT_EQ(changes_, 0);
  network_.passes = [](const std::string& to, std::size_t) { return to != "172.16.0.4"; };
  simulation_.RunFor(minutes(2));
  EXPECT_EQ(reach_->Text(), "10.0.0.4 udp/4789");
  network_.passes = [](const std::string&, std::size_t) { return true; };
  simulation_.RunFor(seconds(20));
  EXPECT_EQ(reach_->Text(), "");
  EXPECT_EQ(changes_, 2);
}

TEST_F(ReachTest, FindsThePathMtuToTheByteAndFollowsIt) {
  EXPECT_EQ(reach_->Measured().limit, 1500);
  EXPECT_FALSE(reach_->Measured().complete);
  for (const int path : {1400, 1499, 626, 627, 1280, 1500, 1279}) {
    network_.passes = [path](const std::string& to, std::size_t size) {
      return to != "172.16.0.3" || static_cast<int>(size) + 50 <= path;
    };
    simulation_.RunFor(seconds(20));
    EXPECT_EQ(reach_->Measured().limit, path);
    EXPECT_EQ(reach_->Measured().answered, path);
    EXPECT_TRUE(reach_->Measured().complete);
  }
  EXPECT_EQ(changes_, 0);
}

TEST_F(ReachTest, TheRouteMtuAppliesBeforeAnyEchoAndAboveTheEchoSize) {
  network_.route_mtu = 1400;
  Do([this] { reach_->SetPeers({{"10.0.0.5", "172.16.0.5"}}); });
  EXPECT_EQ(reach_->Measured().limit, 1400);
  simulation_.RunFor(seconds(5));
  EXPECT_EQ(reach_->Measured().answered, 1400);
  network_.route_mtu = 9000;
  simulation_.RunFor(minutes(1));
  EXPECT_EQ(reach_->Measured().limit, 9000);
  EXPECT_EQ(reach_->Measured().answered, 1500);
}

TEST_F(ReachTest, LostPacketsDoNotChangeThePathMtu) {
  network_.passes = [](const std::string&, std::size_t size) { return size <= 1350; };
  simulation_.RunFor(minutes(1));
  network_.passes = [this](const std::string&, std::size_t size) {
    return size <= 1350 && simulation_.random().Below(10) != 0;
  };
  for (int i = 0; i < 3600; ++i) {
    simulation_.RunFor(seconds(1));
    ASSERT_EQ(reach_->Measured().limit, 1400);
  }
}

TEST_F(ReachTest, ATooSmallPathMtuIsAFault) {
  network_.passes = [](const std::string& to, std::size_t size) {
    return to != "172.16.0.3" || size <= 450;
  };
  simulation_.RunFor(minutes(1));
  EXPECT_EQ(reach_->Text(), "10.0.0.3 mtu/1450");
  EXPECT_EQ(reach_->Measured().answered, 500);
}

TEST_F(ReachTest, ASmallerMtuToAnEngineIsAFaultOfItsOwn) {
  Do([this] { reach_->SetPeers({{"10.0.0.3", "172.16.0.3", false}, {"10.0.0.4", "172.16.0.4"}}); });
  network_.passes = [](const std::string& to, std::size_t size) {
    return to != "172.16.0.3" || size < 1450;
  };
  simulation_.RunFor(minutes(2));
  EXPECT_EQ(reach_->Text(), "10.0.0.3 mtu/1450");
  network_.passes = [](const std::string&, std::size_t) { return false; };
  simulation_.RunFor(minutes(2));
  EXPECT_EQ(reach_->Text(), "10.0.0.3 udp/4789; 10.0.0.4 udp/4789");
}

TEST_F(ReachTest, LostPacketsAreNoFault) {
  network_.passes = [this](const std::string&, std::size_t) {
    return simulation_.random().Below(10) != 0;
  };
  simulation_.RunFor(minutes(60 * 24));
  EXPECT_EQ(changes_, 0);
  EXPECT_GT(network_.packets, 10'000);
}

TEST_F(ReachTest, ANodeThatIsDownIsNoFault) {
  network_.passes = [](const std::string& to, std::size_t) { return to != "172.16.0.4"; };
  simulation_.RunFor(seconds(10));
  Do([this] {
    reach_->SetPeers({{"10.0.0.3", "172.16.0.3"}, {"10.0.0.4", "172.16.0.4", true, true}});
  });
  simulation_.RunFor(seconds(30));
  EXPECT_EQ(reach_->Text(), "");
  EXPECT_TRUE(reach_->IsSilent("10.0.0.4"));
  EXPECT_FALSE(reach_->IsSilent("10.0.0.3"));
  Do([this] { reach_->SetPeers({{"10.0.0.3", "172.16.0.3"}}); });
  simulation_.RunFor(minutes(5));
  EXPECT_EQ(changes_, 0);
  Do([this] { reach_->SetPeers({{"10.0.0.4", "172.16.0.4"}, {"10.0.0.5", ""}}); });
  simulation_.RunFor(minutes(5));
  EXPECT_EQ(reach_->Text(), "10.0.0.4 udp/4789");
  Do([this] { reach_->SetPeers({}); });
  EXPECT_EQ(reach_->Text(), "");
}

TEST_F(ReachTest, RepeatedFailuresOfAReportedPortAreAFault) {
  const auto tell = [this](bool works) {
    Do([this, works] { reach_->RecordPortResult("10.0.0.3", "tcp/7946", works); });
  };
  for (int i = 0; i < 4; ++i) tell(false);
  tell(true);
  for (int i = 0; i < 4; ++i) tell(false);
  EXPECT_EQ(reach_->Text(), "");
  tell(false);
  EXPECT_EQ(reach_->Text(), "10.0.0.3 tcp/7946");
  tell(true);
  tell(true);
  EXPECT_EQ(reach_->Text(), "");
  Do([this] { reach_->RecordPortResult("10.0.0.9", "tcp/7946", false); });
}

TEST_F(ReachTest, ManyNodesCostFewPacketsAndAShortText) {
  std::vector<ReachPeer> peers;
  peers.reserve(200);
  for (int i = 0; i < 200; ++i) {
    peers.push_back({"10.0.1." + std::to_string(i), "172.16.1." + std::to_string(i)});
  }
  Do([&] { reach_->SetPeers(peers); });
  network_.packets = 0;
  network_.asked.clear();
  simulation_.RunFor(seconds(110));
  EXPECT_EQ(network_.asked.size(), 200U);
  EXPECT_LE(network_.packets, 110 * 4);
  network_.passes = [](const std::string&, std::size_t) { return false; };
  simulation_.RunFor(minutes(20));
  EXPECT_LT(reach_->Text().size(), 1000U);
  EXPECT_THAT(reach_->Text(), testing::EndsWith("; 160 more"));
  // Without a means to send echoes, the faults stay as they are.
  Do([this] { reach_->Use(nullptr); });
  simulation_.RunFor(minutes(5));
  EXPECT_THAT(reach_->Text(), testing::EndsWith("; 160 more"));
}

// In a network namespace of its own, whose loopback takes packets of up to 1400 bytes.
TEST(IcmpEchoesTest, ReportsWhichEchoRequestsWereAnswered) {
  std::thread([] {
    if (unshare(CLONE_NEWNET) != 0) GTEST_SKIP() << "needs root";
    const int any = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    ifreq loopback{};
    std::strcpy(loopback.ifr_name, "lo");
    loopback.ifr_mtu = 1400;
    EXPECT_EQ(ioctl(any, SIOCSIFMTU, &loopback), 0);
    loopback.ifr_flags = IFF_UP;
    EXPECT_EQ(ioctl(any, SIOCSIFFLAGS, &loopback), 0);
    close(any);
    int calls = 0;
    auto echoes = OpenIcmpEchoes([&calls](Function<void()> fn) {
      ++calls;
      fn();
      return Status::Ok();
    });
    ASSERT_TRUE(echoes.ok()) << echoes.status();
    EXPECT_EQ(calls, 1);
    EXPECT_THAT((*echoes)->Answered(), IsEmpty());
    // Loopback answers before the call returns.
    (*echoes)->Ask("127.0.0.1", 7, 64);
    (*echoes)->Ask("127.0.0.1", 8, 1450);
    (*echoes)->Ask("no address", 9, 64);
    (*echoes)->Ask("127.0.0.1", 65535, 1400);
    EXPECT_THAT((*echoes)->Answered(), ElementsAre(7, 65535));
  }).join();
  const auto closed = OpenIcmpEchoes(
      [](Function<void()>) { return Status(Code::kUnavailable, "the switch is closed"); });
  EXPECT_EQ(closed.status().message(), "the switch is closed");
}

}  // namespace
}  // namespace swarm::network_overlay
