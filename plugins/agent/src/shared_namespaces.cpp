#include "shared_namespaces.h"

#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <ranges>
#include <utility>

#include "attachment/namespace_reuse.h"
#include "conditions/task_status.h"
#include "proc_files.h"
#include "task_runner.h"

namespace swarm::agent {
namespace {

using model::Namespace;

// A controller does not say when the process of a starting task begins.
constexpr Duration kProcessPoll = std::chrono::milliseconds(100);

Status WaitsFor(std::string what) { return {Code::kUnavailable, "waiting for " + std::move(what)}; }

// Joining such a namespace would open the machine without the permission for that.
bool HasNamespaceOfHost(const pb::Task& task, Namespace kind) {
  if (kind != Namespace::kNetwork) {
    return model::Of(task).MembersOf(option::kContainerKey)[std::string(model::WordOf(kind))] ==
           "host";
  }
  return std::ranges::any_of(task.networks(), [](const pb::NetworkAttachment& use) {
    return use.network().spec().annotations().name() == "host";
  });
}

}  // namespace

void SharedNamespaces::Add(const pb::Task& task, const Circumstances& circumstances) {
  if (!model::HasSharedNamespace(model::Of(task))) return;
  members_.insert_or_assign(task.id(), Member{.task = task,
                                              .executor = circumstances.executor,
                                              .admitted = circumstances.may_run,
                                              .unchecked = circumstances.may_run});
}

std::vector<std::string> SharedNamespaces::End(const std::string& task_id) {
  if (members_.erase(task_id) > 0) ReviewIn({});
  return {};
}

void SharedNamespaces::Apply(pb::Task* task) const {
  if (!model::HasSharedNamespace(model::Of(*task))) return;
  const auto found = members_.find(task->id());
  conditions::Set(found != members_.end() ? found->second.sources : std::nullopt, task);
}

std::string SharedNamespaces::NetworkOwnerOf(const std::string& joiner_id) {
  const auto joiner = members_.find(joiner_id);
  if (joiner == members_.end() || joiner->second.service().IsJob()) return "";
  for (const auto& [id, owner] : members_) {
    if (AreTied(owner, joiner->second, Namespace::kNetwork) && IsActive(owner)) return id;
  }
  return "";
}

bool SharedNamespaces::AreTied(const Member& owner, const Member& joiner, Namespace kind) {
  return model::Offers(owner.service(), joiner.service(), kind) &&
         model::PairsWith(joiner.service(), joiner.task.slot(), owner.task.slot());
}

bool SharedNamespaces::IsActive(const Member& member) {
  if (!member.admitted) return false;
  const TaskRunner* runner = parts_.runner_of(member.task.id());
  return runner == nullptr || !runner->is_held() || AsSource(member);
}

bool SharedNamespaces::IsStopping(const Member& member) {
  const TaskRunner* runner = parts_.runner_of(member.task.id());
  return runner == nullptr || runner->is_stopping() || member.evicted;
}

std::optional<conditions::NamespaceSource> SharedNamespaces::AsSource(const Member& member) {
  if (!member.admitted || IsStopping(member)) return std::nullopt;
  const auto status = parts_.runner_of(member.task.id())->controller()->ContainerStatus();
  if (!status || status->pid() <= 0) return std::nullopt;
  return conditions::NamespaceSource{member.task.id(), status->container_id(), status->pid()};
}

// The kernel kills the processes of a PID namespace before the exit of its first process is
// reported. By then that process has lost its mounts.
bool SharedNamespaces::HasLiveOwner(const Member& joiner, Namespace kind) {
  return std::ranges::any_of(members_ | std::views::values, [&](const Member& owner) {
    const auto source = AreTied(owner, joiner, kind) ? AsSource(owner) : std::nullopt;
    return source && !ReadProc(parts_.files, fmt::format("{}/mountinfo", source->pid)).empty();
  });
}

bool SharedNamespaces::CanInherit(const Member& owner, const Member& joiner) const {
  // A Docker Engine cannot move its own networks, and gives the task the joiner's hostname.
  const auto is_overlay = [](const pb::NetworkAttachment& use) {
    return use.network().driver_state().name() == "overlay";
  };
  return dynamic_cast<attachment::NamespaceReuse*>(parts_.networks) != nullptr &&
         parts_.networks->Carries(owner.task) &&
         std::ranges::all_of(owner.task.networks(), is_overlay) &&
         owner.executor == joiner.executor &&
         owner.service().container().hostname() == joiner.service().container().hostname();
}

Status SharedNamespaces::JoinOwner(const Member& joiner, Namespace kind,
                                   conditions::NamespaceSources* sources) {
  const std::string name = model::OwnerOf(joiner.service(), kind);
  Status why = WaitsFor(fmt::format("service {} to start on this node, to join its {} namespace",
                                    name, model::WordOf(kind)));
  for (const Member& owner : members_ | std::views::values) {
    if (!AreTied(owner, joiner, kind) || !IsActive(owner) || IsStopping(owner)) continue;
    if (owner.executor != joiner.executor) {
      return {Code::kFailedPrecondition,
              fmt::format("cannot join service {}, which has the executor {}; give both services "
                          "the same label swarm.executor",
                          name, owner.executor)};
    }
    if (HasNamespaceOfHost(owner.task, kind)) {
      return {Code::kFailedPrecondition,
              fmt::format("cannot join service {}, which has the machine's {} namespace; ask for "
                          "that namespace directly",
                          name, model::WordOf(kind))};
    }
    // A VPN gets the time to set up its rules. Other owners may need the joiner to become healthy.
    if (kind == Namespace::kNetwork && model::MayChangeNetwork(owner.service()) &&
        parts_.runner_of(owner.task.id())->status().state() != pb::RUNNING) {
      why = WaitsFor(fmt::format("service {} to become healthy, to join its network", name));
      continue;
    }
    if (auto source = AsSource(owner)) {
      sources->at(std::to_underlying(kind)) = std::move(source);
      return {};
    }
    ReviewIn(kProcessPoll);
  }
  return why;
}

// Before the owner `starts`, this only predicts the result, so that the executor can prepare.
Status SharedNamespaces::TakeOverJoiners(const Member& owner, bool starts,
                                         conditions::NamespaceSources* sources) {
  auto& network = sources->at(std::to_underlying(Namespace::kNetwork));
  Status why;
  Status stopping;
  for (auto& [id, other] : members_) {
    if (&other == &owner || other.service().IsJob() || !IsActive(other)) continue;
    if (other.service().name() == owner.service().name() && other.task.slot() == owner.task.slot())
      why = WaitsFor("the slot's earlier task " + id + " to end");
    const bool has_network = AreTied(owner, other, Namespace::kNetwork);
    if (AreTied(owner, other, Namespace::kPid) || AreTied(owner, other, Namespace::kIpc) ||
        (has_network && !CanInherit(owner, other))) {
      why = WaitsFor("task " + id + " to leave the namespaces of the slot's earlier task");
      if (starts && !std::exchange(other.evicted, true)) ReviewIn({});
    } else if (has_network && IsStopping(other)) {
      stopping = WaitsFor("task " + id + " to end");
    } else if (has_network && !network) {
      network = AsSource(other);
      if (network || !starts) continue;
      why = WaitsFor("task " + id + " to start");
      ReviewIn(kProcessPoll);
    }
  }
  return why.ok() && !network ? stopping : why;
}

Status SharedNamespaces::Check(const std::string& task_id, bool starts) {
  const auto found = members_.find(task_id);
  if (found == members_.end()) return {};
  Member& own = found->second;
  // Without a note, the executor takes over a process that exists, and else has this repeated.
  if (starts && (std::exchange(own.unchecked, false) || AsSource(own))) return {};
  own.admitted = false;
  conditions::NamespaceSources sources;
  Status why;
  for (const Namespace kind : model::kNamespaces) {
    if (why.ok() && model::Joins(own.service(), kind)) why = JoinOwner(own, kind, &sources);
  }
  if (why.ok() && own.service().Has(option::kShares)) why = TakeOverJoiners(own, starts, &sources);
  // The client of a job attaches to the prepared container, so that must not be created again.
  own.waits = !why.ok() && (starts || own.service().IsJob());
  if (own.waits) return why;
  if (own.sources != sources) {
    own.sources = std::move(sources);
    own.changed = true;
  }
  if (own.changed) {
    ReviewIn({});
    return {Code::kUnavailable, ""};
  }
  own.admitted = starts;
  if (starts) ReviewIn({});
  return {};
}

void SharedNamespaces::Amend(TaskRunner& task, const StepResult& result, pb::TaskStatus* status) {
  const auto found = members_.find(task.task_id());
  if (found == members_.end() || found->second.service().IsJob()) return;
  const Member& own = found->second;
  const bool killed = status->state() == pb::FAILED && result.exit_code == 128 + SIGKILL &&
                      model::Joins(own.service(), Namespace::kPid) &&
                      !HasLiveOwner(own, Namespace::kPid);
  if (!killed && !(own.evicted && status->state() == pb::SHUTDOWN)) return;
  status->set_state(pb::SHUTDOWN);
  status->set_message(conditions::TextOf(conditions::TaskReason::kFollowsOwner));
  status->clear_err();
}

void SharedNamespaces::ReviewIn(Duration delay) {
  const bool now = delay == Duration::zero();
  if (members_.empty() || (timer_ && (is_due_ || !now))) return;
  is_due_ = now;
  timer_ = parts_.loop.After(delay, [this] {
    const auto fired = std::move(timer_);
    Review();
  });
}

void SharedNamespaces::Review() {
  const auto has_lost = [this](const Member& joiner, Namespace kind) {
    return model::Joins(joiner.service(), kind) &&
           std::ranges::none_of(members_ | std::views::values, [&](const Member& owner) {
             return AreTied(owner, joiner, kind) && owner.admitted && !IsStopping(owner);
           });
  };
  // The calls below may end tasks.
  for (const std::string& id : members_ | std::views::keys | std::ranges::to<std::vector>()) {
    const auto found = members_.find(id);
    TaskRunner* const runner = parts_.runner_of(id);
    if (found == members_.end() || runner == nullptr || runner->is_stopping()) continue;
    Member& member = found->second;
    if (!member.service().IsJob() && AsSource(member))
      member.evicted = has_lost(member, Namespace::kPid) || has_lost(member, Namespace::kIpc);
    if (member.evicted) {
      runner->Stop();
    } else if (member.changed || member.waits) {
      parts_.review(id, std::exchange(member.changed, false));
    }
  }
}

}  // namespace swarm::agent
