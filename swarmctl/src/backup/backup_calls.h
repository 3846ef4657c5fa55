// The calls, flags and progress display that the backup commands share.
#pragma once

#include <functional>
#include <string>

#include "cli/command.h"
#include "output/meter.h"
#include "swarm/method.h"
#include "swarmd/v1/backup_repository.pb.h"

namespace swarm::ctl {

using ::swarmd::v1::BackupCoverage;
using ::swarmd::v1::BackupProgress;

// Returns a text such as "saving volume data: 3 MiB of about 9 MiB".
std::string ActivityText(const BackupProgress& progress);

// Shows the leader's current backup activity on standard error.
class BackupDisplay {
 public:
  explicit BackupDisplay(Invocation& run) : meter_(run, "backup") {}
  void Show(const BackupProgress& progress);
  void Erase() { meter_.Erase(); }

 private:
  Meter meter_;
};

// Returns the data of `backup ls`: what is backed up, when it was last saved, and what is left out.
Result<BackupCoverage> GetBackupCoverage(Invocation& run);
// Prints the reports of a call. If `each` is given, it gets every response, and only `each` writes
// to standard output. If `interruptible`, Ctrl-C ends the wait with Cancelled.
Status FollowBackupReports(Invocation& run, Answers answers,
                           const std::function<Status(const BackupProgress&)>& each,
                           bool interruptible = false);
// Calls a method of BackupRepository, and follows its reports.
template <class Request>
Status FollowBackupCall(Invocation& run, ServerStreamMethod<Request, BackupProgress> method,
                        std::type_identity_t<Request> request,
                        const std::function<Status(const BackupProgress&)>& each = nullptr) {
  SWARM_ASSIGN_OR_RETURN(Answers answers, run.client.Open(method, std::move(request)));
  return FollowBackupReports(run, std::move(answers), each);
}
using BackupMethod = ServerStreamMethod<swarmd::v1::BackupRequest, BackupProgress>;

// The flag --at, and the function that parses its value.
FlagSpec BackupTimeFlag();
Result<google::protobuf::Timestamp> BackupTimeOf(Invocation& run);
Command EnableBackupsCommand();
Command BackupKeyCommand();

}  // namespace swarm::ctl
