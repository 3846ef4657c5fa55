// A node's session with the leader: it reports the node's images and carries out orders.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "base/backoff.h"
#include "copies.h"
#include "images/store.h"
#include "node_context.h"
#include "protocol.h"
#include "uplink.h"

namespace swarm::image_sharing {

// Threading: [loop].
class NodeSession {
 public:
  NodeSession(const NodeContext& context, images::Store& store, Uplink& uplink, Copies& copies)
      : context_(context),
        store_(store),
        uplink_(uplink),
        copies_(copies),
        random_(context.runtime.NewRandom()) {}

  // Ends the session, and opens another if the node is in a cluster.
  void Restart();
  void OnImagesChanged();
  // Turns to another manager unless the leader answers within a second.
  void Verify();

 private:
  using Reply = api::ImageReport::Reply;

  void Close();
  void Fail(const Status& why);
  void ReadNext();
  void OnMessage(const Result<std::optional<Payload>>& message);
  void OnOrder(const std::shared_ptr<const api::ImageOrder>& order);
  // Returns the function for any thread that answers the order.
  Function<void(Result<Reply>)> Replier(std::uint64_t order);
  // [disk]
  Result<Reply> ReadChunk(const api::ImageOrder::Read& read) const;
  void RemoveFrom(int index, std::shared_ptr<const api::ImageOrder> order, Reply reply,
                  Function<void(Result<Reply>)> done);

  const NodeContext& context_;
  images::Store& store_;
  Uplink& uplink_;
  Copies& copies_;
  const std::unique_ptr<Random> random_;

  std::shared_ptr<ClientStream> stream_;
  // Rises with each Close, so that callbacks of an older stream do nothing.
  std::uint64_t generation_ = 0;
  std::unique_ptr<Timer> timer_;  // until the session times out, or until the next attempt
  base::Backoff backoff_{std::chrono::milliseconds(100), std::chrono::seconds(2)};
  bool established_ = false;
  bool had_keep_ = false;
  bool reporting_ = false;
  bool report_again_ = false;
};

}  // namespace swarm::image_sharing
