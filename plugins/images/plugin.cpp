#include <cstdint>
#include <iterator>

#include "cache_service.h"
#include "catalog.h"
#include "client_images.h"
#include "node_images.h"
#include "node_registries.h"
#include "service/image_pins.h"
#include "swarm/fingerprint.h"
#include "swarm/problems.h"

namespace {

using swarm::Scope;
using swarm::SettingType;
using swarm::UnitOf;
namespace sharing = swarm::image_sharing;

constexpr std::int64_t kSecond = 1'000'000'000;

constexpr swarm::SettingDescriptor kSettings[] = {
    {"pull", SettingType::kChoice, "always",
     "When to resolve a tag at its registry. always: whenever a service pulls, but use "
     "the cluster's image if the registry fails. missing: only if this node has no such image. "
     "never: use only images of this node and of other nodes.",
     0, 0, "always,missing,never"},
    {"mirrors", SettingType::kStringMap, "{}",
     "For each registry, the mirrors to try first, separated by commas: {docker.io: "
     "\"mirror.example.com:5000\"}."},
    {"plain_http", SettingType::kStringList, "[]",
     "Registries and mirrors without TLS, as host:port. Those on loopback need not be named."},
    {"authorities", SettingType::kStringList, "[]",
     "PEM files with CAs that sign the certificates of registries, in addition to the system's "
     "CAs."},
    {"client_certificates", SettingType::kStringMap, "{}",
     "For each registry or mirror, a PEM file with the client certificate and its key."},
    {"docker_config", SettingType::kString, "\"\"",
     "A config.json of Docker's client with this node's own logins and credential helpers. They "
     "are used if a service has no login, or if that is refused. Empty: none."},
    {"platform", SettingType::kString, "\"\"",
     "Platform of the images to pull, such as linux/arm/v7. Empty: this machine's."},
    {"parallel_downloads", SettingType::kInteger, "4", "How many blobs are downloaded at once.", 1,
     32},
    {"timeout", SettingType::kDuration, "30s",
     "Longest wait for a registry's answer, or for the next bytes of a download.", kSecond,
     3600 * kSecond},
    {"collect_above", SettingType::kInteger, "85",
     "Unused images are removed when the disk is fuller than this percentage. 100: never.", 1, 100},
    {"collect_down_to", SettingType::kInteger, "80",
     "Disk usage in percent at which the removal of unused images stops.", 0, 100},
    {"copy_pulled", SettingType::kBool, "true",
     "As a manager, also pull the images that other nodes have pulled for their tasks, so that the "
     "cluster can run them while their registry is unavailable."},
};

constexpr const char* kNeedsImages = swarm::images::Images::kRole;

swarm::Result<std::unique_ptr<swarm::Instance>> CreateProblemCheck(
    swarm::InstanceContext& /*host*/) {
  return swarm::DeclareProblems(sharing::UnreadableImages());
}

swarm::Result<std::unique_ptr<swarm::Instance>> CreatePinCheck(swarm::InstanceContext& /*host*/) {
  return swarm::DeclareProblems(swarm::services::kImagePins.Unreadable());
}

constexpr swarm::UnitDescriptor kUnits[] = {
    UnitOf<sharing::NodeRegistries>(Scope::kNode),
    UnitOf<sharing::NodeImages>(Scope::kNode, swarm::registry::NodeSettings::kRole),
    UnitOf<sharing::NodeArchives>(Scope::kNode, kNeedsImages),
    UnitOf<sharing::ClientImages>(Scope::kNode, kNeedsImages),
    UnitOf<sharing::WorkerLink>(Scope::kNode, kNeedsImages),
    UnitOf<sharing::ManagerLink>(Scope::kManager, kNeedsImages),
    {"component/1", Scope::kLeader, "store/1", "", &sharing::CreateCacheService},
    {swarm::ProblemCheck::kRole, swarm::Scope::kNode, "", "", &CreateProblemCheck},
    {swarm::ProblemCheck::kRole, swarm::Scope::kNode, "", "", &CreatePinCheck},
};

}  // namespace

SWARM_PLUGIN(images) = {
    SWARM_PLUGIN_HEADER,      "images",
    swarm::kSdkVersion,       "Keeps the images of a node and shares them within the cluster",
    swarm::Maturity::kStable, kSettings,
    std::size(kSettings),     kUnits,
    std::size(kUnits)};
