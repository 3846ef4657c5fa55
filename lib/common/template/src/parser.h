// Parses the text of a Go template.
#pragma once

#include <string_view>

#include "pipeline_reader.h"
#include "swarm/status.h"
#include "tree.h"

namespace swarm::templates {

// Returns InvalidArgument with Go's wording: "template: expansion:2: unexpected EOF". The result
// refers to `text`.
Result<Definitions> Parse(std::string_view text, const KnowsFunction& knows);

}  // namespace swarm::templates
