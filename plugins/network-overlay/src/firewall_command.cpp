#include "firewall_command.h"

#include <sys/wait.h>

#include <cstring>
#include <utility>

#include "base/child_process.h"

namespace swarm::network_overlay {

CommandResult RunFirewallCommand(std::vector<std::string> words) {
  constexpr std::size_t kMostOutput = std::size_t{16} << 20;
  // Use short flags, because busybox has no long flags.
  words.insert(words.begin(), {"timeout", "-s", "KILL", "10"});
  base::Captured run = base::Capture(
      {.command = std::move(words),
       .environment = {"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"},
       .search_path = true},
      {.most_output = kMostOutput, .joins_errors = true});
  if (!run.status) return {false, std::string("cannot run timeout: ") + std::strerror(run.error)};
  const int status = *run.status;
  const bool ok = status == 0 && run.output.size() < kMostOutput;
  return {ok, std::move(run.output), !WIFEXITED(status) || WEXITSTATUS(status) != 127};
}

}  // namespace swarm::network_overlay
