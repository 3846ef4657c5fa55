#include "rpc/forwarding/caller_guard.h"

#include <list>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "rpc/authorize.h"
#include "rpc/forwarding/rules.h"

namespace swarm::rpc {

// The calls that the plugin currently holds.
class CallerGuard::Callers : public std::enable_shared_from_this<CallerGuard::Callers> {
 public:
  // Remembers a call until the returned object is destroyed.
  std::shared_ptr<void> Add(CallContextPtr context, Payload request) {
    const std::lock_guard lock(mutex_);
    const auto call = unary_.insert(unary_.end(), {std::move(context), std::move(request)});
    return {nullptr, [self = shared_from_this(), call](void*) {
              std::list<UnaryCall> ended;  // destroyed after the lock is released
              const std::lock_guard lock(self->mutex_);
              ended.splice(ended.end(), self->unary_, call);
            }};
  }

  void Add(const ServerStreamPtr& stream) {
    const std::lock_guard lock(mutex_);
    std::erase_if(streams_, [](const auto& known) { return known.expired(); });
    streams_.push_back(stream);
  }

  // Adds the caller to `metadata`, unless the plugin already has. The request identifies the
  // original call. An unknown request is forwarded as anonymous.
  void AddCaller(const Payload& request, Metadata& metadata) {
    if (metadata.contains(forwarding::kCert)) return;
    CallContextPtr context;
    {
      const std::lock_guard lock(mutex_);
      for (const UnaryCall& call : unary_) {
        if (call.request.SharesContentWith(request)) context = call.context;
      }
    }
    SetCaller(context.get(), metadata);
  }

  // Like the overload above, for a stream. A stream has no request that identifies the original
  // call. So the caller is known only if the method has exactly one open stream.
  void AddCaller(std::string_view method, Metadata& metadata) {
    if (metadata.contains(forwarding::kCert)) return;
    std::vector<ServerStreamPtr> streams;
    {
      const std::lock_guard lock(mutex_);
      for (const auto& known : streams_) {
        if (auto stream = known.lock()) streams.push_back(std::move(stream));
      }
    }
    std::erase_if(streams, [&](const auto& s) { return s->context()->method() != method; });
    SetCaller(streams.size() == 1 ? streams.front()->context().get() : nullptr, metadata);
  }

 private:
  struct UnaryCall {
    CallContextPtr context;
    Payload request;
  };

  static void SetCaller(const CallContext* caller, Metadata& metadata) {
    if (caller == nullptr) {
      metadata.emplace(forwarding::kCert, "true");
      return;
    }
    metadata.erase("redirect");
    metadata.merge(MetadataForLeader(*caller));
  }

  std::mutex mutex_;  // guards what follows
  std::list<UnaryCall> unary_;
  std::vector<std::weak_ptr<ServerStream>> streams_;
};

class CallerGuard::NamingChannel final : public Channel {
 public:
  NamingChannel(std::shared_ptr<Channel> channel, std::shared_ptr<Callers> callers)
      : channel_(std::move(channel)), callers_(std::move(callers)) {}

  std::shared_ptr<PendingCall> Call(std::string_view method, CallOptions options, Payload request,
                                    Function<void(Result<Payload>)> done) noexcept override {
    callers_->AddCaller(request, options.metadata);
    return channel_->Call(method, std::move(options), std::move(request), std::move(done));
  }
  std::shared_ptr<ClientStream> Open(std::string_view method,
                                     CallOptions options) noexcept override {
    callers_->AddCaller(method, options.metadata);
    return channel_->Open(method, std::move(options));
  }

 private:
  const std::shared_ptr<Channel> channel_;
  const std::shared_ptr<Callers> callers_;
};

CallerGuard::CallerGuard(Network& network)
    : network_(network), callers_(std::make_shared<Callers>()) {}
CallerGuard::~CallerGuard() = default;

void CallerGuard::Unary(CallContextPtr context, Payload request, UnaryReply reply,
                        std::shared_ptr<UnaryHandler> here) noexcept {
  // An empty payload has no content to recognise it by, so give it an empty buffer of its own.
  if (!request.SharesContentWith(request)) request = Payload::FromBytes("");
  auto known = callers_->Add(context, request);
  proxy_->Unary(
      std::move(context), std::move(request),
      [known = std::move(known), reply = std::move(reply)](Result<Payload> result) mutable {
        known.reset();
        reply(std::move(result));
      },
      std::move(here));
}

void CallerGuard::Stream(ServerStreamPtr stream, std::shared_ptr<StreamHandler> here) noexcept {
  callers_->Add(stream);
  proxy_->Stream(std::move(stream), std::move(here));
}

Result<std::shared_ptr<Channel>> CallerGuard::Dial(std::string_view address,
                                                   DialOptions options) noexcept {
  SWARM_ASSIGN_OR_RETURN(auto channel, network_.Dial(address, std::move(options)));
  return std::shared_ptr<Channel>(std::make_shared<NamingChannel>(std::move(channel), callers_));
}

}  // namespace swarm::rpc
