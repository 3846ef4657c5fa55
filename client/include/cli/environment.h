// All that a command uses of the machine on which it runs. Tests replace these parts with fakes.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "output/full_screen.h"
#include "swarm/network.h"
#include "swarm/rpc.h"
#include "swarm/runtime.h"
#include "swarm/status.h"

namespace swarm::ctl {

struct Environment {
  std::string program;         // argv[0] as typed
  std::string default_socket;  // where neither -s nor SWARM_SOCKET names one, the usual path
  std::function<Result<std::shared_ptr<Channel>>(const std::string& socket)> connect;
  // The same for one remote address, without asking whether the manager has a leader.
  std::function<Result<std::shared_ptr<Channel>>(const std::string& address)> connect_unchecked;
  std::function<WallTime()> now;
  std::function<SteadyTime()> steady;
  // Waits; false when the user has interrupted the program.
  std::function<bool(Duration)> pause;
  // Shows at once what a command has printed so far. If null, the text is shown at the end.
  std::function<void(std::string_view out, std::string_view err)> show;
  // The content of a file; of standard input for an empty path.
  std::function<Result<std::string>(const std::string& path)> read;
  // Of the terminal that standard error is; 0 when it is none. Null: none.
  std::function<int()> columns;
  // The same of standard output.
  std::function<int()> output_columns;
  // The whole terminal, if standard input and output are one; else null.
  std::function<std::unique_ptr<FullScreen>()> full_screen;
  // Whether programs of the machine may be run: builders and credential helpers.
  bool runs_programs = false;
  // How long a registry may take to answer. Zero: no registry is asked.
  Duration registry_timeout{};
  // The folder of a grant, if --credentials names none.
  std::string default_credentials{};
  // Connects to a manager at "host:port", and verifies it. Null: only sockets can be reached.
  std::function<Result<std::shared_ptr<Channel>>(const std::string& address,
                                                 Credentials credentials)>
      connect_remote{};
  // Reads the line with which the user answers a question. Null: there is no terminal to ask on.
  std::function<std::string()> read_answer{};
  // The file with the user's contexts. Empty: there are none.
  std::string contexts_file{};
  // The context that the variables choose. Empty: the file decides.
  std::string default_context{};
};

}  // namespace swarm::ctl
