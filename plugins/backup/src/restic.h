// Runs the program restic. Threading: [blocking].
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>
#include "swarm/runtime.h"
#include "swarm/status.h"
#include "swarmd/v1/backup.pb.h"

namespace swarm::backup {

// The cache's path, relative to the state folder.
inline constexpr const char* kCacheFolder = "/backup-cache";

using Sink = std::function<Status(std::string_view data)>;
using Source = std::function<Status(const Sink& sink)>;

struct ResticCommand {
  std::vector<std::string> arguments;
  // restic gets EOF only if this returns OK, so it never stores partial input as complete.
  Source input = nullptr;
  Sink output = nullptr;
  // How long restic may go without reading or writing.
  Duration idle_timeout = std::chrono::minutes(10);
  // If not empty, swarm-backup is run with these arguments, and starts restic.
  std::vector<std::string> through_program{};
  // Answers a request of swarm-backup, after `input` has returned.
  std::function<Status(const std::string& request, const Sink& sink)> answer = nullptr;
  std::vector<std::string> variables{};  // "NAME=value"
};

struct Restic {
  swarmd::v1::RepositoryAccess access;
  std::string cache_folder;
  // Polled often. An error stops restic.
  std::function<Status()> check_may_continue;
  std::string program{};  // the path of swarm-backup

  // Returns NotFound if there is no repository, Unauthenticated if it has another key, Aborted if
  // it is locked or a listed file has changed, and Unimplemented if swarm-backup cannot use FUSE on
  // this machine.
  Status Run(const ResticCommand& command) const;
};

// Validates a repository's address and credentials. Only the kinds of storage that need no terminal
// and no further programs are accepted.
Status CheckAccess(const swarmd::v1::RepositoryAccess& access);
std::string WithoutPassword(const std::string& address);
// Builds an error, without credentials, from restic's standard error.
Status ResticError(const swarmd::v1::RepositoryAccess& access, std::string error_output);

}  // namespace swarm::backup
