// Where a call goes that only the leader answers.
//
// The core does the rest: it forwards the call, tells the leader who the caller is, tries again
// when the call did not arrive, and answers before the caller's time is up.
#pragma once

#include <string>
#include <utility>

#include "swarm/export.h"
#include "swarm/rpc.h"
#include "swarm/status.h"

namespace swarm {

struct Route {
  enum class Kind : unsigned char { kHere, kManager, kLater, kNowhere };
  Kind kind = Kind::kNowhere;
  std::string node_id;  // kManager: the one that leads
  std::string address;  // kManager: "host:port"
  Status why;           // kLater, kNowhere: what the caller is told if nobody answers

  // This manager leads, and answers.
  static Route Here() { return {Kind::kHere, {}, {}, {}}; }
  static Route To(std::string node_id, std::string address) {
    return {Kind::kManager, std::move(node_id), std::move(address), {}};
  }
  // Nobody can answer yet. The core asks again, until the caller's time is up.
  static Route Later(Status why) { return {Kind::kLater, {}, {}, std::move(why)}; }
  // The caller need not wait.
  static Route Nowhere(Status why) { return {Kind::kNowhere, {}, {}, std::move(why)}; }
};

// Threading: [any]; must not block.
class SWARM_EXPORT RouteFinder {
 public:
  static constexpr const char* kRole = "proxy/2";

  virtual ~RouteFinder();
  // Asked for each call, and again while the call waits or after it could not be delivered.
  virtual Route Find(const CallContext& call) noexcept = 0;
};

}  // namespace swarm
