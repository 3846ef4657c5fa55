// The commands `swarmctl stack history` and `swarmctl stack watch`.
#include "stacks/history.h"

#include <absl/strings/str_cat.h>

#include <utility>

#include "cli/registration.h"
#include "manager/names_by_id.h"
#include "output/listing.h"
#include "rollout/history.h"
#include "stacks/stack_commands.h"
#include "wait/pacer.h"
#include "wait/rollout.h"

namespace swarm::ctl {
namespace {

void PrintDetails(Invocation& run, std::vector<std::string> details) {
  constexpr std::size_t kMostLines = 12;
  if (details.size() > kMostLines && !run.flags.Bool(WholeTextFlag().name)) {
    const std::size_t more = details.size() - kMostLines + 1;
    details.resize(kMostLines);
    details.back() = absl::StrCat("and ", more, " more; --", WholeTextFlag().name, " shows all");
  }
  for (const std::string& detail : details) run.out += "    " + OneLine(detail) + "\n";
}

Status ShowStackHistory(Invocation& run) {
  SWARM_ASSIGN_OR_RETURN(const std::string stack, StackArgument(run, "history"));
  SWARM_ASSIGN_OR_RETURN(const Form form, ReadForm(run));
  SWARM_ASSIGN_OR_RETURN(const Releases releases, HistoryOf(run.client, stack));
  if (form == Form::kJson) {
    ShowJson(run, releases);
    return Status::Ok();
  }
  NamesById names(run.client);
  for (const Release& release : releases) {
    for (const auto& [name, service] : release.services()) {
      for (const auto& use : service.spec().task().networks()) names.Find(use.target());
    }
  }
  std::vector<std::vector<std::string>> rows;
  std::vector<std::vector<std::string>> details;
  const Release* before = nullptr;
  for (const Release& release : releases) {
    details.push_back(
        rollout::DetailsOfRelease(std::exchange(before, &release), release, names.all()));
    google::protobuf::Timestamp time;
    time.set_seconds(release.created_at().seconds());
    rows.push_back({std::to_string(release.number()), AbsoluteTime(time), release.user(),
                    release.client(), rollout::OriginText(release), rollout::OutcomeText(release),
                    Join(details.back(), "; ")});
  }
  const std::vector<Column> columns = {"Release",
                                       "Time",
                                       "User",
                                       {"Client", Column::Use::kExpendable},
                                       "Origin",
                                       "Outcome",
                                       {"Details", Column::Use::kField}};
  if (form == Form::kTemplate) {
    ShowRows(run, form, rows, ListTable(), columns, [](const auto& row) { return row; });
    return Status::Ok();
  }
  Table table = ListTable();
  FillTable(run, columns, rows, &table);
  const std::vector<std::string> lines = Split(table.Text(), '\n');
  constexpr std::size_t kHeaderLines = 2;
  for (std::size_t i = 0; i < rows.size() + kHeaderLines; ++i) {
    run.out += lines.at(i) + "\n";
    if (i >= kHeaderLines) PrintDetails(run, std::move(details[i - kHeaderLines]));
  }
  return Status::Ok();
}

Status WatchStack(Invocation& run) {
  SWARM_ASSIGN_OR_RETURN(const std::string stack, StackArgument(run, "watch"));
  SWARM_RETURN_IF_ERROR(CheckNotBlank("the stack's name", stack));
  const auto end = WatchRollout(run, stack, "");
  if (end.ok() && !end->status.ok()) return end->status;
  if (const Code code = end.status().code();
      !end.ok() && code != Code::kNotFound && code != Code::kPermissionDenied)
    return end.status();
  // Fall back to polling the history. Only the history has the outcome of a release that was
  // deployed without waiting, or that a swarmctl runs instead of the leader.
  SWARM_ASSIGN_OR_RETURN(const Releases releases, HistoryOf(run.client, stack));
  Release newest = *releases.rbegin();
  Pacer pacer(run, "the release of stack");
  pacer.Describe(stack, "it is being deployed");
  while (newest.state() == Release::DEPLOYING) {
    SWARM_RETURN_IF_ERROR(pacer.Rest(std::chrono::seconds(1), {}));
    const auto later = HistoryOf(run.client, stack);
    if (!later.ok()) {
      SWARM_RETURN_IF_ERROR(pacer.Tolerate(later.status()));
      continue;
    }
    pacer.Answered();
    newest.set_state(Release::SUPERSEDED);
    if (const Release* same = rollout::NumberedRelease(*later, newest.number())) newest = *same;
  }
  const std::string text =
      OneLine(absl::StrCat("release ", newest.number(), " of stack ", stack, " has ended (",
                           rollout::OriginText(newest), ", ", rollout::OutcomeText(newest), ")",
                           newest.reason().empty() ? "" : ": ", newest.reason()));
  if (newest.state() != Release::CONVERGED) return {Code::kAborted, text};
  run.out += text + "\n";
  return Status::Ok();
}

}  // namespace

Result<Releases> HistoryOf(Client& client, const std::string& stack) {
  SWARM_RETURN_IF_ERROR(CheckNotBlank("the stack's name", stack));
  SWARM_ASSIGN_OR_RETURN(Releases releases, ListReleases(client, stack));
  if (!releases.empty()) return releases;
  return Status(Code::kNotFound,
                "there is no stack named " + Escaped(stack) + "; `swarmctl stack ls` lists them");
}

namespace {

Command StackHistoryCommand() {
  return {"history",
          {},
          "[stack]",
          "Show the releases of a stack: who made them, what changed, and how they ended",
          {FormatFlag(), WholeTextFlag()},
          {},
          ShowStackHistory,
          Completes::kNothing,
          "The newest release comes last. Times are in UTC."};
}

const RegisteredCommand kStackHistoryCommand(StackHistoryCommand, {.group = "stack"});

Command StackWatchCommand() {
  return {"watch",
          {},
          "[stack]",
          "Show the progress of the release that is being deployed",
          {},
          {},
          WatchStack,
          Completes::kNothing,
          "Exits with 0 if the release converges. Ctrl-C stops this command, but not the release."};
}

const RegisteredCommand kStackWatchCommand(StackWatchCommand, {.group = "stack"});

}  // namespace
}  // namespace swarm::ctl
