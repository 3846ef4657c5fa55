// The Docker executor's descriptor.
#include "docker_executor.h"
#include "swarm/fingerprint.h"

namespace {

using swarm::SettingDescriptor;
using swarm::SettingType;

constexpr std::int64_t kMillisecond = 1'000'000;
constexpr std::int64_t kHour = 3'600'000'000'000;

constexpr SettingDescriptor kSettings[] = {
    {"engine", SettingType::kString, "unix:///var/run/docker.sock",
     "Address of the Docker Engine: unix:///path or tcp://host:port."},
    {"tls", SettingType::kBool, "false",
     "Use TLS for a tcp address and trust the system's CAs. Each of the next four keys also turns "
     "TLS on."},
    {"tls_ca", SettingType::kString, "\"\"", "PEM file with the CAs to trust."},
    {"tls_cert", SettingType::kString, "\"\"",
     "PEM file with the certificate that swarmd presents."},
    {"tls_key", SettingType::kString, "\"\"", "PEM file with the private key of tls_cert."},
    {"tls_name", SettingType::kString, "\"\"",
     "Name in the engine's certificate. Empty: the host in the engine's address."},
    {"hostname", SettingType::kString, "\"\"", "Name of the node. Empty: the engine's hostname."},
    {"pull", SettingType::kChoice, "always",
     "When to pull images. always: whenever a service pulls, but use the engine's image if the "
     "registry "
     "fails. missing: only if the engine has no such image.",
     0, 0, "always,missing,never"},
    {"pull_timeout", SettingType::kDuration, "0s", "Longest time for one pull. 0: unlimited.", 0,
     24 * kHour},
    {"pull_idle_timeout", SettingType::kDuration, "5m",
     "Longest time that a pull may go without progress.", 1000 * kMillisecond, 24 * kHour},
    {"connect_timeout", SettingType::kDuration, "10s", "Longest time to connect to the engine.",
     kMillisecond, kHour},
    {"call_timeout", SettingType::kDuration, "1m",
     "Longest time for a short call to the engine. Creating, starting or removing a container may "
     "take five times as long, and stopping one its grace period plus a minute.",
     kMillisecond, 24 * kHour},
    {"reconnect_maximum", SettingType::kDuration, "10s",
     "Longest wait between two attempts to reach an engine that is down.", kMillisecond, kHour},
    {"poll_interval", SettingType::kDuration, "30s",
     "How often all containers are checked, in case an event was missed.", 100 * kMillisecond,
     kHour},
    {"payload_dir", SettingType::kString, "/run/swarmd/docker",
     "Folder for secrets and configs if the engine runs on this machine. The engine must see it "
     "under the same path. If it is not in memory, swarmd mounts a tmpfs there. Empty: copy "
     "secrets and configs into the containers."},
    {"gate", SettingType::kString, "\"\"",
     "Path of the program swarm-gate, which containers on the node's own networks run first. The "
     "engine must see it under the same path. Empty: look for it next to the plugin and next to "
     "swarmd."},
    {"allow", SettingType::kStringList, "[]",
     "Privileges that Docker Swarm lacks and that tasks on this node may request by label: "
     "privileged, device:/dev/ttyUSB*, host-namespace:pid, gpus. Empty: nothing."},
    {"remote_secrets", SettingType::kBool, "false",
     "Also copy secrets into containers if payload_dir cannot be used. They are then stored on the "
     "engine's disk."},
    {"others_reserve", SettingType::kBool, "false",
     "Offer tasks only what other running containers leave: their limits of memory and CPU are "
     "subtracted."},
    {"overcommit", SettingType::kInteger, "0",
     "Percentage by which the reservations of tasks may exceed the machine's CPUs and memory.", -90,
     1000},
};

constexpr swarm::UnitDescriptor kUnits[] = {
    swarm::UnitOf<swarm::executor_docker::DockerExecutor>(swarm::Scope::kInstance),
};

}  // namespace

SWARM_PLUGIN(executor_docker) = {
    SWARM_PLUGIN_HEADER,      "executor-docker",
    swarm::kSdkVersion,       "Runs tasks as containers of a Docker Engine",
    swarm::Maturity::kStable, kSettings,
    std::size(kSettings),     kUnits,
    std::size(kUnits)};
