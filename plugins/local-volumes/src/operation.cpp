#include "operation.h"

#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <ranges>

#include "coroutines/calls.h"
#include "model/service.h"
#include "namespace_owners.h"
#include "restore_plan.h"
#include "users.h"

namespace swarm::local_volumes {
namespace {

using api::VolumeTransfer;

constexpr Duration kStopPoll = std::chrono::milliseconds(50);
constexpr Duration kUnlockRetry = std::chrono::seconds(1);

Status ClientIsGone() { return {Code::kCancelled, "the client has disconnected"}; }

Status CheckNotEmpty(const Copy& source) {
  if (!source.volume().has_size() || source.volume().size().entries() > 0) return Status::Ok();
  return {Code::kFailedPrecondition,
          Describe(source) +
              " is empty, so it replaces nothing"
              "\nhint: give the volume that has the files as the first argument"};
}

Status Compare(const Copy& source, const Copy& target) {
  const auto contents = [](const Copy& copy) {
    const auto& size = copy.volume().size();
    return fmt::format("{} entries of {} bytes", size.entries(), size.file_bytes());
  };
  if (contents(source) == contents(target)) return Status::Ok();
  return {Code::kDataLoss,
          Describe(source) + " has " + contents(source) + ", but its copy has " + contents(target) +
              ", so it stays where it is\nhint: stop other programs that write to it"};
}

// Returns the longest pause that all users of the copies allow, or nothing if they have no users.
std::optional<std::chrono::milliseconds> PauseAllowedBy(const Reader& store, const Copies& copies) {
  const NodeUsers users(store, copies.front().node_id());
  std::optional<std::chrono::milliseconds> least;
  for (const Copy& copy : copies) {
    for (const TaskPtr& task : users.Of(copy.volume())) {
      const ServicePtr service = store.Get<pb::Service>(task->service_id);
      const std::chrono::milliseconds limit =
          service ? model::Of(*service).max_pause() : model::Of(*task).max_pause();
      least = std::min(limit, least.value_or(limit));
    }
  }
  return least;
}

}  // namespace

Async<Status> Operation::Create(const api::CreateLocalVolumeRequest& request) {
  SWARM_CO_RETURN_IF_ERROR(co_await Begin(std::bind_back(BeginCreate, request)));
  Copy& target = plan_.targets.front();
  const Result<Listing> made = co_await calls_.Ask(RequestAbout(target, NodeRequest::CREATE));
  SWARM_CO_RETURN_IF_ERROR(made.status());
  SWARM_CO_RETURN_IF_ERROR(co_await Measure(target));
  co_return co_await SwitchToTargets();
}

Async<Status> Operation::Remove(const api::LocalVolumeRequest& request) {
  SWARM_CO_RETURN_IF_ERROR(co_await Begin(std::bind_back(BeginRemove, request)));
  co_return co_await Delete(plan_.sources.front());
}

Async<Status> Operation::Forget(const api::LocalVolumeRequest& request) {
  return Begin(std::bind_back(local_volumes::Forget, request, context_.Now()));
}

Async<Status> Operation::Export(const api::ExportLocalVolumeRequest& request) {
  SWARM_CO_RETURN_IF_ERROR(co_await Begin(std::bind_back(BeginExport, request, context_.Now())));
  if (plan_.locked) {
    SWARM_CO_RETURN_IF_ERROR(co_await WaitForUsers(plan_.sources.front()));
  } else {
    (void)co_await TakeSnapshot(
        true, plan_.in_use + ", so the archive may be inconsistent; --stop avoids that");
  }
  co_return co_await Stream(&plan_.sources.front(), nullptr, false, snapshot_id_);
}

Async<Status> Operation::InspectCopied(const api::InspectCopiedVolumeRequest& request) {
  constexpr std::size_t kLongestList = std::size_t{256} * 1024;
  if (request.paths().size() > kLongestList)
    co_return {Code::kInvalidArgument, "the list of paths has more than 256 KiB"};
  SWARM_CO_RETURN_IF_ERROR(co_await Begin(std::bind_back(BeginInspection, request)));
  NodeRequest asked = RequestAbout(plan_.sources.front(), NodeRequest::COPIED);
  asked.set_blocks(request.paths());
  Transfer transfer(context_, scope_, {calls_.Open(asked), {}, client_}, progress_);
  co_return co_await transfer.Run();
}

Async<Status> Operation::Import(const api::ImportLocalVolumeRequest& request) {
  if (!request.data().empty() || request.end_of_input())
    co_return {Code::kInvalidArgument, "the first request of an import must not have input"};
  SWARM_CO_RETURN_IF_ERROR(
      co_await Begin(std::bind_back(BeginImport, request, context_.Now()), false));
  Copy& target = plan_.targets.front();
  SWARM_CO_RETURN_IF_ERROR(co_await WaitForUsers(target));
  SWARM_CO_RETURN_IF_ERROR(co_await Stream(nullptr, &target, request.replace()));
  SWARM_CO_RETURN_IF_ERROR(co_await Measure(target));
  co_return co_await SwitchToTargets();
}

Async<Status> Operation::Restore(const api::ImportLocalVolumeRequest& request) {
  SWARM_CO_RETURN_IF_ERROR(co_await Begin(std::bind_back(BeginRestore, request, context_.Now())));
  std::set<std::string> nodes;
  for (const Copy& staged : plan_.staged) {
    SWARM_CO_RETURN_IF_ERROR(co_await Stream(nullptr, &staged, false));
    nodes.insert(staged.node_id());
  }
  for (const std::string& node : nodes) SWARM_CO_RETURN_IF_ERROR(co_await CheckExchange(node));
  for (const Copy& target : plan_.targets) SWARM_CO_RETURN_IF_ERROR(co_await StopUsersOf(target));
  for (const Copy& target : plan_.targets) {
    SWARM_CO_RETURN_IF_ERROR(co_await WaitForUsers(target));
    if (target.volume().preexisting()) continue;
    const Result<Listing> made = co_await calls_.Ask(RequestAbout(target, NodeRequest::CREATE));
    if (made.status().code() != Code::kAlreadyExists) SWARM_CO_RETURN_IF_ERROR(made.status());
  }
  if (const Copy& first = plan_.targets.front();
      plan_.targets.size() > 1 || IsFolder(first) || !first.volume().options().empty())
    SWARM_CO_RETURN_IF_ERROR(co_await MarkTargets());
  for (const std::string& node : nodes) SWARM_CO_RETURN_IF_ERROR(co_await Exchange(node));
  for (Copy& target : plan_.targets) SWARM_CO_RETURN_IF_ERROR(co_await Measure(target));
  exchanged_.clear();
  SWARM_CO_RETURN_IF_ERROR(
      co_await Transact(context_, std::bind_back(SwitchRestored, request, plan_, context_.Now())));
  for (std::size_t i = 0; i < plan_.staged.size(); ++i)
    (void)co_await KeepReplaced(plan_.staged[i], plan_.targets[i]);
  co_return Status::Ok();
}

Async<Status> Operation::Move(const api::MoveLocalVolumeRequest& request) {
  SWARM_CO_RETURN_IF_ERROR(co_await Begin(std::bind_back(BeginMove, request, full_nodes_)));
  Copies& sources = plan_.sources;
  Copies& targets = plan_.targets;
  (void)co_await TakeSnapshot(false, "its tasks stop for the whole copy");
  for (std::size_t i = 0; snapshot_ && i < sources.size(); ++i) {
    SWARM_CO_RETURN_IF_ERROR(co_await Stream(&sources[i], &targets[i], false, snapshot_id_));
    unfinished_.push_back(targets[i]);
  }
  for (const Copy& source : sources) SWARM_CO_RETURN_IF_ERROR(co_await StopUsersOf(source));
  for (std::size_t i = 0; i < sources.size(); ++i) {
    SWARM_CO_RETURN_IF_ERROR(co_await WaitForUsers(sources[i]));
    if (snapshot_) {
      SWARM_CO_RETURN_IF_ERROR(co_await SendChanges(sources[i], targets[i]));
    } else {
      SWARM_CO_RETURN_IF_ERROR(co_await Stream(&sources[i], &targets[i], false));
      unfinished_.push_back(targets[i]);
    }
    SWARM_CO_RETURN_IF_ERROR(co_await Measure(targets[i]));
    SWARM_CO_RETURN_IF_ERROR(co_await Measure(sources[i]));
    SWARM_CO_RETURN_IF_ERROR(Compare(sources[i], targets[i]));
  }
  SWARM_CO_RETURN_IF_ERROR(co_await SwitchToTargets());
  for (const Copy& source : sources) (void)co_await Discard(source);
  co_return Status::Ok();
}

Async<Status> Operation::CopyFiles(const api::CopyLocalVolumeRequest& request) {
  SWARM_CO_RETURN_IF_ERROR(co_await Begin(std::bind_back(BeginCopy, request, context_.Now())));
  if (plan_.targets.empty()) co_return Status::Ok();
  Copy& source = plan_.sources.front();
  Copy& target = plan_.targets.front();
  SWARM_CO_RETURN_IF_ERROR(co_await WaitForUsers(source));
  SWARM_CO_RETURN_IF_ERROR(co_await WaitForUsers(target));
  if (request.replace()) {
    SWARM_CO_RETURN_IF_ERROR(co_await Measure(source));
    SWARM_CO_RETURN_IF_ERROR(CheckNotEmpty(source));
  }
  SWARM_CO_RETURN_IF_ERROR(co_await Stream(&source, &target, request.replace()));
  SWARM_CO_RETURN_IF_ERROR(co_await Measure(target));
  co_return co_await SwitchToTargets();
}

Operation::~Operation() {
  if (finished_) return;
  Finish({Code::kAborted,
          "the leader has changed during the operation\nhint: `swarmctl volume ls` shows which "
          "copy is current"});
}

Async<Plan> Operation::Run(Function<Async<Status>()> steps) {
  Status outcome;
  do {
    outcome = co_await UntilCancelled(steps());
    cancellable_ = false;
    if (!outcome.ok()) (void)co_await Undo();
    while (!(co_await UnlockAll()).ok()) (void)co_await Pause(scope_, kUnlockRetry);
  } while (PrepareRetryOnOtherNode(outcome));
  // After an error, the joiners' messages say how to move their owners.
  if (outcome.ok() && !plan_.targets.empty())
    (void)co_await Transact(context_, std::bind_back(BringOwnersTo, plan_.targets, context_.Now()));
  Answer(outcome);
  co_return plan_;
}

Async<Status> Operation::UntilCancelled(Async<Status> steps) {
  const Future<Status> ended;
  const auto running = std::make_shared<AsyncSlot>(scope_);
  const std::function<void()> cancel = [this, slot = running.get(), end = ended.Callback()] {
    if (!cancellable_) return;
    slot->Cancel();
    end(ClientIsGone());
  };
  if (client_) client_->context()->OnCancel(context_.Bind(Bind(std::weak_ptr(running), cancel)));
  running->Run(std::move(steps), ended.Callback());
  co_return co_await ended;
}

Async<Status> Operation::Undo() {
  for (const std::string& node : exchanged_) {
    const Result<Listing> undone = co_await calls_.Ask(ExchangeRequest(node));
    if (!undone.ok()) KeepMarks();
    // After the undo, the staging copies hold only the archives' files, and can be deleted.
    for (const Copy& staged : plan_.staged) {
      if (undone.ok() && staged.node_id() == node) unfinished_.push_back(staged);
    }
  }
  for (const Copy& copy : unfinished_) (void)co_await Discard(copy);
  co_return Status::Ok();
}

Future<Status> Operation::UnlockAll() {
  return Transact(context_,
                  [plan = plan_, deleted = deleted_, whole = to_unmark_](Transaction& tx) {
                    if (!plan.locked) return Status::Ok();
                    SWARM_RETURN_IF_ERROR(SetPartlyRestored(tx, whole, false));
                    for (const Copy& copy : deleted) SWARM_RETURN_IF_ERROR(DeleteCopy(tx, copy));
                    for (const Copy& copy : plan.sources) SWARM_RETURN_IF_ERROR(Unlock(tx, copy));
                    for (const Copy& copy : plan.targets) SWARM_RETURN_IF_ERROR(Unlock(tx, copy));
                    for (const Copy& copy : plan.staged) SWARM_RETURN_IF_ERROR(Unlock(tx, copy));
                    return Status::Ok();
                  });
}

// The leader does not know the nodes' free space. It learns that a target node is full only when
// that node refuses the data.
bool Operation::PrepareRetryOnOtherNode(const Status& outcome) {
  if (!plan_.has_free_choice || !std::exchange(target_is_full_, false)) return false;
  Report(VolumeTransfer::COPYING, outcome.message() + "; trying another node");
  full_nodes_.insert(plan_.targets.front().node_id());
  plan_ = {};
  progress_.Clear();
  unfinished_.clear();
  deleted_.clear();
  snapshot_ = {};
  snapshot_id_.clear();
  return true;
}

void Operation::Answer(const Status& outcome) {
  if (outcome.ok()) {
    const Copy& subject = plan_.targets.empty() ? plan_.sources.front() : plan_.targets.front();
    *progress_.mutable_volume() =
        GetCopy(*context_.Read(), NameOf(subject), subject.node_id()).value_or(subject);
    Report(VolumeTransfer::DONE);
  }
  // To a client, Unavailable would mean that the managers cannot be reached.
  const bool unavailable = outcome.code() == Code::kUnavailable;
  Finish(unavailable ? Status(Code::kAborted, outcome.message()) : outcome);
}

void Operation::Finish(const Status& status) {
  finished_ = true;
  if (client_) return client_->Finish(status);
  if (!status.ok()) return reply_(status);
  reply_(Payload::Of(progress_.volume()));
}

void Operation::Report(VolumeTransfer::Step step, const std::string& warning) {
  progress_.set_step(step);
  VolumeTransfer message = progress_;
  message.set_warning(warning);
  if (client_) client_->Send(Payload::Of(std::move(message)), [](bool) {});
}

Async<Status> Operation::Begin(Function<Result<Plan>(Transaction&)> begin, bool reads_sources) {
  const auto plan = std::make_shared<Plan>();
  TransactionFn write = [plan, begin = std::move(begin)](Transaction& tx) mutable -> Status {
    SWARM_ASSIGN_OR_RETURN(*plan, begin(tx));
    return Status::Ok();
  };
  SWARM_CO_RETURN_IF_ERROR(co_await Transact(context_, std::move(write)));
  plan_ = std::move(*plan);
  unfinished_ = plan_.staged;
  for (const Copy& source : plan_.sources) {
    if (!reads_sources) break;
    progress_.set_expected_bytes(progress_.expected_bytes() + source.volume().size().disk_bytes());
  }
  for (const std::string& warning : plan_.warnings) Report(VolumeTransfer::COPYING, warning);
  cancellable_ = true;
  co_return client_ && client_->context()->cancelled() ? ClientIsGone() : Status::Ok();
}

Future<Status> Operation::StopUsersOf(const Copy& copy) {
  return Transact(context_, [copy, now = context_.Now()](Transaction& tx) {
    return StopTasks(tx, NodeUsers(tx, copy.node_id()).Within(copy.volume()), now);
  });
}

Async<Status> Operation::WaitForUsers(const Copy& copy) {
  while (true) {
    const ViewPtr view = context_.Read();
    const NodeUsers users(*view, copy.node_id());
    const bool restores = !plan_.staged.empty();
    if ((restores ? users.Within(copy.volume()) : users.Of(copy.volume())).empty()) break;
    if (const Copy::NodeState state = StateOfNode(*view, copy.node_id()); state >= Copy::DOWN) {
      co_return {Code::kFailedPrecondition,
                 fmt::format("the tasks of {} have not stopped: the node {}", Describe(copy),
                             StateText(state))};
    }
    if (progress_.step() != VolumeTransfer::STOPPING) Report(VolumeTransfer::STOPPING);
    (void)co_await Pause(scope_, kStopPoll);
  }
  co_return Status::Ok();
}

Async<Status> Operation::TakeSnapshot(bool pauses, std::string consequence) {
  const auto allowed = PauseAllowedBy(*context_.Read(), plan_.sources);
  if (!allowed && plan_.locked) co_return Status::Ok();
  NodeRequest request = RequestAbout(plan_.sources.front(), NodeRequest::SNAPSHOT);
  for (const Copy& other : plan_.sources | std::views::drop(1))
    *request.add_others() = other.volume();
  const std::chrono::milliseconds limit =
      allowed.value_or(model::Of(pb::ServiceSpec()).max_pause());
  if (pauses) request.set_max_pause_ms(static_cast<std::uint32_t>(limit.count()));
  request.set_snapshot_id(snapshot_id_ = context_.NewId());
  snapshot_ = calls_.Open(request);
  auto response = co_await ReadNext(snapshot_);
  while (response.ok() && *response) {
    if (!(*response)->data().empty()) co_return Status::Ok();
    response = co_await ReadNext(snapshot_);
  }
  snapshot_ = {};
  snapshot_id_.clear();
  Report(VolumeTransfer::COPYING,
         consequence + ". No snapshot was taken: " + response.status().message());
  co_return Status::Ok();
}

Async<Status> Operation::SendChanges(const Copy& source, const Copy& target) {
  NodeRequest changes = RequestAbout(source, NodeRequest::CHANGES);
  changes.set_snapshot_id(snapshot_id_);
  Transfer::Ends ends{calls_.Open(changes), calls_.Open(RequestAbout(target, NodeRequest::PATCH)),
                      client_};
  const Status sent = co_await Transfer(context_, scope_, std::move(ends), progress_).Run();
  if (sent.ok()) co_return sent;
  Report(VolumeTransfer::COPYING, Describe(source) + " is copied once more: " + sent.message());
  co_return co_await Stream(&source, &target, true);
}

// Marks the targets as partly restored in the store, because the exchange of several volumes, or of
// a folder with a mount point, is not atomic.
Future<Status> Operation::MarkTargets() {
  for (const Copy& target : plan_.targets) {
    const auto stored = GetCopy(*context_.Read(), NameOf(target), target.node_id());
    if (stored && !stored->partly_restored()) to_unmark_.push_back(target);
  }
  return Transact(context_, std::bind_back(SetPartlyRestored, plan_.targets, true));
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
Async<Status> Operation::CheckExchange(const std::string& node_id) {
  NodeRequest request = ExchangeRequest(node_id);
  request.set_action(NodeRequest::EXCHANGE_CHECK);
  const Status checked = (co_await calls_.Ask(request)).status();
  if (plan_.part.empty() && checked.code() != Code::kResourceExhausted) co_return Status::Ok();
  co_return checked.WithContext("no task was stopped");
}

Async<Status> Operation::Exchange(const std::string& node_id) {
  // From here on, a staging copy may hold the only copy of its target's files, so do not delete it.
  cancellable_ = false;
  unfinished_.clear();
  const Status status = (co_await calls_.Ask(ExchangeRequest(node_id))).status();
  const Code code = status.code();
  if (status.ok()) {
    exchanged_.push_back(node_id);
  } else if (code == Code::kFailedPrecondition || code == Code::kResourceExhausted ||
             code == Code::kUnimplemented) {
    // After a refusal, the staging copies hold only the archives' files, and can be deleted.
    for (const Copy& staged : plan_.staged) {
      if (!std::ranges::contains(exchanged_, staged.node_id())) unfinished_.push_back(staged);
    }
  } else {
    KeepMarks();
  }
  co_return status;
}

// The targets stay marked as partly restored if it is unknown which files a node has.
void Operation::KeepMarks() {
  to_unmark_.clear();
  Report(progress_.step(), "one node may have the restored files already; repeat the restore");
}

Async<Status> Operation::KeepReplaced(const Copy& staged, const Copy& target) {
  const Result<Listing> found = co_await calls_.Ask(RequestAbout(staged, NodeRequest::MEASURE));
  if (found.ok() && found->size() == 1 && found->front().has_size() &&
      found->front().size().entries() == 0)
    co_return co_await Discard(staged);
  Report(progress_.step(),
         fmt::format("the former files of {}{} {} as {}",
                     plan_.part.empty() ? "" : plan_.part + " in ", NameOf(target),
                     staged.has_expires_at() ? "are retained for seven days,"
                                             : "may be newer than the backup, and are retained",
                     Describe(staged)));
  co_return Status::Ok();
}

Async<Status> Operation::Stream(const Copy* source, const Copy* target, bool replace,
                                std::string snapshot_id) {
  Report(VolumeTransfer::COPYING);
  Transfer::Ends ends{{}, {}, client_};
  std::string what = "cannot copy volume " + NameOf(source ? *source : *target);
  if (source) {
    NodeRequest request = RequestAbout(*source, NodeRequest::EXPORT);
    request.set_unused(plan_.locked);
    request.set_snapshot_id(std::move(snapshot_id));
    ends.source = calls_.Open(request);
    what += " from node " + source->hostname();
  }
  if (target) {
    NodeRequest request = RequestAbout(*target, NodeRequest::IMPORT);
    request.set_replace(replace);
    ends.target = calls_.Open(request);
    what += " to node " + target->hostname();
  }
  Transfer transfer(context_, scope_, std::move(ends), progress_);
  const Status status = co_await transfer.Run();
  target_is_full_ = status.code() == Code::kResourceExhausted && transfer.target_is_full();
  co_return status.WithContext(what);
}

Async<Status> Operation::Measure(Copy& copy) {
  if (progress_.step() != VolumeTransfer::VERIFYING) Report(VolumeTransfer::VERIFYING);
  const Result<Listing> found = co_await calls_.Ask(RequestAbout(copy, NodeRequest::MEASURE));
  if (!found.ok()) co_return found.status().WithContext(Describe(copy));
  if (found->size() != 1 || found->front().name() != NameOf(copy))
    co_return {Code::kInternal, Describe(copy) + " was not measured"};
  const bool preexisting = copy.volume().preexisting();
  *copy.mutable_volume() = found->front();
  copy.mutable_volume()->set_preexisting(preexisting);
  co_return Status::Ok();
}

Future<Status> Operation::SwitchToTargets() {
  // Even a transaction that reports an error may take effect, so the targets must not be deleted
  // from here on.
  cancellable_ = false;
  unfinished_.clear();
  return Transact(context_, std::bind_back(Switch, plan_, context_.Now()));
}

Async<Status> Operation::Delete(const Copy& copy) {
  const Result<Listing> removed = co_await calls_.Ask(RequestAbout(copy, NodeRequest::REMOVE));
  if (removed.ok()) deleted_.push_back(copy);
  co_return removed.status().WithContext(Describe(copy));
}

Async<Status> Operation::Discard(const Copy& copy) {
  if ((co_await Delete(copy)).ok()) co_return Status::Ok();
  Report(progress_.step(),
         Describe(copy) + " is retained; delete it with " + CommandFor("rm", copy));
  co_return Status::Ok();
}

}  // namespace swarm::local_volumes
