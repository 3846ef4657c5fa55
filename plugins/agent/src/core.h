// The agent: keeps a session with some manager, and brings together what it says, the worker and
// the reporter.
// Threading: [loop], the agent's own.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "attachment/silent_machines.h"
#include "base/node_plugins.h"
#include "csi_plugins.h"
#include "executor_health.h"
#include "local_calls.h"
#include "log_subscriptions.h"
#include "manager_search.h"
#include "node_monitor.h"
#include "options.h"
#include "own_tasks/departure.h"
#include "reporter.h"
#include "session.h"
#include "stream_listener.h"
#include "swarm/agent.h"
#include "swarm/bind.h"
#include "swarm/log.h"
#include "swarm/metrics.h"
#include "swarm/runtime.h"
#include "usage_reporter.h"
#include "volume_reports.h"
#include "volumes.h"
#include "worker.h"

namespace swarm::agent {

class Core : public std::enable_shared_from_this<Core> {
 public:
  struct Parts {
    Loop& loop;
    std::weak_ptr<Loop> weak_loop;
    Runtime& runtime;
    Logger log;
    Options options;
    AgentParameters parameters;
    CsiPlugins::ByName csi_plugins;
    Metrics& metrics = NoMetrics();
    attachment::TaskObserver* observer = nullptr;
    Function<Result<std::shared_ptr<Channel>>(const Peer&)> dial = nullptr;
    bool own_machine = false;                        // false for a guest, whose tasks run elsewhere
    std::shared_ptr<NodeMonitor> monitor = nullptr;  // null for a guest
    OwnTasksUnit* own_tasks = nullptr;               // null for a guest
    std::vector<own_tasks::Departure*> departures = {};
    const base::NodePlugins* plugins = nullptr;  // null for a guest
    std::unique_ptr<OutputArchive> archive = nullptr;
    std::shared_ptr<ManagerSearch> search = nullptr;  // null for a guest
    images::Images* images = nullptr;                 // null if this agent cannot unpack images
  };
  explicit Core(Parts parts);

  void Start(Function<void(Status)> done);
  void Stop(Function<void()> done);
  void Leave(Function<void(Status)> done);
  // See base::MachineShutdown.
  void StopTasks(Function<void(Duration)> begun, Function<void()> done);
  void SetTlsInfo(pb::NodeTLSInfo info);
  void ServeVolumes(const NodeVolumeRequest& request, VolumeCalls::Answered done);

 private:
  // core.cpp: beginning and end
  void MakeVolumes();
  MemoryByService MemoryOfServices() const;
  void OnStored(Result<StoredTasks> tasks, Function<void(Status)> done);
  // Tells executors and networks.
  void ConfigureAll(const pb::Node& node);
  void Describe(Function<void()> then);
  void OnDescribed(const std::string& executor, const Result<pb::NodeDescription>& described);
  // Adds what the agent knows to what the default executor has described.
  void CompleteDescription(pb::NodeDescription* description) const;
  void ScheduleDescribe();
  // An executor is in trouble, or may be.
  void DescribeSoon();
  void EndLeaving(const Status& status);
  void AnnounceDeparture();

  // shutdown.cpp
  void DescribeShutdown(pb::NodeDescription* description) const;
  void AwaitShutdown(SteadyTime last_busy);

  // connecting.cpp: sessions
  void Connect(Duration delay);
  void OpenSession();
  void OnRegistered();
  void WatchMachines();
  void OnSilentMachine(const attachment::SilentMachine& machine);
  void OnSessionEnd(const Status& why);
  // Renews the session if the manager has an outdated description.
  void OfferAnew();
  void EndAllTasks(const std::string& why);
  void OnMessage(const pb::SessionMessage& message);
  void OnManagers(const pb::SessionMessage& message);
  void OnNode(const pb::SessionMessage& message);
  void OnKeys(const pb::SessionMessage& message);

  Parts parts_;
  std::unique_ptr<Random> random_;
  std::shared_ptr<TaskWriter> writer_;
  std::shared_ptr<Reporter> reporter_;
  std::shared_ptr<DependencyStore> dependencies_ = std::make_shared<DependencyStore>();
  std::shared_ptr<CsiPlugins> plugins_;
  std::shared_ptr<VolumeReports> volume_reports_;
  std::shared_ptr<Volumes> volumes_;
  std::shared_ptr<Worker> worker_;
  std::unique_ptr<VolumeCalls> volume_calls_;
  std::shared_ptr<LogSubscriptions> logs_;
  std::shared_ptr<StreamListener> streams_;
  std::shared_ptr<UsageReporter> usage_;
  std::shared_ptr<LocalCalls> local_;  // null once stopped

  std::shared_ptr<const pb::NodeDescription> description_;  // never null
  std::shared_ptr<const pb::NodeDescription> offered_;      // when the session was opened
  std::unique_ptr<Timer> describe_timer_;
  std::unique_ptr<Timer> describe_limit_;
  std::unique_ptr<Timer> recheck_timer_;
  ExecutorHealth health_;
  Function<void()> described_;

  std::shared_ptr<Session> session_;
  std::unique_ptr<Timer> connect_timer_;
  std::string session_id_;  // of the last session that was up
  bool registered_ = false;
  Duration backoff_{};
  SteadyTime begun_;

  std::vector<Peer> managers_;
  std::shared_ptr<attachment::SilentMachines::Watcher> machine_watcher_;
  pb::Node node_;  // the last node object without status and meta
  std::string roots_;
  std::vector<std::uint64_t> key_times_;

  bool stopped_ = false;
  bool started_ = false;
  std::vector<Function<void(Status)>> leaving_;
  std::unique_ptr<Timer> leave_timer_;
  bool shutting_down_ = false;
  Function<void()> tasks_stopped_;
  std::unique_ptr<Timer> shutdown_timer_;
};

}  // namespace swarm::agent
