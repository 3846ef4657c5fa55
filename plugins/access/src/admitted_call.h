// Wraps the context and the stream of a restricted call before its handler gets them. A call is
// restricted if it is made with a grant, or by a task whose Docker socket has the role viewer.
#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "kit/caller.h"
#include "swarm/rpc.h"

namespace swarm::access {

// A call context whose metadata names the verified caller and its rights, whatever metadata the
// client has sent. Threading: [any].
class AdmittedContext final : public CallContext {
 public:
  AdmittedContext(CallContextPtr inner, const Caller& caller);

  const std::string& method() const noexcept override { return inner_->method(); }
  Listener listener() const noexcept override { return inner_->listener(); }
  const std::optional<Identity>& caller() const noexcept override { return inner_->caller(); }
  const std::string& remote_address() const noexcept override { return inner_->remote_address(); }
  const Metadata& metadata() const noexcept override { return metadata_; }
  std::optional<SteadyTime> deadline() const noexcept override { return inner_->deadline(); }
  void OnCancel(Function<void()> fn) noexcept override;
  bool cancelled() const noexcept override { return inner_->cancelled() || aborted(); }

  // Ends the stream, and tells its handler that the caller has gone.
  void Abort(ServerStream& stream, Status why);
  bool aborted() const;

 private:
  class Callback;

  const CallContextPtr inner_;
  Metadata metadata_;
  mutable std::mutex mutex_;  // guards the rest
  bool aborted_ = false;
  std::vector<std::weak_ptr<Callback>> callbacks_;  // `inner_` keeps them until the call ends
};

// Threading: [any], but the public members are set before the handler gets the stream.
class AdmittedStream final : public ServerStream,
                             public std::enable_shared_from_this<AdmittedStream> {
 public:
  // `loop` runs the callbacks of reads and sends that never reach the inner stream.
  AdmittedStream(ServerStreamPtr inner, const Caller& caller, std::shared_ptr<Loop> loop);

  const CallContextPtr& context() const noexcept override { return context_; }
  void Read(Function<void(std::optional<Payload>)> done) noexcept override;
  void Send(Payload message, Function<void(bool)> done) noexcept override;
  void Finish(Status status) noexcept override { inner_->Finish(std::move(status)); }

  // Ends the call for both sides.
  void Abort(Status why);

  std::optional<Payload> first;  // was read for the check; Read returns it to the handler
  // Checks each message of the client after the first. May be null.
  Status (*check_later)(Payload* message) = nullptr;
  std::function<Status(const Payload&)> count;  // counts each later message against a quota
  // Returns the part of an outgoing message that the caller may see, or nullopt to drop it.
  std::function<Result<std::optional<Payload>>(const Payload&)> filter;
  // Keeps the callback registered that aborts the stream when its grant ends.
  std::unique_ptr<Registration> until_revoked;

 private:
  const ServerStreamPtr inner_;
  const std::shared_ptr<AdmittedContext> admitted_;
  const CallContextPtr context_;  // the same object as `admitted_`
  const std::shared_ptr<Loop> loop_;
};

}  // namespace swarm::access
