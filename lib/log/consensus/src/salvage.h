// What an operator can do about a damaged log, and the last of these cures: going on with a part.
#pragma once

#include <string>

#include "consensus/options.h"
#include "swarm/log.h"
#include "swarm/runtime.h"
#include "swarm/status.h"

namespace swarm::consensus {

// Whether the log's folder holds the files of another consensus plugin.
bool HasOtherLog(FileSystem& files, const Options& options);

// The file with which an operator allows one start to drop what follows the damage.
std::string SalvageRequestPath(const Options& options);

// [blocking] Sets the log aside, and makes a new one of the entries that precede the damage.
Status Salvage(Runtime& runtime, const Options& options, const Logger& log);

// Refuses to begin a new group on a node that has been a member of a cluster.
Status CheckMayFound(FileSystem& files, const Options& options);

// Adds the cures to an error that says that the log is damaged or that no key opens it.
Status WithCures(const Status& why, const Options& options);

}  // namespace swarm::consensus
