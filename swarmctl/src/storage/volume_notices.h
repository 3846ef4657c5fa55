// Prints the leader's notices about the local volumes of services, such as "a task waits for its
// data", to standard error. These functions never fail a command, and they take a few seconds at
// most.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "cli/command.h"
#include "swarmd/v1/local_volumes.pb.h"

namespace swarm::ctl {

// Prints the notices for services that were just written, and warns if the leader does not keep
// tasks with their data. Set `refresh` if the command has waited for the tasks, because their nodes
// may then have new volumes. Skips the notices in `planned`, which were printed already. For the
// services in `unchanged`, it also skips the notices that only say where a volume is (kind HOME).
void PrintVolumeNotices(Invocation& run, const std::vector<pb::Service>& services, bool refresh,
                        const std::vector<swarmd::v1::VolumeNotice>* planned = nullptr,
                        const std::set<std::string>& unchanged = {});
void PrintVolumeNotice(Invocation& run, const swarmd::v1::VolumeNotice& notice);

// Prints only the faults that a table of tasks does not show.
void PrintVolumeFaults(Invocation& run, const std::vector<pb::Service>& services);

// Returns the notices instead of printing them, so that the caller can derive the services' states.
// Asks the leader only if a service has a local volume.
std::vector<::swarmd::v1::VolumeNotice> AskForVolumeNotices(
    Client& client, const std::vector<const pb::Service*>& services);

}  // namespace swarm::ctl
