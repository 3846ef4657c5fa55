// What the specification of a service means. The leader, the nodes and the clients all ask here, so
// they agree:
//
//   const model::Service service = model::Of(spec);
//   if (service.WritesData() && service.Value(option::kBackupMaxPause) > limit) ...
//
// The classes borrow the specification, and parse only the part that a question needs, because the
// leader asks some questions of a million tasks. Threading: [any].
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "model/lifecycle.h"
#include "model/mount.h"
#include "model/options.h"
#include "model/paths.h"
#include "model/stack.h"
#include "swarm/task.h"

namespace swarm::model {

struct ProjectPath {
  std::string node_id;
  std::string path;  // clean
};

// An option that a task must not run without. See option::Declaration::executors.
struct Feature {
  const option::Declaration* option = nullptr;
  std::string label;  // differs from the option's key if that is a prefix

  // Returns the key of the Compose file from which deployments derive it, or "".
  std::string ComposeKey() const;
  friend bool operator==(const Feature&, const Feature&) = default;
};

// What a service has in common with its tasks. A task keeps the definition and the labels that its
// service had when the task was created.
class Workload {
 public:
  Workload(const pb::Annotations& service, const pb::TaskSpec& task, bool is_job)
      : annotations_(&service), task_(&task), is_job_(is_job) {}

  const pb::Annotations& annotations() const { return *annotations_; }
  const pb::TaskSpec& task() const { return *task_; }
  const pb::ContainerSpec& container() const { return task_->container(); }
  const std::string& name() const { return annotations_->name(); }

  // The stack that owns it, or "".
  const std::string& stack() const { return StackOf(*annotations_); }
  // Like stack(), but "" for a one-off job: deployments, releases and rollbacks ignore those.
  const std::string& deployed_stack() const;

  bool IsJob() const { return is_job_; }
  bool IsOneOff() const { return is_job_ && Has(option::kRunOf); }
  // Whether its task starts only once a client is attached, and ends when that client leaves.
  bool NeedsClient() const { return IsOneOff() && !Value(option::kRunDetached); }
  bool IsScheduledJob() const { return is_job_ && Has(option::kSchedule); }
  // Whether it is a job without a schedule.
  bool RunsOnce() const { return is_job_ && !Has(option::kSchedule); }
  // Whether only the job's schedule or a restart starts a run, and a deployment does not.
  bool RunsOnlyOnSchedule() const { return IsScheduledJob() && !Value(option::kScheduleOnDeploy); }

  Restart restart() const;
  // Whether a task that has become unhealthy keeps running, because no other would follow it.
  bool KeepsUnhealthyTask(bool is_last_attempt) const;
  Duration grace() const { return GraceOf(container()); }

  std::vector<Mount> Mounts() const { return MountsOf(container()); }
  std::optional<Mount> MountAt(std::string_view target) const;
  bool HasMounts() const;
  bool HasMount(Mount::Kind kind) const;
  // Whether a mount writes data. The VOLUMEs of an image are known only to service_data::Catalog.
  bool WritesData() const;
  // Also true if one of them writes only a part of the other's volume or folder.
  bool WritesSameDataAs(const Workload& other) const;
  bool IsDisposable() const { return Get(option::kVolumes) == option::DataPolicy::kDisposable; }
  bool IsExclusive() const { return Get(option::kVolumes) == option::DataPolicy::kExclusive; }
  bool SharesData() const { return Get(option::kVolumes) == option::DataPolicy::kShared; }
  // Whether its mounts allow two tasks of a slot at once. A writable path of the system does not,
  // because it may be a shared disk. A cluster volume may be attached to one node only.
  bool DataAllowsTwoTasks() const;
  // How long a snapshot of its data may pause its tasks. Never 0, which asks a node for no pause.
  std::chrono::milliseconds max_pause() const;
  // Whether the mount is a path of its Compose project on that node. "" stands for any node.
  bool IsPathOfProject(const Mount& mount, std::string_view node_id = {}) const;
  // Returns where its labels say that the paths of its project are. It may not mount them.
  std::vector<ProjectPath> ProjectPaths() const;

