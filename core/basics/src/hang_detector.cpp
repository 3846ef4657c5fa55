#include "base/hang_detector.h"

#include <dirent.h>
#include <fcntl.h>
#include <signal.h>

#include <algorithm>
#include <cstdlib>
#include <memory>
#include <sstream>
#include <string>
#include <string_view>

#include "base/fd.h"

namespace swarm::base {
namespace {

std::string ReadThreadFile(pid_t thread, const char* name) {
  const std::string id = std::to_string(thread);
  const Fd file(open(("/proc/" + id + "/task/" + id + "/" + name).c_str(), O_RDONLY | O_CLOEXEC));
  return file ? ReadAll(file.get()) : "";
}

struct ThreadStatus {
  char state;  // as `ps` shows it; 0 if the thread is gone
  std::uint64_t wake_ups;
};

ThreadStatus StatusOfThread(pid_t thread) {
  const std::string text = ReadThreadFile(thread, "status");
  const auto after = [&text](std::string_view key) {
    const std::size_t at = text.find(key);
    return at == std::string::npos ? "" : text.c_str() + at + key.size();
  };
  return {*after("\nState:\t"), std::strtoull(after("\nvoluntary_ctxt_switches:"), nullptr, 10)};
}

}  // namespace

std::vector<pid_t> LivingChildrenOf(pid_t thread) {
  std::vector<pid_t> out;
  std::istringstream children(ReadThreadFile(thread, "children"));
  for (pid_t child = 0; children >> child;) {
    if (child > 1 && StatusOfThread(child).state != 'Z') out.push_back(child);
  }
  return out;
}

std::vector<pid_t> ThreadsOfTree(pid_t process) {
  std::vector<pid_t> out;
  for (std::vector<pid_t> rest = {process}; !rest.empty();) {
    const std::string folder = "/proc/" + std::to_string(rest.back()) + "/task";
    rest.pop_back();
    const std::unique_ptr<DIR, int (*)(DIR*)> threads(opendir(folder.c_str()), &closedir);
    while (const dirent* entry = threads ? readdir(threads.get()) : nullptr) {
      const auto thread = static_cast<pid_t>(std::strtol(entry->d_name, nullptr, 10));
      if (thread <= 1) continue;
      out.push_back(thread);
      for (const pid_t child : LivingChildrenOf(thread)) rest.push_back(child);
    }
  }
  return out;
}

bool WaitsForDisk(pid_t thread) { return StatusOfThread(thread).state == 'D'; }

HangDetector::Verdict HangDetector::Look(const std::vector<pid_t>& threads) {
  std::uint64_t wake_ups = 0;
  bool resumed = false;
  bool blocked = false;
  bool runnable = false;
  for (const pid_t thread : threads) {
    const ThreadStatus status = StatusOfThread(thread);
    wake_ups += status.wake_ups;
    if (status.state == 'T' && kill(thread, SIGCONT) == 0) resumed = true;
    if (status.state == 'D') blocked = true;
    // A runnable thread counts as progress, because a busy thread never sleeps and so has no
    // wake-ups.
    if (status.state == 'R') runnable = true;
  }
  // Some sandboxes always report 0 wake-ups. A hang cannot be detected there, so assume progress.
  const bool made_progress =
      wake_ups == 0 || wake_ups != wake_ups_ || blocked != blocked_ || runnable;
  wake_ups_ = wake_ups;
  blocked_ = blocked;
  idle_samples_ = made_progress || resumed ? 0 : std::min(idle_samples_ + 1, kLooks);
  if (idle_samples_ < kLooks) return resumed ? Verdict::kResumed : Verdict::kWorking;
  return blocked ? Verdict::kBlocked : Verdict::kHung;
}

}  // namespace swarm::base
