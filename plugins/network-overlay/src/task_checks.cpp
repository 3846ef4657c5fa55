#include "task_checks.h"

#include <algorithm>
#include <chrono>

namespace swarm::network_overlay {
namespace {

constexpr Duration kTaskProbeTimeout = std::chrono::milliseconds(1500);
constexpr Duration kShortestRound = std::chrono::seconds(5);
// This many failed probes in a row are a fault. Each takes two seconds, so together they outlast a
// new task's first ten seconds, in which it drops packets for closed ports.
constexpr int kFailedProbesForFault = 7;

}  // namespace

void TaskChecks::Set(const std::set<TaskTarget>& targets) {
  std::erase_if(checks_, [&targets](const auto& check) { return !targets.contains(check.first); });
  for (const TaskTarget& target : targets) {
    const auto [check, fresh] = checks_.try_emplace(target);
    if (fresh) check->second.due = clock_.SteadyNow();
  }
}

void TaskChecks::Tick() {
  const SteadyTime now = clock_.SteadyNow();
  std::vector<std::pair<const TaskTarget, Check>*> due;
  for (auto& entry : checks_) {
    Check& check = entry.second;
    if (check.sent) EvaluateProbe(entry.first, check, now);
    if (!check.sent && check.due <= now) due.push_back(&entry);
  }
  // Probe first the tasks whose last results contradict their verdict, so that some verdicts come
  // soon even if a thousand tasks fail at once.
  const auto last = due.begin() + std::min<std::ptrdiff_t>(std::ssize(due), kProbesPerTick);
  std::ranges::partial_sort(due, last, {}, [](const auto* entry) {
    return std::pair(-entry->second.contradictions, entry->second.due);
  });
  due.erase(last, due.end());
  for (auto* entry : due) {
    const TaskTarget& target = entry->first;
    entry->second.sent = now;
    entry->second.probe = send_(!target.for_domain, target.address, target.probed_port);
  }
}

void TaskChecks::EvaluateProbe(const TaskTarget& target, Check& check, SteadyTime now) const {
  const bool accepted = check.probe && check.probe->Accepted();
  const bool refused = check.probe && check.probe->Refused();
  if (check.probe && !accepted && !refused && now - *check.sent < kTaskProbeTimeout) return;
  check.has_accepted = check.has_accepted || accepted;
  // A refusal shows that the path works. So it counts as a failure only on the task's own node, and
  // only if the task has accepted a probe before. A probe that could not be sent says nothing
  // against the task.
  const bool has_closed = target.node.empty() && check.has_accepted;
  const bool works = accepted || !check.probe || (refused && !has_closed);
  check.verdict.Add(works, kFailedProbesForFault);
  const bool serves = accepted || !check.probe;
  check.accepts.Add(serves, kFailedProbesForFault);
  const bool contradicts_verdict =
      works == check.verdict.fault() || serves == check.accepts.fault();
  check.contradictions = contradicts_verdict ? check.contradictions + 1 : 0;
  // A refusal comes at once, but must not lead to a fault faster than timeouts do.
  check.due = *check.sent + (check.contradictions > 0 ? kTaskProbeTimeout : kShortestRound);
  check.sent.reset();
  check.probe.reset();
}

std::map<std::string, std::set<std::uint16_t>> TaskChecks::FailingPorts() const {
  std::map<std::string, std::set<std::uint16_t>> out;
  for (const auto& [target, check] : checks_) {
    if (check.verdict.fault() && !target.lost) out[target.node].insert(target.port);
  }
  return out;
}

std::set<std::uint16_t> TaskChecks::UnreachedPorts() const {
  std::set<std::uint16_t> out;
  for (const auto& [target, check] : checks_) {
    if (!target.node.empty() && (target.lost ? check.accepts : check.verdict).fault())
      out.insert(target.port);
  }
  return out;
}

bool TaskChecks::AllDomainsFail() const {
  bool any = false;
  for (const auto& [target, check] : checks_) {
    if (!target.for_domain) continue;
    if (!check.accepts.fault()) return false;
    any = true;
  }
  return any;
}

}  // namespace swarm::network_overlay
