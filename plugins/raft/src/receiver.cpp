#include "receiver.h"

#include <chrono>
#include <utility>

#include "base/encoding.h"
#include "health_check.h"
#include "other_log.h"
#include "swarm/rpc_typed.h"
#include "swarmd/v1/managers.calls.h"
#include "swarmkit/v1/raft.calls.h"
#include "swarmkit/v1/snapshot.pb.h"
#include "wal/wire.h"
#include "wire.h"

namespace swarm::raft {
namespace {

namespace pb = ::docker::swarmkit::v1;

constexpr Duration kSenderDialBack = std::chrono::seconds(2);
// Reading a larger frame takes too long for the thread of all connections.
constexpr std::size_t kLargeFrame = 64 << 10;
constexpr std::ptrdiff_t kParsedAtOnce = 4 << 20;

Status MemberRemoved() {
  return {Code::kNotFound, "raft: member was removed from the cluster", Cause::kMemberRemoved};
}

// Piece by piece: the whole as messages would take several times the memory.
bool IsStore(std::string_view store) {
  const char* parsed = store.data();
  const auto parse_to = [&parsed](const char* end) {
    pb::StoreSnapshot piece;
    const bool good = piece.ParseFromArray(parsed, static_cast<int>(end - parsed));
    parsed = end;
    return good;
  };
  wal::FieldReader reader(store);
  while (reader.Next()) {
    if (reader.type() != wal::FieldReader::Type::kBytes) continue;
    const char* end = reader.bytes().data() + reader.bytes().size();
    if (end - parsed >= kParsedAtOnce && !parse_to(end)) return false;
  }
  return reader.ok() && parse_to(store.data() + store.size());
}

// A snapshot that cannot be taken apart must not replace anything: some peers send such.
Status ReadSnapshotData(Message& message) {
  if (message.type != MessageType::kSnapshot) return Status::Ok();
  if (message.snapshot->data->empty()) {
    return {Code::kInvalidArgument, "a snapshot without content"};
  }
  SWARM_ASSIGN_OR_RETURN(const consensus::SnapshotParts parts,
                         consensus::SplitSnapshot(*message.snapshot->data));
  Snapshot snapshot = *message.snapshot;
  snapshot.listed = VotersOf(parts.membership);
  message.snapshot = std::make_shared<const Snapshot>(std::move(snapshot));
  if (IsStore(parts.store)) return Status::Ok();
  return {Code::kInvalidArgument, "the snapshot's part for the store is damaged; send it again"};
}

// Puts the frames of one stream together and has the whole processed. Peers send everything in
// streams, so what is small is not sent to another thread.
class Assembly : public std::enable_shared_from_this<Assembly> {
 public:
  Assembly(std::weak_ptr<Receiver> receiver, ServerStreamPtr stream)
      : receiver_(std::move(receiver)), stream_(std::move(stream)) {}

  void ReadNext() {
    stream_->Read([self = shared_from_this()](std::optional<::swarm::Payload> frame) {
      self->large_ = self->large_ || (frame && frame->ByteSize() > kLargeFrame);
      if (!self->large_) return self->OnFrame(std::move(frame));
      const auto receiver = self->receiver_.lock();
      if (!receiver) return;
      receiver->Aside(
          [self, frame = std::move(frame)]() mutable { self->OnFrame(std::move(frame)); });
    });
  }

 private:
  void OnFrame(std::optional<::swarm::Payload> frame) {
    if (!frame) return OnEnd();
    if (Status taken = Take(*frame); !taken.ok()) return stream_->Finish(std::move(taken));
    frame.reset();
    ReadNext();
  }

  Status Take(const ::swarm::Payload& frame) {
    SWARM_ASSIGN_OR_RETURN(const auto request, frame.As<pb::StreamRaftMessageRequest>());
    if (!request->has_message()) {
      return {Code::kInvalidArgument, "a frame without a raft message"};
    }
    const raftpb::Message& piece = request->message();
    if (!std::exchange(begun_, true)) {
      whole_ = piece;
      return Status::Ok();
    }
    if (piece.index() != whole_.index()) {
      return {Code::kInvalidArgument,
              "Raft message chunk with index " + std::to_string(piece.index()) +
                  " is different from the previously received raft message index " +
                  std::to_string(whole_.index())};
    }
    if (piece.type() != raftpb::MsgSnap) {
      return {Code::kInvalidArgument, "Raft message chunk is not of type 7"};
    }
    whole_.mutable_snapshot()->mutable_data()->append(piece.snapshot().data());
    return Status::Ok();
  }

