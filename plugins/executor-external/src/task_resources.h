// The resources that the node provides to the tasks of an external executor: network namespaces,
// images and volumes.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "images/images.h"
#include "supervisor/volume_folders.h"
#include "swarm/task_networks.h"
#include "task_message.h"

namespace swarm::executor_external {

// All state is on disk and in mounts, so each step can be repeated after a restart or a reboot.
// Threading: [any]. File operations and callbacks run in order on a separate loop, so a large copy
// does not delay calls to the program.
class TaskResources {
 public:
  // `networks` and `images` are null if the node has none.
  TaskResources(Runtime& runtime, Logger log, const std::string& folder, TaskNetworks* networks,
                images::Images* images);
  ~TaskResources() { Stop(); }
  // [blocking] No callback runs afterwards.
  void Stop();

  Result<TaskPlan> Plan(const pb::Task& task) const { return PlanOf(task, paths_, networks_); }

  // Mounts the task's root from the image's `layers`. `task` already has the image's defaults.
  void ProvideRoot(pb::Task task, std::vector<std::string> layers, Function<void(Status)> done);
  // [blocking] Returns the container spec that was passed to ProvideRoot, even if swarmd has
  // restarted since.
  std::optional<pb::ContainerSpec> SpecWithImage(const std::string& id) const;
  void ProvideVolumes(pb::Task task, TaskPlan plan, Function<void(Status)> done);
  // See conditions::SlotVolumes::kAdopt.
  void AdoptVolumes(pb::Task task);
  // `hostname` is the hostname that the task will see. `done` gets the published ports.
  void ProvideNetwork(pb::Task task, std::string hostname,
                      Function<void(Result<pb::PortStatus>)> done);
  // Reconnects a task that is already running, as process `pid`, to the node's networks.
  void Reconnect(pb::Task task, int pid, Function<void(Result<pb::PortStatus>)> done);

  // Frees the namespace, the root and the image of a task that has exited.
  void Release(const std::string& id, Function<void()> done);
  // Like Release, but also deletes the task's folder with the volumes that belong only to the task.
  void Remove(const std::string& id, Function<void(Status)> done);
  // [blocking] Returns the IDs of the tasks that have a folder.
  std::vector<std::string> List() const;

  const TaskPaths& paths() const { return paths_; }
  TaskNetworks* networks() const { return networks_; }
  images::Images* images() const { return images_; }
  task_io::Pump& pump() { return pump_; }
  volumes::DiskVolumes& volumes() { return volumes_; }

 private:
  Status CreateFolder(const std::string& id);
  Status MountRoot(const pb::Task& task, const std::vector<std::string>& layers);
  Status CreateVolume(const std::string& id, const PlannedVolume& planned,
                      const std::string& target);
  void Connect(const pb::Task& task, Function<void(Result<ConnectedTask>)> done);
  Status CreateNamespace(const std::string& id);
  Status FindNamespace(const std::string& id, int pid);
  Status ReleaseNow(const std::string& id);

  FileSystem& files_;
  const Logger log_;
  const TaskPaths paths_;
  TaskNetworks* const networks_;
  images::Images* const images_;
  supervisor::NodeRules rules_;
  task_io::Pump pump_;
  const std::shared_ptr<Loop> loop_;
  supervisor::VolumeFolders volumes_;
};

}  // namespace swarm::executor_external
