#include "supervisor/task_folder.h"

#include <dirent.h>
#include <fcntl.h>
#include <signal.h>

#include <algorithm>
#include <cstdlib>
#include <memory>
#include <sstream>
#include <vector>

#include "conditions/reboot.h"
#include "supervisor/proc_stat.h"
#include "supervisor/system.h"

namespace swarm::supervisor {
namespace {

// Finds the processes of the helper program (the supervisor's executable) for a task's folder, by
// their command lines.
std::vector<std::int32_t> FindHelpers(const std::string& folder) {
  const std::string argument = std::string(1, '\0') + folder + std::string(1, '\0');
  std::vector<std::int32_t> out;
  const std::unique_ptr<DIR, int (*)(DIR*)> processes(opendir("/proc"), &closedir);
  while (const dirent* entry = processes ? readdir(processes.get()) : nullptr) {
    const auto pid = static_cast<std::int32_t>(std::strtol(entry->d_name, nullptr, 10));
    if (pid <= 1) continue;
    const std::string line = ReadProcFile("/proc/" + std::to_string(pid) + "/cmdline");
    if (line.ends_with(argument) && line.contains("/swarm-")) out.push_back(pid);
  }
  return out;
}

std::string ChildrenOf(std::int32_t pid) {
  const std::string number = std::to_string(pid);
  return ReadProcFile("/proc/" + number + "/task/" + number + "/children");
}

// Finds the folder's supervisor in /proc, for when its pid file is damaged.
Result<ProcessRecord> FindSupervisor(const std::string& folder) {
  const std::vector<std::int32_t> helpers = FindHelpers(folder);
  for (const std::int32_t pid : helpers) {
    const std::string children = ChildrenOf(pid);
    ProcessRecord out;
    out.boot_id = BootId();
    out.supervisor = pid;
    out.supervisor_start = StartTimeOf(pid);
    out.process = static_cast<std::int32_t>(std::strtol(children.c_str(), nullptr, 10));
    out.process_start = StartTimeOf(out.process);
    // Skip the foreground process, whose child is itself a helper (the supervisor). A helper
    // without any child is accepted: it is a supervisor whose task has just exited.
    const bool waits = std::ranges::contains(helpers, out.process);
    if (!waits) return out;
  }
  return Status(Code::kNotFound, "no supervisor of " + folder);
}

}  // namespace

Result<ProcessRecord> ParseRecord(std::string_view text) {
  std::istringstream in{std::string(text)};
  ProcessRecord out;
  in >> out.boot_id >> out.supervisor >> out.supervisor_start >> out.process >> out.process_start;
  if (!in || out.supervisor <= 1 || out.process <= 1) {
    return Status(Code::kDataLoss, "not a valid process record");
  }
  return out;
}

Result<ExitStatus> ParseExit(std::string_view text) {
  std::istringstream in{std::string(text)};
  std::string kind;
  std::string more;
  int number = 0;
  in >> kind >> number;
  if (!in || (kind != "exit" && kind != "signal") || number < 0 || number > 255) {
    return Status(Code::kDataLoss, "not an exit status");
  }
  in >> more;
  return ExitStatus{kind == "signal" ? 128 + number : number, more == "oom"};
}

Status TaskFolder::Create() {
  SWARM_RETURN_IF_ERROR(files_->CreateDirectory(path_, 0711));
  SWARM_RETURN_IF_ERROR(files_->CreateDirectory(file("log"), 0700));
  return files_->CreateDirectory(file("work"), 0755);
}

bool TaskFolder::Locked() const {
  const base::Fd lock(open(file("lock").c_str(), O_RDWR | O_CLOEXEC));
  struct flock whole{};
  whole.l_type = F_WRLCK;
  return lock && fcntl(lock.get(), F_OFD_GETLK, &whole) == 0 && whole.l_type != F_UNLCK;
}

ProcessView TaskFolder::InspectOnce() {
  ProcessView view;
  if (!files_->Exists(path_)) return view;
  view.state = Locked() ? ProcessState::kStarting : ProcessState::kPrepared;
  if (const auto text = ReadFile(*files_, file("pid")); text.ok()) {
    auto record = ParseRecord(*text);
    // The pid file is damaged, but the supervisor may still run. Search /proc for it.
    if (!record.ok() && view.state == ProcessState::kStarting) record = FindSupervisor(path_);
    view.state = ProcessState::kLost;
    if (record.ok()) {
      view.record = *std::move(record);
      const bool alive = !conditions::HasRebooted(view.record.boot_id, BootId()) &&
                         StartTimeOf(view.record.supervisor) == view.record.supervisor_start;
      if (alive) {
        view.state = files_->Exists(file("unconnected")) ? ProcessState::kUnconnected
                                                         : ProcessState::kRunning;
      }
    }
  }
  if (auto text = ReadFile(*files_, file("error")); text.ok()) {
    view.state = ProcessState::kFailed;
    view.error = *std::move(text);
  }
  if (const auto text = ReadFile(*files_, file("exit")); text.ok()) {
    const auto exit = ParseExit(*text);
    view.state = exit.ok() ? ProcessState::kExited : ProcessState::kLost;
    if (exit.ok()) view.exit = *exit;
  }
  return view;
}

ProcessView TaskFolder::Inspect() {
  ProcessView view = InspectOnce();
  // The supervisor may have written its status and exited during InspectOnce, so look again.
  if (view.state == ProcessState::kLost) view = InspectOnce();
  return view;
}

void TaskFolder::KillStart() {
  if (Inspect().state != ProcessState::kStarting) return;
  // Collect all pids before killing any, because the children of a dead process are reparented.
  std::vector<std::int32_t> all;
  for (const std::int32_t helper : FindHelpers(path_)) {
    all.push_back(helper);
    std::istringstream children(ChildrenOf(helper));
    for (std::int32_t child = 0; children >> child;) all.push_back(child);
  }
  for (const std::int32_t pid : all) kill(pid, SIGKILL);
}

HealthView TaskFolder::Health() {
  const auto text = ReadFile(*files_, file("health"));
  if (!text.ok()) return {};
  const std::size_t end = text->find('\n');
  if (end == std::string::npos) return {*text, ""};
  return {text->substr(0, end), text->substr(end + 1)};
}

Status TaskFolder::ForgetRun() {
  if (Locked()) return {Code::kUnavailable, "the task's supervisor has not exited yet"};
  for (const char* name : {"health", "unconnected", "error", "exit", "pid"}) {
    SWARM_RETURN_IF_ERROR(files_->RemoveAll(file(name)));
  }
  return Status::Ok();
}

Status TaskFolder::Remove() { return files_->RemoveAll(path_); }

}  // namespace swarm::supervisor
