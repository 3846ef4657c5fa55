#include "cabling.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <cctype>
#include <cerrno>
#include <cstring>
#include <utility>

#include "base/json.h"
#include "ports.h"

namespace swarm::network_cni {
namespace {

constexpr std::string_view kRecordSuffix = ".json";

// Returns an identity of the namespace that is at `path` now, or "" if there is none. It includes
// the boot ID, because inode numbers are reused after a reboot.
std::string NamespaceIdentity(FileSystem& files, const std::string& path) {
  struct stat info{};
  if (stat(path.c_str(), &info) != 0) return "";
  const auto boot = ReadFile(files, "/proc/sys/kernel/random/boot_id");
  return (boot.ok() ? boot->substr(0, 36) : "") + " " + std::to_string(info.st_dev) + ":" +
         std::to_string(info.st_ino);
}

// Lists the networks and the faults of ignored files, for an error message.
std::string DescribeConfigurations(const Configurations& all) {
  std::string out;
  for (const auto& [name, configuration] : all.networks) out += (out.empty() ? "" : ", ") + name;
  for (const std::string& fault : all.faults) out += (out.empty() ? "" : "; ") + fault;
  return out.empty() ? "nothing" : out;
}

// Task IDs become file names and CNI container IDs.
bool IsTaskId(const std::string& id) {
  return !id.empty() && id.size() < 200 &&
         std::all_of(id.begin(), id.end(), [](unsigned char c) { return std::isalnum(c) != 0; });
}

}  // namespace

Cabling::Cabling(FileSystem& files, Logger logger, CablingOptions options)
    : files_(files),
      logger_(std::move(logger)),
      options_(std::move(options)),
      programs_(options_.plugin_folders, options_.call_limit) {}

std::optional<Cabling::Record> Cabling::Load(const std::string& task_id) const {
  const auto text = ReadFile(files_, FileOf(task_id));
  if (!text.ok()) return std::nullopt;
  const Json json = base::ParseJson(*text);
  Record out{TextOf(json, "path"), TextOf(json, "space"), {}, json.contains("detaching")};
  const auto attachments = json.find("attachments");
  if (attachments == json.end() || !attachments->is_array()) return out;
  for (const Json& one : *attachments) {
    auto attachment = ReadAttachment(one);
    if (attachment.ok()) out.attachments.push_back(*std::move(attachment));
  }
  return out;
}

Status Cabling::Save(const std::string& task_id, const Record& record) const {
  Json attachments = Json::array();
  for (const Attachment& attachment : record.attachments) {
    attachments.push_back(ToJson(attachment));
  }
  Json json = {
      {"path", record.path}, {"space", record.space}, {"attachments", std::move(attachments)}};
  if (record.detaching) json["detaching"] = true;
  return WriteFileAtomically(files_, FileOf(task_id), base::WriteJson(json), 0600);
}

Result<Cabling::Record> Cabling::Plan(const ConnectRequest& request) const {
  Record out{request.network_namespace, NamespaceIdentity(files_, request.network_namespace), {}};
  if (out.space.empty()) {
    return Status(Code::kNotFound,
                  "no network namespace " + out.path + ": " + std::strerror(errno));
  }
  if (request.task.networks().empty()) {
    return Status(Code::kFailedPrecondition,
                  "task " + request.task.id() +
                      " has no network, and network-cni has no default one; give its service a "
                      "network with the driver cni");
  }
  SWARM_ASSIGN_OR_RETURN(const Configurations all, Read());
  for (const auto& attached : request.task.networks()) {
    const pb::NetworkSpec& spec = attached.network().spec();
    const std::string& name = spec.annotations().name();
    if (spec.driver_config().name() != kDriver) {
      return Status(Code::kFailedPrecondition,
                    "network " + name + " has the driver \"" + spec.driver_config().name() +
                        "\"; this node connects only networks with the driver cni");
    }
    const auto found = all.networks.find(name);
    if (found == all.networks.end()) {
      return Status(Code::kFailedPrecondition, "no CNI network " + name + " in " +
                                                   options_.configurations +
                                                   ", which has: " + DescribeConfigurations(all));
    }
    out.attachments.push_back(
        {"eth" + std::to_string(out.attachments.size()), found->second, Json::object(), Json()});
  }
  SWARM_RETURN_IF_ERROR(PlanPorts(request.task, &out.attachments));
  return out;
}

Result<ConnectedTask> Cabling::Connect(const ConnectRequest& request) {
  const std::string& id = request.task.id();
  if (!IsTaskId(id)) return Status(Code::kInvalidArgument, "\"" + id + "\" is not a task id");
  std::optional<Record> record = Load(id);
  if (record && !IsConnected(*record)) {
    SWARM_RETURN_IF_ERROR(Detach(id, *record));
    record.reset();
  }
  if (record) {
    Check(id, *record);
  } else {
    SWARM_ASSIGN_OR_RETURN(record, Plan(request));
    // Save before calling any plugin, so that its changes are undone even if this process dies now.
    SWARM_RETURN_IF_ERROR(Save(id, *record));
    Status attached = Attach(id, &*record);
    if (attached.ok()) attached = Save(id, *record);
    if (!attached.ok()) {
      // If this fails, the task's Disconnect retries it.
      (void)Detach(id, *record);
      return attached;
    }
  }
  ConnectedTask out;
  for (const Attachment& attachment : record->attachments) {
    out.addresses.push_back(AddressOf(attachment));
  }
  out.resolv_conf = ResolvConfOf(record->attachments);
  out.ports = PortsOf(request.task, record->attachments);
  return out;
}

bool Cabling::IsConnected(const Record& record) const {
  const auto& all = record.attachments;
  return !record.detaching && !all.empty() &&
         NamespaceIdentity(files_, record.path) == record.space &&
         std::none_of(all.begin(), all.end(),
                      [](const Attachment& one) { return one.result.is_null(); });
}

// Failures are only logged, not repaired. Attaching the task again would break its connections, and
// some plugins report false faults.
void Cabling::Check(const std::string& task_id, const Record& record) const {
  const Attacher attacher(programs_, task_id, record.path);
  for (const Attachment& attachment : record.attachments) {
    const Status checked = attacher.Check(attachment);
    if (checked.ok()) continue;
    logger_.Warn("A task's network may have changed since it was set up; the task keeps using it",
                 {{"task.id", task_id}, {"error", checked.message()}});
  }
}

Status Cabling::Attach(const std::string& task_id, Record* record) {
  std::unique_lock alone(first_task_mutex_);
  const bool begun = std::all_of(
      record->attachments.begin(), record->attachments.end(),
      [this](const Attachment& one) { return used_networks_.contains(one.configuration.name); });
  if (begun) alone.unlock();
  const Attacher attacher(programs_, task_id, record->path);
  for (Attachment& attachment : record->attachments) {
    const Status added = attacher.Add(&attachment);
    if (!added.ok()) return added.WithContext("network " + attachment.configuration.name);
    if (!begun) used_networks_.insert(attachment.configuration.name);
  }
  return Status::Ok();
}

// Runs DEL for the task's attachments. Firewall rules and address leases outlive the namespace, so
// a failed DEL has to be retried.
Status Cabling::Detach(const std::string& task_id, Record record) const {
  // Plugins can free addresses without the namespace. Its path may lead to another namespace by
  // now.
  const bool there = NamespaceIdentity(files_, record.path) == record.space;
  const Attacher attacher(programs_, task_id, there ? record.path : "");
  Status first;
  for (Attachment& attachment : std::exchange(record.attachments, {})) {
    const Status deleted = attacher.Delete(attachment);
    if (deleted.ok()) continue;
    // If ADD failed, as for a missing plugin, the same cause would make every further DEL fail too.
    const bool repeat = !attachment.result.is_null() || deleted.code() == Code::kUnavailable;
    logger_.Warn("A task could not be disconnected completely",
                 {{"task.id", task_id}, {"error", deleted.message()}});
    if (!repeat) continue;
    if (first.ok()) first = deleted;
    record.attachments.push_back(std::move(attachment));
  }
  if (first.ok()) return files_.Remove(FileOf(task_id));
  record.detaching = true;
  SWARM_RETURN_IF_ERROR(Save(task_id, record));
  return first;
}

Status Cabling::Disconnect(const std::string& task_id) {
  auto record = IsTaskId(task_id) ? Load(task_id) : std::nullopt;
  return record ? Detach(task_id, *std::move(record)) : Status::Ok();
}

Status Cabling::RepeatDisconnect(const std::string& task_id) {
  auto record = IsTaskId(task_id) ? Load(task_id) : std::nullopt;
  return record && record->detaching ? Detach(task_id, *std::move(record)) : Status::Ok();
}

std::vector<std::string> Cabling::Tasks() const {
  std::vector<std::string> out;
  const auto names = files_.List(options_.state);
  if (!names.ok()) return out;
  for (const std::string& name : *names) {
    if (name.ends_with(kRecordSuffix))
      out.push_back(name.substr(0, name.size() - kRecordSuffix.size()));
  }
  return out;
}

}  // namespace swarm::network_cni
