// How a service is updated, rolled back and restarted.
#include <algorithm>
#include <charconv>
#include <string>
#include <utility>

#include "cli/errors.h"
#include "model/service.h"
#include "output/words.h"
#include "services/service_flags.h"

namespace swarm::ctl {
namespace {

bool AnyGiven(const Flags& flags, const std::string& prefix) {
  return std::any_of(flags.specs().begin(), flags.specs().end(), [&](const FlagSpec& spec) {
    return spec.name.starts_with(prefix) && flags.Given(spec.name);
  });
}

// A share of the tasks, 0 to 1.
Status ApplyRatio(const Flags& flags, const std::string& flag, pb::UpdateConfig* config) {
  if (!flags.Given(flag)) return Status::Ok();
  const std::string text = flags.String(flag);
  float ratio = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), ratio);
  if (error != std::errc() || end != text.data() + text.size() || !(ratio >= 0 && ratio <= 1)) {
    return Bad("--" + flag + " must be a number from 0 to 1: " + text);
  }
  config->set_max_failure_ratio(ratio);
  return Status::Ok();
}

// `prefix`: "update-" or "rollback-".
Status ApplyUpdate(const Flags& flags, const std::string& prefix, bool may_roll_back,
                   pb::UpdateConfig* config) {
  if (flags.Given(prefix + "parallelism"))
    config->set_parallelism(flags.Uint(prefix + "parallelism"));
  if (flags.Given(prefix + "delay")) {
    SetDuration(flags.Time(prefix + "delay"), config->mutable_delay());
  }
  if (flags.Given(prefix + "monitor")) {
    SetDuration(flags.Time(prefix + "monitor"), config->mutable_monitor());
  }
  SWARM_RETURN_IF_ERROR(ApplyRatio(flags, prefix + "max-failure-ratio", config));
  if (flags.Given(prefix + "on-failure")) {
    const std::string action = flags.String(prefix + "on-failure");
    if (action == "pause") {
      config->set_failure_action(pb::UpdateConfig::PAUSE);
    } else if (action == "continue") {
      config->set_failure_action(pb::UpdateConfig::CONTINUE);
    } else if (action == "rollback" && may_roll_back) {
      config->set_failure_action(pb::UpdateConfig::ROLLBACK);
    } else {
      return Bad("--" + prefix + "on-failure value must be pause or continue" +
                 (may_roll_back ? ", or rollback" : ""));
    }
  }
  if (flags.Given(prefix + "order")) {
    const std::string order = flags.String(prefix + "order");
    if (order == "stop-first") {
      config->set_order(pb::UpdateConfig::STOP_FIRST);
    } else if (order == "start-first") {
      config->set_order(pb::UpdateConfig::START_FIRST);
    } else {
      return Bad("--" + prefix + "order value must be stop-first or start-first");
    }
  }
  return Status::Ok();
}

// A job that has completed is not started again. An update adds a policy only when it names one:
// there need not be any, and a change of it replaces every task.
Status ApplyRestart(ServiceVerb verb, const Flags& flags, pb::ServiceSpec* spec) {
  const bool job = model::Of(*spec).IsJob();
  pb::TaskSpec* task = spec->mutable_task();
  // As under cron, a failed run waits for its next time.
  if (verb != ServiceVerb::kUpdate && model::Of(*spec).IsScheduledJob() && !task->has_restart() &&
      !AnyGiven(flags, "restart-"))
    task->mutable_restart()->set_condition(pb::RestartPolicy::NONE);
  if (verb == ServiceVerb::kUpdate && !AnyGiven(flags, "restart-")) return Status::Ok();
  if (!task->has_restart()) {
    task->mutable_restart()->set_condition(job ? pb::RestartPolicy::ON_FAILURE
                                               : pb::RestartPolicy::ANY);
  }
  pb::RestartPolicy* restart = task->mutable_restart();
  if (flags.Given("restart-condition")) {
    const std::string condition = flags.String("restart-condition");
    if (condition == "none") {
      restart->set_condition(pb::RestartPolicy::NONE);
    } else if (condition == "failure") {
      restart->set_condition(pb::RestartPolicy::ON_FAILURE);
    } else if (condition == "any") {
      restart->set_condition(pb::RestartPolicy::ANY);
    } else {
      return Bad("invalid restart condition: " + condition);
    }
  }
  if (flags.Given("restart-delay")) {
    SetDuration(flags.Time("restart-delay"), restart->mutable_delay());
  }
  if (flags.Given("restart-max-attempts")) {
    restart->set_max_attempts(flags.Uint("restart-max-attempts"));
  }
  if (flags.Given("restart-window")) {
    SetDuration(flags.Time("restart-window"), restart->mutable_window());
  }
  return Status::Ok();
}

}  // namespace

Status ApplyPolicies(ServiceVerb verb, const Flags& flags, pb::ServiceSpec* spec) {
  // Without a policy tasks are replaced one by one, and the first flag of a policy changes no more
  // than what it names.
  if (AnyGiven(flags, "update-")) {
    if (!spec->has_update()) spec->mutable_update()->set_parallelism(1);
    SWARM_RETURN_IF_ERROR(ApplyUpdate(flags, "update-", true, spec->mutable_update()));
  }
  if (AnyGiven(flags, "rollback-")) {
    if (!spec->has_rollback()) spec->mutable_rollback()->set_parallelism(1);
    SWARM_RETURN_IF_ERROR(ApplyUpdate(flags, "rollback-", false, spec->mutable_rollback()));
  }
  // A flag replaces the defaults of a deployment.
  const auto erase = [spec](const option::Declaration& label) {
    if (model::Of(*spec).Has(label)) label.Erase(spec->mutable_annotations()->mutable_labels());
  };
  if (flags.Given("update-order")) erase(option::kStopFirstWithData);
  if (flags.Given("restart-condition")) erase(option::kRunOnce);
  return ApplyRestart(verb, flags, spec);
}

}  // namespace swarm::ctl
