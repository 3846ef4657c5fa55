#include "peer.h"

#include <atomic>
#include <chrono>
#include <utility>

#include "health_check.h"
#include "other_log.h"
#include "swarm/rpc_typed.h"
#include "swarmkit/v1/raft.calls.h"
#include "wire.h"

namespace swarm::raft {
namespace {

namespace pb = ::docker::swarmkit::v1;

// As SwarmKit's managers have it.
constexpr Duration kSendTimeout = std::chrono::seconds(2);
// For the next piece of a snapshot to leave, and for the answer after the last one.
constexpr Duration kPieceTimeout = std::chrono::seconds(30);
// For a whole snapshot in one message.
constexpr Duration kWholeTimeout = std::chrono::minutes(4);
constexpr Duration kProbeTimeout = std::chrono::seconds(2);
constexpr Duration kQuestionPause = std::chrono::seconds(5);
constexpr std::size_t kMaxQueued = 4096;
// What appends are joined up to; well below what peers take.
constexpr std::size_t kMaxJoinedBytes = 1 << 20;

std::size_t BytesOf(const Message& message) {
  std::size_t bytes = 0;
  for (const Entry& entry : message.entries) bytes += EncodedBytes(entry);
  return bytes;
}

bool JoinAppend(Message& last, Message& next) {
  const bool follows = next.index == last.index + last.entries.size();
  if (!follows || BytesOf(last) + BytesOf(next) > kMaxJoinedBytes) return false;
  for (Entry& entry : next.entries) last.entries.push_back(std::move(entry));
  last.commit = std::max(last.commit, next.commit);
  return true;
}

bool Join(Message& last, Message& next) {
  if (last.type != next.type || last.term != next.term) return false;
  switch (next.type) {
    case MessageType::kAppend:
      return JoinAppend(last, next);
    case MessageType::kAppendResponse:
      if (last.reject || next.reject || next.index < last.index) return false;
      last = std::move(next);
      return true;
    case MessageType::kHeartbeat:
    case MessageType::kHeartbeatResponse:
      if (last.context != next.context) return false;
      last = std::move(next);
      return true;
    default:
      return false;
  }
}

}  // namespace

// The group has removed this member, or the cluster has removed the whole node.
bool SaysRemoved(const Status& outcome) {
  return outcome.cause() == Cause::kMemberRemoved ||
         (outcome.code() == Code::kPermissionDenied && outcome.cause() == Cause::kNodeRemoved);
}

// One stream with all pieces of one snapshot, each sent once the one before has left.
class SnapshotStream : public std::enable_shared_from_this<SnapshotStream> {
 public:
  SnapshotStream(std::shared_ptr<Channel> channel, const Clock& clock, const Message& message,
                 Function<void(Status)> done)
      : channel_(std::move(channel)),
        stream_(channel_->Open(pb::Raft::kStreamRaftMessage.path, {})),
        clock_(clock),
        pieces_(message),
        done_(std::move(done)) {}

  void Begin() {
    Note();
    stream_->Read([self = shared_from_this()](Result<std::optional<::swarm::Payload>> reply) {
      self->OnReply(reply.ok() ? Status::Ok() : reply.status());
    });
    SendNext();
  }

  // [any] The whole may take as long as the way needs; only standing still is an end.
  void EndIfStuck() {
    if (clock_.SteadyNow() - moved_.load() > kPieceTimeout) stream_->Cancel();
  }

 private:
  void Note() { moved_ = clock_.SteadyNow(); }

  void SendNext() {
    if (pieces_.done()) return stream_->CloseSend();
    stream_->Send(::swarm::Payload::Of(pieces_.Next()), [self = shared_from_this()](bool sent) {
      self->Note();
      if (sent) self->SendNext();  // else the reply says why
    });
  }

  void OnReply(Status outcome) {
    if (outcome.code() == Code::kUnimplemented) return SendWhole();
    Function<void(Status)> done = std::exchange(done_, nullptr);
    if (done) done(std::move(outcome));
  }

  // A Docker Engine from before SwarmKit had streams.
  void SendWhole() {
    pb::ProcessRaftMessageRequest request;
    *request.mutable_message() = pieces_.Whole();
    CallOptions options;
    options.timeout = kWholeTimeout;
    CallUnary(*channel_, pb::Raft::kProcessRaftMessage, std::move(options), std::move(request),
              [done = std::exchange(done_, nullptr)](auto reply) mutable {
                if (done) done(reply.ok() ? Status::Ok() : reply.status());
              });
  }

