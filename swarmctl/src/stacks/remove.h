// Removes stacks and their services, and prints what was removed.
#pragma once

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "cli/command.h"
#include "lifecycle/stop_and_start.h"
#include "swarm/status.h"

namespace swarm::ctl {

// A service that is gone already is no error.
Status RemoveService(Invocation& run, const pb::Service& service);

// Removes the stack's services, secrets, configs and networks. Reports objects that are still in
// use elsewhere, and continues. Lists the volumes and folders that remain. `external` has the
// volumes that the Compose files declare as external.
Status RemoveStack(Invocation& run, const std::string& name,
                   const std::set<std::string>& external = {});

// Says which parts of a stack to remove.
struct StackParts {
  std::string stack;
  std::vector<pb::Service> services;
  bool shared_objects = false;     // secrets, configs and networks
  bool anonymous_volumes = false;  // of `services`
  bool named_volumes = false;      // those that `services` mount, and `declared_volumes`
  std::set<std::string> declared_volumes = {};
  std::set<std::string> external_volumes = {};
  // If set, other named volumes stay, such as those that only orphans mount.
  std::optional<std::set<std::string>> deletable_volumes = {};
  // Services that may have been removed earlier, and whose anonymous volumes go too. If unset, all
  // the stack's anonymous volumes go.
  std::optional<std::set<std::string>> earlier_services = std::set<std::string>();
  // If set, only these secrets and configs, such as "secret shop_key", and the copies of project
  // files are removed. A deployment could not create the others again.
  std::optional<std::set<std::string>> declared_payloads = {};

  // These get Compose's words. `kind` is "Network" or "Volume".
  LifecycleReport on_service = nullptr;
  std::function<void(std::string_view kind, std::string_view name, std::string_view word)>
      on_object = nullptr;
};

// Returns when the tasks have ended. An object that a remaining service uses stays, which is no
// error. The flags of lifecycle/stop_and_start.h apply. The result says whether anything was found.
Result<bool> RemoveStackParts(Invocation& run, const StackParts& parts);

// Waits for the tasks of a removed service, but not for a node that does not stop them in time.
Status AwaitTasksOfRemoved(Invocation& run, const pb::Service& service, SteadyTime removed_at);

}  // namespace swarm::ctl
