// Hands a task's stored logs to the program swarm-logs, which sends them to journald or syslog. The
// log files are the queue, so the task never waits for the log server.
//
// The standard input of swarm-logs is a message socket. swarm-logs gets a batch of whole records
// (output.h), and gets the next batch when it has sent them all. It answers "<records> <reason>":
// how many more records it has sent and, unless the reason is empty, why it cannot go on. A
// supervisor may start the swarm-logs of a later release, so this protocol and the settings must
// not change.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "supervisor/output.h"

namespace swarm::supervisor {

inline constexpr std::size_t kLargestLogBatch = 2 * OutputLog::kLongest;

class LogShipping {
 public:
  // Ships what `log` stores from now on. `settings` become the program's environment.
  LogShipping(std::vector<std::string> settings, OutputLog& log);
  LogShipping(const LogShipping&) = delete;
  LogShipping& operator=(const LogShipping&) = delete;

  // Ships more records without blocking. Call it after new output, and when socket() is readable.
  // While socket() is -1, call it every second.
  void Advance();
  int socket() const { return socket_.get(); }
  // Call it when the task has exited. Waits a few seconds for the log server to take the rest.
  void Finish();

 private:
  void StartProgram();
  void ReadAnswers();
  void ReadBatch();
  void Open(std::uint64_t number);
  void BeforeDeletion(std::uint64_t number);
  void Fail(const std::string& reason);
  void NoteDropped();

  const std::vector<std::string> settings_;
  const std::string program_;
  OutputLog& log_;
  base::Fd socket_;
  // The log file that is being read. It stays readable after it has been deleted.
  base::Fd file_;
  std::uint64_t number_ = 0;
  std::uint64_t offset_ = 0;
  std::string batch_;  // records that are read and not yet sent
  bool batch_sent_ = false;
  bool failed_ = false;
  bool failure_noted_ = false;
  std::uint64_t dropped_ = 0;
  std::uint64_t dropped_noted_ = 0;
  std::int64_t next_start_ = 0;
  std::int64_t next_failure_note_ = 0;
};

}  // namespace swarm::supervisor
