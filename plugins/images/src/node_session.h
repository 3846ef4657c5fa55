// A node's session with the leader: it reports the node's images, and carries out the leader's
// orders, such as to pull or remove an image.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "copies.h"
#include "images/archives.h"
#include "images/store.h"
#include "kit/manager_stream.h"
#include "node_context.h"
#include "protocol.h"
#include "uplink.h"

namespace swarm::image_sharing {

// Threading: [loop].
class NodeSession {
 public:
  NodeSession(const NodeContext& context, images::Store& store, Uplink& uplink, Copies& copies);

  // Ends the session, and opens another if the node is in a cluster.
  void Restart();
  void OnImagesChanged();
  void SetEngine(std::weak_ptr<images::Engine> engine);

 private:
  using Reply = api::ImageReport::Reply;

  void OnOpen();
  void OnOrder(const std::shared_ptr<const api::ImageOrder>& order);
  // Returns a callback, usable on any thread, that answers the order.
  Function<void(Result<Reply>)> Replier(std::uint64_t order);
  // Returns a callback for the end of a removal, which first passes the order on to the engine.
  Function<void(Result<Reply>)> AfterEngine(std::shared_ptr<const api::ImageOrder> order,
                                            Function<void(Result<Reply>)> done) const;
  void AskEngine(const api::ListImagesRequest& request, Function<void(Result<Reply>)> done) const;
  // [disk]
  Result<Reply> ReadChunk(const api::ImageOrder::Read& read) const;
  void RemoveFrom(int index, std::shared_ptr<const api::ImageOrder> order, Reply reply,
                  Function<void(Result<Reply>)> done);

  const NodeContext& context_;
  images::Store& store_;
  Uplink& uplink_;
  Copies& copies_;
  std::weak_ptr<images::Engine> engine_;
  kit::ManagerStream<api::ImageReport, api::ImageOrder> stream_;
  bool has_received_keep_order_ = false;
  bool reporting_ = false;
  bool report_again_ = false;
};

}  // namespace swarm::image_sharing
