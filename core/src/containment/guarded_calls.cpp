#include "containment/guarded_calls.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "rpc/method_table.h"
#include "sdk/v1/options.pb.h"

namespace swarm::containment {
namespace {

// A stream that is finished with an error when the node revokes the plugin's access (ends its
// lease), because a plugin that has failed may never finish it.
class GuardedServerStream final : public ServerStream {
 public:
  GuardedServerStream(const ServerStreamPtr& stream, std::shared_ptr<Lease> lease)
      : stream_(stream),
        lease_(std::move(lease)),
        finish_on_failure_(
            lease_->Hold<Registration>(std::make_unique<FinishOnFailure>(stream, lease_.get()))) {}

  const CallContextPtr& context() const noexcept override { return stream_->context(); }
  void Read(Function<void(std::optional<Payload>)> done) noexcept override {
    stream_->Read(lease_->Callback(std::move(done)));
  }
  void Send(Payload message, Function<void(bool)> done) noexcept override {
    stream_->Send(std::move(message), lease_->Callback(std::move(done)));
  }
  void Finish(Status status) noexcept override { stream_->Finish(std::move(status)); }

 private:
  struct FinishOnFailure final : Registration {
    FinishOnFailure(ServerStreamPtr open, const Lease* of) : stream(std::move(open)), lease(of) {}
    ~FinishOnFailure() override {
      if (const Status health = lease->Health(); !health.ok()) stream->Finish(health);
    }
    ServerStreamPtr stream;
    const Lease* lease;
  };

  const ServerStreamPtr stream_;
  const std::shared_ptr<Lease> lease_;
  const std::unique_ptr<Registration> finish_on_failure_;
};

class GuardedClientStream final : public ClientStream {
 public:
  GuardedClientStream(std::shared_ptr<ClientStream> stream, std::shared_ptr<Lease> lease)
      : stream_(std::move(stream)), lease_(std::move(lease)) {}

  void Send(Payload message, Function<void(bool)> done) noexcept override {
    stream_->Send(std::move(message), lease_->Callback(std::move(done)));
  }
  void CloseSend() noexcept override { stream_->CloseSend(); }
  void Read(Function<void(Result<std::optional<Payload>>)> done) noexcept override {
    stream_->Read(lease_->Callback(std::move(done)));
  }
  void Cancel() noexcept override { stream_->Cancel(); }

 private:
  const std::shared_ptr<ClientStream> stream_;
  const std::shared_ptr<Lease> lease_;
};

class GuardedChannel final : public Channel {
 public:
  GuardedChannel(std::shared_ptr<Channel> channel, std::shared_ptr<Lease> lease, Metadata metadata)
      : channel_(std::move(channel)), lease_(std::move(lease)), metadata_(std::move(metadata)) {}

  std::shared_ptr<PendingCall> Call(std::string_view method, CallOptions options, Payload request,
                                    Function<void(Result<Payload>)> done) noexcept override {
    struct Dropped final : PendingCall {
      void Cancel() noexcept override {}
    };
    // Drop calls after the lease has ended: an instance that was blocked may wake up after its
    // successor has started.
    if (!lease_->active()) return std::make_shared<Dropped>();
    options.metadata.insert(metadata_.begin(), metadata_.end());
    return channel_->Call(method, std::move(options), std::move(request),
                          lease_->Callback(std::move(done)));
  }
  std::shared_ptr<ClientStream> Open(std::string_view method,
                                     CallOptions options) noexcept override {
    options.metadata.insert(metadata_.begin(), metadata_.end());
    const auto stream = channel_->Open(method, std::move(options));
    if (!lease_->active()) stream->Cancel();
    return std::make_shared<GuardedClientStream>(stream, lease_);
  }

