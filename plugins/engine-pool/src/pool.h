// Runs the workers of those engines that this node hosts, and takes over the engines of hosts that
// are gone.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "engine_client/reactor.h"
#include "keeper.h"
#include "ledger.h"
#include "options.h"
#include "sources.h"
#include "swarm/guests.h"
#include "swarm/plugin.h"

namespace swarm::engine_pool {

// Threading: [main]; everything else on a loop of its own.
class Pool {
 public:
  enum class Role : unsigned char { kManager, kWorker };
  struct Loops {
    std::shared_ptr<Loop> own;    // that the ledger lives on
    std::shared_ptr<Loop> aside;  // for what blocks
  };
  // `changed`: for the ledger to call.
  using MakeLedger = std::function<std::unique_ptr<Ledger>(const Loops&, Ledger::Changed changed)>;

  // `node`, `options`: copied. Everything else outlives it.
  Pool(InstanceContext& context, Role role, NodeInfo node, Options options, Guests& guests,
       const MakeLedger& make);
  ~Pool();

  void Start();
  // May be called twice. `done` runs on a thread on which the pool must not be destroyed.
  void Stop(Function<void()> done);

 private:
  using KeeperPtr = std::shared_ptr<Keeper>;

  void OnSource(const std::string& source, const Addresses& engines);
  void OnRecords(const Ledger::All& all);
  // What an engine's record asks of this node.
  void Consider(const std::string& address, const pb::Resource& record);
  void ConsiderFree(const std::string& address, const pb::Resource& record);
  void ClaimTheRest();
  void Keep(const std::string& address, const pb::Resource& record);
  void Dismiss(const std::string& address, Keeper::Farewell farewell);
  void OnDismissed();
  void ForgetOldFolders();
  void Report(const std::string& address);
  std::string TwinOf(const std::string& engine_id, const std::string& address) const;

  InstanceContext& context_;
  const Role role_;
  const NodeInfo node_;
  const Options options_;
  const Logger logger_;
  const Loops loops_;
  const std::unique_ptr<Random> random_;
  std::unique_ptr<Ledger> ledger_;
  Household household_;
  std::unique_ptr<Sources> sources_;
  std::unique_ptr<engine::Reactor> reactor_;  // made for the first engine
  Ledger::All all_;
  Ledger::Lists lists_;
  std::map<std::string, KeeperPtr> keepers_;  // by address
  std::set<KeeperPtr> dismissed_;             // whose end is under way
  std::unique_ptr<Timer> claim_late_;
  bool swept_ = false;
  Function<void()> stopped_;  // set by Stop
};

}  // namespace swarm::engine_pool
