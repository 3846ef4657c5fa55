// Runs the releases that clients submit, one for each stack. Each stack has at most one call to the
// control API or one write to the store in flight, so a release that has ended has no write under
// way.
// Threading: [loop].
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "kit/reconciler.h"
#include "progress_feed.h"
#include "recorder.h"
#include "rollout/rollout.h"
#include "service_data/catalog.h"

namespace swarm::releases {

class Rollouts {
 public:
  struct Parts {
    // Returns the stack's recorder, and schedules a save of its changes.
    std::function<Recorder&(const std::string& stack)> recorder_of;
    const Verdicts& verdicts;
    std::size_t keep;
  };

  Rollouts(ComponentContext& context, Parts parts);

  // Resumes the stored rollouts.
  void Begin(const View& view);
  void OnCommit(const Commit& commit);
  // Returns whether the stack's rollout will write the service `name`, and has not started to.
  bool WillWrite(const std::string& stack, const std::string& name);
  // Ends the stack's rollout, if it has one, because another client changes the stack.
  void Supersede(const std::string& stack);
  // Gives the recorder the digests to which its services' tags are pinned.
  void RecordDigests(Recorder& recorder);

  Status Apply(const CallContext& call, const api::ApplyReleaseRequest& request, UnaryReply& reply);
  Status Watch(const CallContext& call, const api::WatchReleaseRequest& request, UnaryReply& reply);

 private:
  using Done = kit::Reconciler::Done;

  struct Submission {
    api::StoredRollout record;
    UnaryReply reply;
  };
  struct Entry {
    const std::string& stack() const { return record.request().stack(); }
    std::uint64_t number() const { return record.release().number(); }
    bool runs() const { return feed && !record.has_ended_at(); }

    std::deque<Submission> submissions;
    api::StoredRollout record;
    bool unsaved = false;
    UnaryReply accept;                   // answers the submission once it is saved
    std::unique_ptr<ProgressFeed> feed;  // null if there is no record
    std::optional<rollout::Rollout> steps;
    std::set<std::string> changed;  // IDs of services to observe
    SteadyTime next_observation = {};
    int retries = 0;
    std::optional<SteadyTime> undo_at;
  };

  // In rollout_requests.cpp: how a rollout begins and ends.
  // Plans a request that came without a plan (a rollback), and refuses the request unless the
  // caller may apply that plan.
  void PlanSubmission(Entry& entry, const rollout::TagDigests& tags, Done done);
  void Admit(Entry& entry, Submission submission);
  void Start(Entry& entry, api::StoredRollout record);
  void Conclude(Entry& entry, const rollout::TagDigests& tags);
  Status StartUndo(Entry& entry, const rollout::TagDigests& tags);
  void EndRelease(const Entry& entry, api::Release::State state);
  static void Warn(Entry& entry, const std::vector<std::string>& warnings);
  void AddFailure(Entry& entry, const Status& failure);
  void End(Entry& entry);

  // In rollouts.cpp: how a rollout is driven.
  void Reconcile(const std::string& stack, Done done);
  void Drive(Entry& entry, Done done);
  void CreateRollout(Entry& entry, bool resumes);
  // Observes the services that changed. Returns when to observe again.
  SteadyTime ObserveServices(Entry& entry);
  void Send(Entry& entry, rollout::Rollout::Call call, Done done);
  static CallOptions AsCallerOf(const api::StoredRollout& record);
  void Publish(Entry& entry);
  void Save(Entry& entry, Done done);
  void Expire(const std::string& stack, Done done);
  void FetchTagDigests(Function<void(rollout::TagDigests)> done);

  ComponentContext& context_;
  const service_data::Catalog& data_;
  const Parts parts_;
  std::shared_ptr<Channel> local_channel_;  // to this node; null outside swarmd
  std::map<std::string, Entry> entries_;    // by stack
  kit::Reconciler reconciler_{
      context_, {.name = "rollouts"}, std::bind_front(&Rollouts::Reconcile, this)};
};

}  // namespace swarm::releases
