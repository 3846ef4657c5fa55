#include <algorithm>
#include <utility>

#include "hub.h"
#include "service/size.h"

namespace swarm::dispatcher {
namespace {

// The value that an agent finds for the secret.
std::shared_ptr<const pb::Secret> WithValue(const AssignmentSet::Wish& wish,
                                            secret_driver::Value value) {
  auto out = std::make_shared<pb::Secret>(*wish.secret);
  out->mutable_spec()->set_data(std::move(value.data));
  if (value.for_one_task) {
    out->set_id(wish.secret->id() + "." + wish.task->id);
    out->set_internal(true);
  }
  return out;
}

}  // namespace

bool Assignee::HasNews() const {
  const bool begun = tasks_only || sequence > 0;
  return begun ? set.has_changes() : !set.waits();
}

void NodeRecord::EndStreams(const Status& why) {
  for (auto& feed : std::exchange(sessions, {})) feed->Finish(why);
  for (auto& assignee : std::exchange(assignees, {})) assignee->feed->Finish(why);
}

void Hub::Assignments(ServerStreamPtr stream, const pb::AssignmentsRequest& request) {
  Assign(std::move(stream), request.session_id(), false);
}

void Hub::Tasks(ServerStreamPtr stream, const pb::TasksRequest& request) {
  Assign(std::move(stream), request.session_id(), true);
}

void Hub::Assign(ServerStreamPtr stream, const std::string& session_id, bool tasks_only) {
  auto record = Check(*stream->context(), session_id);
  if (!record.ok()) return stream->Finish(record.status());
  auto assignee = std::make_shared<Assignee>((*record)->id);
  assignee->tasks_only = tasks_only;
  ViewPtr view = parts_.store.Read();
  assignee->since = view->index();
  assignee->set.Load(*view);
  assignee->feed =
      std::make_shared<Feed>(FeedParts(parts_.options.assignment_interval), std::move(stream),
                             [this, raw = assignee.get()] { return NextMessage(*raw); });
  (*record)->assignees.push_back(assignee);
  assignee->feed->Begin([this, id = (*record)->id](const std::shared_ptr<Feed>& feed) {
    if (NodeRecord* owner = Find(id)) {
      std::erase_if(owner->assignees, [&](const auto& a) { return a->feed == feed; });
    }
  });
  AskDrivers(assignee);
  if (tasks_only || assignee->HasNews()) assignee->feed->Wake();
}

Payload Hub::NextMessage(Assignee& assignee) {
  if (assignee.tasks_only) return Payload::FromBytes(assignee.set.TakeAllTasks(task_writer_));
  assignee.set.UpdateNames(names_);
  const bool complete = assignee.sequence == 0;
  pb::AssignmentsMessage head;
  head.set_type(complete ? pb::AssignmentsMessage::COMPLETE : pb::AssignmentsMessage::INCREMENTAL);
  if (!complete) head.set_applies_to(std::to_string(assignee.sequence));
  head.set_results_in(std::to_string(++assignee.sequence));
  std::string message = head.SerializeAsString();
  const std::size_t tasks = assignee.set.TakeChanges(complete, task_writer_, message);
  if (!complete) assignments_.OnSent(assignee.set.node_id(), tasks);
  if (assignee.set.has_changes()) assignee.feed->Wake();
  return Payload::FromBytes(std::move(message));
}

void Hub::SpreadNames() {
  // Each node gets whole lists, so the more nodes are told, the longer the next round waits.
  constexpr Duration kPausePerNode = std::chrono::milliseconds(4);
  const auto fired = std::move(names_timer_);
  next_names_ = parts_.runtime.clock().SteadyNow();
  const std::set<std::string> changed = names_.TakeChanged();
  for (const auto& [id, record] : nodes_) {
    for (const auto& assignee : record->assignees) {
      if (assignee->tasks_only || !assignee->set.NeedsNamesOf(changed)) continue;
      assignee->set.UpdateNames(names_);
      if (!assignee->HasNews()) continue;
      assignments_.Add(assignee, services::kLargeService);
      next_names_ += kPausePerNode;
    }
  }
  assignments_.Serve();
}

void Hub::AskDrivers(const std::shared_ptr<Assignee>& assignee) {
  for (auto& wish : assignee->set.TakeWishes()) {
    const pb::SecretSpec& spec = wish.secret->spec();
    const Task& task = *wish.task;
    auto tell = Bind(parts_.weak_loop, weak_from_this(),
                     [this, assignee = std::weak_ptr(assignee),
                      wish = std::move(wish)](Result<secret_driver::Value> value) {
                       if (const auto target = assignee.lock())
                         OnValue(target, wish, std::move(value));
                     });
    parts_.drivers->Ask(spec, task, std::move(tell));
  }
}

void Hub::OnValue(const std::shared_ptr<Assignee>& assignee, const AssignmentSet::Wish& wish,
                  Result<secret_driver::Value> value) {
  if (!value.ok()) {
    parts_.log.Notice("A task gets no value for a secret, and will fail",
                      {{"secret", wish.secret->spec().annotations().name()},
                       {"task.id", wish.task->id},
                       {"error", value.status().message()}});
  }
  assignee->set.Grant(wish.task->id, value.ok() ? WithValue(wish, *std::move(value)) : nullptr);
  if (assignee->HasNews()) assignee->feed->Wake();
}

void Hub::Touch(const std::shared_ptr<Assignee>& assignee, std::uint64_t size) {
  if (!assignee->touched) touched_.push_back(assignee);
  assignee->touched = std::min(size, assignee->touched.value_or(size));
}

Feed::Parts Hub::FeedParts(Duration interval) const {
  return {parts_.loop, parts_.weak_loop, parts_.runtime.clock(), interval};
}

NodeRecord* Hub::Find(const std::string& node_id) {
  auto found = nodes_.find(node_id);
  return found == nodes_.end() ? nullptr : found->second.get();
}

}  // namespace swarm::dispatcher
