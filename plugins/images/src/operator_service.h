// The service Images, which swarmctl calls. It passes calls on to the leader where it can.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "images/store.h"
#include "node_context.h"
#include "protocol.h"
#include "uplink.h"

namespace swarm::image_sharing {

// Threading: [loop] unless tagged.
class OperatorService {
 public:
  OperatorService(const NodeContext& context, images::Store& store, Uplink& uplink)
      : context_(context), store_(store), uplink_(uplink) {}

  // [any]
  Status Register(Handlers& handlers);
  // As LocalImages::Tag.
  void Tag(images::ImageInfo image, std::string name, Function<void(Status)> done);

 private:
  struct Upload;
  using UploadPtr = std::shared_ptr<Upload>;

  void Load(ServerStreamPtr stream);
  // [disk] Both. The next piece is asked for when this one is written.
  void ReadUpload(const UploadPtr& upload);
  Status WritePiece(Upload& upload, const Payload& message);
  void Publish(const ServerStreamPtr& stream, const std::vector<images::ImageInfo>& loaded);
  // Answers with the leader's answer, or calls `alone` with the reason why this node cannot.
  template <class Response, class Request>
  void AskLeader(const char* method, Request request, Duration timeout, UnaryReply reply,
                 Function<void(std::string, UnaryReply)> alone);

  const NodeContext& context_;
  images::Store& store_;
  Uplink& uplink_;
};

}  // namespace swarm::image_sharing
