#include <iterator>

#include "docker_api.h"

namespace {

using swarm::SettingType;

constexpr swarm::SettingDescriptor kSettings[] = {
    {"engine", SettingType::kString, "\"\"",
     "Socket of this node's Docker Engine, as unix:///run/docker.sock. Clients then see its "
     "containers, images and volumes too. Whoever may use it can do anything on this machine. "
     "Empty: none."},
    {"listen", SettingType::kString, "\"\"",
     "Address for clients on other machines, as 0.0.0.0:2376. They need a certificate. Empty: only "
     "the local socket."},
    {"tls_certificate", SettingType::kString, "\"\"",
     "PEM file with the certificate that clients on other machines are shown."},
    {"tls_key", SettingType::kString, "\"\"", "PEM file with its key."},
    {"tls_ca", SettingType::kString, "\"\"",
     "PEM file with the authority that signs the certificates of those clients."},
    {"plain_http", SettingType::kStringList, "[]", "Registries without TLS, each as host:port."},
    {"registry_ca", SettingType::kString, "\"\"",
     "PEM file with the authorities that registries are trusted by. Empty: the machine's."},
};

constexpr swarm::UnitDescriptor kUnits[] = {
    swarm::UnitOf<swarm::dockerapi::DockerApi>(
        swarm::Scope::kManager, swarm::dockerapi::Reception::kRole, "controlapi,engine-pool"),
    swarm::UnitOf<swarm::dockerapi::ReceptionUnit>(swarm::Scope::kNode),
};

}  // namespace

SWARM_PLUGIN(dockerapi) = {
    SWARM_PLUGIN_HEADER,      "dockerapi",
    swarm::kSdkVersion,       "Serves docker and other clients of Docker's HTTP API",
    swarm::Maturity::kStable, kSettings,
    std::size(kSettings),     kUnits,
    std::size(kUnits)};
