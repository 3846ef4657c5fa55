#include "migration.h"

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "conditions/cluster_notes.h"
#include "conditions/node_report.h"
#include "constraint/constraint.h"
#include "constraint/needs.h"
#include "founding.h"
#include "model/service.h"
#include "registry/reference.h"
#include "service/release_records.h"
#include "swarm/store_errors.h"
#include "volumes/lenient_writers.h"

namespace swarm::ca {
namespace {

namespace api = ::swarmd::v1;

// Changes one object. It reads the object anew, because clients may write meanwhile.
struct MigrationStep {
  std::string object;
  TransactionFn write;
};
using MigrationSteps = std::vector<MigrationStep>;

// Whether a node's default executor could run this as a process.
bool IsUnlabelledCommand(const pb::TaskSpec& spec, const pb::Annotations& service) {
  return (!spec.container().command().empty() || !spec.container().args().empty()) &&
         constraint::ExecutorNeed(spec, &service).name().empty();
}

// Returns the node's default executor if that ignores images, and otherwise "".
std::string ProcessExecutorOf(const pb::Node& node) {
  if (!constraint::IgnoresImages(node)) return "";
  const std::string_view executor = conditions::DefaultExecutorOf(node.description());
  return std::string(executor.empty() ? "process" : executor);
}

// Finds out which services ran as processes without saying so. The answer depends on the nodes of
// the tasks, and is the same after any part of the migration.
class Processes {
 public:
  explicit Processes(ViewPtr view) : view_(std::move(view)) {
    (void)view_->ForEach<pb::Node>(By::All(), [this](const std::shared_ptr<const pb::Node>& node) {
      if (node->description().has_engine()) nodes_[node->id()] = {node, ProcessExecutorOf(*node)};
    });
  }

  bool any() const {
    return std::ranges::any_of(nodes_,
                               [](const auto& one) { return !one.second.executor.empty(); });
  }

  // Returns the results of ProcessExecutorOf for the nodes on which the service runs, or else ran,
  // or else may run.
  std::set<std::string> ExecutorsOf(const pb::ServiceSpec& spec) {
    const std::string& name = spec.annotations().name();
    const auto [known, fresh] = used_.try_emplace(name);
    if (fresh) known->second = UsedBy(name);
    if (!known->second.empty()) return known->second;
    const auto constraints = constraint::Parse(spec.task().placement().constraints());
    std::set<std::string> all;
    std::set<std::string> allowed;
    for (const auto& [id, place] : nodes_) {
      all.insert(place.executor);
      if (!constraints.ok() || constraint::Match(*constraints, *place.node))
        allowed.insert(place.executor);
    }
    return allowed.empty() ? all : allowed;
  }

  // Returns whether it has changed `spec`. A service that also ran in its image gets no label,
  // because the label would give its containers the whole machine.
  bool Label(pb::ServiceSpec* spec) {
    if (!IsUnlabelledCommand(spec->task(), spec->annotations())) return false;
    const std::string executor = OnlyExecutorOf(*spec);
    if (executor.empty()) return false;
    option::Labels* labels = spec->mutable_annotations()->mutable_labels();
    option::kExecutor.Set(labels, executor);
    if (!model::StackOf(*spec).empty()) option::kExecutorMigrated.Set(labels, "true");
    return true;
  }

  // Returns the executor that the task must name, or "".
  std::string ExecutorOf(const Task& task, const pb::ServiceSpec& service) {
    if (!IsUnlabelledCommand(*task.spec, *task.service_annotations)) return "";
    const auto place = nodes_.find(task.node_id);
    return place != nodes_.end() ? place->second.executor : OnlyExecutorOf(service);
  }

 private:
  struct Place {
    std::shared_ptr<const pb::Node> node;
    std::string executor;  // see ProcessExecutorOf
  };

  std::string OnlyExecutorOf(const pb::ServiceSpec& spec) {
    const std::set<std::string> executors = ExecutorsOf(spec);
    return executors.size() == 1 ? *executors.begin() : "";
  }

