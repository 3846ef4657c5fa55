// The process executor's descriptor.
#include <limits>

#include "process_executor.h"

namespace {

using swarm::SettingDescriptor;
using swarm::SettingType;

constexpr std::int64_t kGibi = 1LL << 30;

constexpr SettingDescriptor kSettings[] = {
    {"hostname", SettingType::kString, "\"\"",
     "Name that this executor reports for the node. Empty: the node's own name."},
    {"state_dir", SettingType::kString, "\"\"",
     "Folder for the tasks' files. Empty: a folder in the node's state folder."},
    {"helper", SettingType::kString, "\"\"",
     "Path of the program swarm-task. Empty: look for it next to the plugin and next to swarmd."},
    {"labels", SettingType::kStringMap, "{}",
     "Engine labels of the node, for placement constraints on engine.labels.*."},
    {"cpus", SettingType::kInteger, "0",
     "Number of CPUs that the node offers. 0: all that swarmd may use.", 0, 65536},
    {"memory", SettingType::kBytes, "0",
     "Memory that the node offers. 0: all of the machine's memory.", 0,
     std::numeric_limits<std::int64_t>::max()},
    {"log_file_size", SettingType::kBytes, "10MiB",
     "Size at which a task's output continues in a new file.", 16 * 1024, 1024 * kGibi},
    {"log_files", SettingType::kInteger, "5", "Number of output files to keep for each task.", 1,
     1000},
    {"user", SettingType::kString, "\"\"",
     "User for tasks that do not set one: a name or uid, optionally with :group. Empty: the user "
     "swarmd runs as."},
    {"capabilities", SettingType::kStringList,
     "[CHOWN, DAC_OVERRIDE, FSETID, FOWNER, MKNOD, NET_RAW, SETGID, SETUID, SETFCAP, SETPCAP, "
     "NET_BIND_SERVICE, SYS_CHROOT, KILL, AUDIT_WRITE]",
     "Capabilities of tasks that run as root, and the most that other tasks can gain. A task can "
     "add or drop capabilities. [ALL]: all that swarmd has."},
    {"no_new_privileges", SettingType::kBool, "false",
     "Set no_new_privs for every task, so that setuid programs and file capabilities grant "
     "nothing."},
    {"cgroup_parent", SettingType::kString, "swarmd",
     "Control group in which each task gets its own. It is created if it is missing. Empty: use no "
     "control groups."},
    {"unenforced_limits", SettingType::kChoice, "reject",
     "Treatment of a task whose limits this node cannot enforce. reject: reject the task. run: run "
     "it without the limits and say so in its output.",
     0, 0, "reject,run"},
    {"orphans_after", SettingType::kDuration, "10m",
     "Time after the start when tasks that no manager has asked for are stopped and removed. 0: "
     "never.",
     0, 365LL * 24 * 3600 * 1'000'000'000},
};

constexpr swarm::UnitDescriptor kUnits[] = {
    swarm::UnitOf<swarm::executor_process::ProcessExecutor>(swarm::Scope::kInstance),
};

}  // namespace

SWARM_PLUGIN(executor_process) = {
    SWARM_PLUGIN_HEADER,      "executor-process",
    swarm::kSdkVersion,       "Runs tasks as plain processes of the machine",
    swarm::Maturity::kStable, kSettings,
    std::size(kSettings),     kUnits,
    std::size(kUnits)};
