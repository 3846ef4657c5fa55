// The key manager's descriptor.
#include "swarm/plugin.h"

#include "key_manager.h"
#include "swarm/component.h"
#include "swarm/fingerprint.h"

namespace {

using swarm::SettingDescriptor;
using swarm::SettingType;

constexpr SettingDescriptor kSettings[] = {
    {.key = "rotation",
     .type = SettingType::kDuration,
     .default_value = "12h",
     .help = "How often the oldest key of each kind is replaced. A node that misses two rotations "
             "in a row cannot talk to the others until it receives the current keys.",
     .minimum = 1'000'000'000,
     .maximum = 1'000LL * 3'600 * 1'000'000'000},
};

swarm::Result<std::unique_ptr<swarm::Instance>> Create(swarm::InstanceContext& host) {
  const swarm::keymanager::KeyManagerOptions options{host.settings().GetDuration("rotation")};
  return swarm::MakeComponent(
      host, {"keymanager", {swarm::Table::kCluster}}, [options](swarm::ComponentContext& context) {
        return std::make_unique<swarm::keymanager::KeyManager>(context, options);
      });
}

constexpr swarm::UnitDescriptor kUnits[] = {
    {"component/1", swarm::Scope::kLeader, "store/1", "", &Create},
};

}  // namespace

SWARM_PLUGIN(keymanager) = {
    SWARM_PLUGIN_HEADER,
    "keymanager",
    swarm::kSdkVersion,
    "Creates and rotates the keys that encrypt network traffic between nodes",
    swarm::Maturity::kStable,
    kSettings,
    std::size(kSettings),
    kUnits,
    std::size(kUnits)};
