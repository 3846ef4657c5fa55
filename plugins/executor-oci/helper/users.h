// Users and groups as an image names them.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "container_paths.h"

namespace swarm::executor_oci {

struct ImageUser {
  unsigned uid = 0;
  unsigned gid = 0;
  std::set<unsigned> groups;
};

// In the bundle, once the image is mounted. `user`: "name" or "uid", each with ":group" or ":gid";
// empty for root. Returns what went wrong, or nothing.
std::string FindImageUser(const std::string& user, const std::vector<std::string>& groups,
                          ImageUser* out);

// By the container's /etc/passwd, which may be a mount. "/" for a user that it does not list.
std::string HomeOf(unsigned uid, const ContainerPaths& paths);

}  // namespace swarm::executor_oci
