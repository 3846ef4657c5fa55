// Writes log messages to a command's output.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "cli/command.h"
#include "swarmkit/v1/logbroker.pb.h"

namespace swarm::ctl {

// Long lines come in pieces, each a message. Only the first piece gets a beginning.
class LogPrinter {
 public:
  struct Options {
    // Returns what stands before a line. It is written without escaping.
    std::function<std::string(const pb::LogMessage&)> beginning;
    // Whether a task's standard error goes to standard error even if standard output is redirected.
    bool keeps_streams_apart = false;
    // Whether a line without an end gets one before another task's line, even without a beginning.
    bool ends_all_lines = false;
  };

  LogPrinter(Invocation& run, Options options);
  void Print(const std::vector<pb::LogMessage>& messages);
  // Ends the lines that their tasks have not ended.
  void EndLines();

 private:
  struct Stream {
    Output& output;
    bool is_terminal = false;
    std::string unfinished = {};  // the source of the line that has not ended yet
  };

  Invocation& run_;
  const Options options_;
  Stream out_;
  Stream err_;
};

}  // namespace swarm::ctl
