// Calls between parts, machines and programs. In production they travel as gRPC over TLS, or stay
// in memory when a node calls itself. A simulation delivers them with loss and delay. Handlers and
// callers do not notice the difference.
//
// The .proto file of a method says who may call it, and whether this manager or the leader answers
// (swarmkit/v1/access.proto). A handler never checks roles itself. This file names methods by their
// paths, for code that learns them at run time. Other code uses rpc_typed.h.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "swarm/export.h"
#include "swarm/function.h"
#include "swarm/runtime.h"
#include "swarm/status.h"

namespace google::protobuf {
class Message;
}

namespace swarm {

// One message of a call, as bytes or as an object. It is converted only when somebody asks for the
// other form, so a forwarded call is never parsed and a call in memory never serialised. Copies
// share their content, which never changes.
class SWARM_EXPORT Payload {
 public:
  Payload() = default;  // an empty message
  static Payload FromBytes(std::string bytes);
  static Payload FromMessage(std::shared_ptr<const google::protobuf::Message> message);
  template <class M>
  static Payload Of(M message) {
    return FromMessage(std::make_shared<const M>(std::move(message)));
  }

  // InvalidArgument when the bytes are not a message of type M.
  template <class M>
  Result<std::shared_ptr<const M>> As() const {
    auto fresh = std::make_shared<M>();
    SWARM_ASSIGN_OR_RETURN(auto message, Convert(fresh));
    return std::static_pointer_cast<const M>(message);
  }
  std::string Bytes() const;
  std::size_t ByteSize() const;
  // Whether both are the same message, not only an equal one. False for two empty ones.
  bool SharesContentWith(const Payload& other) const;

 private:
  Result<std::shared_ptr<const google::protobuf::Message>> Convert(
      std::shared_ptr<google::protobuf::Message> into) const;

  std::shared_ptr<const std::string> bytes_;
  std::shared_ptr<const google::protobuf::Message> message_;
};

// Who calls: the subject of a verified certificate, or this node itself on the local socket.
struct Identity {
  std::string node_id;             // CN
  std::string organization;        // O: the cluster
  std::vector<std::string> roles;  // OUs: "swarm-manager", "swarm-worker"
};

enum class Listener : unsigned char { kLocal, kRemote };

using Metadata = std::multimap<std::string, std::string, std::less<>>;

// What a handler may know of its caller. Threading: [any]. Shared until the call has ended.
class SWARM_EXPORT CallContext {
 public:
  virtual ~CallContext();
  virtual const std::string& method() const noexcept = 0;  // "/package.Service/Method"
  virtual Listener listener() const noexcept = 0;
  // Who makes the call, also if another manager forwarded it. Absent if the caller showed no
  // certificate.
  virtual const std::optional<Identity>& caller() const noexcept = 0;
  // "ip:port" of that caller; "@" on the local socket.
  virtual const std::string& remote_address() const noexcept = 0;
  virtual const Metadata& metadata() const noexcept = 0;
  virtual std::optional<SteadyTime> deadline() const noexcept = 0;
  // Runs `fn` once, on any thread, if the caller gives up or its connection ends before the call
  // does. Runs it at once if that has already happened.
  virtual void OnCancel(Function<void()> fn) noexcept = 0;
  virtual bool cancelled() const noexcept = 0;
};
using CallContextPtr = std::shared_ptr<CallContext>;

// Call it exactly once, from any thread. If it is dropped instead, the caller gets Internal.
using UnaryReply = Function<void(Result<Payload>)>;

class SWARM_EXPORT UnaryHandler {
 public:
  virtual ~UnaryHandler();
  // [any] Must not block.
  virtual void Handle(CallContextPtr context, Payload request, UnaryReply reply) = 0;
};

// The serving side of an open stream. If the method takes a single request, that is the first Read.
// Threading: [any]. A stream that is dropped without Finish ends with Cancelled.
class SWARM_EXPORT ServerStream {
 public:
  virtual ~ServerStream();
  virtual const CallContextPtr& context() const noexcept = 0;
  // Returns the next message, or nothing if the caller has closed its side or gone. Wait for `done`
  // before the next Read.
  virtual void Read(Function<void(std::optional<Payload>)> done) noexcept = 0;
  // Queues a message. `done(false)` means that it will never arrive, for example after Finish.
  // Nothing else bounds the queue, so wait for `done` before sending much more.
  virtual void Send(Payload message, Function<void(bool sent)> done) noexcept = 0;
  // Ends the call once the queued messages are sent. Only the first Finish counts.
  virtual void Finish(Status status) noexcept = 0;
};
using ServerStreamPtr = std::shared_ptr<ServerStream>;

class SWARM_EXPORT StreamHandler {
 public:
  virtual ~StreamHandler();
  // [any] Must not block.
  virtual void Open(ServerStreamPtr stream) = 0;
};

// The calling side of an open stream. Threading: [any]. Dropping it cancels the call.
class SWARM_EXPORT ClientStream {
 public:
  virtual ~ClientStream();
  virtual void Send(Payload message, Function<void(bool sent)> done) noexcept = 0;
  // Says that no more messages will be sent.
  virtual void CloseSend() noexcept = 0;
  // Returns the next message, nothing if the peer has ended the call with OK, or the peer's error.
  // Wait for `done` before the next Read.
  virtual void Read(Function<void(Result<std::optional<Payload>>)> done) noexcept = 0;
  // Ends callbacks that are under way soon, with Cancelled.
  virtual void Cancel() noexcept = 0;
};

// A call under way. Dropping it does not cancel the call.
class SWARM_EXPORT PendingCall {
 public:
  virtual ~PendingCall();
  virtual void Cancel() noexcept = 0;
};

struct CallOptions {
  std::optional<Duration> timeout;
  Metadata metadata;
  // Wait for a connection instead of failing with Unavailable.
  bool wait_for_ready = false;
};

// Makes calls to one peer, and reconnects by itself. Threading: [any]. Callbacks run on any thread
// and must not block. Destroying the channel ends its calls with Cancelled.
class SWARM_EXPORT Channel {
 public:
  virtual ~Channel();
  virtual std::shared_ptr<PendingCall> Call(std::string_view method, CallOptions options,
                                            Payload request,
                                            Function<void(Result<Payload>)> done) noexcept = 0;
  virtual std::shared_ptr<ClientStream> Open(std::string_view method,
                                             CallOptions options) noexcept = 0;
};

// Destroy it to unregister a handler. Afterwards the method answers Unavailable; calls under way go
// on.
class SWARM_EXPORT Registration {
 public:
  virtual ~Registration();
};

// Threading: [any].
class SWARM_EXPORT Router {
 public:
  virtual ~Router();
  // FailedPrecondition if the method has a handler. InvalidArgument if no .proto file describes the
  // method, or if it needs the other kind of handler.
  virtual Result<std::unique_ptr<Registration>> Register(
      std::string_view method, std::shared_ptr<UnaryHandler> handler) noexcept = 0;
  virtual Result<std::unique_ptr<Registration>> Register(
      std::string_view method, std::shared_ptr<StreamHandler> handler) noexcept = 0;
};

}  // namespace swarm
