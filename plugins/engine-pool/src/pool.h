// Supervises the engines that this node hosts, and takes over the engines of lost hosts. The
// decisions are made in takeover.h.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "engine_registry.h"
#include "engine_supervisor.h"
#include "options.h"
#include "probe.h"
#include "sources.h"
#include "swarm/guests.h"
#include "swarm/plugin.h"

namespace swarm::engine_pool {

// Threading: [main]. Its private functions run on a loop of its own.
class Pool {
 public:
  enum class Role : unsigned char { kManager, kWorker };
  struct Loops {
    std::shared_ptr<Loop> own;  // the registry's loop
    std::shared_ptr<Loop> blocking;
  };
  using MakeRegistry =
      std::function<std::unique_ptr<EngineRegistry>(const Loops&, EngineRegistry::Changed changed)>;

  // `context` and `guests` must outlive the pool.
  Pool(InstanceContext& context, Role role, NodeInfo node, Options options, Guests& guests,
       std::unique_ptr<Prober> prober, const MakeRegistry& make);
  ~Pool();

  void Start();
  // Stops all supervisors. It may be called twice. Do not destroy the pool on the thread that runs
  // `done`.
  void Stop(Function<void()> done);

 private:
  using SupervisorPtr = std::shared_ptr<EngineSupervisor>;

  void OnSource(const std::string& source, const Addresses& engines);
  void OnRecords(const EngineRegistry::All& all);
  // Carries out the decision of NextTakeover for one engine. `waited` says that the delay that lets
  // other nodes claim the engine first is over.
  void Reconcile(const std::string& address, const pb::Resource& record, bool waited);
  void Supervise(const std::string& address, const pb::Resource& record);
  void StopSupervisor(const std::string& address, StopReason reason);
  void FinishIfStopped();
  void RemoveOldFolders();
  void Report(const std::string& address);
  std::string EngineIdAt(const std::string& address) const;

  Runtime& runtime_;
  const Role role_;
  const NodeInfo node_;
  const Options options_;
  const Logger logger_;
  const Loops loops_;
  const std::unique_ptr<Random> random_;
  std::unique_ptr<Prober> prober_;
  std::unique_ptr<EngineRegistry> registry_;
  EngineSupervisor::Dependencies dependencies_;
  std::unique_ptr<Sources> sources_;
  EngineRegistry::All all_;
  EngineRegistry::Lists lists_;
  std::map<std::string, SupervisorPtr> supervisors_;  // by address
  std::map<const EngineSupervisor*, SupervisorPtr> stopping_;
  std::unique_ptr<Timer> claim_later_;
  bool old_folders_removed_ = false;
  Function<void()> stopped_;  // set by Stop
};

}  // namespace swarm::engine_pool
