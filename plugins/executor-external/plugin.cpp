// The external executor's descriptor.
#include <cstdint>
#include <iterator>

#include "external_executor.h"
#include "plugins_service.h"
#include "supervisor/settings.h"
#include "swarm/fingerprint.h"

namespace {

using swarm::SettingType;
namespace external = swarm::executor_external;

constexpr std::int64_t kSecond = 1'000'000'000;

constexpr swarm::SettingDescriptor kSettings[] = {
    {"command", SettingType::kStringList, nullptr,
     "The program that runs the tasks, and its arguments. It serves swarm_executor.proto."},
    {.key = "environment",
     .type = SettingType::kStringMap,
     .default_value = "{}",
     .help = "Variables for the program, besides PATH, HOME, LANG and TMPDIR of swarmd.",
     .secret = true},
    {"timeout", SettingType::kDuration, "10s",
     "Longest wait for the program to listen, and for each short call. A program that does not "
     "answer its health probe in this time is replaced.",
     kSecond / 10, 3600 * kSecond},
    {"start_timeout", SettingType::kDuration, "10m",
     "Longest wait for the program to prepare a task, and to start it. The task then fails.",
     kSecond / 10, 86400 * kSecond},
    swarm::supervisor::kStateDirSetting,
    swarm::supervisor::kLabelsSetting,
    swarm::supervisor::kCpusSetting,
    swarm::supervisor::kMemorySetting,
};

constexpr swarm::UnitDescriptor kUnits[] = {
    swarm::UnitOf<external::ExternalExecutor>(swarm::Scope::kInstance, external::Programs::kRole),
    swarm::UnitOf<external::PluginsService>(swarm::Scope::kNode),
};

}  // namespace

SWARM_PLUGIN(executor_external) = {
    SWARM_PLUGIN_HEADER,      "executor-external",
    swarm::kSdkVersion,       "Runs tasks through a program in any language",
    swarm::Maturity::kStable, kSettings,
    std::size(kSettings),     kUnits,
    std::size(kUnits)};
