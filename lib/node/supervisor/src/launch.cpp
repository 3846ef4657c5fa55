#include "supervisor/launch.h"

#include <signal.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <utility>

#include "base/child_process.h"
#include "conditions/reboot.h"
#include "supervisor/proc_stat.h"

namespace swarm::supervisor {
namespace {

// Signals through a pidfd, so that the pid cannot be reused between the check and the signal.
bool SignalVerified(std::int32_t pid, std::uint64_t start_time, int signal) {
  const base::Fd process(static_cast<int>(syscall(SYS_pidfd_open, pid, 0)));
  return process && StartTimeOf(pid) == start_time &&
         syscall(SYS_pidfd_send_signal, process.get(), signal, nullptr, 0) == 0;
}

}  // namespace

Result<LaunchedHelper> Launch(const std::string& helper, const std::string& folder,
                              std::string_view plan, const base::Fd& client) {
  LaunchedHelper out;
  const base::Fd input = base::MemoryFile(plan);
  out.messages = base::MemoryFile();
  if (!input || !out.messages) {
    return Status(Code::kResourceExhausted, WithErrno("cannot hand a task to " + helper));
  }
  // The helper program, which becomes the supervisor, inherits the folder's lock. So the next
  // swarmd sees this start even if this swarmd is killed before the helper runs. If another start
  // holds the lock, the helper notices that and exits.
  const base::Fd lock = OpenLock(folder);
  if (!lock) return Status(Code::kUnknown, WithErrno("cannot open " + folder + "/lock"));
  (void)TakeLock(lock);
  // Nothing of the task's environment reaches the helper, which may have more rights.
  out.pid = base::Spawn({.command = {helper, folder},
                         .descriptors = {input.get(), client ? client.get() : base::kDevNull,
                                         out.messages.get(), lock.get()}})
                .Release();
  if (out.pid < 0) return Status(Code::kResourceExhausted, WithErrno("cannot run " + helper));
  return out;
}

std::string Finish(LaunchedHelper helper) {
  base::WaitForChild(helper.pid);
  lseek(helper.messages.get(), 0, SEEK_SET);
  std::string out = base::ReadAll(helper.messages.get());
  while (!out.empty() && out.back() == '\n') out.pop_back();
  return out;
}

void SignalProcess(const ProcessRecord& record, int signal) {
  if (record.process <= 1 || conditions::HasRebooted(record.boot_id, BootId())) return;
  SignalVerified(record.process, record.process_start, signal);
}

void KillTask(const ProcessRecord& record) {
  if (record.process <= 1 || conditions::HasRebooted(record.boot_id, BootId())) return;
  if (StartTimeOf(record.process) == record.process_start) kill(-record.process, SIGKILL);
  SignalVerified(record.process, record.process_start, SIGKILL);
}

}  // namespace swarm::supervisor
