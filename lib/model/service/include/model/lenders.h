// Compose's `volumes_from`. A deployment copies the named volumes and folders of the other service,
// the *lender*, into the specification. Only a node knows the VOLUMEs of an image, so the option
// swarm.volumes-from names the lenders, and the node adds the anonymous volumes of their first
// slots. Threading: [any]; pure functions.
#pragma once

#include <string>
#include <vector>

#include "model/service.h"
#include "swarm/status.h"

namespace swarm::model {

// Written as "NAME[:ro][:fills]".
struct Lender {
  std::string service;
  bool read_only = false;
  // The lender is named by swarm.step-of. A `pre_start` step does not wait for its service.
  bool optional = false;
  // The task has the lender's image, and so may fill the volumes from it.
  bool fills = false;
  friend bool operator==(const Lender&, const Lender&) = default;
};

inline bool Borrows(const Workload& service) {
  return service.Has(option::kVolumesFrom) || service.Has(option::kStepOf);
}
// A later lender wins if two have a volume at the same path.
Result<std::vector<Lender>> LendersOf(const Workload& borrower);
std::string FormatLenders(const std::vector<Lender>& lenders);
// The rule for access: volumes are lent only within a stack.
inline bool MayLend(const Workload& lender, const Workload& borrower) {
  return !lender.stack().empty() && lender.stack() == borrower.stack();
}

}  // namespace swarm::model
