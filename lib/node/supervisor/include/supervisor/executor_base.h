// What executors have in common whose tasks run under supervisors on this machine.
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
  std::string hostname;  // empty: the machine's
  std::string helper;    // empty: looked for
  std::map<std::string, std::string> labels;
  std::int64_t cpus = 0;    // 0: the machine's
  std::int64_t memory = 0;  // bytes; 0: the machine's
  Duration orphans_after = std::chrono::minutes(10);
  Duration helper_timeout = std::chrono::seconds(30);
  conditions::Registry* node_conditions = nullptr;
  NodeRules rules;  // what Start finds out is left out
};

// Reads the keys of supervisor/settings.h and `helper`, and the instance's parameters.
Result<ProcessOptions> ReadOptions(InstanceContext& context, const std::string& plugin);

class ExecutorBase : public Provides<Executor>, public volumes::DiskVolumeStore {
 public:
  ~ExecutorBase() override;

  void Start(Function<void(Status)> done) noexcept override;
  void Stop(Function<void()> done) noexcept override;

  void Describe(Function<void(Result<pb::NodeDescription>)> done) noexcept final;
  void Configure(const pb::Node& node) noexcept override;
  Result<std::unique_ptr<Controller>> NewController(
      const pb::Task& task, std::shared_ptr<const Dependencies> dependencies) noexcept final;
  void SetNetworkKeys(const std::vector<pb::EncryptionKey>& keys) noexcept final;

 protected:
  // `name`: "process" for the plugin executor-process. It is also the node's engine version.
  ExecutorBase(const std::string& name, Runtime& runtime, const Logger& logger,
               ProcessOptions options);

  // [any] The task's id can be the name of a folder.
  virtual Result<std::unique_ptr<ProcessController>> Control(
      const pb::Task& task, std::shared_ptr<const Dependencies> dependencies) = 0;
  // [loop] A controller that can only stop and remove the task.
  virtual std::unique_ptr<ProcessController> ControlOrphan(const std::string& task_id) = 0;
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
