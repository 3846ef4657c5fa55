#include "manager/failover.h"

#include <algorithm>
#include <atomic>
#include <mutex>
#include <utility>

#include "base/causes.h"
#include "manager/client.h"
#include "manager/ssh_tunnel.h"
#include "output/words.h"
#include "swarmkit/v1/control.calls.h"

namespace swarm::ctl {
namespace {

using FailureFlag = std::shared_ptr<std::atomic<bool>>;

template <class Reply>
Function<void(Reply)> NotingFailure(FailureFlag failed, Function<void(Reply)> done) {
  return [failed = std::move(failed), done = std::move(done)](Reply reply) mutable {
    if (reply.status().code() == Code::kUnavailable) *failed = true;
    done(std::move(reply));
  };
}

class FailoverStream final : public ClientStream {
 public:
  FailoverStream(std::shared_ptr<ClientStream> stream, FailureFlag failed)
      : stream_(std::move(stream)), failed_(std::move(failed)) {}

  void Send(Payload payload, Function<void(bool)> done) noexcept override {
    stream_->Send(std::move(payload), std::move(done));
  }
  void CloseSend() noexcept override { stream_->CloseSend(); }
  void Cancel() noexcept override { stream_->Cancel(); }
  void Read(Function<void(Answers::Message)> done) noexcept override {
    stream_->Read(NotingFailure(failed_, std::move(done)));
  }

 private:
  const std::shared_ptr<ClientStream> stream_;
  const FailureFlag failed_;
};

class FailoverChannel final : public Channel {
 public:
  FailoverChannel(std::vector<std::string> addresses, ConnectTo connect, CheckCluster check)
      : addresses_(std::move(addresses)), connect_(std::move(connect)), check_(std::move(check)) {}

  Status Search() {
    std::string errors;
    Cause cause = Cause::kOther;
    Status refusal;
    for (std::size_t tried = 0; tried < addresses_.size(); ++tried) {
      // Rotate, so that the chosen manager is tried last in the next search.
      std::ranges::rotate(addresses_, addresses_.begin() + 1);
      const std::string& address = addresses_.back();
      auto channel = connect_(address);
      const Status status =
          channel.ok() ? ProbeManager(**channel, address, check_) : channel.status();
      if (status.ok()) {
        current_ = std::move(*channel);
        *failed_ = false;
        return status;
      }
      // Every manager would refuse the grant for the same reason.
      if (status.code() == Code::kUnauthenticated) refusal = status;
      std::string reason = Join(Split(status.message(), '\n'), "\n    ");
      // Replace the transport's text, which names the local end of the tunnel.
      if (address.starts_with(kSshScheme) && base::IsConnectionFailure(status))
        reason = "ssh has logged in, but swarmd does not answer";
      if (status.cause() == Cause::kNoLeader) cause = Cause::kNoLeader;
      errors.append("\n  ").append(address).append(": ").append(reason);
    }
    if (!refusal.ok() && cause != Cause::kNoLeader) return refusal;
    return {Code::kUnavailable, "no manager answers:" + errors, cause};
  }

  std::shared_ptr<PendingCall> Call(std::string_view method, CallOptions options, Payload request,
                                    Function<void(Result<Payload>)> done) noexcept override {
    return Current()->Call(method, std::move(options), std::move(request),
                           NotingFailure(failed_, std::move(done)));
  }

  std::shared_ptr<ClientStream> Open(std::string_view method,
                                     CallOptions options) noexcept override {
    return std::make_shared<FailoverStream>(Current()->Open(method, std::move(options)), failed_);
  }

 private:
  // Returns the channel for the next call. After a failure, it first searches for another manager.
  // If no manager answers, the former channel is kept, so the call fails with that channel's error.
  std::shared_ptr<Channel> Current() {
    const std::lock_guard lock(mutex_);
    if (*failed_) (void)Search();
    return current_;
  }

  std::mutex mutex_;
  std::vector<std::string> addresses_;
  const ConnectTo connect_;
  const CheckCluster check_;
  std::shared_ptr<Channel> current_;
  const FailureFlag failed_ = std::make_shared<std::atomic<bool>>(false);
};

}  // namespace

// Connecting is not enough: a worker, or a manager that is cut off, also accepts connections.
Status ProbeManager(Channel& channel, const std::string& address, const CheckCluster& check) {
  CallOptions options;
  options.timeout = std::chrono::seconds(5);
  SWARM_ASSIGN_OR_RETURN(
      const auto list,
      BeginCall(channel, pb::Control::kListClusters, std::move(options), {})->Take());
  return check(list->clusters().empty() ? "" : list->clusters(0).id(), address);
}

Result<std::shared_ptr<Channel>> ConnectToAny(std::vector<std::string> addresses, ConnectTo connect,
                                              CheckCluster check) {
  if (!check) {
    check = [first = std::string()](const std::string& id, const std::string&) mutable {
      if (first.empty()) first = id;
      return id == first ? Status::Ok()
                         : Status(Code::kFailedPrecondition, "it belongs to another cluster");
    };
  }
  auto channel =
      std::make_shared<FailoverChannel>(std::move(addresses), std::move(connect), std::move(check));
  SWARM_RETURN_IF_ERROR(channel->Search());
  return std::shared_ptr<Channel>(std::move(channel));
}

}  // namespace swarm::ctl