 private:
  const std::shared_ptr<Channel> channel_;
  const std::shared_ptr<Lease> lease_;
  const Metadata metadata_;
};

// A call that is answered either by the plugin or by a refusal of its guard, whichever comes first.
class GuardedCall final : public WaitingCall {
 public:
  GuardedCall(UnaryReply reply, bool is_filtered)
      : reply_(std::move(reply)), is_filtered_(is_filtered) {}
  // For a stream, this class only ever sends a refusal.
  GuardedCall(const ServerStreamPtr& stream, bool is_filtered)
      : GuardedCall([stream](const Result<Payload>& refusal) { stream->Finish(refusal.status()); },
                    is_filtered) {}

  void Refuse(const Status& why) override {
    if (!is_passed_on_) Answer(is_filtered_ ? RefuseUnchecked(why) : why);
  }
  // Records that a filter passes the call on. Returns false if the call was already answered.
  bool PassOn() {
    is_passed_on_ = true;
    return !is_answered_.test();
  }
  static UnaryReply ReplyOf(std::shared_ptr<GuardedCall> call) {
    return [call = std::move(call)](Result<Payload> answer) { call->Answer(std::move(answer)); };
  }

 private:
  void Answer(Result<Payload> answer) {
    if (!is_answered_.test_and_set()) std::exchange(reply_, nullptr)(std::move(answer));
  }

  UnaryReply reply_;
  const bool is_filtered_;
  std::atomic_flag is_answered_;
  std::atomic<bool> is_passed_on_ = false;  // a filter passed the call on, so it may take effect
};

// The `next` handler that a filter gets. If a call was refused while the filter was blocked, this
// handler drops the call when the filter later passes it on.
template <class Handler>
class Next : public Handler {
 public:
  Next(std::shared_ptr<Handler> next, std::weak_ptr<GuardedCall> call, std::shared_ptr<Lease> lease)
      : next_(std::move(next)), call_(std::move(call)), lease_(std::move(lease)) {}

 protected:
  bool MayPassOn() const {
    const auto call = call_.lock();
    return !call || call->PassOn();
  }

  const std::shared_ptr<Handler> next_;
  const std::weak_ptr<GuardedCall> call_;
  const std::shared_ptr<Lease> lease_;
};

struct NextUnary final : Next<UnaryHandler> {
  using Next::Next;
  // The filter may have wrapped `reply` in its own code, so `reply` runs on the plugin's thread.
  void Handle(CallContextPtr context, Payload request, UnaryReply reply) noexcept override {
    if (MayPassOn())
      next_->Handle(std::move(context), std::move(request), lease_->Callback(std::move(reply)));
  }
};

struct NextStream final : Next<StreamHandler> {
  using Next::Next;
  void Open(ServerStreamPtr stream) noexcept override {
    if (MayPassOn()) next_->Open(std::move(stream));
  }
};

// Runs `serve` on the plugin's thread, or refuses the call.
void Deliver(const std::shared_ptr<Lease>& lease, const std::shared_ptr<GuardedCall>& call,
             Function<void()> serve) {
  lease->run().AddWaiting(call);
  if (const Status health = lease->Health(); !health.ok()) return call->Refuse(health);
  lease->run().Post(Lane::kCalls, [lease, call, serve = std::move(serve)]() mutable {
    const Status health = lease->Health();
    if (!health.ok()) return call->Refuse(health);
    if (!lease->run().Call(serve)) call->Refuse(lease->Health());
  });
}

class GuardedUnaryHandler final : public UnaryHandler {
 public:
  GuardedUnaryHandler(std::shared_ptr<UnaryHandler> handler, std::shared_ptr<Lease> lease)
      : handler_(std::move(handler)), lease_(std::move(lease)) {}

  void Handle(CallContextPtr context, Payload request, UnaryReply reply) noexcept override {
    const auto call = std::make_shared<GuardedCall>(std::move(reply), false);
    Deliver(lease_, call, [handler = handler_, context, request, call] {
      handler->Handle(context, request, GuardedCall::ReplyOf(call));
    });
  }

