// Users and groups as an image names them.
#pragma once

#include <string>
#include <vector>

namespace swarm::executor_oci {

// In the bundle, once the image is mounted. `user`: "name" or "uid", each with ":group" or ":gid";
// empty for root. Sets `json` to the object `process.user` of the runtime specification. Returns
// what went wrong, or nothing.
std::string FindImageUser(const std::string& user, const std::vector<std::string>& groups,
                          std::string* json, unsigned* uid);

}  // namespace swarm::executor_oci
