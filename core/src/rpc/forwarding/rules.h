// SwarmKit's rules for calls that one manager makes for somebody else.
#pragma once

#include <string>
#include <string_view>

#include "swarm/proxy.h"
#include "swarm/rpc.h"

namespace swarm::rpc {

// Returns the metadata that tells the leader who makes the call.
Metadata MetadataForLeader(const CallContext& call);
// ResourceExhausted if another manager has forwarded the call already. Managers that take each
// other for the leader would otherwise pass it around for ever.
Status CheckNotForwarded(const Metadata& metadata);
// Whether another manager has forwarded the call.
bool HasRedirect(const Metadata& metadata);
// Whether the call failed before a handler saw it.
bool NeverArrived(const Status& outcome);
// What a manager says that stops and has not passed the call to any handler.
Status ManagerStops(const CallContext& call);
// Whether the method is of the control API, which needs the store but no component.
bool IsControl(std::string_view method);
// Whether the method changes nothing.
bool OnlyReads(std::string_view method);
// What a caller is told if the leader `node_id` got the call but fell silent. `now`: who leads now.
Status NoAnswer(const std::string& node_id, const Route& now);

}  // namespace swarm::rpc
