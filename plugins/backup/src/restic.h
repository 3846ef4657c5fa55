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
};

struct Restic {
  swarmd::v1::RepositoryAccess access;
  std::string cache_folder;
  // Asked often. An error ends restic.
  std::function<Status()> check_wanted;

  // NotFound: there is no repository. Unauthenticated: it has another key. Aborted: it is locked.
  Status Run(const ResticCommand& command) const;
};

// Refuses what is not known to work without a terminal or further programs.
Status CheckAccess(const swarmd::v1::RepositoryAccess& access);
std::string WithoutPassword(const std::string& address);
// The error for what restic has written to standard error, without credentials.
Status ResticError(const swarmd::v1::RepositoryAccess& access, std::string said);

}  // namespace swarm::backup
