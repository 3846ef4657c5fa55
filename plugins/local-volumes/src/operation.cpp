#include "operation.h"

#include <chrono>

#include <set>
#include "restore_plan.h"
#include "users.h"
#include "volumes/max_pause.h"

namespace swarm::local_volumes {
namespace {

using api::VolumeTransfer;

constexpr Duration kStopPoll = std::chrono::milliseconds(50);
constexpr Duration kUnlockRetry = std::chrono::seconds(1);

Status CheckNotEmpty(const Copy& source) {
  if (!source.volume().has_size() || source.volume().size().entries() > 0) return Status::Ok();
  return {Code::kFailedPrecondition,
          Describe(source) +
              " is empty, so it replaces nothing"
              "\nhint: give the volume that has the files as the first argument"};
}

Status Compare(const Copy& source, const Copy& target) {
  const auto contents = [](const Copy& copy) {
    return std::to_string(copy.volume().size().entries()) + " entries of " +
           std::to_string(copy.volume().size().file_bytes()) + " bytes";
  };
  if (contents(source) == contents(target)) return Status::Ok();
  return {Code::kDataLoss,
          Describe(source) + " has " + contents(source) + ", but its copy has " + contents(target) +
              ", so it stays where it is\nhint: stop other programs that write to it"};
}

}  // namespace

void Operation::Create(const api::CreateLocalVolumeRequest& request) {
  Begin([request](Transaction& tx) { return BeginCreate(tx, request); },
        [this] {
          Add([this] {
            calls_.Ask(RequestAbout(plan_.targets.front(), NodeRequest::CREATE),
                       InStep([this](const Result<Listing>& made) { Next(made.status()); }));
          });
          Add([this] { Measure(plan_.targets.front()); });
          Add([this] { SwitchToTargets(); });
        });
}

void Operation::Remove(const api::LocalVolumeRequest& request) {
  Begin([request](Transaction& tx) { return BeginRemove(tx, request); },
        [this] { Add([this] { Delete(plan_.sources.front(), false); }); });
}

void Operation::Forget(const api::LocalVolumeRequest& request) {
  Begin([request,
         now = context_.Now()](Transaction& tx) { return local_volumes::Forget(tx, request, now); },
        [] {});
}

void Operation::Export(const api::ExportLocalVolumeRequest& request) {
  Begin([request, now = context_.Now()](Transaction& tx) { return BeginExport(tx, request, now); },
        [this] {
          if (plan_.locked) Add([this] { WaitForUsers(plan_.sources.front()); });
          if (!plan_.locked)
            Add([this] {
              TakeSnapshot(
                  true, plan_.in_use + ", so the archive may be inconsistent; --stop avoids that");
            });
          Add([this] { Stream(&plan_.sources.front(), nullptr, false, snapshot_id_); });
        });
}

void Operation::Import(const api::ImportLocalVolumeRequest& request) {
  if (!request.data().empty() || request.end_of_input()) {
    return Next({Code::kInvalidArgument, "the first request of an import must not have input"});
  }
  Begin([request, now = context_.Now()](Transaction& tx) { return BeginImport(tx, request, now); },
        [this, replace = request.replace()] {
          progress_.clear_expected_bytes();
          Add([this] { WaitForUsers(plan_.targets.front()); });
          Add([this, replace] { Stream(nullptr, &plan_.targets.front(), replace); });
          Add([this] { Measure(plan_.targets.front()); });
          Add([this] { SwitchToTargets(); });
        });
}

void Operation::Restore(const api::ImportLocalVolumeRequest& request) {
  const auto add_steps = [this, request] {
    std::set<std::string> nodes;
    for (const Copy& staged : plan_.staged) {
      Add([this, &staged] { Stream(nullptr, &staged, false); });
      nodes.insert(staged.node_id());
    }
    unfinished_ = plan_.staged;
    for (const std::string& node : nodes) Add([this, node] { CheckExchange(node); });
    for (const Copy& target : plan_.targets) Add([this, &target] { StopUsersOf(target); });
    for (const Copy& target : plan_.targets) {
      Add([this, &target] { WaitForUsers(target); });
      if (!target.volume().preexisting()) Add([this, &target] { CreateIfMissing(target); });
    }
    if (const Copy& first = plan_.targets.front();
        plan_.targets.size() > 1 || IsFolder(first) || !first.volume().options().empty())
      Add([this] { MarkTargets(); });
    for (const std::string& node : nodes) Add([this, node] { Exchange(node, false); });
    for (Copy& target : plan_.targets) Add([this, &target] { Measure(target); });
    Add([this, request] {
      exchanged_.clear();
      context_.Update([request, plan = plan_, now = context_.Now()](
                          Transaction& tx) { return SwitchRestored(tx, request, plan, now); },
                      InStep([this](const Status& status) { Next(status); }));
    });
    for (std::size_t i = 0; i < plan_.staged.size(); ++i)
      Add([this, i] { KeepReplaced(plan_.staged[i], plan_.targets[i]); });
  };
  Begin([request, now = context_.Now()](Transaction& tx) { return BeginRestore(tx, request, now); },
        add_steps);
}

void Operation::Move(const api::MoveLocalVolumeRequest& request) {
  move_ = request;
  Begin([request, full = full_nodes_](Transaction& tx) { return BeginMove(tx, request, full); },
        [this] {
          Add([this] { TakeSnapshot(false, "its tasks stop for the whole copy"); });
          for (std::size_t i = 0; i < plan_.sources.size(); ++i) {
            Add([this, i] {
              snapshot_ ? Stream(&plan_.sources[i], &plan_.targets[i], false, snapshot_id_)
                        : Next();
            });
            Add([this, i] {
              if (snapshot_) unfinished_.push_back(plan_.targets[i]);
              Next();
            });
          }
          for (const Copy& source : plan_.sources) Add([this, &source] { StopUsersOf(source); });
          for (std::size_t i = 0; i < plan_.sources.size(); ++i) {
            Add([this, i] { WaitForUsers(plan_.sources[i]); });
            Add([this, i] { SendChanges(plan_.sources[i], plan_.targets[i]); });
            Add([this, i] {
              if (!snapshot_) unfinished_.push_back(plan_.targets[i]);
              Measure(plan_.targets[i]);
            });
            Add([this, i] { Measure(plan_.sources[i]); });
            Add([this, i] { Next(Compare(plan_.sources[i], plan_.targets[i])); });
          }
          Add([this] { SwitchToTargets(); });
          for (const Copy& source : plan_.sources) Add([this, &source] { Delete(source, true); });
        });
}

void Operation::CopyFiles(const api::CopyLocalVolumeRequest& request) {
  Begin([request, now = context_.Now()](Transaction& tx) { return BeginCopy(tx, request, now); },
        [this, replace = request.replace()] {
          if (plan_.targets.empty()) return;
          Add([this] { WaitForUsers(plan_.sources.front()); });
          Add([this] { WaitForUsers(plan_.targets.front()); });
          if (replace) {
            Add([this] { Measure(plan_.sources.front()); });
            Add([this] { Next(CheckNotEmpty(plan_.sources.front())); });
          }
          Add([this, replace] { Stream(&plan_.sources.front(), &plan_.targets.front(), replace); });
          Add([this] { Measure(plan_.targets.front()); });
          Add([this] { SwitchToTargets(); });
        });
}

Operation::~Operation() {
  if (!done_) return;
  Finish({Code::kAborted,
          "the leader has changed during the operation\nhint: `swarmctl volume ls` shows which "
          "copy is current"});
}

void Operation::Begin(Function<Result<Plan>(Transaction&)> begin, Function<void()> add_steps) {
  auto plan = std::make_shared<Plan>();
  auto write = [plan, begin = std::move(begin)](Transaction& tx) mutable -> Status {
    SWARM_ASSIGN_OR_RETURN(*plan, begin(tx));
    return Status::Ok();
  };
  auto begun = [this, plan, add_steps = std::move(add_steps)](const Status& status) mutable {
    if (!status.ok()) return Next(status);
    plan_ = std::move(*plan);
    for (const Copy& source : plan_.sources) {
      progress_.set_expected_bytes(progress_.expected_bytes() +
                                   source.volume().size().disk_bytes());
    }
    add_steps();
    for (const std::string& warning : plan_.warnings) Report(VolumeTransfer::COPYING, warning);
    cancellable_ = true;
    if (client_) {
      client_->context()->OnCancel(context_.Bind(Bind(weak_from_this(), [this] { OnCancel(); })));
    }
    Next();
  };
  context_.Update(std::move(write), Bind(weak_from_this(), std::move(begun)));
}

void Operation::Next(const Status& status) {
  ++step_;
  if (!status.ok()) {
    outcome_ = status;
    target_is_full_ = transfer_ && transfer_->target_is_full();
    cancellable_ = false;
    steps_.clear();
    for (const std::string& node : exchanged_) Add([this, node] { Exchange(node, true); });
    for (const Copy& copy : unfinished_) Add([this, &copy] { Delete(copy, true); });
  }
  // Post the next step to the loop. It destroys the transfer and the timer, and the caller may be
  // one of their callbacks.
  context_.loop().Post(InStep([this] {
    transfer_.reset();
    timer_.reset();
    if (steps_.empty()) return End();
    Function<void()> step = std::move(steps_.front());
    steps_.pop_front();
    step();
  }));
}

void Operation::OnCancel() {
  if (cancellable_) Next({Code::kCancelled, "the client has disconnected"});
}

void Operation::Report(Step step, const std::string& warning) {
  progress_.set_step(step);
  VolumeTransfer message = progress_;
  message.set_warning(warning);
  if (client_) client_->Send(Payload::Of(std::move(message)), [](bool) {});
}

void Operation::StopUsersOf(const Copy& copy) {
  context_.Update(
      [copy, now = context_.Now()](Transaction& tx) {
        return StopTasks(tx, NodeUsers(tx, copy.node_id()).Within(copy.volume()), now);
      },
      InStep([this](const Status& status) { Next(status); }));
}

void Operation::WaitForUsers(const Copy& copy) {
  const ViewPtr view = context_.Read();
  const NodeUsers users(*view, copy.node_id());
  const bool restores = !plan_.staged.empty();
  if ((restores ? users.Within(copy.volume()) : users.Of(copy.volume())).empty()) return Next();
  if (const Copy::NodeState state = StateOfNode(*view, copy.node_id()); state >= Copy::DOWN) {
    return Next({Code::kFailedPrecondition, "the tasks of " + Describe(copy) +
                                                " have not stopped: the node " + StateText(state)});
  }
  if (progress_.step() != VolumeTransfer::STOPPING) Report(VolumeTransfer::STOPPING);
  timer_ = context_.loop().After(kStopPoll, InStep([this, &copy] { WaitForUsers(copy); }));
}

void Operation::TakeSnapshot(bool pauses, const std::string& consequence) {
  NodeRequest request = RequestAbout(plan_.sources.front(), NodeRequest::SNAPSHOT);
  const NodeUsers users(*context_.Read(), request.node_id());
  std::set<std::chrono::milliseconds> limits;
  for (const Copy& source : plan_.sources) {
    if (&source != &plan_.sources.front()) *request.add_others() = source.volume();
    for (const TaskPtr& task : users.Of(source.volume())) {
      const ServicePtr service = context_.Read()->Get<pb::Service>(task->service_id);
      limits.insert(volumes::MaxPauseOf(service ? service->spec().annotations()
                                                : *task->service_annotations));
    }
  }
  if (limits.empty() && plan_.locked) return Next();
  if (limits.empty()) limits.insert(volumes::MaxPauseOf({}));
  if (pauses) request.set_max_pause_ms(static_cast<std::uint32_t>(limits.begin()->count()));
  request.set_snapshot_id(snapshot_id_ = context_.NewId());
  snapshot_ = calls_.Open(request);
  AwaitSnapshot(consequence);
}

void Operation::AwaitSnapshot(const std::string& consequence) {
  snapshot_->Read(context_.Bind(InStep([this, consequence](const StreamRead& read) {
    const auto response = ResponseIn(read);
    if (response.ok() && *response)
      return (*response)->data().empty() ? AwaitSnapshot(consequence) : Next();
    snapshot_.reset();
    snapshot_id_.clear();
    Report(VolumeTransfer::COPYING,
           consequence + ". No snapshot was taken: " + response.status().message());
    Next();
  })));
}

void Operation::SendChanges(const Copy& source, const Copy& target) {
  if (!snapshot_) return Stream(&source, &target, false);
  NodeRequest changes = RequestAbout(source, NodeRequest::CHANGES);
  changes.set_snapshot_id(snapshot_id_);
  const auto sent = [this, &source, &target](const Status& status) {
    if (!status.ok()) {
      Report(VolumeTransfer::COPYING,
             Describe(source) + " is copied once more: " + status.message());
      steps_.emplace_front([this, &source, &target] { Stream(&source, &target, true); });
    }
    Next();
  };
  transfer_ = std::make_shared<Transfer>(
      context_,
      Transfer::Ends{calls_.Open(changes), calls_.Open(RequestAbout(target, NodeRequest::PATCH)),
                     client_},
      progress_, InStep(sent));
  transfer_->Start();
}

void Operation::CreateIfMissing(const Copy& target) {
  calls_.Ask(RequestAbout(target, NodeRequest::CREATE), InStep([this](const Result<Listing>& made) {
               Next(made.status().code() == Code::kAlreadyExists ? Status::Ok() : made.status());
             }));
}

// Marks the targets as partly restored in the store, because the exchange of several volumes, or of
// a folder with a mount point, is not atomic.
void Operation::MarkTargets() {
  for (const Copy& target : plan_.targets) {
    const auto stored = GetCopy(*context_.Read(), NameOf(target), target.node_id());
    if (stored && !stored->partly_restored()) to_unmark_.push_back(target);
  }
  context_.Update(
      [targets = plan_.targets](Transaction& tx) { return SetPartlyRestored(tx, targets, true); },
      InStep([this](const Status& status) { Next(status); }));
}

NodeRequest Operation::ExchangeRequest(const std::string& node_id) const {
  NodeRequest request;
  request.set_node_id(node_id);
  request.set_action(plan_.part.empty() ? NodeRequest::EXCHANGE : NodeRequest::EXCHANGE_PART);
  request.set_part(plan_.part);
  for (std::size_t i = 0; i < plan_.targets.size(); ++i) {
    if (plan_.targets[i].node_id() != node_id) continue;
    (request.has_volume() ? request.add_others() : request.mutable_volume())
        ->set_name(NameOf(plan_.staged[i]));
    request.add_others()->set_name(NameOf(plan_.targets[i]));
  }
  return request;
}

// Asks the node whether the exchange can succeed, before any task is stopped. For whole volumes,
// only a lack of free space counts as an error. The check also fails for a target that does not
// exist yet, although the exchange works then.
void Operation::CheckExchange(const std::string& node_id) {
  NodeRequest request = ExchangeRequest(node_id);
  request.set_action(NodeRequest::EXCHANGE_CHECK);
  calls_.Ask(request, InStep([this](const Result<Listing>& checked) {
               const bool counts =
                   !plan_.part.empty() || checked.status().code() == Code::kResourceExhausted;
               Next(counts ? checked.status().WithContext("no task was stopped") : Status::Ok());
             }));
}

void Operation::Exchange(const std::string& node_id, bool undoes) {
  // From here on, a staging copy may hold the only copy of its target's files, so do not delete it.
  cancellable_ = false;
  if (!undoes) unfinished_.clear();
  const NodeRequest request = ExchangeRequest(node_id);
  calls_.Ask(request, InStep([this, node_id, undoes](const Result<Listing>& done) {
               if (done.ok() && !undoes) exchanged_.push_back(node_id);
               const Code code = done.status().code();
               const bool refused = code == Code::kFailedPrecondition ||
                                    code == Code::kResourceExhausted ||
                                    code == Code::kUnimplemented;
               if (!done.ok() && (undoes || !refused)) {
                 to_unmark_.clear();
                 Report(progress_.step(),
                        "one node may have the restored files already; repeat the restore");
               }
               // After an undo or a refusal, the staging copies hold only the archives' files, and
               // can be deleted.
               for (const Copy& staged : plan_.staged) {
                 if (undoes && done.ok() && staged.node_id() == node_id)
                   Add([this, &staged] { Delete(staged, true); });
                 if (!undoes && refused && std::ranges::count(exchanged_, staged.node_id()) == 0)
                   unfinished_.push_back(staged);
               }
               Next(undoes ? Status::Ok() : done.status());
             }));
}

void Operation::KeepReplaced(const Copy& staged, const Copy& target) {
  calls_.Ask(RequestAbout(staged, NodeRequest::MEASURE),
             InStep([this, &staged, &target](const Result<Listing>& found) {
               if (found.ok() && found->size() == 1 && found->front().has_size() &&
                   found->front().size().entries() == 0)
                 return Delete(staged, true);
               Report(progress_.step(),
                      "the former files of " + (plan_.part.empty() ? "" : plan_.part + " in ") +
                          NameOf(target) +
                          (staged.has_expires_at()
                               ? " are retained for seven days, as "
                               : " may be newer than the backup, and are retained as ") +
                          Describe(staged));
               Next();
             }));
}

void Operation::Stream(const Copy* source, const Copy* target, bool replace,
                       const std::string& snapshot_id) {
  Report(VolumeTransfer::COPYING);
  Transfer::Ends ends{nullptr, nullptr, client_};
  std::string what = "cannot copy volume " + NameOf(source ? *source : *target);
  if (source) {
    NodeRequest request = RequestAbout(*source, NodeRequest::EXPORT);
    request.set_unused(plan_.locked);
    request.set_snapshot_id(snapshot_id);
    ends.source = calls_.Open(request);
    what += " from node " + source->hostname();
  }
  if (target) {
    NodeRequest request = RequestAbout(*target, NodeRequest::IMPORT);
    request.set_replace(replace);
    ends.target = calls_.Open(request);
    what += " to node " + target->hostname();
  }
  transfer_ = std::make_shared<Transfer>(
      context_, std::move(ends), progress_,
      InStep([this, what](const Status& status) { Next(status.WithContext(what)); }));
  transfer_->Start();
}

void Operation::Measure(Copy& copy) {
  if (progress_.step() != VolumeTransfer::VERIFYING) Report(VolumeTransfer::VERIFYING);
  calls_.Ask(RequestAbout(copy, NodeRequest::MEASURE),
             InStep([this, &copy](const Result<Listing>& found) {
               if (!found.ok()) return Next(found.status().WithContext(Describe(copy)));
               if (found->size() != 1 || found->front().name() != NameOf(copy)) {
                 return Next({Code::kInternal, Describe(copy) + " was not measured"});
               }
               const bool preexisting = copy.volume().preexisting();
               *copy.mutable_volume() = found->front();
               copy.mutable_volume()->set_preexisting(preexisting);
               Next();
             }));
}

void Operation::SwitchToTargets() {
  // Even a transaction that reports an error may take effect, so the targets must not be deleted
  // from here on.
  cancellable_ = false;
  unfinished_.clear();
  context_.Update(
      [plan = plan_, now = context_.Now()](Transaction& tx) { return Switch(tx, plan, now); },
      InStep([this](const Status& status) { Next(status); }));
}

void Operation::Delete(const Copy& copy, bool may_fail) {
  calls_.Ask(RequestAbout(copy, NodeRequest::REMOVE),
             InStep([this, &copy, may_fail](const Result<Listing>& removed) {
               if (removed.ok()) {
                 deleted_.push_back(copy);
               } else if (may_fail) {
                 Report(progress_.step(),
                        Describe(copy) + " is retained; delete it with " + CommandFor("rm", copy));
               }
               Next(may_fail ? Status::Ok() : removed.status().WithContext(Describe(copy)));
             }));
}

void Operation::End() {
  cancellable_ = false;
  auto unlock = [plan = plan_, deleted = deleted_, whole = to_unmark_](Transaction& tx) {
    if (!plan.locked) return Status::Ok();
    SWARM_RETURN_IF_ERROR(SetPartlyRestored(tx, whole, false));
    for (const Copy& copy : deleted) SWARM_RETURN_IF_ERROR(DeleteCopy(tx, copy));
    for (const Copy& copy : plan.sources) SWARM_RETURN_IF_ERROR(Unlock(tx, copy));
    for (const Copy& copy : plan.targets) SWARM_RETURN_IF_ERROR(Unlock(tx, copy));
    for (const Copy& copy : plan.staged) SWARM_RETURN_IF_ERROR(Unlock(tx, copy));
    return Status::Ok();
  };
  context_.Update(std::move(unlock), InStep([this](const Status& status) {
                    if (status.ok()) return PrepareRetryOnOtherNode() ? Move(move_) : Answer();
                    timer_ = context_.loop().After(kUnlockRetry, InStep([this] { Next(); }));
                  }));
}

// The leader does not know the nodes' free space. It learns that a target node is full only when
// that node refuses the data.
bool Operation::PrepareRetryOnOtherNode() {
  if (!plan_.has_free_choice || !std::exchange(target_is_full_, false)) return false;
  Report(VolumeTransfer::COPYING, outcome_.message() + "; trying another node");
  full_nodes_.insert(plan_.targets.front().node_id());
  plan_ = {};
  outcome_ = {};
  progress_.Clear();
  unfinished_.clear();
  deleted_.clear();
  snapshot_.reset();
  snapshot_id_.clear();
  return true;
}

void Operation::Answer() {
  if (outcome_.ok()) {
    const Copy& subject = plan_.targets.empty() ? plan_.sources.front() : plan_.targets.front();
    *progress_.mutable_volume() =
        GetCopy(*context_.Read(), NameOf(subject), subject.node_id()).value_or(subject);
    Report(VolumeTransfer::DONE);
  }
  // To a client, Unavailable would mean that the managers cannot be reached.
  const bool unavailable = outcome_.code() == Code::kUnavailable;
  Finish(unavailable ? Status(Code::kAborted, outcome_.message()) : outcome_);
  std::exchange(done_, nullptr)(plan_);
}

void Operation::Finish(const Status& status) {
  if (client_) return client_->Finish(status);
  if (!status.ok()) return reply_(status);
  reply_(Payload::Of(progress_.volume()));
}

}  // namespace swarm::local_volumes
