// One engine that this node hosts: asks whether it is there, and runs a worker for it as long as it
// is.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "engine_client/reactor.h"
#include "examination.h"
#include "labels.h"
#include "ledger.h"
#include "options.h"
#include "swarm/bind.h"
#include "swarm/guests.h"
#include "swarm/log.h"
#include "swarm/runtime.h"

namespace swarm::engine_pool {

// What all engines share. Outlives them.
struct Household {
  std::shared_ptr<Loop> loop;
  std::shared_ptr<Loop> aside;  // for what blocks
  Runtime& runtime;
  Guests& guests;
  Random& random;
  Ledger& ledger;
  Logger logger;
  std::string folder;  // the state of all workers, each in one named as its claim
  // The address of another engine of the pool that is this one; empty: there is none.
  std::function<std::string(const std::string& engine_id, const std::string& address)> twin;
  // There is something new in an engine's Report.
  std::function<void(const std::string& address)> changed;
};

// Threading: the loop. Held until End has called its `done`.
class Keeper : public std::enable_shared_from_this<Keeper> {
 public:
  enum class Farewell : unsigned char {
    kPause,     // this node stops, and goes on with it later
    kHandOver,  // another node runs its worker now
    kRemoval,   // its tasks and its node go
  };

  // `record`: with the labels of a claim of this node.
  Keeper(Household& household, const pb::Resource& record);

  // Null: it cannot be asked, and Report says why.
  void Begin(engine::Reactor* reactor, Duration delay);
  const std::string& claim() const { return claim_; }
  // ID of the engine that it runs a worker for; empty: none.
  std::string served() const { return found_ && worker_ != Worker::kNone ? found_->id : ""; }
  // How its record should be labelled.
  Ledger::Labels Report() const;
  // Once.
  void End(Farewell farewell, Function<void()> done);

 private:
  enum class Worker : unsigned char { kNone, kStarting, kEntering, kReady, kEnding };

  void LookLater(Duration delay);
  void Look();
  void Ask();
  void StopLooking();
  Status Open(const Result<Access>& access);
  void OnAnswer(const engine::Reply& reply, bool whole);
  Status OnInfo(const engine::Reply& reply);
  void OnFailure(const Status& why);
  void Lose(const Status& why);
  void Say(const std::string& why);

  void StartWorker();
  void StartWorkerWith(const Admission& admission);
  void OnWorker(Result<std::unique_ptr<Guest>> started);
  void OnReady();
  void OnWorkerEnded(const Status& why);
  void EndWorker();
  void OnWorkerGone();
  GuestOptions OptionsFor(const Admission& admission) const;
  std::string Folder() const { return household_.folder + "/" + claim_; }
  std::string WorkerFolder() const;

  // For callbacks: runs `fn` on the loop as long as the keeper is there and has not ended.
  template <class Fn>
  auto Here(Fn fn) {
    return Bind(std::weak_ptr(household_.loop), weak_from_this(),
                [this, fn = std::move(fn)](auto&&... arguments) {
                  if (!done_) fn(std::forward<decltype(arguments)>(arguments)...);
                });
  }

  Household& household_;
  const std::string address_;
  const std::string claim_;
  const Logger logger_;
  std::string engine_id_;  // that node_id_ belongs to
  std::string node_id_;    // that it has or had in the cluster
  bool was_node_;          // with a session
  engine::Reactor* reactor_ = nullptr;
  Access access_;
  std::unique_ptr<engine::Client> client_;
  engine::CallHandle call_;
  std::unique_ptr<Timer> timer_;
  std::optional<Found> found_;
  int look_ = 0;                             // answers to former ones do not count
  int looks_ = 0;                            // since the last whole one
  int failures_ = 0;                         // in a row
  std::optional<SteadyTime> failing_since_;  // absent: it answers
  bool heard_ = false;                       // there is something to report
  std::string why_;  // it is not ready, or does not answer; as it was logged

  Worker worker_ = Worker::kNone;
  std::unique_ptr<Guest> guest_;
  Farewell farewell_ = Farewell::kPause;
  Function<void()> done_;  // set by End
};

}  // namespace swarm::engine_pool
