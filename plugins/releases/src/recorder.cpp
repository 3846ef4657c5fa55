#include "recorder.h"

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>

#include "base/canonical_bytes.h"
#include "model/service.h"
#include "rollout/equivalence.h"
#include "service/released_image.h"
#include "swarm/times.h"

namespace swarm::releases {
namespace {

using api::Release;
using task_counts::State;

// A stack's health must last this long, so that a task that fails right after its start does not
// count as running.
constexpr Duration kSettle = std::chrono::seconds(2);
constexpr Duration kSettleAfterFailure = std::chrono::seconds(10);
// How long to wait for announced writes (see recorder.h) while all services are healthy. A client
// that is still alive makes these writes at once, or after an election.
constexpr Duration kAnnouncedWritesTimeout = std::chrono::minutes(1);
// The longest pause between two writes of one deployment. Docker's client queries a registry
// between writes.
constexpr Duration kLongestPause = std::chrono::seconds(10);
// A deployment that left its stack without services can be undone for this long after its start.
constexpr Duration kEmptyStackRetention = std::chrono::hours(24);

bool EraseName(const std::string& name, google::protobuf::RepeatedPtrField<std::string>* names) {
  const auto found = std::find(names->begin(), names->end(), name);
  if (found == names->end()) return false;
  names->erase(found);
  return true;
}

bool IsAsRecorded(const pb::Service& service, const api::ReleasedService& recorded) {
  return service.id() == recorded.id() && service.spec_version().index() == recorded.version();
}

// Returns whether the orchestrator rolled the service back. A client's rollback differs in that it
// leaves a previous specification.
bool WasRolledBack(const pb::Service& service) {
  const auto state = service.update_status().state();
  return !service.has_previous_spec() && (state == pb::UpdateStatus::ROLLBACK_STARTED ||
                                          state == pb::UpdateStatus::ROLLBACK_PAUSED ||
                                          state == pb::UpdateStatus::ROLLBACK_COMPLETED);
}

// Returns whether the orchestrator completes the service's update only if the new tasks work. A new
// service has no update.
bool IsJudgedByItsUpdate(const pb::Service& service) {
  return service.has_previous_spec() &&
         service.spec().update().failure_action() != pb::UpdateConfig::CONTINUE;
}

bool HasPassedItsUpdate(const pb::Service& service) {
  return IsJudgedByItsUpdate(service) &&
         service.update_status().state() == pb::UpdateStatus::COMPLETED;
}

// Returns whether all tasks of an update run and none has failed, so that it is only being
// monitored.
bool IsOnlyMonitored(const task_counts::Verdict& verdict) {
  const task_counts::Counts& counts = verdict.counts;
  return verdict.state == State::kUpdating && !verdict.task && counts.wanted > 0 &&
         counts.running >= counts.wanted && counts.outdated == 0 && counts.waiting == 0 &&
         verdict.service->update_status().state() == pb::UpdateStatus::UPDATING;
}

// Makes the release's entry for a service. The image digest is copied from `earlier` if the task
// specification is unchanged.
api::ReleasedService Released(const pb::Service& service, const Release& earlier) {
  api::ReleasedService out;
  out.set_id(service.id());
  out.set_version(service.spec_version().index());
  *out.mutable_spec() = WithoutLogin(service.spec());
  const auto before = earlier.services().find(service.spec().annotations().name());
  if (before != earlier.services().end() &&
      base::CanonicalBytes(before->second.spec().task()) == base::CanonicalBytes(out.spec().task()))
    out.set_image_digest(before->second.image_digest());
  return out;
}

}  // namespace

Recorder::Recorder(Release newest, std::map<std::string, ServicePtr> services, WallTime now)
    : newest_(std::move(newest)), services_(std::move(services)), health_since_(now) {
  if (newest_.too_large()) {
    for (const auto& [name, service] : services_) {
      (*newest_.mutable_services())[name] = Released(*service, newest_);
    }
  }
  if (newest_.number() == 0 && !services_.empty()) StartRelease(Release::FOUND, "", now);
  std::map<std::string, ServicePtr> all = services_;
  for (const auto& [name, recorded] : newest_.services()) all.try_emplace(name);
  for (const auto& [name, service] : services_) unproven_.insert(name);
  for (const auto& [name, service] : all) Observe(name, service, "", now);
}

void Recorder::Observe(const std::string& name, const ServicePtr& service, const std::string& user,
                       WallTime now) {
  // Only a write that this leader has seen can be classified as automatic.
  const auto before = services_.find(name);
  const bool automatic = user.empty() && service && before != services_.end() &&
                         before->second != service && IsAutomatic(*before->second, *service);
  const bool restarts =
      service && before != services_.end() &&
      before->second->spec().task().force_update() != service->spec().task().force_update();
  if (service) {
    services_[name] = service;
  } else {
    services_.erase(name);
    restarted_by_.erase(name);
  }
  // The client that awaits this update returns before the next call of Assess.
  if (service && HasPassedItsUpdate(*service) && !failing_.contains(name)) unproven_.erase(name);
  const auto found = newest_.mutable_services()->find(name);
  api::ReleasedService* known =
      found == newest_.mutable_services()->end() ? nullptr : &found->second;
  if (service ? known != nullptr && IsAsRecorded(*service, *known) : known == nullptr) return;
  if (service && known != nullptr && service->id() == known->id() && WasRolledBack(*service)) {
    known->set_version(service->spec_version().index());
    if (SameVersion(service->spec(), known->spec())) return;
    known->set_rolled_back(true);
    newest_.set_incomplete(true);
    unsaved_ = true;
    return SetState(Release::FAILED, "service " + name + " was rolled back by its failure_action");
  }
  if (automatic && known != nullptr && std::ranges::count(newest_.to_write(), name) > 0) {
    // The client's announced write is still to come, and will replace this automatic write.
    known->set_version(service->spec_version().index());
    unsaved_ = true;
    return;
  }
  if (TakeAnnounced(name, !service, user)) return Record(name, service, now);
  if (service && known != nullptr && !known->rolled_back() &&
      SameVersion(service->spec(), known->spec())) {
    if (restarts && !known->image_digest().empty() && !model::Of(*service).IsJob()) {
      restarted_by_[name] = user;
    }
    known->set_id(service->id());
    known->set_version(service->spec_version().index());
    return;
  }
  // An image update or a scaling must not end a deployment halfway.
  const bool scales =
      service && known != nullptr && DiffersOnlyInReplicas(known->spec(), service->spec());
  if (has_rollout_ && (automatic || scales)) return Record(name, service, now);
  if (!JoinsNewestRelease(known, user, now)) StartRelease(Release::UPDATE, user, now);
  if (!user.empty()) newest_.set_user(user);
  SetState(Release::DEPLOYING, "");
  Record(name, service, now);
}

// Returns whether the write was announced, and removes it from the release's pending list. Both
// lists are checked: a service that changes its mode is removed before it is written, and a service
// that hands its data to another service is stopped before it is removed.
bool Recorder::TakeAnnounced(const std::string& name, bool removed, const std::string& user) {
  if (!user.empty() && user != newest_.user()) return false;
  if (!removed) {
    return EraseName(name, newest_.mutable_to_write()) ||
           std::ranges::count(newest_.to_remove(), name) > 0;
  }
  return EraseName(name, newest_.mutable_to_remove()) ||
         std::ranges::count(newest_.to_write(), name) > 0;
}

// Returns whether an unannounced write belongs to the same deployment as the previous write.
bool Recorder::JoinsNewestRelease(const api::ReleasedService* known, const std::string& user,
                                  WallTime now) const {
  return !has_rollout_ && newest_.origin() == Release::UPDATE && !newest_.incomplete() &&
         written_at_ && now - *written_at_ < kLongestPause &&
         (known == nullptr || !known->changed()) &&
         (user.empty() || newest_.user().empty() || user == newest_.user());
}

void Recorder::Record(const std::string& name, const ServicePtr& service, WallTime now) {
  if (service) {
    api::ReleasedService& recorded = (*newest_.mutable_services())[name];
    const bool was_failing =
        recorded.was_failing() && SameVersion(recorded.spec(), service->spec());
    recorded = Released(*service, newest_);
    recorded.set_changed(true);
    recorded.set_was_failing(was_failing);
    // Any write runs a job again, with the image that its tag points to by then.
    if (model::Of(*service).IsJob()) recorded.clear_image_digest();
  } else {
    newest_.mutable_services()->erase(name);
  }
  unsaved_ = true;
  written_at_ = now;
  unproven_.insert(name);
  all_tasks_run_ = false;
  health_ = Health::kUnderWay;
}

void Recorder::StartRelease(Release::Origin origin, const std::string& user, WallTime now,
                            bool is_retry) {
  Release next;
  next.set_stack(newest_.stack());
  next.set_number(newest_.number() + 1);
  SetTimestamp(now, next.mutable_created_at());
  next.set_origin(origin);
  next.set_user(user);
  for (const auto& [name, service] : services_) {
    api::ReleasedService& recorded = (*next.mutable_services())[name];
    recorded = Released(*service, newest_);
    const auto before = newest_.services().find(name);
    if (before == newest_.services().end()) continue;
    const api::ReleasedService& earlier = before->second;
    recorded.set_completed(earlier.completed() && IsAsRecorded(*service, earlier));
    // A retry, or the rest of an unfinished release, inherits `was_failing`. Otherwise a service
    // that the earlier release has broken would count as having failed before.
    const bool continues =
        is_retry || (earlier.changed() && (newest_.incomplete() || awaits_writes()));
    recorded.set_was_failing(continues ? earlier.was_failing() : failing_.contains(name));
    if (const auto needs = newest_.migration_needs().find(name);
        needs != newest_.migration_needs().end())
      (*next.mutable_migration_needs())[name] = needs->second;
  }
  if (newest_.number() != 0) {
    AbandonPendingWrites();
    // `service update --wait` and `compose up -d` may return before kSettle has passed. If the next
    // release follows at once and fails, its rollback must not undo their change too.
    const bool is_announced =
        newest_.origin() == Release::DEPLOY || newest_.origin() == Release::ROLLBACK;
    const bool has_succeeded =
        !has_rollout_ &&
        (is_announced ? all_tasks_run_ : newest_.origin() == Release::UPDATE && unproven_.empty());
    if (newest_.state() == Release::DEPLOYING)
      SetState(has_succeeded ? Release::CONVERGED : Release::SUPERSEDED, "");
    if (unsaved_) superseded_.push_back(std::move(newest_));
  }
  newest_ = std::move(next);
  has_rollout_ = false;
  unsaved_ = true;
  written_at_.reset();
  all_tasks_run_ = false;
  health_ = Health::kUnderWay;
}

// Returns whether the request repeats a rollback whose answer was lost in an election. Deployments
// never share a number: two deployments may announce the same writes, and the failure of the first
// would undo the second.
bool Recorder::IsRepeated(const api::BeginReleaseRequest& request, const std::string& user) const {
  return request.target() != 0 && request.target() == newest_.target() && user == newest_.user() &&
         request.client() == newest_.client() && awaits_writes() && !written_at_ &&
         std::ranges::none_of(newest_.services(),
                              [](const auto& entry) { return entry.second.changed(); });
}

api::BeginReleaseResponse Recorder::Begin(const api::BeginReleaseRequest& request,
                                          const std::string& user, WallTime now, bool is_retry) {
  api::BeginReleaseResponse out;
  // A rollback that writes nothing needs its own release too, if its success would otherwise become
  // the outcome of the release that it undoes.
  const bool undoes = request.target() != 0 && request.target() != newest_.target() &&
                      request.target() != newest_.number() && newest_.state() != Release::CONVERGED;
  out.set_created(!request.to_write().empty() || !request.to_remove().empty() ||
                  newest_.incomplete() || awaits_writes() || undoes);
  if (out.created()) {
    if (!IsRepeated(request, user)) {
      StartRelease(request.target() != 0 ? Release::ROLLBACK : Release::DEPLOY, user, now,
                   is_retry);
    }
    unsaved_ = true;
    newest_.set_client(request.client());
    newest_.set_target(request.target());
    *newest_.mutable_to_write() = request.to_write();
    *newest_.mutable_to_remove() = request.to_remove();
    *newest_.mutable_ignored() = request.ignored();
  }
  out.set_number(newest_.number());
  return out;
}

void Recorder::NoteMigrationNeeds(const rollout::MigrationNeeds& needs) {
  auto& noted = *newest_.mutable_migration_needs();
  for (const auto& [name, direct] : needs) {
    const auto before = noted.find(name);
    if (before == noted.end()
            ? direct.names().empty()
            : base::CanonicalBytes(before->second) == base::CanonicalBytes(direct))
      continue;
    noted[name] = direct;
    unsaved_ = true;
  }
}

void Recorder::AddPins(const std::map<std::string, std::string>& pins, WallTime now) {
  std::map<std::string, std::string> renewed;
  for (auto& [name, recorded] : *newest_.mutable_services()) {
    const auto pin = pins.find(name);
    if (pin == pins.end() || recorded.rolled_back()) continue;
    const std::uint64_t restarts = services_.at(name)->spec().task().force_update();
    const bool was_restarted = restarts != recorded.spec().task().force_update();
    if (pin->second == recorded.image_digest() && !was_restarted) continue;
    if (was_restarted && !recorded.image_digest().empty() &&
        !services::IsSameReleasedImage(pin->second, recorded.image_digest()) &&
        !model::Of(recorded.spec()).IsJob()) {
      renewed.insert(*pin);
      continue;
    }
    recorded.set_image_digest(pin->second);
    recorded.mutable_spec()->mutable_task()->set_force_update(restarts);
    unsaved_ = true;
  }
  RecordNewDigests(renewed, now);
}

// `digests` has the new digest of each service whose restart changed its image, by service name.
void Recorder::RecordNewDigests(const std::map<std::string, std::string>& digests, WallTime now) {
  if (digests.empty()) return;
  // Clear the versions: these services now run other images than this release, although their
  // specifications are the same.
  for (const auto& [name, digest] : digests) newest_.mutable_services()->at(name).clear_version();
  unsaved_ = true;
  if (!has_rollout_ && !awaits_writes())
    StartRelease(Release::UPDATE, restarted_by_[digests.begin()->first], now);
  for (const auto& [name, digest] : digests) {
    Record(name, services_.at(name), now);
    newest_.mutable_services()->at(name).set_image_digest(digest);
  }
}

void Recorder::End(const api::EndReleaseRequest& request, const std::string& reason) {
  if (request.number() != newest_.number()) return;
  has_rollout_ = false;
  if (request.number() == 0) return;
  if (request.state() == Release::FAILED && newest_.state() != Release::FAILED) {
    SetState(Release::FAILED, health_ == Health::kFailing ? failure_reason_ : reason);
  }
  AbandonPendingWrites();
  if (request.state() == Release::CONVERGED && !newest_.incomplete()) {
    SetState(Release::CONVERGED, "");
  }
}

void Recorder::AbandonPendingWrites() {
  if (!awaits_writes()) return;
  const int count = newest_.to_write_size() + newest_.to_remove_size();
  const std::string rest =
      "not deployed: " + (newest_.to_write().empty() ? newest_.to_remove(0) : newest_.to_write(0)) +
      (count > 1 ? " and " + std::to_string(count - 1) + " more" : "");
  if (newest_.state() == Release::FAILED) {
    SetState(Release::FAILED, newest_.reason() + "; " + rest);
  } else {
    SetState(Release::INTERRUPTED, rest);
  }
  newest_.clear_to_write();
  newest_.clear_to_remove();
  newest_.set_incomplete(true);
}

void Recorder::SetState(Release::State state, const std::string& reason) {
  if (state == newest_.state() && reason == newest_.reason()) return;
  newest_.set_state(state);
  newest_.set_reason(reason);
  unsaved_ = true;
}

Recorder::Health Recorder::HealthOf(const Verdicts& verdicts) {
  std::set<std::string> ignored(newest_.ignored().begin(), newest_.ignored().end());
  ignored.insert(newest_.to_write().begin(), newest_.to_write().end());
  ignored.insert(newest_.to_remove().begin(), newest_.to_remove().end());
  Health out = Health::kHealthy;
  failing_.clear();
  unproven_.clear();
  all_tasks_run_ = !awaits_writes();
  for (const auto& [name, service] : services_) {
    api::ReleasedService& recorded = (*newest_.mutable_services())[name];
    const auto found = verdicts.find(service->id());
    const bool judged = found != verdicts.end() && IsAsRecorded(*found->second.service, recorded);
    const State state = judged ? found->second.state : State::kUpdating;
    // Clear `completed` if the service runs again: a server that was stopped and restarted is not a
    // migration.
    if (state == (recorded.completed() ? State::kRunning : State::kComplete) &&
        !recorded.rolled_back()) {
      recorded.set_completed(!recorded.completed());
      unsaved_ = true;
    }
    const bool fails = state == State::kFailing || state == State::kPaused;
    if (fails) failing_.insert(name);
    // Forget the earlier failure once the service runs. A deployment that changes nothing reuses
    // this release, and must not warn of a past failure.
    if (recorded.was_failing() && state >= State::kRunning &&
        newest_.state() == Release::CONVERGED) {
      recorded.clear_was_failing();
      unsaved_ = true;
    }
    const bool job = model::Of(*service).IsJob();
    // Skip a job that this release did not run: the outcome of its last run says nothing about this
    // release.
    if (ignored.contains(name) || recorded.was_failing() || (job && !recorded.changed()) ||
        model::Of(*service).RunsOnlyOnSchedule())
      continue;
    // A stop proves nothing, so the outcome stays open until the service runs again.
    const bool is_under_way = (model::Of(*service).IsStopped() && recorded.changed()) ||
                              state == State::kUpdating || state == State::kStarting ||
                              (job && state == State::kRunning);
    if (fails || (is_under_way && !HasPassedItsUpdate(*service)) ||
        (recorded.changed() && !IsJudgedByItsUpdate(*service)))
      unproven_.insert(name);
    if (fails || (is_under_way && !(judged && IsOnlyMonitored(found->second))))
      all_tasks_run_ = false;
    if (fails) {
      if (out != Health::kFailing)
        failure_reason_ = "service " + name + ": " + found->second.reason;
      out = Health::kFailing;
    } else if (is_under_way) {
      if (out == Health::kHealthy) out = Health::kUnderWay;
    }
  }
  return out;
}

bool Recorder::Assess(const Verdicts& verdicts, WallTime now) {
  const Health health = HealthOf(verdicts);
  if (std::exchange(health_, health) != health) health_since_ = now;
  if (has_rollout_) return false;
  const Duration lasted = now - health_since_;
  if (health == Health::kHealthy && awaits_writes()) {
    if (lasted < kAnnouncedWritesTimeout) return true;
    AbandonPendingWrites();
  }
  if (services_.empty() && newest_.incomplete()) return !gone(now);
  // A failure after a release has converged does not change that release's outcome.
  if (newest_.incomplete() || newest_.state() == Release::CONVERGED || newest_.number() == 0) {
    return false;
  }
  const bool failed = newest_.state() == Release::FAILED;
  if (health == Health::kUnderWay || (health == Health::kFailing && failed)) return false;
  if (lasted < (failed ? kSettleAfterFailure : kSettle)) return true;
  if (health == Health::kHealthy) {
    SetState(Release::CONVERGED, "");
  } else {
    SetState(Release::FAILED, failure_reason_);
  }
  return false;
}

bool Recorder::gone(WallTime now) const {
  if (!services_.empty() || awaits_writes() || has_rollout_) return false;
  return !newest_.incomplete() || newest_.number() == 1 ||
         now - ToWallTime(newest_.created_at()) >= kEmptyStackRetention;
}

std::vector<Release> Recorder::Unsaved() const {
  std::vector<Release> out = superseded_;
  if (unsaved_) out.push_back(newest_);
  return out;
}

std::vector<Release> Recorder::TakeUnsaved() {
  if (std::exchange(unsaved_, false)) superseded_.push_back(newest_);
  return std::exchange(superseded_, {});
}

}  // namespace swarm::releases
