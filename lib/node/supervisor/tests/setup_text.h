// A task's setup as one text, for tests that compare two setups.
#pragma once

#include <string>

#include "supervisor/setup.h"

namespace swarm::supervisor {

// The rules of a node that may do everything. Its control groups are plain folders in `folder`.
inline NodeRules RulesOfRoot(const std::string& folder) {
  NodeRules rules;
  rules.state_dir = "/state";
  rules.permissions.capabilities = ~std::uint64_t{0};
  rules.groups = ControlGroups::Detect(
      "1 1 0:1 / " + folder + " rw - cgroup cgroup rw,memory,cpu,pids\n", "p");
  return rules;
}

inline std::string SetupText(const TaskSetup& setup) {
  std::string out = EncodePlan(setup.plan) + " " + std::to_string(setup.run_settings.stop_signal) +
                    " " + std::to_string(setup.run_settings.grace.count());
  for (const TaskSetup::Source& source : setup.sources) out.append(" ").append(source.id);
  for (const NodeVolume& volume : setup.named_volumes) {
    for (const auto& [key, value] : volumes::LabelsWithSlot(volume)) out.append(key).append(value);
  }
  return out;
}

}  // namespace swarm::supervisor
