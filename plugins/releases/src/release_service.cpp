#include "release_service.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <set>
#include <utility>

#include "fields/secret_fields.h"
#include "kit/caller.h"
#include "model/service.h"
#include "records.h"
#include "removed_services.h"
#include "service/image_pins.h"
#include "service/releases.h"
#include "swarmd/v1/releases.calls.h"
#include "versions.h"

namespace swarm::releases {
namespace {

// Changes of services are gathered for this long, because each save writes the whole release.
constexpr Duration kAssessmentDelay = std::chrono::milliseconds(500);

Status CheckBegin(const api::BeginReleaseRequest& request) {
  constexpr std::size_t kLongestName = 255;
  constexpr std::size_t kMostRequestBytes = std::size_t{256} << 10;
  if (request.stack().empty() || request.stack().size() > kLongestName ||
      request.client().size() > kLongestName) {
    return {Code::kInvalidArgument,
            "the names of a stack and of a client must have 1 to 255 bytes"};
  }
  if (request.ByteSizeLong() <= kMostRequestBytes) return Status::Ok();
  return {Code::kInvalidArgument, "the names of a release's services exceed 256 KiB"};
}

// A viewer does not see the values of environment variables. This function gives each distinct
// value of a variable a number, so that releases that differ only in such a value do not look the
// same.
void NumberHiddenValues(api::ListReleasesResponse* response) {
  using Values = std::multiset<std::string>;
  // Each variable of each service is numbered separately, so that viewers cannot compare two
  // variables.
  std::map<std::pair<std::string, std::string>, std::map<Values, std::uint32_t>> numbers;
  for (api::Release& release : *response->mutable_releases()) {
    for (auto& [service_name, service] : *release.mutable_services()) {
      std::map<std::string, Values> by_name;
      for (auto& [name, value] : fields::NamedSecretValues(service.spec()))
        by_name[name].insert(std::move(value));
      for (auto& [name, values] : by_name) {
        auto& known = numbers[{service_name, name}];
        (*service.mutable_value_numbers())[name] =
            known.try_emplace(std::move(values), known.size()).first->second;
      }
    }
  }
}

}  // namespace

ReleaseService::ReleaseService(ComponentContext& context, InstanceContext& host,
                               std::shared_ptr<task_counts::Monitor> monitor, Authors* authors)
    : context_(context),
      monitor_(std::move(monitor)),
      authors_(authors),
      keep_(static_cast<std::size_t>(host.settings().GetInteger("keep"))),
      rollouts_(context, {[this](const std::string& stack) -> Recorder& {
                            ScheduleAssessment(stack);
                            return RecorderOf(stack);
                          },
                          verdicts_, keep_}),
      methods_(context, host.router()),
      variables_(context, host.router()) {}

void ReleaseService::Begin(const ViewPtr& view) {
  std::map<std::string, std::map<std::string, ServicePtr>> stacks;
  for (const std::string& stack : RecordedStacks(*view)) stacks.try_emplace(stack);
  (void)view->ForEach<pb::Service>(
      By::All(), [&stacks](const std::shared_ptr<const pb::Service>& service) {
        const std::string& stack = model::Of(*service).deployed_stack();
        if (!stack.empty()) stacks[stack][service->spec().annotations().name()] = service;
      });
  for (auto& [stack, members] : stacks) {
    std::vector<api::Release> stored = ReadReleases(*view, stack);
    if (stored.empty()) stored.emplace_back().set_stack(stack);
    recorders_.try_emplace(stack, std::move(stored.back()), std::move(members), context_.Now());
    ScheduleAssessment(stack);
  }
  for (const std::string& id : kVersions.Keys(*view)) {
    if (view->Get<pb::Service>(id)) continue;
    context_.Update([id](Transaction& tx) { return kVersions.Remove(tx, id); },
                    [](const Status&) {});
  }
  rollouts_.Begin(*view);
  methods_.Add(api::Releases::kApplyRelease, &rollouts_, &Rollouts::Apply);
  methods_.Add(api::Releases::kWatchRelease, &rollouts_, &Rollouts::Watch);
  methods_.Add(api::Releases::kListReleases, this, &ReleaseService::List);
  methods_.Add(api::Releases::kListReleaseNeeds, this, &ReleaseService::ListNeeds);
  methods_.Add(api::Releases::kBeginRelease, this, &ReleaseService::BeginRelease);
  methods_.Add(api::Releases::kEndRelease, this, &ReleaseService::EndRelease);
  methods_.Add(api::Releases::kGetRollbackTarget, this, &ReleaseService::GetTarget);
  variables_.Begin();
}

void ReleaseService::OnCommit(const Commit& commit) {
  for (const Event& event : commit.events) {
    if (event.table != Table::kService) continue;
    const auto service = event.Shared<pb::Service>();
    const bool removed = event.change == Change::kRemove;
    const auto before = removed ? service : event.OldShared<pb::Service>();
    const bool written =
        !before || before->spec_version().index() != service->spec_version().index();
    if (before && (removed || written)) TrackVersions(before, removed ? nullptr : service);
    const std::string& name = service->spec().annotations().name();
    const std::string stack = removed ? "" : model::Of(*service).deployed_stack();
    if (const std::string left = before ? model::Of(*before).deployed_stack() : "";
        !left.empty() && left != stack) {
      Observe(left, name, before, nullptr, "");
      if (RecorderOf(left).gone(context_.Now())) CollectUnsaved(left);
    }
    if (stack.empty()) continue;
    Observe(stack, name, before, service,
            written && authors_ != nullptr ? authors_->Take(service->spec()) : "");
  }
  for (const std::string& id : services::kImagePins.Changed(commit)) {
    const auto service = context_.Read()->Get<pb::Service>(id);
    if (service && !model::Of(*service).deployed_stack().empty())
      ScheduleAssessment(model::Of(*service).deployed_stack());
  }
  rollouts_.OnCommit(commit);
  TrackRemovedServices(context_, commit);
}

void ReleaseService::Observe(const std::string& stack, const std::string& name,
                             const ServicePtr& before, const ServicePtr& service,
                             std::string user) {
  // Another command has written a service that the rollout has yet to write. A restart counts as
  // automatic, and any other change ends the rollout. Otherwise the recorder would attribute the
  // write to the rollout.
  if ((!service || !user.empty()) && rollouts_.WillWrite(stack, name)) {
    const bool is_restart = before && service && IsAutomatic(*before, *service);
    is_restart ? user.clear() : rollouts_.Supersede(stack);
  }
  Recorder& recorder = RecorderOf(stack);
  const std::uint64_t newest = recorder.newest().number();
  recorder.Observe(name, service, user, context_.Now());
  ScheduleAssessment(stack);
  if (recorder.newest().number() == newest) return;
  rollouts_.Supersede(stack);
  // Save at once: a new release changes which releases are kept, and other plugins read them from
  // the store.
  if (service) AssessAndSave(stack);
}

// `after` is null if the service was removed.
void ReleaseService::TrackVersions(const ServicePtr& before, const ServicePtr& after) {
  const ViewPtr view = context_.Read();
  if (!after && !kVersions.Get(*view, before->id())) return;
  const bool ran = after && HasRun(*before, *view);
  const auto write = [before, ran, after](Transaction& tx) {
    const std::string& id = before->id();
    if (!after || !tx.Get<pb::Service>(id)) return kVersions.Remove(tx, id);
    auto next = VersionsAfter(*before, ran, kVersions.Get(tx, id), *after);
    return next ? SaveVersions(tx, id, *std::move(next)) : kVersions.Remove(tx, id);
  };
  // Errors are ignored: without the record, a rollback returns to the previous specification.
  context_.Update(write, [](const Status&) {});
}

Recorder& ReleaseService::RecorderOf(const std::string& stack) {
  if (const auto found = recorders_.find(stack); found != recorders_.end()) return found->second;
  api::Release none;
  none.set_stack(stack);
  return recorders_.emplace(stack, Recorder(std::move(none), {}, context_.Now())).first->second;
}

void ReleaseService::OnVerdicts(const task_counts::Changes& changes) {
  for (const std::string& id : changes.removed) verdicts_.erase(id);
  for (const task_counts::Verdict& verdict : changes.verdicts) {
    const std::string& stack = model::Of(*verdict.service).deployed_stack();
    if (stack.empty()) continue;
    verdicts_.insert_or_assign(verdict.service->id(), verdict);
    ScheduleAssessment(stack);
  }
}

void ReleaseService::ScheduleAssessment(const std::string& stack) {
  // Subscribe lazily, so that a cluster without stacks does not compute verdicts.
  if (!watch_) {
    watch_ = monitor_->Watch(
        context_.Bind([this](const task_counts::Changes& changes) { OnVerdicts(changes); }));
  }
  if (!due_.insert(stack).second || due_.size() > 1) return;
  timer_ = context_.loop().After(kAssessmentDelay, [this] { AssessDueStacks(); });
}

void ReleaseService::AssessDueStacks() {
  for (const std::string& stack : std::exchange(due_, {})) AssessAndSave(stack);
}

void ReleaseService::AssessAndSave(const std::string& stack) {
  const auto found = recorders_.find(stack);
  if (found != recorders_.end()) {
    if (found->second.Assess(verdicts_, context_.Now())) ScheduleAssessment(stack);
    rollouts_.RecordDigests(found->second);
    CollectUnsaved(stack);
  }
  if (unsaved_.contains(stack)) saver_.Enqueue(stack);
}

void ReleaseService::CollectUnsaved(const std::string& stack) {
  Recorder& recorder = RecorderOf(stack);
  if (recorder.gone(context_.Now())) {
    unsaved_[stack].removes = true;
    unsaved_[stack].releases.clear();
    recorders_.erase(stack);
    return;
  }
  for (api::Release& release : recorder.TakeUnsaved()) {
    const std::uint64_t number = release.number();
    auto& releases = unsaved_[stack].releases;
    releases[number] = std::move(release);
    if (releases.size() > keep_) releases.erase(releases.begin());
  }
}

void ReleaseService::Save(const std::string& stack, kit::Reconciler::Done done) {
  const auto found = unsaved_.find(stack);
  if (found == unsaved_.end()) return done({});
  Unsaved& unsaved = found->second;
  if (!unsaved.removes && unsaved.releases.empty()) {
    auto waiting = std::move(unsaved.waiting);
    unsaved_.erase(found);
    for (auto& answer : waiting) answer(Status::Ok());
    return done({});
  }
  // If `release` stays null, this write removes the stack's releases.
  std::shared_ptr<const api::Release> release;
  if (!std::exchange(unsaved.removes, false)) {
    release = std::make_shared<api::Release>(
        std::move(unsaved.releases.extract(unsaved.releases.begin()).mapped()));
  }
  unsaved.being_written = release;
  const auto write = [stack, release, keep = keep_](Transaction& tx) {
    return release ? SaveRelease(tx, *release, keep) : RemoveReleases(tx, stack);
  };
  context_.Update(write,
                  [this, stack, release, done = std::move(done)](const Status& status) mutable {
                    Unsaved& rest = unsaved_[stack];
                    rest.being_written.reset();
                    if (status.ok()) return Save(stack, std::move(done));
                    if (!release) rest.removes = true;
                    if (!rest.removes) rest.releases.try_emplace(release->number(), *release);
                    for (auto& answer : std::exchange(rest.waiting, {})) answer(status);
                    done(status);
                  });
}

void ReleaseService::AnswerWhenSaved(const std::string& stack, UnaryReply reply,
                                     Function<Payload()> answer) {
  unsaved_[stack].waiting.emplace_back(
      [reply = std::move(reply), answer = std::move(answer)](const Status& status) mutable {
        if (!status.ok()) return reply(status);
        reply(answer());
      });
  AssessAndSave(stack);
}

void ReleaseService::List(const CallContext& call, const api::ListReleasesRequest& request,
                          UnaryReply reply) {
  const bool is_viewer = access::CallerOf(call).role == access::Role::kViewer;
  AnswerWhenSaved(request.stack(), std::move(reply), [this, is_viewer, stack = request.stack()] {
    api::ListReleasesResponse response;
    for (api::Release& release : ReadReleases(*context_.Read(), stack)) {
      *response.add_releases() = std::move(release);
    }
    if (is_viewer) NumberHiddenValues(&response);
    return Payload::Of(std::move(response));
  });
}

void ReleaseService::AnswerAfterWrites(UnaryReply reply, Function<Payload()> answer) {
  context_.Update(
      [](Transaction&) { return Status::Ok(); },
      [reply = std::move(reply), answer = std::move(answer)](const Status& status) mutable {
        if (!status.ok()) return reply(status);
        reply(answer());
      });
}

api::ListReleaseNeedsResponse ReleaseService::Needs() const {
  std::map<std::string, std::set<std::string>> payloads;
  std::map<std::string, std::set<std::string>> images;
  const auto add = [&](const pb::ServiceSpec& spec) {
    const std::string& stack = model::Of(spec).deployed_stack();
    const pb::ContainerSpec& container = spec.task().container();
    images[stack].insert(container.image());
    for (const auto& use : container.secrets()) payloads[stack].insert(use.secret_id());
    for (const auto& use : container.configs()) payloads[stack].insert(use.config_id());
    for (const auto& use : spec.task().networks()) payloads[stack].insert(use.target());
  };
  const auto add_release = [&add](const api::Release& release) {
    for (const auto& [name, service] : release.services()) add(service.spec());
  };
  services::ForEachKeptSpec(*context_.Read(), add);
  for (const auto& [stack, unsaved] : unsaved_) {
    if (unsaved.being_written) add_release(*unsaved.being_written);
    for (const auto& [number, release] : unsaved.releases) add_release(release);
  }
  api::ListReleaseNeedsResponse out;
  for (const auto& [stack, names] : images) {
    api::ReleaseNeeds& needs = *out.add_needs();
    needs.set_stack(stack);
    needs.mutable_images()->Assign(names.begin(), names.end());
    needs.mutable_payload_ids()->Assign(payloads[stack].begin(), payloads[stack].end());
  }
  return out;
}

void ReleaseService::ListNeeds(const CallContext&, const api::ListReleaseNeedsRequest&,
                               UnaryReply reply) {
  AssessDueStacks();
  // Errors are ignored, so that one stack's failed write does not block the deployments of other
  // stacks. Needs() includes unsaved releases anyway.
  const auto count_down = [this, left = std::make_shared<std::size_t>(unsaved_.size() + 1),
                           shared = std::make_shared<UnaryReply>(std::move(reply))](const Status&) {
    if (--*left > 0) return;
    AnswerAfterWrites(std::move(*shared), [this] { return Payload::Of(Needs()); });
  };
  for (auto& [stack, unsaved] : unsaved_) {
    unsaved.waiting.emplace_back(count_down);
    saver_.Enqueue(stack);
  }
  count_down(Status::Ok());
}

void ReleaseService::BeginRelease(const CallContext& call, const api::BeginReleaseRequest& request,
                                  UnaryReply reply) {
  if (const Status bad = CheckBegin(request); !bad.ok()) return reply(bad);
  rollouts_.Supersede(request.stack());
  const auto response =
      RecorderOf(request.stack()).Begin(request, access::CallerOf(call).Text(), context_.Now());
  AnswerWhenSaved(request.stack(), std::move(reply),
                  [response] { return Payload::Of(api::BeginReleaseResponse(response)); });
}

void ReleaseService::EndRelease(const CallContext&, const api::EndReleaseRequest& request,
                                UnaryReply reply) {
  if (const auto found = recorders_.find(request.stack()); found != recorders_.end()) {
    found->second.Assess(verdicts_, context_.Now());
    found->second.End(request);
  }
  AnswerWhenSaved(request.stack(), std::move(reply),
                  [] { return Payload::Of(api::EndReleaseResponse()); });
}

void ReleaseService::GetTarget(const CallContext&, const api::GetRollbackTargetRequest& request,
                               UnaryReply reply) {
  AnswerAfterWrites(std::move(reply), [this, id = request.service_id()] {
    const ViewPtr view = context_.Read();
    const auto service = view->Get<pb::Service>(id);
    if (!service || HasRenewedItsImage(*service, *view))
      return Payload::Of(api::GetRollbackTargetResponse());
    return Payload::Of(RollbackTarget(*service, kVersions.Get(*view, id)));
  });
}

}  // namespace swarm::releases
