// Runs services at the times that their labels name.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "automation/author.h"
#include "swarm/component.h"
#include "visit.h"

namespace swarm::schedules {

// Threading: [loop].
class Schedules final : public ComponentLogic {
 public:
  Schedules(ComponentContext& context, Options options, automation::Author author);

  void Begin(const ViewPtr& view) override;
  void OnCommit(const Commit& commit) override;

 private:
  void VisitAt(const std::string& service_id, cron::Time time);
  void VisitSoon(const std::string& service_id, Duration delay);
  void Forget(const std::string& service_id);
  void Arm();
  void VisitDue();
  void Visit(const std::string& service_id, Action run = Action::kRan);
  void Report(const std::string& service_id, const Outcome& outcome);

  ComponentContext& context_;
  const Options options_;
  const automation::Author author_;
  // When to look at each service again, both ways round.
  std::map<std::string, cron::Time> times_;
  std::set<std::pair<cron::Time, std::string>> due_;
  std::set<std::string> changed_;                  // since their last visit began
  std::map<std::string, std::string> complaints_;  // the last one about each service
  std::unique_ptr<Timer> timer_;
  WallTime armed_at_;
};

}  // namespace swarm::schedules
