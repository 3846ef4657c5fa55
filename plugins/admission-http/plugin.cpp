// The descriptor of the plugin admission-http.
#include <iterator>

#include "admission_http.h"
#include "stored_servers.h"
#include "swarm/fingerprint.h"
#include "swarm/problems.h"

namespace {

swarm::Result<std::unique_ptr<swarm::Instance>> CreateProblemCheck(
    swarm::InstanceContext& /*host*/) {
  return swarm::DeclareProblems(swarm::admission_http::kServers.Unreadable());
}

constexpr swarm::UnitDescriptor kUnits[] = {
    swarm::UnitOf<swarm::admission_http::AdmissionHttp>(swarm::Scope::kManager, "store/1"),
    {swarm::ProblemCheck::kRole, swarm::Scope::kNode, "", "", &CreateProblemCheck},
};

}  // namespace

SWARM_PLUGIN(admission_http) = {SWARM_PLUGIN_HEADER,
                                "admission-http",
                                swarm::kSdkVersion,
                                "Asks HTTP servers about each new or changed service",
                                swarm::Maturity::kAlpha,
                                nullptr,
                                0,
                                kUnits,
                                std::size(kUnits)};
