// A simulated cluster with the real orchestrator, allocator and scheduler, and the component under
// test.
#pragma once

#include "fakes/world.h"

extern "C" const swarm::PluginDescriptor swarm_plugin_allocator;
extern "C" const swarm::PluginDescriptor swarm_plugin_orchestrator;
extern "C" const swarm::PluginDescriptor swarm_plugin_scheduler;

namespace swarm::test {

class WholeWorld : public fakes::World {
 public:
  using Texts = fakes::SettingReader::Texts;

  // `plugin` is the component that is tested.
  WholeWorld(std::uint64_t seed, const PluginDescriptor& plugin, Texts settings = {})
      : World(seed), plugin_(plugin), settings_(std::move(settings)) {
    DoNotSettle();
    AddCluster();
    RunAssignedTasks([this](const Task& task) { return fails && fails(task); });
  }

  void Lead() {
    Start(swarm_plugin_orchestrator);
    Start(swarm_plugin_allocator);
    Start(swarm_plugin_scheduler);
    Start(plugin_, settings_);
  }
  void ChangeLeader() {
    Stop();
    // As in a real cluster, no write of the old leader may commit after the new leader has started.
    sim().Settle();
    Lead();
  }

  // Selects the tasks that fail instead of running.
  std::function<bool(const Task& task)> fails;

 private:
  const PluginDescriptor& plugin_;
  const Texts settings_;
};

}  // namespace swarm::test
