// Reads the state of one task's process from its folder, which is the source of truth after any
// restart.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "swarm/files.h"
#include "swarm/status.h"

namespace swarm::supervisor {

// The content of the pid file that the task's supervisor writes. The supervisor's executable is
// called the "helper program" below.
struct ProcessRecord {
  std::string boot_id;
  std::int32_t supervisor = 0;
  std::uint64_t supervisor_start = 0;
  std::int32_t process = 0;
  std::uint64_t process_start = 0;
};

enum class ProcessState : std::uint8_t {
  kAbsent,       // nothing prepared
  kPrepared,     // not started
  kStarting,     // the helper is running and has not yet reported a result
  kUnconnected,  // the process waits for the task's network
  kRunning,
  kExited,  // exited with a known status
  kFailed,  // could not be started
  kLost,    // gone without a status: its supervisor was killed, or the machine restarted
};

struct ExitStatus {
  int code = 0;  // 128 + n for signal n
  bool out_of_memory = false;
};

struct ProcessView {
  ProcessState state = ProcessState::kAbsent;
  ProcessRecord record;  // set for kUnconnected and kRunning; if known, also for kExited and kLost
  ExitStatus exit;       // set for kExited
  std::string error;     // set for kFailed

  bool alive() const {
    return state == ProcessState::kUnconnected || state == ProcessState::kRunning;
  }
};

struct HealthView {
  std::string state;   // "starting", "healthy" or "unhealthy"; empty if unknown
  std::string output;  // the output of the probe that led to this state
};

Result<ProcessRecord> ParseRecord(std::string_view text);
Result<ExitStatus> ParseExit(std::string_view text);

// Threading: [blocking].
class TaskFolder {
 public:
  TaskFolder(FileSystem& files, std::string path) : files_(&files), path_(std::move(path)) {}
  const std::string& path() const { return path_; }
  std::string file(std::string_view name) const { return path_ + "/" + std::string(name); }

  Status Create();
  ProcessView Inspect();
  // Kills the helper program and the processes that it has started. Only for the state kStarting.
  void KillStart();
  HealthView Health();
  // Resets a finished task to kPrepared. The logs are kept.
  Status ForgetRun();
  Status Remove();

 private:
  ProcessView InspectOnce();
  // Returns whether a supervisor holds the folder's lock.
  bool Locked() const;
  FileSystem* files_;
  std::string path_;
};

}  // namespace swarm::supervisor
