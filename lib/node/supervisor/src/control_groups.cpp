#include "supervisor/control_groups.h"

#include <dirent.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <limits>
#include <memory>
#include <sstream>
#include <utility>

#include "base/strings.h"
#include "supervisor/controllers.h"
#include "supervisor/proc_stat.h"
#include "supervisor/system.h"

namespace swarm::supervisor {
namespace {

// Snapshots need the freezer. It is a controller in cgroup v1, and built into every v2 cgroup.
constexpr const char* kControllers[] = {"memory", "cpu", "pids", "freezer"};
constexpr std::int64_t kCpuPeriod = 100'000;  // microseconds, as in a Docker Engine

bool HasWord(std::string_view list, std::string_view word, char separator) {
  while (!list.empty()) {
    const std::size_t end = std::min(list.find(separator), list.size());
    if (list.substr(0, end) == word) return true;
    list.remove_prefix(std::min(end + 1, list.size()));
  }
  return false;
}

std::vector<PlanGroup> GroupsIn(const std::vector<std::string>& parents, const std::string& name) {
  const std::string below = "/" + name;
  std::vector<PlanGroup> out;
  out.reserve(parents.size());
  for (const std::string& parent : parents) out.push_back({parent + below, {}});
  return out;
}

using Files = std::vector<PlanGroup::File>;

void AddMemory(const ResourceLimits& limits, int version, Files* files) {
  if (limits.memory <= 0) return;
  // By default, a Docker Engine allows as much swap as memory.
  const std::int64_t swap = limits.swap.value_or(limits.memory);
  const bool swap_is_explicit = limits.swap.has_value();
  const bool unlimited =
      swap < 0 || swap > std::numeric_limits<std::int64_t>::max() - limits.memory;
  if (version == 1) {
    files->push_back({"memory.limit_in_bytes", std::to_string(limits.memory)});
    files->push_back({"memory.memsw.limit_in_bytes",
                      std::to_string(unlimited ? -1 : limits.memory + swap), swap_is_explicit});
    if (limits.swappiness) {
      files->push_back({"memory.swappiness", std::to_string(*limits.swappiness)});
    }
  } else {
    files->push_back({"memory.max", std::to_string(limits.memory)});
    files->push_back(
        {"memory.swap.max", swap < 0 ? "max" : std::to_string(swap), swap_is_explicit});
  }
}

void AddCpu(const ResourceLimits& limits, int version, Files* files) {
  if (limits.nano_cpus <= 0) return;
  // The kernel takes no quota below a millisecond.
  const auto quota = std::to_string(std::max<std::int64_t>(limits.nano_cpus / 10'000, 1000));
  const auto period = std::to_string(kCpuPeriod);
  if (version == 1) {
    files->push_back({"cpu.cfs_period_us", period});
    files->push_back({"cpu.cfs_quota_us", quota});
  } else {
    files->push_back({"cpu.max", quota + " " + period});
  }
}

void AddPids(const ResourceLimits& limits, Files* files) {
  if (limits.pids > 0) files->push_back({"pids.max", std::to_string(limits.pids)});
}

struct Hierarchy {
  std::string mount;
  int version = 0;
  std::string options;  // in cgroup v1, the mount options name the controllers
};

std::vector<Hierarchy> HierarchiesIn(std::string_view mountinfo) {
  std::vector<Hierarchy> out;
  std::istringstream lines{std::string(mountinfo)};
  for (std::string line; std::getline(lines, line);) {
    std::istringstream words(line);
    std::string skipped, mount, word, type, source, options;
    words >> skipped >> skipped >> skipped >> skipped >> mount;
    while (words >> word && word != "-") {
    }
    words >> type >> source >> options;
    if (type == "cgroup" || type == "cgroup2")
      out.push_back({mount, type == "cgroup" ? 1 : 2, options});
  }
  return out;
}

}  // namespace

std::optional<std::set<std::string>> WritableControllers(std::string_view mountinfo) {
  std::optional<std::set<std::string>> out;
  for (const auto& [mount, version, options] : HierarchiesIn(mountinfo)) {
    if (::access(mount.c_str(), W_OK) != 0) continue;
    const auto names = base::SplitNonEmpty(
        version == 1 ? options : ReadProcFile(mount + "/cgroup.controllers"), ", \n");
    if (!out) out.emplace();
    out->insert(names.begin(), names.end());
  }
  return out;
}

std::string LacksController(const std::string& name) {
  const std::string lack = "the cgroups of this machine lack the controller " + name;
  if (name == "memory") {
    return lack +
           "; add cgroup_enable=memory to the kernel's command line (Raspberry Pi OS: "
           "/boot/firmware/cmdline.txt) and reboot";
  }
  return lack + "; boot a kernel with " +
         (name == "cpu" ? "CONFIG_CFS_BANDWIDTH" : "CONFIG_CGROUP_PIDS");
}

ControlGroups ControlGroups::Detect(std::string_view mountinfo, std::string_view parent) {
  ControlGroups out;
  if (parent.empty()) {
    out.failure_ = "the setting cgroup_parent is empty";
    return out;
  }
  const std::vector<Hierarchy> hierarchies = HierarchiesIn(mountinfo);
  if (hierarchies.empty()) out.failure_ = "this machine has no cgroups mounted";
  std::string v2_mount;
  for (const auto& [mount, version, controllers] : hierarchies) {
    if (version == 1) out.AddV1(controllers, mount, parent);
    if (version == 2 && v2_mount.empty()) v2_mount = mount;
  }
  if (!v2_mount.empty()) out.AddV2(v2_mount, parent);
  return out;
}

bool ControlGroups::MakeParent(const std::string& folder) {
  if (MakeFolders(folder, 0755) && ::access(folder.c_str(), W_OK) == 0) return true;
  failure_ = WithErrno("cannot use " + folder);
  return false;
}

void ControlGroups::AddV1(const std::string& options, const std::string& mount,
                          std::string_view parent) {
  v1_parents_.push_back(mount + "/" + std::string(parent));
  for (const char* name : kControllers) {
    if (!HasWord(options, name, ',')) continue;
    const std::string folder = mount + "/" + std::string(parent);
    if (MakeParent(folder)) controllers_[name] = {folder, 1};
  }
}

void ControlGroups::AddV2(const std::string& mount, std::string_view parent) {
  const std::string folder = mount + "/" + std::string(parent);
  std::string all = ReadProcFile(mount + "/cgroup.controllers");
  std::replace(all.begin(), all.end(), '\n', ' ');
  std::vector<std::string> found;
  for (const char* name : kControllers) {
    if (HasWord(all, name, ' ') && !controllers_.contains(name)) found.push_back(name);
  }
  if (found.empty() && !controllers_.empty()) return;
  if (!MakeParent(folder)) return;
  v2_parent_ = folder;
  for (const std::string& name : found) {
    const bool enabled = WriteFile(mount + "/cgroup.subtree_control", "+" + name) &&
                         WriteFile(folder + "/cgroup.subtree_control", "+" + name);
    if (enabled) {
      controllers_[name] = {folder, 2};
    } else {
      failure_ =
          WithErrno(std::string("cannot enable ").append(name).append(" in ").append(folder));
    }
  }
}

std::vector<std::string> ControlGroups::Apply(const std::string& name, const ResourceLimits& limits,
                                              Plan* plan) const {
  plan->control_groups = GroupsIn(OwnFolders(), name);
  const auto files_of = [&](const char* controller, int* version) -> Files* {
    const auto found = controllers_.find(controller);
    if (found == controllers_.end()) return nullptr;
    *version = found->second.version;
    for (PlanGroup& group : plan->control_groups) {
      if (group.folder == found->second.folder + "/" + name) return &group.files;
    }
    return nullptr;
  };
  std::vector<std::string> missing;
  const auto miss = [&](const char* what, const char* controller) {
    missing.push_back(what + (": " + (failure_.empty() ? LacksController(controller) : failure_)));
  };
  int version = 0;
  if (Files* files = files_of("memory", &version)) {
    AddMemory(limits, version, files);
    const std::string folder = controllers_.at("memory").folder + "/" + name;
    plan->oom_events = folder + (version == 1 ? "/memory.oom_control" : "/memory.events");
    if (version == 2 && limits.swappiness) {
      // Swappiness is a hint and not a limit, so the task runs without it, as on a Docker Engine.
      plan->notes.emplace_back("not applied: memory swappiness, which cgroup v2 lacks");
    }
  } else if (limits.memory > 0) {
    miss("the memory limit", "memory");
  }
  if (Files* files = files_of("cpu", &version)) {
    AddCpu(limits, version, files);
  } else if (limits.nano_cpus > 0) {
    miss("the CPU limit", "cpu");
  }
  if (Files* files = files_of("pids", &version)) {
    AddPids(limits, files);
  } else if (limits.pids > 0) {
    miss("the limit of processes", "pids");
  }
  return missing;
}

std::vector<std::string> ControlGroups::OwnFolders() const {
  std::vector<std::string> out;
  out.reserve(controllers_.size() + 1);
  for (const auto& [name, controller] : controllers_) out.push_back(controller.folder);
  if (!v2_parent_.empty()) out.push_back(v2_parent_);
  std::sort(out.begin(), out.end());
  out.erase(std::unique(out.begin(), out.end()), out.end());
  return out;
}

std::vector<std::string> ControlGroups::Folders() const {
  std::vector<std::string> out = OwnFolders();
  if (!all_hierarchies_) return out;
  for (const std::string& folder : v1_parents_) {
    if (std::find(out.begin(), out.end(), folder) == out.end()) out.push_back(folder);
  }
  return out;
}

std::vector<PlanGroup> ControlGroups::All(const std::string& name) const {
  return GroupsIn(Folders(), name);
}

std::vector<std::string> ControlGroups::Names(std::string_view suffix) const {
  std::vector<std::string> out;
  for (const std::string& folder : Folders()) {
    const std::unique_ptr<DIR, int (*)(DIR*)> open(opendir(folder.c_str()), &closedir);
    while (const dirent* entry = open ? readdir(open.get()) : nullptr) {
      if (std::string_view(entry->d_name).ends_with(suffix)) out.push_back(entry->d_name);
    }
  }
  std::sort(out.begin(), out.end());
  out.erase(std::unique(out.begin(), out.end()), out.end());
  return out;
}

std::vector<std::string> ControlGroups::EmptyTaskGroups() const {
  std::vector<std::string> out;
  for (const std::string& parent : Folders()) {
    const std::unique_ptr<DIR, int (*)(DIR*)> open(opendir(parent.c_str()), &closedir);
    while (const dirent* entry = open ? readdir(open.get()) : nullptr) {
      if (entry->d_type != DT_DIR || entry->d_name[0] == '.') continue;
      const std::string folder = parent + "/" + entry->d_name;
      if (ReadProcFile(folder + "/cgroup.procs").empty()) out.push_back(folder);
    }
  }
  return out;
}

void ControlGroups::RemoveParents() const {
  // rmdir fails for a parent that still has tasks. The v2 parent is kept, because another process
  // with the same parent relies on its enabled controllers.
  for (const std::string& folder : Folders()) {
    if (folder != v2_parent_) (void)rmdir(folder.c_str());
  }
}

std::string ControlGroups::Describe() const {
  std::string out;
  for (const auto& [name, controller] : controllers_) {
    out += (out.empty() ? "" : ", ") + name + " (v" + std::to_string(controller.version) + ")";
  }
  if (!out.empty()) return out;
  return failure_.empty() ? "this machine's cgroups have no controllers" : failure_;
}

}  // namespace swarm::supervisor
