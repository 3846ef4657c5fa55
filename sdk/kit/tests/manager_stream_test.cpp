#include "kit/manager_stream.h"

#include <gmock/gmock.h>

#include "fakes/world.h"

namespace swarm::kit {
namespace {

using namespace std::chrono_literals;

// One connection, with its one stream.
struct Connection final : Channel, ClientStream, std::enable_shared_from_this<Connection> {
  std::shared_ptr<PendingCall> Call(std::string_view, CallOptions options, Payload,
                                    Function<void(Result<Payload>)> done) noexcept override {
    const Status answer(dead ? Code::kDeadlineExceeded : Code::kUnimplemented, "ping");
    timers.push_back(loop->After(dead ? options.timeout.value_or(24h) : 1ms,
                                 [answer, done = std::move(done)]() mutable { done(answer); }));
    return nullptr;
  }
  std::shared_ptr<ClientStream> Open(std::string_view, CallOptions) noexcept override {
    return shared_from_this();
  }
  void Send(Payload, Function<void(bool)> done) noexcept override { done(true); }
  void Read(Function<void(Result<std::optional<Payload>>)> done) noexcept override {
    reader = std::move(done);
  }
  void CloseSend() noexcept override {}
  void Cancel() noexcept override { cancelled = true; }

  Loop* loop = nullptr;
  bool dead = false;
  bool cancelled = false;
  std::vector<std::unique_ptr<Timer>> timers;
  Function<void(Result<std::optional<Payload>>)> reader;
};

class ManagerStreamTest : public testing::Test, public ManagerSource {
 protected:
  ManagerStreamTest() {
    stream_.Attach({loop_, this}, world_.runtime().NewRandom());
    world_.sim().RunFor(1s);
  }
  ~ManagerStreamTest() override { loop_->Stop(); }

  std::shared_ptr<Channel> Select() noexcept override {
    connections_.emplace_back(std::make_shared<Connection>())->loop = loop_.get();
    return connections_.back();
  }
  void Report(const std::shared_ptr<Channel>&, bool good) noexcept override {
    reports_ += good ? "+" : "-";
  }
  void SetManagers(std::vector<Peer>) noexcept override {}
  void OnSuspicion(const std::shared_ptr<Channel>&,
                   const std::function<void()>& suspect) noexcept override {
    suspect_ = suspect;
  }
  bool ReopensWithin(Duration time) {
    return world_.Until(
        [this, before = connections_.size()] { return connections_.size() > before; }, time);
  }

  fakes::World world_;
  std::shared_ptr<Loop> loop_ = world_.runtime().NewLoop("test", LoopKind::kShared);
  std::vector<std::shared_ptr<Connection>> connections_;
  std::function<void()> suspect_;
  std::string reports_;
  int received_ = 0;
  ManagerStream<pb::Peer, pb::Peer> stream_{
      loop_, {}, {.method = "/a.B/C"}, [this](const auto&) { ++received_; }};
};

TEST_F(ManagerStreamTest, LeavesASuspectedManagerOnlyIfItIsDead) {
  suspect_();
  EXPECT_FALSE(ReopensWithin(10min));
  connections_[0]->dead = true;
  suspect_();
  ASSERT_TRUE(ReopensWithin(1500ms));
  EXPECT_TRUE(connections_[0]->cancelled);
  for (const auto& connection : connections_) connection->reader(std::optional(Payload()));
  EXPECT_FALSE(ReopensWithin(1s));
  EXPECT_EQ(received_, 1);
  EXPECT_EQ(reports_, "-+");
}

TEST_F(ManagerStreamTest, PingsDetectADeadManagerThatIsNotSuspected) {
  connections_[0]->dead = true;
  EXPECT_TRUE(ReopensWithin(31s));
}

TEST_F(ManagerStreamTest, BacksOffLongerIfTheLeaderLacksThePlugin) {
  for (int i = 0; i < 8; ++i) {
    connections_.back()->reader(Status(Code::kUnimplemented, "unknown service"));
    ASSERT_TRUE(ReopensWithin(i == 0 ? 2s : 31s));
  }
  connections_.back()->reader(Status(Code::kUnimplemented, "unknown service"));
  EXPECT_FALSE(ReopensWithin(14s));
  EXPECT_EQ(reports_, "");
  stream_.Detach();
  EXPECT_FALSE(ReopensWithin(1h));
}

}  // namespace
}  // namespace swarm::kit
