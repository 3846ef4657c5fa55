// Calls this node's manager, which forwards calls to the leader when necessary.
#pragma once

#include <chrono>
#include <memory>
#include <string_view>
#include <utility>

#include "coroutines/async.h"
#include "kit/caller.h"
#include "swarm/rpc.h"
#include "swarm/settings.h"
#include "swarmkit/v1/control.pb.h"

namespace swarm {
class Store;
}

namespace swarm::dockerapi {

namespace pb = ::docker::swarmkit::v1;

// `method` is a method of SwarmKit's Control service, "Service/Method" for another SwarmKit
// service, or a full name that begins with a slash. A call starts at once, and fails with
// Unavailable while the node is not a manager. Copies refer to the same manager. Threading: [loop].
class Manager {
 public:
  // Returns a Manager that calls the node itself with all rights, whatever the node's role is.
  static Manager OfNode(Channel& node);

  // Call Attach when the node becomes a manager, and Detach when it stops being one. Detach ends
  // the calls in progress.
  void Attach(std::shared_ptr<Channel> channel, NodeInfo self, const Store* store = nullptr);
  void Detach() { state_->channel.reset(); }
  bool active() const { return state_->channel != nullptr; }
  // Returns this manager's local copy of the state, or null if the node is not a manager. Reading
  // the copy needs no leader and checks no rights.
  const Store* store() const { return active() ? state_->store : nullptr; }
  // Describes this node as it was when it last became a manager.
  const NodeInfo& self() const { return state_->self; }

  // As returns a copy that makes its calls on behalf of `caller`. WithTimeout returns a copy whose
  // unary calls time out after `timeout`.
  Manager As(const access::Caller& caller) const;
  Manager WithTimeout(Duration timeout) const;

  template <class Reply, class Message>
  Future<Result<std::shared_ptr<const Reply>>> Call(std::string_view method, Message request) {
    Future<Result<std::shared_ptr<const Reply>>> reply;
    Send(method, Payload::Of(std::move(request)),
         [done = reply.Callback()](const Result<Payload>& got) {
           done(got.ok() ? got->As<Reply>() : got.status());
         });
    return reply;
  }
  // Like Call, but does not parse the reply.
  Future<Result<Payload>> CallEncoded(std::string_view method, Payload request);
  // Like Call, but returns only the status.
  template <class Message>
  Future<Status> Run(std::string_view method, Message request) {
    return RunPayload(method, Payload::Of(std::move(request)));
  }
  // Opens a call with one request and many replies.
  Result<std::shared_ptr<ClientStream>> Open(std::string_view method, Payload request,
                                             CallOptions options = {});
  // Opens a call with many requests, and sends the first.
  Result<std::shared_ptr<ClientStream>> OpenDuplex(std::string_view method, Payload first,
                                                   CallOptions options = {});

 private:
  Future<Status> RunPayload(std::string_view method, Payload request);
  void Send(std::string_view method, Payload request, Function<void(Result<Payload>)> done);

  struct State {
    std::shared_ptr<Channel> channel;
    NodeInfo self;
    const Store* store = nullptr;
  };

  std::shared_ptr<State> state_ = std::make_shared<State>();
  Metadata caller_;
  Duration timeout_ = std::chrono::seconds(30);
};

}  // namespace swarm::dockerapi
