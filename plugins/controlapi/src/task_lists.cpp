#include "task_lists.h"

#include <limits>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/long_lists.h"
#include "swarmd/v1/task_lists.pb.h"
#include "task_selection.h"

namespace swarm::controlapi {
namespace {

constexpr int kTasksField = pb::ListTasksResponse::kTasksFieldNumber;
static_assert(kTasksField == swarmd::v1::TaskListPart::kTasksFieldNumber);

// Returns nullopt if the candidates exceed `most_tasks`, or the result exceeds `most_bytes`.
Result<std::optional<Payload>> WholeList(const View& view, const pb::ListTasksRequest& request,
                                         std::size_t most_tasks, std::size_t most_bytes) {
  const TaskSelection selection(view, request);
  std::vector<TaskPtr> tasks;
  std::size_t candidates = 0;
  SWARM_RETURN_IF_ERROR(selection.ForCandidates([&](const TaskPtr& task) {
    if (selection.Fits(*task)) tasks.push_back(task);
    return ++candidates <= most_tasks;
  }));
  if (candidates > most_tasks) return std::optional<Payload>();
  constexpr std::size_t kUsualTaskBytes = 640;
  std::string bytes;
  bytes.reserve(tasks.size() * kUsualTaskBytes);
  task_wire::TaskWriter writer;
  for (const TaskPtr& task : tasks) {
    writer.Append(kTasksField, *task, bytes);
    if (bytes.size() > most_bytes) return std::optional<Payload>();
  }
  return std::optional(Payload::FromBytes(std::move(bytes)));
}

// Returns a long list in one piece, for a caller that does not read parts, such as a plugin of this
// node.
Result<Payload> LongWholeList(const View& view, const pb::ListTasksRequest& request) {
  constexpr std::size_t kMost = std::numeric_limits<std::int32_t>::max();
  SWARM_ASSIGN_OR_RETURN(auto list, WholeList(view, request, kMost, kMost));
  if (list) return *std::move(list);
  return Status(Code::kResourceExhausted,
                "the list of tasks has more than 2048 MiB, which is the limit for one answer; "
                "filter it by service or node, or call ListTasksInParts");
}

}  // namespace

TaskLists::TaskLists(Runtime& runtime, ListLimits limits)
    : limits_(limits), loop_(runtime.NewLoop("control-lists", LoopKind::kBlocking)) {}

TaskLists::~TaskLists() {
  loop_->Stop();
  for (const auto& [id, list] : sending_) {
    list.stream->Finish(
        {Code::kUnavailable, "the control API of this manager is stopping", Cause::kNotServedNow});
  }
}

void TaskLists::Answer(ViewPtr view, Request request, bool reads_parts, UnaryReply reply) {
  auto list = WholeList(*view, *request, limits_.short_tasks, limits_.short_bytes);
  if (!list.ok()) return reply(list.status());
  if (*list) return reply(**std::move(list));
  if (reads_parts) return reply(base::ReferralToParts());
  loop_->Post([view = std::move(view), request = std::move(request),
               reply = std::move(reply)]() mutable { reply(LongWholeList(*view, *request)); });
}

void TaskLists::Send(ViewPtr view, Request request, bool with_size, ServerStreamPtr stream) {
  loop_->Post([this, view = std::move(view), request = std::move(request), with_size,
               stream = std::move(stream)] {
    if (stream->context()->cancelled()) return;
    const TaskSelection selection(*view, *request);
    std::deque<TaskPtr> tasks;
    const Status found = selection.ForCandidates([&](const TaskPtr& task) {
      if (selection.Fits(*task)) tasks.push_back(task);
      return true;
    });
    if (!found.ok()) return stream->Finish(found);
    Begin(std::move(tasks), with_size, stream);
  });
}

void TaskLists::Begin(std::deque<TaskPtr> tasks, bool with_size, ServerStreamPtr stream) {
  if (tasks.size() > limits_.short_tasks && waiting_tasks_ > 0 &&
      waiting_tasks_ + tasks.size() > limits_.waiting_tasks) {
    return stream->Finish(
        {Code::kResourceExhausted, "other clients are reading lists with " +
                                       std::to_string(waiting_tasks_) +
                                       " tasks; ask again later, or filter by service or node"});
  }
  swarmd::v1::TaskListPart first;
  if (with_size) first.set_following_bytes(BytesOf(tasks));
  waiting_tasks_ += tasks.size();
  const std::uint64_t id = next_id_++;
  sending_[id] = {std::move(stream), std::move(tasks), nullptr};
  with_size ? SendPart(id, Payload::Of(std::move(first))) : OnSent(id, true);
}

std::uint64_t TaskLists::BytesOf(const std::deque<TaskPtr>& tasks) {
  std::uint64_t sum = 0;
  std::string bytes;
  for (const TaskPtr& task : tasks) {
    bytes.clear();
    writer_.Append(kTasksField, *task, bytes);
    sum += bytes.size();
  }
  return sum;
}

void TaskLists::SendPart(std::uint64_t id, Payload part) {
  Sending& list = sending_.at(id);
  list.patience = loop_->After(limits_.patience, [this, id] {
    End(id, {Code::kDeadlineExceeded,
             "the client has stopped reading the list of tasks; ask again, and read without "
             "long pauses"});
  });
  // A stopped loop drops posted work, so `this` is not used after its destruction.
  list.stream->Send(std::move(part), [this, id, home = std::weak_ptr(loop_)](bool sent) {
    if (const auto loop = home.lock()) loop->Post([this, id, sent] { OnSent(id, sent); });
  });
}

void TaskLists::OnSent(std::uint64_t id, bool sent) {
  const auto found = sending_.find(id);
  if (found == sending_.end()) return;
  if (!sent) return End(id, {Code::kCancelled, "the client has disconnected"});
  std::deque<TaskPtr>& tasks = found->second.tasks;
  if (tasks.empty()) return End(id, Status::Ok());
  std::string part;
  part.reserve(limits_.part_bytes + limits_.part_bytes / 8);
  for (; !tasks.empty() && part.size() < limits_.part_bytes; tasks.pop_front(), --waiting_tasks_) {
    writer_.Append(kTasksField, *tasks.front(), part);
  }
  SendPart(id, Payload::FromBytes(std::move(part)));
}

void TaskLists::End(std::uint64_t id, Status status) {
  const auto list = sending_.extract(id);
  waiting_tasks_ -= list.mapped().tasks.size();
  list.mapped().stream->Finish(std::move(status));
}

}  // namespace swarm::controlapi
