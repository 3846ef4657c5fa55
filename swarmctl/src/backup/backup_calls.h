// What the commands about backups share.
#pragma once

#include <functional>
#include <string>

#include "cli/command.h"
#include "output/display.h"
#include "swarmd/v1/backup_repository.pb.h"

namespace swarm::ctl {

using ::swarmd::v1::BackupCoverage;
using ::swarmd::v1::BackupProgress;

// Returns a text such as "saving volume data: 3 MiB of about 9 MiB".
std::string ActivityText(const BackupProgress& progress);

// Shows on standard error what the leader does.
class BackupDisplay {
 public:
  explicit BackupDisplay(Invocation& run);
  void Show(const BackupProgress& progress);
  void Erase();

 private:
  Invocation& run_;
  const int columns_;
  Display display_;
  SteadyTime shown_at_;
};

Result<BackupCoverage> GetBackupCoverage(Invocation& run);
// Fails under an earlier leader, which would ignore the flag or not know the command.
Status RequireCurrentLeader(Invocation& run, const std::string& what);
// Calls a method of BackupRepository, and prints its reports. If `each` is given, it gets every
// response, and only `each` writes to standard output.
Status FollowBackupCall(Invocation& run, const std::string& method, Payload request,
                        const std::function<Status(const BackupProgress&)>& each = nullptr);

FlagSpec BackupTimeFlag();
Result<google::protobuf::Timestamp> BackupTimeOf(Invocation& run);
Command EnableBackupsCommand();
Command BackupKeyCommand();

}  // namespace swarm::ctl
