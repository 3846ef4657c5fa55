// swarmctl as a function, so that tests run it in their own process.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "output/full_screen.h"
#include "swarm/network.h"
#include "swarm/rpc.h"
#include "swarm/runtime.h"
#include "swarm/status.h"

namespace swarm::ctl {

// What the program has around it.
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
  // Shows at once what a command has printed so far. Null: it stays for the Outcome.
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

struct Outcome {
  int exit_code = 0;
  std::string out;
  std::string err;
};

inline constexpr int kFailure = 255;

// `arguments`: without the program's name.
Outcome RunCtl(std::vector<std::string> arguments, const Environment& environment);

}  // namespace swarm::ctl
