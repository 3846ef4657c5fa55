// Prints the logs of services as Compose does, as in "web-1  | text".
//
//   ContainerLogs logs(run, services, {.follow = true, .attached = true});
//   while (!logs.ended() && run.environment.pause(Duration::zero())) {
//     SWARM_ASSIGN_OR_RETURN(const std::vector<pb::Task> exited, logs.Step());
//   }
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cli/command.h"
#include "compose_commands/containers.h"
#include "tasks/log_order.h"
#include "tasks/log_printer.h"

namespace swarm::ctl {

// Threading: one thread, which Step blocks.
class ContainerLogs {
 public:
  static constexpr Duration kLongestStep = std::chrono::milliseconds(20);

  struct Options {
    bool follow = false;
    // For `up`: a task's standard error stays standard error, and the tasks that have exited after
    // `since` but before the first step are reported too.
    bool attached = false;
    bool prefix = true;
    bool colour = true;  // on a terminal; --ansi overrides that
    bool timestamps = false;
    std::int64_t tail = 0;    // as from ParseTail
    std::uint64_t index = 0;  // only the replica with this number; 0 means all
    std::optional<WallTime> since = {};
    std::optional<WallTime> until = {};
    // The IDs of services whose exits are reported, but whose lines are not shown.
    std::set<std::string> silent = {};
    // The names of the containers that share the output with these. All prefixes then have one
    // width, and each name has its own colour.
    std::vector<std::string> neighbours = {};
  };

  ContainerLogs(Invocation& run, std::vector<pb::Service> services, Options options);

  // Prints the lines that have arrived. If there are none, it waits for them, but so briefly that
  // the caller can react to an interrupt. Returns the tasks that have exited since the last step,
  // after it has printed all their lines and "web-1 exited with code 0".
  Result<std::vector<pb::Task>> Step(Duration patience = kLongestStep);
  // Whether everything is shown. With `follow`, that is when no task runs or is about to run.
  bool ended() const { return ended_; }

 private:
  struct Writer {
    std::string name;  // as in the prefix
    TaskOfReplica replica;
    bool is_shown = true;
    bool is_complete = false;  // all its lines are printed
  };
  // How far one stream of a task has been read.
  struct Position {
    WallTime time;
    std::size_t messages = 0;  // with that time
  };
  using Positions = std::map<std::string, Position>;  // by SourceOf

  Status Begin();
  Result<Answers> Subscribe(pb::LogSelector selector, bool follow, std::int64_t tail,
                            std::optional<WallTime> since);
  // Reads one batch, and drops the lines before `skipped`. Returns false at the end of the stream.
  Result<bool> Read(Answers& answers, Positions* skipped = nullptr);
  const Writer* WriterOf(const pb::LogContext& context);
  void PrintHeldLines();
  std::string Beginning(const pb::LogMessage& message);
  std::string Coloured(const std::string& name, const std::string& text);

  Status LookAtTasks();
  void NoteWriters(const std::vector<pb::Task>& tasks);
  bool TasksMayHaveChanged();
  Result<std::vector<pb::Task>> ReportExits();
  void PrintExit(const std::string& name, const pb::TaskStatus& status);
  Status ReadRestOf(const pb::Task& task);

  Invocation& run_;
  const std::vector<pb::Service> services_;
  const Options options_;
  const bool has_colours_;
  LogPrinter printer_;
  LogOrder order_;

  std::optional<Answers> lines_;
  std::optional<Answers> changes_;  // absent if the manager does not support Watch
  SteadyTime began_at_;
  SteadyTime looked_at_;
  SteadyTime read_at_;
  bool sorts_ = false;  // whether lines are held back, because earlier lines may still come
  bool ended_ = false;

  std::map<std::string, Writer> writers_;  // by task ID
  std::set<std::string> recreated_;        // the names of containers
  Positions positions_;
  std::map<std::string, std::size_t> colours_;  // by name
  std::size_t width_ = 0;
  std::set<std::string> seen_ended_;  // the IDs of tasks
  std::vector<pb::Task> exited_;      // not yet reported
  bool has_work_ = false;             // more lines may come
  // As in Compose, `logs` goes on until the removal if a container had exited before it began.
  bool outlasts_stops_ = false;
};

}  // namespace swarm::ctl
