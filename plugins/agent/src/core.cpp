#include "core.h"

#include <filesystem>
#include <functional>
#include <utility>

#include "base/strings.h"
#include "conditions/node_report.h"
#include "conditions/node_status.h"
#include "model/service.h"
#include "plugin_list/plugin_list.h"
#include "proc_files.h"
#include "swarm/fingerprint.h"
#include "swarm/placement.h"
#include "swarm/task.h"
#include "swarm/task_networks.h"

namespace swarm::agent {
namespace {

// Serves as StreamListener::Parts::read_processes. Few nodes ever need its loop.
class ProcessReader {
 public:
  explicit ProcessReader(Runtime& runtime) : runtime_(&runtime) {}

  void operator()(std::vector<int> pids, Function<void(task_io::ProcessTable)> done) {
    if (!loop_) loop_.reset(runtime_->NewLoop("agent-processes", LoopKind::kBlocking).release());
    loop_->Post(
        [pids = std::move(pids), now = runtime_->clock().Now(), done = std::move(done)]() mutable {
          done(task_io::ReadProcessTable(task_io::UsualProcessTitles(), std::move(pids), now));
        });
  }

 private:
  struct StopAndDelete {
    void operator()(Loop* loop) const { std::unique_ptr<Loop>(loop)->Stop(); }
  };
  Runtime* runtime_;
  std::unique_ptr<Loop, StopAndDelete> loop_;
};

std::string NamesOf(const std::vector<std::pair<std::string, Executor*>>& executors) {
  std::string out;
  for (const auto& [name, executor] : executors) out += (out.empty() ? "" : ",") + name;
  return out;
}

}  // namespace

Core::Core(Parts parts)
    : parts_(std::move(parts)),
      random_(parts_.runtime.NewRandom()),
      description_(std::make_shared<const pb::NodeDescription>()),
      health_(parts_.log, parts_.options.unavailable_after),
      roots_(parts_.parameters.tls_info.trust_root()) {}

void Core::MakeVolumes() {
  plugins_ = std::make_shared<CsiPlugins>(parts_.weak_loop, parts_.log,
                                          std::move(parts_.csi_plugins), [this] {
                                            if (!stopped_) Describe(nullptr);
                                          });
  volume_reports_ =
      std::make_shared<VolumeReports>(parts_.loop, parts_.weak_loop, parts_.options.retry_initial);
  // Absolute, since plugins are other programs with other folders.
  std::error_code failed;
  const std::filesystem::path folder =
      std::filesystem::absolute(parts_.parameters.state_dir, failed) / "volumes";
  volumes_ = std::make_shared<Volumes>(
      Volumes::Parts{parts_.loop, parts_.log, plugins_,
                     std::make_shared<VolumeMounts>(parts_.weak_loop, parts_.runtime, folder),
                     dependencies_, [this](const std::string& id) { volume_reports_->Report(id); },
                     [this](const std::string& id) { volume_reports_->Forget(id); },
                     [this](const std::string& task_id) { worker_->Continue(task_id); }});
  plugins_->Refresh();
}

void Core::Start(Function<void(Status)> done) {
  if (stopped_) return done({Code::kFailedPrecondition, "agent: closed"});
  if (writer_) return done({Code::kFailedPrecondition, "agent: already started"});
  const AgentParameters& p = parts_.parameters;
  const Clock& clock = parts_.runtime.clock();
  writer_ = std::make_shared<TaskWriter>(TaskWriter::Parts{parts_.loop, parts_.weak_loop,
                                                           parts_.runtime, parts_.log, p.state_dir,
                                                           parts_.options.writer_idle});
  reporter_ = std::make_shared<Reporter>(parts_.loop, parts_.weak_loop, parts_.log,
                                         parts_.options.report_delay);
  MakeVolumes();
  const auto volume_users =
      std::make_shared<VolumeUsers>([this](const std::string& id) { worker_->Continue(id); });
  worker_ = std::make_shared<Worker>(
      Worker::Parts{parts_.loop,
                    parts_.weak_loop,
                    clock,
                    parts_.runtime.files(),
                    parts_.log,
                    parts_.options,
                    p.node_id,
                    p.executors,
                    p.networks,
                    writer_,
                    dependencies_,
                    volumes_,
                    volume_users,
                    [this](const std::string& id, const pb::TaskStatus& s) {
                      reporter_->Report(id, s, worker_ && worker_->AwaitsClient(id));
                      if (!s.err().empty() && !IsTerminal(s.state())) DescribeSoon();
                    },
                    [this](const std::string& id) { reporter_->Forget(id); },
                    [this](const std::string& id) {
                      logs_->OnTask(id);
                      if (local_) local_->OnTask(id);
                    },
                    [this](const std::string& id) {
                      logs_->OnTaskGoing(id);
                      if (local_) local_->OnTaskGoing(id);
                    },
                    parts_.metrics.GetGauge({"swarm_agent_tasks", "Tasks that this node has"}),
                    parts_.observer,
                    ReadProc(parts_.runtime.files(), "sys/kernel/random/boot_id"),
                    parts_.own_tasks,
                    parts_.archive.get(),
                    parts_.images});
  volume_calls_ = std::make_unique<VolumeCalls>(
      parts_.weak_loop.lock(), parts_.log, VolumeStoresOf(p.executors), volume_users, *worker_);
  const LogSubscriptions::Parts log_parts{parts_.loop,    parts_.weak_loop, parts_.log,
                                          parts_.options, p.node_id,        *worker_};
  logs_ = std::make_shared<LogSubscriptions>(log_parts);
  local_ = std::make_shared<LocalCalls>(log_parts, *worker_);
  streams_ = std::make_shared<StreamListener>(StreamListener::Parts{
      parts_.loop, parts_.weak_loop, parts_.log, parts_.options, *p.managers,
      std::move(parts_.dial), [this](const std::string& id) { return worker_->FindController(id); },
      std::bind_front(&Core::ServeVolumes, this), ProcessReader(parts_.runtime)});
  usage_ = std::make_shared<UsageReporter>(UsageReporter::Parts{
      parts_.loop, parts_.weak_loop, parts_.runtime, parts_.log, parts_.own_machine,
      [this] { return worker_->UsageSourcesOfTasks(); }, parts_.monitor});
  if (parts_.monitor) {
    parts_.monitor->Start(
        writer_, [this] { return MemoryOfServices(); }, [this] { Describe(nullptr); });
  }
  if (parts_.search) parts_.search->Start(parts_.weak_loop);
  // Tasks that were here before need the description for their templates.
  Describe([weak = weak_from_this(), done = std::move(done)]() mutable {
    auto self = weak.lock();
    if (!self || self->stopped_) return done({Code::kCancelled, "agent: closed"});
    self->writer_->Open([weak, done = std::move(done)](Result<StoredTasks> tasks) mutable {
      if (auto self = weak.lock()) self->OnStored(std::move(tasks), std::move(done));
    });
  });
}

MemoryByService Core::MemoryOfServices() const {
  MemoryByService out;
  for (const auto& [id, bytes] : usage_->MemoryOfTasks()) out[worker_->ServiceNameOf(id)] += bytes;
  out.erase("");
  return out;
}

void Core::OnStored(Result<StoredTasks> tasks, Function<void(Status)> done) {
  if (stopped_) return done({Code::kCancelled, "agent: closed"});
  if (!tasks.ok()) return done(tasks.status().WithContext("the agent's task file"));
  // Executors and networks hear of their node before the first task, also while no manager can be
  // reached.
  pb::Node node;
  node.set_id(parts_.parameters.node_id);
  *node.mutable_description() = *description_;
  ConfigureAll(node);
  started_ = true;
  if (!node.id().empty() && writer_->refused_as() == node.id())
    session_id_ = conditions::RefusedCloneSession();
  worker_->SetNode(description_);
  worker_->Restore(std::move(*tasks));
  if (parts_.own_tasks) parts_.own_tasks->Attach(parts_.weak_loop, local_);
  if (parts_.observer)
    parts_.observer->OnAgentStarted(parts_.parameters.managers, *parts_.parameters.networks);
  ScheduleDescribe();
  WatchMachines();
  begun_ = parts_.runtime.clock().SteadyNow();
  Connect(Duration::zero());
  done({});
}

void Core::ConfigureAll(const pb::Node& node) {
  for (auto& [name, executor] : parts_.parameters.executors) executor->Configure(node);
  if (parts_.parameters.networks) parts_.parameters.networks->Configure(node);
  if (parts_.own_tasks) parts_.own_tasks->SetNode(node);
}

// `then` runs when the default executor has answered, or has not for too long.
void Core::Describe(Function<void()> then) {
  if (then) {
    described_ = std::move(then);
    describe_limit_ = parts_.loop.After(parts_.options.rpc_timeout, [this] {
      auto fired = std::move(describe_limit_);
      // Without a description, the managers would take this node for a healthy Docker Engine.
      if (described_) {
        OnDescribed(parts_.parameters.executors.front().first,
                    Status(Code::kUnavailable, "it does not answer"));
      }
    });
  }
  if (parts_.parameters.executors.empty()) {
    return OnDescribed("", Status(Code::kFailedPrecondition, "this node has no executor"));
  }
  for (const auto& [name, executor] : parts_.parameters.executors) {
    if (!health_.BeginAsking(name)) continue;
    executor->Describe(Bind(parts_.weak_loop, weak_from_this(),
                            [this, name = name](const Result<pb::NodeDescription>& described) {
                              OnDescribed(name, described);
                            }));
  }
}

void Core::OnDescribed(const std::string& executor, const Result<pb::NodeDescription>& described) {
  if (stopped_) return;
  const AgentParameters& p = parts_.parameters;
  const bool is_default = p.executors.empty() || executor == p.executors.front().first;
  health_.OnAnswer(executor, described, parts_.runtime.clock().SteadyNow());
  if (health_.AnyFailing()) DescribeSoon();
  auto fresh = std::make_shared<pb::NodeDescription>(*description_);
  if (is_default && described.ok()) {
    *fresh = *described;
    CompleteDescription(fresh.get());
  } else if (is_default && health_.IsUnavailable(executor) && !fresh->has_engine()) {
    // Only engine labels can tell the managers.
    fresh->Clear();
    fresh->mutable_engine();
    CompleteDescription(fresh.get());
  }
  health_.Describe(fresh.get());
  if (parts_.monitor) parts_.monitor->Describe(fresh.get());
  DescribeShutdown(fresh.get());
  if (!p.hostname.empty()) fresh->set_hostname(p.hostname);
  *fresh->mutable_tls_info() = p.tls_info;
  description_ = std::move(fresh);
  worker_->SetNode(description_);
  if (is_default && described_) {
    describe_limit_.reset();
    std::exchange(described_, nullptr)();
  }
  if (registered_) OfferAnew();
}

void Core::CompleteDescription(pb::NodeDescription* description) const {
  const AgentParameters& p = parts_.parameters;
  for (const auto& resource : p.generic_resources) {
    *description->mutable_resources()->add_generic() = resource;
  }
  // The scheduler keeps tasks away that ask for another one.
  if (description->has_engine()) {
    using conditions::NodeFact;
    conditions::Set(NodeFact::kExecutors, NamesOf(p.executors), description);
    std::vector<std::string> features = base::Split(model::KnownFeatures(), ',');
    std::erase_if(features, [this](const std::string& feature) {
      return feature == option::kCopy.key && parts_.images == nullptr;
    });
    conditions::Set(NodeFact::kFeatures, base::Join(features, ","), description);
    conditions::Set(NodeFact::kRelease, kSdkVersion, description);
    if (parts_.plugins != nullptr) {
      conditions::Set(NodeFact::kPlugins, plugin_list::LabelOf(*parts_.plugins, kSdkVersion),
                      description);
    }
    conditions::Set(conditions::Ability::kRunsOneOffJobs, description);
    conditions::Set(conditions::Ability::kChangesGrace, description);
    if (!VolumeStoresOf(p.executors).empty())
      conditions::Set(conditions::Ability::kServesVolumes, description);
  }
  plugins_->Describe(description);
  if (p.networks) p.networks->Describe(description);
}

void Core::DescribeSoon() {
  constexpr Duration kRecheck = std::chrono::seconds(2);
  if (recheck_timer_ || stopped_) return;
  recheck_timer_ = parts_.loop.After(kRecheck, [this] {
    auto fired = std::move(recheck_timer_);
    Describe(nullptr);
  });
}

void Core::ScheduleDescribe() {
  describe_timer_ = parts_.loop.After(parts_.options.describe_interval, [this] {
    plugins_->Refresh();
    Describe(nullptr);
    ScheduleDescribe();
  });
}

void Core::SetTlsInfo(pb::NodeTLSInfo info) {
  // Describing the node again could change its object just after it has entered the cluster.
  if (stopped_ || info.SerializeAsString() == parts_.parameters.tls_info.SerializeAsString())
    return;
  roots_ = info.trust_root();
  parts_.parameters.tls_info = std::move(info);
  if (!started_) return;
  ScheduleDescribe();
  Describe(nullptr);
}

void Core::ServeVolumes(const NodeVolumeRequest& request, VolumeCalls::Answered done) {
  if (stopped_ || !started_)
    return done(Status(Code::kUnavailable, "the node's agent is not running"));
  volume_calls_->Serve(request, std::move(done));
}

void Core::Leave(Function<void(Status)> done) {
  if (stopped_) return done({Code::kFailedPrecondition, "agent: closed"});
  if (!started_) return done({Code::kFailedPrecondition, "agent: not started"});
  leaving_.push_back(std::move(done));
  if (leaving_.size() > 1) return;
  leave_timer_ = parts_.loop.After(parts_.options.leave_timeout, [this] {
    auto fired = std::move(leave_timer_);
    EndLeaving({Code::kDeadlineExceeded, "some tasks could not be removed in time"});
  });
  worker_->Leave([weak = weak_from_this()] {
    auto self = weak.lock();
    if (!self) return;
    self->volumes_->Leave([weak] {
      if (auto self = weak.lock()) self->EndLeaving({});
    });
  });
}

void Core::EndLeaving(const Status& status) {
  leave_timer_.reset();
  if (!leaving_.empty()) AnnounceDeparture();
  for (auto& done : std::exchange(leaving_, {})) done(status);
}

void Core::AnnounceDeparture() {
  for (auto* departure : parts_.departures) departure->OnDeparture();
}

void Core::Stop(Function<void()> done) {
  if (std::exchange(stopped_, true) || !writer_) return done();
  if (parts_.observer) parts_.observer->OnAgentStopped();
  connect_timer_.reset();
  describe_timer_.reset();
  recheck_timer_.reset();
  if (parts_.monitor) parts_.monitor->Stop();
  parts_.search.reset();
  shutdown_timer_.reset();
  describe_limit_.reset();
  if (described_) std::exchange(described_, nullptr)();
  reporter_->End();
  volume_reports_->End();
  logs_->End();
  streams_->Close();
  local_.reset();
  volume_calls_->Close();
  usage_->End();
  if (session_) session_->Close();
  session_.reset();
  EndLeaving({Code::kCancelled, "agent: closed"});
  worker_->Close([weak = weak_from_this(), done = std::move(done)]() mutable {
    auto self = weak.lock();
    if (!self) return done();
    if (self->parts_.own_tasks) self->parts_.own_tasks->Detach();
    self->volumes_->Close();
    self->writer_->Close(std::move(done));
  });
}

}  // namespace swarm::agent
