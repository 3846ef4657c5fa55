// The node's networks, as the agent and executors see them. Posts each call to the overlay's loop.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "attachment/connection_delays.h"
#include "attachment/host_gateway.h"
#include "attachment/manager_notices.h"
#include "attachment/namespace_reuse.h"
#include "attachment/roles.h"
#include "attachment/service_names.h"
#include "attachment/silent_machines.h"
#include "attachment/trusted_tasks.h"
#include "conditions/node_report.h"
#include "overlay.h"
#include "swarm/provides.h"
#include "swarm/task_networks.h"

namespace swarm::network_overlay {

class OverlayUnit final : public Provides<TaskNetworks>,
                          public attachment::PeerSource,
                          public attachment::ServiceNameSink,
                          public attachment::SilentMachines,
                          public attachment::ManagerNotices,
                          public attachment::Paths,
                          public attachment::TrustedTasks,
                          public attachment::NamespaceReuse,
                          public attachment::ConnectionDelays,
                          public attachment::HostGateway {
 public:
  static Result<std::unique_ptr<OverlayUnit>> Create(InstanceContext& context);
  OverlayUnit(Runtime& runtime, Logger log, OverlayOptions options,
              conditions::Registry* conditions = nullptr);
  ~OverlayUnit() override;

  void Start(Function<void(Status)> done) noexcept override;
  void Stop(Function<void()> done) noexcept override;

  void Describe(pb::NodeDescription* description) noexcept override;
  void Configure(const pb::Node& node) noexcept override;
  void SetManagers(const std::vector<std::string>& addresses) noexcept override;
  void SetNetworkKeys(const std::vector<pb::EncryptionKey>& keys) noexcept override;
  bool Carries(const pb::Task& task) const noexcept override;
  void Connect(ConnectRequest request,
               Function<void(Result<ConnectedTask>)> done) noexcept override;
  void Announce(std::string_view task_id) noexcept override;
  void Withdraw(std::string_view task_id, Function<void()> done) noexcept override;
  void Disconnect(std::string_view task_id, Function<void()> done) noexcept override;
  void DelayForSuccessor(std::string task_id, std::string successor_id) noexcept override;
  void DelayAtClosedPorts(std::string task_id, std::chrono::seconds time,
                          Function<void()> done) noexcept override;
  void Retain(std::vector<std::string> task_ids) noexcept override;
  void SetDataPathAddress(std::string_view address) noexcept override;
  void ListPeers(std::string network_id,
                 Function<void(std::vector<std::string>)> done) noexcept override;
  void SetServiceNames(std::vector<pb::Config> lists, bool complete) noexcept override;
  std::string HostAddress() noexcept override;
  void TrustServices(std::set<std::string> names) noexcept override;
  void WatchMachines(std::weak_ptr<Watcher> watcher) noexcept override;
  void WatchNotices(std::weak_ptr<NoticeWatcher> watcher) noexcept override;
  std::shared_ptr<const attachment::PathReport> LastReport() noexcept override;

 private:
  template <class Fn>
  void Post(Fn fn);
  Status Begin();
  void OnSilent(const attachment::SilentMachine& machine);
  void OnNotice(const std::string& address);

  Runtime& runtime_;
  const Logger log_;
  OverlayOptions options_;
  conditions::Registry* const conditions_;
  const std::shared_ptr<Loop> loop_;
  std::shared_ptr<Overlay> overlay_;  // null if this node cannot create networks
  Status unavailable_reason_;         // why `overlay_` is null
  std::atomic<bool> offers_overlays_ = true;
  std::mutex mutex_;
  std::map<conditions::NodeFact, std::string> facts_;    // guarded by mutex_
  std::string host_address_;                             // guarded by mutex_
  std::vector<std::weak_ptr<Watcher>> watchers_;         // guarded by mutex_
  std::weak_ptr<NoticeWatcher> notice_watcher_;          // guarded by mutex_
  std::map<std::string, SteadyTime> unreachable_since_;  // unreachable machines; guarded by mutex_
  // Guarded by mutex_.
  std::shared_ptr<const attachment::PathReport> paths_ = std::make_shared<attachment::PathReport>();
};

}  // namespace swarm::network_overlay
