// Which rule of swarm_executor.proto each case checks.
#pragma once

#include <string>

namespace swarm::conformance {

// The lines of the file that state the rule. Empty if the case has none.
std::string RuleOf(const std::string& case_name);

}  // namespace swarm::conformance
