#include "run/task_wait.h"

#include <chrono>

#include "manager/feed.h"
#include "manager/resolve.h"
#include "streams/task_call.h"

namespace swarm::ctl {
namespace {

constexpr Duration kTimeToGetLeader = std::chrono::seconds(30);

// Returns false at Ctrl-C.
bool AwaitNews(const Environment& environment, Feed& feed) {
  if (!feed.listens()) return environment.pause(kAttentionInterval);
  const SteadyTime end = environment.steady() + std::chrono::seconds(1);
  while (environment.pause(Duration::zero())) {
    if (feed.Wait(kAttentionInterval) || environment.steady() >= end) return true;
  }
  return false;
}

}  // namespace

Status AwaitTasks(Invocation& run, const std::string& service_id, const TaskJudge& judge) {
  const Environment& environment = run.environment;
  Feed feed(run.client, {.kinds = {"task"}, .service_id = service_id}, environment.now);
  pb::ListTasksRequest::Filters filters;
  filters.add_service_ids(service_id);
  for (SteadyTime answered = environment.steady();;) {
    // The feed only says when to look. If it fails, so does the list, or the next round polls.
    (void)feed.Take();
    const auto tasks = ListTasks(run.client, filters);
    if (tasks.ok()) {
      answered = environment.steady();
      SWARM_ASSIGN_OR_RETURN(const bool is_over, judge(*tasks));
      if (is_over) return Status::Ok();
    } else if (const Code code = tasks.status().code();
               code == Code::kDeadlineExceeded || code == Code::kPermissionDenied ||
               environment.steady() > answered + kTimeToGetLeader) {
      return tasks.status();
    }
    run.Flush();
    if (!AwaitNews(environment, feed)) return {Code::kCancelled, "the command has not started"};
  }
}

}  // namespace swarm::ctl
