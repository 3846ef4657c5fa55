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

// Below the state folder.
inline constexpr const char* kCacheFolder = "/backup-cache";

using Sink = std::function<Status(std::string_view data)>;
using Source = std::function<Status(const Sink& sink)>;

struct ResticCommand {
  std::vector<std::string> arguments;
  // restic sees the end of its input only if this returns OK, so it stores no part as a whole.
  Source input = nullptr;
  Sink output = nullptr;
  // For how long it may neither read nor write.
  Duration idle_timeout = std::chrono::minutes(10);
  // If these are set, the program swarm-backup gets them, and runs restic.
  std::vector<std::string> through_program{};
  // Answers a request of that program, after `input` has returned.
  std::function<Status(const std::string& request, const Sink& sink)> answer = nullptr;
  std::vector<std::string> variables{};  // "NAME=value"
};

struct Restic {
  swarmd::v1::RepositoryAccess access;
  std::string cache_folder;
  // Asked often. An error ends restic.
  std::function<Status()> check_wanted;
  std::string program{};  // the path of swarm-backup

  // NotFound: there is no repository. Unauthenticated: it has another key. Aborted: it is locked,
  // or a file of the view is gone. Unimplemented: this machine cannot mount a view.
  Status Run(const ResticCommand& command) const;
};

// Refuses what is not known to work without a terminal or further programs.
Status CheckAccess(const swarmd::v1::RepositoryAccess& access);
std::string WithoutPassword(const std::string& address);
// The error for what restic has written to standard error, without credentials.
Status ResticError(const swarmd::v1::RepositoryAccess& access, std::string said);

}  // namespace swarm::backup
