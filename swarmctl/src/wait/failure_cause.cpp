#include "wait/failure_cause.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/foreign_texts.h"
#include "base/strings.h"
#include "conditions/task_status.h"
#include "output/words.h"
#include "service/logins.h"
#include "stacks/cluster_state.h"
#include "swarmkit/v1/logbroker.calls.h"
#include "tasks/service_reports.h"
#include "tasks/task_reason.h"
#include "wait/observer.h"

namespace swarm::ctl {
namespace {

constexpr int kCauseLines = 10;
constexpr std::size_t kCauseLineBytes = 500;
constexpr std::size_t kCauseBytes = 1 << 20;
constexpr Duration kCauseTimeout = std::chrono::seconds(5);

bool LacksImage(const Task& task) {
  return task.status.state == pb::REJECTED && !task.spec->container().image().empty() &&
         foreign::Says(task.status.err, foreign::Phrase::kImageUnavailable);
}

// Returns the report's task if it has failed after its start or lacks its image, and else null.
const Task* TaskToExplain(const Observation& seen, const ServiceReport& report) {
  const auto found = std::ranges::find(seen.tasks, report.task_id, &Task::id);
  if (found == seen.tasks.end()) return nullptr;
  const Task& task = **found;
  if (conditions::IsUnready(task.status.state, task.status.err) || LacksImage(task)) return &task;
  return HasFailed(task) && task.status.state != pb::REJECTED ? &task : nullptr;
}

// Returns the task's last logs, or nothing if its node has sent neither logs nor their end. Read
// errors are not reported, because the task's failure matters more.
std::optional<std::string> LastOutputOf(Client& client, const Task& task) {
  pb::SubscribeLogsRequest request;
  request.mutable_selector()->add_task_ids(task.id);
  request.mutable_options()->set_tail(-kCauseLines - 1);
  auto answers = client.Open(pb::Logs::kSubscribeLogs, std::move(request));
  std::string out;
  while (answers.ok() && out.size() < kCauseBytes && answers->Wait(kCauseTimeout)) {
    const Answers::Message next = answers->Next();
    if (!next.ok()) break;
    if (!*next) return out;
    const auto batch = (*next)->As<pb::SubscribeLogsMessage>();
    if (!batch.ok()) break;
    for (const pb::LogMessage& message : (*batch)->messages()) out += message.data();
  }
  return out.empty() ? std::nullopt : std::optional(out);
}

// Prefixes each line with a bar, so that a program's logs cannot be mistaken for swarmctl's output.
std::string QuotedOutput(const std::string& output) {
  const auto lines = base::SplitNonEmpty(output, "\r\n");
  std::string out;
  for (auto line = lines.end() - std::min<std::ptrdiff_t>(kCauseLines, std::ssize(lines));
       line != lines.end(); ++line) {
    out.append("\n  | ").append(*line, 0, kCauseLineBytes);
    if (line->size() > kCauseLineBytes) out += "...";
  }
  return out;
}

std::string AdviceOnImage(const Task& task, const Flags& flags) {
  const std::string& written = task.spec->container().image();
  const std::string image = written.substr(0, written.find('@'));
  return absl::StrCat(
      "\nhint: check the image's name; for a private image, run `docker login ",
      services::RegistryOf(image), "` and add --with-registry-auth",
      "\nhint: for an image of your own, add `build:` to the Compose file, or run: docker save ",
      image, " | swarmctl image load -", ConnectionFlags(flags));
}

// Returns the advice for a failed task that has no logs.
std::string AdviceWithoutLogs(const std::string& service, const Task& task) {
  const std::string& error = task.status.err;
  if (foreign::Says(error, foreign::Phrase::kProgramMissing))
    return "\nhint: check the service's command and entrypoint; the program must be in the image";
  const std::string silent = "\n" + service + " has written no logs";
  const std::string hint =
      "\nhint: check the health check's command; if the program starts slowly, ";
  if (conditions::ReasonOfError(error) == conditions::TaskReason::kUnhealthySinceStart)
    return silent + hint + "give the command a longer --timeout";
  if (!foreign::Says(error, foreign::Phrase::kUnhealthy)) return silent;
  return silent + hint + "give the check a longer start period";
}

// Returns the failed task's last logs and the next step, as lines to append to an error.
std::string ExplanationOf(Invocation& run, const std::string& service, const Task& task) {
  if (LacksImage(task)) return AdviceOnImage(task, run.flags);
  const auto output = LastOutputOf(run.client, task);
  const std::string lines = QuotedOutput(output.value_or(""));
  if (output && lines.empty()) return AdviceWithoutLogs(service, task);
  return (lines.empty() ? "" : "\nthe last lines of " + service + ":" + lines) +
         "\nhint: see all logs with: swarmctl service logs " + service + ConnectionFlags(run.flags);
}

}  // namespace

std::string ConnectionFlags(const Flags& flags) {
  std::string out;
  for (const char* flag : {"context", "socket", "credentials"}) {
    if (flags.Typed(flag) && !flags.String(flag).empty())
      out.append(" --").append(flag).append(" ").append(flags.String(flag));
  }
  return out;
}

Status WithFailureCause(const Status& failure, Invocation& run, const Observation& seen) {
  const std::string& name = seen.service.spec().annotations().name();
  std::string text = failure.message();
  const auto report = AskForReport(run, seen.service);
  if (const Task* task = report.ok() ? TaskToExplain(seen, *report) : nullptr)
    text += ExplanationOf(run, name, *task);
  if (seen.service.update_status().state() == pb::UpdateStatus::PAUSED &&
      seen.service.has_previous_spec() && !run.flags.Given("atomic")) {
    text += "\nhint: undo the last update with: swarmctl service rollback " + name +
            ConnectionFlags(run.flags);
  }
  return failure.WithMessage(std::move(text));
}

std::map<std::string, Status> FailuresOfStack(Invocation& run, const std::string& stack,
                                              const std::string& except) {
  constexpr std::size_t kMostQuoted = 10;
  const auto stored = ServicesOf(run.client, stack);
  if (!stored.ok()) return {};
  const auto reports = AskForReports(run, PointersTo(stored->services()));
  if (!reports.ok()) return {};
  std::vector<std::string> ids;
  for (const auto& [id, report] : *reports) {
    if (id != except && !report.task_id.empty()) ids.push_back(id);
  }
  if (ids.empty()) return {};
  const auto observed = ObserveAll(run.client, ids);
  if (!observed.ok()) return {};
  std::map<std::string, Status> out;
  // Each unreachable node costs a timeout, and the release's outcome must not wait for all of them.
  const SteadyTime end = run.environment.steady() + 2 * kCauseTimeout;
  for (const auto& [id, seen] : *observed) {
    if (!reports->contains(id) || TaskToExplain(seen, reports->at(id)) == nullptr) continue;
    const Status failure(Code::kAborted, "service " + seen.service.spec().annotations().name() +
                                             ": " + OneLine(reports->at(id).reason));
    out[id] = out.size() < kMostQuoted && run.environment.steady() < end
                  ? WithFailureCause(failure, run, seen)
                  : failure;
  }
  return out;
}

}  // namespace swarm::ctl
