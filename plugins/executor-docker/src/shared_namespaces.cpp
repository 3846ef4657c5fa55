// Lets a container enter the namespaces of other tasks, as the agent has noted on its task
// (conditions/namespace_note.h).
//
// The engine gives a container that joins a network the name files of the first container there,
// and deletes them with that container. So each task of a network that can outlive its first
// container mounts hard links to one set of files.
#include <fcntl.h>
#include <fmt/core.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <utility>

#include "attachment/host_gateway.h"
#include "attachment/start_gate.h"
#include "base/fd.h"
#include "conditions/namespace_note.h"
#include "core.h"
#include "model/namespaces.h"
#include "supervisor/network_files.h"

namespace swarm::executor_docker {
namespace {

using model::Namespace;

// The value is the note with which the container was created.
constexpr const char* kLabelNamespaces = "swarmd.namespaces-of";
constexpr std::array kSharedNameFiles = {"/hostname", "/hosts", "/resolv.conf"};

bool MountsPath(const pb::Task& task, const CreateContext& context, const std::string& target) {
  return model::Of(task).MountAt(target) ||
         std::ranges::contains(context.files, target, &BoundFile::target);
}

// `from` is the folder of the task whose files are linked, or "" for new files.
Status MakeNameFiles(const std::string& folder, const std::string& from, const FileAccess& access) {
  for (const char* name : kSharedNameFiles) {
    const std::string path = folder + name;
    unlink(path.c_str());
    if (!from.empty()) {
      if (link((from + name).c_str(), path.c_str()) == 0) continue;
    } else if (const base::Fd file(open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0644));
               file && fchmod(file.get(), 0644) == 0 &&
               fchown(file.get(), access.root_uid, access.root_gid) == 0) {
      continue;
    }
    return {Code::kFailedPrecondition, "cannot make " + path + ": " + std::strerror(errno)};
  }
  return {};
}

// The engine refuses these settings for a container that joins a network.
void JoinNetworkOf(const std::string& container, nlohmann::json* body) {
  for (const char* key : {"Hostname", "ExposedPorts", "MacAddress", "NetworkingConfig"})
    body->erase(key);
  nlohmann::json& host = (*body)["HostConfig"];
  for (const char* key : {"Dns", "ExtraHosts", "PortBindings"}) host.erase(key);
  host["NetworkMode"] = "container:" + container;
}

}  // namespace

bool Core::HasOwnNameFiles(const pb::Task& task) const {
  return model::Shares(model::Of(task), Namespace::kNetwork) && Connects(task) &&
         parts_.machine.payloads && EngineNetworksOf(task).empty();
}

Async<Status> Core::AddSharedNamespaces(const pb::Task& task, const CreateContext& context,
                                        nlohmann::json* body) {
  if (!model::HasSharedNamespace(model::Of(task))) co_return Status();
  (*body)["Labels"][kLabelNamespaces] = conditions::NamespaceNoteOf(task);
  const auto [network, pid, ipc] =
      conditions::NamespaceSourcesOf(task).value_or(conditions::NamespaceSources());
  if (model::Shares(model::Of(task), Namespace::kIpc))
    (*body)["HostConfig"].emplace("IpcMode", "shareable");
  if (ipc) (*body)["HostConfig"]["IpcMode"] = "container:" + ipc->container_id;
  if (pid) (*body)["HostConfig"]["PidMode"] = "container:" + pid->container_id;
  if (network) JoinNetworkOf(network->container_id, body);
  if (!parts_.machine.payloads) co_return Status();

  std::string from;
  if (network) {
    pb::Task source;
    source.set_id(network->task_id);
    source.set_node_id(task.node_id());
    from = parts_.machine.payloads->FolderOf(source);
    if (::access((from + "/hosts").c_str(), F_OK) != 0) from.clear();
  }
  if (from.empty() && !HasOwnNameFiles(task)) co_return Status();
  if (!network && !(*body)["HostConfig"].contains("UTSMode"))
    (*body)["Hostname"] = supervisor::HostnameOf(task);
  const auto rights = co_await AskFileAccess();
  if (!rights.ok()) co_return rights.status();
  if (const auto made = parts_.machine.payloads->Put(task, {}, *rights); !made.ok())
    co_return made.status();
  const std::string folder = parts_.machine.payloads->FolderOf(task);
  if (Status made = MakeNameFiles(folder, from, *rights); !made.ok()) co_return made;
  for (const char* name : kSharedNameFiles) {
    const std::string target = std::string("/etc") + name;
    if (MountsPath(task, context, target)) continue;
    (*body)["HostConfig"]["Binds"].push_back(fmt::format(
        "{}{}:{}:{}{}", folder, name, target, task.spec().container().read_only() ? "ro" : "rw",
        rights->labelled ? ",z" : ""));
  }
  co_return Status();
}

Status Core::WriteOwnNameFiles(const pb::Task& task, const ContainerView& container,
                               const ConnectedTask& connected) const {
  const std::string folder = parts_.machine.payloads->FolderOf(task);
  auto* const gateway = dynamic_cast<attachment::HostGateway*>(parts_.machine.networks);
  pb::Task named = task;
  named.mutable_spec()->mutable_container()->set_hostname(container.hostname);
  SWARM_RETURN_IF_ERROR(
      attachment::WriteContainerFile(folder + "/hostname", container.hostname + "\n"));
  SWARM_RETURN_IF_ERROR(attachment::WriteContainerFile(
      folder + "/hosts", supervisor::HostsFile(named, connected.addresses,
                                               gateway != nullptr ? gateway->HostAddress() : "")));
  return attachment::WriteContainerFile(
      folder + "/resolv.conf",
      supervisor::ResolvConf(task.spec().container().dns_config(), connected.resolv_conf,
                             attachment::ReadContainerFile("/etc/resolv.conf")));
}

// A container's namespaces are fixed when it is created, which may be long before its start.
Async<StepResult> Core::FollowNamespaceNote(Handle& handle, const ContainerView& container) {
  if (!model::HasSharedNamespace(model::Of(*handle.task))) co_return StepResult::Ok();
  const auto sources = conditions::NamespaceSourcesOf(*handle.task);
  const auto is_unconnected = [this](const std::optional<conditions::NamespaceSource>& source) {
    const auto other = source ? handles_.find(source->task_id) : handles_.end();
    return other != handles_.end() && Connects(*other->second->task) &&
           other->second->connected_start.empty();
  };
  if (!sources || is_unconnected(sources->at(std::to_underlying(Namespace::kNetwork))))
    co_return StepResult::Retry({Code::kAborted, "waiting for its shared namespaces"});
  const auto label = container.labels.find(kLabelNamespaces);
  if (label != container.labels.end() && label->second == conditions::NamespaceNoteOf(*handle.task))
    co_return StepResult::Ok();
  StepResult removed = co_await SendRemove(container.id, container.volumes);
  if (!removed.status.ok()) co_return removed;
  handle.container_id.clear();
  co_return co_await Prepare(handle);
}

}  // namespace swarm::executor_docker
