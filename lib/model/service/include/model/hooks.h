// The commands that a node runs inside a task after its start and before its stop: Compose's
// `post_start` and `pre_stop`. Threading: [any]; pure functions.
//
// A label says how many hooks there are. Their content may hold passwords, so it is stored among
// the container's variables, which all managers and clients already hide:
//
//   swarm.post-start.1.command.1=sh      one variable for each word
//   swarm.post-start.1.env.NAME=value
//   swarm.post-start.1.user=root         likewise `dir` and `privileged`
//
// The node removes these variables before an executor sees the task.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "swarm/runtime.h"
#include "swarm/status.h"
#include "swarm/task.h"

namespace swarm::model {

enum class HookTime : std::uint8_t { kPostStart, kPreStop };

struct Hook {
  std::vector<std::string> command = {};
  std::vector<std::string> env = {};  // NAME=VALUE
  std::string user = {};
  std::string working_dir = {};
  bool privileged = false;
  friend bool operator==(const Hook&, const Hook&) = default;
};

// Returns "post_start" or "pre_stop".
std::string_view ComposeKeyOf(HookTime time);

// The container must have no hooks for that time yet. The values are templates, like all variables.
void SetHooks(HookTime time, const std::vector<Hook>& hooks, pb::ContainerSpec* container);
bool HasHooks(HookTime time, const pb::ContainerSpec& container);
// Returns InvalidArgument if the labels and the variables disagree. The error quotes no value.
Result<std::vector<Hook>> HooksOf(HookTime time, const pb::ContainerSpec& container);

// Returns the time of the hook that the variable belongs to, or nothing for an ordinary variable.
std::optional<HookTime> HookTimeOf(std::string_view variable);
void RemoveHookVariables(pb::ContainerSpec* container);

// Returns how long all `pre_stop` hooks of a task may take together, or 0 if it has none. The grace
// period begins afterwards.
inline constexpr std::chrono::minutes kLeastPreStopTime(1);
Duration PreStopTimeOf(const pb::ContainerSpec& container);

}  // namespace swarm::model
