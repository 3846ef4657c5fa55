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

  // Also looks for changes in the folder, which the next call then has.
  void Describe(pb::NodeDescription* description) noexcept override;
  void Configure(const pb::Node&) noexcept override {}
  void SetNetworkKeys(const std::vector<pb::EncryptionKey>&) noexcept override {}
  bool Carries(const pb::Task& task) const noexcept override;
  void Connect(ConnectRequest request,
               Function<void(Result<ConnectedTask>)> done) noexcept override;
  // The interface has no names that others could look up.
  void Announce(std::string_view) noexcept override {}
  void Withdraw(std::string_view, Function<void()> done) noexcept override { done(); }
  void Disconnect(std::string_view task_id, Function<void()> done) noexcept override;
  void Retain(std::vector<std::string> task_ids) noexcept override;

 private:
  // Where all calls for a task run, one after the other. Plugins take a moment, so several tasks
  // can be connected at a time.
  Loop& LoopOf(std::string_view task_id) const;
  // The task may be connected.
  void Note(std::string task_id);
  // [blocking]
  void Refresh();
  // Repeats a failed DEL after a pause that grows with the number of `failures`.
  void RepeatLater(const std::string& task_id, int failures);

  const Logger logger_;
  Cabling cabling_;
  std::mutex mutex_;
  std::vector<std::string> names_;   // of the folder's networks; guarded by mutex_
  std::vector<std::string> faults_;  // that were logged; guarded by mutex_
  std::set<std::string> tasks_;      // that may be connected; guarded by mutex_
  std::array<std::unique_ptr<Loop>, 4> loops_;
  std::map<std::string, std::unique_ptr<Timer>> repeats_;  // by task; guarded by mutex_
};

}  // namespace swarm::network_cni
