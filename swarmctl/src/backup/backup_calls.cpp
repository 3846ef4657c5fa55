#include "backup/backup_calls.h"

#include "cli/errors.h"
#include "output/words.h"
#include "swarmd/v1/backup_repository.calls.h"
#include "tasks/logs.h"

namespace swarm::ctl {
namespace {

std::string BackupResultText(const BackupProgress& progress) {
  const swarmd::v1::Backup& backup = progress.backup();
  std::vector<std::string> figures;
  if (backup.kind() == swarmd::v1::Backup::VOLUME || backup.file_bytes() > 0)
    figures.push_back(IecBytes(backup.file_bytes()));
  if (backup.added_bytes() > 0) figures.push_back(IecBytes(backup.added_bytes()) + " added");
  if (backup.sent_bytes() > 0) figures.push_back(IecBytes(backup.sent_bytes()) + " sent");
  if (backup.staged_bytes() > 0) figures.push_back(IecBytes(backup.staged_bytes()) + " staged");
  if (backup.added_bytes() > 0 && backup.pause_ms() > 0)
    figures.push_back("paused for " + std::to_string(backup.pause_ms()) + " ms");
  return Escaped(progress.result()) + (figures.empty() ? "" : " (" + Join(figures, ", ") + ")") +
         ".\n";
}

}  // namespace

std::string ActivityText(const BackupProgress& progress) {
  if (progress.done_bytes() == 0) return progress.activity();
  const bool has_total = progress.expected_bytes() >= progress.done_bytes();
  return progress.activity() + ": " + IecBytes(progress.done_bytes()) +
         (has_total ? " of about " + IecBytes(progress.expected_bytes()) : "");
}

void BackupDisplay::Show(const BackupProgress& progress) {
  if (progress.activity().empty()) return;
  if (progress.done_bytes() == 0) return meter_.Step(progress.activity());
  meter_.Text(ActivityText(progress));
}

Result<BackupCoverage> GetBackupCoverage(Invocation& run) {
  return run.client.Call(swarmd::v1::BackupRepository::kGetCoverage,
                         swarmd::v1::GetCoverageRequest());
}

Status FollowBackupReports(Invocation& run, Answers answers,
                           const std::function<Status(const BackupProgress&)>& each,
                           bool interruptible) {
  for (BackupDisplay display(run);;) {
    if (interruptible && !run.environment.pause(Duration::zero())) {
      display.Erase();
      return {Code::kCancelled, "interrupted"};
    }
    if (!answers.Wait(std::chrono::milliseconds(100))) continue;
    const Answers::Message message = answers.Next();
    const std::optional<Payload> payload = message.ok() ? *message : std::nullopt;
    if (!payload) {
      display.Erase();
      return message.status();
    }
    SWARM_ASSIGN_OR_RETURN(const auto progress, payload->As<BackupProgress>());
    display.Show(*progress);
    if (each) SWARM_RETURN_IF_ERROR(each(*progress));
    if (progress->warning().empty() && progress->result().empty()) continue;
    display.Erase();
    if (!progress->warning().empty()) run.Warn(Join(Split(progress->warning(), '\n'), "; "));
    if (!progress->result().empty()) (each ? run.err : run.out) += BackupResultText(*progress);
    run.Flush();
  }
}

FlagSpec BackupTimeFlag() {
  return {"at", 0, FlagKind::kString, "",
          "Use the newest backup before this time: a time in UTC (2030-01-31 12:00), or a duration "
          "before now (36h)"};
}

Result<google::protobuf::Timestamp> BackupTimeOf(Invocation& run) {
  std::string text = Trim(run.flags.String("at"));
  if (text.ends_with(" UTC")) text.resize(text.size() - 4);
  // A date without a time means the last second of that day, and a time without seconds means the
  // last second of that minute.
  constexpr std::string_view kEnd = "0000-00-00T23:59:59Z";
  if (text.size() >= 10 && text[4] == '-') {
    text += kEnd.substr(std::min(text.size(), kEnd.size()));
    text[10] = 'T';
  }
  auto time = ParseUntil(text + " UTC", run.now);
  if (!time.ok()) time = ParseUntil(text, run.now);
  // For a time such as "12:00", add the 59 seconds only after parsing. The end of the current
  // minute is in the future, so the parser would take it for that time yesterday.
  if (time.ok() && std::ranges::count(text, ':') == 1) time->set_seconds(time->seconds() + 59);
  if (time.ok() && time->seconds() > 0) return time;
  return Bad(
      "--at must be a day (2030-01-31), a time in UTC (2030-01-31 12:00), or a duration before now "
      "(36h): " +
      run.flags.String("at"));
}

}  // namespace swarm::ctl
