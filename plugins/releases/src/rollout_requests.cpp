// Accepts rollouts and ends them. A rollout finishes, is superseded by a later change, or is rolled
// back.
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "kit/caller.h"
#include "kit/text.h"
#include "migration_rules.h"
#include "model/service.h"
#include "rollouts.h"
#include "stack_state.h"
#include "swarm/rpc_typed.h"
#include "swarm/times.h"
#include "swarmd/v1/deployments.calls.h"

namespace swarm::releases {
namespace {

constexpr std::size_t kMaxNameBytes = 255;
constexpr std::size_t kMaxSubmissions = 16;
constexpr std::size_t kMaxFailureBytes = 4096;
// How many request IDs are remembered, so that a repeated request is recognised.
constexpr int kEarlierIds = 8;

Status CheckRequest(const api::ApplyReleaseRequest& request) {
  if (request.stack().empty() || std::max({request.stack().size(), request.id().size(),
                                           request.client().size()}) > kMaxNameBytes)
    return {Code::kInvalidArgument,
            "the stack needs a name; the names of the stack and the client, and the ID, may have "
            "at most 255 bytes"};
  if (request.ByteSizeLong() > rollout::kMaxPlanBytes + 4 * kMaxNameBytes)
    return {Code::kResourceExhausted, "the plan is larger than 900 KiB"};
  for (const api::ReleasePlan::Step& step : request.plan().steps()) {
    const auto is_known = [&request](const api::ReleasePlan::Need& need) {
      return std::cmp_less(need.step(), request.plan().steps_size());
    };
    if (model::Of(step.spec()).deployed_stack() != request.stack() ||
        !std::ranges::all_of(step.needs(), is_known))
      return {Code::kInvalidArgument,
              "service " + rollout::NameOf(step) +
                  " does not belong to the stack, or depends on a service that is not in the plan"};
  }
  return Status::Ok();
}

Status Superseded(const std::string& stack) {
  return {Code::kAborted, absl::StrCat("a later change of stack ", stack,
                                       " has ended this release; `swarmctl stack history ", stack,
                                       "` shows who made the change")};
}

// Returns the failure's text for the release history, which viewers can read. They may see task
// errors, but not the refusal of a write, which may quote secret values.
std::string ReasonFor(const Status& failure) {
  if (failure.code() == Code::kDeadlineExceeded) return "the release timed out";
  return failure.code() == Code::kAborted ? kit::PrintableLine(failure.message(), 300)
                                          : "a write was refused";
}

// A plan for some of the services says nothing about their dependencies on the others.
rollout::MigrationNeeds NeedsAfter(const api::ReleasePlan& plan, const api::Release& release) {
  rollout::MigrationNeeds needs = rollout::DirectNeedsOf(plan);
  for (auto& [name, direct] : needs) {
    const auto before = release.migration_needs().find(name);
    if (before == release.migration_needs().end()) continue;
    for (const std::string& needed : before->second.names()) {
      if (!std::ranges::contains(plan.spared(), needed)) continue;
      direct.add_names(needed);
      if (std::ranges::contains(before->second.not_awaited(), needed))
        direct.add_not_awaited(needed);
    }
  }
  return needs;
}

}  // namespace

Status Rollouts::Apply(const CallContext& call, const api::ApplyReleaseRequest& request,
                       UnaryReply& reply) {
  if (!local_channel_) return {Code::kUnimplemented, "this plugin can only run inside swarmd"};
  SWARM_RETURN_IF_ERROR(CheckRequest(request));
  auto& submissions = entries_[request.stack()].submissions;
  if (submissions.size() == kMaxSubmissions)
    return {Code::kResourceExhausted,
            "16 releases of this stack are already queued; try again later"};
  api::StoredRollout record;
  *record.mutable_request() = request;
  if (request.id().empty()) record.mutable_request()->set_id(context_.NewId());
  const access::Caller caller = access::CallerOf(call);
  record.mutable_caller()->set_kind(static_cast<std::uint32_t>(caller.kind));
  record.mutable_caller()->set_name(caller.name);
  record.mutable_caller()->set_address(caller.address);
  record.mutable_caller()->set_serial(caller.serial);
  submissions.push_back({std::move(record), std::move(reply)});
  reconciler_.Enqueue(request.stack());
  return Status::Ok();
}

Status Rollouts::Watch(const CallContext&, const api::WatchReleaseRequest& request,
                       UnaryReply& reply) {
  const auto found = entries_.find(request.stack());
  if (found == entries_.end() || !found->second.feed ||
      (request.id().empty() &&
       found->second.number() != parts_.recorder_of(request.stack()).newest().number()))
    return {Code::kNotFound, "no release of stack " + request.stack() + " is under way"};
  Entry& entry = found->second;
  if (!request.id().empty() && request.id() != entry.record.request().id()) {
    api::RolloutProgress ended;
    *ended.add_events() = rollout::FailureEvent(Superseded(request.stack()));
    ended.set_done(true);
    ended.set_failed(true);
    ended.set_superseded(true);
    reply(Payload::Of(std::move(ended)));
    return Status::Ok();
  }
  entry.feed->Watch(request.cursor(), std::move(reply));
  if (entry.undo_at) reconciler_.Enqueue(request.stack());
  return Status::Ok();
}

void Rollouts::PlanSubmission(Entry& entry, const rollout::TagDigests& tags, Done done) {
  auto finish = [&entry, done = std::move(done)](const Status& status) mutable {
    if (!status.ok()) {
      entry.submissions.front().reply(status);
      entry.submissions.pop_front();
    }
    done(kit::Reconciled::AgainAfter(Duration::zero()));
  };
  api::StoredRollout& record = entry.submissions.front().record;
  api::ApplyReleaseRequest& request = *record.mutable_request();
  const Recorder& recorder = parts_.recorder_of(request.stack());
  if (request.base() != recorder.newest().number())
    return finish(
        {Code::kAborted,
         "the stack was changed in the meantime\nhint: review the change, and try again"});
  const ViewPtr view = context_.Read();
  const rollout::Releases releases = ReleasesOf(recorder, *view);
  const api::Release* target = rollout::NumberedRelease(releases, request.target());
  if (target == nullptr || request.target() == 0)
    return finish({Code::kNotFound, absl::StrCat("stack ", request.stack(), " keeps no release ",
                                                 request.target())});
  auto planned = PlanStackRollback(*target, recorder, tags, *view);
  if (!planned.ok()) return finish(planned.status());
  *request.mutable_plan() = std::move(planned->plan);
  if (planned->writes.writes().empty()) return finish(Status::Ok());
  auto on_answer = [finish = std::move(finish)](
                       const Result<std::shared_ptr<const validation::Response>>& answer) mutable {
    if (!answer.ok() || (*answer)->refusals().empty()) return finish(answer.status());
    finish({Code::kFailedPrecondition, (*answer)->refusals(0).message()});
  };
  CallUnary(*local_channel_, api::Deployments::kValidateDeployment, AsCallerOf(record),
            std::move(planned->writes), context_.Bind(std::move(on_answer)));
}

void Rollouts::Admit(Entry& entry, Submission submission) {
  const api::ApplyReleaseRequest& request = submission.record.request();
  auto& ids = *submission.record.mutable_earlier_ids() = entry.record.earlier_ids();
  *ids.Add() = entry.record.request().id();
  if (ids.size() > kEarlierIds) ids.erase(ids.begin());
  const bool repeated = std::ranges::count(ids, request.id()) > 0;
  if (repeated || !IsCurrent(request.plan(), parts_.recorder_of(request.stack()))) {
    api::ApplyReleaseResponse response;
    response.set_stale(!repeated);
    if (request.id() == entry.record.request().id())
      *response.mutable_release() = entry.record.release();
    return submission.reply(Payload::Of(std::move(response)));
  }
  // Assess first, because the new release records which services were failing before it began.
  parts_.recorder_of(request.stack()).Assess(parts_.verdicts, context_.Now());
  if (entry.runs()) {
    Supersede(request.stack());
    entry.feed->End(entry.record);
  }
  entry.feed = std::make_unique<ProgressFeed>(context_, request.id());
  entry.accept = std::move(submission.reply);
  Start(entry, std::move(submission.record));
}

void Rollouts::Start(Entry& entry, api::StoredRollout record) {
  const api::ApplyReleaseRequest& request = record.request();
  Recorder& recorder = parts_.recorder_of(request.stack());
  api::ReleasePlan& plan = *record.mutable_request()->mutable_plan();
  const std::vector<std::string> warnings =
      ApplyMigrationRules(recorder, data_, *context_.Read(), &plan);
  api::BeginReleaseRequest begin;
  begin.set_client(request.client());
  begin.set_target(request.target());
  rollout::ListPlannedWrites(plan, &begin);
  const access::Caller caller{static_cast<access::Caller::Kind>(record.caller().kind()),
                              record.caller().name()};
  const bool is_retry =
      begin.to_remove().empty() && std::ranges::none_of(plan.steps(), rollout::ChangesService);
  *record.mutable_release() = recorder.Begin(begin, caller.Text(), context_.Now(), is_retry);
  // A rollback's plan has no `depends_on`, so it must not replace the recorded dependencies.
  if (request.target() == 0) recorder.NoteMigrationNeeds(NeedsAfter(plan, recorder.newest()));
  recorder.LeaveToRollout();
  entry.record = std::move(record);
  Warn(entry, warnings);
  entry.unsaved = true;
  entry.undo_at.reset();
  entry.retries = 0;
  CreateRollout(entry, false);
}

bool Rollouts::WillWrite(const std::string& stack, const std::string& name) {
  const auto found = entries_.find(stack);
  return found != entries_.end() && found->second.steps && !found->second.steps->HasTouched(name) &&
         std::ranges::count(parts_.recorder_of(stack).newest().to_write(), name) > 0;
}

void Rollouts::Supersede(const std::string& stack) {
  const auto found = entries_.find(stack);
  if (found == entries_.end() || !found->second.runs()) return;
  Entry& entry = found->second;
  if (entry.steps) Publish(entry);
  EndRelease(entry, api::Release::INTERRUPTED);
  AddFailure(entry, Superseded(stack));
  entry.record.set_superseded(true);
  End(entry);
}

void Rollouts::Conclude(Entry& entry, const rollout::TagDigests& tags) {
  const Status result = entry.steps->result();
  const api::ReleasePlan& plan = entry.record.request().plan();
  const bool undoes = plan.atomic() && !result.ok();
  const std::string subject = "stack " + entry.stack();
  EndRelease(entry, undoes ? api::Release::FAILED : rollout::OutcomeOf(result, plan.wait()));
  if (plan.wait() && !undoes && entry.record.request().target() == 0)
    Warn(entry, UnawaitedWarnings(parts_.recorder_of(entry.stack()), *context_.Read(), plan));
  if (!result.ok()) AddFailure(entry, result);
  if (undoes) {
    const Status started = StartUndo(entry, tags);
    if (started.ok()) return;
    AddFailure(entry, started);
  } else if (const std::uint64_t target = entry.record.request().target();
             entry.record.undoes() != 0) {
    if (result.ok())
      entry.feed->Add(rollout::EventOf(api::RolloutEvent::CHANGE, entry.record.summary()),
                      entry.number());
    AddFailure(
        entry,
        {Code::kAborted,
         result.ok()
             ? absl::StrCat(subject, " was rolled back to release ", target)
             : absl::StrCat(
                   "the rollback of ", subject,
                   " has failed too\nhint: to finish the rollback, run: swarmctl stack rollback ",
                   entry.stack(), " ", target, " --wait")});
  }
  End(entry);
}

Status Rollouts::StartUndo(Entry& entry, const rollout::TagDigests& tags) {
  const ViewPtr view = context_.Read();
  const Recorder& recorder = parts_.recorder_of(entry.stack());
  const rollout::Releases releases = ReleasesOf(recorder, *view);
  SWARM_ASSIGN_OR_RETURN(const api::Release* target,
                         rollout::UndoTarget(entry.stack(), releases, entry.number()));
  auto planned = PlanStackRollback(*target, recorder, tags, *view);
  if (!planned.ok())
    return planned.status().WithContext("stack " + entry.stack() + " was not rolled back");
  planned->plan.set_wait(true);
  planned->plan.set_max_failures(entry.record.request().plan().max_failures());
  entry.feed->Add(
      rollout::EventOf(api::RolloutEvent::PROGRESS,
                       absl::StrCat("release ", entry.number(),
                                    " has failed; rolling back to release ", target->number(),
                                    entry.steps->result().code() == Code::kDeadlineExceeded
                                        ? ", because the release timed out"
                                        : "")),
      entry.number());
  entry.feed->Add(std::move(planned->remarks), entry.number());
  api::StoredRollout next = entry.record;
  next.set_undoes(entry.number());
  next.set_summary(rollout::RollbackSummary(*target, &recorder.newest(), true));
  next.clear_deadline();
  api::ApplyReleaseRequest& request = *next.mutable_request();
  request.set_target(target->number());
  *request.mutable_plan() = std::move(planned->plan);
  request.clear_timeout();
  if (request.has_rollback_timeout()) *request.mutable_timeout() = request.rollback_timeout();
  Start(entry, std::move(next));
  return Status::Ok();
}

void Rollouts::EndRelease(const Entry& entry, api::Release::State state) {
  api::EndReleaseRequest end;
  end.set_number(entry.number());
  Recorder& recorder = parts_.recorder_of(entry.stack());
  // A command that changed nothing must not mark a converged release as failed.
  if (recorder.newest().state() != api::Release::CONVERGED) end.set_state(state);
  recorder.Assess(parts_.verdicts, context_.Now());
  recorder.End(end, entry.steps ? ReasonFor(entry.steps->result()) : "");
  RecordDigests(recorder);
}

void Rollouts::Warn(Entry& entry, const std::vector<std::string>& warnings) {
  for (const std::string& text : warnings)
    entry.feed->Add(rollout::EventOf(api::RolloutEvent::WARNING, text), entry.number());
}

// Stores the failure and sends it to the feed. A new leader sends it again, but clients show equal
// events only once.
void Rollouts::AddFailure(Entry& entry, const Status& failure) {
  api::RolloutEvent& stored = *entry.record.add_failures() = rollout::FailureEvent(failure);
  entry.feed->Add(stored, entry.number());
  stored.set_release(entry.number());
  stored.set_text(stored.text().substr(0, kMaxFailureBytes));
}

void Rollouts::End(Entry& entry) {
  entry.steps.reset();
  entry.undo_at.reset();
  entry.record.mutable_request()->clear_plan();
  SetTimestamp(context_.Now(), entry.record.mutable_ended_at());
  entry.unsaved = true;
  reconciler_.Enqueue(entry.stack());
}

}  // namespace swarm::releases