  const std::shared_ptr<Channel> channel_;
  const std::shared_ptr<ClientStream> stream_;
  const Clock& clock_;
  SnapshotPieces pieces_;
  std::atomic<SteadyTime> moved_{};  // when the last piece left
  Function<void(Status)> done_;
};

Result<std::shared_ptr<Channel>> DialManager(Network& network, const std::string& address,
                                             const std::string& node_id) {
  DialOptions options;
  // Every certificate has its node's ID among its names, also that of a Docker Engine.
  options.server_name = node_id.empty() ? "swarm-manager" : node_id;
  return network.Dial(address, std::move(options));
}

void Enqueue(std::deque<Message>& queue, Message message) {
  if (!queue.empty() && Join(queue.back(), message)) return;
  queue.push_back(std::move(message));
}

Peer::Peer(RaftId id, std::string address, std::string node_id, std::shared_ptr<PeerParts> parts)
    : id_(id),
      parts_(std::move(parts)),
      address_(std::move(address)),
      node_id_(std::move(node_id)) {}

void Peer::SetAddress(std::string address, std::string node_id) {
  std::shared_ptr<Channel> dropped;  // its end may call back
  const std::lock_guard lock(mutex_);
  if (address == address_ && node_id == node_id_) return;
  address_ = std::move(address);
  node_id_ = std::move(node_id);
  dropped.swap(channel_);
}

void Peer::Stop() {
  const std::lock_guard lock(mutex_);
  stopped_ = true;
}

Result<std::shared_ptr<Channel>> Peer::Connect(std::unique_lock<std::mutex>& lock) {
  if (channel_) return channel_;
  const std::string address = address_;
  const std::string node_id = node_id_;
  lock.unlock();
  Result<std::shared_ptr<Channel>> dialled = parts_->dial(address, node_id);
  lock.lock();
  if (dialled.ok() && address == address_ && node_id == node_id_) channel_ = *dialled;
  return dialled;
}

std::shared_ptr<Channel> Peer::channel() {
  std::unique_lock lock(mutex_);
  const Result<std::shared_ptr<Channel>> connected = Connect(lock);
  return connected.ok() ? *connected : nullptr;
}

std::shared_ptr<Channel> Peer::NewChannel() {
  std::unique_lock lock(mutex_);
  const std::string address = address_;
  const std::string node_id = node_id_;
  lock.unlock();
  const Result<std::shared_ptr<Channel>> dialled = parts_->dial(address, node_id);
  return dialled.ok() ? *dialled : nullptr;
}

std::string Peer::address() {
  const std::lock_guard lock(mutex_);
  return address_;
}

// Heartbeats are sent all the time, so they also notice a snapshot that stands still.
void Peer::Send(Message message) {
  if (message.type == MessageType::kSnapshot) return SendSnapshot(std::move(message));
  AskWhoeverIsThere(message);
  if (message.type == MessageType::kPreVote) RedialIfRefused();
  std::unique_lock lock(mutex_);
  if (stopped_) return;
  if (const std::shared_ptr<SnapshotStream> snapshot = snapshot_.lock()) {
    lock.unlock();
    snapshot->EndIfStuck();
    lock.lock();
  }
  if (queue_.size() >= kMaxQueued) {
    lock.unlock();
    return Tell(Status(Code::kUnavailable, "peer is unreachable"));
  }
  Enqueue(queue_, std::move(message));
  SendNext(std::move(lock));
}

void Peer::SendNext(std::unique_lock<std::mutex> lock) {
  if (sending_ || queue_.empty()) return;
  sending_ = true;
  const Result<std::shared_ptr<Channel>> channel = Connect(lock);
  if (!channel.ok()) {
    queue_.clear();
    lock.unlock();
    return OnSent(channel.status());
  }
  Message message = std::move(queue_.front());
  queue_.pop_front();
  lock.unlock();
  SendUnary(*channel, std::move(message));
}

void Peer::SendUnary(const std::shared_ptr<Channel>& channel, Message message) {
  pb::ProcessRaftMessageRequest request;
  *request.mutable_message() = ToWire(message);
  CallOptions options;
  options.timeout = kSendTimeout;
  CallUnary(*channel, pb::Raft::kProcessRaftMessage, std::move(options), std::move(request),
            [self = shared_from_this()](auto reply) {
              self->OnSent(reply.ok() ? Status::Ok() : reply.status());
            });
}

// Another manager at the member's address may be the only one left that can tell this manager of
// its removal, or of a restore. Its answer says nothing about whether the member is reachable.
void Peer::AskWhoeverIsThere(const Message& message) {
  if (message.type != MessageType::kHeartbeat && message.type != MessageType::kPreVote &&
      message.type != MessageType::kVote)
    return;
  const SteadyTime now = parts_->clock->SteadyNow();
  {
    const std::lock_guard lock(mutex_);
    if (stopped_ || !wrong_node_possible_ || node_id_.empty() || now < next_question_) return;
    next_question_ = now + kQuestionPause;
  }
  const Result<std::shared_ptr<Channel>> channel = parts_->dial(address(), kAnyManager);
  if (!channel.ok()) return;
  pb::ProcessRaftMessageRequest request;
  *request.mutable_message() = ToWire(message);
  CallOptions options;
  options.timeout = kSendTimeout;
  CallUnary(**channel, pb::Raft::kProcessRaftMessage, std::move(options), std::move(request),
            [self = shared_from_this(), held = *channel](const auto& reply) {
              if (SaysRemoved(reply.status()) || IsOtherLog(reply.status()))
                self->Tell(reply.status());
            });
}

// [mutex_]
void Peer::Note(const Status& outcome) {
  last_try_ = outcome.code();
  wrong_node_possible_ = outcome.cause() == Cause::kHandshakeFailed;
}

void Peer::Heard() {
  std::shared_ptr<Channel> dropped;  // its end may call back
  const std::lock_guard lock(mutex_);
  if (sending_ || sending_snapshot_ || probing_) return;
  if (std::exchange(last_try_, Code::kOk) != Code::kOk) dropped.swap(channel_);
}

// A channel that was refused fails all calls for up to 5 s, even if the member is back. Probes and
// pre-votes are rare enough to get a new one.
void Peer::RedialIfRefused() {
  std::unique_lock lock(mutex_);
  const bool refused = last_try_ == Code::kUnavailable;
  lock.unlock();
  if (refused) Heard();
}

void Peer::OnSent(const Status& outcome) {
  Tell(outcome);
  std::unique_lock lock(mutex_);
  Note(outcome);
  sending_ = false;
  // What waits was said to somebody who may never hear it; raft says the needful again.
  if (!outcome.ok()) queue_.clear();
  SendNext(std::move(lock));
}

void Peer::SendSnapshot(Message message) {
  std::unique_lock lock(mutex_);
  if (stopped_ || sending_snapshot_) return;
  sending_snapshot_ = true;
  const Result<std::shared_ptr<Channel>> channel = Connect(lock);
  lock.unlock();
  if (!channel.ok()) return OnSnapshotSent(channel.status());
  const auto stream = std::make_shared<SnapshotStream>(
      *channel, *parts_->clock, message,
      [self = shared_from_this()](const Status& outcome) { self->OnSnapshotSent(outcome); });
  stream->Begin();
  lock.lock();
  snapshot_ = stream;
}

void Peer::OnSnapshotSent(const Status& outcome) {
  {
    const std::lock_guard lock(mutex_);
    sending_snapshot_ = false;
    Note(outcome);
    if (stopped_) return;
  }
  parts_->events->snapshot(id_, outcome.ok());
  Tell(outcome);
}

void Peer::Probe() {
  RedialIfRefused();
  std::unique_lock lock(mutex_);
  if (stopped_ || std::exchange(probing_, true)) return;
  const Result<std::shared_ptr<Channel>> channel = Connect(lock);
  lock.unlock();
  if (!channel.ok()) return OnProbed(channel.status());
  CheckHealth(*channel, kProbeTimeout,
              [self = shared_from_this()](const Status& health) { self->OnProbed(health); });
}

void Peer::OnProbed(const Status& outcome) {
  {
    const std::lock_guard lock(mutex_);
    probing_ = false;
    Note(outcome);
    if (stopped_) return;
  }
  parts_->events->activity(id_, outcome.ok());
  if (SaysRemoved(outcome)) parts_->events->removed(id_);
}

void Peer::Tell(const Status& outcome) {
  {
    const std::lock_guard lock(mutex_);
    if (stopped_) return;
  }
  parts_->events->activity(id_, outcome.ok());
  if (outcome.ok()) return;
  if (SaysRemoved(outcome)) return parts_->events->removed(id_);
  if (IsOtherLog(outcome)) parts_->events->other_log(outcome);
  parts_->events->unreachable(id_);
}

}  // namespace swarm::raft
