// The base of a component: a plugin that reads the store's events and writes transactions.
//
//   class Expiry final : public ComponentLogic { ... };
//
//   Result<std::unique_ptr<Instance>> Create(InstanceContext& host) {
//     return MakeComponent(host, {"expiry", {Table::kService}}, [](ComponentContext& context) {
//       return std::make_unique<Expiry>(context);
//     });
//   }
//
// A component's logic lives on one loop. Events, timers and outcomes of writes come there one after
// another, so it needs no locks. It exists from the component's start to its stop. Its unit has the
// scope kLeader, because only the leader writes, and requires "store/1".
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "swarm/bind.h"
#include "swarm/export.h"
#include "swarm/function.h"
#include "swarm/log.h"
#include "swarm/plugin.h"
#include "swarm/runtime.h"
#include "swarm/store.h"

namespace swarm {

// What a component's logic works with. Outlives the logic. Threading: [loop] unless tagged.
class SWARM_EXPORT ComponentContext {
 public:
  ComponentContext(InstanceContext& host, Store& store, WriterPtr writer, std::string_view name);

  // [any]
  Loop& loop() { return *loop_; }
  const Logger& logger() const { return host_.logger(); }
  InstanceContext& host() const { return host_; }
  WallTime Now() const { return host_.runtime().clock().Now(); }
  SteadyTime SteadyNow() const { return host_.runtime().clock().SteadyNow(); }
  ViewPtr Read() const { return store_.Read(); }

  Random& random() { return *random_; }
  // A new object's id.
  std::string NewId() { return swarm::NewId(*random_); }

  // Writes, see Writer. `done` runs on the loop, once Read shows what was written.
  void Update(TransactionFn fn, Function<void(Status)> done);
  void Batch(BatchStep step, Function<void(Status)> done);

  // Returns a callable that others may call on any thread: `fn` then runs on the loop, unless the
  // component has stopped. See Bind in swarm/bind.h.
  template <class Fn>
  auto Bind(Fn fn) {
    return swarm::Bind(loop_, std::weak_ptr(loop_), std::move(fn));
  }

 private:
  InstanceContext& host_;
  Store& store_;
  const WriterPtr writer_;
  const std::shared_ptr<Loop> loop_;
  const std::unique_ptr<Random> random_;
};

// Threading: [loop], but the destructor runs elsewhere, after the loop has stopped.
class SWARM_EXPORT ComponentLogic {
 public:
  virtual ~ComponentLogic();
  // Called first. `view` is the state that the commits continue from.
  virtual void Begin(const ViewPtr& view) = 0;
  // Called for each commit with an event in one of the component's tables. A commit comes whole, so
  // it may have events of other tables too.
  virtual void OnCommit(const Commit& commit) = 0;
};

struct ComponentOptions {
  std::string name;           // of the loop, in thread names and traces
  std::vector<Table> tables;  // empty: all
};

// Returns the instance of a component. `make` makes the logic, on the loop, each time the component
// starts.
SWARM_EXPORT Result<std::unique_ptr<Instance>> MakeComponent(
    InstanceContext& host, ComponentOptions options,
    Function<std::unique_ptr<ComponentLogic>(ComponentContext& context)> make);

}  // namespace swarm
