// Has the leader run a plan as one release, or runs it under a leader that cannot.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "cli/command.h"
#include "manager/releases.h"
#include "stacks/plan.h"

namespace swarm::ctl {

// Repeats `attempt` while the managers elect a leader, for up to a minute.
Status AcrossElections(Invocation& run, const std::function<Status()>& attempt);

// One release of a command, which may take several plans.
class ReleaseRun {
 public:
  // `target`: the release that a rollback returns to, or 0.
  ReleaseRun(Invocation& run, std::string stack, std::uint64_t target, bool wait, bool atomic)
      : run_(run), stack_(std::move(stack)), target_(target), wait_(wait), atomic_(atomic) {}

  // Returns false if the cluster has changed, so that it needs a new plan.
  Result<bool> Apply(const Plan& plan);
  // Tells the outcome, unless the leader has run the release.
  Status End(Release::State outcome);

  const std::string& stack() const { return stack_; }
  // Its number is 0 if the leader keeps no releases.
  const std::optional<swarmd::v1::BeginReleaseResponse>& begun() const { return begun_; }
  bool is_leaders() const { return is_leaders_; }
  // False if it goes on, or if another release has ended it. No hint must then undo or finish it.
  bool has_ended() const { return has_ended_; }

 private:
  Result<swarmd::v1::ApplyReleaseResponse> Submit(const swarmd::v1::ReleasePlan& plan,
                                                  const std::string& id);
  Result<bool> Watch(const std::string& id);
  Result<bool> Drive(const swarmd::v1::ReleasePlan& plan);

  Invocation& run_;
  const std::string stack_;
  const std::uint64_t target_;
  const bool wait_;
  const bool atomic_;
  std::optional<swarmd::v1::BeginReleaseResponse> begun_;
  int plans_ = 0;
  bool is_leaders_ = false;
  bool has_ended_ = false;
};

// Takes out of the plan's obsolete secrets and configs those that kept releases need.
Status SpareKeptPayloads(Client& client, Plan* plan);

}  // namespace swarm::ctl
