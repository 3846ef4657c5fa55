// The OCI executor's descriptor.
#include "oci_executor.h"
#include "requirements.h"
#include "supervisor/settings.h"
#include "swarm/fingerprint.h"

namespace {

using swarm::SettingDescriptor;
using swarm::SettingType;
namespace supervisor = swarm::supervisor;

constexpr SettingDescriptor kSettings[] = {
    {"runtime", SettingType::kString, "crun",
     "The OCI runtime: a path, or the name of a program in the usual folders, such as crun or "
     "runc."},
    {"runtimes", SettingType::kStringList, "[crun, runc, runsc, nvidia=nvidia-container-runtime]",
     "The runtimes that a service may name, if they are installed: PROGRAM or NAME=PROGRAM."},
    {"cdi_dirs", SettingType::kStringList, "[/etc/cdi, /var/run/cdi]",
     "Folders with the files that describe CDI devices and GPUs."},
    {"runtime_dir", SettingType::kString, "/run/swarmd",
     "Folder on a tmpfs in which the runtime keeps its state."},
    {"init", SettingType::kString, "catatonit",
     "Static program that is the first process of containers whose service asks for init."},
    {"seccomp_profile", SettingType::kString, "/usr/share/containers/seccomp.json",
     "Seccomp profile, in Docker's format, of containers whose service names none."},
    {"allow", SettingType::kStringList, "[]",
     "Privileges that Docker Swarm lacks and that tasks may request: privileged, "
     "device:PATTERN, host-namespace:TYPE or gpus."},
    supervisor::kHostnameSetting,
    supervisor::kStateDirSetting,
    {"helper", SettingType::kString, "\"\"",
     "Path of the program swarm-container. Empty: look for it next to the plugin and next to "
     "swarmd."},
    supervisor::kLabelsSetting,
    supervisor::kCpusSetting,
    supervisor::kMemorySetting,
    supervisor::kLogFileSizeSetting,
    supervisor::kLogFilesSetting,
    supervisor::kCapabilitiesSetting,
    supervisor::kNoNewPrivilegesSetting,
    {"cgroup_parent", SettingType::kString, "swarmd",
     "Parent cgroup of the containers' cgroups. It is created if it is missing."},
    supervisor::kUnenforcedLimitsSetting,
    supervisor::kOrphansAfterSetting,
    supervisor::kHelperTimeoutSetting,
};

constexpr swarm::UnitDescriptor kUnits[] = {
    swarm::UnitOf<swarm::executor_oci::OciExecutor>(swarm::Scope::kInstance),
    swarm::machine_check::UnitFor<&swarm::executor_oci::CheckMachine>(),
};

}  // namespace

SWARM_PLUGIN(executor_oci) = {
    SWARM_PLUGIN_HEADER,      "executor-oci",
    swarm::kSdkVersion,       "Runs tasks as containers of an OCI runtime, without a daemon",
    swarm::Maturity::kStable, kSettings,
    std::size(kSettings),     kUnits,
    std::size(kUnits)};
