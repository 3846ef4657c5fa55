// Runs a client's request that changes a volume or reads its data, as a list of steps. The first
// error, or the client's cancellation, skips to the end, where the copies (the volumes on their
// nodes, see copies.h) are unlocked. If this manager stops leading, the next leader unlocks them.
// SwitchToTargets is the point of no return: it makes tasks use the target copies from then on.
// Threading: [loop].
#pragma once

#include <deque>
#include <memory>
#include <set>
#include <utility>

#include "plans.h"
#include "transfer.h"

namespace swarm::local_volumes {

class Operation : public std::enable_shared_from_this<Operation> {
 public:
  // Called at the end with the plan, which may be empty. The callback may destroy the operation.
  using Done = Function<void(const Plan&)>;
  // Either `client` or `reply` is null.
  Operation(ComponentContext& context, NodeCalls& calls, ServerStreamPtr client, UnaryReply reply,
            Done done)
      : context_(context),
        calls_(calls),
        client_(std::move(client)),
        reply_(std::move(reply)),
        done_(std::move(done)) {}
  ~Operation();

  // Each of these functions starts the operation. Call exactly one.
  void Create(const api::CreateLocalVolumeRequest& request);
  void Remove(const api::LocalVolumeRequest& request);
  void Forget(const api::LocalVolumeRequest& request);
  void Export(const api::ExportLocalVolumeRequest& request);
  void Import(const api::ImportLocalVolumeRequest& request);
  void Restore(const api::ImportLocalVolumeRequest& request);
  void Move(const api::MoveLocalVolumeRequest& request);
  void CopyFiles(const api::CopyLocalVolumeRequest& request);

 private:
  using Step = api::VolumeTransfer::Step;

  // Returns a callback for the loop that does nothing once the present step has ended.
  template <class Fn>
  auto InStep(Fn fn) {
    return Bind(weak_from_this(), [this, step = step_, fn = std::move(fn)](auto&&... arguments) {
      if (step == step_) fn(std::forward<decltype(arguments)>(arguments)...);
    });
  }
  // Runs the transaction `begin`, stores its result in `plan_`, and then calls `add_steps`.
  void Begin(Function<Result<Plan>(Transaction&)> begin, Function<void()> add_steps);
  void Add(Function<void()> step) { steps_.push_back(std::move(step)); }
  void Next(const Status& status = {});
  void OnCancel();
  void Report(Step step, const std::string& warning = "");

  // The steps. Each calls Next when it has ended.
  void StopUsersOf(const Copy& copy);
  void WaitForUsers(const Copy& copy);
  // If the node cannot take a snapshot, the operation continues, and warns with `consequence`.
  void TakeSnapshot(bool pauses, const std::string& consequence);
  void AwaitSnapshot(const std::string& consequence);
  void SendChanges(const Copy& source, const Copy& target);
  void CreateIfMissing(const Copy& target);
  void MarkTargets();
  void CheckExchange(const std::string& node_id);
  // For a restore: swaps the files of the node's targets with those of the staging copies, into
  // which the archives were unpacked. A second exchange undoes the first.
  void Exchange(const std::string& node_id, bool undoes);
  void KeepReplaced(const Copy& staged, const Copy& target);
  void Stream(const Copy* source, const Copy* target, bool replace,
              const std::string& snapshot_id = "");
  void Measure(Copy& copy);
  void SwitchToTargets();
  void Delete(const Copy& copy, bool may_fail);
  void End();

  NodeRequest ExchangeRequest(const std::string& node_id) const;
  // Returns true if a failed move can try another target, and prepares that attempt.
  bool PrepareRetryOnOtherNode();
  void Answer();
  void Finish(const Status& status);

  ComponentContext& context_;
  NodeCalls& calls_;
  const ServerStreamPtr client_;
  UnaryReply reply_;
  Done done_;
  Plan plan_;
  std::deque<Function<void()>> steps_;
  std::uint64_t step_ = 0;
  Status outcome_;
  bool cancellable_ = false;  // from Begin until SwitchToTargets or Exchange
  Copies unfinished_;         // copies to delete if the operation fails now
  Copies deleted_;
  // The copies that this restore has marked as partly restored. Emptied if the outcome on a node is
  // unknown, so that the marks stay.
  Copies to_unmark_;
  std::vector<std::string> exchanged_;  // nodes whose exchange a failed restore must undo
  std::string snapshot_id_;             // empty if there is no snapshot
  std::shared_ptr<ClientStream> snapshot_;
  api::MoveLocalVolumeRequest move_;
  bool target_is_full_ = false;
  std::set<std::string> full_nodes_;  // target nodes that lacked free space for this move
  api::VolumeTransfer progress_;
  std::shared_ptr<Transfer> transfer_;
  std::unique_ptr<Timer> timer_;
};

}  // namespace swarm::local_volumes
