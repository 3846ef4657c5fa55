// How a plugin reports a *condition*: a fault of its node, such as a full disk, despite which the
// node keeps running.
//
//   conditions::Condition stalled_{context.Find<conditions::Registry>(), conditions::kDiskStalled};
//   stalled_.Raise("a write to /var/lib/swarmd/raft has not returned: check that disk");
//   stalled_.Clear();
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include "conditions/faults.h"
#include "conditions/names.h"

namespace swarm::conditions {

// Collects the node's conditions. plugins/agent provides this role in the scope kNode. The role may
// be absent, so do not require it. A unit in the same scope must name "agent" in its `after`.
// Threading: [any]. The registry touches no file, writes no log and runs no callback, so it works
// while the disk hangs.
class Registry {
 public:
  static constexpr const char* kRole = "swarmd.conditions/1";

  virtual ~Registry() = default;
  // Raises a condition, or clears it if `message` is empty. A condition holds as long as any source
  // has raised it.
  virtual void Set(const void* source, std::string_view name, std::string message) noexcept = 0;
  // Returns this node's conditions, and the faults that its modules keep logging. A leader whose
  // disk is full cannot write its own report to the store, so it reads them from this function
  // instead.
  virtual Faults OwnFaults() noexcept = 0;
};

// One source of one condition. The destructor clears the condition.
// Threading: [any]. Calls are cheap and may be repeated.
class Condition {
 public:
  // If `registry` is null, the object does nothing. `name` is a constant of names.h.
  Condition(Registry* registry, std::string_view name) : registry_(registry), name_(name) {}
  Condition(const Condition&) = delete;
  Condition& operator=(const Condition&) = delete;
  ~Condition() { Clear(); }

  // `message` says what is wrong and what to do. The first message stays until Clear, because each
  // change is a write to the Raft log.
  void Raise(std::string message) const {
    if (registry_ != nullptr) registry_->Set(this, name_, std::move(message));
  }
  void Clear() const { Raise({}); }

 private:
  Registry* const registry_;
  const std::string_view name_;
};

}  // namespace swarm::conditions
