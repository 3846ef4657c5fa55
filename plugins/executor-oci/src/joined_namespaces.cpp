#include "joined_namespaces.h"

#include <unistd.h>

#include <array>
#include <string>
#include <utility>

#include "base/json.h"
#include "conditions/namespace_note.h"
#include "model/namespaces.h"
#include "supervisor/system.h"

namespace swarm::executor_oci {
namespace {

constexpr std::array kLinkedNameFiles = {"/hosts", "/resolv.conf"};

std::string FolderOfTask(const supervisor::NodeRules& rules, const std::string& task_id) {
  return rules.state_dir + "/tasks/" + task_id;
}

}  // namespace

pb::Task WithSharedHostname(pb::Task task, const supervisor::NodeRules& rules, bool launched) {
  if (!model::HasSharedNetwork(model::Of(task)) ||
      model::Of(task).MembersOf(option::kContainerKey)["uts"] == "host")
    return task;
  const auto source = conditions::NamespaceSourcesOf(task)
                          .value_or(conditions::NamespaceSources())
                          .at(std::to_underlying(model::Namespace::kNetwork));
  if (!launched && !source) return task;
  const std::string line = supervisor::ReadWhole(
      FolderOfTask(rules, launched ? task.id() : source->task_id) + "/hostname");
  if (!line.empty())
    task.mutable_spec()->mutable_container()->set_hostname(line.substr(0, line.find('\n')));
  return task;
}

void PlanJoinedNamespaces(const pb::Task& task, const supervisor::NodeRules& rules,
                          supervisor::Plan* plan) {
  using model::Namespace;
  const auto sources = conditions::NamespaceSourcesOf(task);
  if (!model::HasSharedNamespace(model::Of(task))) return;
  const std::string folder = FolderOfTask(rules, task.id());
  // An earlier run may have linked them, and other tasks must not see what is written next.
  for (const char* name : kLinkedNameFiles) unlink((folder + name).c_str());
  if (!sources) return;
  nlohmann::json config = base::ParseJson(plan->container.config);
  for (const Namespace kind : model::kNamespaces) {
    const auto& source = sources->at(std::to_underlying(kind));
    if (!source) continue;
    const std::string type(model::WordOf(kind));
    const std::string name = kind == Namespace::kNetwork ? "net" : type;
    const std::string path = folder + "/bundle/joined/";
    plan->container.joins.push_back({name, source->task_id, source->pid});
    for (nlohmann::json& one : config["linux"]["namespaces"]) {
      if (one["type"] == type) one["path"] = path + name;
    }
    if (kind == Namespace::kIpc) {
      for (supervisor::RuntimeMount& mount : plan->container.mounts) {
        if (mount.target == "/dev/shm" && mount.type == "tmpfs")
          mount = {mount.target, "bind", path + "shm", {"bind", "nosuid", "noexec", "nodev"}};
      }
    }
    if (kind != Namespace::kNetwork || !model::Joins(model::Of(task), kind)) continue;
    // The defaults must not replace the owner's settings.
    config["linux"].erase("sysctl");
    for (const auto& [key, value] : task.spec().container().sysctls())
      config["linux"]["sysctl"][key] = value;
  }
  plan->container.config = base::WriteJson(config);
}

Status LinkNameFiles(const pb::Task& task, const supervisor::NodeRules& rules) {
  if (!model::HasSharedNamespace(model::Of(task))) return {};
  const auto sources = conditions::NamespaceSourcesOf(task);
  if (!sources) return {Code::kUnavailable, "waiting for its shared namespaces"};
  const auto& source = sources->at(std::to_underlying(model::Namespace::kNetwork));
  if (!source) return {};
  for (const char* name : kLinkedNameFiles) {
    const std::string own = FolderOfTask(rules, task.id()) + name;
    const std::string other = FolderOfTask(rules, source->task_id) + name;
    unlink(own.c_str());
    if (link(other.c_str(), own.c_str()) != 0)
      return {Code::kUnknown, supervisor::WithErrno("cannot link " + other)};
  }
  return {};
}

}  // namespace swarm::executor_oci
