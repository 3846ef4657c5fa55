#include "manager.h"

namespace swarm::dockerapi {
namespace {

Status ManagerStopped() { return {Code::kUnavailable, "this manager is stopping"}; }

}  // namespace

Manager Manager::OfNode(Channel& node) {
  Manager out;
  out.Attach(std::shared_ptr<Channel>(&node, [](Channel*) {}), {});
  return out;
}

void Manager::Attach(std::shared_ptr<Channel> channel, NodeInfo self, const Store* store) {
  *state_ = {std::move(channel), std::move(self), store};
}

Manager Manager::As(const access::Caller& caller) const {
  Manager out = *this;
  access::NameCaller(caller, &out.caller_);
  return out;
}

Manager Manager::WithTimeout(Duration timeout) const {
  Manager out = *this;
  out.timeout_ = timeout;
  return out;
}

Future<Result<Payload>> Manager::CallEncoded(std::string_view method, Payload request) {
  Future<Result<Payload>> reply;
  Send(method, std::move(request), reply.Callback());
  return reply;
}

Future<Status> Manager::RunPayload(std::string_view method, Payload request) {
  Future<Status> status;
  Send(method, std::move(request),
       [done = status.Callback()](const Result<Payload>& reply) { done(reply.status()); });
  return status;
}

void Manager::Send(std::string_view method, Payload request, Function<void(Result<Payload>)> done) {
  if (!active()) return done(ManagerStopped());
  CallOptions options;
  options.timeout = timeout_;
  options.metadata = caller_;
  state_->channel->Call(method, std::move(options), std::move(request), std::move(done));
}

Result<std::shared_ptr<ClientStream>> Manager::OpenPath(std::string_view method,
                                                        CallOptions options) {
  if (!active()) return ManagerStopped();
  options.metadata.insert(caller_.begin(), caller_.end());
  return state_->channel->Open(method, std::move(options));
}

}  // namespace swarm::dockerapi
