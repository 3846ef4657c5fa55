#include "node/life.h"

#include <unistd.h>

#include <array>

#include "base/machine_shutdown.h"
#include "node/given_name.h"
#include "node/refusal_log.h"
#include "swarm/files.h"
#include "swarm/task_networks.h"

namespace swarm::node {
namespace {

std::string MachineName() {
  std::array<char, 256> name{};
  return gethostname(name.data(), name.size() - 1) == 0 ? name.data() : "localhost";
}

// The folder and the name under which it is found are durable before anything is kept in it.
Status MakeStateFolder(FileSystem& files, const std::string& path) {
  SWARM_RETURN_IF_ERROR(files.CreateDirectory(path, 0700));
  const auto slash = path.find_last_of('/');
  if (slash == std::string::npos) return files.SyncDirectory(".");
  return files.SyncDirectory(slash == 0 ? "/" : path.substr(0, slash));
}

}  // namespace

Node::Life::Life(NodeSetup setup)
    : setup_(std::move(setup)),
      membership_([this](RequestPtr request) {
        Post([this, request = std::move(request)] { Submit(request); });
      }),
      guests_(setup_.guest_plugins
                  ? std::make_unique<GuestHost>(
                        setup_.guest_runtime != nullptr ? *setup_.guest_runtime : runtime_,
                        setup_.logger, setup_.guest_plugins, setup_.guest_standard, *setup_.network,
                        *loopback_, info_)
                  : nullptr),
      gateway_(*loopback_, config_.listen.control, membership_, setup_.kept_sockets, guests_.get()),
      state_{.creates_cluster_by_default = config_.creates_cluster_by_default} {
  // Declared at once, because callers take "not implemented" for a Docker Engine.
  router_.Declare("swarmd.v1.Managers");
  router_.Measure(*setup_.metrics, runtime_.clock());
  router_.OnRefusal(
      [log = std::make_shared<RefusalLog>(runtime_.clock(), setup_.logger.ForModule("rpc"))](
          const CallContext& context, const Status& why) { log->Note(context, why); });
}

Node::Life::~Life() { loop_->Stop(); }

Status Node::Life::Prepare() {
  host::Environment environment{setup_.logger, &runtime_, setup_.network, &router_};
  environment.gateway = &gateway_;
  environment.metrics = setup_.metrics;
  environment.state_dir = config_.node.state_dir;
  environment.safe_mode = config_.node.safe_mode;
  environment.fatal = Then([this](Status why) {
    if (setup_.on_fatal) setup_.on_fatal();
    Fail(std::move(why));
  });
  auto host = host::MakePluginHost(std::move(environment), config_.plugins, *loop_);
  if (!host.ok()) return host.status();
  host_ = std::move(*host);
  return Status::Ok();
}

Status Node::Life::Start() {
  if (started_.exchange(true)) return {Code::kFailedPrecondition, "node: already started"};
  Post([this] { Begin(); });
  return Status::Ok();
}

Status Node::Life::Stop(StopMode mode) {
  if (!started_) return {Code::kFailedPrecondition, "node: not started"};
  Then([this, mode] {
    if (mode == StopMode::kWithMachine) return BeginMachineShutdown();
    removes_tasks_ =
        mode == StopMode::kLeave || (mode == StopMode::kAsConfigured && config_.node.leave_on_stop);
    OnMembership({MembershipEvent::kStop});
  })();
  return Status::Ok();
}

void Node::Life::OnSession() noexcept {
  metrics_.session->Set(1);
  Then([this] {
    untrusted_sessions_ = 0;
    Ready();
    OnMembership({MembershipEvent::kSession});
    if (!role_.expelled) return;
    logger_.Info("this node is a member of the cluster again");
    not_manager_.SetReason({});
    OnRole({RoleEvent::kReadmitted});
  })();
}

void Node::Life::CheckMachine(std::int64_t clock, UnaryReply reply) {
  Post([this, clock, reply = std::move(reply)]() mutable {
    swarmd::v1::CheckMachineResponse response;
    if (setup_.check_machine) {
      for (const std::string& finding : setup_.check_machine(clock)) response.add_findings(finding);
    }
    reply(Payload::Of(std::move(response)));
  });
}

void Node::Life::ReadName() {
  info_.hostname = ChosenName(files_, config_);
  if (info_.hostname.empty()) info_.hostname = MachineName();
}

void Node::Life::Begin() {
  info_.state_dir = config_.node.state_dir;
  ReadName();
  info_.auto_lock = config_.node.auto_lock;
  info_.external_cas = config_.node.external_cas;
  if (Status made = MakeStateFolder(files_, info_.state_dir); !made.ok()) {
    return Fail(made.WithContext("node.state_dir"));
  }
  forced_.emplace(files_, info_.state_dir, config_.node.force_new_cluster, logger_);
  info_.force_new_cluster = forced_->wanted();
  if (config_.node.safe_mode && config_.node.restore.empty() && !departure_.HasCluster()) {
    return Fail({Code::kFailedPrecondition,
                 "--safe-mode is for a manager of a cluster, and " + info_.state_dir +
                     " holds no cluster\nhint: name the manager's state folder with --state-dir or "
                     "--config, or start without --safe-mode"});
  }
  if (Status read = ReadStanding(); !read.ok()) return Fail(read);
  addresses_.Load();
  host_->node().Start(
      info_, Then([this](const Status& started) {
        const Status status = started.ok() ? Restore() : started;
        OnMembership(
            {status.ok() ? MembershipEvent::kPluginsStarted : MembershipEvent::kStop, status});
      }));
}

void Node::Life::StartExecutors(std::size_t next) {
  const auto executors = host_->Executors();
  if (next == executors.size()) return StartAgent();
  const std::string name = executors[next]->name;
  auto parameters = std::make_unique<ExecutorParameters>();
  parameters->state_dir = config_.node.state_dir + "/executor-" + name;
  parameters->hostname = info_.hostname;
  parameters->networks = host_->node().FindAs<TaskNetworks>(TaskNetworks::kRole);
  StartInstance(name, std::move(parameters), [this, next, name](Instance& instance) {
    executors_.emplace_back(name, static_cast<Executor*>(instance.role()));
    StartExecutors(next + 1);
  });
}

void Node::Life::StartAgent() {
  auto parameters = std::make_unique<AgentParameters>();
  parameters->node_id = identity_.node_id;
  parameters->hostname = ChosenName(files_, config_);
  parameters->state_dir = config_.node.state_dir + "/worker";
  parameters->managers = managers_;
  parameters->events = std::shared_ptr<AgentEvents>(shared_from_this());
  parameters->tls_info = identity_.tls_info;
  parameters->executors = executors_;
  parameters->generic_resources = setup_.generic_resources;
  parameters->networks = host_->node().FindAs<TaskNetworks>(TaskNetworks::kRole);
  if (const std::string address = addresses_.data_path(); parameters->networks && !address.empty())
    parameters->networks->SetDataPathAddress(address);
  StartInstance("agent", std::move(parameters), [this](Instance& instance) {
    agent_ = static_cast<Agent*>(instance.role());
    // It may have changed while the agent was made.
    agent_->SetTlsInfo(identity_.tls_info);
  });
}

void Node::Life::StartInstance(const std::string& name,
                               std::unique_ptr<InstanceParameters> parameters,
                               Function<void(Instance&)> started) {
  auto made = host_->MakeInstance(name, std::move(parameters));
  if (!made.ok()) return Fail(made.status());
  Instance& instance = **made;
  instances_.push_back(std::move(*made));
  instance.Start(
      Then([this, name, &instance, started = std::move(started)](const Status& status) mutable {
        if (!status.ok()) return Fail(status.WithContext(name));
        started(instance);
      }));
}

Status Node::Life::Listen(std::string remote, std::shared_ptr<const Credentials> credentials) {
  config::NodeConfig::Listen listen = config_.listen;
  listen.remote = std::move(remote);
  return listeners_->Start(listen, std::move(credentials), service_);
}

// The caller of a request waits on the control socket for its answer.
void Node::Life::StopListeners() {
  const bool awaited = state_.entering || state_.stepping_down || state_.departs;
  awaited ? listeners_->StopRemote() : listeners_->Stop();
}

void Node::Life::Ready() {
  if (service_.ready()) return;
  service_.SetReady();
  logger_.Info("node is ready");
  if (setup_.on_ready) setup_.on_ready();
  if (config_.node.safe_mode && setup_.on_waiting)
    setup_.on_waiting("in safe mode: it does not start or stop tasks");
}

void Node::Life::CheckReady(Function<void(Status)> done) {
  Post([this, done = std::move(done)]() mutable { done(Readiness()); });
}

Status Node::Life::Readiness() const {
  const auto no = [](const std::string& why) { return Status(Code::kUnavailable, why); };
  if (stopping() || machine_stops_) return NodeStopping();
  if (state_.standing == Standing::kOutside || state_.standing == Standing::kLocked)
    return no(state_.why.empty()
                  ? "this node is waiting for `swarmctl init`, `swarmctl join` or `swarmctl unlock`"
                  : state_.why);
  if (role_.phase == RolePhase::kManaging) {
    if (config_.node.safe_mode) return no("this manager is in safe mode");
    if (!HasLeader()) return no("the managers have no leader");
    return service_.ready() ? Status::Ok() : no("this manager is starting");
  }
  if (metrics_.session->value() == 0) return no("this node has no session with a manager");
  return Status::Ok();
}

// The node stays whole until its tasks have ended, because they need its networks and its session.
void Node::Life::BeginMachineShutdown() {
  if (std::exchange(machine_stops_, true)) return;
  logger_.Info("the machine is shutting down: stopping this node's tasks");
  // A demotion would end the hand-over without a word.
  hand_over_limit_ = loop_->After(std::chrono::seconds(10), Then([this] { StopTasks(); }));
  rpc::Forwarder* calls = leader_calls_.forwarder();
  if (!HasLeader() || calls == nullptr) return StopTasks();
  auto* consensus = host_->manager().FindAs<Consensus>(kConsensusRole);
  hand_over_ = std::make_unique<HandOver>(*loop_, runtime_.clock(), logger_, *calls, *consensus);
  hand_over_->GiveUpLeadership([this, consensus] {
    if (consensus->Leader().self) SetStage(rpc::Stage::kServing);
    Then([this] { StopTasks(); })();
  });
}

void Node::Life::StopTasks() {
  if (!std::exchange(hand_over_limit_, nullptr)) return;
  hand_over_.reset();
  auto stop = Then([this] { (void)Stop(StopMode::kAsConfigured); });
  auto* agent = dynamic_cast<base::MachineShutdown*>(agent_);
  if (agent == nullptr) return stop();
  agent->StopTasks(Then([this](Duration longest) {
                     if (setup_.on_stopping_tasks) setup_.on_stopping_tasks(longest);
                   }),
                   std::move(stop));
}

// Stops the parts in the reverse order of their start.
void Node::Life::ShutDown(const Status& why) {
  const auto add = [this](Step step) { steps_.push_back(std::move(step)); };
  const bool leave = removes_tasks_ || state_.leaving;
  if (leave && agent_ == nullptr && config_.node.safe_mode) {
    logger_.Warn("this node's tasks are not removed, because it is in safe mode");
  }
  if (leave && agent_ != nullptr) {
    logger_.Info("leaving: removing this node's tasks");
    add([this](Function<void()> next) {
      agent_->Leave([next = std::move(next)](const Status&) mutable { next(); });
    });
  }
  renewal_.reset();
  role_timer_.reset();
  safe_mode_timer_.reset();
  for (auto at = instances_.rbegin(); at != instances_.rend(); ++at) {
    add([&instance = **at](Function<void()> next) { instance.Stop(std::move(next)); });
  }
  add([this](Function<void()> next) {
    agent_ = nullptr;
    while (!instances_.empty()) instances_.pop_back();
    next();
  });
  for (WorkerDuty* duty : Duties()) {
    add([duty](Function<void()> next) { duty->EndDuty(std::move(next)); });
  }
  AddManagerSteps();
  add([this](Function<void()> next) {
    StopListeners();
    leader_calls_.End();
    if (managers_) managers_->SetLocal(nullptr);
    loopback_.reset();
    if (state_.departs) {
      // The record stays for the next start: a join or a renewal may still write a certificate.
      const Status left = departure_.Leave(configured_address_);
      if (const std::string kept = departure_.KeptLogs(); !kept.empty()) {
        service_.SetKeptLogs(kept);
        logger_.Warn(
            "this node keeps a manager's log, with its cluster's keys and secrets: delete the "
            "folder when you no longer need it",
            {{"folder", kept}});
      }
      if (setup_.on_left) setup_.on_left();
      OnMembership({MembershipEvent::kDeparted, left});
    }
    listeners_->Stop();
    host_->node().Stop(std::move(next));
  });
  add([this, why](const Function<void()>&) {
    logger_.Info("node is closed");
    if (setup_.on_closed) setup_.on_closed(why);
  });
  NextStep();
}

// Leadership moves while everything still runs, and calls end before what answers them.
void Node::Life::AddManagerSteps() {
  steps_.emplace_back([this](Function<void()> next) {
    if (role_.phase != RolePhase::kManaging) return next();
    auto* consensus = host_->manager().FindAs<Consensus>(kConsensusRole);
    rpc::Forwarder* calls = leader_calls_.forwarder();
    if (consensus == nullptr || calls == nullptr) return next();
    hand_over_ = std::make_unique<HandOver>(*loop_, runtime_.clock(), logger_, *calls, *consensus);
    hand_over_->GiveUpLeadership(std::move(next));
  });
  steps_.emplace_back([this](Function<void()> next) {
    leadership_.reset();
    removed_.reset();
    leader_ ? leader_->Stop(std::move(next)) : next();
  });
  steps_.emplace_back(
      [this](Function<void()> next) { hand_over_ ? hand_over_->Drain(std::move(next)) : next(); });
  steps_.emplace_back([this](Function<void()> next) {
    hand_over_.reset();
    router_.SetInTransition(true);
    leader_calls_.Refuse();
    host_->manager().Stop(std::move(next));
  });
}

void Node::Life::NextStep() {
  Step step = std::move(steps_.front());
  steps_.pop_front();
  // Whoever calls back may be on another loop, and must not find its own end in the call.
  step([self = shared_from_this()]() mutable {
    Loop& loop = *self->loop_;
    loop.Post([self = std::move(self)] { self->NextStep(); });
  });
}

}  // namespace swarm::node
