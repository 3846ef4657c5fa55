// Contexts: names for the managers of clusters, kept in a file of the user.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "cli/command.h"

namespace swarm::ctl {

// Stands for the local socket. It is not stored.
inline constexpr char kDefaultContext[] = "default";

struct SavedContext {
  std::vector<std::string> managers;
  std::string credentials;  // the folder of a grant, or empty
};

struct Contexts {
  std::string current = kDefaultContext;
  std::map<std::string, SavedContext> by_name;

  // Fails unless `name` is stored or the default.
  Status CheckHas(const std::string& name) const;
};

// A missing file has no contexts.
Result<Contexts> ReadContexts(const Environment& environment);
Status WriteContexts(const Environment& environment, const Contexts& contexts);

// Returns the context that `name`, the variables or `context use` select, in this order. The
// default has no managers.
Result<SavedContext> SelectContext(const Environment& environment, std::string name);

Command ContextCommands();

}  // namespace swarm::ctl
