// The admission policy's descriptor.
#include "admission_policy.h"
#include "swarm/fingerprint.h"

namespace {

using swarm::SettingDescriptor;
using swarm::SettingType;

constexpr SettingDescriptor kSettings[] = {
    {"rules", SettingType::kStringList, "[]",
     "Who may have what, each as \"service=vpn-* allow=privileged,device:/dev/net/tun\". A service "
     "may have what any rule permits. Empty: nobody gets more than Docker Swarm gives."},
    {"restrict", SettingType::kStringList, "[]",
     "What Docker Swarm gives to every service but needs a rule here: capability, mount, "
     "host-network, security-profile, executor, driver."},
};

constexpr swarm::UnitDescriptor kUnits[] = {
    swarm::UnitOf<swarm::admission_policy::AdmissionPolicy>(swarm::Scope::kNode),
    swarm::UnitOf<swarm::admission_policy::SharedPolicy>(swarm::Scope::kNode),
};

}  // namespace

SWARM_PLUGIN(admission_policy) = {
    SWARM_PLUGIN_HEADER,      "admission-policy",
    swarm::kSdkVersion,       "Decides which services may have devices, privileges and folders",
    swarm::Maturity::kStable, kSettings,
    std::size(kSettings),     kUnits,
    std::size(kUnits)};
