// Lets coroutines make calls, use streams, and write to the store.
//
//   const auto found = co_await Call(channel, pb::Control::kGetNode, request);
//
// Everything here begins at once, so several can be under way before the first is awaited.
#pragma once

#include <memory>
#include <optional>
#include <type_traits>
#include <utility>

#include "coroutines/async.h"
#include "swarm/component.h"
#include "swarm/rpc_typed.h"

namespace swarm {

// The reply to a call, to be awaited once. Destroying it earlier cancels the call.
template <class Response>
class [[nodiscard]] PendingReply {
 public:
  template <class Request>
  PendingReply(Channel& channel, UnaryMethod<Request, Response> method, Request request,
               CallOptions options)
      : call_(CallUnary(channel, method, std::move(options), std::move(request),
                        reply_.Callback())) {}
  PendingReply(PendingReply&&) noexcept = default;
  ~PendingReply() {
    if (call_ && !reply_.ready()) call_->Cancel();
  }

  auto operator co_await() const noexcept { return reply_.operator co_await(); }

 private:
  Future<Result<std::shared_ptr<const Response>>> reply_;
  std::shared_ptr<PendingCall> call_;
};

// Awaiting it gives a Result<std::shared_ptr<const Response>>.
template <class Request, class Response>
PendingReply<Response> Call(Channel& channel, UnaryMethod<Request, Response> method,
                            std::type_identity_t<Request> request, CallOptions options = {}) {
  return {channel, method, std::move(request), std::move(options)};
}

// Gives the next reply, or null if the peer has ended the call with OK.
template <class Request, class Response>
Future<Result<std::shared_ptr<const Response>>> ReadNext(
    const TypedStream<Request, Response>& stream) {
  Future<Result<std::shared_ptr<const Response>>> next;
  stream.Read(next.Callback());
  return next;
}

// Gives the next request, or null if the caller has closed its side or gone.
template <class Request>
Future<Result<std::shared_ptr<const Request>>> ReadNext(ServerStream& stream) {
  Future<Result<std::shared_ptr<const Request>>> next;
  stream.Read([done = next.Callback()](const std::optional<Payload>& payload) {
    if (!payload) return done(std::shared_ptr<const Request>());
    done(payload->As<Request>());
  });
  return next;
}

// These give false if the message will never arrive.
template <class Request, class Response>
Future<bool> SendNext(const TypedStream<Request, Response>& stream,
                      std::type_identity_t<Request> message) {
  Future<bool> sent;
  stream.Send(std::move(message), sent.Callback());
  return sent;
}
template <class Response>
Future<bool> SendNext(ServerStream& stream, Response message) {
  Future<bool> sent;
  stream.Send(Payload::Of(std::move(message)), sent.Callback());
  return sent;
}

// Runs a transaction, see ComponentContext::Update. `write` runs on the store's loop, even if the
// coroutine has been destroyed by then, so it must not refer to the coroutine's variables.
inline Future<Status> Transact(ComponentContext& context, TransactionFn write) {
  Future<Status> written;
  context.Update(std::move(write), written.Callback());
  return written;
}

}  // namespace swarm
