// Checks that this machine can run containers. Errors say what is missing. Threading: [blocking].
#pragma once

#include <string>

#include "machine_check/check.h"

namespace swarm::executor_oci {

// Returns the path of a program. `key` is the setting that names the program.
Result<std::string> FindInstalled(const std::string& name, const std::string& key);
Status CheckRights();
// Fails if the folder is on overlayfs or NFS, where containers cannot have their writable layers.
// The folder need not exist yet.
Status CheckStateFolder(const std::string& folder);
Result<std::string> ReadSeccompProfile(const std::string& file);

void CheckMachine(const Settings& settings, machine_check::Report& report);

}  // namespace swarm::executor_oci
