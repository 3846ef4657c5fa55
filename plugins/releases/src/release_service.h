// The component that passes the changes of services to each stack's Recorder, stores the resulting
// releases, and serves swarmd.v1.Releases.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "authors.h"
#include "kit/reconciler.h"
#include "kit/served_methods.h"
#include "recorder.h"
#include "rollouts.h"
#include "swarm/component.h"
#include "task_counts/monitor.h"
#include "variable_service.h"

namespace swarm::releases {

class ReleaseService final : public ComponentLogic {
 public:
  // `authors` may be null.
  ReleaseService(ComponentContext& context, InstanceContext& host,
                 std::shared_ptr<task_counts::Monitor> monitor, Authors* authors);

  void Begin(const ViewPtr& view) override;
  void OnCommit(const Commit& commit) override;

 private:
  // A stack's pending writes. They run one at a time, so that a failed write can be retried in
  // order.
  struct Unsaved {
    bool removes = false;  // delete the stored releases before writing
    std::map<std::uint64_t, api::Release> releases;
    std::shared_ptr<const api::Release> being_written;  // no longer in `releases`
    std::vector<Function<void(Status)>> waiting;
  };

  void List(const CallContext& call, const api::ListReleasesRequest& request, UnaryReply reply);
  void ListNeeds(const CallContext& call, const api::ListReleaseNeedsRequest& request,
                 UnaryReply reply);
  void BeginRelease(const CallContext& call, const api::BeginReleaseRequest& request,
                    UnaryReply reply);
  void EndRelease(const CallContext& call, const api::EndReleaseRequest& request, UnaryReply reply);
  void GetTarget(const CallContext& call, const api::GetRollbackTargetRequest& request,
                 UnaryReply reply);
  // Releases are stored after the changes that they describe, but an answer must cover all changes
  // made before its call. So every answer goes through one of these functions. AnswerWhenSaved
  // waits until the stack's releases are stored. AnswerAfterWrites waits for the writes that have
  // already begun.
  void AnswerWhenSaved(const std::string& stack, UnaryReply reply, Function<Payload()> answer);
  void AnswerAfterWrites(UnaryReply reply, Function<Payload()> answer);
  api::ListReleaseNeedsResponse Needs() const;

  Recorder& RecorderOf(const std::string& stack);
  // `service` is null if it has left the stack.
  void Observe(const std::string& stack, const std::string& name, const ServicePtr& before,
               const ServicePtr& service, std::string user);
  void TrackVersions(const ServicePtr& before, const ServicePtr& after);
  void OnVerdicts(const task_counts::Changes& changes);
  void ScheduleAssessment(const std::string& stack);
  void AssessDueStacks();
  void AssessAndSave(const std::string& stack);
  void CollectUnsaved(const std::string& stack);
  void Save(const std::string& stack, kit::Reconciler::Done done);

  ComponentContext& context_;
  const std::shared_ptr<task_counts::Monitor> monitor_;
  Authors* const authors_;
  const std::size_t keep_;
  std::map<std::string, Recorder> recorders_;  // by stack
  std::map<std::string, Unsaved> unsaved_;     // by stack
  Verdicts verdicts_;
  std::set<std::string> due_;
  std::unique_ptr<Timer> timer_;  // runs while `due_` has stacks
  std::unique_ptr<Subscription> watch_;
  kit::Reconciler saver_{
      context_, {.name = "releases"}, std::bind_front(&ReleaseService::Save, this)};
  Rollouts rollouts_;
  kit::ServedMethods methods_;
  VariableService variables_;
};

}  // namespace swarm::releases
