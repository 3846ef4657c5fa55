// The node's programs and settings for containers, beyond supervisor::NodeRules.
#pragma once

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
  std::string program;  // `json` as compiled by CompileSeccomp; may be empty
};

// Constant once the executor has started.
struct ContainerHost {
  // If it is an error, it says why no container can start here. Running containers are still
  // adopted.
  Status usable;
  std::string runtime;  // the path of the OCI runtime, such as crun
  std::string runtime_root;
  std::map<std::string, std::string> runtimes;  // the paths of those that a service may name
  std::vector<std::string> cdi_folders;
  Result<std::string> init = std::string();  // the path of the init program, such as catatonit
  std::string seccomp_profile;               // the default profile, as JSON
  privileges::Allowance allowance;
  images::Images* images = nullptr;
  mutable AppArmor apparmor;
  // Caches the default profile's filter for each set of capabilities. [loop]
  mutable std::map<std::vector<std::string>, SeccompFilter> default_filters;
};

}  // namespace swarm::executor_oci
