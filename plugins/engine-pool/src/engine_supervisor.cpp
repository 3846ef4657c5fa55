#include "engine_supervisor.h"

#include <algorithm>
#include <utility>

#include "addresses.h"
#include "base/host_port.h"
#include "base/json.h"
#include "labels.h"
#include "swarm/bind.h"
#include "swarm/files.h"

namespace swarm::engine_pool {

EngineSupervisor::EngineSupervisor(Dependencies& dependencies, const pb::Resource& record)
    : dependencies_(dependencies),
      address_(record.annotations().name()),
      claim_(LabelOf(record, kClaim)),
      logger_(dependencies.logger.With("engine", address_)),
      state_(BeginSupervision(record)) {}

void EngineSupervisor::Stop(StopReason reason, Function<void()> done) {
  stopped_ = std::move(done);
  Handle({.kind = SupervisionEvent::kStop, .stop = reason});
}

void EngineSupervisor::Handle(const SupervisionEvent& event) {
  SupervisionStep step = NextSupervision(std::move(state_), event, dependencies_.clock.SteadyNow());
  state_ = std::move(step.state);
  for (const SupervisionAction action : step.actions) Run(action, step.delay);
}

void EngineSupervisor::Run(SupervisionAction action, Duration delay) {
  switch (action) {
    case SupervisionAction::kWait:
      return Wait(delay);
    case SupervisionAction::kOpenProbe:
      return OpenProbe();
    case SupervisionAction::kPing:
    case SupervisionAction::kInspect:
      return Ask(action == SupervisionAction::kInspect);
    case SupervisionAction::kCloseProbe:
      ++closed_probes_;
      timer_.reset();
      return probe_.reset();
    case SupervisionAction::kAdmit:
      return Admit();
    case SupervisionAction::kStartWorker:
      return StartWorker();
    case SupervisionAction::kEndWorker:
      return EndWorker();
    case SupervisionAction::kReport:
      return dependencies_.changed(address_);
    case SupervisionAction::kLogReason:
      return LogReason();
    case SupervisionAction::kLogReplaced:
      return logger_.Warn(
          "another engine answers at this address: the node of the previous engine goes down");
    case SupervisionAction::kLogReady:
      return logger_.Info("an engine has joined as a node",
                          {{"name", state_.info->name}, {"node.id", state_.node_id}});
    case SupervisionAction::kFinish:
      return Finish();
  }
}

void EngineSupervisor::Wait(Duration delay) {
  const Duration jitter = dependencies_.random.Between(Duration::zero(), delay / 5 + Duration(1));
  timer_ =
      dependencies_.loop->After(delay + jitter, [this] { Handle({SupervisionEvent::kProbeDue}); });
}

void EngineSupervisor::OpenProbe() {
  dependencies_.registry.GetAccess(
      address_, claim_,
      Bind(weak_from_this(), [this, closed = closed_probes_](const Result<Access>& access) {
        if (closed == closed_probes_)
          Handle({SupervisionEvent::kProbeOpened, OpenProbeWith(access)});
      }));
}

Status EngineSupervisor::OpenProbeWith(const Result<Access>& access) {
  SWARM_ASSIGN_OR_RETURN(access_, access);
  SWARM_RETURN_IF_ERROR(CheckTrust(address_, access_));
  SWARM_ASSIGN_OR_RETURN(probe_, dependencies_.prober.Open(address_, access_));
  return Status::Ok();
}

void EngineSupervisor::Ask(bool inspect) {
  const auto answered = [this,
                         closed = closed_probes_](const Result<std::optional<EngineInfo>>& got) {
    if (closed != closed_probes_) return;
    if (!got.ok()) return Handle({SupervisionEvent::kProbed, got.status()});
    const std::optional<EngineInfo>& info = *got;
    const std::string other = info ? dependencies_.duplicate(address_, info->id) : "";
    Handle(
        {SupervisionEvent::kProbed, other.empty() ? Status::Ok() : DuplicateEngine(other), info});
  };
  probe_->Ask(inspect, Bind(std::weak_ptr(dependencies_.loop), weak_from_this(), answered));
}

void EngineSupervisor::Admit() {
  const std::string& id = state_.info->id;
  dependencies_.registry.Admit(
      {address_, claim_, id, id == state_.engine_id ? state_.node_id : "", WorkerFolder()},
      Bind(weak_from_this(), [this](const Result<Admission>& admission) {
        admission_ = admission.ok() ? *admission : Admission();
        Handle({SupervisionEvent::kAdmitted, admission.status(), {}, admission_.node_id});
      }));
}

void EngineSupervisor::StartWorker() {
  const auto on_loop = [this](auto fn) {
    return Bind(std::weak_ptr(dependencies_.loop), weak_from_this(), std::move(fn));
  };
  // Post events through the blocking loop, on which the worker is started, so that no event is
  // handled before `guest_` is set.
  const auto after_start = [&](auto fn) {
    return Bind(std::weak_ptr(dependencies_.blocking), std::weak_ptr(dependencies_.blocking),
                on_loop(std::move(fn)));
  };
  GuestEvents events;
  events.ready = after_start([this] {
    if (guest_) Handle({.kind = SupervisionEvent::kWorkerReady, .node_id = guest_->node_id()});
  });
  events.ended =
      after_start([this](const Status& why) { Handle({SupervisionEvent::kWorkerFailed, why}); });
  auto started = on_loop([this](Result<std::unique_ptr<Guest>> guest) {
    const Status status = guest.status();
    if (status.ok()) guest_ = *std::move(guest);
    Handle({SupervisionEvent::kWorkerStarted, status});
  });
  dependencies_.blocking->Post([&guests = dependencies_.guests, options = WorkerOptions(),
                                events = std::move(events),
                                started = std::move(started)]() mutable {
    started(guests.Start(options, std::move(events)));
  });
}

void EngineSupervisor::EndWorker() {
  auto gone = Bind(std::weak_ptr(dependencies_.loop), weak_from_this(),
                   [this] { Handle({SupervisionEvent::kWorkerGone}); });
  // The worker must not be destroyed on one of its own threads, and destroying it blocks.
  guest_->End(state_.stop == StopReason::kRemoval,
              Bind(std::weak_ptr(dependencies_.loop), weak_from_this(), [this, gone] {
                dependencies_.blocking->Post([guest = std::move(guest_), gone]() mutable {
                  guest.reset();
                  gone();
                });
              }));
}

void EngineSupervisor::Finish() {
  if (state_.stop == StopReason::kRemoval && !state_.node_id.empty()) {
    dependencies_.registry.RemoveNode(state_.node_id);
  }
  dependencies_.blocking->Post([&files = dependencies_.files, folder = Folder(),
                                keep = state_.stop == StopReason::kPause,
                                done = std::move(stopped_)]() mutable {
    if (!keep) (void)files.RemoveAll(folder);
    done();
  });
}

void EngineSupervisor::LogReason() const {
  const char* absent = state_.was_node
                           ? "an engine is unreachable: its node is down until it is back"
                           : "an engine has not joined as a node yet";
  logger_.Warn(state_.worker == WorkerPhase::kReady ? "an engine does not answer" : absent,
               {{"reason", *state_.reason}});
}

std::string EngineSupervisor::WorkerFolder() const {
  std::string name = state_.info->id;
  std::replace(name.begin(), name.end(), ':', '-');
  std::replace(name.begin(), name.end(), '/', '-');
  return Folder() + "/" + name;
}

GuestOptions EngineSupervisor::WorkerOptions() const {
  nlohmann::json docker = {
      {"use", "docker"}, {"default", true}, {"engine", address_}, {"others_reserve", true}};
  if (access_.tls && IsRemote(address_)) {
    const engine::TlsFiles& files = *access_.tls;
    docker["tls"] = true;
    docker["tls_ca"] = files.ca;
    docker["tls_cert"] = files.cert;
    docker["tls_key"] = files.key;
    docker["tls_name"] = files.server_name;
  }
  for (const auto& [name, value] : access_.docker) {
    const nlohmann::json scalar = base::ParseJson(value);
    docker[name] = scalar.is_number() || scalar.is_boolean() ? scalar : nlohmann::json(value);
  }
  const nlohmann::json config = {
      {"node", {{"hostname", state_.info->name}, {"state_dir", WorkerFolder()}}},
      // The address is ignored: the worker reaches the cluster the same way as its host node.
      {"join", {{"address", "the-cluster:1"}, {"token", admission_.token}}},
      {"plugins",
       {{"executor", nlohmann::json::array({docker})},
        {"network", {{"use", "none"}}},
        {"control", nlohmann::json::array()},
        {"components", nlohmann::json::array()}}}};
  GuestOptions options;
  options.config = base::WriteJson(config);
  options.node_id = admission_.node_id;
  // Only an IP address can be the node's address. Other nodes could not use a name or a socket.
  if (const std::string ip = IpOf(address_); !ip.empty()) {
    options.address = base::HostPort{ip, address_.substr(address_.rfind(':') + 1)}.ToString();
  }
  return options;
}

}  // namespace swarm::engine_pool
