// Fixed addresses of services, and the versions of a stack's networks.
//
// A network cannot change. A deployment therefore creates a *version* with the new settings, under
// a name with a suffix. The leader gives it the plain name when a service moves to it, and the
// network that had the name becomes a *spare* version, to which a rollback can return.
// Threading: [any].
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "model/service.h"
#include "swarm/status.h"

namespace swarm::model {

// In IPAMConfig::reserved, the keys with this prefix hold addresses for `ipv4_address`. All other
// entries are auxiliary addresses, which no task may have.
inline constexpr std::string_view kFixedAddressKey = "swarm.fixed:";

bool HasFixedAddress(const Workload& service);
// Checks that the fixed addresses are valid, and that only one task needs them at a time.
Status CheckFixedAddresses(const Service& service);

// Returns the name that the stack's files use.
const std::string& NameInStack(const pb::NetworkSpec& network);
inline bool IsSpare(const pb::NetworkSpec& network) {
  return NameInStack(network) != network.annotations().name();
}
// Equal for all versions of one network, and for no other networks.
std::string LineageOf(const pb::NetworkSpec& network);

// For the rollback of a single service, which would be cut off from its stack on an earlier version
// of a network. Makes `earlier` name the versions that `now` is on. `lineage_of` takes an ID, and
// returns "" for an unknown network.
void KeepNetworkVersions(const pb::TaskSpec& now,
                         const std::function<std::string(const std::string&)>& lineage_of,
                         pb::TaskSpec* earlier);

}  // namespace swarm::model
