// The rule of a method whose .proto file says who may call it.
#pragma once

#include "rules.h"

namespace swarm::access {

// `listed` is the method's row in the table of rules, or null. Its checks replace those that follow
// from the marks of fields.
Rule DeclaredRule(const google::protobuf::MethodDescriptor& method, const Rule* listed);

}  // namespace swarm::access
