#include <algorithm>
#include <utility>

#include "backup/restore_record.h"
#include "base/host_port.h"
#include "conditions/cluster_notes.h"
#include "conditions/node_report.h"
#include "conditions/node_status.h"
#include "conditions/reboot.h"
#include "hub.h"
#include "network_report/encryption.h"

namespace swarm::dispatcher {
namespace {

constexpr std::string_view kLeaderChange =
    "Node moved to \"unknown\" state due to leadership change in cluster";
constexpr std::string_view kHeartbeatFailure = "heartbeat failure";
constexpr std::string_view kHeartbeatFailureUnknown =
    "heartbeat failure for node in \"unknown\" state";
constexpr std::string_view kShutDown = "the machine was shut down";

// An agent also closes its session to renew it, and its last reports may still be unwritten.
constexpr Duration kClosedForGood = std::chrono::seconds(1);
// A removed node has this long to hear that its tasks are to end.
constexpr Duration kFarewell = std::chrono::seconds(5);
// A timer that is this late, or half a period, shows that the manager has stood still.
constexpr Duration kShortestStall = std::chrono::seconds(1);
// Between two tries to give up the tasks of a lost node.
constexpr Duration kOrphanRetry = std::chrono::minutes(1);

// Empty if the address has no port.
std::string HostOf(std::string_view address) {
  const auto parsed = base::HostPort::Parse(address);
  return parsed ? parsed->host : "";
}

Status NotRegistered() { return {Code::kNotFound, "node not registered"}; }
Status InvalidSession() { return {Code::kInvalidArgument, "session invalid"}; }
Status Stopped() { return {Code::kAborted, "dispatcher is stopped"}; }

// Agents end their tasks when they read that they were "removed from swarm".
Status NodeNotFound(const Reader& store, const std::string& node_id) {
  if (!backup::LastRestore(store)) return {Code::kUnknown, "node not found"};
  return {Code::kPermissionDenied,
          "node not found: node " + node_id +
              " was removed from swarm by the restore of a backup from before it joined; run "
              "`swarmctl leave --force` and `swarmctl join` on it",
          Cause::kNodeRemoved};
}

// What is left of `grace` for a node that may have to be told the restored manager's address.
Duration RestoreGraceLeft(const Reader& store, const pb::Node& node, WallTime now, Duration grace) {
  const auto restore = backup::LastRestore(store);
  if (!restore) return {};
  const bool has_returned =
      node.meta().version().index() > restore->index &&
      conditions::ReasonOfNode(node) != conditions::NodeReason::kAwaitedAfterRestore;
  return has_returned ? Duration() : grace - std::chrono::abs(now - restore->time);
}

Duration Times(Duration period, std::int64_t factor) { return period * factor; }

}  // namespace

Result<std::string> Hub::CallerOf(const CallContext& context) const {
  if (stopped_) return Stopped();
  if (!context.caller() || context.caller()->node_id.empty()) {
    return Status(Code::kPermissionDenied,
                  "Permission denied: unauthorized peer role: rpc error: code = PermissionDenied "
                  "desc = no client certificates in request");
  }
  return context.caller()->node_id;
}

Result<NodeRecord*> Hub::Check(const CallContext& context, const std::string& session_id) {
  SWARM_ASSIGN_OR_RETURN(std::string node_id, CallerOf(context));
  NodeRecord* record = Find(node_id);
  if (!record) return NotRegistered();
  if (session_id.empty() || record->session_id != session_id) return InvalidSession();
  return record;
}

Status Hub::CheckRate(NodeRecord* record) const {
  if (!record || parts_.options.rate_limit_attempts == 0) return {};
  SteadyTime now = parts_.runtime.clock().SteadyNow();
  if (!record->window_start || now - *record->window_start > parts_.options.rate_limit_window) {
    record->attempts = 0;
  }
  record->attempts += 1;
  if (record->attempts > parts_.options.rate_limit_attempts) {
    return {Code::kUnavailable,
            "node " + record->id + " exceeded rate limit count of registrations"};
  }
  record->window_start = now;
  return {};
}

std::string Hub::AddressOf(const CallContext& context) const {
  if (context.listener() == Listener::kRemote) return HostOf(context.remote_address());
  std::string own = HostOf(parts_.node.advertise_address);
  return own.empty() ? "127.0.0.1" : own;
}

NodeReport Hub::ConnectedReport(const std::string& node_id) {
  NodeReport report;
  const bool waits = returned_.contains(node_id);
  report.state = waits ? pb::NodeStatus::UNKNOWN : pb::NodeStatus::READY;
  if (waits) report.message = conditions::TextOf(conditions::NodeReason::kReturned);
  return report;
}

NodeReport Hub::SessionReport(const std::string& node_id, const CallContext& context,
                              const pb::SessionRequest& request) {
  NodeReport report = ConnectedReport(node_id);
  report.address = AddressOf(context);
  if (request.has_description()) {
    report.description = std::make_shared<const pb::NodeDescription>(request.description());
  }
  return report;
}

// Without a session, the node gets neither tasks nor the keys with which it finds other nodes.
Status Hub::CheckEncrypts(const std::string& node_id, const pb::SessionRequest& request) {
  const auto node = encrypts_ == true ? parts_.store.Read()->Get<pb::Node>(node_id) : nullptr;
  if (!node) return Status::Ok();
  const auto description = std::make_shared<const pb::NodeDescription>(
      request.has_description() ? request.description() : node->description());
  const Status able = network_report::CheckCanEncrypt(*description);
  if (able.ok()) return able;
  const std::string why = "the cluster encrypts all traffic between nodes, and " + able.message();
  // A node with a record becomes down like any node that sends no heartbeats.
  if (!Find(node_id)) {
    const NodeReport report{
        .state = pb::NodeStatus::DOWN, .message = why, .address = "", .description = description};
    writes_->ReportNode(node_id, report);
  }
  return able.WithMessage(why);
}

void Hub::Session(ServerStreamPtr stream, const pb::SessionRequest& request) {
  auto caller = CallerOf(*stream->context());
  if (!caller.ok()) return stream->Finish(caller.status());
  if (Status able = CheckEncrypts(*caller, request); !able.ok()) return stream->Finish(able);
  NodeRecord* record = Find(*caller);
  if (record && !request.session_id().empty() && record->session_id == request.session_id()) {
    RefuseContender(record);
    writes_->ReportNode(*caller, SessionReport(*caller, *stream->context(), request));
    return OpenSession(record, std::move(stream));
  }
  const ViewPtr view = parts_.store.Read();
  const auto node = view->Get<pb::Node>(*caller);
  if (!node) return stream->Finish(NodeNotFound(*view, *caller));
  if (!InterceptClone(*node, stream, request)) Admit(*caller, std::move(stream), request);
}

void Hub::Admit(const std::string& node_id, ServerStreamPtr stream,
                const pb::SessionRequest& request) {
  if (Status rate = CheckRate(Find(node_id)); !rate.ok()) return stream->Finish(rate);
  OnReturn(node_id, !request.session_id().empty());
  writes_->ReportNode(
      node_id, SessionReport(node_id, *stream->context(), request),
      [this, node_id, stream, previous_id = request.session_id()](const Status& written) mutable {
        if (written.ok()) return Register(node_id, std::move(stream), previous_id);
        stream->Finish(written);
        // The refused report may have replaced this one before it was written.
        if (down_.contains(node_id)) ReportDown(node_id, kHeartbeatFailure);
      });
}

void Hub::Register(const std::string& node_id, ServerStreamPtr stream,
                   const std::string& previous_id) {
  auto node = parts_.store.Read()->Get<pb::Node>(node_id);
  if (!node) return stream->Finish({Code::kUnknown, "node not found"});
  down_.erase(node_id);
  mass_lost_.erase(node_id);
  auto& record = nodes_[node_id];
  if (!record) {
    record = std::make_unique<NodeRecord>();
    record->id = node_id;
    CountNodes();
  }
  record->EndStreams(InvalidSession());
  record->retaken = record->WasDisplaced(previous_id);
  record->displaced_id = std::exchange(record->session_id, NewId(*random_));
  record->node = std::move(node);
  // The time of its last session may have run out while this one was being written down.
  if (NodeReport report = ConnectedReport(node_id);
      writes_->HasNode(node_id) || record->node->status().state() != report.state) {
    writes_->ReportNode(node_id, std::move(report));
  }
  OnHeard(record.get(), period_);
  OpenSession(record.get(), std::move(stream));
}

void Hub::OpenSession(NodeRecord* record, ServerStreamPtr stream) {
  // A manager that has just joined opens a session too: all agents hear of it now.
  PublishCommon(WithManagers());
  auto feed = std::make_shared<Feed>(FeedParts(Duration::zero()), std::move(stream),
                                     [this, record] { return SessionMessage(*record); });
  record->sessions.push_back(feed);
  record->shutdown_timer.reset();
  feed->Begin([this, id = record->id](const std::shared_ptr<Feed>& gone) {
    NodeRecord* owner = Find(id);
    if (!owner) return;
    std::erase(owner->sessions, gone);
    if (owner->sessions.empty()) OnSessionClosed(owner);
  });
  feed->Wake();
}

bool Hub::RunsTasks(const std::string& node_id) const {
  bool found = false;
  (void)parts_.store.Read()->FindTasks(By::Node(node_id), [&found](const TaskPtr& task) {
    found = task->status.state >= pb::STARTING && !IsTerminal(task->status.state);
    return !found;
  });
  return found;
}

void Hub::OnSessionClosed(NodeRecord* record) {
  record->shutdown_timer = parts_.loop.After(kClosedForGood, [this, record] {
    const auto fired = std::move(record->shutdown_timer);
    const std::string id = record->id;
    // The successors of tasks that are still stopping must wait for them.
    if (conditions::IsRebooting(record->node->description()) && !RunsTasks(id)) {
      MarkDown(id);
    }
  });
}

Payload Hub::SessionMessage(const NodeRecord& record) const {
  pb::SessionMessage message = common_;
  message.set_session_id(record.session_id);
  if (record.node) {
    *message.mutable_node() = *record.node;
    conditions::MarkMigrated(message.mutable_node());
    network_report::SetEncryptionSetting(encrypts_, message.mutable_node());
    if (!given_up_.label().empty()) {
      conditions::Set(conditions::NodeFact::kGivenUp, given_up_.label(),
                      message.mutable_node()->mutable_description());
    }
  }
  return Payload::Of(std::move(message));
}

Duration Hub::DrawPeriod() {
  Duration epsilon = std::min(parts_.options.heartbeat_epsilon, period_ / 2);
  // Periods end at multiples of this. Heartbeats that arrive together share the wake-ups of the
  // threads, which cost more than the calls do.
  const Duration step = epsilon / 2;
  if (step <= Duration::zero()) return period_;
  const Duration drawn = random_->Between(period_ - epsilon + step, period_ + epsilon);
  return drawn - (parts_.runtime.clock().SteadyNow() + drawn).time_since_epoch() % step;
}

void Hub::Heartbeat(const CallContext& context, const pb::HeartbeatRequest& request,
                    UnaryReply reply) {
  auto record = Check(context, request.session_id());
  if (!record.ok()) return reply(record.status());
  Duration period = DrawPeriod();
  OnHeard(*record, period);
  pb::HeartbeatResponse response;
  auto seconds = std::chrono::duration_cast<std::chrono::seconds>(period);
  response.mutable_period()->set_seconds(seconds.count());
  response.mutable_period()->set_nanos(static_cast<std::int32_t>((period - seconds).count()));
  reply(Payload::Of(std::move(response)));
}

void Hub::MarkUnknown(const std::shared_ptr<const pb::Node>& node, bool manager_moved) {
  auto& record = nodes_[node->id()];
  record = std::make_unique<NodeRecord>();
  record->id = node->id();
  record->node = node;
  record->awaited = true;
  CountNodes();
  NodeReport report;
  report.state = pb::NodeStatus::UNKNOWN;
  const Duration usual = silence_timeout_ + Times(period_, parts_.options.unknown_grace_multiplier);
  const Duration restored = RestoreGraceLeft(
      *parts_.store.Read(), *node, parts_.runtime.clock().Now(), parts_.options.restore_grace);
  report.message = kLeaderChange;
  if (manager_moved || conditions::HasMissedMove(*node))
    report.message = conditions::TextOf(conditions::NodeReason::kMissedMove);
  if (restored > usual)
    report.message = conditions::TextOf(conditions::NodeReason::kAwaitedAfterRestore);
  // The leader before this one was still waiting for the other nodes of a mass loss.
  if (conditions::ReasonOfNode(*node) == conditions::NodeReason::kReturned) {
    report.message = conditions::TextOf(conditions::NodeReason::kReturned);
    mass_lost_.insert(node->id());
  }
  writes_->ReportNode(node->id(), std::move(report));
  Arm(record.get(), std::max(usual, restored));
}

// A demoted Docker Engine calls its own stopped manager until it has a worker's certificate, with
// growing pauses. That can take more than three periods, and its tasks run all the while.
Duration Hub::Grace(const NodeRecord& record, Duration period) const {
  const auto& options = parts_.options;
  return silence_timeout_ +
         Times(period, record.IsBeingDemoted()
                           ? std::max(options.grace_multiplier, options.unknown_grace_multiplier)
                           : options.grace_multiplier);
}

void Hub::Arm(NodeRecord* record, Duration grace) {
  SteadyTime now = parts_.runtime.clock().SteadyNow();
  record->deadline = now + grace;
  if (record->timer && record->fires_at <= record->deadline) return;
  record->fires_at = record->deadline;
  record->timer = parts_.loop.After(grace, [this, id = record->id] { OnDeadline(id); });
}

// Thousands of nodes cannot all connect at once. While they keep returning, those that are silent
// may only be waiting for their turn. Each node counts once, so this ends.
void Hub::OnHeard(NodeRecord* record, Duration period) {
  Arm(record, Grace(*record, period));
  record->heard = parts_.runtime.clock().SteadyNow();
  record->next_heartbeat = record->heard + period;
  silent_.erase(record->id);
  if (!std::exchange(record->awaited, false)) return;
  none_down_before_ =
      std::max(none_down_before_, parts_.runtime.clock().SteadyNow() +
                                      Times(period_, parts_.options.grace_multiplier));
}

// Heartbeats may still be unread, and agents that got no answer have given up their sessions.
void Hub::CheckForStall(SteadyTime due) {
  const SteadyTime now = parts_.runtime.clock().SteadyNow();
  if (now - due < std::max(period_ / 2, kShortestStall) || due < stalled_until_) return;
  stalled_until_ = now;
  parts_.log.Notice("This manager was stalled; nodes get more time for their heartbeats",
                    {{"ms", std::to_string((now - due) / std::chrono::milliseconds(1))}});
  none_down_before_ =
      std::max(none_down_before_, now + Times(period_, parts_.options.grace_multiplier));
  for (auto& [id, record] : nodes_) record->awaited = true;
}

void Hub::OnDeadline(const std::string& node_id) {
  NodeRecord* record = Find(node_id);
  if (!record) return;
  // The timer, which holds `node_id`, is destroyed on the way.
  const std::string id = node_id;
  auto timer = std::move(record->timer);
  CheckForStall(record->fires_at);
  const SteadyTime now = parts_.runtime.clock().SteadyNow();
  if (std::max(record->deadline, none_down_before_) <= now) DetectMassLoss();
  const Duration left = std::max(record->deadline, none_down_before_) - now;
  if (left > Duration::zero()) return Arm(record, left);
  if (silent_.contains(id)) return MarkUnreachableDown();
  MarkDown(id);
}

void Hub::MarkDown(const std::string& node_id) {
  const NodeRecord& record = *nodes_.at(node_id);
  if (conditions::IsRebooting(record.node->description())) {
    parts_.log.Info("A node has shut down", {{"node.id", node_id}});
    ReportDown(node_id, kShutDown, /*is_silent=*/false);
  } else {
    parts_.log.Notice("A node stopped reporting", {{"node.id", node_id}});
    std::string cause(record.session_id.empty() ? kHeartbeatFailureUnknown : kHeartbeatFailure);
    if (record.session_id.empty() && conditions::HasMissedMove(*record.node))
      cause = conditions::TextOf(conditions::NodeReason::kMissedMove);
    ReportDown(node_id, cause);
  }
  silent_.erase(node_id);
  returned_.erase(node_id);
  Drop(node_id, NotRegistered());
  OrphanAfter(node_id, parts_.options.orphan_after);
}

void Hub::ReportDown(const std::string& node_id, std::string_view message, bool is_silent) {
  NodeReport report;
  report.state = pb::NodeStatus::DOWN;
  report.message = message;
  if (mass_lost_.contains(node_id)) {
    report.message = conditions::TextOf(conditions::NodeReason::kMassLoss, message);
  } else if (is_silent) {
    report.message = conditions::TextOf(conditions::NodeReason::kSilent, message);
  }
  writes_->ReportNode(node_id, std::move(report));
}

void Hub::Drop(const std::string& node_id, const Status& why) {
  auto found = nodes_.find(node_id);
  if (found == nodes_.end()) return;
  found->second->EndStreams(why);
  nodes_.erase(found);
  CountNodes();
}

// Its tasks run elsewhere by now, and nothing but this tells the node to end them: its calls are
// refused from now on.
void Hub::Dismiss(const std::string& node_id) {
  auto found = nodes_.extract(node_id);
  if (found.empty()) return;
  CountNodes();
  auto& record = dismissed_[node_id] = std::move(found.mapped());
  record->shutdown_timer.reset();
  for (auto& assignee : record->assignees) {
    assignee->set.WithdrawAll();
    Touch(assignee);
  }
  record->timer = parts_.loop.After(kFarewell, [this, id = node_id] {
    const auto gone = std::move(dismissed_.extract(id).mapped());
    gone->EndStreams(NotRegistered());
  });
}

void Hub::OrphanAfter(const std::string& node_id, Duration wait) {
  down_[node_id] = parts_.loop.After(wait, [this, id = node_id] { Orphan(std::string(id)); });
}

void Hub::Orphan(const std::string& node_id) {
  // The node stays in `down_` until that is written.
  auto fired = std::move(down_[node_id]);
  auto tasks = parts_.store.Read()->FindTasks(By::Node(node_id));
  if (!tasks.ok()) return;
  auto next = [tasks = std::move(*tasks),
               i = std::size_t{0}](Transaction& tx) mutable -> Result<bool> {
    if (i == tasks.size()) return false;
    TaskPtr task = tx.GetTask(tasks[i++]->id);
    if (!task || task->status.state < pb::ASSIGNED || IsTerminal(task->status.state)) return true;
    auto orphan = std::make_shared<Task>(*task);
    orphan->status.state = pb::ORPHANED;
    SWARM_RETURN_IF_ERROR(tx.UpdateTask(std::move(orphan)));
    return true;
  };
  parts_.writer->Batch(std::move(next), Bind(parts_.weak_loop, weak_from_this(),
                                             [this, node_id](const Result<Index>& made) {
                                               if (!stopped_) OnOrphaned(node_id, made.status());
                                             }));
}

void Hub::OnOrphaned(const std::string& node_id, const Status& status) {
  // The node may have come back meanwhile, and even be lost again, with a time of its own.
  const auto down = down_.find(node_id);
  if (status.ok() || down == down_.end() || down->second) return;
  parts_.log.Warn("Cannot mark the tasks of a lost node as orphaned; retrying",
                  {{"node.id", node_id}, {"error", status.ToString()}});
  OrphanAfter(node_id, kOrphanRetry);
}

}  // namespace swarm::dispatcher
