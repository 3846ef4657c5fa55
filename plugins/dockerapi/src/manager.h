// Calls to this manager, which passes them on to the leader where it has to. They wait for their
// answer, so that whoever answers a client can do one thing after another.
#pragma once

#include <condition_variable>
#include <future>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <utility>

#include "swarm/rpc.h"
#include "swarm/runtime.h"
#include "swarmkit/v1/control.pb.h"

namespace swarm::dockerapi {

namespace pb = ::docker::swarmkit::v1;

// Threading: [any].
class Manager {
 public:
  explicit Manager(std::shared_ptr<Channel> channel) : channel_(std::move(channel)) {}

  // `method`: of the service Control, or "Service/Method".
  template <class Response, class Request>
  Result<std::shared_ptr<const Response>> Call(std::string_view method, Request request) {
    const bool full = method.find('/') != method.npos;
    SWARM_ASSIGN_OR_RETURN(
        const Payload reply,
        Wait((full ? kPackage : std::string(kPackage) + "Control/") + std::string(method),
             Payload::Of(std::move(request))));
    return reply.As<Response>();
  }
  // A call with one request and many answers; null once closed.
  std::shared_ptr<ClientStream> Open(std::string_view method, Payload request,
                                     CallOptions options = {});
  // Waits so long; false once closed.
  bool Pause(Duration duration);
  // Ends what is under way; later calls fail.
  void Close();

 private:
  static constexpr const char* kPackage = "/docker.swarmkit.v1.";
  Result<Payload> Wait(const std::string& method, Payload request);

  std::mutex mutex_;
  std::condition_variable closing_;
  std::shared_ptr<Channel> channel_;  // guarded by mutex_; null once closed
};

}  // namespace swarm::dockerapi
