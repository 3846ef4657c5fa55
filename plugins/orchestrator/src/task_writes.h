// Planned changes of services' tasks, and how they are written: small ones of several services that
// come together share a batch, and so entries of the log.
//
// Every commit waits behind the changes that the store and the components have not digested yet. So
// large services have one batch under way at a time, and their other changes wait here.
#pragma once

#include <cstddef>
#include <deque>
#include <memory>
#include <string>
#include <vector>

#include "service_data/catalog.h"
#include "swarm/component.h"
#include "task_rules.h"

namespace swarm::orchestrator {

// One planned change of a service's tasks.
struct Op {
  enum class Kind : unsigned char {
    kCreate,    // in `slot`
    kRestart,   // the same, as a restart of `last`
    kShutdown,  // desired state SHUTDOWN
    kVacate,    // the same for a stopped service: see slots/stops.h
    kRemove,    // desired state REMOVE: the reaper deletes it once it has stopped
    kDelete,    // at once, unless it is wanted or a node still has it
  };
  Kind kind;
  std::string task_id;
  SlotKey slot;
  TaskPtr last = nullptr;  // the slot's last task, if it has had one

  bool creates() const { return kind == Kind::kCreate || kind == Kind::kRestart; }
};

// Threading: [loop].
class TaskWrites {
 public:
  struct Plan {
    ServicePtr service;
    std::shared_ptr<const SharedParts> parts;
    std::vector<Op> ops;  // not empty
    Function<void(bool ok)> done;
  };

  TaskWrites(ComponentContext& context, const service_data::Catalog& data)
      : context_(context), data_(data) {}
  // Writes the changes in order, as far as the service keeps the version that was planned for, and
  // calls `done` with whether all is as planned. What fails for one service fails for no other.
  void Add(Plan plan);
  // Like ComponentContext::Batch, for about so many changes. An error of a step ends the steps, but
  // undoes nothing. An error of the store may be due to another service.
  void Batch(const std::string& service_id, std::size_t changes, BatchStep step,
             Function<void(Status)> done);

 private:
  struct Part {
    std::size_t changes;
    BatchStep step;
    Function<void(Status)> done;
    Status status;
  };
  void Arm();
  // Writes the first parts of the queue, and calls `then` after their `done`.
  void Write(std::deque<Part>& queue, Function<void()> then);

  ComponentContext& context_;
  const service_data::Catalog& data_;
  // By the size of their services. They wait for the others that the same events lead to.
  std::deque<Part> small_;
  std::deque<Part> large_;
  bool writing_large_ = false;
  bool armed_ = false;
};

}  // namespace swarm::orchestrator
