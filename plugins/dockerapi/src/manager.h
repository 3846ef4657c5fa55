// Calls this node's manager, which forwards calls to the leader when necessary.
#pragma once

#include <chrono>
#include <memory>
#include <string_view>
#include <utility>

#include "coroutines/calls.h"
#include "kit/caller.h"
#include "swarm/rpc.h"
#include "swarm/settings.h"
#include "swarmkit/v1/control.calls.h"

namespace swarm {
class Store;
}

namespace swarm::dockerapi {

namespace pb = ::docker::swarmkit::v1;

// A call starts at once, and fails with Unavailable while the node is not a manager.
// Copies refer to the same manager. Threading: [loop].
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

  template <class Message, class Reply>
  Future<Result<std::shared_ptr<const Reply>>> Call(UnaryMethod<Message, Reply> method,
                                                    std::type_identity_t<Message> request) {
    Future<Result<std::shared_ptr<const Reply>>> reply;
    Send(method.path, Payload::Of(std::move(request)),
         [done = reply.Callback()](const Result<Payload>& got) {
           done(got.ok() ? got->As<Reply>() : got.status());
         });
    return reply;
  }
  // Like Call, but does not parse the reply.
  Future<Result<Payload>> CallEncoded(std::string_view method, Payload request);
  // Like Call, but returns only the status.
  template <class Message, class Reply>
  Future<Status> Run(UnaryMethod<Message, Reply> method, std::type_identity_t<Message> request) {
    return RunPayload(method.path, Payload::Of(std::move(request)));
  }
  // Opens a call with many replies or many requests, and sends the first request.
  template <class Message, class Reply, MethodKind kKind>
  Result<TypedStream<Message, Reply>> Open(RpcMethod<Message, Reply, kKind> method,
                                           std::type_identity_t<Message> first,
                                           CallOptions options = {}) {
    SWARM_ASSIGN_OR_RETURN(auto call, OpenPath(method.path, std::move(options)));
    TypedStream<Message, Reply> stream(std::move(call));
    stream.Send(std::move(first));
    if (!StreamsRequests(kKind)) stream.CloseSend();
    return stream;
  }

 private:
  Result<std::shared_ptr<ClientStream>> OpenPath(std::string_view method, CallOptions options);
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
