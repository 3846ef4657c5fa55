#include "reports.h"

#include <algorithm>
#include <functional>
#include <tuple>
#include <utility>

#include "base/status_text.h"

namespace swarm::usage {
namespace {

using FiguresById = std::unordered_map<std::string_view, Figures>;
using Histories = std::unordered_map<std::string, History>;

// Treats values that no machine can have as unknown, so that one node cannot spoil or overflow a
// sum.
Figures Plausible(const api::UsageFigures& reported) {
  constexpr double kMostCpus = 100'000;
  constexpr std::uint64_t kMostBytes = std::uint64_t{1} << 47;
  Figures out;
  if (reported.has_cpus() && reported.cpus() >= 0 && reported.cpus() <= kMostCpus) {
    out.cpus = reported.cpus();
  }
  if (reported.has_memory_bytes() && reported.memory_bytes() <= kMostBytes) {
    out.memory_bytes = reported.memory_bytes();
  }
  return out;
}

std::optional<api::DiskSpace> DiskOf(const api::UsageReport& report) {
  const api::DiskSpace& disk = report.disk();
  if (disk.size_bytes() == 0 || disk.free_bytes() > disk.size_bytes()) return std::nullopt;
  constexpr std::size_t kLargest = 8192;
  return disk.ByteSizeLong() <= kLargest ? std::optional(disk) : std::nullopt;
}

conditions::Messages KnownConditionsOf(const api::UsageReport& report) {
  conditions::Messages out;
  for (const auto& [name, message] : report.conditions()) {
    if (std::ranges::count(conditions::kNames, std::string_view(name)) == 0) continue;
    out[name] = base::StatusText(message, conditions::kLongestMessage);
  }
  return out;
}

std::optional<std::uint64_t> ValueIf(bool present, std::uint64_t value) {
  return present ? std::optional(value) : std::nullopt;
}

std::size_t HashOf(const std::string& task_id) { return std::hash<std::string>()(task_id); }
auto KeyOf(const TaskReport& report) { return std::tie(report.id_hash, report.task->id); }

// Returns the task if it belongs to a service and runs on this node, or else null.
TaskPtr FindRunning(const View& view, const std::string& task_id, const std::string& node_id) {
  TaskPtr task = view.GetTask(task_id);
  const bool runs = task && task->node_id == node_id && task->status.state == pb::RUNNING;
  return runs && !task->service_id.empty() ? task : nullptr;
}

template <class Map>
const typename Map::mapped_type* FindIn(const Map& map, const std::string& key) {
  const auto found = map.find(key);
  return found == map.end() ? nullptr : &found->second;
}

// `measured` may be null.
TaskTotal TotalOf(std::uint64_t running, const FigureSum* measured) {
  if (running == 0) return {{0.0, 0}, 0, 0};
  const FigureSum sum = measured != nullptr ? *measured : FigureSum();
  return {sum.figures(), static_cast<std::uint32_t>(running), sum.parts()};
}

// Appends one point to each history, and drops the histories of objects that are gone or have long
// had no figures. Starts histories for new objects, up to `most` in total.
void Extend(const View& view, Table table, FiguresById present, std::size_t most,
            Histories* histories) {
  for (auto it = histories->begin(); it != histories->end();) {
    const auto figures = present.extract(it->first);
    it->second.Add(figures ? figures.mapped() : Figures());
    const bool gone = !figures && (it->second.blank() || !view.GetMessage(table, it->first));
    it = gone ? histories->erase(it) : std::next(it);
  }
  for (const auto& [id, figures] : present) {
    if (histories->size() >= most) break;
    (*histories)[std::string(id)].Add(figures);
  }
}

}  // namespace

const TaskReport* NodeReport::Find(const std::string& task_id) const {
  const std::size_t hash = HashOf(task_id);
  const auto key = std::tie(hash, task_id);
  const auto found = std::ranges::lower_bound(tasks, key, {}, KeyOf);
  return found != tasks.end() && KeyOf(*found) == key ? &*found : nullptr;
}

void Reports::OnCommit(const Commit& commit) {
  for (const Event& event : commit.events) {
    running_.Apply(event);
    if (event.table == Table::kNode) {
      const std::string& id = event.As<pb::Node>()->id();
      if (!running_.IsUp(id)) DropNode(id);
    } else if (event.table == Table::kTask &&
               (event.change == Change::kRemove || IsTerminal(event.task->status.state))) {
      DropTask(*event.task);
    }
  }
}

void Reports::DropNode(const std::string& node_id) {
  const auto node = nodes_.extract(node_id);
  if (!node) return;
  for (const TaskReport& task : node.mapped().tasks) SubtractFromService(task);
}

void Reports::DropTask(const Task& task) {
  const auto found = nodes_.find(task.node_id);
  if (found == nodes_.end()) return;
  NodeReport& node = found->second;
  const TaskReport* report = node.Find(task.id);
  if (report == nullptr) return;
  SubtractFromService(*report);
  node.sum.Remove(report->figures);
  node.tasks.erase(node.tasks.begin() + (report - node.tasks.data()));
}

void Reports::SubtractFromService(const TaskReport& report) {
  report.service_sum->Remove(report.figures);
  if (report.service_sum->parts() == 0) services_.erase(report.task->service_id);
}

void Reports::Take(const View& view, const std::string& node_id, const api::UsageReport& report,
                   SteadyTime now, WallTime wall_now) {
  const auto node = view.Get<pb::Node>(node_id);
  if (!node || node->status().state() == pb::NodeStatus::DOWN) return;
  std::vector<TaskReport> tasks;
  tasks.reserve(static_cast<std::size_t>(report.tasks_size()));
  const NodeReport* last = FindIn(nodes_, node_id);
  for (const api::UsageReport::Task& reported : report.tasks()) {
    // Try the last report first, which is far faster than the store. This is safe, because a task
    // that exits is dropped from that report.
    const TaskReport* known = last != nullptr ? last->Find(reported.id()) : nullptr;
    TaskPtr task = known != nullptr ? known->task : FindRunning(view, reported.id(), node_id);
    const Figures figures = Plausible(reported.usage());
    if (!task || !figures.known()) continue;
    FigureSum* service_sum = known != nullptr ? known->service_sum : &services_[task->service_id];
    const api::UsageCounters& c = reported.counters();
    tasks.push_back({HashOf(reported.id()), std::move(task), service_sum, figures,
                     c.cpu_nanoseconds(), c.processes(),
                     ValueIf(c.has_network_received_bytes(), c.network_received_bytes()),
                     ValueIf(c.has_network_sent_bytes(), c.network_sent_bytes()),
                     ValueIf(c.has_disk_read_bytes(), c.disk_read_bytes()),
                     ValueIf(c.has_disk_written_bytes(), c.disk_written_bytes())});
  }
  std::ranges::sort(tasks, {}, KeyOf);
  tasks.erase(std::ranges::unique(tasks, {}, KeyOf).begin(), tasks.end());
  tasks.shrink_to_fit();
  FigureSum sum;
  for (const TaskReport& task : tasks) {
    sum.Add(task.figures);
    task.service_sum->Add(task.figures);
  }
  // Drop the old report last. DropNode erases a service's sum once it has no parts, and the new
  // `tasks` may point to that sum.
  DropNode(node_id);
  nodes_[node_id] = {now, wall_now,       Plausible(report.machine()), std::move(tasks),
                     sum, DiskOf(report), KnownConditionsOf(report)};
}

void Reports::DropStale(SteadyTime now, Duration max_age, Duration max_idle_age) {
  std::vector<std::string> stale;
  for (const auto& [id, node] : nodes_) {
    if (now - node.time > (node.tasks.empty() ? max_idle_age : max_age)) stale.push_back(id);
  }
  for (const std::string& id : stale) DropNode(id);
}

void Reports::ExtendHistories(const View& view, WallTime now) {
  history_end_ = now;
  FiguresById nodes;
  FiguresById services;
  for (const auto& [id, node] : nodes_) {
    nodes[id] = node.machine.known() ? node.machine : node.sum.figures();
  }
  for (const auto& [id, sum] : services_) services[id] = sum.figures();
  Extend(view, Table::kNode, std::move(nodes), view.Count(Table::kNode), &node_histories_);
  Extend(view, Table::kService, std::move(services), kMostServiceHistories, &service_histories_);
}

TaskTotal Reports::TotalOfService(const std::string& service_id) const {
  return TotalOf(running_.OfService(service_id), FindIn(services_, service_id));
}

TaskTotal Reports::TotalOfNode(const std::string& node_id) const {
  const NodeReport* node = OfNode(node_id);
  return TotalOf(running_.OnNode(node_id), node != nullptr ? &node->sum : nullptr);
}

conditions::Messages Reports::ConditionsOf(const pb::Node& node) const {
  conditions::Messages out = conditions::Of(node);
  if (const NodeReport* report = OfNode(node.id())) {
    out.insert(report->reported_conditions.begin(), report->reported_conditions.end());
  }
  return out;
}

const NodeReport* Reports::OfNode(const std::string& node_id) const {
  return FindIn(nodes_, node_id);
}

const History* Reports::HistoryOfNode(const std::string& node_id) const {
  return FindIn(node_histories_, node_id);
}

const History* Reports::HistoryOfService(const std::string& service_id) const {
  return FindIn(service_histories_, service_id);
}

std::size_t Reports::task_count() const {
  std::size_t count = 0;
  for (const auto& [id, node] : nodes_) count += node.tasks.size();
  return count;
}

}  // namespace swarm::usage
