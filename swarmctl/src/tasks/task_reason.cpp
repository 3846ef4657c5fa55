#include "tasks/task_reason.h"

#include "output/words.h"

namespace swarm::ctl {

std::string ReasonOf(const pb::Task& task) { return OneLine(rollout::ReasonOf(task)); }

std::string ProgressOf(const pb::Task& task) { return OneLine(rollout::ProgressOf(task)); }

}  // namespace swarm::ctl
