// Makes and serves calls of the methods that X.calls.h describes (see method.h). The compiler
// checks the types of the messages.
#pragma once

#include <memory>
#include <optional>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "swarm/method.h"
#include "swarm/rpc.h"

namespace swarm {

namespace rpc_internal {

template <class Request, class Fn>
class TypedUnary final : public UnaryHandler {
 public:
  explicit TypedUnary(Fn fn) : fn_(std::move(fn)) {}
  void Handle(CallContextPtr context, Payload payload, UnaryReply reply) override {
    auto request = payload.As<Request>();
    if (!request.ok()) return reply(request.status());
    fn_(std::move(context), std::move(*request), std::move(reply));
  }

 private:
  Fn fn_;
};

template <class Request, class Fn>
class TypedServerStream final : public StreamHandler {
 public:
  explicit TypedServerStream(Fn fn) : fn_(std::make_shared<Fn>(std::move(fn))) {}
  void Open(ServerStreamPtr stream) override {
    auto* raw = stream.get();
    raw->Read([fn = fn_, stream = std::move(stream)](std::optional<Payload> payload) mutable {
      if (!payload) return stream->Finish({Code::kInvalidArgument, "no request was sent"});
      auto request = payload->As<Request>();
      if (!request.ok()) return stream->Finish(request.status());
      (*fn)(std::move(stream), std::move(*request));
    });
  }

 private:
  std::shared_ptr<Fn> fn_;
};

template <class Fn>
class AnyStream final : public StreamHandler {
 public:
  explicit AnyStream(Fn fn) : fn_(std::move(fn)) {}
  void Open(ServerStreamPtr stream) override { fn_(std::move(stream)); }

 private:
  Fn fn_;
};

}  // namespace rpc_internal

// fn(CallContextPtr, std::shared_ptr<const Request>, UnaryReply); called on any thread, also
// concurrently.
template <class Request, class Fn>
std::shared_ptr<UnaryHandler> MakeUnaryHandler(Fn fn) {
  return std::make_shared<rpc_internal::TypedUnary<Request, Fn>>(std::move(fn));
}

// fn(ServerStreamPtr, std::shared_ptr<const Request>) for methods of one request and many replies.
template <class Request, class Fn>
std::shared_ptr<StreamHandler> MakeServerStreamHandler(Fn fn) {
  return std::make_shared<rpc_internal::TypedServerStream<Request, Fn>>(std::move(fn));
}

// `fn` is as for one of the two functions above, or fn(ServerStreamPtr) if the caller streams.
template <class Request, class Response, MethodKind kKind, class Fn>
auto MakeHandler(RpcMethod<Request, Response, kKind>, Fn fn) {
  if constexpr (kKind == MethodKind::kUnary) {
    return MakeUnaryHandler<Request>(std::move(fn));
  } else if constexpr (kKind == MethodKind::kServerStream) {
    return MakeServerStreamHandler<Request>(std::move(fn));
  } else {
    return std::shared_ptr<StreamHandler>(
        std::make_shared<rpc_internal::AnyStream<Fn>>(std::move(fn)));
  }
}

// Serves `method` with `fn`, which is as for MakeHandler.
template <class Request, class Response, MethodKind kKind, class Fn>
Result<std::unique_ptr<Registration>> RegisterMethod(Router& router,
                                                     RpcMethod<Request, Response, kKind> method,
                                                     Fn fn) {
  return router.Register(method.path, MakeHandler(method, std::move(fn)));
}

// Like the overload below, for a method without a description.
template <class Response, class Request, class Fn>
std::shared_ptr<PendingCall> CallUnary(Channel& channel, std::string_view method,
                                       CallOptions options, Request request, Fn done) {
  return channel.Call(method, std::move(options), Payload::Of(std::move(request)),
                      [done = std::move(done)](Result<Payload> reply) mutable {
                        if (!reply.ok())
                          return done(Result<std::shared_ptr<const Response>>(reply.status()));
                        done(reply->template As<Response>());
                      });
}

// done(Result<std::shared_ptr<const Response>>).
template <class Request, class Response, class Fn>
std::shared_ptr<PendingCall> CallUnary(Channel& channel, UnaryMethod<Request, Response> method,
                                       CallOptions options, std::type_identity_t<Request> request,
                                       Fn done) {
  return CallUnary<Response>(channel, method.path, std::move(options), std::move(request),
                             std::move(done));
}

// A ClientStream with the types of its messages. Copies refer to the same call, and dropping the
// last one cancels it.
template <class Request, class Response>
class TypedStream {
 public:
  TypedStream() = default;
  explicit TypedStream(std::shared_ptr<ClientStream> stream) : stream_(std::move(stream)) {}

  void Send(Request message, Function<void(bool sent)> done = [](bool) {}) const {
    stream_->Send(Payload::Of(std::move(message)), std::move(done));
  }
  // done(Result<std::shared_ptr<const Response>>), with null if the peer has ended the call with
  // OK.
  template <class Fn>
  void Read(Fn done) const {
    using Next = Result<std::shared_ptr<const Response>>;
    stream_->Read([done = std::move(done)](const Result<std::optional<Payload>>& next) mutable {
      if (!next.ok()) return done(Next(next.status()));
      done(*next ? (*next)->template As<Response>() : Next(std::shared_ptr<const Response>()));
    });
  }
  void CloseSend() const { stream_->CloseSend(); }
  void Cancel() const { stream_->Cancel(); }

  explicit operator bool() const { return stream_ != nullptr; }
  const std::shared_ptr<ClientStream>& untyped() const { return stream_; }

 private:
  std::shared_ptr<ClientStream> stream_;
};

// Opens a call with many requests.
template <class Request, class Response, MethodKind kKind>
  requires(StreamsRequests(kKind))
TypedStream<Request, Response> OpenStream(Channel& channel,
                                          RpcMethod<Request, Response, kKind> method,
                                          CallOptions options = {}) {
  return TypedStream<Request, Response>(channel.Open(method.path, std::move(options)));
}

// Opens a call with many replies, and sends its only request.
template <class Request, class Response>
TypedStream<Request, Response> OpenStream(Channel& channel,
                                          ServerStreamMethod<Request, Response> method,
                                          CallOptions options,
                                          std::type_identity_t<Request> request) {
  TypedStream<Request, Response> stream(channel.Open(method.path, std::move(options)));
  stream.Send(std::move(request));
  stream.CloseSend();
  return stream;
}

}  // namespace swarm