  // Whether the tasks get no interface but loopback, or only those of another service.
  bool HasNoNetwork() const { return Has(option::kNetworkMode) || Has(option::kJoinNetwork); }

  // Returns the option's value as it was written, valid or not, or null.
  const std::string* TextOf(const option::Declaration& wanted) const;
  bool Has(const option::Declaration& wanted) const { return TextOf(wanted) != nullptr; }
  // Returns nothing if the option is absent or invalid.
  template <class T>
  std::optional<T> Get(const option::Option<T>& wanted) const {
    const std::string* text = TextOf(wanted);
    return text != nullptr ? wanted.Parse(*text) : std::nullopt;
  }
  // Like Get, but returns the default instead of nothing.
  template <class T>
  T Value(const option::Option<T>& wanted) const {
    const std::optional<T> given = Get(wanted);
    return given ? *given : wanted.Default();
  }
  // For a prefix: returns the values by the rest of their keys.
  std::map<std::string, std::string> MembersOf(const option::Declaration& prefix) const;
  // Returns them in the order of their labels. An empty value or "false" asks for nothing.
  std::vector<Feature> Features() const;

 private:
  const pb::Annotations* annotations_;
  const pb::TaskSpec* task_;
  bool is_job_;
};

class Service : public Workload {
 public:
  // `task` is the service's definition of tasks, or the earlier definition of one of its tasks.
  Service(const pb::ServiceSpec& spec, const pb::TaskSpec& task)
      : Workload(spec.annotations(), task, spec.has_replicated_job() || spec.has_global_job()),
        spec_(&spec) {}

  const pb::ServiceSpec& spec() const { return *spec_; }

  // A stopped service keeps its definition, its data and its ended tasks, and runs nothing.
  bool IsStopped() const { return Value(option::kStopped); }
  // Whether it has a task for each node instead of a number of replicas.
  bool IsGlobal() const { return spec_->has_global() || spec_->has_global_job(); }
  // Whether it has a copy of its volumes on each of its nodes.
  bool IsPerNode() const;
  // Whether it publishes a port in host mode, which only one task on a node can have.
  bool HasHostPort() const;

  // Whether a slot's new task starts before its old task stops if the slot moves: the user has
  // chosen no update order, and the data allows it.
  bool MayOverlap() const { return !spec_->has_update() && DataAllowsTwoTasks(); }
  // Whether a drain starts the replacement of the last serving replica first. A service with one
  // replica may rely on never running twice.
  bool KeepsLastReplica() const { return spec_->replicated().replicas() > 1 && MayOverlap(); }
  // Whether it has a published port or a domain.
  bool HasVisitors() const;
  // Whether a task holds something that its successor needs: data, a port or a device of its node,
  // a fixed address, or a shared namespace.
  bool HoldsSomethingAlone() const;
  // Whether the single task of a project's service starts on its new node first if it is moved.
  bool MovesWithoutGap() const;

  // Whether the options that nodes act on are equal. If not, the tasks must be replaced.
  bool HasSameOptionsForNodes(const Service& other) const;

 private:
  const pb::ServiceSpec* spec_;
};

inline Service Of(const pb::ServiceSpec& spec) { return {spec, spec.task()}; }
inline Service Of(const pb::Service& service) { return Of(service.spec()); }
inline Workload Of(const pb::Task& task) {
  return {task.service_annotations(), task.spec(), task.has_job_iteration()};
}
// A task that is not stored may lack its definition or its labels.
Workload Of(const Task& task);

// Returns the keys of the options that this release offers as features, separated by commas.
const std::string& KnownFeatures();

// Returns the value of option::kProjectPath for files that are at `source` on a node.
std::string ProjectPathValue(std::string_view node_id, std::string_view source);
// The reverse. Returns nothing for a value that names no folder on a node.
std::optional<ProjectPath> ParseProjectPath(std::string_view value);

}  // namespace swarm::model
