// Starting and signalling processes.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "supervisor/system.h"
#include "supervisor/task_folder.h"
#include "swarm/status.h"

namespace swarm::supervisor {

// The helper on its way to the background.
struct LaunchedHelper {
  std::int32_t pid = 0;  // a child, to be waited for with Finish
  base::Fd words;        // what it says
};
// `client`: see AttachToLaunch; it may be empty.
Result<LaunchedHelper> Launch(const std::string& helper, const std::string& folder,
                              std::string_view plan, const base::Fd& client);
// [blocking] until the helper has gone to the background. What it had to say.
std::string Finish(LaunchedHelper helper);

// To the task's first process alone, or with the rest of its group; nothing when the number means
// another process by now.
void SignalProcess(const ProcessRecord& record, int signal);
void KillTask(const ProcessRecord& record);

}  // namespace swarm::supervisor
