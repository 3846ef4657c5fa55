#include "stacks/stored_variables.h"

#include <chrono>
#include <vector>

#include "manager/adapter.h"
#include "output/output.h"
#include "output/words.h"
#include "swarmd/v1/variables.calls.h"

namespace swarm::ctl {

Result<variables::Stored> FetchStoredVariables(Invocation& run, const std::string& stack) {
  swarmd::v1::ListVariablesRequest request;
  request.set_stack(stack);
  const auto listed = run.client.Call(swarmd::v1::Variables::kListVariables, request);
  variables::Stored out;
  if (IsLacking(listed.status())) {
    out.unread = listed.status();
    return out;
  }
  SWARM_RETURN_IF_ERROR(listed.status());
  if (listed->values_hidden()) {
    if (!listed->variables().empty())
      out.unread = {Code::kPermissionDenied, "a viewer cannot read the stack's stored variables"};
    return out;
  }
  std::vector<std::string> unapproved;
  for (const auto& one : listed->variables()) {
    if (!one.unapproved()) {
      out.files[one.file()][one.name()] = one.value();
    } else {
      unapproved.push_back(one.name() +
                           (one.file() == variables::kDotEnv ? "" : " for " + one.file()));
    }
  }
  if (unapproved.empty()) return out;
  out.unread = {Code::kPermissionDenied,
                "a deployer has stored " + Escaped(Shortened(Join(unapproved, ", "), 300)) +
                    ", and an administrator's commands use only approved values; read each with "
                    "`swarmctl stack env get`, and approve it by storing it again with `set` or "
                    "`import`"};
  return out;
}

Status CheckNoVariableIsWithheld(const compose::Project& project) {
  const Status& unread = project.variable_use.unread;
  return unread.code() == Code::kPermissionDenied ? unread : Status::Ok();
}

variables::Stored TryStoredVariables(Invocation& run, const std::string& stack) {
  constexpr Duration kPatience = std::chrono::seconds(5);
  if (!run.client.timeout()) run.client.SetTimeout(kPatience);
  auto stored = FetchStoredVariables(run, stack);
  const Status missed = stored.ok() ? stored->unread : stored.status();
  // A machine that is no manager and has no context has no cluster to ask.
  const bool is_local = run.flags.String("socket") == run.environment.default_socket;
  const bool is_expected =
      IsLacking(missed) || (is_local && !stored.ok() && missed.code() != Code::kDeadlineExceeded);
  if (!missed.ok() && !is_expected) {
    run.Warn("any variables that the cluster stores are left out: " +
             missed.message().substr(0, missed.message().find('\n')));
  }
  return stored.ok() ? *std::move(stored) : variables::Stored();
}

}  // namespace swarm::ctl
