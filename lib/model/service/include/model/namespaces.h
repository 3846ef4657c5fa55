// Services that share Linux namespaces. An *owner* offers its namespaces with option::kShares. Each
// task of a *joiner* enters those of the owner's task in the same slot. Threading: [any].
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "model/service.h"
#include "swarm/status.h"

namespace swarm::model {

enum class Namespace : std::uint8_t { kNetwork, kPid, kIpc };
inline constexpr std::array kNamespaces = {Namespace::kNetwork, Namespace::kPid, Namespace::kIpc};

// The word in option::kShares.
std::string_view WordOf(Namespace kind);
const option::Option<std::string_view>& JoinOptionOf(Namespace kind);

// Returns the full name of the service whose namespace is joined, or "". That service counts only
// if it Offers the namespace.
std::string OwnerOf(const Workload& joiner, Namespace kind);
// Returns each owner once.
std::vector<std::string> OwnersOf(const Workload& joiner);
bool Joins(const Workload& service, Namespace kind);
bool Joins(const Workload& service);
bool Shares(const Workload& service, Namespace kind);
// Whether the service is an owner or a joiner.
bool HasSharedNamespace(const Workload& service);
bool HasSharedNetwork(const Workload& service);
// Whether its namespaces allow two tasks of a slot at once. Two owners would each want the joiners,
// and two tasks in one network namespace cannot bind the same port.
bool AllowsOverlap(const Workload& service);
// Whether its programs may add interfaces, routes and firewall rules, as those of a VPN do.
bool MayChangeNetwork(const Workload& service);
// The rule for access: `joiner` names `owner`, both are in one stack, and `owner` shares `kind`.
bool Offers(const Workload& owner, const Workload& joiner, Namespace kind);
// Whether a task in `slot` joins the owner's task in `owner_slot`. A job joins any.
bool PairsWith(const Workload& joiner, std::uint64_t slot, std::uint64_t owner_slot);

// Checks the options of one service. Its owners need not exist yet.
Status CheckNamespaces(const Workload& service);
// Also checks what the tasks do not know of their service.
Status CheckNamespaces(const Service& service);

}  // namespace swarm::model
