// Submits a plan to the leader as one release, or runs the plan here if the leader cannot.
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "cli/command.h"
#include "manager/releases.h"
#include "stacks/plan.h"

namespace swarm::ctl {

// How long a command waits for a release without --timeout.
inline constexpr Duration kReleaseTimeout = std::chrono::minutes(10);

// Repeats `attempt` while the managers elect a leader, for up to a minute.
Status RetryAcrossElections(Invocation& run, const std::function<Status()>& attempt);

// The release of one command. It may need several plans.
class ReleaseRun {
 public:
  // `target` is the release that a rollback returns to, or 0.
  ReleaseRun(Invocation& run, std::string stack, std::uint64_t target, bool wait, bool atomic)
      : run_(run), stack_(std::move(stack)), target_(target), wait_(wait), atomic_(atomic) {}

  // Dependencies are then awaited as by `docker compose up`, and only troubles are shown.
  void StartAsCompose() { as_compose_ = true; }
  // Returns false if the cluster has changed, so that the caller must make a new plan.
  Result<bool> Apply(const Plan& plan);
  // Reports the outcome to the leader, unless the leader has run the release itself.
  Status End(Release::State outcome);

  const std::string& stack() const { return stack_; }
  // The release's number is 0 if the leader does not support releases.
  const std::optional<swarmd::v1::BeginReleaseResponse>& begun() const { return begun_; }
  // Returns whether the leader runs the release, rather than this command.
  bool is_run_by_leader() const { return is_run_by_leader_; }
  // Returns false if the release is still running, or was superseded by another release. In those
  // cases no hint may suggest undoing or finishing it.
  bool has_ended() const { return has_ended_; }
  // Returns whether the command has left a running release to the leader.
  bool is_detached() const { return is_detached_; }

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
  bool as_compose_ = false;
  bool is_run_by_leader_ = false;
  bool has_ended_ = false;
  bool is_detached_ = false;
};

// Removes from the plan's obsolete secrets and configs every object that a release in the history
// needs.
Status KeepPayloadsOfReleases(Client& client, Plan* plan);

}  // namespace swarm::ctl
