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
// A component's logic runs on one loop. Events, timers and the results of writes arrive there one
// at a time, so the logic needs no locks. The logic exists from the component's start to its stop.
// The component's unit requires "store/1" and has the scope kLeader, because only the leader
// writes.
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

// Gives a component's logic access to the store, its loop and the clock. The context outlives the
// logic. Threading: [loop] unless tagged.
class SWARM_EXPORT ComponentContext {
 public:
  ComponentContext(InstanceContext& host, Store& store, WriterPtr writer, std::string_view name);

  // [any]
  Loop& loop() { return *loop_; }
  const std::shared_ptr<Loop>& shared_loop() const { return loop_; }
  const Logger& logger() const { return host_.logger(); }
  InstanceContext& host() const { return host_; }
  WallTime Now() const { return host_.runtime().clock().Now(); }
  SteadyTime SteadyNow() const { return host_.runtime().clock().SteadyNow(); }
  ViewPtr Read() const { return store_.Read(); }

  Random& random() { return *random_; }
  // Returns an id for a new object.
  std::string NewId() { return swarm::NewId(*random_); }

  // These write to the store, see Writer. `done` runs on the loop, once Read shows the changes.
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
  // Called first. `view` is the state of the store before the first commit that OnCommit gets.
  virtual void Begin(const ViewPtr& view) = 0;
  // Called for each commit with an event in one of the component's tables. The commit is not
  // filtered, so it may also have events of other tables.
  virtual void OnCommit(const Commit& commit) = 0;
};

struct ComponentOptions {
  std::string name;           // the loop's name, shown in thread names and traces
  std::vector<Table> tables;  // the tables to watch; if empty, all tables
};

// Returns the instance of a component. Each time the component starts, `make` is called on the loop
// to create the logic.
SWARM_EXPORT Result<std::unique_ptr<Instance>> MakeComponent(
    InstanceContext& host, ComponentOptions options,
    Function<std::unique_ptr<ComponentLogic>(ComponentContext& context)> make);

}  // namespace swarm
