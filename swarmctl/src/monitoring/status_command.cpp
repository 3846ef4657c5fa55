// swarmctl status.
#include <map>

#include "cli/command.h"
#include "cli/errors.h"
#include "cli/registration.h"
#include "model/stack.h"
#include "monitoring/findings.h"
#include "monitoring/problem_text.h"
#include "output/listing.h"
#include "swarmkit/v1/control.calls.h"
#include "tasks/service_reports.h"

namespace swarm::ctl {
namespace {

using swarmd::v1::ListedProblem;

constexpr std::size_t kProblemsShown = 20;

std::vector<ListedProblem> ProblemsOfStack(const Findings& findings, const std::string& stack) {
  std::vector<ListedProblem> out;
  for (const ListedProblem& one : findings.list.problems()) {
    if (stack.empty() || one.stack() == stack || (one.stack().empty() && one.urgent()))
      out.push_back(one);
  }
  return out;
}

std::string LinesOfUnchecked(const Findings& findings) {
  std::string out;
  for (const std::string& text : findings.list.unchecked())
    out += "Not checked: " + Escaped(text) + ".\n";
  return out;
}

// Counts the services by state, and names those that are neither running nor complete. A service
// that is stopped or still starting is not a problem, but may be what the user looks for.
Result<std::string> StatesOfServices(Invocation& run, const std::string& stack) {
  pb::ListServicesRequest request;
  if (!stack.empty()) model::SetStack(stack, request.mutable_filters()->mutable_labels());
  SWARM_ASSIGN_OR_RETURN(const auto found, run.client.Call(pb::Control::kListServices, request));
  if (found.services().empty() && !stack.empty())
    return Bad("stack " + stack + " not found\nhint: `swarmctl stack ls` lists the stacks");
  SWARM_ASSIGN_OR_RETURN(auto reports, AskForReports(run, PointersTo(found.services())));
  std::map<task_counts::State, std::vector<std::string>> by_state;
  for (const pb::Service& service : found.services())
    by_state[reports[service.id()].state].push_back(service.spec().annotations().name());
  std::vector<std::string> parts;
  for (const auto& [state, names] : by_state) {
    parts.push_back(std::to_string(names.size()) + " " + task_counts::StateName(state));
    if (state != task_counts::State::kRunning && state != task_counts::State::kComplete)
      parts.back() += " (" + Shortened(Join(names, ", "), 40) + ")";
  }
  return parts.empty() ? std::string("none") : Join(parts, ", ");
}

Status ShowStatus(Invocation& run) {
  if (run.arguments.size() > 1) return run.Misused("status takes at most one stack");
  SWARM_ASSIGN_OR_RETURN(const Form form, ReadForm(run));
  if (form == Form::kTemplate) return run.Misused("--format must be text or json");
  const std::string stack = run.arguments.empty() ? "" : run.arguments.front();
  SWARM_ASSIGN_OR_RETURN(const Findings findings, AskForFindings(run));
  std::vector<ListedProblem> problems = ProblemsOfStack(findings, stack);
  const std::string unchecked = LinesOfUnchecked(findings);
  // For a stack, this call also checks that the stack exists.
  if (problems.empty() || (!stack.empty() && findings.has_leader)) {
    SWARM_ASSIGN_OR_RETURN(const std::string states, StatesOfServices(run, stack));
    if (form == Form::kText && problems.empty())
      run.out += (unchecked.empty() ? "No problems."
                                    : "The check is incomplete, and has found nothing wrong.") +
                 (" Services: " + Escaped(states) + ".\n");
  }
  run.exit_code = problems.empty() ? 0 : 1;
  if (form == Form::kJson) {
    ShowJson(run, problems);
    run.err += unchecked;
    return Status::Ok();
  }
  for (std::size_t i = 0; i < std::min(problems.size(), kProblemsShown); ++i) {
    problems[i].set_command(CommandAsTyped(problems[i], run));
    run.out +=
        (i > 0 ? "\n" : "") + Join(LinesOfProblem(problems[i], run.Width(), run.now), "\n") + "\n";
  }
  if (problems.size() > kProblemsShown)
    run.out += "\nand " + std::to_string(problems.size() - kProblemsShown) +
               " more: see `swarmctl problem ls`\n";
  if (!unchecked.empty()) run.out += (problems.empty() ? "" : "\n") + unchecked;
  return Status::Ok();
}

Command StatusCommand() {
  FlagSpec format{"format", 0, FlagKind::kString, "text", "Output format: text or json"};
  format.choices = {"text", "json"};
  return {
      "status",
      {},
      "[stack]",
      "Show current problems and how to fix them",
      {format, WholeTextFlag()},
      {},
      ShowStatus,
      Completes::kNothing,
      "The worst problem comes first. With a stack name, the command shows the problems of that\n"
      "stack and of the nodes.\n"
      "The exit code is 0 if there are no problems, 1 if there are problems, and 255 if the check "
      "fails."};
}

const RegisteredCommand kStatusCommand(StatusCommand);

}  // namespace
}  // namespace swarm::ctl
