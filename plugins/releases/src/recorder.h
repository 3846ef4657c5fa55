// Divides the changes of one stack's services into releases, and finds how each one ends. It has no
// clock and writes nothing.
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
  // `newest`: the stack's newest stored release, with the number 0 if it has none. `services`, by
  // name, may have changed since, under another leader.
  Recorder(api::Release newest, std::map<std::string, ServicePtr> services, WallTime now);

  // `service` is null if it was removed or has left the stack. `user` may be empty.
  void Observe(const std::string& name, const ServicePtr& service, const std::string& user,
               WallTime now);
  // `is_retry`: the release changes no service, and only starts failed tasks again.
  api::BeginReleaseResponse Begin(const api::BeginReleaseRequest& request, const std::string& user,
                                  WallTime now, bool is_retry = false);
  // Later releases inherit them, because only a deployment knows `depends_on`.
  void NoteMigrationNeeds(const rollout::MigrationNeeds& needs);
  // `reason` is that of a failure, unless a service's verdict has one.
  void End(const api::EndReleaseRequest& request,
           const std::string& reason = "the client has given up waiting");
  // Until End or the next release, the leader's rollout decides the outcome.
  void LeaveToRollout() { has_rollout_ = true; }
  // Whether, since the last call, the newest release has converged or a service was restarted.
  bool TakeNeedOfDigests() { return std::exchange(needs_digests_, false); }
  // A restart that has given a service other content under its tag becomes a release.
  void AddDigests(std::uint64_t number, const rollout::TagDigests& tags, WallTime now);
  // The same where the leader pins tags. `pins` has the digests by the names of the services.
  void AddPins(const std::map<std::string, std::string>& pins, WallTime now);
  // Call it after each change of the above or of a verdict. Returns whether to call it again soon.
  bool Assess(const Verdicts& verdicts, WallTime now);

  // The releases that have changed since the last call, the oldest first.
  std::vector<api::Release> TakeUnsaved();
  std::vector<api::Release> Unsaved() const;
  const std::map<std::string, ServicePtr>& services() const { return services_; }
  const api::Release& newest() const { return newest_; }
  // Whether the stack has no services and expects none, so that its history ends. If a deployment
  // has removed the last one and failed to create its successor, the history stays for a rollback.
  bool gone(WallTime now) const;

 private:
  enum class Health : unsigned char { kUnderWay, kWell, kFailing };

  bool awaits_writes() const { return !newest_.to_write().empty() || !newest_.to_remove().empty(); }
  void StartRelease(api::Release::Origin origin, const std::string& user, WallTime now,
                    bool is_retry = false);
  bool IsRepeated(const api::BeginReleaseRequest& request, const std::string& user) const;
  void Record(const std::string& name, const ServicePtr& service, WallTime now);
  bool TakeAnnounced(const std::string& name, bool removed, const std::string& user);
  bool Joins(const api::ReleasedService* known, const std::string& user, WallTime now) const;
  void RecordRenewed(const std::map<std::string, std::string>& digests, WallTime now);
  void GiveUpWrites();
  void SetState(api::Release::State state, const std::string& reason);
  Health HealthOf(const Verdicts& verdicts);

  api::Release newest_;
  std::map<std::string, ServicePtr> services_;
  std::vector<api::Release> superseded_;
  bool unsaved_ = false;
  bool has_rollout_ = false;
  bool needs_digests_ = false;
  std::map<std::string, std::string> restarted_by_;  // by the names of services
  std::optional<WallTime> written_at_;  // of the newest release's last write, if it was seen
  std::set<std::string> failing_;       // the names of services, as of the last Assess
  Health health_ = Health::kUnderWay;
  WallTime health_since_;
  std::string trouble_;  // with kFailing
};

}  // namespace swarm::releases
