// Incoming messages from other managers, and the thread on which they are parsed.
#include <gmock/gmock.h>

#include "group/group_rig.h"
#include "rpc/call_state.h"
#include "wire.h"

namespace swarm::raft::testing {
namespace {

using ::testing::HasSubstr;

// A stream from one manager to another, whose frames the test supplies.
class IncomingStream final : public ServerStream {
 public:
  IncomingStream()
      : context_(std::make_shared<rpc::CallState>(
            rpc::CallInfo{.method = "/docker.swarmkit.v1.Raft/StreamRaftMessage",
                          .listener = Listener::kRemote,
                          .caller = std::make_shared<const std::optional<Identity>>(
                              Identity{"node-9", "cluster", {"swarm-manager"}}),
                          .remote_address = "m9:4242",
                          .metadata = {},
                          .deadline = std::nullopt})) {}

  const CallContextPtr& context() const noexcept override { return context_; }
  void Read(Function<void(std::optional<::swarm::Payload>)> done) noexcept override {
    read_ = std::move(done);
  }
  void Send(::swarm::Payload, Function<void(bool)> done) noexcept override { done(true); }
  void Finish(Status status) noexcept override {
    if (!outcome) outcome = std::move(status);
  }

  // Delivers a frame as the shared connection thread does, which must not be blocked for long.
  void Deliver(std::optional<::swarm::Payload> frame) {
    std::exchange(read_, nullptr)(std::move(frame));
  }

  std::optional<Status> outcome;

 private:
  const CallContextPtr context_;
  Function<void(std::optional<::swarm::Payload>)> read_;
};

class ReceiverTest : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(rig_.Form());
    rig_.router(0).Stream(stream_);
  }

  GroupRig rig_{1, 1};
  std::shared_ptr<IncomingStream> stream_ = std::make_shared<IncomingStream>();
};

TEST_F(ReceiverTest, SmallFramesAreParsedOnTheConnectionsThread) {
  stream_->Deliver(::swarm::Payload::FromBytes(std::string(1000, '\xff')));
  ASSERT_TRUE(stream_->outcome);
  EXPECT_EQ(stream_->outcome->code(), Code::kInvalidArgument);
}

// Parsing a snapshot takes seconds, and meanwhile no connection would be served.
TEST_F(ReceiverTest, LargeSnapshotsAreParsedOnAnotherThread) {
  const std::string store(200'000, '\xff');
  Snapshot snapshot;
  snapshot.position = {Index(100), Term(9)};
  snapshot.data = MakePayload(consensus::SnapshotHead({}, store.size()) + store);
  SnapshotPieces pieces({.type = MessageType::kSnapshot,
                         .to = rig_.IdOf(0),
                         .from = RaftId(9),
                         .term = Term(9),
                         .snapshot = std::make_shared<const Snapshot>(std::move(snapshot))},
                        100'000);
  while (!pieces.done()) {
    stream_->Deliver(::swarm::Payload::Of(pieces.Next()));
    rig_.simulation().Settle();
    ASSERT_EQ(stream_->outcome, std::nullopt);
  }
  stream_->Deliver(std::nullopt);
  EXPECT_EQ(stream_->outcome, std::nullopt) << "the snapshot must not be parsed on this thread";
  rig_.simulation().Settle();
  ASSERT_TRUE(stream_->outcome);
  EXPECT_THAT(stream_->outcome->message(), HasSubstr("part for the store is damaged"));
}

// A Docker Engine writes a later list of voters into a snapshot's metadata. Here that list has only
// this member, while the data lists three. The receiver must use the three, so it cannot elect
// itself.
TEST_F(ReceiverTest, TheMembersInASnapshotsDataOverrideItsMetadataAlsoAfterARestart) {
  const RaftId self = rig_.IdOf(0);
  consensus::Membership in_data;
  for (const RaftId id : {self, RaftId(8), RaftId(9)})
    in_data.members[id.value()].set_raft_id(id.value());
  const Snapshot patched{
      {Index(100), Term(9)}, {.voters = {self}}, MakePayload(consensus::SnapshotHead(in_data, 0))};
  SnapshotPieces pieces({.type = MessageType::kSnapshot,
                         .to = self,
                         .from = RaftId(9),
                         .term = Term(9),
                         .snapshot = std::make_shared<const Snapshot>(patched)});
  stream_->Deliver(::swarm::Payload::Of(pieces.Next()));
  stream_->Deliver(std::nullopt);
  for (int start = 0; start < 2; ++start) {
    ASSERT_TRUE(rig_.RunUntil([this] { return rig_.raft(0).Members().size() == 3; }));
    rig_.simulation().Settle();
    EXPECT_FALSE(rig_.RunUntil([this] { return rig_.Leader() == 0; }, std::chrono::seconds(30)));
    rig_.Crash(0);
    rig_.Start(0);
  }
}

TEST_F(ReceiverTest, AMessageForAnotherMemberIsRefused) {
  docker::swarmkit::v1::StreamRaftMessageRequest request;
  *request.mutable_message() = ToWire(
      {.type = MessageType::kHeartbeat, .to = RaftId(8), .from = RaftId(9), .term = Term(9)});
  stream_->Deliver(::swarm::Payload::Of(std::move(request)));
  stream_->Deliver(std::nullopt);
  ASSERT_TRUE(stream_->outcome);
  EXPECT_THAT(stream_->outcome->message(), HasSubstr("not the raft member 8"));
}

TEST_F(ReceiverTest, LargeFramesAreParsedOnAnotherThread) {
  stream_->Deliver(::swarm::Payload::FromBytes(std::string(100'000, '\xff')));
  EXPECT_EQ(stream_->outcome, std::nullopt);
  rig_.simulation().Settle();
  ASSERT_TRUE(stream_->outcome);
  EXPECT_EQ(stream_->outcome->code(), Code::kInvalidArgument);
}

}  // namespace
}  // namespace swarm::raft::testing
