#include "gap_delay.h"

#include <functional>

#include "task_runner.h"

namespace swarm::agent {
namespace {

constexpr Duration kLongestRuleChange = std::chrono::seconds(4);

}  // namespace

Async<Status> GapDelay::AfterStart(TaskRunner& task) {
  std::string owner = parts_.network_owner_of(task.task_id());
  // A RUNNING task is from before a restart of swarmd.
  if (!owner.empty() && task.status().state() != pb::RUNNING)
    parts_.networks.DelayAtClosedPorts(std::move(owner), attachment::kTimeToListen, [] {});
  co_return {};
}

Async<Status> GapDelay::BeforeStop(TaskRunner& task) {
  std::string successor = parts_.successor_of(task.task_id());
  if (successor.empty() || task.status().state() != pb::RUNNING) co_return {};
  std::string owner = parts_.network_owner_of(task.task_id());
  if (owner.empty()) {
    parts_.networks.DelayForSuccessor(task.task_id(), std::move(successor));
    co_return {};
  }
  const Future<Status> over;
  const auto done = std::bind_front(over.Callback(), Status());
  const auto timeout = task.loop().After(kLongestRuleChange, done);
  parts_.networks.DelayAtClosedPorts(std::move(owner), attachment::kLongestGap, done);
  co_return co_await over;
}

}  // namespace swarm::agent
