// What this node has for containers, beyond supervisor::NodeRules.
#pragma once

#include <string>

#include "images/images.h"
#include "privileges/allowance.h"
#include "swarm/status.h"

namespace swarm::executor_oci {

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
};

}  // namespace swarm::executor_oci
