#include "session.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "swarm/rpc_typed.h"
#include "swarm/times.h"
#include "swarmkit/v1/dispatcher.calls.h"

namespace swarm::agent {
namespace {

// A manager that asks for less is misconfigured; obeying would be calling without pause.
constexpr Duration kShortestPeriod = std::chrono::milliseconds(50);

}  // namespace

void Session::Open(const pb::NodeDescription& description, const std::string& previous_id) {
  pb::SessionRequest request;
  *request.mutable_description() = description;
  request.set_session_id(previous_id);
  timer_ = parts_.loop.After(parts_.options.rpc_timeout, [this] {
    auto fired = std::move(timer_);
    Fail({Code::kDeadlineExceeded, "session initiation timed out"});
  });
  session_ = Inbound<pb::SessionMessage>::Open(
      *parts_.channel, pb::Dispatcher::kSession.path, std::move(request), parts_.weak_loop,
      [this](auto message) { OnMessage(*message); }, [this](Status status) { Fail(status); });
}

void Session::OnMessage(const pb::SessionMessage& message) {
  auto self = shared_from_this();
  bool first = id_.empty();
  if (first && message.session_id().empty()) {
    return Fail({Code::kInternal, "the manager gave the session no id"});
  }
  if (first) id_ = message.session_id();
  parts_.message(message);
  if (!first || over_) return;
  timer_.reset();
  verify_timer_.reset();
  Beat();
  OpenAssignments();
  if (!over_) parts_.registered();
}

void Session::Beat() {
  pb::HeartbeatRequest request;
  request.set_session_id(id_);
  CallOptions options;
  options.timeout = parts_.options.rpc_timeout;
  beat_ = CallUnary(
      *parts_.channel, pb::Dispatcher::kHeartbeat, std::move(options), std::move(request),
      Bind(parts_.weak_loop, weak_from_this(), [this](const auto& reply) { OnBeat(reply); }));
}

void Session::OnBeat(const Result<std::shared_ptr<const pb::HeartbeatResponse>>& reply) {
  if (over_) return;
  if (!reply.ok()) return Fail(reply.status());
  verify_timer_.reset();
  const Duration wait = ToDuration((*reply)->period());
  timer_ = parts_.loop.After(std::max(wait, kShortestPeriod), [this] {
    auto fired = std::move(timer_);
    Beat();
  });
}

void Session::Verify() {
  if (over_ || verify_timer_) return;
  verify_timer_ = parts_.loop.After(std::chrono::seconds(1), [this] {
    auto fired = std::move(verify_timer_);
    Fail({Code::kUnavailable,
          "a manager's machine is unreachable, and the session does not respond"});
  });
  // Otherwise the first message or the answer to a heartbeat is awaited already.
  if (!id_.empty() && std::exchange(timer_, nullptr)) Beat();
}

void Session::OpenAssignments() {
  pb::AssignmentsRequest request;
  request.set_session_id(id_);
  applied_.clear();
  assignments_ = Inbound<pb::AssignmentsMessage>::Open(
      *parts_.channel, pb::Dispatcher::kAssignments.path, std::move(request), parts_.weak_loop,
      [this](auto message) { OnAssignments(*message); },
      [this](Status status) { OnAssignmentsEnd(status); });
}

void Session::OnAssignments(const pb::AssignmentsMessage& message) {
  bool complete = message.type() == pb::AssignmentsMessage::COMPLETE;
  if (!complete && message.applies_to() != applied_) {
    // A message was lost: what this one changes is not what we have. A new stream begins with
    // everything; if that breaks at once again, so does the session.
    parts_.log.Warn("Assignments arrived out of sequence",
                    {{"have", applied_}, {"applies_to", message.applies_to()}});
    if (std::exchange(reopened_, true)) {
      return Fail({Code::kDataLoss, "assignments arrived out of sequence"});
    }
    // Not inside the callback of the stream that this replaces.
    parts_.loop.Post([weak = weak_from_this()] {
      if (auto self = weak.lock(); self && !self->over_) self->OpenAssignments();
    });
    return assignments_->Cancel();
  }
  if (!complete) reopened_ = false;
  applied_ = message.results_in();
  parts_.assignments(message);
}

void Session::OnAssignmentsEnd(const Status& status) {
  if (status.code() != Code::kUnimplemented) return Fail(status);
  parts_.loop.Post([weak = weak_from_this()] {
    if (auto self = weak.lock(); self && !self->over_) self->OpenTasks();
  });
}

void Session::OpenTasks() {
  pb::TasksRequest request;
  request.set_session_id(id_);
  tasks_ = Inbound<pb::TasksMessage>::Open(
      *parts_.channel, pb::Dispatcher::kTasks.path, std::move(request), parts_.weak_loop,
      [this](auto message) { OnTasks(*message); }, [this](Status status) { Fail(status); });
}

void Session::OnTasks(const pb::TasksMessage& message) {
  pb::AssignmentsMessage all;
  all.set_type(pb::AssignmentsMessage::COMPLETE);
  for (const pb::Task& task : message.tasks()) {
    auto* change = all.add_changes();
    change->set_action(pb::AssignmentChange::UPDATE);
    *change->mutable_assignment()->mutable_task() = task;
  }
  parts_.assignments(all);
}

void Session::Close() {
  over_ = true;
  timer_.reset();
  verify_timer_.reset();
  if (beat_) beat_->Cancel();
  if (session_) session_->Cancel();
  if (assignments_) assignments_->Cancel();
  if (tasks_) tasks_->Cancel();
}

void Session::Fail(const Status& why) {
  if (over_) return;
  const Status status = why;
  auto self = shared_from_this();
  Close();
  parts_.ended(status);
}

}  // namespace swarm::agent
