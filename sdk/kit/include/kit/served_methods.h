// Registers a component's handlers for rpc methods. The methods are served as
// long as the ServedMethods object exists.
// Threading: [loop], the component's.
#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "swarm/component.h"
#include "swarm/rpc_typed.h"

namespace swarm::kit {

class ServedMethods {
 public:
  ServedMethods(ComponentContext& context, Router& router) : context_(context), router_(router) {}

  // Registers `fn`, which is as for MakeHandler and is called on any thread. A failure is only
  // logged, because a component cannot fail once it has begun.
  template <class Request, class Response, MethodKind kKind, class Fn>
  void Add(RpcMethod<Request, Response, kKind> method, Fn fn) {
    Register(method.path, MakeHandler(method, std::move(fn)));
  }

  // Registers a handler that reads the requests itself, such as that of NodeStreams.
  template <class Request, class Response, MethodKind kKind>
    requires(StreamsRequests(kKind))
  void Add(RpcMethod<Request, Response, kKind> method, std::shared_ptr<StreamHandler> handler) {
    Register(method.path, std::move(handler));
  }

  // Registers a member function as the handler. `serve` runs on the component's loop.
  template <class Owner, class Request, class Response>
  void Add(UnaryMethod<Request, Response> method, Owner* owner,
           void (Owner::*serve)(const CallContext&, const Request&, UnaryReply)) {
    Register(method.path, HandlerOf(owner, serve));
  }

  // Like the overload above, for a member function that either returns an error, or returns OK and
  // uses the reply.
  template <class Owner, class Request, class Response>
  void Add(UnaryMethod<Request, Response> method, Owner* owner,
           Status (Owner::*serve)(const CallContext&, const Request&, UnaryReply&)) {
    Register(method.path, HandlerOf(owner, serve));
  }

  // These name a service ("example.Expiries") and its methods ("ListExpiries") by strings, so
  // mistakes show only at run time.
  ServedMethods(ComponentContext& context, Router& router, const std::string& service)
      : context_(context), router_(router), prefix_("/" + service + "/") {}
  template <class Handler>
  void Add(const std::string& method, std::shared_ptr<Handler> handler) {
    Register(prefix_ + method, std::move(handler));
  }
  template <class Owner, class Serve>
  void Add(const std::string& method, Owner* owner, Serve Owner::* serve) {
    Register(prefix_ + method, HandlerOf(owner, serve));
  }

  // Runs a transaction, and replies with its error, or with `answer` once it is durable.
  template <class Response>
  void ReplyAfter(TransactionFn write, Response answer, UnaryReply reply) {
    context_.Update(std::move(write), [answer = Payload::Of(std::move(answer)),
                                       reply = std::move(reply)](const Status& written) mutable {
      written.ok() ? reply(answer) : reply(written);
    });
  }

  void Clear() { registrations_.clear(); }

 private:
  template <class Handler>
  void Register(const std::string& path, std::shared_ptr<Handler> handler) {
    auto registration = router_.Register(path, std::move(handler));
    if (registration.ok()) return registrations_.push_back(*std::move(registration));
    context_.logger().Error("method not served",
                            {{"method", path}, {"error", registration.status().ToString()}});
  }

  template <class Owner, class Request>
  auto HandlerOf(Owner* owner,
                 void (Owner::*serve)(const CallContext&, const Request&, UnaryReply)) {
    const auto handle =
        [owner, serve](const CallContextPtr& call, const std::shared_ptr<const Request>& request,
                       UnaryReply reply) { (owner->*serve)(*call, *request, std::move(reply)); };
    return MakeUnaryHandler<Request>(context_.Bind(handle));
  }

  template <class Owner, class Request>
  auto HandlerOf(Owner* owner,
                 Status (Owner::*serve)(const CallContext&, const Request&, UnaryReply&)) {
    const auto handle = [owner, serve](const CallContextPtr& call,
                                       const std::shared_ptr<const Request>& request,
                                       UnaryReply reply) {
      if (const Status bad = (owner->*serve)(*call, *request, reply); !bad.ok()) reply(bad);
    };
    return MakeUnaryHandler<Request>(context_.Bind(handle));
  }

  ComponentContext& context_;
  Router& router_;
  const std::string prefix_;
  std::vector<std::unique_ptr<Registration>> registrations_;
};

}  // namespace swarm::kit
