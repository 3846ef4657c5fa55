// The Images service, which swarmctl calls. It forwards calls to the leader when possible.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "images/store.h"
#include "node_context.h"
#include "protocol.h"
#include "swarm/method.h"
#include "uplink.h"

namespace swarm::image_sharing {

// Threading: [loop] unless tagged.
class OperatorService {
 public:
  OperatorService(const NodeContext& context, images::Store& store, Uplink& uplink)
      : context_(context), store_(store), uplink_(uplink) {}

  // [any]
  Status Register(Handlers& handlers);
  // Implements LocalImages::Tag.
  void Tag(images::ImageInfo image, std::string name, Function<void(Status)> done);

 private:
  struct Upload;
  using UploadPtr = std::shared_ptr<Upload>;

  void Load(ServerStreamPtr stream);
  // ReadUpload and WritePiece are [disk]. The next piece is requested once a piece is written.
  void ReadUpload(const UploadPtr& upload);
  Status WritePiece(Upload& upload, const Payload& message);
  void Publish(const ServerStreamPtr& stream, const std::vector<images::ImageInfo>& loaded);
  // Replies with the leader's answer. If the leader cannot be asked, calls `alone` with the reason,
  // to answer from this node's images.
  template <class Request, class Response>
  void AskLeader(UnaryMethod<Request, Response> method, Request request, Duration timeout,
                 UnaryReply reply, Function<void(std::string, UnaryReply)> alone);

  const NodeContext& context_;
  images::Store& store_;
  Uplink& uplink_;
};

}  // namespace swarm::image_sharing
