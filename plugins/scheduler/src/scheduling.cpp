// The scheduler's rounds. Each round places waiting tasks, and writes the decisions to the store.
// Tasks with equal requirements form a group, which is "stuck" while no node can take its tasks. An
// "explanation" is the error text that tells users why a task waits.
#include <algorithm>
#include <chrono>
#include <utility>

#include "conditions/task_status.h"
#include "generation/volumes.h"
#include "scheduler.h"
#include "swarm/batch.h"
#include "swarm/times.h"

namespace swarm::scheduler {
namespace {

constexpr std::string_view kAssigned = "scheduler assigned task to node";
constexpr std::string_view kConfirmed = "scheduler confirmed task can run on preassigned node";
constexpr Duration kPauseAfterFailure = std::chrono::seconds(1);
constexpr Duration kPauseAfterTrouble = std::chrono::seconds(30);

// A round is written before the next begins, so a new task waits for at most this many tasks.
constexpr std::size_t kTasksPerRound = 400;
// Examining this many nodes takes about as long as placing and writing one task.
constexpr std::size_t kNodesCostingOneTask = 64;

// If few tasks wait, their explanations are always up to date. The more tasks wait, the less often
// their explanations are updated, since each update is a write.
constexpr std::size_t kFewTasks = 100;
constexpr Duration kPausePerTask = std::chrono::milliseconds(1);

Duration PauseBetweenExplanations(std::size_t tasks) {
  return tasks <= kFewTasks ? Duration::zero() : static_cast<std::int64_t>(tasks) * kPausePerTask;
}

}  // namespace

void Scheduler::Arm() {
  if (armed_ || writing_ || !work_) return;
  armed_ = true;
  if (debounce_ > Duration::zero()) {
    timer_ = context_.loop().After(debounce_, [this] { Schedule(); });
  } else {
    // Post, so that the commits that have already arrived are handled first.
    context_.loop().Post([this] { Schedule(); });
  }
}

void Scheduler::Schedule() {
  armed_ = work_ = false;
  const SteadyTime begun = context_.SteadyNow();
  const ViewPtr view = context_.Read();
  filters_.BeginRound();
  volumes_.SetWritable(view->Count(Table::kVolume) == 0 ||
                       generation::CheckVolumesMayChange(*view, node_id_).ok());
  const News news = TakeNews();
  ReportShutDown(*view);
  NoteSuccessors(*view, kAssigned);
  SchedulePreassigned(*view, news);
  RetryStuck(news);
  waiting_.ServeDue(kTasksPerRound, [this](Group& group, std::size_t most) {
    const std::size_t decided = decisions_.size();
    const bool was_stuck = group.stuck != nullptr;
    const bool unfinished = Try(group, most);
    const std::size_t judged =
        !was_stuck && group.stuck && !group.stuck->confined ? nodes_.size() : 0;
    return WaitingGroups::Served{1 + decisions_.size() - decided + judged / kNodesCostingOneTask,
                                 unfinished};
  });
  PlaceSuccessors(*view, news, kAssigned);
  work_ = waiting_.AnyDue();
  WatchPlugins();
  // A plugin filter may admit waiting tasks now that other tasks were placed.
  if (std::exchange(placed_, false) && !filters_.empty() &&
      (waiting_.AnyStuck() || !preassigned_.empty())) {
    work_ = true;
  }
  Write();
  round_times_->Observe(context_.SteadyNow() - begun);
}

Scheduler::News Scheduler::TakeNews() {
  News news{nodes_.TakeChanged(), volumes_.TakeChanged(), std::exchange(ask_plugins_, false),
            std::exchange(rules_changed_, false)};
  if (news.plugins) filters_.Resume();
  return news;
}

void Scheduler::RetryStuck(const News& news) {
  const bool explain = std::exchange(explain_, false);
  if (news.nodes.empty() && !news.volumes && !news.plugins && !news.rules && !explain) return;
  const std::size_t end = decisions_.size() + kTasksPerRound;
  waiting_.VisitStuck([&](const GroupKey& key, Group& group) {
    const std::size_t most = end - std::min(end, decisions_.size());
    bool unfinished = false;
    const Pipeline& pipeline = group.stuck->pipeline;
    const bool own_node =
        !group.affinity.empty() && std::ranges::any_of(news.nodes, [&group](const auto& node) {
          return group.affinity.Has(node.id);
        });
    // Judge all nodes anew after a change of an affinity's node, of the image requirements, of a
    // volume, or of a plugin's answers.
    if (own_node || news.rules || (news.volumes && !pipeline.cluster_mounts().empty()) ||
        (news.plugins && pipeline.IsHindered())) {
      group.stuck = nullptr;
      unfinished = true;
    } else if (!news.nodes.empty() && !group.stuck->confined) {
      unfinished = Retry(group, news.nodes, most);
    } else if (explain) {
      unfinished = Explain(group, most);
    }
    if (unfinished) waiting_.MakeDue(key, group);
  });
}

void Scheduler::WatchPlugins() {
  if (strategy_.IsTooSlow()) {
    context_.logger().Warn("strategy takes too long: spread is used instead",
                           {{"strategy", std::string(strategy_.name())}});
    strategy_.ReplaceBy(rankings_.standard());
    nodes_.RankAnew();
  }
  if (plugin_timer_ || !filters_.AnyInTrouble()) return;
  plugin_timer_ = context_.loop().After(kPauseAfterTrouble, [this] {
    const auto ended = std::exchange(plugin_timer_, nullptr);
    ask_plugins_ = work_ = true;
    Arm();
  });
}

void Scheduler::ReportShutDown(const View& view) {
  for (const std::string& id : std::exchange(shut_down_, {})) {
    TaskPtr task = view.GetTask(id);
    if (!task || task->status.state != pb::PENDING) continue;
    // The task was shut down before it had a node, so no agent will report its new state.
    decisions_.push_back({.kind = Decision::Kind::kShutDown, .task = std::move(task)});
  }
}

void Scheduler::SchedulePreassigned(const View& view, const News& news) {
  for (const std::string& id :
       preassigned_.TakeDue(news.nodes, news.volumes, news.plugins || news.rules)) {
    const TaskPtr task = view.GetTask(id);
    NodeState* node = task ? nodes_.Find(task->node_id) : nullptr;
    if (!node || task->status.state != pb::PENDING || task->desired_state > pb::COMPLETE) continue;
    const constraint::Affinity tie = AffinityOf(*task);
    if (tie.pending || (tie.required && !tie.Has(task->node_id))) {
      refused_[id] = task;
      if (!tie.pending) ExplainTask(task, tie.reason);
      continue;
    }
    const Pipeline pipeline(task, services_.Of(task->service_id), surroundings());
    const Verdict verdict = pipeline.Judge(*node);
    if (verdict.filter == Filter::kNone) {
      StopWaiting(*task);
      Assign(task, *node, pipeline, kConfirmed);
      continue;
    }
    if (const TaskPtr old = LenderOf(*task, pipeline, view); old && old->node_id == task->node_id) {
      StopWaiting(*task);
      AssignInPlaceOf(old, task, pipeline, kConfirmed);
      continue;
    }
    Verdicts verdicts;
    verdicts.Set(0, verdict);
    ExplainTask(task, verdicts.Explain(pipeline.judges()) +
                          verdicts.Unmet(task->spec->placement()) + verdicts.Missing(pipeline));
  }
}

bool Scheduler::Try(Group& group, std::size_t most) {
  if (!group.stuck) {
    const TaskPtr any = group.tasks.begin()->second;
    auto stuck = std::make_unique<Group::Stuck>(any, services_.Of(any->service_id),
                                                surroundings(group.affinity.reserved));
    const std::vector<NodeState*> own = NodesOf(group.affinity);
    if (!own.empty() && Place(group, stuck->pipeline, &own, most)) return true;
    if (group.tasks.empty()) return false;
    stuck->confined = group.affinity.required || std::ranges::any_of(own, [&](NodeState* node) {
                        return MayFitSoon(*node, stuck->pipeline);
                      });
    if (!stuck->confined && !own.empty()) {
      // The task waits for the nodes of its affinity, which have its data, if it would fit there in
      // place of its predecessor.
      const TaskPtr old = LenderOf(*group.tasks.begin()->second, stuck->pipeline, *context_.Read());
      stuck->confined = old && group.affinity.Has(old->node_id);
    }
    if (!stuck->confined && Place(group, stuck->pipeline, nullptr, most)) return true;
    if (group.tasks.empty()) return false;
    NodeIndex next = 0;
    for (const NodeState* node : stuck->confined ? own : nodes_.All()) {
      stuck->verdicts.Set(stuck->confined ? next++ : node->index(), stuck->pipeline.Judge(*node));
    }
    group.stuck = std::move(stuck);
  }
  return Explain(group, most);
}

bool Scheduler::Retry(Group& group, const std::vector<NodeTable::Changed>& changed,
                      std::size_t most) {
  Group::Stuck& stuck = *group.stuck;
  std::vector<NodeState*> fit;
  for (const NodeTable::Changed& node : changed) {
    const Verdict verdict = node.node ? stuck.pipeline.Judge(*node.node) : Verdict();
    stuck.verdicts.Set(node.index, verdict);
    if (node.node && verdict.filter == Filter::kNone) fit.push_back(node.node);
  }
  if (!fit.empty() && !group.tasks.empty()) {
    // Only the `fit` nodes can take a task, but spreading over labels must count all nodes.
    const pb::Placement& placement = group.tasks.begin()->second->spec->placement();
    const std::vector<NodeState*>& nodes = SpreadsOverLabels(placement) ? nodes_.All() : fit;
    if (Place(group, stuck.pipeline, &nodes, most)) {
      // The round's limit was reached, so the group is not stuck: some node may still take a task.
      group.stuck = nullptr;
      return true;
    }
    for (const NodeState* node : nodes) {
      stuck.verdicts.Set(node->index(), stuck.pipeline.Judge(*node));
    }
  }
  return Explain(group, most);
}

bool Scheduler::Place(Group& group, const Pipeline& pipeline, const std::vector<NodeState*>* only,
                      std::size_t most) {
  if (most == 0) return true;
  const TaskPtr any = group.tasks.begin()->second;
  PlacementRequest request{any->spec->placement(),
                           pipeline,
                           services_.Of(any->service_id),
                           FailureKeyOf(*any),
                           context_.SteadyNow(),
                           strategy_.SpreadsServices(),
                           context_.random(),
                           [&](NodeState& node) {
                             Assign(waiting_.TakeFirst(group), node, pipeline, kAssigned);
                             decisions_.back().preferred = group.affinity.nodes;
                           }};
  const std::uint64_t count = std::min(group.tasks.size(), most);
  const std::uint64_t placed =
      only ? PlacementTree(request, *only).Place(count) : PlaceTasks(request, nodes_, count);
  return placed == count && !group.tasks.empty();
}

void Scheduler::Assign(const TaskPtr& task, NodeState& node, const Pipeline& pipeline,
                       std::string_view message) {
  auto counted = std::make_shared<Task>(*task);
  counted->node_id = node.node().id();
  if (!pipeline.generic().empty() || !pipeline.cluster_mounts().empty()) {
    auto extras =
        task->extras ? std::make_shared<TaskExtras>(*task->extras) : std::make_shared<TaskExtras>();
    extras->assigned_generic_resources = node.PickGeneric(pipeline.generic());
    extras->volumes = volumes_.Choose(pipeline.cluster_mounts(), node.node()).value();
    counted->extras = std::move(extras);
  }
  Count(counted, 1);
  placed_ = true;
  assigning_.emplace(counted->id, counted);
  decisions_.push_back(
      {Decision::Kind::kAssign, task, std::move(counted), node.shared(), std::string(message)});
}

bool Scheduler::Explain(Group& group, std::size_t most) {
  if (group.tasks.empty()) return false;
  std::string text = conditions::TextOf(conditions::TaskReason::kNoNode);
  if (const std::string why = group.stuck->verdicts.Explain(group.stuck->pipeline.judges());
      !why.empty()) {
    text += " (" + why + ")" +
            group.stuck->verdicts.Unmet(group.tasks.begin()->second->spec->placement()) +
            group.stuck->verdicts.Missing(group.stuck->pipeline);
  }
  if (group.affinity.required) text += "; " + group.affinity.reason;
  if (group.explanation.empty()) {
    group.explanation = text;
    group.explained_at = context_.SteadyNow();
  }
  for (; most > 0 && !group.unexplained.empty(); group.unexplained.pop_back()) {
    const auto task = group.tasks.find(group.unexplained.back());
    if (task == group.tasks.end()) continue;
    ExplainTask(task->second, text);
    // Note if this task got another text than the group's. Then all tasks must be explained again,
    // even if the reason returns to the group's text.
    group.mixed = group.mixed || text != group.explanation;
    --most;
  }
  if (!group.unexplained.empty()) return true;
  group.unexplained.shrink_to_fit();
  if (group.explanation == text && !group.mixed) return false;
  const SteadyTime now = context_.SteadyNow();
  const SteadyTime due = group.explained_at + PauseBetweenExplanations(group.tasks.size());
  if (now < due) {
    if (explain_timer_) return false;
    explain_timer_ = context_.loop().After(due - now, [this] {
      const auto ended = std::exchange(explain_timer_, nullptr);
      explain_ = work_ = true;
      Arm();
    });
    return false;
  }
  for (const auto& [id, task] : group.tasks) group.unexplained.push_back(id);
  group.explanation = std::move(text);
  group.explained_at = now;
  group.mixed = false;
  return true;
}

void Scheduler::ExplainTask(const TaskPtr& task, const std::string& text) {
  if (task->status.err == text) return;
  decisions_.push_back({.kind = Decision::Kind::kExplain, .task = task, .text = text});
}

void Scheduler::Write() {
  // Collect the unused volumes only now, so that the tasks placed in this round already count as
  // users.
  const std::set<std::string> unused = volumes_.TakeUnused();
  if (decisions_.empty() && unused.empty()) return Arm();
  writing_ = true;
  auto decisions = std::make_shared<std::vector<Decision>>(std::exchange(decisions_, {}));
  const auto apply = [now = ToTaskTime(context_.Now()), affinity = affinity_](Transaction& tx,
                                                                              Decision& decision) {
    return Apply(tx, decision, now, &affinity);
  };
  const auto volumes = std::make_shared<std::vector<std::string>>(unused.begin(), unused.end());
  context_.Batch(
      [place = ForEach(decisions, apply), take_back = ForEach(volumes, &TakeFromUnusedNodes)](
          Transaction& tx) mutable -> Result<bool> {
        SWARM_ASSIGN_OR_RETURN(const bool placed, place(tx));
        if (placed) return true;
        return take_back(tx);
      },
      [this, decisions, volumes](const Status& status) { Written(*decisions, *volumes, status); });
}

void Scheduler::Written(std::vector<Decision>& decisions,
                        const std::vector<std::string>& unused_volumes, const Status& status) {
  writing_ = false;
  const ViewPtr view = context_.Read();
  for (const Decision& decision : decisions) {
    const bool assign = decision.kind == Decision::Kind::kAssign;
    // An explanation that no longer needed writing is not a failure.
    if (status.ok() && (decision.written || !assign)) continue;
    const TaskPtr current = view->GetTask(decision.task->id);
    // The batch has written this task, and has failed only afterwards.
    if (current && current->status.state >= pb::ASSIGNED) continue;
    if (assign) {
      if (const auto undone = assigning_.extract(decision.task->id))
        Recount(undone.mapped(), nullptr);
    }
    if (!current || current->status.state != pb::PENDING) continue;
    StopWaiting(*current);
    Wait(current);
  }
  if (!status.ok()) {
    volumes_.PutBackUnused(unused_volumes);
    context_.logger().Warn("cannot store a placement", {{"error", status.ToString()}});
    armed_ = true;
    timer_ = context_.loop().After(kPauseAfterFailure, [this] { Schedule(); });
    return;
  }
  Arm();
}

}  // namespace swarm::scheduler
