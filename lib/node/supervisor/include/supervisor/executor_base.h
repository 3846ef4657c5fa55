// The base class of executors whose tasks run under supervisors on this machine.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "supervisor/process_core.h"
#include "swarm/provides.h"

namespace swarm::supervisor {

struct ProcessOptions {
  std::string hostname;  // if empty, the machine's hostname
  std::string helper;    // if empty, the helper program is searched for
  std::map<std::string, std::string> labels;
  std::int64_t cpus = 0;    // if 0, the machine's CPUs
  std::int64_t memory = 0;  // bytes; if 0, the machine's memory
  Duration orphans_after = std::chrono::minutes(10);
  Duration helper_timeout = std::chrono::seconds(30);
  conditions::Registry* node_conditions = nullptr;
  NodeRules rules;  // without the fields that Start detects
};

// Reads the keys of supervisor/settings.h and `helper`, and the instance's parameters.
Result<ProcessOptions> ReadOptions(InstanceContext& context, const std::string& plugin);

class ExecutorBase : public Provides<Executor>, public volumes::DiskVolumeStore {
 public:
  ~ExecutorBase() override;

  void Start(Function<void(Status)> done) noexcept override;
  void Stop(Function<void()> done) noexcept override;

  void Describe(Function<void(Result<pb::NodeDescription>)> done) noexcept final;
  void Configure(const pb::Node& node) noexcept final;
  Result<std::unique_ptr<Controller>> NewController(
      const pb::Task& task, std::shared_ptr<const Dependencies> dependencies) noexcept final;
  void SetNetworkKeys(const std::vector<pb::EncryptionKey>& keys) noexcept final;

 protected:
  // `name` is, for example, "process" for executor-process. It is also the node's engine version.
  ExecutorBase(const std::string& name, Runtime& runtime, const Logger& logger,
               ProcessOptions options);

  // [any] Creates the task's controller. The task's id is known to be a valid folder name.
  virtual Result<std::unique_ptr<ProcessController>> Control(
      const pb::Task& task, std::shared_ptr<const Dependencies> dependencies) = 0;
  // [loop] Creates a controller that can only stop and remove the task.
  virtual std::unique_ptr<ProcessController> ControlOrphan(const std::string& task_id) = 0;
  // [loop] Returns the mounts of a task that has been started, at their positions in its plan.
  virtual std::vector<pb::Mount> PlannedMounts(const pb::Task& task) = 0;
  // [any]
  virtual void AddToDescription(pb::NodeDescription* /*description*/) const {}

  const std::shared_ptr<ProcessCore>& core() const { return core_; }

 private:
  volumes::DiskVolumes& disk_volumes() final { return core_->volume_folders(); }

  const std::string name_;
  const ProcessOptions options_;
  Logger logger_;
  std::shared_ptr<ProcessCore> core_;
};

}  // namespace swarm::supervisor
