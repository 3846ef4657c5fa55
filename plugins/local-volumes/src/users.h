// Which services and tasks use which volumes.
// Threading: [any]; pure functions.
#pragma once

#include <map>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "copies.h"

namespace swarm::local_volumes {

// A service with more volumes and writable folders is refused.
inline constexpr int kMaxMounts = 256;

struct VolumeMount {
  std::string name;
  std::string target;
  bool folder = false;  // a bind mount; only its node knows whether the source is a file instead
  bool writable = false;
  bool ties = false;  // the slot has its data in it, on one node only
  bool templated = false;
  bool must_exist = false;  // a node that lacks it rejects the task
  // A read-only folder, or perhaps a single file. If it had content, no empty folder may replace
  // it.
  bool needs_content = false;
  bool external = false;  // a named volume that the Compose file does not declare
  std::string device{};   // DeviceOf its options
  std::string subpath{};  // clean, or empty
};

// The part of a volume's options that says where its files lie. It is empty if they do not.
std::string DeviceOf(const google::protobuf::Map<std::string, std::string>& options);
// The named volumes and folders. Without `node`, names that depend on the node are left out.
std::vector<VolumeMount> EveryMountOf(const Task& task, const pb::Node* node);
// The same with each name only once.
std::vector<VolumeMount> MountsOf(const Task& task, const pb::Node* node);
// Those of the first slot.
std::vector<VolumeMount> MountsOf(const ServicePtr& service);
bool HasVolumeMounts(const pb::TaskSpec& spec);
// Whether its data does not lie on its node, as that of a network share.
bool IsShare(const Copy& copy);
// Whether the task would have its data in the copy if it ran on the copy's node.
bool WouldUse(const Reader& store, const Task& task, const Copy& copy);
// The same, with the task's mounts on that node.
bool WouldUse(const Task& task, const std::vector<VolumeMount>& mounts, const Copy& copy);
// A task such as the service would have in that slot.
Task ExampleTask(const ServicePtr& service, std::uint64_t slot);

// What is wrong with the labels of volumes/labels.h.
Status CheckLabels(const pb::ServiceSpec& spec);
Status CheckMountCount(const pb::ServiceSpec& spec);
// "" if the label is absent.
std::string LabelOf(const pb::Annotations& annotations, std::string_view key);
bool IsDisposable(const pb::Service& service);
bool IsExclusive(const pb::Service& service);
inline const std::string& ServiceName(const pb::Service& service) {
  return service.spec().annotations().name();
}
std::string StackOf(const pb::Service& service);
// A service that is not stored, or not with this specification.
ServicePtr ServiceWith(const pb::ServiceSpec& spec, const std::string& id);
// Those that clients have named after the stack, without the jobs of `swarmctl run`.
std::vector<ServicePtr> ServicesOfStack(const Reader& store, const std::string& stack);
inline bool HasTasks(const pb::ServiceSpec& spec) {
  return !spec.has_replicated() || spec.replicated().replicas() > 0;
}
bool IsGlobal(const pb::Service& service);
bool IsJob(const pb::Service& service);
// Whether the service asks to be spread, so that each of its nodes has a copy.
bool IsPerNode(const pb::Service& service);
// Whether the node meets the constraints.
bool Allows(const pb::TaskSpec& spec, const pb::Node& node);
ServicePtr FindService(const Reader& store, const std::string& name);

inline bool IsWanted(const Task& task) { return task.desired_state <= pb::COMPLETE; }
// Whether a node has the task, and may run it.
inline bool IsOnNode(const Task& task) {
  return task.status.state >= pb::ASSIGNED && !IsTerminal(task.status.state);
}
std::vector<TaskPtr> TasksOf(const Reader& store, const By& by);
// The last one that got a node, or null.
TaskPtr LastTaskOfSlot(const Reader& store, const std::string& service_id, std::uint64_t slot);
// "shop_db.1".
std::string SlotName(const Task& task);

// The tasks that a node has, by the volumes that they use.
class NodeUsers {
 public:
  NodeUsers(const Reader& store, const std::string& node_id);
  std::vector<TaskPtr> Of(const NodeVolume& volume) const;
  // Also the tasks that mount a path within a folder.
  std::vector<TaskPtr> Within(const NodeVolume& volume) const;
  // The folders in which they have data.
  const std::set<std::string>& folders() const { return folders_; }
  // The paths whose content they need. The value is true if a node would create the path.
  const std::map<std::string, bool>& read_paths() const { return read_paths_; }

 private:
  std::set<std::string> folders_;
  std::map<std::string, bool> read_paths_;
  std::map<std::string, std::vector<TaskPtr>> by_name_;
  std::map<std::pair<std::string, std::uint64_t>, std::vector<TaskPtr>> by_slot_;
};

// The tasks without a node whose slots have their data in the copy.
std::vector<TaskPtr> WaitingUsers(const Reader& store, const Copy& copy);

// The services that mount each volume, or may do so by a template.
class ServiceUsers {
 public:
  explicit ServiceUsers(const Reader& store);
  // The versions of services to which a rollback can return, in place of the present ones.
  static ServiceUsers OfKeptVersions(const Reader& store);
  // By name.
  std::map<std::string, ServicePtr> Of(const Copy& copy) const;

 private:
  ServiceUsers(const Reader& store, const std::vector<ServicePtr>& services);

  const Reader& store_;
  std::multimap<std::string, ServicePtr> by_name_;
  std::map<std::string, std::map<std::string, ServicePtr>> by_volume_;
  // The text before and after the placeholders of each templated name.
  std::vector<std::tuple<std::string, std::string, ServicePtr>> templates_;
};

// Shuts down the copy's tasks that have come no further than `latest`. Each gets a successor,
// whatever its restart policy says.
Status StopUsers(Transaction& tx, const Copy& copy, WallTime now,
                 pb::TaskState latest = pb::RUNNING);
// The same for these tasks.
Status StopTasks(Transaction& tx, std::vector<TaskPtr> users, WallTime now,
                 pb::TaskState latest = pb::RUNNING);
// Whether the task is such a successor. It waits for its data in every cluster.
bool WasStopped(const Task& task);

}  // namespace swarm::local_volumes
