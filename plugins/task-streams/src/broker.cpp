#include "broker.h"

#include <chrono>
#include <optional>
#include <utility>

#include "client_call.h"
#include "relay_call.h"
#include "swarm/bind.h"

namespace swarm::task_streams {
namespace {

constexpr Duration kFirstMessagePatience = std::chrono::seconds(30);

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
  auto timeout = parts_.loop.After(kFirstMessagePatience, [this, key] {
    const auto opening = opening_.extract(key);
    opening.mapped().stream->Finish({Code::kDeadlineExceeded, "no request was sent in time"});
  });
  opening_[key] = {std::move(stream), std::move(timeout)};
}

template <class Kind, class... Arguments>
std::shared_ptr<Kind> Broker::Add(Calls* calls, const ServerStreamPtr& stream,
                                  Arguments... arguments) {
  const std::uint64_t key = next_key_++;
  auto call = std::make_shared<Kind>(Call::Parts{parts_.loop, parts_.weak_loop, *orders_, stream,
                                                 [calls, key] { calls->erase(key); }},
                                     std::move(arguments)...);
  calls->emplace(key, call);
  stream->context()->OnCancel(Bind(parts_.weak_loop, std::weak_ptr(call), [raw = call.get()] {
    raw->End({Code::kCancelled, "the caller has gone"});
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
  if (clients_.size() >= parts_.max_streams) {
    return {Code::kResourceExhausted,
            "this manager has " + std::to_string(clients_.size()) +
                " streams to tasks open, which is its limit\nend some, use another manager, or "
                "raise max_streams of the plugin task-streams"};
  }
  Add<ClientCall>(&clients_, stream, [this] {
    return OtherManagers();
  })->Start(*request, std::move(target), parts_.node_timeout);
  return Status::Ok();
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

// Relays have no limit of their own: each counts at the manager of its client.
void Broker::OnRelay(ServerStreamPtr stream) {
  ReadFirst(std::move(stream), [this](const ServerStreamPtr& open, const Payload& first) -> Status {
    SWARM_ASSIGN_OR_RETURN(const auto frame, first.As<task_link::Frame>());
    if (frame->node_id().empty()) return {Code::kInvalidArgument, "the first frame names no node"};
    Add<RelayCall>(&relays_, open)->Start(frame->node_id());
    return Status::Ok();
  });
}

// These connections carry nothing else, so a copy delays neither consensus nor forwarded calls.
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
    for (const auto& [key, call] : std::exchange(*calls, {})) call->End(ManagerStopping());
  }
  orders_->EndAll(ManagerStopping());
  channels_.clear();
}

}  // namespace swarm::task_streams
