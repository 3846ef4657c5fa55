// The plan tells a supervisor how to run one task. The executor passes it through an in-memory
// file, so that neither the environment nor secrets are on disk or on a command line. This code is
// plain POSIX, because the helper program shares it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace swarm::supervisor {

// A cgroup that is created for the task, and that the task's process enters.
struct PlanGroup {
  struct File {
    std::string name;
    std::string value;
    bool required = true;  // if false, a missing file is only noted in the task's logs
  };
  std::string folder;
  std::vector<File> files;
};

struct PlanMount {
  enum class Kind : std::int64_t { kBind, kVolume, kTmpfs };
  enum class Propagation : std::int64_t { kPrivate, kSlave, kShared };
  Kind kind = Kind::kBind;
  std::string source;  // for a volume, its folder, which is created if absent
  std::string target;
  bool read_only = false;
  bool recursive = true;            // include the mounts below the source
  bool read_only_recursive = true;  // `read_only` also applies to those mounts
  bool create_source = false;
  Propagation propagation = Propagation::kPrivate;
  bool propagation_recursive = true;
  bool executable = false;  // only for tmpfs
  // Only for tmpfs: true if the service sets no mode, so that "mode=" in `options` is the default.
  bool default_mode = false;
  std::string options;      // "mode=...,size=..." for tmpfs, or a volume's option `o`
  std::string subpath;      // only for a volume
  bool copy_image = false;  // an empty volume gets the image's files at the target
  // A volume's options `type` and `device`. If they are set, the device is mounted instead of
  // `source`.
  std::string type;
  std::string device;
  std::string label;  // the SELinux label that the source's files get; may be empty
};

// A secret or a config.
struct PlanFile {
  std::string target;  // absolute
  std::int64_t user = 0;
  std::int64_t group = 0;
  std::int64_t mode = 0;
  std::string data;
};

struct PlanLimit {
  std::int64_t resource = 0;  // RLIMIT_...
  std::int64_t soft = 0;      // -1 means no limit
  std::int64_t hard = 0;
  std::string name;
};

// Durations in nanoseconds.
struct PlanHealth {
  std::vector<std::string> command;  // if empty, health is not checked
  std::int64_t interval = 0;
  std::int64_t timeout = 0;
  std::int64_t retries = 0;
  std::int64_t start_period = 0;
  std::int64_t start_interval = 0;
};

// An entry of "mounts" in the runtime specification.
struct RuntimeMount {
  std::string target;
  std::string type;
  std::string source;
  std::vector<std::string> options;
};

// A namespace of another task that a container enters.
struct PlanJoin {
  std::string name;  // as in /proc/PID/ns
  std::string task_id;
  std::int64_t pid = 0;
};

// What an OCI runtime needs beyond the plan's other fields. `config` and `process` are JSON objects
// of the runtime specification. They lack what depends on the image's files.
struct PlanContainer {
  std::string id;
  std::string runtime;  // path of the program
  std::string runtime_root;
  std::vector<std::string> layers;   // the base layer first
  std::string config;                // without "process" and "mounts"
  std::string process;               // without "user", "args", "env", "cwd" and "terminal"
  std::string privileged_process;    // `process` with all capabilities; empty unless hooks need it
  std::vector<RuntimeMount> mounts;  // in the order of mounting
  std::vector<std::string> init;     // arguments that precede the task's command
  bool terminal = false;
  std::vector<PlanJoin> joins;
  std::int64_t umask = -1;  // if negative, the runtime's default
  std::string mount_label;  // the SELinux label of the container's own files; may be empty
};

struct Plan {
  std::vector<std::string> command;
  std::vector<std::string> environment;
  std::string directory;  // if empty, the task's own working folder
  std::string user;       // if empty, the executor's user
  std::vector<std::string> groups;
  bool restrict_capabilities = false;
  std::uint64_t capabilities = 0;  // a bit mask of the capabilities that the process may have
  bool no_new_privileges = false;
  std::vector<PlanLimit> limits;
  std::int64_t oom_score_adjustment = 0;
  std::string hostname;      // if empty, the machine's hostname
  bool own_network = false;  // the executor connects the network before the command starts
  bool read_only = false;
  bool open_stdin = false;
  std::vector<PlanMount> mounts;
  std::vector<PlanFile> files;
  std::vector<PlanGroup> control_groups;
  std::string oom_events;  // a file with a line "oom_kill N"; may be empty
  bool keep_output = true;
  std::int64_t output_size = 0;    // the size limit of one log file
  std::int64_t output_files = 0;   // the number of log files to keep
  std::vector<std::string> notes;  // messages to write to the task's logs
  // The settings of swarm-logs (log_shipping.h). If empty, the logs stay on the node.
  std::vector<std::string> log_shipping;
  PlanHealth health;
  PlanContainer container;  // empty unless the task is a container

  // Whether the process needs a mount namespace of its own.
  bool private_mounts() const { return !mounts.empty() || !files.empty() || read_only; }
};

std::string EncodePlan(const Plan& plan);
// Returns nothing if the text is not exactly one plan.
std::optional<Plan> DecodePlan(std::string_view text);

}  // namespace swarm::supervisor
