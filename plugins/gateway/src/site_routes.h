// Makes the routes of one host from its services' labels. Threading: [any]; pure functions.
#pragma once

#include <vector>
#include "domain_table.h"
#include "rule_labels.h"

namespace swarm::gateway {

// Returns the service's `swarm.domain.*` labels, with the logins and tasks that they refer to. If
// this fails, the service's routes answer with 503.
Result<RuleLabels> RulesOf(const Reader& store, const pb::Service& service);

struct SiteNeeds {
  bool follows_tasks = false;  // the routes change with the tasks of their services
  bool own_challenges = false;
};
SiteNeeds AddRoutes(const Reader& store, const std::vector<Claim>& claims, api::Site* site);

}  // namespace swarm::gateway
