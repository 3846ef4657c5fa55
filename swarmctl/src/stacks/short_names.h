// What a name on the command line means in a project's folder, where users know services and
// volumes by their keys in the Compose files, such as "db".
#pragma once

#include <optional>
#include <string>

#include "cli/command.h"
#include "manager/resolve.h"
#include "swarm/status.h"

namespace swarm::ctl {

// Returns the stack of the project in the current folder, or of the project that the flags select.
// NotFound if there is no project.
Result<std::string> StackOfProject(Invocation& run);

// Finds the service that an argument means:
//   1. In a project's folder, that project's service with this key. If another service has exactly
//      this name, a change is refused.
//   2. The service that FindService finds.
//   3. The service that FindServiceByShortName finds. A change needs a project's folder for this.
Result<pb::Service> FindNamedService(Invocation& run, const std::string& text, Purpose purpose);

// Returns the stack service that has this `container_name`, network alias or key under `services`,
// or nullopt. Several matches are an error. In a project's folder, only its own services match.
Result<std::optional<pb::Service>> FindServiceByShortName(Invocation& run, const std::string& name);

// Puts full names into the repeatable flags that Completes::kServices marks. So the commands of
// plugins, which cannot read a project, take short names too. A name that means no service stays.
Status ExpandServiceFlags(Client& client, const Environment& environment, Flags* flags);

// Like FindTask, but "web.1" may also be a task of the project's service "web".
Result<pb::Task> FindNamedTask(Invocation& run, const std::string& text, Purpose purpose);

// Returns the name of the project's volume with the key `text`, which need not exist yet, or else
// `text`. It is an error if both volumes exist.
Result<std::string> NamedVolume(Invocation& run, const std::string& text);

// Returns the name of the project's secret or config with this key, or else "". `kind` is "secret"
// or "config".
std::string PayloadOfProject(Invocation& run, const std::string& kind, const std::string& key);

}  // namespace swarm::ctl
