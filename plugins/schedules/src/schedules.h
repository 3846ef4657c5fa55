// Runs services at the times that their labels name.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>

#include "automation/author.h"
#include "kit/reconciler.h"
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
  struct Due {
    cron::Time time;
    WallTime checked_at;
  };

  void VisitAt(const std::string& service_id, cron::Time time);
  void VisitSoon(const std::string& service_id, Duration delay);
  void Reconcile(const std::string& service_id, kit::Reconciler::Done done);
  void Visit(const std::string& service_id, Action run, kit::Reconciler::Done done);
  void Report(const std::string& service_id, const Outcome& outcome);

  ComponentContext& context_;
  const Options options_;
  const automation::Author author_;
  std::map<std::string, Due> next_visits_;  // when to look at each service again
  std::set<std::string> changed_;           // services that changed since their last visit began
  // The last error about each service's labels.
  std::map<std::string, std::pair<std::string, RaisedFault>> label_errors_;
  std::map<std::string, RaisedFault> refusals_;  // by service, until its next run begins
  kit::Reconciler reconciler_{
      context_, {.name = "schedules"}, std::bind_front(&Schedules::Reconcile, this)};
};

}  // namespace swarm::schedules
