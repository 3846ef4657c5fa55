// Detects this machine's cgroups (v1, v2 or both at once), and maps a task's limits onto them.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "supervisor/plan.h"

namespace swarm::supervisor {

struct ResourceLimits {
  std::int64_t memory = 0;  // bytes; 0 means no limit
  std::int64_t nano_cpus = 0;
  std::int64_t pids = 0;
  std::optional<std::int64_t> swap;  // bytes; -1 means no limit
  std::optional<std::int64_t> swappiness;
};

// Threading: [any] once detected.
class ControlGroups {
 public:
  ControlGroups() = default;
  // Finds the cgroup hierarchies in the text of /proc/self/mountinfo. Creates the cgroup `parent`
  // in each, to hold the tasks' cgroups. If `parent` is empty, no cgroups are used.
  static ControlGroups Detect(std::string_view mountinfo, std::string_view parent);

  // Makes cleanup cover every hierarchy, because an OCI runtime creates cgroups in all of them.
  void IncludeAllHierarchies() { all_hierarchies_ = true; }

  bool usable() const { return !OwnFolders().empty(); }

  // Sets the task's cgroups in `plan`. Returns a text for each limit that cannot be enforced here.
  std::vector<std::string> Apply(const std::string& name, const ResourceLimits& limits,
                                 Plan* plan) const;
  // Returns all cgroups that a task of this name may have.
  std::vector<PlanGroup> All(const std::string& name) const;
  // Returns the names of the tasks' cgroups that end with `suffix`.
  std::vector<std::string> Names(std::string_view suffix) const;
  // Returns the tasks' cgroups that hold no process, including those of other executors with the
  // same parent.
  std::vector<std::string> EmptyTaskGroups() const;
  // Removes the v1 parent cgroups in which no task is left.
  void RemoveParents() const;
  // Returns a text such as "memory (v1), pids (v2)", or the reason why no cgroups are usable.
  std::string Describe() const;

 private:
  struct Controller {
    std::string folder;  // the parent cgroup
    int version = 0;
  };
  void AddV1(const std::string& options, const std::string& mount, std::string_view parent);
  void AddV2(const std::string& mount, std::string_view parent);
  bool MakeParent(const std::string& folder);
  // OwnFolders returns the parents in which this object creates cgroups. Folders returns all
  // parents in which a task may have a cgroup.
  std::vector<std::string> OwnFolders() const;
  std::vector<std::string> Folders() const;

  std::map<std::string, Controller> controllers_;  // by name: memory, cpu, pids
  std::string v2_parent_;                // a parent that tracks processes even without controllers
  std::vector<std::string> v1_parents_;  // the parent in each v1 hierarchy; it may not exist
  bool all_hierarchies_ = false;
  std::string failure_;
};

}  // namespace swarm::supervisor
