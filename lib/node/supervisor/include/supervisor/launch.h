// Starting and signalling processes.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "supervisor/system.h"
#include "supervisor/task_folder.h"
#include "swarm/status.h"

namespace swarm::supervisor {

// A helper program that has been started and has not yet gone to the background. It is swarm-task
// or swarm-container, and becomes the task's supervisor.
struct LaunchedHelper {
  std::int32_t pid = 0;  // a child process; wait for it with Finish
  base::Fd messages;     // the helper's messages are read from here
};
// Starts the helper program. `client` comes from AttachToLaunch, and may be empty.
Result<LaunchedHelper> Launch(const std::string& helper, const std::string& folder,
                              std::string_view plan, const base::Fd& client);
// [blocking] Waits until the helper has gone to the background, and returns its messages.
std::string Finish(LaunchedHelper helper);

// SignalProcess signals only the task's first process, and KillTask kills its whole group. Neither
// signals a pid that another process has reused.
void SignalProcess(const ProcessRecord& record, int signal);
void KillTask(const ProcessRecord& record);

}  // namespace swarm::supervisor
