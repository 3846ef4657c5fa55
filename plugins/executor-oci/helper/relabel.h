// Gives the files of a mount an SELinux label.
#pragma once

#include <string>

namespace swarm::executor_oci {

// Labels the file or folder with all that it contains, without following the links in it. Refuses
// the system's own folders. Returns an error message, or "".
std::string Relabel(const std::string& path, const std::string& label);

}  // namespace swarm::executor_oci
