#include "stacks/live_mounts.h"

#include <absl/strings/str_replace.h>
#include <fcntl.h>
#include <fmt/core.h>

#include <algorithm>
#include <filesystem>
#include <map>
#include <set>

#include "base/fd.h"
#include "base/strings.h"
#include "cli/flags.h"
#include "model/service.h"
#include "output/words.h"
#include "stacks/mount_locations.h"
#include "stacks/project_files.h"

namespace swarm::ctl {
namespace {

struct KernelMount {
  std::string device;
  std::string root;  // the path within the file system, which follows renames
  std::string point;
};

std::vector<KernelMount> ParseMountinfo(std::string_view text) {
  const auto unescaped = [](const std::string& path) {
    return absl::StrReplaceAll(path, {{R"(\040)", " "},
                                      {R"(\011)", "\t"},
                                      {R"(\012)", "\n"},
                                      {R"(\134)", "\\"},
                                      {R"(\043)", "#"}});
  };
  std::vector<KernelMount> out;
  for (const std::string& line : base::Split(text, '\n')) {
    const std::vector<std::string> words = base::Split(line, ' ');
    if (words.size() > 4) out.push_back({words[2], unescaped(words[3]), unescaped(words[4])});
  }
  return out;
}

std::string TextOfProcFile(const std::string& path) {
  const base::Fd file(open(path.c_str(), O_RDONLY | O_CLOEXEC));
  return file ? base::ReadAll(file.get()) : "";
}

// Returns the service's mounts whose sources have been replaced under a task on this machine.
Result<std::vector<model::Mount>> ReplacedMounts(Client& client, const MountFacts& facts,
                                                 const pb::Service& stored,
                                                 const pb::ServiceSpec& wanted) {
  std::vector<model::Mount> mounts = model::Of(wanted).Mounts();
  std::erase_if(mounts, [&facts](const model::Mount& mount) {
    return !mount.Is(model::Mount::Kind::kFolder) || mount.templated() ||
           model::IsSystemPath(mount.source()) || !facts.here.sees(mount.source());
  });
  if (mounts.empty()) return mounts;
  pb::ListTasksRequest::Filters filters;
  filters.add_service_ids(stored.id());
  filters.add_node_ids(facts.here.id);
  SWARM_ASSIGN_OR_RETURN(const auto tasks, ListTasks(client, filters));
  std::erase_if(mounts, [&](const model::Mount& mount) {
    std::error_code error;
    const std::string source = std::filesystem::weakly_canonical(mount.source(), error).string();
    return error || std::ranges::none_of(tasks, [&](const pb::Task& task) {
             const auto had = model::Of(task).MountAt(mount.target());
             const std::string pid = std::to_string(task.status().container().pid());
             return task.status().state() <= pb::RUNNING && task.desired_state() <= pb::RUNNING &&
                    had && had->source() == mount.source() &&
                    HasReplacedSource("/proc", pid, source, mount.target());
           });
  });
  return mounts;
}

}  // namespace

bool IsSourceReplaced(std::string_view container_mounts, std::string_view own_mounts,
                      const std::string& source, const std::string& target) {
  KernelMount around;
  for (const KernelMount& mount : ParseMountinfo(own_mounts)) {
    if (model::IsWithin(source, mount.point) && mount.point.size() >= around.point.size())
      around = mount;
  }
  if (around.point.empty()) return false;
  const std::string root = model::CleanPath(around.root + "/" + source.substr(around.point.size()));
  // Links in the image may lead the mount to another point than `target`.
  bool has_other = false;
  for (const KernelMount& mount : ParseMountinfo(container_mounts)) {
    const bool is_source = mount.device == around.device && mount.root == root;
    if (is_source) return false;
    has_other = has_other || mount.point == target || mount.root == root + "//deleted";
  }
  return has_other;
}

bool HasReplacedSource(const std::string& proc, const std::string& pid, const std::string& source,
                       const std::string& target) {
  const auto read = [&proc](std::string_view process, std::string_view file) {
    return TextOfProcFile(fmt::format("{}/{}/{}", proc, process, file));
  };
  const std::string mounts = read(pid, "mountinfo");
  if (!IsSourceReplaced(mounts, read("self", "mountinfo"), source, target)) return false;
  constexpr std::string_view kParent = "PPid:\t";
  for (const std::string& line : base::Split(read(pid, "status"), '\n')) {
    if (!line.starts_with(kParent)) continue;
    const std::string of_parent = read(line.substr(kParent.size()), "mountinfo");
    return of_parent.empty() || IsSourceReplaced(mounts, of_parent, source, target);
  }
  return false;
}

Status RemountReplacedSources(Invocation& run, const MountFacts& facts, convert::Stack* stack,
                              MountReport* report) {
  for (auto& [key, service] : stack->services) {
    const std::string& name = service.spec.annotations().name();
    const auto stored = facts.services.find(name);
    if (stored == facts.services.end()) continue;
    SWARM_ASSIGN_OR_RETURN(const auto replaced,
                           ReplacedMounts(run.client, facts, stored->second, service.spec));
    for (const model::Mount& mount : replaced) {
      const SourceKind kind = KindOfSource(mount.source());
      const std::string text =
          fmt::format("{}: services.{}: {} ", service.place, key, mount.source());
      if (kind == SourceKind::kMissing || (mount.writable() && kind == SourceKind::kEmptyFolder)) {
        report->errors.push_back(fmt::format(
            "{}was removed or moved while the tasks use it; put its files back, or run `swarmctl "
            "service restart {}` to do without them",
            text, name));
      } else if (mount.writable()) {
        report->choices.push_back(fmt::format(
            "mount {} of {} was replaced, and lacks what the tasks wrote to its predecessor",
            mount.source(), name));
      }
    }
    const auto before = ParseUint(model::Of(stored->second).Value(option::kRemounts), 10, 63);
    const std::uint64_t count = (before.ok() ? *before : 0) + (replaced.empty() ? 0 : 1);
    if (count == 0) continue;
    option::kRemounts.Set(service.spec.mutable_task()->mutable_container()->mutable_labels(),
                          std::to_string(count));
  }
  return Status::Ok();
}

std::vector<std::string> FilesThatStay(const std::vector<rollout::ServiceStep>& steps) {
  std::map<std::string, std::set<std::string>> users;  // by the rest of the note
  for (const rollout::ServiceStep& step : steps) {
    for (const auto& [path, location] : LabelledLocations(step.spec)) {
      if (location.kind == MountLocation::Kind::kBind) {
        users[fmt::format("{} is a live mount of {}, which a rollback cannot restore", path,
                          location.source)]
            .insert(step.name());
      } else if (location.kind == MountLocation::Kind::kCopiedVolume) {
        users[path + " gets its earlier files back, apart from those that tasks have changed"]
            .insert(step.name());
      }
    }
  }
  std::vector<std::string> out;
  out.reserve(users.size());
  for (const auto& [text, names] : users) out.push_back(Join(names, ", ") + ": " + text);
  return out;
}

}  // namespace swarm::ctl
