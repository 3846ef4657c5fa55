#include "problems.h"

#include <utility>

#include "base/shell_word.h"
#include "base/strings.h"
#include "coverage.h"
#include "generations.h"
#include "kit/text.h"
#include "swarm/times.h"

namespace swarm::backup {
namespace {

struct BackupFaults {
  void Add(std::string text, WallTime time) {
    since = texts.empty() ? time : std::min(since, time);
    texts.push_back(std::move(text));
  }

  std::vector<std::string> texts;
  WallTime since = {};
};

std::string FirstAndCount(const std::vector<std::string>& texts) {
  const std::string first = base::Join(base::Split(texts.front(), '\n'), "; ");
  return texts.size() == 1
             ? first
             : first + "; `swarmctl backup ls` has " + std::to_string(texts.size() - 1) + " more";
}

std::string OverdueText(const Item& item) {
  const api::BackupStatus::Attempts& saved = item.status.saved();
  return item.Describe() +
         (saved.has_good_at() ? " was last saved at " + kit::DateText(ToWallTime(saved.good_at()))
                              : " was never saved") +
         (saved.error().empty() ? "; try `swarmctl backup run`" : ": " + saved.error());
}

}  // namespace

void FindProblems(const View& view, WallTime now, std::vector<Problem>* out) {
  const auto add = [out](const std::string& stack, std::string key, const char* summary,
                         const char* recovery, const BackupFaults& faults,
                         const std::string& command) {
    out->push_back({.key = std::move(key),
                    .subject = stack.empty() ? "The cluster" : "Stack",
                    .name = stack,
                    .summary = summary,
                    .detail = FirstAndCount(faults.texts),
                    .recovery = recovery,
                    .notify_after = std::chrono::minutes(5),
                    .stack = stack,
                    .since = faults.since,
                    .command = "swarmctl backup " + command});
  };
  if (kit::IsOnStandby(view)) {
    return add("", ProblemKey("backup", "", "standby"),
               "makes no backups and runs no scheduled jobs", "makes backups again",
               {{"it was recovered from a backup; once the former cluster is gone, run `swarmctl "
                 "backup resume`"}},
               "resume   # once the former cluster is gone");
  }
  const auto settings = kSettings.Get(view, kOnlyKey);
  if (!settings) return;
  if (settings->has_superseded_at()) {
    return add("", ProblemKey("backup", "", "superseded"), "makes no backups",
               "makes backups again",
               {{std::string(kSupersededText) + "; " + kSupersededHint},
                ToWallTime(settings->superseded_at())},
               "disable   # if the other cluster has replaced this one");
  }
  std::map<std::string, BackupFaults> overdue;
  std::map<std::string, BackupFaults> failed;
  std::map<std::string, BackupFaults> unverified;
  for (const Item& item : CoverageOf(view, *settings, now)) {
    if (!item.not_covered.empty()) continue;
    if (item.overdue_at <= now) {
      overdue[item.copy.stack()].Add(OverdueText(item), item.overdue_at);
    } else if (item.status.saved().has_failed_at()) {
      failed[item.copy.stack()].Add(OverdueText(item), ToWallTime(item.status.saved().failed_at()));
    }
    if (item.status.verified().has_failed_at())
      unverified[item.copy.stack()].Add(item.Describe() + ": " + item.status.verified().error(),
                                        ToWallTime(item.status.verified().failed_at()));
    const std::string which = kit::DerivedId(item.name()) + item.copy.node_id();
    const std::string named =
        base::ShellWord(item.name()) + (item.only_copy ? "" : " --node " + item.copy.node_id());
    if (item.status.has_last_full()) {
      add(item.copy.stack(), ProblemKey("backup", which, "emptied"),
          "has a volume that has become empty", "no longer has a volume that has become empty",
          {{item.Describe() + " had files at " +
            kit::DateText(ToWallTime(item.status.last_full().time())) +
            "; `swarmctl backup restore " + named + " --id " + item.status.last_full().id() +
            "` restores them"},
           ToWallTime(item.status.saved().good_at())},
          "run " + named + "   # if it is meant to be empty");
    }
    if (item.status.restored().has_failed_at()) {
      add(item.copy.stack(), ProblemKey("backup", which, "restore"), "has a failed restore",
          "no longer has a failed restore",
          {{item.Describe() + ": " + item.status.restored().error() + "; repeat the restore"},
           ToWallTime(item.status.restored().failed_at())},
          "run " + named + "   # to keep its current files instead");
    }
    if (item.status.pruned().has_failed_at())
      add("", ProblemKey("backup", "", "prune"), "cannot remove old backups",
          "removes old backups again",
          {{item.status.pruned().error() +
            "; if the storage is append-only, run `swarmctl backup enable --no-prune`"},
           ToWallTime(item.status.pruned().failed_at())},
          "run");
  }
  for (const auto& [stack, faults] : overdue)
    add(stack, ProblemKey("backup", stack, "overdue"), "has no recent backup", "has recent backups",
        faults, "run");
  // A failed backup gets the same problem key as an overdue one. Otherwise webhooks would be told
  // that the failure is resolved at the moment when the backup becomes overdue.
  for (const auto& [stack, faults] : failed) {
    if (!overdue.contains(stack))
      add(stack, ProblemKey("backup", stack, "overdue"), "has a failed backup",
          "has recent backups", faults, "run");
  }
  for (const auto& [stack, faults] : unverified)
    add(stack, ProblemKey("backup", stack, "verify"), "has a backup that failed its verification",
        "has verified backups", faults, "verify");
}

}  // namespace swarm::backup
