// What a deployer needs in order to set a label. It follows from the declarations of the options.
// Threading: [any]; pure functions.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "model/option.h"

namespace swarm::access {

enum class LabelledObject : std::uint8_t { kService, kContainer, kPayload, kNetwork, kVolume };

// Whether swarmd, a plugin or a Docker Engine may act on the label.
bool IsReservedLabel(std::string_view label);

// Returns nothing if only an administrator may set the label on that object. Other checks limit the
// values of some labels: CheckReach, CheckNearLabel, CheckDomains and CheckVersionLabels.
std::optional<option::Needs> NeedsOfLabel(std::string_view label, LabelledObject object);

}  // namespace swarm::access
