// What every method's implementation works with, and how it answers.
#pragma once

#include <memory>
#include <mutex>
#include <string>
#include <utility>

#include "admission.h"
#include "askers.h"
#include "errors.h"
#include "gate.h"
#include "outside.h"
#include "request_limits.h"
#include "service_data/catalog.h"
#include "swarm/consensus.h"
#include "swarm/ids.h"
#include "swarm/rpc.h"
#include "swarm/runtime.h"
#include "swarm/store.h"
#include "task_counts/monitor.h"
#include "task_lists.h"

namespace swarm::controlapi {

// Threading: [any]. `store`, `consensus`, `outside` and the runtime's parts outlive every Call.
class Backend {
 public:
  // `outside`: reaches external authorities; null: there are none to be reached. `askers` runs the
  // reads that had to wait; null: on the thread that brings the answer. Without a `monitor` it
  // makes one.
  Backend(Store& store, Consensus* consensus, Runtime& runtime, std::string node_id,
          Outside* outside = nullptr, Askers* askers = nullptr, AdmissionProviders gatekeepers = {},
          std::string docker_plugins = "", std::shared_ptr<task_counts::Monitor> monitor = nullptr,
          const service_data::Catalog& data = service_data::EmptyCatalog());

  Store& store() const { return store_; }
  // Null when nobody provides it.
  Consensus* consensus() const { return consensus_; }
  // May be null.
  Outside* outside() const { return outside_; }
  const std::string& node_id() const { return node_id_; }
  // The folder with the sockets of Docker plugins.
  const std::string& docker_plugins() const { return docker_plugins_; }
  const AdmissionProviders& gatekeepers() const { return gatekeepers_; }
  task_counts::Monitor& monitor() const { return *monitor_; }
  const service_data::Catalog& data() const { return data_; }
  TaskLists& task_lists() const { return *task_lists_; }
  // Calls `done` with OK once the store is sure to be at least as new as any answer that a client
  // got before this call, or with an error when another manager leads or may lead. Calls it within
  // this call when this is the only manager, else on a loop of `askers`.
  void WhenCurrent(Function<void(Status)> done) const;
  // Runs `fn` on a loop of `askers`, or at once if there are none.
  void Aside(Function<void()> fn) const;
  WallTime Now() const { return clock_.Now(); }
  void SetNow(google::protobuf::Timestamp* out) const;
  std::string NewObjectId();
  // Fit for keys.
  std::string RandomBytes(std::size_t count);

 private:
  Store& store_;
  Consensus* const consensus_;
  Askers* const askers_;
  const Clock& clock_;
  const std::string node_id_;
  Outside* const outside_;
  const AdmissionProviders gatekeepers_;
  const std::string docker_plugins_;
  const std::shared_ptr<task_counts::Monitor> monitor_;
  const service_data::Catalog& data_;
  const std::unique_ptr<TaskLists> task_lists_;
  std::mutex random_mutex_;
  std::unique_ptr<Random> random_;  // guarded by random_mutex_
};

// One writing call under way.
struct Call {
  std::shared_ptr<Backend> backend;
  Gate::Pass pass;
  UnaryReply reply;
  CallContextPtr context;  // null: nobody who could be named calls
};

// Runs `fn` as one transaction and answers with `respond()` once it is durable, or with its error.
// `fn` may run several times.
void Transact(Call call, TransactionFn fn, Function<Payload()> respond);
// Like Transact, for an answer that shows the written object: `fn(transaction)` returns it as a
// Result<std::shared_ptr<const Object>>, and `respond(object)` makes the answer.
template <class Object, class Fn, class Respond>
void TransactObject(Call call, Fn fn, Respond respond) {
  auto object = std::make_shared<std::shared_ptr<const Object>>();
  Transact(
      std::move(call),
      [object, fn = std::move(fn)](Transaction& tx) mutable -> Status {
        SWARM_ASSIGN_OR_RETURN(*object, fn(tx));
        return Status::Ok();
      },
      [object, respond = std::move(respond)] { return respond(std::move(*object)); });
}
// Like Transact, for changes of many objects: each call of `step` is atomic, but not all together.
void TransactInSteps(Call call, BatchStep step, Function<Payload()> respond);

// Write an object and return it as it is stored, with its version and times.
template <class Object>
Result<std::shared_ptr<const Object>> Create(Transaction& tx, std::shared_ptr<Object> object) {
  const std::string id = object->id();
  SWARM_RETURN_IF_ERROR(CheckObjectSize(*object));
  SWARM_RETURN_IF_ERROR(tx.Create(std::move(object)));
  return tx.Get<Object>(id);
}
template <class Object>
Result<std::shared_ptr<const Object>> Update(Transaction& tx, std::shared_ptr<Object> object) {
  const std::string id = object->id();
  SWARM_RETURN_IF_ERROR(CheckObjectSize(*object));
  SWARM_RETURN_IF_ERROR(tx.Update(std::move(object)));
  return tx.Get<Object>(id);
}

}  // namespace swarm::controlapi
