// Which of a stack's services a deployment covers, and what it does with their containers.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "convert/stack.h"

namespace swarm::ctl {

// Services are named by their keys in the files.
struct DeployScope {
  // Absent: all services. The others stay exactly as they are.
  std::optional<std::vector<std::string>> services = {};
  bool with_dependencies = true;
  convert::Recreation of_named = convert::Recreation::kIfChanged;
  convert::Recreation of_dependencies = convert::Recreation::kIfChanged;
  // If false, no container starts: a service that would get new ones is stored as stopped.
  bool starts = true;
  std::map<std::string, std::uint64_t> replicas = {};
};

// Fails unless each key is a service of the stack.
Status CheckServiceKeys(const convert::Stack& stack, const std::vector<std::string>& keys);

// Returns `keys` with their `pre_start` steps, and with all that they depend on if that is asked
// for.
std::set<std::string> KeysWithNeeds(const convert::Stack& stack,
                                    const std::vector<std::string>& keys, bool with_dependencies);

// Returns `keys` with the services whose images their builds name in additional_contexts.
std::set<std::string> KeysWithBaseImages(const convert::Stack& stack, std::set<std::string> keys);

// Leaves out the networks, secrets and configs that none of the stack's services uses.
void DropUnusedObjects(convert::Stack* stack);

// Takes the services outside of the scope out of the stack, and marks the others. Call it after all
// steps that look at other services, so that a service is the same as in a full deployment.
Status ApplyScope(const DeployScope& scope, convert::Stack* stack);

}  // namespace swarm::ctl
