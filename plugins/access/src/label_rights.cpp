#include "label_rights.h"

#include <algorithm>
#include <string>

#include "model/options.h"
#include "service/label_warnings.h"

namespace swarm::access {
namespace {

using option::Needs;

// A deployer has the same rights on a service and on its containers. A label at the wrong one of
// the two gets a warning.
std::optional<Needs> NeedsInService(std::string_view label, option::Place place) {
  if (const option::Declaration* declared = option::Find(label)) {
    if ((declared->places & (option::kService | option::kContainer)) == 0) return std::nullopt;
    // A command runs only if its label is at the right place.
    if (declared->needs == Needs::kExecPermission && (declared->places & place) == 0)
      return Needs::kNothing;
    return declared->needs;
  }
  if (!label.starts_with(option::kPrefix)) {
    constexpr std::string_view kClassicPlacement[] = {"com.docker.swarm.constraints",
                                                      "com.docker.swarm.affinities",
                                                      "com.docker.swarm.whitelists"};
    if (std::ranges::contains(kClassicPlacement, label)) return Needs::kNothing;
    return std::nullopt;
  }
  // No permission allows the labels that swarmd writes and trusts.
  if (services::IsWrittenLabel(label)) return std::nullopt;
  // The gateway refuses a misspelt rule itself, and lists the valid ones.
  if (label.starts_with(std::string(option::kDomain.key) + '.')) return Needs::kNothing;
  return Needs::kLabelPermission;  // it may belong to the user's own plugin
}

}  // namespace

bool IsReservedLabel(std::string_view label) {
  return label.starts_with(option::kPrefix) || label.starts_with("com.docker.swarm.");
}

std::optional<option::Needs> NeedsOfLabel(std::string_view label, LabelledObject object) {
  if (!IsReservedLabel(label)) return Needs::kNothing;
  if (object == LabelledObject::kService) return NeedsInService(label, option::kService);
  if (object == LabelledObject::kContainer) return NeedsInService(label, option::kContainer);
  if (object == LabelledObject::kNetwork && option::kNetworkOf.Covers(label))
    return Needs::kNothing;
  const option::Declaration* declared = option::Find(label);
  const bool fits = object == LabelledObject::kPayload && declared != nullptr &&
                    (declared->places & option::kPayload) != 0;
  return fits ? std::optional(declared->needs) : std::nullopt;
}

}  // namespace swarm::access
