#include "selinux.h"

#include <fmt/core.h>
#include <unistd.h>

#include <cstdint>
#include <vector>

#include "base/strings.h"
#include "model/paths.h"
#include "supervisor/setup.h"
#include "supervisor/system.h"

namespace swarm::executor_oci {
namespace {

// Returns the value of a line `key = "value"`, or "".
std::string SelinuxSetting(const std::string& text, std::string_view key) {
  for (const std::string& line : base::Split(text, '\n')) {
    const std::vector<std::string> words = base::SplitNonEmpty(line, " \t=\"");
    if (words.size() == 2 && words[0] == key) return words[1];
  }
  return "";
}

// Two categories keep containers from each other's files. They follow from the service, so that its
// replicas, and its old and new task in an update, can use the same private files.
std::string LevelOfService(const std::string& service_id) {
  constexpr std::uint32_t kHalf = 512;
  std::uint32_t hash = 0;
  for (const char c : service_id) hash = hash * 31 + static_cast<unsigned char>(c);
  return fmt::format("s0:c{},c{}", hash % kHalf, kHalf + hash / kHalf % kHalf);
}

}  // namespace

std::optional<SelinuxPolicy> FindSelinuxPolicy() {
  if (access("/sys/fs/selinux/enforce", F_OK) != 0) return std::nullopt;
  const std::string name =
      SelinuxSetting(supervisor::ReadWhole("/etc/selinux/config"), "SELINUXTYPE");
  const std::string contexts =
      supervisor::ReadWhole("/etc/selinux/" + name + "/contexts/lxc_contexts");
  SelinuxPolicy out;
  for (const auto& [key, label] : {std::pair("process", &out.process), {"file", &out.file}}) {
    const std::vector<std::string> parts = base::Split(SelinuxSetting(contexts, key), ':');
    if (parts.size() >= 3) *label = fmt::format("{}:{}:{}", parts[0], parts[1], parts[2]);
  }
  return out;
}

std::string PlanSelinuxLabels(const pb::Task& task, const privileges::ContainerKeys& keys,
                              const SelinuxPolicy& policy, supervisor::Plan* plan) {
  const pb::ContainerSpec& spec = task.spec().container();
  const auto& asked = spec.privileges().selinux_context();
  if (asked.disable()) return "";
  const auto either = [](const std::string& own, const std::string& usual) {
    return own.empty() ? usual : own;
  };
  const std::string level = either(asked.level(), LevelOfService(task.service_id()));
  const bool confined = supervisor::HasSelinuxLabel(spec);
  for (supervisor::PlanMount& mount : plan->mounts) {
    const auto found = keys.relabel.find(model::CleanPath(mount.target));
    // A confined container must be able to use its volumes and its name files too.
    const bool is_own = mount.kind == supervisor::PlanMount::Kind::kVolume
                            ? mount.device.empty()
                            : mount.source.contains("/tasks/" + task.id() + "/");
    if (found != keys.relabel.end() && mount.kind == supervisor::PlanMount::Kind::kBind) {
      mount.label = policy.file + ":" + (found->second == "Z" ? level : "s0");
    } else if (confined && is_own) {
      mount.label = policy.file + ":s0";
    }
  }
  if (!confined) return "";
  plan->container.mount_label = policy.file + ":" + level;
  const std::vector<std::string> usual = base::Split(policy.process, ':');
  return fmt::format("{}:{}:{}:{}", either(asked.user(), usual.at(0)),
                     either(asked.role(), usual.at(1)), either(asked.type(), usual.at(2)), level);
}

}  // namespace swarm::executor_oci
