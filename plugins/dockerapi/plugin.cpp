#include <iterator>

#include "attach/node_tasks.h"
#include "swarm/fingerprint.h"
#include "units.h"

namespace {

using swarm::SettingType;

constexpr swarm::SettingDescriptor kSettings[] = {
    {"engine", SettingType::kString, "auto",
     "Socket of this node's Docker Engine, as unix:///run/docker.sock. Clients then see its "
     "containers, images, networks and volumes too, and can do anything on this machine. auto: "
     "the unix socket of the executor docker, if there is one. Empty: none."},
    {"listen", SettingType::kString, "\"\"",
     "Address for clients on other machines, as 0.0.0.0:2376. They need a grant, or a "
     "certificate of tls_ca. Empty: only the local socket."},
    {"tls_certificate", SettingType::kString, "\"\"",
     "PEM file with the certificate that is presented to clients on other machines. Empty: a "
     "certificate from the cluster's CA, which clients with a grant trust."},
    {"tls_key", SettingType::kString, "\"\"", "PEM file with the key of tls_certificate."},
    {"tls_ca", SettingType::kString, "\"\"",
     "PEM file with the CA whose client certificates get full access."},
    {"tls_names", SettingType::kStringList, "[]",
     "Host names and IP addresses for the cluster's certificate, besides those of this machine."},
    {"plain_http", SettingType::kStringList, "[]",
     "Registries without TLS, each as host:port. Loopback addresses need no entry."},
    {"registry_ca", SettingType::kString, "\"\"",
     "PEM file with CA certificates for registries, trusted in addition to the system's."},
    swarm::dockerapi::kTaskSocketSetting,
    swarm::dockerapi::kLinkDockerSockSetting,
};

constexpr swarm::UnitDescriptor kUnits[] = {
    swarm::UnitOf<swarm::dockerapi::ManagerUnit>(
        swarm::Scope::kManager, "dockerapi-server/1,store/1", "controlapi,engine-pool"),
    swarm::UnitOf<swarm::dockerapi::NodeTasksUnit>(swarm::Scope::kNode),
    swarm::UnitOf<swarm::dockerapi::LocalSocket>(swarm::Scope::kNode),
    swarm::UnitOf<swarm::dockerapi::ListenerUnit>(swarm::Scope::kNode,
                                                  "task-observer/1,docker-socket/1",
                                                  "access,admission-policy,agent,audit,images"),
};

}  // namespace

SWARM_PLUGIN(dockerapi) = {
    SWARM_PLUGIN_HEADER,      "dockerapi",
    swarm::kSdkVersion,       "Serves docker and other clients of Docker's HTTP API",
    swarm::Maturity::kStable, kSettings,
    std::size(kSettings),     kUnits,
    std::size(kUnits)};
