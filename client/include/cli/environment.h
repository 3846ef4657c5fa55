// A command's access to the local machine: connections, clocks, files and the terminal. Tests
// replace these functions with fakes.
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
  std::string default_socket;  // used if neither -s nor SWARM_SOCKET names a socket
  std::function<Result<std::shared_ptr<Channel>>(const std::string& socket)> connect;
  // Connects to one remote address, without asking whether the manager there has a leader.
  std::function<Result<std::shared_ptr<Channel>>(const std::string& address)> connect_unchecked;
  std::function<WallTime()> now;
  std::function<SteadyTime()> steady;
  // Sleeps. Returns false if the user has interrupted the program.
  std::function<bool(Duration)> pause;
  // Shows at once what a command has printed so far. If null, the text is shown at the end.
  std::function<void(std::string_view out, std::string_view err)> show;
  // Returns the content of a file, or of standard input if the path is empty.
  std::function<Result<std::string>(const std::string& path)> read;
  // Returns the width of the terminal on standard error. If it is null or returns 0, standard error
  // is not a terminal.
  std::function<int()> columns;
  // Like `columns`, for standard output.
  std::function<int()> output_columns;
  // Opens the terminal in full-screen mode. Returns null unless standard input and output are a
  // terminal.
  std::function<std::unique_ptr<FullScreen>()> full_screen;
  // Whether the command may run local programs, such as image builders and credential helpers.
  bool runs_programs = false;
  // How long a registry may take to answer. Zero: no registry is asked.
  Duration registry_timeout{};
  // The folder with the credentials of a grant (limited access to the cluster), used if
  // --credentials is not given.
  std::string default_credentials{};
  // Connects to a manager at "host:port", and verifies it. Null: only sockets can be reached.
  std::function<Result<std::shared_ptr<Channel>>(const std::string& address,
                                                 Credentials credentials)>
      connect_remote{};
  // Reads the line with which the user answers a question. Null: there is no terminal to ask on.
  std::function<std::string()> read_answer{};
  // The file with the user's contexts, which are named connections to clusters. If empty, there are
  // no contexts.
  std::string contexts_file{};
  // The context that environment variables select. If empty, `contexts_file` selects the context.
  std::string default_context{};
  // Makes the program exit as soon as nobody reads its standard output. May be null.
  std::function<void()> end_with_reader{};
};

}  // namespace swarm::ctl
