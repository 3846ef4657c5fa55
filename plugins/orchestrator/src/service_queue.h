// Decides which service is worked on next. Each has one write at a time, so that every decision
// sees what the one before it did. Different services share disk writes.
//
// The orchestrator makes tasks faster than the allocator and the scheduler pass them on. So work
// waits here, where a small service can pass the large ones, and not in their queues.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <list>
#include <memory>
#include <string>
#include <unordered_map>

#include "base/fair_queue.h"
#include "swarm/component.h"

namespace swarm::orchestrator {

// The tasks that one piece of work should write at most.
inline constexpr std::size_t kPortion = 1000;

// Threading: [loop].
class ServiceQueue {
 public:
  // Each kind has a share of its own, so that restarts, for example, do not wait for updates.
  enum class Kind : unsigned char { kReconcile, kRestart, kUpdate, kRemove };
  // `work` begins once what was added before has called its `release`; it must call its own.
  using Work = Function<void(Function<void()> release)>;

  explicit ServiceQueue(ComponentContext& context) : context_(context) {}

  void Add(const std::string& service_id, Kind kind, Work work);
  // The work that the service has begun writes so many tasks.
  void Writes(const std::string& service_id, std::size_t tasks);
  // The work that is beginning has read so many tasks of other services.
  void Reads(std::size_t tasks) { work_ += tasks; }
  void OnTask(const Event& event);

 private:
  struct Waiting {
    Kind kind;
    Work work;
  };
  // Small and large services have a limit each, so that neither can hold the others up.
  enum Lane : unsigned char { kSmall, kLarge };
  struct Service {
    std::list<Waiting> works;  // the first one stays while it runs
    std::uint64_t size = 0;
    std::size_t writing = 0;
  };
  // The tasks of a service that the allocator or the scheduler is still to look at.
  struct Starting {
    TaskTime first_made;  // earlier ones are not counted
    SteadyTime last_made;
    Lane lane = kSmall;
    std::size_t tasks = 0;
  };

  static Lane LaneOf(std::uint64_t size);
  void Enqueue(const std::string& service_id, Service& service);
  void Release(const std::string& service_id);
  void ForgetSlowTasks();
  void Arm();
  void Run();

  ComponentContext& context_;
  std::unordered_map<std::string, Service> services_;  // those with work
  base::FairQueue<std::string> ready_;
  std::unordered_map<std::string, Starting> starting_;  // by service
  std::array<std::size_t, 2> under_way_{};  // by lane: tasks that are being written or are starting
  std::uint64_t work_ = 0;                  // of this turn of the loop
  bool armed_ = false;
  std::unique_ptr<Timer> look_again_;
};

}  // namespace swarm::orchestrator
