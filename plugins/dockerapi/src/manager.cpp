#include "manager.h"

#include <chrono>
#include <string>

namespace swarm::dockerapi {
namespace {

constexpr Duration kManagerTimeout = std::chrono::seconds(30);

Status ManagerStopped() { return {Code::kUnavailable, "this manager is stopping"}; }

std::string FullMethodName(std::string_view method) {
  const std::size_t slash = method.find('/');
  if (slash == 0) return std::string(method);
  return std::string("/docker.swarmkit.v1.")
      .append(slash == method.npos ? "Control/" : "")
      .append(method);
}

}  // namespace

void Manager::Attach(std::shared_ptr<Channel> channel, NodeInfo self) {
  channel_ = std::move(channel);
  self_ = std::move(self);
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
  if (!channel_) return done(ManagerStopped());
  CallOptions options;
  options.timeout = kManagerTimeout;
  channel_->Call(FullMethodName(method), std::move(options), std::move(request), std::move(done));
}

Result<std::shared_ptr<ClientStream>> Manager::Open(std::string_view method, Payload request,
                                                    CallOptions options) {
  if (!channel_) return ManagerStopped();
  auto stream = channel_->Open(FullMethodName(method), std::move(options));
  stream->Send(std::move(request), [](bool) {});
  stream->CloseSend();
  return stream;
}

}  // namespace swarm::dockerapi