 private:
  const std::shared_ptr<UnaryHandler> handler_;
  const std::shared_ptr<Lease> lease_;
};

class GuardedStreamHandler final : public StreamHandler {
 public:
  GuardedStreamHandler(std::shared_ptr<StreamHandler> handler, std::shared_ptr<Lease> lease)
      : handler_(std::move(handler)), lease_(std::move(lease)) {}

  void Open(ServerStreamPtr stream) noexcept override {
    Deliver(lease_, std::make_shared<GuardedCall>(stream, false),
            [handler = handler_, stream, lease = lease_] {
              handler->Open(std::make_shared<GuardedServerStream>(stream, lease));
            });
  }

 private:
  const std::shared_ptr<StreamHandler> handler_;
  const std::shared_ptr<Lease> lease_;
};

class GuardedFilter final : public CallFilter {
 public:
  // [plugin's thread]
  GuardedFilter(std::shared_ptr<CallFilter> filter, std::shared_ptr<Lease> lease)
      : filter_(std::move(filter)), lease_(std::move(lease)), decides_(filter_->Decides()) {
    for (const rpc::Method& method : rpc::MethodTable::Get().methods()) {
      if (filter_->Wants(method.name)) wanted_.push_back(method.name);
    }
  }

  const std::vector<std::string>& wanted() const { return wanted_; }
  bool Decides() const noexcept override { return decides_; }
  bool Wants(std::string_view method) const noexcept override {
    return std::ranges::contains(wanted_, method);
  }

  void Unary(CallContextPtr context, Payload request, UnaryReply reply,
             std::shared_ptr<UnaryHandler> next) noexcept override {
    const auto call = std::make_shared<GuardedCall>(std::move(reply), true);
    const auto rest = std::make_shared<NextUnary>(std::move(next), call, lease_);
    Deliver(lease_, call, [filter = filter_, context, request, call, rest] {
      filter->Unary(context, request, GuardedCall::ReplyOf(call), rest);
    });
  }
  // The stream is not wrapped, because the filter passes it on to another plugin's handler.
  void Stream(ServerStreamPtr stream, std::shared_ptr<StreamHandler> next) noexcept override {
    const auto call = std::make_shared<GuardedCall>(stream, true);
    const auto rest = std::make_shared<NextStream>(std::move(next), call, lease_);
    Deliver(lease_, call, [filter = filter_, stream, rest] { filter->Stream(stream, rest); });
  }
  // `context` is valid only during this call, so the filter runs here instead of on the plugin's
  // thread.
  void OnRefused(const CallContext& context, const Status& why) noexcept override {
    Function<void()> call = [&] { filter_->OnRefused(context, why); };
    if (lease_->Health().ok()) lease_->run().Call(call);
  }

 private:
  const std::shared_ptr<CallFilter> filter_;
  const std::shared_ptr<Lease> lease_;
  const bool decides_;
  std::vector<std::string> wanted_;
};

class GuardedRouter final : public Router, public CallFilters {
 public:
  GuardedRouter(Router& router, std::shared_ptr<Lease> lease,
                std::function<void(std::vector<std::string>)> on_filter)
      : router_(router), lease_(std::move(lease)), on_filter_(std::move(on_filter)) {}

  Result<std::unique_ptr<Registration>> Register(
      std::string_view method, std::shared_ptr<UnaryHandler> handler) noexcept override {
    return Hold([&] {
      return router_.Register(method,
                              std::make_shared<GuardedUnaryHandler>(std::move(handler), lease_));
    });
  }
  Result<std::unique_ptr<Registration>> Register(
      std::string_view method, std::shared_ptr<StreamHandler> handler) noexcept override {
    return Hold([&] {
      return router_.Register(method,
                              std::make_shared<GuardedStreamHandler>(std::move(handler), lease_));
    });
  }
  std::unique_ptr<Registration> AddFilter(std::shared_ptr<CallFilter> filter) override {
    const auto guarded = std::make_shared<GuardedFilter>(std::move(filter), lease_);
    std::vector<std::string> wanted = guarded->wanted();
    wanted.emplace_back("*");
    on_filter_(std::move(wanted));
    auto added = Hold([&] { return AddCallFilter(router_, guarded); });
    return added.ok() ? *std::move(added) : nullptr;
  }

