#include "replicated.h"

#include <algorithm>
#include <cstdint>
#include <limits>
#include <map>
#include <set>
#include <unordered_map>
#include <utility>

#include "model/namespaces.h"
#include "slots/standbys.h"
#include "slots/stops.h"
#include "stops.h"

namespace swarm::orchestrator {
namespace {

struct Groups {
  std::vector<Slot> live;              // what an update is about, by number
  std::map<std::uint64_t, Slot> dead;  // slots with nothing of that: their history
};

Groups GroupBySlot(Tools& tools, const pb::Service& service, const View& view) {
  std::vector<std::pair<std::uint64_t, TaskPtr>> all;
  (void)view.FindTasks(By::Service(service.id()), [&all](const TaskPtr& task) {
    if (!slots::IsStandby(*task)) all.emplace_back(task->slot, task);
    return true;
  });
  std::stable_sort(all.begin(), all.end(),
                   [](const auto& a, const auto& b) { return a.first < b.first; });
  Groups groups;
  Slot tasks;
  for (auto next = all.begin(); next != all.end(); tasks.clear()) {
    const std::uint64_t number = next->first;
    for (; next != all.end() && next->first == number; ++next) {
      tasks.push_back(std::move(next->second));
    }
    Slot live = tools.Updatable(service, tasks);
    if (live.empty()) {
      groups.dead.emplace_hint(groups.dead.end(), number, tasks);
    } else {
      groups.live.push_back(std::move(live));
    }
  }
  return groups;
}

bool HasRunning(const Slot& slot) {
  return std::any_of(slot.begin(), slot.end(),
                     [](const TaskPtr& task) { return task->status.state == pb::RUNNING; });
}

// The slots of a stopped service start again under their numbers, because data belongs to those.
std::set<std::uint64_t> RefillVacatedSlots(Tools& tools, const pb::Service& service,
                                           std::uint64_t most, Groups& groups,
                                           std::vector<Op>& ops) {
  std::set<std::uint64_t> numbers;
  const ViewPtr view = tools.context.Read();
  for (const auto& [number, tasks] : groups.dead) {
    if (numbers.size() == most) break;
    const TaskPtr last = LastOf(service, tasks, *view);
    if (!last || !slots::IsVacated(*last) || last->desired_state >= pb::REMOVE) continue;
    ops.push_back(RefillSlot(tools, service, tasks, last));
    numbers.insert(number);
  }
  for (const std::uint64_t number : numbers) groups.dead.erase(number);
  return numbers;
}

void PlanCreations(Tools& tools, const pb::Service& service, std::uint64_t count, Groups& groups,
                   std::vector<Op>& ops) {
  const std::set<std::uint64_t> refilled = RefillVacatedSlots(tools, service, count, groups, ops);
  count -= refilled.size();
  auto live = groups.live.begin();
  for (std::uint64_t number = 1; count > 0; ++number) {
    if (refilled.contains(number)) continue;
    while (live != groups.live.end() && live->front()->slot < number) ++live;
    if (live != groups.live.end() && live->front()->slot == number) continue;
    // A slot that is used again keeps its history.
    const auto history = groups.dead.extract(number);
    ops.push_back({Op::Kind::kCreate, tools.context.NewId(), SlotKey{number, ""},
                   history ? LastOf(service, history.mapped(), *tools.context.Read()) : nullptr});
    --count;
  }
}

void PlanDeletions(const Groups& groups, std::vector<Op>& ops) {
  for (const auto& [number, tasks] : groups.dead) {
    for (const TaskPtr& task : tasks) {
      const bool on_node = task->status.state >= pb::ASSIGNED && !IsTerminal(task->status.state);
      // What a node still has keeps its addresses and ports until it has stopped.
      if (!on_node) {
        ops.push_back({Op::Kind::kDelete, task->id, {}});
      } else if (task->desired_state < pb::REMOVE) {
        ops.push_back({Op::Kind::kRemove, task->id, {}});
      }
    }
  }
}

}  // namespace

std::vector<Slot> OrderForScaling(std::vector<Slot> slots, const Reader& reader) {
  constexpr std::uint64_t kLast = std::numeric_limits<std::uint64_t>::max();
  std::stable_sort(slots.begin(), slots.end(), [](const Slot& a, const Slot& b) {
    const bool a_runs = HasRunning(a);
    const bool b_runs = HasRunning(b);
    return a_runs != b_runs ? a_runs : a[0]->slot < b[0]->slot;
  });
  // The how-many-th slot on its node each one is.
  std::unordered_map<std::string, std::uint64_t> on_node;
  std::vector<std::pair<std::uint64_t, Slot>> counted;
  counted.reserve(slots.size());
  for (Slot& slot : slots) {
    const std::string& node = slot[0]->node_id;
    const bool settled = slot.size() == 1 && !node.empty();
    const std::uint64_t rank = IsKept(*slot[0], reader) ? kLast
                               : settled                ? ++on_node[node]
                                                        : kLast - 1;
    counted.emplace_back(rank, std::move(slot));
  }
  std::stable_sort(counted.begin(), counted.end(),
                   [](const auto& a, const auto& b) { return a.first < b.first; });
  std::vector<Slot> out;
  out.reserve(counted.size());
  for (auto& [rank, slot] : counted) out.push_back(std::move(slot));
  return out;
}

void Replicated::Reconcile(const ServicePtr& service, Function<void(bool settled)> done) {
  const ViewPtr view = tools_.context.Read();
  Groups groups = GroupBySlot(tools_, *service, *view);
  const std::uint64_t wanted = service->spec().replicated().replicas();
  std::vector<Slot>& slots = groups.live;

  std::vector<Op> ops;
  if (slots.size() > wanted) {
    // Owners and joiners are paired by their slots, so both must keep the lowest numbers.
    if (!model::HasSharedNamespace(model::Of(*service)))
      slots = OrderForScaling(std::move(slots), *view);
    for (std::size_t i = wanted; i < slots.size(); ++i) {
      for (const TaskPtr& task : slots[i]) ops.push_back({Op::Kind::kRemove, task->id, {}});
    }
    slots.resize(wanted);
  } else if (slots.size() < wanted) {
    PlanCreations(tools_, *service, tools_.Creatable(*service, slots.size(), wanted - slots.size()),
                  groups, ops);
  }
  PlanDeletions(groups, ops);

  tools_.updates.Update(service, tools_.cluster, slots);
  // Tasks that were removed leave history to delete. Those that were only added leave nothing.
  const bool complete = ops.empty() || (groups.dead.empty() && slots.size() < wanted &&
                                        slots.size() + ops.size() == wanted);
  tools_.Run(service, std::move(ops),
             [complete, done = std::move(done)](bool ok) mutable { done(ok && complete); });
}

}  // namespace swarm::orchestrator
