// The unit that shows this node's tasks to its other plugins. The agent supplies the tasks, and the
// unit outlives the agent. Threading: [any].
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "own_tasks/role.h"
#include "swarm/provides.h"

namespace swarm::agent {

class LocalCalls;

class OwnTasksUnit final : public Provides<own_tasks::OwnTasks> {
 public:
  static constexpr std::size_t kKeptEvents = 4096;

  static Result<std::unique_ptr<OwnTasksUnit>> Create(InstanceContext& context) {
    return std::make_unique<OwnTasksUnit>(context.runtime().clock());
  }
  explicit OwnTasksUnit(const Clock& clock) : clock_(clock) {}

  void Start(Function<void(Status)> done) noexcept override { done({}); }
  void Stop(Function<void()> done) noexcept override { done(); }

  // Called once the agent has restored its tasks. Only later changes become events.
  void Attach(std::weak_ptr<Loop> loop, std::weak_ptr<LocalCalls> calls);
  void Detach();
  void SetNode(const pb::Node& node);
  // `task` is encoded, and has no status.
  void Set(const std::string& id, std::shared_ptr<const std::string> task, pb::TaskStatus status);
  void Remove(const std::string& id);

  std::shared_ptr<const pb::Node> Node() noexcept override;
  std::vector<pb::Task> List(std::string_view id_prefix) noexcept override;
  own_tasks::Events ReadEvents(std::uint64_t first) noexcept override;
  std::shared_ptr<void> Watch(Function<void()> changed) noexcept override;
  std::shared_ptr<ClientStream> OpenStream() noexcept override;
  std::shared_ptr<ClientStream> OpenLogs(const pb::SubscriptionMessage& what) noexcept override;
  void Measure(const std::string& task_id,
               Function<void(Result<TaskUsage>)> done) noexcept override;
  void Signal(const std::string& task_id, int number,
              Function<void(Status)> done) noexcept override;
  void ListProcesses(const std::string& task_id,
                     Function<void(Result<std::vector<int>>)> done) noexcept override;

 private:
  // A node may have very many tasks, so they are kept encoded.
  struct Row {
    std::shared_ptr<const std::string> task;
    std::string status;
    std::string container_id;
    std::string inherited_hostname;
    WallTime created;
    WallTime started;
    pb::TaskState state = pb::NEW;
    bool running = false;

    pb::Task Parse() const;
  };
  struct RecordedEvent {
    std::string_view action;
    WallTime time;
    Row row;
    int signal;
  };

  // Both functions need the lock. Notify releases it.
  void AddEvent(std::string_view action, const Row& row, int signal = 0);
  void Notify(std::unique_lock<std::mutex>& lock);
  // Runs `work` on the agent's loop. If the agent is not running, `work` gets null.
  void RunOnAgentLoop(Function<void(LocalCalls*)> work);

  const Clock& clock_;
  std::mutex mutex_;  // guards all below
  bool attached_ = false;
  std::weak_ptr<Loop> loop_;
  std::weak_ptr<LocalCalls> calls_;
  std::shared_ptr<const pb::Node> node_;
  std::map<std::string, Row> rows_;  // by task ID
  std::deque<RecordedEvent> events_;
  std::uint64_t dropped_events_ = 0;
  std::vector<std::weak_ptr<Function<void()>>> watchers_;
};

}  // namespace swarm::agent
