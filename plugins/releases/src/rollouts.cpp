// Drives each stack's rollout::Rollout with the store's events and the control API.
#include "rollouts.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "kit/caller.h"
#include "model/service.h"
#include "records.h"
#include "service/released_image.h"
#include "stack_state.h"
#include "swarm/gateway.h"
#include "swarm/rpc_typed.h"
#include "swarm/times.h"
#include "swarmd/v1/images.calls.h"

namespace swarm::releases {
namespace {

using namespace std::chrono_literals;
using kit::Reconciled;

// An admission server may take 30 seconds.
constexpr Duration kWriteTimeout = 60s;
// Writes are retried, because a new leader's control API may start later than this component.
constexpr int kMaxRetries = 6;
constexpr Duration kMaxTimeout = std::chrono::days(365);
// A new leader waits this long for the nodes to report before it lets a release time out.
constexpr Duration kTimeAfterElection = 10s;
// A rollback removes the failed tasks, so a client first gets this long to read their logs.
constexpr Duration kTimeToReadLogs = 6s;
// The outcome is kept this long, because a client that has lost its manager retries for a minute.
constexpr Duration kOutcomeTtl = 2min;
// Throttles the observation of large services.
constexpr Duration kPausePerObservedTask = 200us;

Reconciled AgainAtOnce() { return Reconciled::AgainAfter(Duration::zero()); }

}  // namespace

Rollouts::Rollouts(ComponentContext& context, Parts parts)
    : context_(context),
      data_(service_data::FindCatalog(context.host())),
      parts_(std::move(parts)) {
  if (Gateway* gateway = FindGateway(context.host())) local_channel_ = gateway->OpenChannel();
}

void Rollouts::Begin(const View& view) {
  for (auto& [key, id, record] : kRollouts.List(view)) {
    Entry& entry = entries_[record.request().stack()];
    entry.record = std::move(record);
    entry.feed = std::make_unique<ProgressFeed>(context_, entry.record.request().id());
    for (const api::RolloutEvent& failure : entry.record.failures())
      entry.feed->Add(failure, failure.release());
    reconciler_.Enqueue(entry.stack());
    if (!entry.runs()) {
      entry.feed->End(entry.record);
      continue;
    }
    Recorder& recorder = parts_.recorder_of(entry.stack());
    // The release may have been replaced, or abandoned by a leader that could not run the plan.
    if (recorder.newest().number() != entry.number() ||
        recorder.newest().state() == api::Release::INTERRUPTED) {
      Supersede(entry.stack());
      continue;
    }
    recorder.LeaveToRollout();
    if (entry.record.has_deadline()) {
      SetTimestamp(std::max<WallTime>(ToWallTime(entry.record.deadline()),
                                      context_.Now() + kTimeAfterElection),
                   entry.record.mutable_deadline());
    }
  }
}

void Rollouts::OnCommit(const Commit& commit) {
  if (entries_.empty()) return;
  const auto note = [this](const pb::Annotations& service, const std::string& id) {
    const auto found = entries_.find(model::StackOf(service));
    if (found == entries_.end() || !found->second.runs()) return;
    found->second.changed.insert(id);
    reconciler_.Enqueue(found->first);
  };
  bool has_node = false;
  for (const Event& event : commit.events) {
    has_node = has_node || event.table == Table::kNode;
    if (event.table == Table::kTask) note(*event.task->service_annotations, event.task->service_id);
    if (event.table != Table::kService) continue;
    const auto& service = *event.As<pb::Service>();
    note(service.spec().annotations(), service.id());
  }
  if (!has_node) return;
  for (auto& [stack, entry] : entries_) {
    if (!entry.steps) continue;
    for (std::string& id : entry.steps->Watched()) entry.changed.insert(std::move(id));
    reconciler_.Enqueue(stack);
  }
}

void Rollouts::Reconcile(const std::string& stack, Done done) {
  Entry& entry = entries_[stack];
  if (entry.unsaved) return Save(entry, std::move(done));
  const bool admits = !entry.submissions.empty();
  if (!admits && !entry.runs()) return Expire(stack, std::move(done));
  const bool concludes = entry.steps && entry.steps->done();
  if (!admits && !concludes) return Drive(entry, std::move(done));
  // Wait for the recorder, or the last write of this release would be attributed to the next
  // release.
  if (!HasSeenAllWrites(parts_.recorder_of(stack), *context_.Read()))
    return done(Reconciled::AgainAfter(10ms));
  const bool undoes =
      concludes && !entry.steps->result().ok() && entry.record.request().plan().atomic();
  if (undoes && entry.feed->HasReaderBehind()) {
    const SteadyTime now = context_.SteadyNow();
    if (!entry.undo_at) entry.undo_at = now + kTimeToReadLogs;
    if (now < *entry.undo_at) return done(Reconciled::AgainAfter(*entry.undo_at - now));
  }
  if (concludes ? undoes : !entry.submissions.front().record.request().has_plan()) {
    return FetchTagDigests(
        [this, &entry, undoes, done = std::move(done)](const rollout::TagDigests& tags) mutable {
          if (!undoes) return PlanSubmission(entry, tags, std::move(done));
          if (entry.runs()) Conclude(entry, tags);
          done(AgainAtOnce());
        });
  }
  if (concludes) {
    Conclude(entry, {});
  } else {
    Admit(entry, std::move(entry.submissions.front()));
    entry.submissions.pop_front();
  }
  done(AgainAtOnce());
}

void Rollouts::Drive(Entry& entry, Done done) {
  if (!entry.steps) CreateRollout(entry, true);
  const Duration left = entry.record.has_deadline()
                            ? ToWallTime(entry.record.deadline()) - context_.Now()
                            : Duration(1h);
  const SteadyTime now = context_.SteadyNow();
  const SteadyTime next_observation = ObserveServices(entry);
  const std::size_t watched = entry.steps->Watched().size();
  auto call = entry.steps->NextCall(now);
  if (left <= Duration::zero()) entry.steps->TimeOut();
  Publish(entry);
  if (entry.steps->done()) return done(AgainAtOnce());
  if (call) return Send(entry, *std::move(call), std::move(done));
  // An unchanged service needs no write, and has just been added to the watched services. Observe
  // it now.
  if (entry.steps->Watched().size() != watched) return done(AgainAtOnce());
  const SteadyTime due =
      std::min(next_observation, entry.steps->CallDue().value_or(next_observation));
  done(Reconciled::AgainAfter(std::min<Duration>(left, due - now)));
}

void Rollouts::CreateRollout(Entry& entry, bool resumes) {
  const auto& recorded = parts_.recorder_of(entry.stack()).newest().services();
  std::set<std::string> failing;
  for (const auto& [name, service] : recorded) {
    if (service.was_failing()) failing.insert(name);
  }
  entry.steps.emplace(entry.record.request().plan(), failing);
  if (!resumes) return;
  (void)context_.Read()->ForEach<pb::Service>(By::All(), [&](const pb::Service& service) {
    const auto known = recorded.find(rollout::NameOf(service));
    if (model::Of(service).deployed_stack() == entry.stack())
      entry.steps->Adopt(service, known != recorded.end() && known->second.rolled_back());
  });
}

SteadyTime Rollouts::ObserveServices(Entry& entry) {
  const SteadyTime now = context_.SteadyNow();
  if (now < entry.next_observation) return entry.next_observation;
  entry.next_observation = now;
  const ViewPtr view = context_.Read();
  SteadyTime due = now + 1h;
  for (const std::string& id : entry.steps->Watched()) {
    if (entry.changed.contains(id) ||
        entry.steps->ObservationDue(id).value_or(SteadyTime::max()) <= now) {
      const auto seen = ObserveService(*view, entry.stack(), id);
      entry.steps->Observe(id, seen ? &*seen : nullptr, now, context_.Now());
      if (seen) entry.next_observation += std::ssize(seen->tasks) * kPausePerObservedTask;
    }
    due = std::min(due, entry.steps->ObservationDue(id).value_or(due));
  }
  entry.changed.clear();
  return due;
}

CallOptions Rollouts::AsCallerOf(const api::StoredRollout& record) {
  const api::StoredRollout::Caller& caller = record.caller();
  CallOptions options;
  options.timeout = kWriteTimeout;
  // The plugin `access` looks up the grant on each call, so a revocation takes effect at once.
  access::NameCaller({static_cast<access::Caller::Kind>(caller.kind()), caller.name(),
                      caller.address(), caller.serial()},
                     &options.metadata);
  return options;
}

void Rollouts::Send(Entry& entry, rollout::Rollout::Call call, Done done) {
  auto on_answer = [this, &entry, done = std::move(done)](const Result<Payload>& answer) mutable {
    if (!entry.steps) return done(AgainAtOnce());
    const bool is_in_doubt = rollout::IsUnanswered(answer.status()) ||
                             (answer.status().code() == Code::kAlreadyExists && entry.retries == 0);
    if (is_in_doubt && ++entry.retries <= kMaxRetries) {
      // Only the store shows whether this call or an earlier leader made the write, so rebuild the
      // steps from the store.
      entry.steps.reset();
      return done(answer.status());
    }
    entry.steps->OnAnswer(answer, context_.SteadyNow());
    if (entry.steps->done()) Publish(entry);
    done(AgainAtOnce());
  };
  local_channel_->Call(call.method, AsCallerOf(entry.record), std::move(call.request),
                       context_.Bind(std::move(on_answer)));
}

void Rollouts::Publish(Entry& entry) {
  entry.feed->Add(entry.steps->TakeProgress(), entry.number());
}

void Rollouts::Save(Entry& entry, Done done) {
  entry.unsaved = false;
  // A running rollout is saved only at its start, so the deadline is set only once.
  if (entry.runs() && entry.record.request().has_timeout()) {
    const Duration timeout = ToDuration(entry.record.request().timeout());
    SetTimestamp(context_.Now() + std::clamp(timeout, Duration::zero(), kMaxTimeout),
                 entry.record.mutable_deadline());
  }
  // A new leader compares the rollout's record with the newest release, so both are written in one
  // transaction.
  auto write = [record = entry.record, releases = parts_.recorder_of(entry.stack()).Unsaved(),
                keep = parts_.keep](Transaction& tx) {
    const std::string key = kit::DerivedId(record.request().stack());
    for (api::Release release : releases) {
      // Transactions have a size limit. A release that does not fit is written separately
      // afterwards.
      if (release.ByteSizeLong() + record.ByteSizeLong() > rollout::kMaxPlanBytes) continue;
      SWARM_RETURN_IF_ERROR(SaveRelease(tx, std::move(release), keep));
    }
    return kRollouts.Put(tx, key, record);
  };
  context_.Update(
      std::move(write), [this, &entry, done = std::move(done)](const Status& status) mutable {
        // After an unanswered write, the next leader may have the record and reach a different
        // outcome.
        const bool is_decided = !rollout::IsUnanswered(status);
        if (entry.accept) {
          api::ApplyReleaseResponse response;
          *response.mutable_release() = entry.record.release();
          std::exchange(entry.accept, {})(status.ok()
                                              ? Result<Payload>(Payload::Of(std::move(response)))
                                              : Result<Payload>(status));
          if (!status.ok() && is_decided && entry.runs()) {
            EndRelease(entry, api::Release::INTERRUPTED);
            AddFailure(entry, status);
            End(entry);
          }
        }
        if (!entry.runs() && is_decided) entry.feed->End(entry.record);
        if (status.ok()) return done(AgainAtOnce());
        if (entry.runs()) {
          api::RolloutProgress stalled;
          api::RolloutProgress::Waiting& line = *stalled.add_waiting();
          line.set_service(entry.stack());
          line.set_log_line("the leader cannot store the release: " + status.message());
          line.set_status_line(line.log_line());
          entry.feed->Add(std::move(stalled), entry.number());
        }
        entry.unsaved = true;
        for (Submission& waiting : std::exchange(entry.submissions, {})) waiting.reply(status);
        done(status);
      });
}

void Rollouts::Expire(const std::string& stack, Done done) {
  const Duration left =
      ToWallTime(entries_.at(stack).record.ended_at()) + kOutcomeTtl - context_.Now();
  if (left > Duration::zero()) return done(Reconciled::AgainAfter(left));
  entries_.erase(stack);
  context_.Update(
      [key = kit::DerivedId(stack)](Transaction& tx) { return kRollouts.Remove(tx, key); },
      std::move(done));
}

void Rollouts::FetchTagDigests(Function<void(rollout::TagDigests)> done) {
  using Answer = Result<std::shared_ptr<const api::ListImagesResponse>>;
  if (!local_channel_) return;
  CallOptions options;
  options.timeout = 5s;
  CallUnary(*local_channel_, api::Images::kListImages, std::move(options), api::ListImagesRequest(),
            context_.Bind([done = std::move(done)](const Answer& listed) mutable {
              done(listed.ok() ? rollout::DigestsOfTags(**listed) : rollout::TagDigests());
            }));
}

void Rollouts::RecordDigests(Recorder& recorder) {
  const ViewPtr view = context_.Read();
  std::map<std::string, std::string> pins;
  for (const auto& [name, service] : recorder.services()) {
    std::string digest = services::ImageToRelease(*view, *service);
    if (!digest.empty()) pins[name] = std::move(digest);
  }
  recorder.AddPins(pins, context_.Now());
}

}  // namespace swarm::releases
