// Networks whose tasks are connected by plugins of the Container Network Interface.
#pragma once

#include <array>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "cabling.h"
#include "swarm/provides.h"
#include "swarm/task_networks.h"

namespace swarm::network_cni {

class CniNetworks final : public Provides<TaskNetworks> {
 public:
  static Result<std::unique_ptr<CniNetworks>> Create(InstanceContext& context);
  CniNetworks(Runtime& runtime, Logger logger, CablingOptions options);
  ~CniNetworks() override;

  void Start(Function<void(Status)> done) noexcept override;
  void Stop(Function<void()> done) noexcept override;

  // Also starts a rescan of the configuration folder. The next call reports any changes.
  void Describe(pb::NodeDescription* description) noexcept override;
  void Configure(const pb::Node&) noexcept override {}
  void SetNetworkKeys(const std::vector<pb::EncryptionKey>&) noexcept override {}
  bool Carries(const pb::Task& task) const noexcept override;
  void Connect(ConnectRequest request,
               Function<void(Result<ConnectedTask>)> done) noexcept override;
  // CNI has no service discovery, so there is nothing to announce.
  void Announce(std::string_view) noexcept override {}
  void Withdraw(std::string_view, Function<void()> done) noexcept override { done(); }
  void Disconnect(std::string_view task_id, Function<void()> done) noexcept override;
  void Retain(std::vector<std::string> task_ids) noexcept override;

 private:
  // Returns the loop on which all calls for this task run in order. Plugins are slow, so there are
  // several loops, and several tasks can be connected at a time.
  Loop& LoopOf(std::string_view task_id) const;
  // Adds the task to `tasks_`.
  void TrackTask(std::string task_id);
  // [blocking] Reads the configuration folder again, and logs new faults.
  void Refresh();
  // Retries a failed DEL after a delay that grows with the number of `failures`.
  void RetryDisconnectLater(const std::string& task_id, int failures);

  const Logger logger_;
  Cabling cabling_;
  std::mutex mutex_;
  // The names of the networks in the configuration folder. Guarded by mutex_.
  std::vector<std::string> names_;
  // The configuration faults that were already logged. Guarded by mutex_.
  std::vector<std::string> faults_;
  std::set<std::string> tasks_;  // tasks that may be connected; guarded by mutex_
  std::array<std::unique_ptr<Loop>, 4> loops_;
  std::map<std::string, std::unique_ptr<Timer>> retry_timers_;  // by task; guarded by mutex_
};

}  // namespace swarm::network_cni
