#include "pool.h"

#include <chrono>
#include <set>
#include <utility>

#include "engine_client/address.h"
#include "labels.h"
#include "swarm/files.h"
#include "takeover.h"

namespace swarm::engine_pool {
namespace {

// The first probes are spread over time, so that many engines do not ask for certificates at once.
constexpr Duration kFirstProbeSpread = std::chrono::milliseconds(100);
constexpr Duration kFirstProbeSpreadPerEngine = std::chrono::milliseconds(5);
constexpr Duration kWaitForOthers = std::chrono::seconds(3);

}  // namespace

Pool::Pool(InstanceContext& context, Role role, NodeInfo node, Options options, Guests& guests,
           std::unique_ptr<Prober> prober, const MakeRegistry& make)
    : runtime_(context.runtime()),
      role_(role),
      node_(std::move(node)),
      options_(std::move(options)),
      logger_(context.logger()),
      loops_{runtime_.NewLoop("engine-pool", LoopKind::kShared),
             runtime_.NewLoop("engine-guests", LoopKind::kBlocking)},
      random_(runtime_.NewRandom()),
      prober_(std::move(prober)),
      registry_(make(loops_, [this](const EngineRegistry::All& all) { OnRecords(all); })),
      dependencies_{loops_.own,
                    loops_.blocking,
                    runtime_.files(),
                    runtime_.clock(),
                    guests,
                    *prober_,
                    *random_,
                    *registry_,
                    logger_,
                    node_.state_dir + "/engines",
                    [this](const std::string& address, const std::string& id) {
                      return DuplicateOf(all_, address, id,
                                         std::bind_front(&Pool::EngineIdAt, this));
                    },
                    [this](const std::string& address) { Report(address); }} {}

Pool::~Pool() {
  loops_.own->Stop();
  loops_.blocking->Stop();
}

void Pool::Start() {
  loops_.own->Post([this] {
    sources_ = std::make_unique<Sources>(runtime_, loops_.own, logger_, options_,
                                         std::bind_front(&Pool::OnSource, this));
    registry_->Begin();
    sources_->Begin();
  });
}

void Pool::Stop(Function<void()> done) {
  loops_.own->Post([this, done = std::move(done)]() mutable {
    if (!registry_) return loops_.blocking->Post(std::move(done));
    stopped_ = std::move(done);
    sources_.reset();
    claim_later_.reset();
    const auto reason = role_ == Role::kManager ? StopReason::kPause : StopReason::kHandOver;
    for (const auto& [address, supervisor] : std::map(supervisors_))
      StopSupervisor(address, reason);
    FinishIfStopped();
  });
}

void Pool::FinishIfStopped() {
  if (!stopped_ || !stopping_.empty()) return;
  registry_->End([this, done = std::exchange(stopped_, nullptr)]() mutable {
    // The registry must not be destroyed in its own callback.
    loops_.own->Post([this, done = std::move(done)]() mutable {
      registry_.reset();
      prober_.reset();
      loops_.blocking->Post(std::move(done));
    });
  });
}

void Pool::OnSource(const std::string& source, const Addresses& engines) {
  lists_[source] = engines;
  registry_->Offer(lists_, lists_.size() == sources_->size());
}

void Pool::OnRecords(const EngineRegistry::All& all) {
  if (!sources_) return;  // the pool is stopping
  all_ = all;
  for (const auto& [address, supervisor] : std::map(supervisors_)) {
    const auto reason = ReasonToStop(all_, address, supervisor->claim());
    if (!reason) continue;
    logger_.Info(reason == StopReason::kRemoval ? "an engine leaves the pool"
                                                : "another node hosts an engine now",
                 {{"engine", address}});
    StopSupervisor(address, *reason);
  }
  for (const auto& [address, record] : all_) Reconcile(address, record, false);
  if (!std::exchange(old_folders_removed_, true)) RemoveOldFolders();
}

void Pool::Reconcile(const std::string& address, const pb::Resource& record, bool waited) {
  const std::string host = LabelOf(record, kHost);
  HostFacts facts{.node_id = node_.node_id, .manager = role_ == Role::kManager, .waited = waited};
  facts.host_lost = registry_->IsLost(host);
  facts.trusted = facts.host_lost && CheckTrust(address, options_.access).ok();
  if (host.empty()) {
    const auto parsed = engine::ParseAddress(address);
    facts.has_socket = parsed.ok() && parsed->local() && runtime_.files().Exists(parsed->path);
  }
  switch (NextTakeover(record, facts)) {
    case TakeoverAction::kNothing:
      return;
    case TakeoverAction::kSupervise:
      return supervisors_.contains(address) ? Report(address) : Supervise(address, record);
    case TakeoverAction::kClaim:
      return registry_->Claim(address);
    case TakeoverAction::kWaitForOthers:
      if (claim_later_) return;
      claim_later_ = loops_.own->After(kWaitForOthers, [this] {
        const auto fired = std::move(claim_later_);
        for (const auto& [at, one] : all_) {
          if (LabelOf(one, kHost).empty()) Reconcile(at, one, true);
        }
      });
      return;
    case TakeoverAction::kRelease:
      return registry_->Set(address, {{kHost, ""}, {kClaim, ""}, {kHostRole, ""}});
    case TakeoverAction::kReportLostHost:
      return registry_->Set(address, {{kState, LabelOf(record, kNode).empty() ? kPending : kLost},
                                      {kReason, "the node that hosts it is gone: " + host}});
  }
}

void Pool::Supervise(const std::string& address, const pb::Resource& record) {
  const Duration spread =
      kFirstProbeSpread + kFirstProbeSpreadPerEngine * static_cast<int>(all_.size());
  supervisors_[address] = std::make_shared<EngineSupervisor>(dependencies_, record);
  supervisors_[address]->Start(random_->Between(Duration::zero(), spread));
}

void Pool::StopSupervisor(const std::string& address, StopReason reason) {
  const SupervisorPtr supervisor = supervisors_.extract(address).mapped();
  stopping_[supervisor.get()] = supervisor;
  supervisor->Stop(reason, [this, key = supervisor.get()] {
    loops_.own->Post([this, key] {
      stopping_.erase(key);
      FinishIfStopped();
    });
  });
}

// Removes the folders of engines that other nodes took over while this node was down.
void Pool::RemoveOldFolders() {
  std::set<std::string> own;
  for (const auto& [address, supervisor] : supervisors_) own.insert(supervisor->claim());
  loops_.blocking->Post(
      [&files = runtime_.files(), folder = dependencies_.folder, own = std::move(own)] {
        const auto names = files.List(folder);
        if (!names.ok()) return;
        const std::string prefix = folder + "/";
        for (const std::string& name : *names) {
          if (!own.contains(name)) (void)files.RemoveAll(prefix + name);
        }
      });
}

void Pool::Report(const std::string& address) {
  const auto found = supervisors_.find(address);
  if (found != supervisors_.end()) registry_->Set(address, LabelsOf(found->second->state()));
}

std::string Pool::EngineIdAt(const std::string& address) const {
  const auto found = supervisors_.find(address);
  if (found == supervisors_.end()) return "";
  const SupervisionState& state = found->second->state();
  return state.worker != WorkerPhase::kNone ? state.info->id : "";
}

}  // namespace swarm::engine_pool
