#include "broker.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>

#include "client_call.h"
#include "kit/caller.h"
#include "relay_call.h"
#include "swarm/bind.h"

namespace swarm::task_streams {
namespace {

constexpr Duration kFirstMessageTimeout = std::chrono::seconds(30);

// An agent serves at most 256 streams. Users other than administrators may open only this many.
constexpr std::size_t kMaxNonAdminStreamsPerNode = 224;

// The number of streams by the name of their holder.
using Counts = std::map<std::string, std::size_t>;

std::string LargestHolder(const Counts& counts) {
  const auto most = std::ranges::max_element(counts, {}, &Counts::value_type::second);
  return most == counts.end() ? "" : "; " + most->first + " holds " + std::to_string(most->second);
}

Status ManagerStopping() { return {Code::kUnavailable, "the manager is stopping"}; }

}  // namespace

Broker::Broker(Parts parts)
    : parts_(std::move(parts)),
      orders_(std::make_shared<Orders>(parts_.weak_loop, parts_.runtime.NewRandom())) {}

void Broker::ReadFirst(ServerStreamPtr stream,
                       Function<Status(const ServerStreamPtr&, const Payload&)> then) {
  if (stopped_) return stream->Finish(ManagerStopping());
  const std::uint64_t key = next_key_++;
  stream->Read(
      Bind(parts_.weak_loop, weak_from_this(),
           [this, key, then = std::move(then)](const std::optional<Payload>& first) mutable {
             const auto opening = opening_.extract(key);
             if (opening.empty()) return;
             const ServerStreamPtr& open = opening.mapped().stream;
             const Status status =
                 first ? then(open, *first) : Status(Code::kInvalidArgument, "no request was sent");
             if (!status.ok()) open->Finish(status);
           }));
  auto timeout = parts_.loop.After(kFirstMessageTimeout, [this, key] {
    const auto opening = opening_.extract(key);
    opening.mapped().stream->Finish({Code::kDeadlineExceeded, "no request was sent in time"});
  });
  opening_[key] = {std::move(stream), std::move(timeout)};
}

template <class Kind, class... Arguments>
std::shared_ptr<Kind> Broker::Add(Calls* calls, const ServerStreamPtr& stream, const Holder& holder,
                                  Arguments... arguments) {
  const std::uint64_t key = next_key_++;
  auto call = std::make_shared<Kind>(Call::Parts{parts_.loop, parts_.weak_loop, *orders_, stream,
                                                 holder, [calls, key] { calls->erase(key); }},
                                     std::move(arguments)...);
  calls->emplace(key, OpenCall{call, holder});
  stream->context()->OnCancel(Bind(parts_.weak_loop, std::weak_ptr(call), [raw = call.get()] {
    raw->End({Code::kCancelled, "the caller has disconnected"});
  }));
  return call;
}

void Broker::OnClient(ServerStreamPtr stream, Request::StartCase kind) {
  ReadFirst(std::move(stream), [this, kind](const ServerStreamPtr& open, const Payload& first) {
    return StartClient(open, first, kind);
  });
}

Status Broker::StartClient(const ServerStreamPtr& stream, const Payload& first,
                           Request::StartCase kind) {
  SWARM_ASSIGN_OR_RETURN(const auto request, task_link::ParseRequest(first));
  SWARM_RETURN_IF_ERROR(task_link::CheckFirstRequest(*request, kind));
  SWARM_ASSIGN_OR_RETURN(Target target, FindTarget(*parts_.store.Read(), *request));
  const access::Caller caller = access::CallerOf(*stream->context());
  // The name is sent as metadata, which must be ASCII. A grant's name is ASCII, but a certificate's
  // name need not be.
  const Holder holder{
      caller.kind == access::Caller::Kind::kCertificate ? "a certificate" : caller.Text(),
      caller.restricted() && caller.role != access::Role::kAdmin, target.node_id};
  SWARM_RETURN_IF_ERROR(CheckManagerLimit(holder));
  SWARM_RETURN_IF_ERROR(CheckNodeLimit(holder));
  Add<ClientCall>(&clients_, stream, holder, [this] {
    return OtherManagers();
  })->Start(*request, std::move(target), parts_.node_timeout);
  return Status::Ok();
}

Status Broker::CheckManagerLimit(const Holder& holder) const {
  const std::size_t most = parts_.max_streams;
  const std::size_t kept = holder.limited && most > 1 ? (most + 7) / 8 : 0;
  if (clients_.size() < most - kept) return Status::Ok();
  Counts counts;
  for (const auto& [key, open] : clients_) ++counts[open.holder.name];
  return {Code::kResourceExhausted,
          "this manager has " + std::to_string(clients_.size()) +
              " streams to tasks open, which is its limit" + (kept > 0 ? " for deployers" : "") +
              LargestHolder(counts) +
              "\nclose some, use another manager, or raise max_streams of the plugin task-streams"};
}

// Only the manager on which the node listens checks this limit, because all of the node's streams
// pass through that manager.
Status Broker::CheckNodeLimit(const Holder& holder) const {
  if (!holder.limited || !orders_->IsListening(holder.node_id)) return Status::Ok();
  Counts counts;
  std::size_t all = 0;
  for (const Calls* calls : {&clients_, &relays_}) {
    for (const auto& [key, open] : *calls) {
      if (open.holder.node_id != holder.node_id) continue;
      ++counts[open.holder.name];
      ++all;
    }
  }
  if (all < kMaxNonAdminStreamsPerNode) return Status::Ok();
  return {Code::kResourceExhausted, "the task's node has " + std::to_string(all) +
                                        " streams open, which is its limit for deployers" +
                                        LargestHolder(counts) + "\nclose some and try again"};
}

void Broker::OnListen(ServerStreamPtr stream) {
  if (stopped_) return stream->Finish(ManagerStopping());
  orders_->Listen(std::move(stream));
}

void Broker::OnAttach(ServerStreamPtr stream) {
  ReadFirst(std::move(stream), [this](const ServerStreamPtr& open, const Payload& first) -> Status {
    SWARM_ASSIGN_OR_RETURN(const auto frame, first.As<task_link::Frame>());
    orders_->Attach(open, frame->order_id());
    return Status::Ok();
  });
}

// Does not check max_streams, because a relayed stream counts towards that limit only at its
// client's manager.
void Broker::OnRelay(ServerStreamPtr stream) {
  ReadFirst(std::move(stream), [this](const ServerStreamPtr& open, const Payload& first) -> Status {
    SWARM_ASSIGN_OR_RETURN(const auto frame, first.As<task_link::Frame>());
    if (frame->node_id().empty()) return {Code::kInvalidArgument, "the first frame names no node"};
    const Metadata& metadata = open->context()->metadata();
    const auto name = metadata.find(kHolderKey);
    const Holder holder{name == metadata.end() ? "another manager" : name->second,
                        metadata.contains(kLimitedKey), frame->node_id()};
    SWARM_RETURN_IF_ERROR(CheckNodeLimit(holder));
    Add<RelayCall>(&relays_, open, holder)->Start(frame->node_id());
    return Status::Ok();
  });
}

// Returns the other managers, each with a channel. The channels have their own connections, so that
// copying files delays neither consensus nor forwarded calls.
std::vector<OtherManager> Broker::OtherManagers() {
  auto earlier = std::exchange(channels_, {});
  std::vector<OtherManager> others;
  for (const Member& member : parts_.consensus.Members()) {
    if (member.self) continue;
    std::shared_ptr<Channel> channel = earlier[member.address];
    if (!channel) {
      DialOptions options;
      options.server_name = "swarm-manager";
      auto dialled = parts_.network.Dial(member.address, std::move(options));
      if (!dialled.ok()) continue;
      channel = std::move(*dialled);
    }
    channels_[member.address] = channel;
    others.push_back({member.node_id, std::move(channel)});
  }
  return others;
}

void Broker::Stop() {
  stopped_ = true;
  for (const auto& [key, opening] : opening_) opening.stream->Finish(ManagerStopping());
  opening_.clear();
  for (Calls* calls : {&clients_, &relays_}) {
    for (const auto& [key, open] : std::exchange(*calls, {})) open.call->End(ManagerStopping());
  }
  orders_->EndAll(ManagerStopping());
  channels_.clear();
}

}  // namespace swarm::task_streams
