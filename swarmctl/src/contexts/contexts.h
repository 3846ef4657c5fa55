// Contexts: names for the managers of clusters, kept in a file of the user.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "cli/command.h"
#include "manager/failover.h"

namespace swarm::ctl {

// The context that means the local socket. It is not stored in the file.
inline constexpr char kDefaultContext[] = "default";

struct SavedContext {
  std::vector<std::string> managers;
  std::string credentials;      // the folder of a grant, or empty
  std::string cluster_id = {};  // empty until a manager has answered
  // The ssh address of each node that this user has installed or upgraded, by its id.
  std::map<std::string, std::string> machines = {};
  std::string preferred = {};  // the manager to try first, saved after a failover to it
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

// Sets --socket and --credentials from the context that is selected by the flags, the variables or
// `context use`, in this order. Returns a callback that checks the cluster's ID and saves the first
// ID that it sees, or null for the default context. `environment` must outlive the callback.
Result<CheckCluster> ApplyContext(const Environment& environment, Flags* flags);

}  // namespace swarm::ctl
