// How an executor has a task's supervisor run a command or copy files. Only the supervisor knows
// the task's environment, which is never on disk. Supervisors outlive upgrades of swarmd, so later
// releases must still speak this version.
//
// The supervisor listens on FOLDER/access, a socket of the type SOCK_SEQPACKET for its own user.
//   executor:    an AccessRequest
//   supervisor:  "started", with the descriptors of the new process's input, output and errors;
//                or "error <why>"
//   supervisor:  "exit <code>"
// The supervisor kills the process if the executor closes the connection before that.
// The supervisor of a one-off task (`swarmctl run`) gets such a connection as its standard output,
// and connects it to the task's main command. It keeps that command's input open until the executor
// sends "end", so that the command cannot mistake a lost client for the end of its input.
#pragma once

#include <sys/un.h>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/fd.h"

namespace swarm::supervisor {

inline constexpr const char* kAccessSocket = "access";
inline constexpr std::string_view kAccessStarted = "started";
inline constexpr std::string_view kAccessError = "error ";
inline constexpr std::string_view kAccessExit = "exit ";
inline constexpr std::string_view kAccessEnd = "end";
inline constexpr std::size_t kLongestAccessMessage = std::size_t{128} * 1024;
// If a copy request has this value in `user`, the task's user owns the copied files. Supervisors of
// release 0.2.0 ignore it.
inline constexpr std::string_view kCopyToTaskUser = "task";

struct AccessRequest {
  bool copy = false;  // if true, `command` holds the arguments of swarm-copy
  std::vector<std::string> command;
  std::vector<std::string> environment;
  std::string user;       // if empty, the task's user
  std::string directory;  // if empty, the task's working directory
  bool input = false;
  // If true, the terminal's master is sent as both input and output, and there is no error stream.
  bool terminal = false;
  std::int64_t rows = 0;
  std::int64_t columns = 0;
  bool privileged = false;  // supervisors of release 0.5.0 refuse such a request
};

std::string EncodeAccessRequest(const AccessRequest& request);
// Returns nothing if the text is not one whole request.
std::optional<AccessRequest> DecodeAccessRequest(std::string_view text);

// Returns the access socket's address. An address holds only 107 bytes, so it names the socket
// through a descriptor of its folder.
sockaddr_un AccessAddress(const base::Fd& folder);

// Sends a message with up to three descriptors, or returns false and sets errno.
bool SendMessage(int socket, std::string_view text, const std::vector<int>& descriptors = {});
// Returns nothing and sets errno on an error, and an empty text at the end of the connection.
std::optional<std::string> ReceiveMessage(int socket, std::vector<base::Fd>* descriptors);

}  // namespace swarm::supervisor
