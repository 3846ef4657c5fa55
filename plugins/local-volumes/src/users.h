// Determines which services and tasks use which volumes. A "copy" is the volume or folder of one
// name on one node (copies.h).
// Threading: [any]; pure functions.
#pragma once

#include <map>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "copies.h"
#include "model/service.h"

namespace swarm::local_volumes {

// A service with more volumes and writable folders is refused.
inline constexpr int kMaxMounts = 256;

// A named volume or a folder, as one task mounts it. Borrows the task's specification.
struct VolumeMount : model::Mount {
  bool is_folder() const { return Is(Kind::kFolder); }  // only its node knows if it is a file
  // Whether a node that lacks the source path rejects the task.
  bool must_exist() const { return is_folder() && !spec().bind_options().createmountpoint(); }
  // Whether it is a volume that the Compose file does not declare.
  bool external() const { return !is_folder() && declaring_stack() == nullptr; }
  std::string subpath() const {
    return model::CleanPath(spec().volume_options().subpath()).substr(1);
  }

  std::string name;            // the source, with its template expanded
  bool binds_to_node = false;  // the slot must run on the one node that has this data
  // Set for a read-only folder, or a path that may be a single file. If the path once had content,
  // the task must not start with an empty folder there.
  bool needs_content = false;
};

// Returns the option that says where a volume's files are stored, or "" if there is none.
std::string DeviceOf(const model::DriverOptions& options);
// Returns the task's named volumes and folders. Without `node`, names that depend on the node are
// left out.
std::vector<VolumeMount> EveryMountOf(const Task& task, const pb::Node* node);
// Like EveryMountOf, with each name only once.
std::vector<VolumeMount> MountsOf(const Task& task, const pb::Node* node);
// Returns the mounts of the service's first slot.
std::vector<VolumeMount> MountsOf(const ServicePtr& service);
bool HasVolumeMounts(const pb::TaskSpec& spec);
// Returns whether the copy's data is stored off its node, as on a network share.
bool IsShare(const Copy& copy);
// Returns whether the task would have its data in the copy if it ran on the copy's node.
bool WouldUse(const Reader& store, const Task& task, const Copy& copy);
// Like the function above, given the task's mounts on that node.
bool WouldUse(const Task& task, const std::vector<VolumeMount>& mounts, const Copy& copy);
// Returns a task like those that the service would have in this slot.
Task ExampleTask(const ServicePtr& service, std::uint64_t slot);

// Validates the plugin's labels.
Status CheckLabels(const pb::ServiceSpec& spec);
Status CheckMountCount(const pb::ServiceSpec& spec);
inline const std::string& ServiceName(const pb::Service& service) {
  return service.spec().annotations().name();
}
// Wraps a specification in a service object that is not stored.
ServicePtr ServiceWith(const pb::ServiceSpec& spec, const std::string& id);
// Returns the stack's services whose names begin with the stack's name, except the jobs of
// `swarmctl run`.
std::vector<ServicePtr> ServicesOfStack(const Reader& store, const std::string& stack);
inline bool HasTasks(const pb::ServiceSpec& spec) {
  return !spec.has_replicated() || spec.replicated().replicas() > 0;
}
// Returns whether the node meets the placement constraints in `spec`.
bool Allows(const pb::TaskSpec& spec, const pb::Node& node);
ServicePtr FindService(const Reader& store, const std::string& name);

// Returns whether the task is meant to run, now or later, rather than to be shut down or removed.
inline bool IsWanted(const Task& task) { return task.desired_state <= pb::COMPLETE; }
// Returns whether the task is assigned to a node and has not ended.
inline bool IsOnNode(const Task& task) {
  return task.status.state >= pb::ASSIGNED && !IsTerminal(task.status.state);
}
std::vector<TaskPtr> TasksOf(const Reader& store, const By& by);
// Returns the slot's last task that was assigned to a node, or null.
TaskPtr LastTaskOfSlot(const Reader& store, const std::string& service_id, std::uint64_t slot);
// Returns a name such as "shop_db.1".
std::string SlotName(const Task& task);

// Indexes a node's tasks by the volumes that they use.
class NodeUsers {
 public:
  NodeUsers(const Reader& store, const std::string& node_id);
  std::vector<TaskPtr> Of(const NodeVolume& volume) const;
  // Like Of, but includes the tasks that mount a path within a folder.
  std::vector<TaskPtr> Within(const NodeVolume& volume) const;
  // Returns the folders in which the tasks have data.
  const std::set<std::string>& folders() const { return folders_; }
  // Returns the paths whose content the tasks need. The value is true if a node would create a
  // missing path.
  const std::map<std::string, bool>& read_paths() const { return read_paths_; }

 private:
  std::set<std::string> folders_;
  std::map<std::string, bool> read_paths_;
  std::map<std::string, std::vector<TaskPtr>> by_name_;
  std::map<std::pair<std::string, std::uint64_t>, std::vector<TaskPtr>> by_slot_;
};

// Returns the unassigned tasks whose slots have their data in the copy.
std::vector<TaskPtr> WaitingUsers(const Reader& store, const Copy& copy);

// The services that mount each volume, or may do so by a template.
class ServiceUsers {
 public:
  explicit ServiceUsers(const Reader& store);
  // Indexes the versions to which a rollback can return, instead of the current services.
  static ServiceUsers OfKeptVersions(const Reader& store);
  // Returns the services that use the copy, by name.
  std::map<std::string, ServicePtr> Of(const Copy& copy) const;
  // Returns the names of the stopped services that will need the copy's data when they start.
  std::vector<std::string> StoppedOf(const Copy& copy) const;

 private:
  ServiceUsers(const Reader& store, const std::vector<ServicePtr>& services);

  const Reader& store_;
  std::multimap<std::string, ServicePtr> by_name_;
  std::map<std::string, std::map<std::string, ServicePtr>> by_volume_;
  // The text before and after the placeholders of each templated name.
  std::vector<std::tuple<std::string, std::string, ServicePtr>> templates_;
};

// Shuts down the copy's tasks whose state is at most `latest`. Each gets a successor, whatever its
// restart policy says.
Status StopUsers(Transaction& tx, const Copy& copy, WallTime now,
                 pb::TaskState latest = pb::RUNNING);
// Like StopUsers, for the given tasks.
Status StopTasks(Transaction& tx, std::vector<TaskPtr> users, WallTime now,
                 pb::TaskState latest = pb::RUNNING);

}  // namespace swarm::local_volumes