  void OnEnd() {
    if (stream_->context()->cancelled()) return;
    if (!begun_) {
      return stream_->Finish({Code::kInvalidArgument, "a stream without a raft message"});
    }
    const auto receiver = receiver_.lock();
    if (!receiver) return;
    receiver->Process(
        *stream_->context(), std::move(whole_), [self = shared_from_this()](Status outcome) {
          if (!outcome.ok()) return self->stream_->Finish(std::move(outcome));
          self->stream_->Send(::swarm::Payload::Of(pb::StreamRaftMessageResponse()), [](bool) {});
          self->stream_->Finish(Status::Ok());
        });
  }

  // A follower's LeaderWatch keeps a stream open, which may outlast this member.
  const std::weak_ptr<Receiver> receiver_;
  const ServerStreamPtr stream_;
  raftpb::Message whole_;
  bool begun_ = false;
  bool large_ = false;
};

class StreamOfRaft final : public StreamHandler {
 public:
  explicit StreamOfRaft(std::weak_ptr<Receiver> receiver) : receiver_(std::move(receiver)) {}
  void Open(ServerStreamPtr stream) noexcept override {
    std::make_shared<Assembly>(receiver_, std::move(stream))->ReadNext();
  }

 private:
  const std::weak_ptr<Receiver> receiver_;
};

template <class Response>
auto ReplyWith(UnaryReply reply) {
  return [reply = std::move(reply)](Status outcome) mutable {
    if (!outcome.ok()) return reply(std::move(outcome));
    reply(::swarm::Payload::Of(Response()));
  };
}

}  // namespace

Receiver::Receiver(Runtime& runtime, std::shared_ptr<Driver> driver,
                   std::shared_ptr<RpcTransport> transport,
                   std::shared_ptr<MembershipService> membership)
    : driver_(std::move(driver)),
      transport_(std::move(transport)),
      membership_(std::move(membership)),
      aside_(runtime.NewLoop("raft-receiver", LoopKind::kBlocking)) {}

void Receiver::Stop() {
  registrations_.clear();
  aside_->Stop();
}

Status Receiver::Register(Router& router) {
  const std::weak_ptr<Receiver> weak = weak_from_this();
  const auto keep = [this](Result<std::unique_ptr<Registration>> made) -> Status {
    SWARM_ASSIGN_OR_RETURN(registrations_.emplace_back(), std::move(made));
    return Status::Ok();
  };
  const auto add = [&](auto method, auto serve) {
    return keep(RegisterMethod(router, method, std::move(serve)));
  };
  SWARM_RETURN_IF_ERROR(
      add(pb::Raft::kProcessRaftMessage,
          [weak](const CallContextPtr& context, const auto& request, UnaryReply reply) {
            auto self = weak.lock();
            if (!self) return;
            auto done = ReplyWith<pb::ProcessRaftMessageResponse>(std::move(reply));
            if (!request->has_message()) return done(Status::Ok());
            self->Process(*context, request->message(), std::move(done));
          }));
  SWARM_RETURN_IF_ERROR(
      keep(router.Register(pb::Raft::kStreamRaftMessage.path,
                           std::shared_ptr<StreamHandler>(std::make_shared<StreamOfRaft>(weak)))));
  SWARM_RETURN_IF_ERROR(
      add(pb::Raft::kResolveAddress,
          [weak](const CallContextPtr&, const auto& request, UnaryReply reply) {
            auto self = weak.lock();
            if (!self) return;
            const MemberTable& table = self->driver_->table();
            if (!table.IsMember(table.self())) {
              return reply(Status(Code::kUnknown, "raft: node is not yet part of a raft cluster"));
            }
            pb::ResolveAddressResponse response;
            response.set_addr(table.AddressOf(RaftId(request->raft_id())));
            if (response.addr().empty()) {
              return reply(Status(Code::kNotFound,
                                  "member " + base::FormatHex(request->raft_id()) + " not found"));
            }
            reply(::swarm::Payload::Of(std::move(response)));
          }));
  SWARM_RETURN_IF_ERROR(
      add(swarmd::v1::Managers::kGetTiming,
          [weak](const CallContextPtr&, const auto&, UnaryReply reply) {
            auto self = weak.lock();
            if (!self) return;
            const Driver& driver = *self->driver_;
            reply(::swarm::Payload::Of(TellTiming(driver.profile(), driver.options())));
          }));
  SWARM_RETURN_IF_ERROR(add(swarmd::v1::Managers::kIdentifyLog,
                            [weak](const CallContextPtr& context, const auto&, UnaryReply reply) {
                              auto self = weak.lock();
                              if (!self || !context->caller()) return;
                              auto log =
                                  DescribeLog(self->driver_->table(), context->caller()->node_id);
                              if (!log.ok()) return reply(log.status());
                              reply(::swarm::Payload::Of(*std::move(log)));
                            }));
  SWARM_RETURN_IF_ERROR(add(pb::RaftMembership::kJoin, [weak](const CallContextPtr& context,
                                                              const auto& request,
                                                              UnaryReply reply) {
    auto self = weak.lock();
    if (!self) return;
    if (!context->caller()) {
      return reply(Status(Code::kPermissionDenied, "no client certificates in request"));
    }
    self->membership_->Join(context->caller()->node_id, context->remote_address(), request->addr(),
                            [reply = std::move(reply)](Result<pb::JoinResponse> joined) mutable {
                              if (!joined.ok()) return reply(joined.status());
                              reply(::swarm::Payload::Of(*std::move(joined)));
                            });
  }));
  return add(pb::RaftMembership::kLeave,
             [weak](const CallContextPtr&, const auto& request, UnaryReply reply) {
               auto self = weak.lock();
               if (!self) return;
               if (!request->has_node()) {
                 return reply(Status(Code::kInvalidArgument, "no node information provided"));
               }
               self->membership_->Remove(RaftId(request->node().raft_id()),
                                         ReplyWith<pb::LeaveResponse>(std::move(reply)));
             });
}

void Receiver::Process(const CallContext& context, raftpb::Message wire,
                       Function<void(Status)> done) {
  const MemberTable& table = driver_->table();
  const RaftId from(wire.from());
  if (RaftId(wire.to()) != table.self() && table.log_id() != 0 && !table.IsMember(from)) {
    Status refusal = OtherLog(table.AddressOf(table.self()));
    driver_->ReportOtherLog(refusal);
    return done(std::move(refusal));
  }
  if (table.IsRemoved(from)) return done(MemberRemoved());
  // The sender would take an OK for a sign that the other member lives.
  if (RaftId(wire.to()) != table.self() && table.self() != kNobody) {
    return done(Status(Code::kFailedPrecondition,
                       "this manager is not the raft member " + base::FormatHex(wire.to())));
  }
  std::optional<Message> message = FromWire(std::move(wire));
  // Forwarded proposals are never taken: a leader would not know whom to tell.
  if (!message || message->type == MessageType::kProposal || message->to != table.self()) {
    return done(Status::Ok());
  }
  const std::string known_as = table.NodeOf(from);
  if (context.caller() && !known_as.empty() && context.caller()->node_id != known_as) {
    return done(
        Status(Code::kPermissionDenied, "Permission denied: node " + context.caller()->node_id +
                                            " speaks for the raft member of node " + known_as));
  }
  if (Status good = ReadSnapshotData(*message); !good.ok()) return done(std::move(good));
  transport_->Heard(from);
  if (message->type == MessageType::kVote) {
    return AfterDialBack(*std::move(message), std::move(done));
  }
  driver_->ReportHeard(from);
  driver_->Receive(*std::move(message));
  done(Status::Ok());
}

// A candidate that cannot be reached could win, and then lead nobody.
void Receiver::AfterDialBack(Message vote, Function<void(Status)> done) {
  std::shared_ptr<Channel> channel = transport_->ChannelTo(vote.from);
  if (!channel) return done(Status::Ok());
  CheckHealth(std::move(channel), kSenderDialBack,
              [driver = driver_, vote = std::move(vote),
               done = std::move(done)](const Status& health) mutable {
                if (health.ok()) {
                  driver->ReportActivity(vote.from, true);
                  driver->Receive(std::move(vote));
                }
                done(Status::Ok());
              });
}

}  // namespace swarm::raft
