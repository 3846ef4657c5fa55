// Describes a method of an rpc service to the compiler. The build writes X.calls.h beside X.pb.h,
// with a struct for each service and a constant for each method:
//
//   #include "swarmkit/v1/control.calls.h"
//   CallUnary(channel, pb::Control::kGetNode, {}, request, done);  // see rpc_typed.h
#pragma once

#include <string_view>
#include <type_traits>

namespace swarm {

// Which sides send many messages.
enum class MethodKind : unsigned char { kUnary, kServerStream, kClientStream, kBidiStream };

template <class RequestType, class ResponseType, MethodKind kItsKind>
struct RpcMethod {
  using Request = RequestType;
  using Response = ResponseType;
  static constexpr MethodKind kKind = kItsKind;

  // "GetNode"
  constexpr std::string_view name() const {
    const std::string_view whole = path;
    return whole.substr(whole.rfind('/') + 1);
  }

  const char* path;  // "/docker.swarmkit.v1.Control/GetNode"
};

template <class Request, class Response>
using UnaryMethod = RpcMethod<Request, Response, MethodKind::kUnary>;
template <class Request, class Response>
using ServerStreamMethod = RpcMethod<Request, Response, MethodKind::kServerStream>;
template <class Request, class Response>
using ClientStreamMethod = RpcMethod<Request, Response, MethodKind::kClientStream>;
template <class Request, class Response>
using BidiStreamMethod = RpcMethod<Request, Response, MethodKind::kBidiStream>;

// Whether the caller sends many messages.
constexpr bool StreamsRequests(MethodKind kind) {
  return kind == MethodKind::kClientStream || kind == MethodKind::kBidiStream;
}

}  // namespace swarm
