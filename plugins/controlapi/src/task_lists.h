// Answers requests for lists of tasks. A short list is built at once. A long list is selected on a
// separate thread, and encoded part by part as the client reads it, so it costs only a pointer per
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
  // A list is short if it has at most this many candidate tasks, and at most this many bytes.
  std::size_t short_tasks = 10'000;
  std::size_t short_bytes = 8 << 20;
  std::size_t part_bytes = 64 << 10;
  // The most tasks in all long lists that wait for their readers.
  std::size_t waiting_tasks = 8'000'000;
  // How long a reader may take for one part. A waiting list keeps replaced tasks in memory.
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

  // Answers ListTasks. If the list is long and `reads_parts` is set, the reply refers the caller to
  // ListTasksInParts.
  void Answer(ViewPtr view, Request request, bool reads_parts, UnaryReply reply);
  // Answers ListTasksInParts. With `with_size`, the first part states the total size of the other
  // parts.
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
  // [loop] All members below are used only on the loop.
  task_wire::TaskWriter writer_;
  std::map<std::uint64_t, Sending> sending_;
  std::uint64_t next_id_ = 0;
  std::size_t waiting_tasks_ = 0;
};

}  // namespace swarm::controlapi
