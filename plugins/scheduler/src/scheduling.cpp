// How the scheduler places the tasks that wait, and writes what it has decided.
#include <chrono>
#include <utility>

#include "generation/volumes.h"
#include "scheduler.h"
#include "swarm/batch.h"
#include "swarm/times.h"

namespace swarm::scheduler {
namespace {

constexpr std::string_view kAssigned = "scheduler assigned task to node";
constexpr std::string_view kConfirmed = "scheduler confirmed task can run on preassigned node";
constexpr std::string_view kNoNode = "no suitable node";
constexpr Duration kPauseAfterFailure = std::chrono::seconds(1);
constexpr Duration kPauseAfterTrouble = std::chrono::seconds(30);

// Explanations of few tasks are always true; those of very many are brought up to date less often
// the more there are, since each is a write.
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
    // Behind the commits that have arrived already.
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
  SchedulePreassigned(*view, news);
  RetryStuck(news);
  for (const GroupKey& key : waiting_.TakeFresh()) {
    if (Group* group = waiting_.Find(key)) Try(*group);
    waiting_.DropIfEmpty(key);
  }
  WatchPlugins();
  // A plugin may let tasks that wait follow those that were placed.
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
  waiting_.VisitStuck([&](const GroupKey&, Group& group) {
    const Pipeline& pipeline = group.stuck->pipeline;
    // What concerns all nodes: the rules, a volume, or the answers of a plugin.
    if (news.rules || (news.volumes && !pipeline.cluster_mounts().empty()) ||
        (news.plugins && pipeline.IsHindered())) {
      group.stuck = nullptr;
      Try(group);
    } else if (!news.nodes.empty()) {
      Retry(group, news.nodes);
    } else if (explain) {
      Explain(group);
    }
  });
}

void Scheduler::WatchPlugins() {
  if (strategy_.IsTooSlow()) {
    context_.logger().Warn("strategy takes too long: spread is used in its place",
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
    // Shut down before a node had it: nobody else can report that.
    decisions_.push_back({.kind = Decision::Kind::kShutDown, .task = std::move(task)});
  }
}

void Scheduler::SchedulePreassigned(const View& view, const News& news) {
  for (const std::string& id :
       preassigned_.TakeDue(news.nodes, news.volumes, news.plugins || news.rules)) {
    const TaskPtr task = view.GetTask(id);
    NodeState* node = task ? nodes_.Find(task->node_id) : nullptr;
    if (!node || task->status.state != pb::PENDING || task->desired_state > pb::COMPLETE) continue;
    const Pipeline pipeline(task, services_.Of(task->service_id), surroundings());
    const Verdict verdict = pipeline.Judge(*node);
    if (verdict.filter == Filter::kNone) {
      preassigned_.Remove(*task);
      Assign(task, *node, pipeline, kConfirmed);
      continue;
    }
    Verdicts verdicts;
    verdicts.Set(0, verdict);
    ExplainTask(task, verdicts.Explain(pipeline.judges()) +
                          verdicts.Unmet(task->spec->placement()) + verdicts.Missing(pipeline));
  }
}

void Scheduler::Try(Group& group) {
  if (!group.stuck) {
    const TaskPtr any = group.tasks.begin()->second;
    auto stuck = std::make_unique<Group::Stuck>(any, services_.Of(any->service_id), surroundings());
    Place(group, stuck->pipeline, nullptr);
    if (group.tasks.empty()) return;
    for (const NodeState* node : nodes_.All()) {
      stuck->verdicts.Set(node->index(), stuck->pipeline.Judge(*node));
    }
    group.stuck = std::move(stuck);
  }
  Explain(group);
}

void Scheduler::Retry(Group& group, const std::vector<NodeTable::Changed>& changed) {
  Group::Stuck& stuck = *group.stuck;
  std::vector<NodeState*> fit;
  for (const NodeTable::Changed& node : changed) {
    const Verdict verdict = node.node ? stuck.pipeline.Judge(*node.node) : Verdict();
    stuck.verdicts.Set(node.index, verdict);
    if (node.node && verdict.filter == Filter::kNone) fit.push_back(node.node);
  }
  if (!fit.empty() && !group.tasks.empty()) {
    // All others fail, but where there are levels to balance they count.
    const pb::Placement& placement = group.tasks.begin()->second->spec->placement();
    const std::vector<NodeState*>& nodes = SpreadsOverLabels(placement) ? nodes_.All() : fit;
    Place(group, stuck.pipeline, &nodes);
    for (const NodeState* node : nodes) {
      stuck.verdicts.Set(node->index(), stuck.pipeline.Judge(*node));
    }
  }
  Explain(group);
}

void Scheduler::Place(Group& group, const Pipeline& pipeline, const std::vector<NodeState*>* only) {
  const TaskPtr any = group.tasks.begin()->second;
  PlacementRequest request{any->spec->placement(),
                           pipeline,
                           services_.Of(any->service_id),
                           FailureKeyOf(*any),
                           context_.SteadyNow(),
                           strategy_.SpreadsServices(),
                           context_.random(),
                           [&](NodeState& node) {
                             const auto next = group.tasks.extract(group.tasks.begin());
                             Assign(next.mapped(), node, pipeline, kAssigned);
                           }};
  const std::uint64_t count = group.tasks.size();
  if (only) {
    (void)PlacementTree(request, *only).Place(count);
  } else {
    (void)PlaceTasks(request, nodes_, count);
  }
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
  tracked_.insert(counted);
  decisions_.push_back(
      {Decision::Kind::kAssign, task, std::move(counted), node.shared(), std::string(message)});
}

void Scheduler::Explain(Group& group) {
  if (group.tasks.empty()) return;
  std::string text(kNoNode);
  if (const std::string why = group.stuck->verdicts.Explain(group.stuck->pipeline.judges());
      !why.empty()) {
    text += " (" + why + ")" +
            group.stuck->verdicts.Unmet(group.tasks.begin()->second->spec->placement()) +
            group.stuck->verdicts.Missing(group.stuck->pipeline);
  }
  for (const std::string& id : std::exchange(group.unexplained, {})) {
    const auto task = group.tasks.find(id);
    if (task != group.tasks.end()) ExplainTask(task->second, text);
  }
  if (group.explanation == text) return;
  const SteadyTime now = context_.SteadyNow();
  const SteadyTime due = group.explained_at + PauseBetweenExplanations(group.tasks.size());
  if (!group.explanation.empty() && now < due) {
    if (explain_timer_) return;
    explain_timer_ = context_.loop().After(due - now, [this] {
      const auto ended = std::exchange(explain_timer_, nullptr);
      explain_ = work_ = true;
      Arm();
    });
    return;
  }
  if (!group.explanation.empty()) {
    for (const auto& [id, task] : group.tasks) ExplainTask(task, text);
  }
  group.explanation = std::move(text);
  group.explained_at = now;
}

void Scheduler::ExplainTask(const TaskPtr& task, const std::string& text) {
  if (task->status.err == text) return;
  decisions_.push_back({.kind = Decision::Kind::kExplain, .task = task, .text = text});
}

void Scheduler::Write() {
  // What this round has placed uses its volumes already.
  const std::set<std::string> unused = volumes_.TakeUnused();
  if (decisions_.empty() && unused.empty()) return Arm();
  writing_ = true;
  auto decisions = std::make_shared<std::vector<Decision>>(std::exchange(decisions_, {}));
  const auto apply = [now = ToTaskTime(context_.Now())](Transaction& tx, Decision& decision) {
    return Apply(tx, decision, now);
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
    // Another explanation that found nothing to explain is no failure.
    if (status.ok() && (decision.written || !assign)) continue;
    const TaskPtr current = view->GetTask(decision.task->id);
    // Part of a batch that failed later on.
    if (current && current->status.state >= pb::ASSIGNED) continue;
    if (assign) {
      const auto counted = tracked_.find(std::string_view(decision.task->id));
      if (counted != tracked_.end() && *counted == decision.counted) Release(decision.task->id);
    }
    if (!current || current->status.state != pb::PENDING) continue;
    StopWaiting(*current);
    Wait(current);
  }
  if (!status.ok()) {
    volumes_.PutBackUnused(unused_volumes);
    context_.logger().Warn("placement not written", {{"error", status.ToString()}});
    armed_ = true;
    timer_ = context_.loop().After(kPauseAfterFailure, [this] { Schedule(); });
    return;
  }
  Arm();
}

}  // namespace swarm::scheduler
