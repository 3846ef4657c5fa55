// Groups the changes of one stack's services into releases, and determines each release's outcome.
// A write is "announced" if Begin has listed its service in `to_write` or `to_remove`. The recorder
// has no clock, and does not write to the store.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "rollout/migrations.h"
#include "rollout/rollback.h"
#include "specs.h"
#include "task_counts/verdict.h"

namespace swarm::releases {

using Verdicts = std::map<std::string, task_counts::Verdict>;  // by the service's ID

class Recorder {
 public:
  // `newest` is the stack's newest stored release, with the number 0 if there is none. `services`,
  // keyed by name, may have changed since that release, under another leader.
  Recorder(api::Release newest, std::map<std::string, ServicePtr> services, WallTime now);

  // `service` is null if it was removed or has left the stack. `user` may be empty.
  void Observe(const std::string& name, const ServicePtr& service, const std::string& user,
               WallTime now);
  // With `is_retry`, the release changes no service, and only restarts failed tasks.
  api::BeginReleaseResponse Begin(const api::BeginReleaseRequest& request, const std::string& user,
                                  WallTime now, bool is_retry = false);
  // Records the migrations' dependencies. Later releases inherit them, because only a deployment
  // knows `depends_on`.
  void NoteMigrationNeeds(const rollout::MigrationNeeds& needs);
  // `reason` explains a failure, unless a service's verdict gives a reason.
  void End(const api::EndReleaseRequest& request,
           const std::string& reason = "the client has given up waiting");
  // Until End or the next release, the leader's rollout decides the outcome.
  void LeaveToRollout() { has_rollout_ = true; }
  // Records the digests of the services' tags, by service name. A restart that gave a service a
  // different image under the same tag becomes a release.
  void AddPins(const std::map<std::string, std::string>& pins, WallTime now);
  // Updates the outcome. Call this after each call above and each change of a verdict. Returns true
  // if the outcome depends on a timeout, so that Assess must be called again soon.
  bool Assess(const Verdicts& verdicts, WallTime now);

  // Returns the releases that changed since the last call, the oldest first.
  std::vector<api::Release> TakeUnsaved();
  std::vector<api::Release> Unsaved() const;
  const std::map<std::string, ServicePtr>& services() const { return services_; }
  const api::Release& newest() const { return newest_; }
  // Returns whether the stack has no services and expects none, so that its history can be deleted.
  // If a deployment removed the last service and failed to create its successor, the history stays
  // for a rollback.
  bool gone(WallTime now) const;

 private:
  enum class Health : unsigned char { kUnderWay, kHealthy, kFailing };

  bool awaits_writes() const { return !newest_.to_write().empty() || !newest_.to_remove().empty(); }
  void StartRelease(api::Release::Origin origin, const std::string& user, WallTime now,
                    bool is_retry = false);
  bool IsRepeated(const api::BeginReleaseRequest& request, const std::string& user) const;
  void Record(const std::string& name, const ServicePtr& service, WallTime now);
  bool TakeAnnounced(const std::string& name, bool removed, const std::string& user);
  bool JoinsNewestRelease(const api::ReleasedService* known, const std::string& user,
                          WallTime now) const;
  void RecordNewDigests(const std::map<std::string, std::string>& digests, WallTime now);
  void AbandonPendingWrites();
  void SetState(api::Release::State state, const std::string& reason);
  Health HealthOf(const Verdicts& verdicts);

  api::Release newest_;
  std::map<std::string, ServicePtr> services_;
  std::vector<api::Release> superseded_;
  bool unsaved_ = false;
  bool has_rollout_ = false;
  // The user who last restarted each service, by service name.
  std::map<std::string, std::string> restarted_by_;
  // The time of the newest release's last write, if this recorder saw that write.
  std::optional<WallTime> written_at_;
  // The names of the services that were failing at the last call of Assess.
  std::set<std::string> failing_;
  Health health_ = Health::kUnderWay;
  // The names of the services that are not known to work: they fail, are being updated, or have new
  // tasks that no rolling update has judged.
  std::set<std::string> unproven_;
  // Whether all tasks of the newest release ran at the last call of Assess, however briefly.
  bool all_tasks_run_ = false;
  WallTime health_since_;
  std::string failure_reason_;  // the reason, if `health_` is kFailing
};

}  // namespace swarm::releases
