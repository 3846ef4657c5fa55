// Maps each case to the rule of swarm_executor.proto that it checks.
#pragma once

#include <string>

namespace swarm::conformance {

// Returns the lines of the .proto file that state the case's rule, or "" if the case has no rule.
std::string RuleOf(const std::string& case_name);

}  // namespace swarm::conformance
