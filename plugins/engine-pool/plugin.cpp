#include <iterator>

#include "directory.h"
#include "host_service.h"
#include "manager_pool.h"
#include "model/options.h"
#include "swarm/fingerprint.h"
#include "swarm/known_labels.h"
#include "worker_pool.h"

namespace {

using swarm::SettingType;

constexpr swarm::SettingDescriptor kSettings[] = {
    {"engines", SettingType::kStringList, "[]",
     "Addresses of the engines: tcp://host:port or unix:///path. 10.0.0.[1:20]:2376 names twenty."},
    {"engines_file", SettingType::kString, "\"\"",
     "File with more engine addresses, one per line. It is read again when it changes."},
    {"engines_dns", SettingType::kString, "\"\"",
     "Name and port, as engines.example.com:2376. Each of the name's addresses is an engine."},
    {"tls_ca", SettingType::kString, "\"\"",
     "PEM file with the CAs that sign the engines' certificates."},
    {"tls_cert", SettingType::kString, "\"\"",
     "PEM file with the client certificate to present to the engines."},
    {"tls_key", SettingType::kString, "\"\"", "PEM file with the key of that certificate."},
    {"tls_name", SettingType::kString, "\"\"",
     "Name in the engines' certificates. Empty: the host in each engine's address."},
    {"allow_unencrypted_root_access", SettingType::kBool, "false",
     "Also connect to engines over TCP without TLS. Whoever can reach such an engine is root on "
     "its machine."},
    {"docker", SettingType::kStringMap, "{}",
     "Settings of executor-docker for these engines, such as {pull: missing}."},
};

swarm::Result<std::unique_ptr<swarm::Instance>> CreateLabels(swarm::InstanceContext&) {
  return swarm::option::DeclareOptionsOf("engine-pool");
}

constexpr swarm::UnitDescriptor kUnits[] = {
    swarm::UnitOf<swarm::engine_pool::ManagerPool>(swarm::Scope::kManager, swarm::EnginePool::kRole,
                                                   "controlapi"),
    swarm::UnitOf<swarm::engine_pool::Directory>(swarm::Scope::kManager),
    swarm::UnitOf<swarm::engine_pool::WorkerPool>(swarm::Scope::kNode),
    {"component/1", swarm::Scope::kLeader, "store/1", "ca",
     &swarm::engine_pool::HostService::Create},
    {swarm::KnownLabels::kRole, swarm::Scope::kNode, "", "", &CreateLabels},
};

}  // namespace

SWARM_PLUGIN(engine_pool) = {
    SWARM_PLUGIN_HEADER,      "engine-pool",
    swarm::kSdkVersion,       "Adds Docker Engines to the cluster as nodes, given their addresses",
    swarm::Maturity::kStable, kSettings,
    std::size(kSettings),     kUnits,
    std::size(kUnits)};
