// Expands the templates that users write for output, as for Docker's --format: "{{.Name}}".
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>
#include <string_view>

#include "swarm/status.h"

namespace swarm::templates {

// The language is that of Expand (template/expand.h), with the functions that Docker has for
// output: join LIST SEPARATOR, json, lower, pad, split, title, truncate and upper. `node_id` may
// also be written as `NodeID`.
//
// Threading: [any]. Errors are InvalidArgument, with the line, the column and Go's wording.
Result<std::string> Render(std::string_view text, const nlohmann::json& data);

}  // namespace swarm::templates
