// swarmctl status.
#include <map>

#include "cli/command.h"
#include "cli/errors.h"
#include "kit/caller.h"
#include "monitoring/problem_text.h"
#include "output/listing.h"
#include "tasks/service_reports.h"

namespace swarm::ctl {
namespace {

using swarmd::v1::ListedProblem;

constexpr std::size_t kProblemsShown = 20;
constexpr const char* kNoLeaderKey = "cluster/leader/missing";

// The manager's own words say which managers answer.
ListedProblem NoLeaderProblem(const Status& error) {
  ListedProblem out;
  out.set_key(kNoLeaderKey);
  out.set_severity("outage");
  out.set_urgent(true);
  // A context's error has one line for each of its managers.
  const std::string& text = error.message();
  out.set_text(text.starts_with("no manager answers")
                   ? "The cluster has no leader:" + text.substr(text.find('\n'))
                   : text);
  out.set_command("systemctl restart swarmd   # on each manager that does not answer");
  return out;
}

Result<std::vector<ListedProblem>> ProblemsOfStack(Invocation& run, const std::string& stack) {
  const auto found = run.client.CallService<swarmd::v1::ListProblemsResponse>(
      kListProblems, swarmd::v1::ListProblemsRequest());
  if (found.status().cause() == Cause::kNoLeader)
    return std::vector{NoLeaderProblem(found.status())};
  if (found.status().code() == Code::kUnimplemented)
    return Bad(
        "only a swarmd manager of release 0.4.0 or later reports problems, and it must lead\nhint: "
        "run this at such a manager, or use `swarmctl service ls` and `swarmctl node ls`");
  SWARM_RETURN_IF_ERROR(found.status());
  std::vector<ListedProblem> out;
  for (const ListedProblem& one : found->problems()) {
    if (stack.empty() || one.stack() == stack || (one.stack().empty() && one.urgent()))
      out.push_back(one);
  }
  return out;
}

// A service that was stopped or still starts is no problem, but may be what the user looks for.
Result<std::string> StatesOfServices(Invocation& run, const std::string& stack) {
  pb::ListServicesRequest request;
  if (!stack.empty()) (*request.mutable_filters()->mutable_labels())[access::kStackLabel] = stack;
  SWARM_ASSIGN_OR_RETURN(const auto found,
                         run.client.Call<pb::ListServicesResponse>("ListServices", request));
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
  SWARM_ASSIGN_OR_RETURN(const auto problems, ProblemsOfStack(run, stack));
  // Also to see whether the stack exists.
  if (problems.empty() || (!stack.empty() && problems.front().key() != kNoLeaderKey)) {
    SWARM_ASSIGN_OR_RETURN(const std::string states, StatesOfServices(run, stack));
    if (form == Form::kText && problems.empty())
      run.out += "No problems. Services: " + Escaped(states) + ".\n";
  }
  run.exit_code = problems.empty() ? 0 : 1;
  if (form == Form::kJson) {
    ShowJson(run, problems);
    return Status::Ok();
  }
  for (std::size_t i = 0; i < std::min(problems.size(), kProblemsShown); ++i)
    run.out +=
        (i > 0 ? "\n" : "") + Join(LinesOfProblem(problems[i], run.Width(), run.now), "\n") + "\n";
  if (problems.size() > kProblemsShown)
    run.out += "\nand " + std::to_string(problems.size() - kProblemsShown) +
               " more: see `swarmctl problem ls`\n";
  return Status::Ok();
}

}  // namespace

Command StatusCommand() {
  FlagSpec format{"format", 0, FlagKind::kString, "text", "Output format: text or json"};
  format.choices = {"text", "json"};
  return {"status",
          {},
          "[stack]",
          "Say what is wrong now, and what to type next",
          {format, WholeTextFlag()},
          {},
          ShowStatus,
          Completes::kNothing,
          "The worst problem comes first. With a stack, it shows the problems of that stack and of "
          "the nodes.\n"
          "The exit code is 0 if all is well, 1 if there are problems, and 255 if it cannot tell."};
}

}  // namespace swarm::ctl
