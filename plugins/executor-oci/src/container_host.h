// What this node has for containers, beyond supervisor::NodeRules.
#pragma once

#include <atomic>
#include <map>
#include <string>
#include <vector>

#include "apparmor.h"
#include "images/images.h"
#include "privileges/allowance.h"
#include "swarm/status.h"

namespace swarm::executor_oci {

struct SeccompFilter {
  std::string json;     // empty: the container has no filter
  std::string program;  // see seccomp_compiler.h; may be empty
};

// Constant once the executor has started.
struct ContainerHost {
  // Not OK: why no container can start here. Those that run are still taken over.
  Status usable;
  std::string runtime;  // path of the program
  std::string runtime_root;
  Result<std::string> init = std::string();  // path of the program
  std::string seccomp_profile;               // the file's text
  privileges::Allowance allowance;
  images::Images* images = nullptr;
  std::atomic<int> defaults{1};  // the cluster's, as a manager last told them
  mutable AppArmor apparmor;
  // A cache of what the profile means for each set of capabilities. [loop]
  mutable std::map<std::vector<std::string>, SeccompFilter> default_filters;
};

}  // namespace swarm::executor_oci
