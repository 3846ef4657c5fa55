// Answers with lists of tasks. A short list is made at once. A long one is chosen on a thread of
// its own, and encoded a part at a time as its reader takes them, so it costs a pointer for each
// task.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>

#include "swarm/rpc.h"
#include "swarm/runtime.h"
#include "swarm/store.h"
#include "swarmkit/v1/control.pb.h"
#include "task_wire/writer.h"

namespace swarm::controlapi {

struct ListLimits {
  // A list is short if no more tasks have to be looked at, and it has no more bytes.
  std::size_t short_tasks = 10'000;
  std::size_t short_bytes = 8 << 20;
  std::size_t part_bytes = 64 << 10;
  // Of all long lists that wait for their readers.
  std::size_t waiting_tasks = 8'000'000;
  // For a reader to take one part. Its list keeps tasks in memory that the store has replaced.
  Duration patience = std::chrono::minutes(1);
};

// Threading: [any] unless a tag says otherwise. Destroy it on any thread but its loop.
class TaskLists {
 public:
  using Request = std::shared_ptr<const pb::ListTasksRequest>;

  explicit TaskLists(Runtime& runtime, ListLimits limits = {});
  ~TaskLists();
  TaskLists(const TaskLists&) = delete;
  TaskLists& operator=(const TaskLists&) = delete;

  // For ListTasks. A caller that reads parts is referred to them unless the list is short.
  void Answer(ViewPtr view, Request request, bool reads_parts, UnaryReply reply);
  // For ListTasksInParts. `with_size`: the first part has the size of the others.
  void Send(ViewPtr view, Request request, bool with_size, ServerStreamPtr stream);

 private:
  struct Sending {
    ServerStreamPtr stream;
    std::deque<TaskPtr> tasks;  // not sent yet
    std::unique_ptr<Timer> patience;
  };

  // [loop]
  void Begin(std::deque<TaskPtr> tasks, bool with_size, ServerStreamPtr stream);
  std::uint64_t BytesOf(const std::deque<TaskPtr>& tasks);
  void SendPart(std::uint64_t id, Payload part);
  void OnSent(std::uint64_t id, bool sent);
  void End(std::uint64_t id, Status status);

  const ListLimits limits_;
  const std::shared_ptr<Loop> loop_;
  // [loop] The rest.
  task_wire::TaskWriter writer_;
  std::map<std::uint64_t, Sending> sending_;
  std::uint64_t next_id_ = 0;
  std::size_t waiting_tasks_ = 0;
};

}  // namespace swarm::controlapi
