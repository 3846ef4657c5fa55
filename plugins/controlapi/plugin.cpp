#include <iterator>

#include "control_api.h"
#include "monitor_unit.h"
#include "problem_service.h"
#include "secret_driver/drivers.h"
#include "swarm/fingerprint.h"
#include "swarm/provides.h"
#include "watch_api.h"

namespace {

constexpr swarm::SettingDescriptor kSettings[] = {swarm::secret_driver::kFolderSetting};
constexpr swarm::UnitDescriptor kUnits[] = {
    swarm::UnitOf<swarm::controlapi::ControlApi>(
        swarm::Scope::kManager, "store/1,consensus/1,identity/1,swarmd.service-monitor/1",
        "admission-http"),
    swarm::UnitOf<swarm::controlapi::WatchApi>(swarm::Scope::kManager, "store/1,consensus/1"),
    swarm::UnitOf<swarm::controlapi::MonitorUnit>(swarm::Scope::kManager, "store/1"),
    swarm::UnitOf<swarm::controlapi::ProblemService>(swarm::Scope::kManager,
                                                     "store/1,swarmd.service-monitor/1"),
};

}  // namespace

SWARM_PLUGIN(controlapi) = {
    SWARM_PLUGIN_HEADER,      "controlapi",
    swarm::kSdkVersion,       "Serves SwarmKit's control API to swarmctl and other clients",
    swarm::Maturity::kStable, kSettings,
    std::size(kSettings),     kUnits,
    std::size(kUnits)};
