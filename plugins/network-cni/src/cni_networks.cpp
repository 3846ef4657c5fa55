#include "cni_networks.h"

#include <algorithm>
#include <functional>
#include <utility>

namespace swarm::network_cni {

Result<std::unique_ptr<CniNetworks>> CniNetworks::Create(InstanceContext& context) {
  const Settings& settings = context.settings();
  CablingOptions options;
  options.configurations = settings.GetString("config_dir");
  options.plugin_folders = settings.GetStringList("plugin_dirs");
  options.state = settings.GetString("state_dir");
  options.call_limit = settings.GetDuration("call_limit");
  if (options.state.empty()) options.state = context.node().state_dir + "/network-cni";
  return std::make_unique<CniNetworks>(context.runtime(), context.logger(), std::move(options));
}

CniNetworks::CniNetworks(Runtime& runtime, Logger logger, CablingOptions options)
    : logger_(std::move(logger)), cabling_(runtime.files(), logger_, std::move(options)) {
  for (auto& loop : loops_) loop = runtime.NewLoop("network-cni", LoopKind::kBlocking);
}

CniNetworks::~CniNetworks() {
  for (const auto& loop : loops_) loop->Stop();
}

void CniNetworks::Start(Function<void(Status)> done) noexcept {
  loops_.front()->Post([this, done = std::move(done)]() mutable {
    const Status opened = cabling_.Open();
    if (opened.ok()) Refresh();
    // Pick up the tasks of earlier runs.
    for (std::string& id : cabling_.Tasks()) {
      RetryDisconnectLater(id, 0);
      TrackTask(std::move(id));
    }
    done(opened);
  });
}

void CniNetworks::Stop(Function<void()> done) noexcept {
  for (const auto& loop : loops_) loop->Stop();
  done();
}

Loop& CniNetworks::LoopOf(std::string_view task_id) const {
  return *loops_[std::hash<std::string_view>()(task_id) % loops_.size()];
}

void CniNetworks::TrackTask(std::string task_id) {
  const std::lock_guard lock(mutex_);
  tasks_.insert(std::move(task_id));
}

void CniNetworks::Refresh() {
  const auto read = cabling_.Read();
  std::vector<std::string> names;
  std::vector<std::string> faults;
  if (read.ok()) {
    for (const auto& [name, configuration] : read->networks) names.push_back(name);
    faults = read->faults;
  } else {
    faults.push_back(read.status().message());
  }
  {
    const std::lock_guard lock(mutex_);
    names_ = std::move(names);
    if (faults == faults_) return;
    faults_ = faults;
  }
  for (const std::string& fault : faults) {
    logger_.Warn("A CNI network cannot be used", {{"error", fault}});
  }
}

void CniNetworks::RetryDisconnectLater(const std::string& task_id, int failures) {
  constexpr Duration kFirstPause = std::chrono::milliseconds(250);
  constexpr int kMostFailures = 16;  // the pauses then add up to four and a half hours
  if (failures == kMostFailures) {
    logger_.Error(
        "A task's addresses or rules may be left on this node; fix the CNI plugin and restart "
        "swarmd, which tries again",
        {{"task.id", task_id}});
    return;
  }
  const std::lock_guard lock(mutex_);
  retry_timers_[task_id] =
      LoopOf(task_id).After(kFirstPause * (1 << failures), [this, task_id, failures] {
        std::unique_lock taking(mutex_);
        const auto own_timer = retry_timers_.extract(task_id);
        taking.unlock();
        if (!cabling_.RepeatDisconnect(task_id).ok()) RetryDisconnectLater(task_id, failures + 1);
      });
}

void CniNetworks::Describe(pb::NodeDescription* description) noexcept {
  {
    const std::lock_guard lock(mutex_);
    for (const std::string& name : names_) {
      auto* plugin = description->mutable_engine()->add_plugins();
      plugin->set_type("Network");
      plugin->set_name(std::string(kDriver) + "/" + name);
    }
  }
  loops_.front()->Post([this] { Refresh(); });
}

bool CniNetworks::Carries(const pb::Task& task) const noexcept {
  const auto& networks = task.networks();
  return std::any_of(networks.begin(), networks.end(), [](const pb::NetworkAttachment& one) {
    return one.network().spec().driver_config().name() == kDriver;
  });
}

void CniNetworks::Connect(ConnectRequest request,
                          Function<void(Result<ConnectedTask>)> done) noexcept {
  TrackTask(request.task.id());
  Loop& loop = LoopOf(request.task.id());
  loop.Post([this, request = std::move(request), done = std::move(done)]() mutable {
    done(cabling_.Connect(request));
  });
}

void CniNetworks::Disconnect(std::string_view task_id, Function<void()> done) noexcept {
  {
    const std::lock_guard lock(mutex_);
    tasks_.erase(std::string(task_id));
  }
  LoopOf(task_id).Post([this, id = std::string(task_id), done = std::move(done)]() mutable {
    if (!cabling_.Disconnect(id).ok()) RetryDisconnectLater(id, 1);
    done();
  });
}

void CniNetworks::Retain(std::vector<std::string> task_ids) noexcept {
  std::set<std::string> ended;
  {
    const std::lock_guard lock(mutex_);
    ended = tasks_;
  }
  for (const std::string& id : task_ids) ended.erase(id);
  for (const std::string& id : ended) Disconnect(id, [] {});
}

}  // namespace swarm::network_cni
