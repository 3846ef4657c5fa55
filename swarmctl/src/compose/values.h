// Checks single values against their shapes.
#pragma once

#include <string>

#include "compose/context.h"
#include "compose/schema.h"

namespace swarm::ctl::compose {

// Returns an error such as `services.web.ports is a list, not "80"`, with a hint for common
// mistakes.
Status WrongShape(const Node& node, const std::string& what, const std::string& wanted);

// Checks a value whose shape is between kText and kSize, and gives it its canonical spelling.
// `what` names the key in messages.
Status CheckScalar(Node* node, const Key& key, const std::string& what, Context* context);

// Marks a number or a boolean as text, since 0123 may be a password and 1.10 a version. Warns if
// Compose would change the spelling, for example 1.10 to 1.1.
void KeepAsText(Node* scalar, Context* context);

}  // namespace swarm::ctl::compose
