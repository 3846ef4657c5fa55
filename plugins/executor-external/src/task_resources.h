// What the node provides to the tasks of a program: network namespaces, images and volumes.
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

// Its state is on disk and in mounts, so each step can be repeated after a restart or a reboot.
// Threading: [any]. Work on files runs in order on a loop of its own, and so do the callbacks. A
// large copy therefore delays no call to the program.
class TaskResources {
 public:
  // `networks` and `images` are null if the node has none.
  TaskResources(Runtime& runtime, Logger log, const std::string& folder, TaskNetworks* networks,
                images::Images* images);
  ~TaskResources() { Stop(); }
  // [blocking] No callback runs afterwards.
  void Stop();

  Result<TaskPlan> Plan(const pb::Task& task) const { return PlanOf(task, paths_, networks_); }

  // `task` has the defaults of the image, which has these layers.
  void ProvideRoot(pb::Task task, std::vector<std::string> layers, Function<void(Status)> done);
  // [blocking] The container of the task that ProvideRoot has got, also before a restart.
  std::optional<pb::ContainerSpec> SpecWithImage(const std::string& id) const;
  void ProvideVolumes(pb::Task task, TaskPlan plan, Function<void(Status)> done);
  // `hostname` is the one that the task will see. `done` gets the ports that are published.
  void ProvideNetwork(pb::Task task, std::string hostname,
                      Function<void(Result<pb::PortStatus>)> done);
  // Tells the node's networks of a task that was started before, and runs as process `pid`.
  void Reconnect(pb::Task task, int pid, Function<void(Result<pb::PortStatus>)> done);

  // For a task that has ended: frees its namespace, its root and its image.
  void Release(const std::string& id, Function<void()> done);
  // Also deletes its folder, with the volumes that go with it.
  void Remove(const std::string& id, Function<void(Status)> done);
  // [blocking] The tasks that have a folder.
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
