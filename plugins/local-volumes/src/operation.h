// Runs a client's request that changes a volume or reads its data. The first error, or the client's
// cancellation, ends the steps. Run then undoes what they have left unfinished, and unlocks the
// copies (the volumes on their nodes, see copies.h). If this manager stops leading, the operation
// is destroyed where it stands, and the next leader unlocks them.
// SwitchToTargets is the point of no return: it makes tasks use the target copies from then on.
// Threading: [loop].
#pragma once

#include <set>
#include <string>
#include <utility>
#include <vector>

#include "plans.h"
#include "transfer.h"

namespace swarm::local_volumes {

class Operation {
 public:
  // Either `client` or `reply` is null.
  Operation(ComponentContext& context, AsyncScope& scope, NodeCalls& calls, ServerStreamPtr client,
            UnaryReply reply)
      : context_(context),
        scope_(scope),
        calls_(calls),
        client_(std::move(client)),
        reply_(std::move(reply)) {}
  ~Operation();

  // Runs `steps`, which calls one of the functions below, and answers the client. Returns the plan,
  // which may be empty.
  Async<Plan> Run(Function<Async<Status>()> steps);

  // A cancellation destroys these coroutines, so they note in the members what must be undone.
  Async<Status> Create(const api::CreateLocalVolumeRequest& request);
  Async<Status> Remove(const api::LocalVolumeRequest& request);
  Async<Status> Forget(const api::LocalVolumeRequest& request);
  Async<Status> Export(const api::ExportLocalVolumeRequest& request);
  Async<Status> InspectCopied(const api::InspectCopiedVolumeRequest& request);
  Async<Status> Import(const api::ImportLocalVolumeRequest& request);
  Async<Status> Restore(const api::ImportLocalVolumeRequest& request);
  Async<Status> Move(const api::MoveLocalVolumeRequest& request);
  Async<Status> CopyFiles(const api::CopyLocalVolumeRequest& request);

 private:
  Async<Status> UntilCancelled(Async<Status> steps);
  Async<Status> Undo();
  Future<Status> UnlockAll();
  // Returns true if a failed move can try another target, and prepares that attempt.
  bool PrepareRetryOnOtherNode(const Status& outcome);
  void Answer(const Status& outcome);
  void Finish(const Status& status);
  void Report(api::VolumeTransfer::Step step, const std::string& warning = "");

  // Runs the transaction `begin`, and stores its result in `plan_`.
  Async<Status> Begin(Function<Result<Plan>(Transaction&)> begin, bool reads_sources = true);
  Future<Status> StopUsersOf(const Copy& copy);
  Async<Status> WaitForUsers(const Copy& copy);
  // If the node cannot take a snapshot, the operation continues, and warns with `consequence`.
  Async<Status> TakeSnapshot(bool pauses, std::string consequence);
  Async<Status> SendChanges(const Copy& source, const Copy& target);
  Future<Status> MarkTargets();
  NodeRequest ExchangeRequest(const std::string& node_id) const;
  Async<Status> CheckExchange(const std::string& node_id);
  // For a restore: swaps the files of the node's targets with those of the staging copies, into
  // which the archives were unpacked. A second exchange undoes the first.
  Async<Status> Exchange(const std::string& node_id);
  void KeepMarks();
  Async<Status> KeepReplaced(const Copy& staged, const Copy& target);
  Async<Status> Stream(const Copy* source, const Copy* target, bool replace,
                       std::string snapshot_id = "");
  Async<Status> Measure(Copy& copy);
  Future<Status> SwitchToTargets();
  Async<Status> Delete(const Copy& copy);
  // Like Delete, but a failure is only a warning.
  Async<Status> Discard(const Copy& copy);

  ComponentContext& context_;
  AsyncScope& scope_;
  NodeCalls& calls_;
  const ServerStreamPtr client_;
  UnaryReply reply_;
  bool finished_ = false;
  Plan plan_;
  bool cancellable_ = false;  // from Begin until SwitchToTargets or Exchange
  Copies unfinished_;         // copies to delete if the operation fails now
  Copies deleted_;
  Copies to_unmark_;  // the copies that this restore has marked as partly restored
  std::vector<std::string> exchanged_;  // nodes whose exchange a failed restore must undo
  std::string snapshot_id_;             // empty if there is no snapshot
  NodeStream snapshot_;
  bool target_is_full_ = false;
  std::set<std::string> full_nodes_;  // target nodes that lacked free space for this move
  api::VolumeTransfer progress_;
};

}  // namespace swarm::local_volumes
