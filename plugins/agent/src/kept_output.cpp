#include "kept_output.h"

#include <algorithm>
#include <deque>
#include <utility>

#include "task_output/log_records.h"

namespace swarm::agent {
namespace {

constexpr const char* kDescriptionFile = "/task";
constexpr Duration kShortLife = std::chrono::minutes(10);

// Returns the bytes that the task counts against the budget. The minimum bounds the number of
// folders, and so the inodes and memory that they take.
std::uint64_t WeightOf(const KeptOutput& task) {
  return std::max(task.bytes(), std::uint64_t{64} << 10);
}

Status WriteUnsynced(FileSystem& files, const std::string& path, std::string_view data) {
  SWARM_ASSIGN_OR_RETURN(const auto file, files.Open(path, {OpenMode::kCreate}));
  SWARM_RETURN_IF_ERROR(file->Write(0, data));
  return file->Truncate(data.size());
}

}  // namespace

void RetainedLogs::Load() {
  const auto names = files_.List(folder_);
  if (!names.ok()) return;
  for (const std::string& id : *names) {
    const auto bytes = ReadFile(files_, PathOf(id) + kDescriptionFile);
    if (KeptOutput task; bytes.ok() && task.ParseFromString(*bytes) && task.task_id() == id) {
      all_[id] = std::move(task);
    } else if (bytes.ok() || bytes.status().code() == Code::kNotFound) {
      (void)files_.RemoveAll(PathOf(id));
    }
  }
}

Status RetainedLogs::Move(KeptOutput task, const std::string& from) {
  if (all_.contains(task.task_id())) return Status::Ok();
  for (const std::uint64_t number : task_output::ListLogFiles(files_, from)) {
    SWARM_ASSIGN_OR_RETURN(const auto file,
                           files_.Open(task_output::LogFilePath(from, number), {}));
    SWARM_ASSIGN_OR_RETURN(const std::uint64_t size, file->Size());
    SWARM_ASSIGN_OR_RETURN(const std::string head, file->Read(0, 64));
    const auto first = task_output::ParseLogRecord(head);
    if (first && first->unix_nanos < task.ended_at() - kShortLife.count()) task.clear_short_lived();
    task.set_bytes(task.bytes() + size);
  }
  if (task.bytes() == 0) return Status::Ok();
  const std::string id = task.task_id();
  SWARM_RETURN_IF_ERROR(files_.CreateDirectory(folder_, 0700));
  SWARM_RETURN_IF_ERROR(WriteUnsynced(files_, from + kDescriptionFile, task.SerializeAsString()));
  SWARM_RETURN_IF_ERROR(files_.Rename(from, PathOf(id)));
  all_[id] = std::move(task);
  unsynced_.push_back(id);
  return Status::Ok();
}

Status RetainedLogs::Write(const KeptOutput& task, std::string_view records) {
  if (records.empty()) return Status::Ok();
  const std::string incoming = PathOf(".incoming");
  SWARM_RETURN_IF_ERROR(files_.CreateDirectory(incoming, 0700));
  Status status = WriteUnsynced(files_, task_output::LogFilePath(incoming, 1), records);
  if (status.ok()) status = Move(task, incoming);
  (void)files_.RemoveAll(incoming);
  return status;
}

std::uint64_t RetainedLogs::bytes() const {
  std::uint64_t sum = 0;
  for (const auto& [id, task] : all_) sum += task.bytes();
  return sum;
}

void RetainedLogs::Trim(WallTime oldest, std::uint64_t max_bytes) {
  std::erase_if(all_, [&](const auto& one) {
    return one.second.ended_at() < oldest.time_since_epoch().count() &&
           files_.RemoveAll(PathOf(one.first)).ok();
  });
  TrimPart(true, max_bytes / 4);
  TrimPart(false, max_bytes / 4 * 3);
  // Sync only now, so that the removal of a task does not wait for the disk.
  for (const std::string& id : std::exchange(unsynced_, {})) {
    const auto file = files_.Open(PathOf(id) + kDescriptionFile, {OpenMode::kWrite});
    if (file.ok()) (void)(*file)->Sync();
  }
}

void RetainedLogs::TrimPart(bool short_lived, std::uint64_t max_bytes) {
  struct Share {
    std::uint64_t weight = 0;
    std::deque<const KeptOutput*> tasks;
  };
  std::map<std::string, Share> shares;
  std::uint64_t total = 0;
  for (const auto& [id, task] : all_) {
    if (task.short_lived() != short_lived) continue;
    Share& share = shares[task.service_name()];
    share.tasks.push_back(&task);
    share.weight += WeightOf(task);
    total += WeightOf(task);
  }
  if (total <= max_bytes) return;
  for (auto& [name, share] : shares) std::ranges::sort(share.tasks, {}, &KeptOutput::ended_at);
  const auto order = [](const auto& one) {
    return std::pair(one.second.weight, -one.second.tasks.front()->ended_at());
  };
  while (total > max_bytes) {
    const auto largest = std::ranges::max_element(shares, {}, order);
    auto& [weight, tasks] = largest->second;
    // Keep the oldest task: the first failure of a crash loop often shows the cause.
    const auto victim = tasks.begin() + (short_lived && tasks.size() > 2 ? 1 : 0);
    const std::string id = (*victim)->task_id();
    weight -= WeightOf(**victim);
    total -= WeightOf(**victim);
    tasks.erase(victim);
    if (tasks.empty()) shares.erase(largest);
    if (files_.RemoveAll(PathOf(id)).ok()) all_.erase(id);
  }
}

}  // namespace swarm::agent
