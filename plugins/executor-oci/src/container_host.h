// The node's programs and settings for containers, beyond supervisor::NodeRules.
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
  std::string json;     // empty if the container has no filter
  std::string program;  // see seccomp_compiler.h; may be empty
};

// Constant once the executor has started.
struct ContainerHost {
  // If it is an error, it says why no container can start here. Running containers are still
  // adopted.
  Status usable;
  std::string runtime;  // path of the program
  std::string runtime_root;
  Result<std::string> init = std::string();  // path of the program
  std::string seccomp_profile;               // the file's text
  privileges::Allowance allowance;
  images::Images* images = nullptr;
  // The version of the cluster's defaults, as a manager last reported it.
  std::atomic<int> defaults{1};
  mutable AppArmor apparmor;
  // Caches the default profile's filter for each set of capabilities. [loop]
  mutable std::map<std::vector<std::string>, SeccompFilter> default_filters;
};

}  // namespace swarm::executor_oci
