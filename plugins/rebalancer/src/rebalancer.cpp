#include "rebalancer.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "automation/successor.h"
#include "base/task_times.h"
#include "model/service.h"

namespace swarm::rebalancer {
namespace {

// How many nodes and tasks a search examines before it yields to other work.
constexpr std::uint64_t kSearchCostPerBatch = 10'000;
// The estimated cost, in the same unit, of finding one task's home (the node of its Compose
// project), for which all services of the project are read.
constexpr std::uint64_t kSearchCostPerProject = 500;
constexpr Duration kTick = std::chrono::seconds(1);
// After a failed move, the target node gets no task of that service for this long.
constexpr Duration kPauseAfterFailedMove = std::chrono::minutes(10);
// For this long after a failure, a slot is expected to fail again.
constexpr Duration kFailingSlotTime = std::chrono::minutes(10);
// A service that was changed is left alone for about this long.
constexpr Duration kPauseAfterChange = std::chrono::seconds(10);
// A plan is discarded after this time. Each planned move is rechecked before it starts, but only a
// new search finds services that have become uneven since. Those are rare, because the scheduler
// spreads new tasks.
constexpr Duration kPlanLife = std::chrono::hours(1);

bool AcceptsTasks(const pb::Node& node) {
  return node.status().state() == pb::NodeStatus::READY &&
         node.spec().availability() == pb::NodeSpec::ACTIVE;
}

}  // namespace

Rebalancer::Rebalancer(ComponentContext& context, Options options)
    : ScanningLogic(context.loop()), context_(context), options_(options) {}

void Rebalancer::AfterScan(const View& view) {
  const SteadyTime now = context_.SteadyNow();
  (void)view.ForEach<pb::Node>(By::All(), [&](const pb::Node& node) {
    if (AcceptsTasks(node)) accepting_since_[node.id()] = now;
  });
  next_move_ = now + options_.steady;
  KeepTickingFor(options_.steady);
}

void Rebalancer::Follow(const Commit& commit) {
  bool moved = false;
  for (const Event& event : commit.events) {
    loads_.OnEvent(event);
    if (event.table == Table::kNode) OnNode(event);
    if (event.table != Table::kTask) continue;
    OnTask(event);
    moved |= std::any_of(moves_.begin(), moves_.end(), [&event](const EntryPtr& entry) {
      return entry->move.tasks().service_id == event.task->service_id;
    });
  }
  KeepTickingFor(options_.steady + kPauseAfterChange);
  if (!moved) return;
  for (const EntryPtr& entry : std::vector(moves_)) Advance(entry);
}

void Rebalancer::OnNode(const Event& event) {
  const auto& node = *event.As<pb::Node>();
  const bool open = event.change != Change::kRemove && AcceptsTasks(node);
  const bool changed = open ? accepting_since_.try_emplace(node.id(), context_.SteadyNow()).second
                            : accepting_since_.erase(node.id()) > 0;
  if (changed) planned_.clear();
}

void Rebalancer::OnTask(const Event& event) {
  const Task& task = *event.task;
  const bool ended =
      event.old_task && !IsTerminal(event.old_task->status.state) && IsTerminal(task.status.state);
  // A task that was told to stop, or that completed as planned, has not failed.
  const bool failed = task.desired_state <= pb::RUNNING ||
                      (task.desired_state == pb::COMPLETE && task.status.state != pb::COMPLETE);
  if (!ended || !failed) return;
  failing_[{task.service_id, task.slot}] = context_.SteadyNow() + kFailingSlotTime;
  KeepTickingFor(kFailingSlotTime + options_.pause + kPauseAfterChange);
}

// Keeps the timer running for at least `delay`, because work may turn up until then.
void Rebalancer::KeepTickingFor(Duration delay) {
  tick_until_ = std::max(tick_until_, context_.SteadyNow() + delay);
  if (!timer_) timer_ = context_.loop().After(kTick, [this] { Tick(); });
}

void Rebalancer::Tick() {
  timer_.reset();
  const SteadyTime now = context_.SteadyNow();
  for (const EntryPtr& entry : std::vector(moves_)) Advance(entry);
  std::erase_if(refused_, [now](const auto& refusal) { return refusal.second <= now; });
  std::erase_if(failing_, [now](const auto& slot) { return slot.second <= now; });
  if (now >= planned_until_) planned_.clear();
  if (!search_ && now >= next_move_ && moves_.size() < options_.moves && !BeginPlanned()) {
    BeginSearch();
  }
  const bool busy = search_ || !moves_.empty() || !planned_.empty() || now <= tick_until_;
  if (busy) timer_ = context_.loop().After(kTick, [this] { Tick(); });
}

bool Rebalancer::IsEnabledFor(const pb::Service& service) const {
  return !options_.only_labelled || model::Of(service).Has(option::kRebalance);
}

void Rebalancer::BeginSearch() {
  search_ = std::make_unique<Search>();
  search_->view = context_.Read();
  (void)search_->view->ForEach<pb::Service>(By::All(), [&](const pb::Service& service) {
    if (IsEnabledFor(service) || model::Of(service).Has(option::kProjectNode))
      search_->services.push_back(service.id());
  });
  if (!search_->services.empty()) {
    search_->leaving = WithFailing(Leaving(), *search_->view);
    search_->loads = loads_.Now(*search_->view, search_->leaving);
  }
  ContinueSearch();
}

// Returns whether the service's data ties its tasks to one node, so that the scheduler would refuse
// a move. Checking one task is enough.
static bool IsTiedToData(const pb::Service& service, const Reader& store,
                         const constraint::PlacementAffinity& affinity) {
  bool required = false;
  (void)store.FindTasks(By::Service(service.id()), [&](const TaskPtr& task) {
    if (task->desired_state != pb::RUNNING) return true;
    const constraint::Affinity tie = affinity.AffinityOf(*task, store);
    required = tie.required && tie.nodes.size() < 2;
    return false;
  });
  return required;
}

bool Rebalancer::LookForReturn(const pb::Service& service, WallTime now) {
  if (!options_.affinity || service.spec().replicated().replicas() != 1) return false;
  TaskPtr task;
  (void)search_->view->FindTasks(By::Service(service.id()), [&task](const TaskPtr& one) {
    if (one->desired_state == pb::RUNNING && one->status.state == pb::RUNNING) task = one;
    return !task;
  });
  if (!task) return false;
  const constraint::Affinity home = options_.affinity->HomeOf(*task, *search_->view);
  search_->incomplete |= home.pending;
  if (home.empty()) return false;
  if (search_->homeward || home.Has(task->node_id) || !MayReturn(service, now)) return true;
  const Rules rules = RulesFor(service.id());
  const auto node = search_->view->Get<pb::Node>(home.nodes.front());
  if (node && rules.may_take(*node) && rules.may_leave(*task))
    search_->homeward = Proposal{task, node->id()};
  return true;
}

void Rebalancer::ContinueSearch() {
  Search& search = *search_;
  const WallTime wall = context_.Now();
  for (std::uint64_t cost = 0; cost < kSearchCostPerBatch && search.next < search.services.size();
       ++search.next, ++cost) {
    const auto service = search.view->Get<pb::Service>(search.services[search.next]);
    if (!service) continue;
    if (LookForReturn(*service, wall)) {
      cost += kSearchCostPerProject;
      continue;
    }
    if (!IsEnabledFor(*service) || !MayMove(*service, wall)) continue;
    if (options_.affinity && IsTiedToData(*service, *search.view, *options_.affinity)) continue;
    cost += search.loads.nodes.size() +
            std::min(service->spec().replicated().replicas(), kSearchCostPerBatch);
    auto moves =
        FindMoves(*service, *search.view, search.loads, search.leaving, RulesFor(service->id()));
    if (moves.empty()) continue;
    search.found[service->id()] = {std::make_move_iterator(moves.begin()),
                                   std::make_move_iterator(moves.end())};
  }
  if (search.next < search.services.size()) {
    return context_.loop().Post([this] { ContinueSearch(); });
  }
  planned_ = std::move(search.found);
  const SteadyTime now = context_.SteadyNow();
  planned_until_ = now + kPlanLife;
  for (const auto& [id, since] : accepting_since_) {
    const SteadyTime steady = since + options_.steady;
    if (steady > now) planned_until_ = std::min(planned_until_, steady);
  }
  const auto ended = std::exchange(search_, nullptr);
  if (ended->homeward) return BeginMove(*ended->homeward, true);
  if (BeginPlanned()) return;
  // If a home was unknown, search again soon: the nodes' answers, from which the affinity plugin
  // finds the home, are cached for only a few seconds.
  next_move_ = now + (ended->incomplete ? kTick : std::max(options_.pause, kPauseAfterChange));
  if (ended->incomplete) KeepTickingFor(2 * kTick);
}

// Tries the services in order, beginning after the service of the last move, so that services take
// turns.
bool Rebalancer::BeginPlanned() {
  if (planned_.empty()) return false;
  const ViewPtr view = context_.Read();
  const auto leaving = Leaving();
  const auto uncounted = WithFailing(leaving, *view);
  const WallTime wall = context_.Now();
  bool waits = false;
  auto next = planned_.upper_bound(last_service_);
  for (std::size_t left = planned_.size(); left > 0; --left) {
    if (next == planned_.end()) next = planned_.begin();
    auto& [id, moves] = *next;
    const auto service = view->Get<pb::Service>(id);
    const bool may_move = service && IsEnabledFor(*service) && MayMove(*service, wall);
    const std::uint64_t limit = may_move ? PaceOf(service->spec()).parallelism : 0;
    if (may_move && limit != 0 && MovesOf(id) >= limit) {
      waits = true;
      ++next;
      continue;
    }
    while (may_move && !moves.empty()) {
      const Proposal planned = std::move(moves.front());
      moves.pop_front();
      // Failing tasks hop between nodes, so they are no reason for a move. But they may recover, so
      // the move must also be good if they are counted. Otherwise it would be undone later.
      const Rules rules = RulesFor(id);
      const auto good = Confirm(planned, *service, *view, loads_, uncounted, rules);
      if (!good || uncounted.contains(good->task->id)) continue;
      if (!failing_.empty() && !Confirm(*good, *service, *view, loads_, leaving, rules)) continue;
      BeginMove(*good);
      return true;
    }
    next = planned_.erase(next);
  }
  return waits;
}

std::set<std::string> Rebalancer::Leaving() const {
  std::set<std::string> out;
  for (const EntryPtr& entry : moves_) {
    if (entry->move.leaving()) out.insert(entry->move.tasks().old_id);
  }
  return out;
}

std::set<std::string> Rebalancer::WithFailing(std::set<std::string> task_ids,
                                              const Reader& reader) const {
  for (const auto& [slot, until] : failing_) {
    (void)reader.FindTasks(By::Slot(slot.first, slot.second), [&task_ids](const TaskPtr& task) {
      if (!IsTerminal(task->status.state)) task_ids.insert(task->id);
      return true;
    });
  }
  return task_ids;
}

Rules Rebalancer::RulesFor(const std::string& service_id) const {
  const SteadyTime now = context_.SteadyNow();
  const WallTime settled = context_.Now() - options_.steady;
  Rules rules;
  rules.difference = options_.difference;
  rules.may_leave = [this, settled](const Task& task) {
    const bool moves = std::any_of(moves_.begin(), moves_.end(), [&task](const EntryPtr& entry) {
      const Move::Tasks& tasks = entry->move.tasks();
      return tasks.service_id == task.service_id && tasks.slot == task.slot;
    });
    return !moves && task.desired_state == pb::RUNNING && task.status.state == pb::RUNNING &&
           task.slot != 0 && accepting_since_.contains(task.node_id) &&
           base::BoundedTime(task.created_at) <= settled;
  };
  rules.may_take = [this, now, service_id](const pb::Node& node) {
    const auto since = accepting_since_.find(node.id());
    return since != accepting_since_.end() && now - since->second >= options_.steady &&
           !refused_.contains({service_id, node.id()});
  };
  return rules;
}

std::uint64_t Rebalancer::MovesOf(const std::string& service_id) const {
  return static_cast<std::uint64_t>(
      std::count_if(moves_.begin(), moves_.end(), [&service_id](const EntryPtr& entry) {
        return entry->move.tasks().service_id == service_id;
      }));
}

void Rebalancer::BeginMove(const Proposal& proposal, bool returns) {
  const TaskPtr old = proposal.task;
  last_service_ = old->service_id;
  const SteadyTime now = context_.SteadyNow();
  next_move_ = now + options_.pause;
  const auto service = context_.Read()->Get<pb::Service>(old->service_id);
  if (!service) return;
  const Pace pace = PaceOf(service->spec());
  const Move::Tasks tasks{old->service_id, old->slot, old->id, context_.NewId(), proposal.to};
  auto entry = std::make_shared<Entry>(Entry{Move(tasks, pace, now, options_.patience)});
  moves_.push_back(entry);
  auto made = std::make_shared<bool>(false);
  context_.Update(
      [made, tasks, pace, returns, wall = context_.Now()](Transaction& tx) {
        *made = false;
        const auto service = tx.Get<pb::Service>(tasks.service_id);
        const TaskPtr old = tx.GetTask(tasks.old_id);
        const bool serves =
            old && old->desired_state == pb::RUNNING && old->status.state == pb::RUNNING;
        if (!serves || !service || !(returns ? MayReturn : MayMove)(*service, wall))
          return Status::Ok();
        auto next = Successor(*service, *old, tasks.new_id, tasks.node_id, pace.start_first, wall);
        automation::KeepHostname(*old, next.get());
        SWARM_RETURN_IF_ERROR(tx.CreateTask(std::move(next)));
        *made = true;
        return Status::Ok();
      },
      [this, entry, made](const Status& status) {
        entry->writing = false;
        if (status.ok() && *made) {
          context_.logger().Info("task moves to another node",
                                 {{"service.id", entry->move.tasks().service_id},
                                  {"task.id", entry->move.tasks().old_id},
                                  {"node.id", entry->move.tasks().node_id}});
          return Advance(entry);
        }
        if (!status.ok()) {
          context_.logger().Warn("cannot move a task", {{"task.id", entry->move.tasks().old_id},
                                                        {"error", status.ToString()}});
        }
        std::erase(moves_, entry);
      });
}

void Rebalancer::Advance(const EntryPtr& entry) {
  if (entry->writing) return;
  const ViewPtr view = context_.Read();
  const Step step = entry->move.Next(*view, context_.Now(), context_.SteadyNow());
  if (step.empty()) {
    if (entry->move.over()) Ended(entry);
    return;
  }
  entry->writing = true;
  auto applied = std::make_shared<bool>(false);
  context_.Update(
      [applied, step](Transaction& tx) {
        SWARM_ASSIGN_OR_RETURN(*applied, step.Take(tx));
        return Status::Ok();
      },
      [this, entry, applied](const Status& status) {
        entry->writing = false;
        if (!status.ok()) {
          // The next tick tries again.
          context_.logger().Warn("move not continued yet", {{"task.id", entry->move.tasks().old_id},
                                                            {"error", status.ToString()}});
          return;
        }
        entry->move.OnStepWritten(*applied, context_.SteadyNow());
        if (*applied) Advance(entry);
      });
}

void Rebalancer::Ended(const EntryPtr& entry) {
  if (std::erase(moves_, entry) == 0) return;
  if (!entry->move.failed()) return;
  const Move::Tasks& tasks = entry->move.tasks();
  refused_[{tasks.service_id, tasks.node_id}] = context_.SteadyNow() + kPauseAfterFailedMove;
  KeepTickingFor(kPauseAfterFailedMove + options_.pause);
  context_.logger().Warn(
      "node could not take over a task; it is not asked again for ten minutes",
      {{"service.id", tasks.service_id}, {"node.id", tasks.node_id}, {"task.id", tasks.new_id}});
}

}  // namespace swarm::rebalancer
