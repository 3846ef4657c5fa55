#include "usage_metrics.h"

#include "model/service.h"
#include "volumes/verdicts.h"

namespace swarm::usage {
namespace {

// Returns the first `count` objects by ID, a selection that changes only when objects come or go.
template <class Object>
std::vector<std::shared_ptr<const Object>> FirstObjects(const View& view, std::size_t count) {
  std::vector<std::shared_ptr<const Object>> out;
  (void)view.ForEach<Object>(By::All(), [&](std::shared_ptr<const Object> object) {
    if (out.size() == count) return false;
    out.push_back(std::move(object));
    return true;
  });
  return out;
}

}  // namespace

UsageMetrics::UsageMetrics(Metrics& metrics, std::size_t named)
    : metrics_(metrics),
      max_named_(named),
      failures_(metrics.GetCounter({"swarm_task_failures_total",
                                    "Tasks that failed, were rejected or exited unexpectedly while "
                                    "this node was the leader"})) {}

void UsageMetrics::OnCommit(const Commit& commit) {
  for (const Event& event : commit.events) {
    if (event.change != Change::kUpdate || !event.old_task || event.task->service_id.empty())
      continue;
    // A task that is killed because it was told to stop has not failed by itself.
    if (task_counts::HasFailed(*event.task) && !task_counts::HasFailed(*event.old_task) &&
        event.old_task->desired_state <= pb::COMPLETE && !model::Of(*event.task).IsOneOff()) {
      failures_->Add(1);
    }
  }
}

void UsageMetrics::OnVerdicts(const task_counts::Changes& changes) {
  const auto forget = [this](const std::string& id) {
    missing_.erase(id);
    verdicts_.erase(id);
  };
  for (const std::string& id : changes.removed) forget(id);
  for (const task_counts::Verdict& verdict : changes.verdicts) {
    const std::string& id = verdict.service->id();
    forget(id);
    if (verdict.counts.missing > 0) missing_[id] = verdict.counts.missing;
    verdicts_[id] = verdict;
  }
}

void UsageMetrics::OnNotices(const swarmd::v1::ListVolumeNoticesResponse& notices) {
  notices_.clear();
  for (const auto& notice : notices.notices()) notices_[notice.service_id()].push_back(notice);
}

task_counts::State UsageMetrics::StateOf(const std::string& service_id) const {
  const auto judged = verdicts_.find(service_id);
  if (judged == verdicts_.end()) return task_counts::State::kStarting;
  const auto notices = notices_.find(service_id);
  if (notices == notices_.end()) return judged->second.state;
  task_counts::Verdict verdict = judged->second;
  for (const auto& notice : notices->second) volumes::AddNotice(notice, &verdict);
  return verdict.state;
}

void UsageMetrics::Set(MetricName name, double value) {
  std::pair<std::string, std::string> key(name.name, "");
  for (const auto& [label, text] : name.labels) key.second += text + " ";
  auto held = previous_.extract(key);
  std::shared_ptr<Gauge> gauge =
      held ? std::move(held.mapped()) : metrics_.GetGauge(std::move(name));
  gauge->Set(value);
  gauges_[std::move(key)] = std::move(gauge);
}

void UsageMetrics::Publish(const View& view, const Reports& reports) {
  previous_ = std::exchange(gauges_, {});
  PublishTotals(reports);
  PublishConditions(view, reports);
  PublishNamed(view, reports);
  previous_.clear();
}

void UsageMetrics::PublishTotals(const Reports& reports) {
  double missing = 0;
  for (const auto& [id, count] : missing_) missing += static_cast<double>(count);
  Set({"swarm_services_lacking_tasks", "Services with fewer running tasks than they should have"},
      static_cast<double>(missing_.size()));
  Set({"swarm_tasks_missing", "Tasks that services should have running, but do not"}, missing);
  std::map<task_counts::State, double> states;
  for (const auto& [id, verdict] : verdicts_) ++states[StateOf(id)];
  Set({"swarm_services_failing", "Services and jobs in the state failing"},
      states[task_counts::State::kFailing]);
  Set({"swarm_services_paused", "Services in the state paused"},
      states[task_counts::State::kPaused]);
  Set({"swarm_services_degraded", "Services in the state degraded"},
      states[task_counts::State::kDegraded]);

  Figures tasks;
  Figures machines;
  for (const auto& [id, node] : reports.nodes()) {
    tasks.Add(node.sum.figures());
    machines.Add(node.machine);
  }
  Set({"swarm_usage_measured_tasks", "Tasks whose usage the leader knows"},
      static_cast<double>(reports.task_count()));
  Set({"swarm_usage_tasks_cpus", "CPUs used by all measured tasks"}, tasks.cpus.value_or(0));
  Set({"swarm_usage_tasks_memory_bytes", "Memory that all measured tasks use"},
      static_cast<double>(tasks.memory_bytes.value_or(0)));
  Set({"swarm_usage_machines_cpus", "CPUs in use on all reporting machines"},
      machines.cpus.value_or(0));
  Set({"swarm_usage_machines_memory_bytes", "Memory in use on all reporting machines"},
      static_cast<double>(machines.memory_bytes.value_or(0)));
}

void UsageMetrics::PublishConditions(const View& view, const Reports& reports) {
  std::map<std::string, double> counts;
  for (const auto& node : FirstObjects<pb::Node>(view, view.Count(Table::kNode))) {
    for (const auto& [name, message] : reports.ConditionsOf(*node)) ++counts[name];
  }
  for (const std::string_view known : conditions::kNames) {
    const std::string name(known);
    Set({"swarm_nodes_with_condition", "Nodes that have the node fault", {{"condition", name}}},
        counts[name]);
  }
}

void UsageMetrics::PublishNamed(const View& view, const Reports& reports) {
  for (const auto& service : FirstObjects<pb::Service>(view, max_named_)) {
    const decltype(MetricName::labels) labels = {{"service", service->spec().annotations().name()}};
    const TaskTotal total = reports.TotalOfService(service->id());
    const auto missing = missing_.find(service->id());
    Set({"swarm_service_running_tasks", "Running tasks of the service", labels}, total.running);
    Set({"swarm_service_missing_tasks", "Missing tasks of the service", labels},
        missing == missing_.end() ? 0 : static_cast<double>(missing->second));
    Set({"swarm_service_failing", "1 if the service or job is in the state failing", labels},
        StateOf(service->id()) == task_counts::State::kFailing ? 1 : 0);
    if (total.figures.cpus) {
      Set({"swarm_service_cpus", "CPUs used by the service", labels}, *total.figures.cpus);
    }
    if (total.figures.memory_bytes) {
      Set({"swarm_service_memory_bytes", "Memory that the service uses", labels},
          static_cast<double>(*total.figures.memory_bytes));
    }
  }
  for (const auto& node : FirstObjects<pb::Node>(view, max_named_)) {
    const NodeReport* report = reports.OfNode(node->id());
    if (report == nullptr) continue;
    const decltype(MetricName::labels) labels = {{"node_id", node->id()},
                                                 {"node", node->description().hostname()}};
    if (report->disk) {
      Set({"swarm_node_disk_free_bytes", "Free space of the node's fullest disk", labels},
          static_cast<double>(report->disk->free_bytes()));
    }
    if (report->machine.cpus) {
      Set({"swarm_node_cpus", "CPUs in use on the node's machine", labels}, *report->machine.cpus);
    }
    if (report->machine.memory_bytes) {
      Set({"swarm_node_memory_bytes", "Used memory of the node's machine", labels},
          static_cast<double>(*report->machine.memory_bytes));
    }
  }
}

}  // namespace swarm::usage
