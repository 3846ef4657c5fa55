#include "manager.h"

namespace swarm::dockerapi {
namespace {

constexpr Duration kPatience = std::chrono::seconds(30);

Status Closed() { return {Code::kUnavailable, "this manager is stopping"}; }

}  // namespace

Result<Payload> Manager::Wait(const std::string& method, Payload request) {
  auto promise = std::make_shared<std::promise<Result<Payload>>>();
  auto answer = promise->get_future();
  {
    const std::lock_guard lock(mutex_);
    if (!channel_) return Closed();
    CallOptions options;
    options.timeout = kPatience;
    channel_->Call(method, std::move(options), std::move(request),
                   [promise](Result<Payload> reply) { promise->set_value(std::move(reply)); });
  }
  return answer.get();
}

std::shared_ptr<ClientStream> Manager::Open(std::string_view method, Payload request,
                                            CallOptions options) {
  const std::lock_guard lock(mutex_);
  if (!channel_) return nullptr;
  auto stream = channel_->Open(kPackage + std::string(method), std::move(options));
  stream->Send(std::move(request), [](bool) {});
  stream->CloseSend();
  return stream;
}

bool Manager::Pause(Duration duration) {
  std::unique_lock lock(mutex_);
  return !closing_.wait_for(lock, duration, [this] { return !channel_; });
}

void Manager::Close() {
  std::shared_ptr<Channel> channel;  // destroyed without the lock: it ends its calls
  const std::lock_guard lock(mutex_);
  channel.swap(channel_);
  closing_.notify_all();
}

}  // namespace swarm::dockerapi
