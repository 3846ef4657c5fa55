#include "engines/route_target.h"

#include <utility>

#include "engines/broadcast.h"
#include "engines/dial.h"
#include "engines/tunnel.h"

namespace swarm::dockerapi {

http::Route ToRoute(RouteTarget target) {
  if (target.refusal || target.engines.empty()) return {.refusal = std::move(target.refusal)};
  return {.take_over = [target = std::move(target)](http::HandOver request) {
    if (!target.target.empty()) ReplaceTarget(target.target, &request.head);
    if (target.engines.size() > 1) return BroadcastToEngines(std::move(request), target);
    TunnelToEngine(std::move(request), target.engines.front().endpoint);
  }};
}

}  // namespace swarm::dockerapi
