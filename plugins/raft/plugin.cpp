#include "swarm/plugin.h"

#include <iterator>
#include <memory>
#include <utility>

#include "candidacy_unit.h"
#include "consensus/saved_wal.h"
#include "raft_consensus.h"
#include "settings.h"
#include "swarm/consensus.h"
#include "swarm/fatal.h"
#include "swarm/fingerprint.h"
#include "swarm/metrics.h"
#include "timing_unit.h"

namespace {

swarm::raft::Surroundings Around(swarm::InstanceContext& context) {
  swarm::raft::Surroundings around;
  around.network = &context.network();
  around.router = &context.router();
  return around;
}

swarm::Result<std::unique_ptr<swarm::Instance>> Create(swarm::InstanceContext& context) {
  swarm::raft::MemberOptions options = swarm::raft::ReadOptions(context.settings(), context.node());
  SWARM_RETURN_IF_ERROR(swarm::raft::CheckOptions(options));
  options.metrics = &swarm::FindMetrics(context);
  options.conditions = context.Find<swarm::conditions::Registry>();
  return std::unique_ptr<swarm::Instance>(std::make_unique<swarm::raft::RaftConsensus>(
      context.runtime(), std::move(options), context.logger(), Around(context),
      [&context](swarm::Status why) { swarm::ReportFatal(context, std::move(why)); }));
}

swarm::Result<std::unique_ptr<swarm::Instance>> CreateTiming(swarm::InstanceContext& context) {
  SWARM_ASSIGN_OR_RETURN(auto* store, context.Require<swarm::Store>(swarm::kStoreRole));
  SWARM_ASSIGN_OR_RETURN(auto* consensus, context.Require<swarm::Consensus>(swarm::kConsensusRole));
  auto* raft = dynamic_cast<swarm::raft::RaftConsensus*>(consensus);
  return std::unique_ptr<swarm::Instance>(std::make_unique<swarm::raft::TimingUnit>(
      raft == nullptr ? nullptr : raft->profile_keeper(), *store,
      raft == nullptr ? nullptr : raft->membership()));
}

swarm::Result<std::unique_ptr<swarm::Instance>> CreateCandidacy(swarm::InstanceContext& context) {
  SWARM_ASSIGN_OR_RETURN(auto* store, context.Require<swarm::Store>(swarm::kStoreRole));
  SWARM_ASSIGN_OR_RETURN(auto* consensus, context.Require<swarm::Consensus>(swarm::kConsensusRole));
  return std::unique_ptr<swarm::Instance>(std::make_unique<swarm::raft::CandidacyUnit>(
      dynamic_cast<swarm::raft::RaftConsensus*>(consensus), *store, context.node()));
}

constexpr swarm::UnitDescriptor kUnits[] = {
    {"consensus/1", swarm::Scope::kManager, "", "", Create},
    {"component/1", swarm::Scope::kLeader, "store/1,consensus/1", "", CreateTiming},
    {"component/1", swarm::Scope::kManager, "store/1,consensus/1", "controlapi", CreateCandidacy},
    swarm::UnitOf<swarm::consensus::SavedWal>(swarm::Scope::kNode),
};

}  // namespace

SWARM_PLUGIN(raft) = {SWARM_PLUGIN_HEADER,
                      "raft",
                      swarm::kSdkVersion,
                      "Raft consensus between managers, compatible with SwarmKit",
                      swarm::Maturity::kStable,
                      swarm::raft::kSettings,
                      std::size(swarm::raft::kSettings),
                      kUnits,
                      std::size(kUnits)};
