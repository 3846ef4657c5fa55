#include "switch_reuse.h"

#include "links/links.h"

namespace swarm::network_overlay {

Status RemoveEarlierTask(const links::NetworkNamespace& space, bool all) {
  SWARM_ASSIGN_OR_RETURN(links::Links inside, links::Links::Of(space));
  SWARM_ASSIGN_OR_RETURN(const std::vector<links::Link> found, inside.List());
  for (const links::Link& link : found) {
    // The kernel refuses for its own devices, such as lo and sit0.
    if (all || (link.kind == "veth" && link.name.starts_with("eth")))
      static_cast<void>(inside.Remove(link.name));
  }
  return all ? inside.RemoveAddedRules() : Status::Ok();
}

}  // namespace swarm::network_overlay
