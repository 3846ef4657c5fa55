// Another manager's call for a node that may listen here. Frames are passed on unread and one at a
// time: credit and keepalives are the business of the two ends. Threading: [loop].
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "call.h"

namespace swarm::task_streams {

class RelayCall final : public Call, public std::enable_shared_from_this<RelayCall> {
 public:
  explicit RelayCall(Parts parts) : parts_(std::move(parts)) {}

  // It waits for the node until the caller gives up.
  void Start(const std::string& node_id);
  void End(const Status& status) override;

 private:
  void OnAttached(ServerStreamPtr node);
  void PassOn(ServerStream* from, ServerStream* to);

  Parts parts_;
  std::string order_id_;
  ServerStreamPtr node_;
};

}  // namespace swarm::task_streams
