// Watches this machine's disks and memory, and publishes the node's conditions in its description,
// usage reports and metrics. The description also lists the faults that the node keeps logging. The
// agent's loop never waits for a disk. Threading: [loop], the agent's.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "conditions/faults.h"
#include "disk_space.h"
#include "node_conditions.h"
#include "swarm/agent.h"
#include "swarm/metrics.h"
#include "task_writer.h"
#include "usage_machine.h"

namespace swarmd::v1 {
class UsageReport;
}  // namespace swarmd::v1

namespace swarm::agent {

class NodeMonitor : public std::enable_shared_from_this<NodeMonitor> {
 public:
  NodeMonitor(InstanceContext& context, const AgentParameters& agent, std::weak_ptr<Loop> loop);
  // [blocking]
  ~NodeMonitor();

  // Calls `changed` whenever the labels for the node's description change, until Stop.
  void Start(std::shared_ptr<const TaskWriter> writer, Function<MemoryByService()> memory,
             Function<void()> changed);
  void Stop();

  void Describe(pb::NodeDescription* description) const;
  void Report(::swarmd::v1::UsageReport* report) const;

 private:
  void OnTick();
  void OnSamples(std::vector<DiskSample> disks);
  void Publish();
  void AddLowMemory(conditions::Messages* found);
  conditions::Faults OwnFaults() const;
  conditions::Messages NetworkFaults() const;
  void SetGauges();

  InstanceContext& context_;
  const std::weak_ptr<Loop> loop_;
  NodeConditions* const plugin_conditions_;  // the conditions that plugins raise; may be null
  TaskNetworks* const networks_;             // may be null
  const DiskThreshold low_;
  const DiskThreshold full_;
  const std::vector<std::string> folders_;
  std::shared_ptr<const TaskWriter> writer_;
  Function<MemoryByService()> memory_;
  std::string largest_service_;  // empty unless memory is low
  Function<void()> changed_;
  std::unique_ptr<Timer> timer_;
  std::unique_ptr<Loop> sampler_;  // null if there are no folders
  bool sampling_ = false;
  std::vector<DiskSample> disks_;        // the fullest first
  conditions::Messages own_conditions_;  // the conditions that this monitor has found
  conditions::Messages published_;
  conditions::Faults own_faults_;
  conditions::Messages network_faults_;
  std::vector<std::shared_ptr<Gauge>> gauges_;
};

}  // namespace swarm::agent
