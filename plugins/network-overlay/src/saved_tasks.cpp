#include "saved_tasks.h"

#include <sys/stat.h>

#include <cerrno>
#include <utility>

#include "network_report/encryption.h"
#include "switch_lock.h"

namespace swarm::network_overlay {
namespace {

constexpr std::string_view kTaskPrefix = "task-";
constexpr const char* kMemberFile = "member";
constexpr const char* kIngressFile = "ingress";
constexpr const char* kNodeFile = "node";
constexpr const char* kNameListsFile = "services";

// Removes the registry login, because the files are not encrypted and networks need no login.
// Returns whether the task had a login.
bool RemoveLogin(SavedTask* saved) {
  pb::Task task;
  if (!task.ParseFromString(saved->task()) || !task.spec().container().has_pull_options()) {
    return false;
  }
  task.mutable_spec()->mutable_container()->clear_pull_options();
  saved->set_task(task.SerializeAsString());
  return true;
}

}  // namespace

std::vector<SavedTask> SavedTasks::Load() {
  std::vector<SavedTask> out;
  const auto names = files_.List(folder_);
  if (!names.ok()) return out;
  for (const std::string& name : *names) {
    if (!name.starts_with(kTaskPrefix) || name.ends_with(".new")) continue;
    const auto content = ReadFile(files_, folder_ + "/" + name);
    SavedTask task;
    if (!content.ok() || !task.ParseFromString(*content)) continue;
    // An older release saved the task with its login.
    if (RemoveLogin(&task)) (void)Write(name, task.SerializeAsString());
    out.push_back(std::move(task));
  }
  return out;
}

Status SavedTasks::Save(const std::string& task_id, SavedTask task) {
  RemoveLogin(&task);
  return Write(std::string(kTaskPrefix) + task_id, task.SerializeAsString());
}

void SavedTasks::Forget(const std::string& task_id) {
  (void)files_.Remove(folder_ + "/" + std::string(kTaskPrefix) + task_id);
}

void SavedTasks::Retain(const std::set<std::string>& task_ids) {
  const auto names = files_.List(folder_);
  if (!names.ok()) return;
  for (const std::string& name : *names) {
    const bool ended =
        name.starts_with(kTaskPrefix) && !task_ids.contains(name.substr(kTaskPrefix.size()));
    if (ended || name.ends_with(".new")) (void)files_.Remove(folder_ + "/" + name);
  }
}

std::string SavedTasks::LastInterface(const std::string& purpose, const std::string& address,
                                      const std::string& now) {
  const std::string name = purpose + "-interface";
  std::string kept = ReadValueFor(name, address);
  if (now.empty() || now == kept) return kept;
  (void)Write(name, now + " " + address);
  return now;
}

std::string SavedTasks::LastName() {
  const auto known = ReadFile(files_, folder_ + "/" + kMemberFile);
  return known.ok() ? known->substr(0, known->find(' ')) : "";
}

Result<std::string> SavedTasks::NameFor(const std::string& address, const std::string& fresh) {
  // The name is saved with its address, because other members refuse a known name at another
  // address.
  return ReadOrSaveValueFor(kMemberFile, address, fresh);
}

Result<std::string> SavedTasks::IngressRecordFor(const std::string& address,
                                                 const std::string& fresh) {
  return ReadOrSaveValueFor(kIngressFile, address, fresh);
}

void SavedTasks::ForgetIngressRecord() { (void)files_.Remove(folder_ + "/" + kIngressFile); }

bool SavedTasks::HasIngressPorts() { return files_.Exists(folder_ + "/" + kIngressPortsFile); }

void SavedTasks::SetIngressPorts(bool has) {
  if (has == HasIngressPorts()) return;
  (void)(has ? Write(kIngressPortsFile, "") : files_.Remove(folder_ + "/" + kIngressPortsFile));
}

std::string SavedTasks::ReadValueFor(const std::string& name, const std::string& address) {
  const auto known = ReadFile(files_, folder_ + "/" + name);
  const std::size_t space = known.ok() ? known->find(' ') : std::string::npos;
  return space != std::string::npos && known->substr(space + 1) == address ? known->substr(0, space)
                                                                           : "";
}

Result<std::string> SavedTasks::ReadOrSaveValueFor(const std::string& name,
                                                   const std::string& address,
                                                   const std::string& fresh) {
  if (std::string kept = ReadValueFor(name, address); !kept.empty()) return kept;
  SWARM_RETURN_IF_ERROR(Write(name, fresh + " " + address));
  return fresh;
}

pb::Node SavedTasks::Node() {
  pb::Node out;
  const auto content = ReadFile(files_, folder_ + "/" + kNodeFile);
  if (!content.ok() || !out.ParseFromString(*content)) return {};
  return out;
}

void SavedTasks::SaveNode(const pb::Node& node, bool encrypts_all) {
  pb::Node kept;
  kept.set_id(node.id());
  kept.set_vxlanudpport(node.vxlanudpport());
  kept.mutable_status()->set_addr(node.status().addr());
  *kept.mutable_attachments() = node.attachments();
  if (encrypts_all) network_report::SetEncryptionSetting(true, &kept);
  (void)Write(kNodeFile, kept.SerializeAsString());
}

NameLists SavedTasks::LoadNameLists() {
  SavedNameLists saved;
  const auto content = ReadFile(files_, folder_ + "/" + kNameListsFile);
  if (!content.ok() || !saved.ParseFromString(*content)) return {};
  NameLists out;
  for (const auto& [id, list] : saved.lists()) out.emplace(id, list);
  return out;
}

void SavedTasks::SaveNameLists(const NameLists& lists) {
  SavedNameLists saved;
  saved.mutable_lists()->insert(lists.begin(), lists.end());
  if (!lists.empty() && Write(kNameListsFile, saved.SerializeAsString()).ok()) return;
  // Remove the old file, because its addresses may belong to other services by now.
  (void)files_.Remove(folder_ + "/" + kNameListsFile);
}

// Does not sync: after a power cut no task runs, so none of these files is needed.
Status SavedTasks::Write(const std::string& name, const std::string& content) {
  SWARM_RETURN_IF_ERROR(files_.CreateDirectory(folder_, 0700));
  const std::string path = folder_ + "/" + name;
  // Remove rather than truncate: after a truncation, ext4 writes the file to disk when it is
  // closed.
  (void)files_.Remove(path + ".new");
  {
    SWARM_ASSIGN_OR_RETURN(auto file, files_.Open(path + ".new", {.mode = OpenMode::kCreate}));
    SWARM_RETURN_IF_ERROR(file->Write(0, content));
  }
  return files_.Rename(path + ".new", path);
}

std::uint64_t InodeOf(const std::string& path) {
  struct stat info{};
  return stat(path.c_str(), &info) == 0 ? info.st_ino : 0;
}

bool IsGone(const std::string& path) {
  struct stat info{};
  return lstat(path.c_str(), &info) != 0 && errno == ENOENT;
}

}  // namespace swarm::network_overlay
