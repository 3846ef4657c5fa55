// Manages the life cycle of an optional plugin: a user's plugin that the node can run without.
//
// The scopes hold a stand-in (a proxy instance) for each unit. If the plugin throws or stays
// blocked, all its instances are stopped and later recreated, while the stand-ins and the scopes
// keep running.
// Threading: [node's loop], which waits for each step of the plugin for a limited time.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "containment/plugin_notes.h"
#include "containment/plugin_run.h"
#include "host/context.h"
#include "host/plan.h"
#include "swarm/backoff.h"
#include "swarm/rpc.h"

namespace swarm::containment {

// Returns whether the plugin is a user's, and the host has a stand-in for each of its roles. A role
// that the plugin defines itself needs no stand-in, unless another plugin may use it. [blocking]
bool IsOptional(const host::ConfiguredPlugin& plugin,
                const std::vector<host::ConfiguredPlugin>& all, FileSystem& files);

class OptionalPlugin : public std::enable_shared_from_this<OptionalPlugin> {
 public:
  // All arguments must outlive this object.
  OptionalPlugin(const host::Environment& environment, const host::ConfiguredPlugin& plugin,
                 const std::vector<host::ConfiguredPlugin>& all, Loop& loop);
  ~OptionalPlugin();

  // Returns the unit's stand-in. If the plugin returns an error, the scope fails as it does for any
  // plugin, because the cause is most often a mistake in the settings. An exception does not fail
  // the scope.
  Result<std::unique_ptr<Instance>> Create(const UnitDescriptor& unit, host::Context& context);

 private:
  class Unit;

  void BeginRun();
  void OnTick();
  // Stops and destroys all instances if the current run (see PluginRun) has failed.
  void RetireIfFailed();
  void Restart();
  void EndRun();
  void SetDown(const std::string& why);
  // Keeps the plugin down until swarmd is restarted.
  void KeepDown(const std::string& why, const std::string& advice);
  void UpdateRefusingFilter();
  void Report(const std::string& text);
  void Forget(Unit* unit);
  Function<void()> OnLoop(void (OptionalPlugin::*method)());

  const host::Environment& environment_;
  const host::ConfiguredPlugin& plugin_;
  const std::vector<host::ConfiguredPlugin>& all_;
  const char* const name_;
  Loop& loop_;
  const Logger log_;
  const std::shared_ptr<PluginNotes> notes_;

  std::vector<Unit*> units_;        // in the order of their creation
  std::shared_ptr<PluginRun> run_;  // null while the plugin is down
  Status down_;                     // why the plugin is down
  // An instance of the current run did not stop in time, so none of the run's instances can be
  // destroyed.
  bool is_stuck_ = false;
  std::vector<std::shared_ptr<PluginRun>> stuck_runs_;
  std::unique_ptr<Registration> refusing_filter_;
  std::vector<std::unique_ptr<Registration>> refused_commands_;
  Backoff backoff_;
  // Calls OnTick while the plugin runs, and Restart while it is down.
  std::unique_ptr<Timer> timer_;
  int healthy_seconds_ = 0;
  RaisedFault failure_;
  RaisedFault blockage_;
};

}  // namespace swarm::containment
