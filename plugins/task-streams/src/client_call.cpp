#include "client_call.h"

#include <chrono>
#include <cstdint>
#include <utility>

#include "base/status_text.h"
#include "swarm/bind.h"
#include "swarmd/v1/task_streams.calls.h"

namespace swarm::task_streams {
namespace {

using task_link::Frame;

// Other managers are asked after this time, because a node that seems to listen here may have moved
// to another manager without notice.
constexpr Duration kDelayBeforeAskingOthers = std::chrono::seconds(1);

// Wraps a node's incoming Attach call as a ClientStream, like an outgoing Relay call, so that
// task_link::Link can use either.
class AttachedStream final : public ClientStream {
 public:
  explicit AttachedStream(ServerStreamPtr stream) : stream_(std::move(stream)) {}

  void Send(Payload message, Function<void(bool)> done) noexcept override {
    stream_->Send(std::move(message), std::move(done));
  }
  void Read(Function<void(Result<std::optional<Payload>>)> done) noexcept override {
    stream_->Read([done = std::move(done)](std::optional<Payload> message) mutable {
      done(std::move(message));
    });
  }
  void CloseSend() noexcept override { Cancel(); }
  void Cancel() noexcept override { stream_->Finish(Status::Ok()); }

 private:
  const ServerStreamPtr stream_;
};

Status StatusOf(const Frame::Outcome& outcome) {
  if (outcome.code() == 0) return Status::Ok();
  const bool known = outcome.code() <= static_cast<std::uint32_t>(Code::kUnauthenticated);
  return {known ? static_cast<Code>(outcome.code()) : Code::kUnknown,
          base::StatusText(outcome.error(), 1000)};
}

}  // namespace

ClientCall::ClientCall(Parts parts, Function<std::vector<OtherManager>()> other_managers)
    : parts_(std::move(parts)), other_managers_(std::move(other_managers)) {}

void ClientCall::Start(const Request& first, Target target, Duration timeout) {
  first_ = first;
  target_ = std::move(target);
  takes_input_ = task_link::TakesInput(first);
  order_id_ =
      parts_.orders.Place(target_.node_id, Bind(weak_from_this(), [this](ServerStreamPtr node) {
                            OnAttached(std::make_shared<AttachedStream>(std::move(node)), "");
                          }));
  const bool here = parts_.orders.IsListening(target_.node_id);
  ask_others_ = parts_.loop.After(here ? kDelayBeforeAskingOthers : Duration::zero(),
                                  Bind(weak_from_this(), [this] { AskOtherManagers(); }));
  give_up_ = parts_.loop.After(
      timeout, Bind(weak_from_this(), [this] {
        End({Code::kUnavailable,
             "node " + target_.node_name +
                 " does not answer\nsee with `swarmctl node ls` whether it is up; "
                 "it must reach a manager that has the plugin task-streams"});
      }));
}

void ClientCall::AskOtherManagers() {
  asked_ = other_managers_();
  relays_.reserve(asked_.size());
  for (const OtherManager& manager : asked_) {
    CallOptions options;
    options.wait_for_ready = true;
    options.metadata.emplace(kHolderKey, parts_.holder.name);
    if (parts_.holder.limited) options.metadata.emplace(kLimitedKey, "true");
    const std::size_t index = relays_.size();
    relays_.push_back(
        manager.channel->Open(swarmd::v1::TaskStreamBroker::kRelay.path, std::move(options)));
    Frame frame;
    frame.set_node_id(target_.node_id);
    relays_.back()->Send(Payload::Of(std::move(frame)), [](bool) {});
    // Only ResourceExhausted ends the call. Any other error means that the manager is down or lacks
    // this plugin, so the node does not listen there.
    relays_.back()->Read(Bind(parts_.weak_loop, weak_from_this(),
                              [this, index](const Result<std::optional<Payload>>& read) {
                                if (relays_.empty()) return;
                                if (read.status().code() == Code::kResourceExhausted)
                                  return End(read.status());
                                if (!read.ok() || !*read) return;
                                OnAttached(std::move(relays_[index]), asked_[index].node_id);
                              }));
  }
}

void ClientCall::StopLooking() {
  parts_.orders.Withdraw(order_id_);
  relays_.clear();
  ask_others_.reset();
  give_up_.reset();
}

void ClientCall::OnAttached(std::shared_ptr<ClientStream> node, const std::string& relay) {
  StopLooking();
  link_ = std::make_shared<task_link::Link>(parts_.loop, parts_.weak_loop, std::move(node));
  const std::string lost = "lost the connection to node " + target_.node_name +
                           (relay.empty() ? "" : ", which went through manager " + relay);
  link_->Start(Bind(weak_from_this(), [this, lost](const Status& why) {
    End({Code::kUnavailable, lost + ": " + why.message() + "\nsee `swarmctl node ls`"});
  }));
  SendToNode(std::exchange(first_, {}));
  ReadFromNode();
}

void ClientCall::SendToNode(const Request& request) {
  Frame frame;
  *frame.mutable_request() = request;
  link_->Send(
      std::move(frame), Bind(weak_from_this(), [this] {
        if (client_closed_) return;
        parts_.caller->Read(Bind(parts_.weak_loop, weak_from_this(),
                                 [this](const std::optional<Payload>& read) { OnRequest(read); }));
      }));
}

void ClientCall::OnRequest(const std::optional<Payload>& payload) {
  if (!payload) {
    // If the client disconnected, its input is truncated and must not be reported as complete.
    if (parts_.caller->context()->cancelled())
      return End({Code::kCancelled, "the client has disconnected"});
    client_closed_ = true;
    Request last;
    last.set_end_of_input(true);
    return SendToNode(last);
  }
  const auto request = task_link::ParseRequest(*payload);
  if (!request.ok()) return End(request.status());
  if (const Status bad = task_link::CheckLaterRequest(**request, takes_input_); !bad.ok())
    return End(bad);
  if ((*request)->end_of_input()) takes_input_ = false;
  SendToNode(**request);
}

void ClientCall::ReadFromNode() {
  link_->Read(Bind(weak_from_this(), [this](const Frame& frame) { OnFrame(frame); }));
}

void ClientCall::OnFrame(const Frame& frame) {
  if (frame.has_outcome()) return End(StatusOf(frame.outcome()));
  parts_.caller->Send(Payload::Of(frame.response()),
                      Bind(parts_.weak_loop, weak_from_this(), [this](bool sent) {
                        if (!sent) return End({Code::kCancelled, "the client has disconnected"});
                        ReadFromNode();
                      }));
}

void ClientCall::End(const Status& status) {
  StopLooking();
  parts_.caller->Finish(status);
  parts_.ended();
}

}  // namespace swarm::task_streams
