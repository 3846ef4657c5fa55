// The gossip introducer's descriptor.
#include <memory>

#include "dialer.h"
#include "introducer.h"
#include "swarm/component.h"
#include "swarm/fingerprint.h"
#include "swarm/plugin.h"

namespace {

using swarm::SettingDescriptor;
using swarm::SettingType;

constexpr std::int64_t kSecond = 1'000'000'000;

constexpr SettingDescriptor kSettings[] = {
    {.key = "interval",
     .type = SettingType::kDuration,
     .default_value = "30s",
     .help = "How often the engines are asked whether they still know each other.",
     .minimum = kSecond,
     .maximum = 3'600 * kSecond},
    {.key = "connect_timeout",
     .type = SettingType::kDuration,
     .default_value = "3s",
     .help = "Longest time to connect to port 7946 of an engine.",
     .minimum = kSecond / 10,
     .maximum = 60 * kSecond},
    {.key = "timeout",
     .type = SettingType::kDuration,
     .default_value = "10s",
     .help = "Longest time that an engine may take to answer.",
     .minimum = kSecond / 10,
     .maximum = 60 * kSecond},
};

swarm::Result<std::unique_ptr<swarm::Instance>> Create(swarm::InstanceContext& host) {
  const swarm::Settings& settings = host.settings();
  const swarm::gossip::IntroducerOptions options{settings.GetDuration("interval")};
  swarm::gossip::DialerOptions dialer;
  dialer.connect_timeout = settings.GetDuration("connect_timeout");
  dialer.timeout = settings.GetDuration("timeout");
  return swarm::MakeComponent(
      host, {"gossip", {swarm::Table::kCluster, swarm::Table::kNode}},
      [options, dialer, &runtime = host.runtime()](swarm::ComponentContext& context) {
        return std::make_unique<swarm::gossip::Introducer>(
            context, options, swarm::gossip::MakeSocketDialer(runtime, dialer));
      });
}

constexpr swarm::UnitDescriptor kUnits[] = {
    {"component/1", swarm::Scope::kLeader, "store/1", "keymanager", &Create},
};

}  // namespace

SWARM_PLUGIN(gossip) = {
    SWARM_PLUGIN_HEADER,
    "gossip",
    swarm::kSdkVersion,
    "Introduces Docker Engines to each other, so that their overlay networks connect",
    swarm::Maturity::kStable,
    kSettings,
    std::size(kSettings),
    kUnits,
    std::size(kUnits)};