 private:
  template <class Add>
  Result<std::unique_ptr<Registration>> Hold(Add add) {
    using Added = Result<std::unique_ptr<Registration>>;
    return lease_->Use(Added(lease_->Ended()), [&]() -> Added {
      SWARM_ASSIGN_OR_RETURN(auto registration, add());
      return lease_->Hold(std::move(registration));
    });
  }

  Router& router_;
  const std::shared_ptr<Lease> lease_;
  const std::function<void(std::vector<std::string>)> on_filter_;
};

class RefusingFilter final : public CallFilter {
 public:
  RefusingFilter(std::set<std::string, std::less<>> methods, Status why)
      : methods_(std::move(methods)), why_(std::move(why)) {}

  bool Wants(std::string_view method) const noexcept override { return methods_.contains(method); }
  void Unary(CallContextPtr /*context*/, Payload /*request*/, UnaryReply reply,
             std::shared_ptr<UnaryHandler> /*next*/) noexcept override {
    reply(why_);
  }
  void Stream(ServerStreamPtr stream, std::shared_ptr<StreamHandler> /*next*/) noexcept override {
    stream->Finish(why_);
  }

 private:
  const std::set<std::string, std::less<>> methods_;
  const Status why_;
};

class RefusingHandler final : public UnaryHandler {
 public:
  explicit RefusingHandler(Status why) : why_(std::move(why)) {}

  void Handle(CallContextPtr /*context*/, Payload /*request*/, UnaryReply reply) noexcept override {
    reply(why_);
  }

 private:
  const Status why_;
};

}  // namespace

Status RefuseUnchecked(const Status& why) {
  return {Code::kFailedPrecondition, "this request cannot be checked, because " + why.message() +
                                         "\nhint: an administrator can correct the plugin, or take "
                                         "it out of the nodes' configuration"};
}

std::unique_ptr<Router> GuardRouter(Router& router, std::shared_ptr<Lease> lease,
                                    std::function<void(std::vector<std::string>)> on_filter) {
  return std::make_unique<GuardedRouter>(router, std::move(lease), std::move(on_filter));
}

std::shared_ptr<Channel> GuardChannel(std::shared_ptr<Channel> channel,
                                      std::shared_ptr<Lease> lease, Metadata metadata) {
  if (!channel) return nullptr;
  return std::make_shared<GuardedChannel>(std::move(channel), std::move(lease),
                                          std::move(metadata));
}

std::shared_ptr<CallFilter> MakeRefusingFilter(std::set<std::string, std::less<>> methods,
                                               const Status& why) {
  return std::make_shared<RefusingFilter>(std::move(methods), RefuseUnchecked(why));
}

std::vector<std::unique_ptr<Registration>> RefuseCommands(Router& router, std::string_view plugin,
                                                          const Status& why) {
  const auto handler = std::make_shared<RefusingHandler>(Status(
      why.code(), why.message() + "\nhint: `swarmctl status` names the node and says what to do. "
                                  "`swarmctl plugin install FILE` installs a corrected build"));
  std::vector<std::unique_ptr<Registration>> out;
  for (const rpc::Method& method : rpc::MethodTable::Get().methods()) {
    if (method.descriptor->service()->options().GetExtension(sdk::commands).plugin() != plugin)
      continue;
    // Registering fails for a streaming method. That is fine, because a command is never a stream.
    auto registered = router.Register(method.name, handler);
    if (registered.ok()) out.push_back(*std::move(registered));
  }
  return out;
}

}  // namespace swarm::containment
