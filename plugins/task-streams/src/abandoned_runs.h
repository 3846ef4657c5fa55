// Runs on the leader, and removes the jobs of `swarmctl run` whose clients left without cleaning
// up.
// Threading: [loop].
#pragma once

#include <map>
#include <memory>
#include <string>

#include "swarm/component.h"

namespace swarm::task_streams {

class AbandonedRuns final : public ComponentLogic {
 public:
  explicit AbandonedRuns(ComponentContext& context) : context_(context) {}

  void Begin(const ViewPtr& view) override;
  void OnCommit(const Commit& commit) override;

 private:
  struct Idle {
    Duration time{};  // how long the job has been idle since `limit` last changed
    Duration limit{};
  };

  void TrackService(const pb::Service& service);
  void ScheduleCheck();
  void CheckIdleJobs();

  ComponentContext& context_;
  std::map<std::string, Idle> idle_;  // by the job's id
  std::unique_ptr<Timer> timer_;
};

}  // namespace swarm::task_streams
