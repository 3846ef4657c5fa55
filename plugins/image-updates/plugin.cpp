// The descriptor of the component that rolls out new images.
#include "swarm/plugin.h"
#include "image_updates.h"
#include "model/options.h"
#include "options.h"
#include "registry/transport.h"
#include "swarm/component.h"
#include "swarm/fingerprint.h"
#include "swarm/known_labels.h"

namespace {

using swarm::SettingDescriptor;
using swarm::SettingType;

constexpr std::int64_t kSecond = 1'000'000'000;
constexpr swarm::Duration kRegistryTimeout = std::chrono::seconds(20);

constexpr SettingDescriptor kSettings[] = {
    {"interval", SettingType::kDuration, "5m", "How often each image is checked in its registry.",
     kSecond * 10, kSecond * 3600 * 24 * 30},
    {"questions_per_minute", SettingType::kInteger, "60",
     "Maximum number of requests per minute to all registries together. With many images, each "
     "image is checked less often.",
     1, 6000},
    {"logins", SettingType::kStringMap, "{}",
     "Logins by registry: {\"registry.example:5000\": \"name:password\"}. They are used if a "
     "service has none, or if the registry refuses the service's.",
     0, 0, "", true},
    {"mirrors", SettingType::kStringMap, "{}",
     "Registries that are asked first, by registry: {docker.io: \"mirror.example,10.0.0.5:5000\"}. "
     "Their tags must not be older than the registry's."},
    {"plain_http", SettingType::kStringList, "[]",
     "Registries, mirrors and login servers without TLS, each as host:port. Loopback addresses "
     "need no entry."},
    {"tls_ca", SettingType::kString, "\"\"",
     "PEM file with CA certificates that are trusted in addition to the system's."},
};

swarm::Result<std::unique_ptr<swarm::Instance>> Create(swarm::InstanceContext& host) {
  namespace image_updates = swarm::image_updates;
  SWARM_ASSIGN_OR_RETURN(image_updates::Options options,
                         image_updates::OptionsFrom(host.settings()));
  options.node = host.Find<swarm::registry::NodeSettings>();
  std::string authorities =
      swarm::registry::AuthoritiesOf(options.node) +
      swarm::registry::ReadAuthorities(host.runtime().files(), options.tls_ca, host.logger());
  return swarm::MakeComponent(
      host, {"image-updates", {swarm::Table::kService}},
      [&host, author = swarm::automation::Author(host, "image-updates"),
       options = std::move(options),
       authorities = std::move(authorities)](swarm::ComponentContext& context) {
        auto transport =
            swarm::registry::MakeTransport(host.runtime(), kRegistryTimeout, authorities);
        return std::make_unique<image_updates::ImageUpdates>(context, host.runtime().clock(),
                                                             options, std::move(transport), author);
      });
}

swarm::Result<std::unique_ptr<swarm::Instance>> CreateLabels(swarm::InstanceContext& /*host*/) {
  return swarm::option::DeclareOptionsOf("image-updates");
}

constexpr swarm::UnitDescriptor kUnits[] = {
    {"component/1", swarm::Scope::kLeader, "store/1", "", &Create},
    {swarm::KnownLabels::kRole, swarm::Scope::kNode, "", "", &CreateLabels},
};

}  // namespace

SWARM_PLUGIN(image_updates) = {
    SWARM_PLUGIN_HEADER,
    "image-updates",
    swarm::kSdkVersion,
    "Updates services when their tag points to a new image in the registry",
    swarm::Maturity::kStable,
    kSettings,
    std::size(kSettings),
    kUnits,
    std::size(kUnits)};
