// Go's fmt.Sprintf for the values that templates have.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "swarm/status.h"
#include "value.h"

namespace swarm::templates {

// The first of `arguments` is the format. ResourceExhausted when the text becomes longer than
// `limit`.
Result<std::string> Printf(const std::vector<Value>& arguments, std::size_t limit);

}  // namespace swarm::templates
