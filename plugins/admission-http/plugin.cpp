// The descriptor of the plugin admission-http.
#include <iterator>

#include "admission_http.h"
#include "swarm/fingerprint.h"

namespace {

constexpr swarm::UnitDescriptor kUnits[] = {
    swarm::UnitOf<swarm::admission_http::AdmissionHttp>(swarm::Scope::kManager, "store/1"),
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
