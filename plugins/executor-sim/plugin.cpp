// The simulated executor's descriptor.
#include "sim_executor.h"
#include "swarm/fingerprint.h"

namespace {

using swarm::SettingDescriptor;
using swarm::SettingType;

constexpr SettingDescriptor kSettings[] = {
    {"hostname", SettingType::kString, "\"\"",
     "Name that this executor reports for the node. Empty: the node's own name."},
    {"os", SettingType::kString, "linux", "Operating system that the node reports."},
    {"architecture", SettingType::kString, "x86_64", "Architecture that the node reports."},
    {"cpus", SettingType::kInteger, "4", "Number of CPUs that the node offers.", 1, 1'000'000},
    {"memory", SettingType::kBytes, "8GiB", "Memory that the node offers.", 0,
     std::int64_t{1} << 50},
    {"labels", SettingType::kStringMap, "{}",
     "Engine labels of the node, for placement constraints on engine.labels.*."},
    {"prepare_min", SettingType::kDuration, "0s", "Shortest time to prepare a task."},
    {"prepare_max", SettingType::kDuration, "0s", "Longest time to prepare a task."},
    {"start_min", SettingType::kDuration, "0s", "Shortest time to start a task."},
    {"start_max", SettingType::kDuration, "0s", "Longest time to start a task."},
    {"run_min", SettingType::kDuration, "0s",
     "Shortest time that a task runs. 0: until it is stopped."},
    {"run_max", SettingType::kDuration, "0s", "Longest time that a task runs."},
    {"stop_min", SettingType::kDuration, "0s",
     "Shortest time to stop a task, limited by its grace period."},
    {"stop_max", SettingType::kDuration, "0s", "Longest time to stop a task."},
    {"unhealthy_after", SettingType::kDuration, "0s",
     "Time after which a running task becomes unhealthy. 0: never."},
    {"task_millicpus", SettingType::kInteger, "0",
     "Thousandths of a CPU that each running task uses.", 0, 1'000'000},
    {"task_memory", SettingType::kBytes, "0", "Memory that each running task uses.", 0,
     std::int64_t{1} << 50},
    {"prepare_failures", SettingType::kInteger, "0",
     "Number of preparations that fail, out of 1000.", 0, 1000},
    {"start_failures", SettingType::kInteger, "0", "Number of starts that fail, out of 1000.", 0,
     1000},
    {"run_failures", SettingType::kInteger, "0",
     "Number of tasks that fail, out of 1000 that end by themselves.", 0, 1000},
    {"failure_exit_code", SettingType::kInteger, "1", "Exit code of tasks that fail at random.", 1,
     255},
};

constexpr swarm::UnitDescriptor kUnits[] = {
    swarm::UnitOf<swarm::executor_sim::SimExecutor>(swarm::Scope::kInstance),
};

}  // namespace

SWARM_PLUGIN(executor_sim) = {
    SWARM_PLUGIN_HEADER,
    "executor-sim",
    swarm::kSdkVersion,
    "Simulates tasks without running anything, with delays and failures as configured",
    swarm::Maturity::kStable,
    kSettings,
    std::size(kSettings),
    kUnits,
    std::size(kUnits)};