  std::set<std::string> UsedBy(const std::string& service_name) const {
    const auto found = view_->Find<pb::Service>(By::Name(service_name));
    if (!found.ok() || found->empty()) return {};
    std::set<std::string> now;
    std::set<std::string> earlier;
    (void)view_->FindTasks(By::Service(found->front()->id()), [&](const TaskPtr& task) {
      const auto place = nodes_.find(task->node_id);
      // The task of a global service has a node even if that node cannot run it.
      if (place == nodes_.end() || task->status.state < pb::ASSIGNED) return true;
      const constraint::ExecutorNeed need(*task->spec, task->service_annotations.get());
      if (!need.name().empty() && need.name() != place->second.executor) return true;
      const bool is_live = task->desired_state <= pb::RUNNING && !IsTerminal(task->status.state);
      (is_live ? now : earlier).insert(place->second.executor);
      return true;
    });
    return now.empty() ? earlier : now;
  }

  const ViewPtr view_;
  std::map<std::string, Place> nodes_;                 // by ID
  std::map<std::string, std::set<std::string>> used_;  // by the service's name
};
using ProcessesPtr = std::shared_ptr<Processes>;

// Each of these returns whether it has changed the object.
bool LabelProcesses(Processes& processes, pb::Service* service) {
  const bool previous =
      service->has_previous_spec() && processes.Label(service->mutable_previous_spec());
  return processes.Label(service->mutable_spec()) || previous;
}

bool LabelProcesses(Processes& processes, api::Release* release) {
  bool changed = false;
  for (auto& [name, service] : *release->mutable_services())
    changed |= processes.Label(service.mutable_spec());
  return changed;
}

bool LabelProcesses(Processes& processes, api::ServiceVersions* versions) {
  bool changed = false;
  for (pb::ServiceSpec& spec : *versions->mutable_specs()) changed |= processes.Label(&spec);
  return changed;
}

bool LabelProcesses(Processes& processes, api::StoredRollout* rollout) {
  if (!rollout->request().has_plan()) return false;
  bool changed = false;
  for (auto& step : *rollout->mutable_request()->mutable_plan()->mutable_steps())
    changed |= processes.Label(step.mutable_spec());
  return changed;
}

// Otherwise the upgrade would roll out whatever the tag has become since the service was deployed.
// The plugin image-updates replaces the label's value with the digest that it skips.
bool SkipPresentDigest(pb::Service* service) {
  const model::Service stored = model::Of(*service);
  const std::string tag(registry::WithoutDigest(stored.container().image()));
  if (!stored.Value(option::kImageUpdates) || stored.Value(option::kImageUpdatesTried) == tag)
    return false;
  option::kImageUpdatesTried.Set(service->mutable_spec()->mutable_annotations()->mutable_labels(),
                                 tag);
  return true;
}

template <class Change>
void AddServiceStep(pb::Service service, const Change& change, MigrationSteps* steps) {
  if (!change(&service)) return;
  steps->push_back({"service " + service.spec().annotations().name(),
                    [id = service.id(), change](Transaction& tx) {
                      const auto stored = tx.Get<pb::Service>(id);
                      if (!stored) return Status::Ok();
                      auto changed = std::make_shared<pb::Service>(*stored);
                      return change(changed.get()) ? tx.Update(std::move(changed)) : Status::Ok();
                    }});
}

template <class Record>
void AddRecordSteps(const Reader& store, const kit::Records<Record>& records,
                    const ProcessesPtr& processes, MigrationSteps* steps) {
  for (const std::string& key : records.Keys(store)) {
    auto record = records.Get(store, key);
    if (!record || !LabelProcesses(*processes, &*record)) continue;
    steps->push_back({"record " + key, [records, key, processes](Transaction& tx) {
                        auto stored = records.Get(tx, key);
                        if (!stored || !LabelProcesses(*processes, &*stored)) return Status::Ok();
                        return records.Put(tx, key, *stored);
                      }});
  }
}

// A task has its own copy of the service's labels, and a restart may pass that copy on.
void AddTaskSteps(const Reader& store, const pb::Service& service, Processes& processes,
                  MigrationSteps* steps) {
  auto tasks = store.FindTasks(By::Service(service.id()));
  if (!tasks.ok()) return;
  // The orchestrator orders the tasks of a slot by their last write.
  std::ranges::stable_sort(*tasks, {}, &Task::version);
  // Tasks that shared their labels continue to share them.
  std::map<std::pair<const pb::Annotations*, std::string>, std::shared_ptr<pb::Annotations>> made;
  for (const TaskPtr& task : *tasks) {
    const std::string executor = processes.ExecutorOf(*task, service.spec());
    if (executor.empty()) continue;
    auto& labelled = made[{task->service_annotations.get(), executor}];
    if (!labelled) {
      labelled = std::make_shared<pb::Annotations>(*task->service_annotations);
      option::kExecutor.Set(labelled->mutable_labels(), executor);
    }
    steps->push_back({"task " + task->id, [id = task->id, labelled](Transaction& tx) {
                        const TaskPtr stored = tx.GetTask(id);
                        if (!stored) return Status::Ok();
                        auto changed = std::make_shared<Task>(*stored);
                        changed->service_annotations = labelled;
                        return tx.UpdateTask(std::move(changed));
                      }});
  }
}

using Services = std::vector<std::shared_ptr<const pb::Service>>;

void KeepProcesses(const ViewPtr& view, const Services& all, const Logger& logger,
                   MigrationSteps* steps) {
  const auto processes = std::make_shared<Processes>(view);
  if (!processes->any()) return;
  for (const auto& service : all) {
    const pb::ServiceSpec& spec = service->spec();
    if (IsUnlabelledCommand(spec.task(), spec.annotations()) &&
        processes->ExecutorsOf(spec).size() > 1) {
      logger.Warn(
          "a service could run as a process or in its image, depending on the node. Its new tasks "
          "run in its image; to run processes, give it the label swarm.executor=process",
          {{"service", spec.annotations().name()}});
    }
    AddTaskSteps(*view, *service, *processes, steps);
    AddServiceStep(
        *service, [processes](pb::Service* one) { return LabelProcesses(*processes, one); }, steps);
  }
  AddRecordSteps(*view, services::kReleases, processes, steps);
  AddRecordSteps(*view, services::kVersions, processes, steps);
  AddRecordSteps(*view, services::kRollouts, processes, steps);
}

Status Mark(Transaction& tx) {
  const auto stored = FindCluster(tx);
  if (!stored) return Status::Ok();
  auto cluster = std::make_shared<pb::Cluster>(*stored);
  conditions::MarkMigrated(cluster.get());
  return tx.Update(std::move(cluster));
}

MigrationSteps PlanMigration(const ViewPtr& view, const Logger& logger) {
  MigrationSteps steps;
  const Services all = view->Find<pb::Service>(By::All()).value();
  // A marked cluster needs this too, because release 0.5.0 has the mark but not these records.
  for (const auto& service : all) {
    if (!model::Of(*service).HasMounts()) continue;
    steps.push_back(
        {"service " + service->spec().annotations().name(),
         [id = service->id()](Transaction& tx) { return volumes::RecordLenientWriter(tx, id); }});
  }
  const auto cluster = FindCluster(*view);
  if (!cluster || conditions::IsMigrated(*cluster)) return steps;
  if (conditions::RanUnlabelledProcesses(*cluster)) KeepProcesses(view, all, logger, &steps);
  if (conditions::IgnoredImageUpdates(*cluster)) {
    for (const auto& service : all) AddServiceStep(*service, &SkipPresentDigest, &steps);
  }
  steps.push_back({"cluster", &Mark});
  logger.Info("migrating the objects that an earlier release or a Docker Engine has stored",
              {{"writes", std::to_string(steps.size())}});
  return steps;
}

}  // namespace

void Migrate(const ViewPtr& view, Writer& writer, const Logger& logger,
             Function<void(Status)> done) {
  MigrationSteps steps = PlanMigration(view, logger);
  if (steps.empty()) return done({});
  writer.Batch(
      [steps = std::move(steps), next = std::size_t{0},
       logger](Transaction& tx) mutable -> Result<bool> {
        MigrationStep& step = steps[next];
        if (const Status written = step.write(tx); !written.ok()) {
          logger.Warn("a stored object cannot be migrated, and stays as it is",
                      {{"object", step.object}, {"error", written.message()}});
        }
        return ++next < steps.size();
      },
      [logger, done = std::move(done)](const Result<Index>& outcome) mutable {
        const Status& status = outcome.status();
        if (!store_errors::Is(status, store_errors::kTooLarge)) return done(status);
        // The store has skipped an object that is too large, and has logged which.
        logger.Warn("some stored objects cannot be migrated, and stay as they are",
                    {{"error", status.message()}});
        done({});
      });
}

}  // namespace swarm::ca
