#include "swarm/plugin.h"

#include <iterator>
#include <memory>
#include <utility>

#include "etcd_consensus.h"
#include "options.h"
#include "saved_log.h"
#include "swarm/fingerprint.h"

namespace {

swarm::Result<std::unique_ptr<swarm::Instance>> CreateSavedLog(swarm::InstanceContext& context) {
  SWARM_ASSIGN_OR_RETURN(auto made, swarm::etcd::EtcdSavedLog::Make(context));
  return std::unique_ptr<swarm::Instance>(std::move(made));
}

constexpr swarm::UnitDescriptor kUnits[] = {
    swarm::UnitOf<swarm::etcd::EtcdConsensus>(swarm::Scope::kManager),
    {swarm::SavedLog::kRole, swarm::Scope::kNode, "", "", CreateSavedLog},
};

}  // namespace

SWARM_PLUGIN(consensus_etcd) = {SWARM_PLUGIN_HEADER,
                                "consensus-etcd",
                                swarm::kSdkVersion,
                                "Consensus between managers through a log in etcd",
                                swarm::Maturity::kStable,
                                swarm::etcd::kSettings,
                                std::size(swarm::etcd::kSettings),
                                kUnits,
                                std::size(kUnits)};
