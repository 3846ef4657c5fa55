#include "reboot.h"

#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <map>
#include <sstream>
#include <vector>

#include "conformance/access_client.h"
#include "supervisor/system.h"
#include "swarm/check.h"

namespace swarm::conformance {
namespace {

pid_t adopter = 0;  // the process that called AdoptOrphans

std::set<int> OtherDescendants() {
  std::multimap<int, int> children;
  for (const auto& entry : std::filesystem::directory_iterator("/proc")) {
    const int pid = std::atoi(entry.path().filename().c_str());
    const std::string stat = pid > 0 ? supervisor::ReadWhole(entry.path() / "stat") : "";
    std::istringstream fields(stat.substr(stat.rfind(')') + 1));
    char state = 0;
    int parent = 0;
    if (fields >> state >> parent) children.emplace(parent, pid);
  }
  std::set<int> found;
  for (std::vector<int> open = {adopter}; !open.empty();) {
    const auto [first, end] = children.equal_range(open.back());
    open.pop_back();
    for (auto child = first; child != end; ++child) {
      if (found.insert(child->second).second) open.push_back(child->second);
    }
  }
  found.erase(getpid());
  return found;
}

}  // namespace

void AdoptOrphans() {
  adopter = getpid();
  prctl(PR_SET_CHILD_SUBREAPER, 1);
  const pid_t child = fork();
  SWARM_CHECK(child >= 0, "the command can start a process");
  if (child == 0) {
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    return;
  }
  // Reap all orphans, because a program could mistake a zombie for a running task.
  int status = 0;
  while (wait(&status) != child) {
  }
  _exit(WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status));
}

std::set<int> KillOtherDescendants() {
  SWARM_CHECK(adopter > 0, "AdoptOrphans was called");
  std::set<int> stopped;
  for (bool more = true; more;) {
    more = false;
    for (const int pid : OtherDescendants()) {
      if (!stopped.insert(pid).second) continue;
      kill(pid, SIGSTOP);
      more = true;
    }
  }
  for (const int pid : stopped) kill(pid, SIGKILL);
  // Return only the processes that are gone. Those of other users may survive the signal.
  std::set<int> gone;
  AskUntil([&] {
    gone = stopped;
    for (const int pid : OtherDescendants()) gone.erase(pid);
    return gone == stopped;
  });
  return gone;
}

}  // namespace swarm::conformance
