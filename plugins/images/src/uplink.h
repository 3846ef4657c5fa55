// A node's calls to the leader. They are retried while managers or leaders change.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "images/store.h"
#include "node_context.h"
#include "protocol.h"
#include "swarm/agent.h"
#include "swarm/method.h"

namespace swarm::image_sharing {

// This node's connection to its cluster. If both pointers are null, the node is in no cluster.
struct Attachment {
  std::string node_id;
  std::shared_ptr<ManagerSource> managers;  // set on a worker
  std::shared_ptr<Channel> local;           // set on a manager
};

// Threading: [loop], except for the functions of Peers.
class Uplink final : public images::Peers {
 public:
  explicit Uplink(const NodeContext& context) : context_(context) {}

  void Attach(Attachment attachment);
  const Attachment& attachment() const { return attachment_; }
  bool attached() const { return attachment_.managers || attachment_.local; }

  // Sets the channel for calls, which is the session's channel.
  void Use(std::shared_ptr<Channel> channel) { channel_ = std::move(channel); }
  // Tells the uplink whether the session works. After an error, a worker's calls wait for the next
  // session.
  void Report(const Status& status);

  // Calls the leader. Fails with Unimplemented if the leader does not share images.
  template <class Request, class Response, MethodKind kKind>
  void Call(RpcMethod<Request, Response, kKind> method, Request request, Duration timeout,
            std::type_identity_t<Function<void(Result<std::shared_ptr<const Response>>)>> done) {
    Begin(method.path, Payload::Of(std::move(request)), timeout,
          [done = std::move(done)](const Result<Payload>& reply) mutable {
            if (!reply.ok()) return done(reply.status());
            done(reply->template As<Response>());
          });
  }
  // [any] Like Resolve, but yields the leader's whole answer.
  void Find(const Request& request, Function<void(Result<api::Image>)> done);

  void Resolve(Request request, Function<void(Result<images::PeerImage>)> done) noexcept override;
  void Read(Request request, std::string digest, std::uint64_t offset,
            Function<void(Result<std::string>)> done) noexcept override;

 private:
  struct Pending {
    std::string method;
    Payload request;
    SteadyTime deadline;
    Function<void(Result<Payload>)> done;
    std::unique_ptr<Timer> retry = nullptr;
    std::shared_ptr<ClientStream> stream = nullptr;
  };

  void Begin(const char* method, Payload request, Duration timeout,
             Function<void(Result<Payload>)> done);
  void Attempt(std::uint64_t id);
  void ReadSingleMessage(std::uint64_t id);
  void OnReply(std::uint64_t id, Result<Payload> reply);

  const NodeContext& context_;
  Attachment attachment_;
  std::shared_ptr<Channel> channel_;
  bool unsupported_ = false;
  std::map<std::uint64_t, Pending> pending_;
  std::uint64_t last_id_ = 0;
};

}  // namespace swarm::image_sharing
