#include "broker.h"

#include <utility>

#include "kit/caller.h"
#include "peers/peers.h"
#include "swarm/ids.h"

namespace swarm::logbroker {
namespace {

constexpr std::int64_t kNanosASecond = 1'000'000'000;

constexpr Duration kOptionalWait = std::chrono::seconds(5);

Status NotRunning() { return {Code::kUnknown, "broker is not running"}; }

// Whether a node that does not listen may be about to.
bool MayCome(const Reader& reader, const std::string& node_id) {
  const auto node = reader.Get<pb::Node>(node_id);
  return node && (node->status().state() == pb::NodeStatus::READY ||
                  node->status().state() == pb::NodeStatus::UNKNOWN);
}

// Between a subscription's own id, which has none, and the number of a node's return.
constexpr char kRoundMark = '.';

// SwarmKit's words, and then the name by which people know the node.
std::string AboutNode(const Reader& store, const std::string& node_id, std::string_view what) {
  std::string out = "node " + node_id + " " + std::string(what);
  const auto node = store.Get<pb::Node>(node_id);
  if (!node || node->description().hostname().empty()) return out;
  return out + " (" + node->description().hostname() + ")";
}

}  // namespace

std::string Subscription::IdFor(const std::string& node_id) const {
  const auto round = rounds.find(node_id);
  if (round == rounds.end() || round->second == 0) return id();
  return id() + kRoundMark + std::to_string(round->second);
}

Broker::Broker(Parts parts) : parts_(std::move(parts)), random_(parts_.runtime.NewRandom()) {}

void Broker::Start() {
  watch_ = parts_.store.Watch({{Table::kNode, Table::kTask}}, parts_.loop,
                              [this](const CommitPtr& commit) {
                                if (!stopped_) OnCommit(*commit);
                              });
}

void Broker::Stop() {
  if (std::exchange(stopped_, true)) return;
  watch_.reset();
  for (auto& [id, subscription] : std::exchange(subscriptions_, {})) {
    subscription->outlet->Abort(
        {Code::kCancelled, "context canceled\nthis manager is no longer the leader: ask again"});
  }
  for (const auto& publisher : std::exchange(publishers_, {})) {
    publisher->Finish({Code::kCancelled, "context canceled"});
  }
  // OK tells agents to look for the manager that leads now.
  for (auto& [id, listener] : std::exchange(listeners_, {})) listener->Finish(Status::Ok());
}

Result<std::string> Broker::CallerOf(const CallContext& context) const {
  if (stopped_) return NotRunning();
  if (!context.caller() || context.caller()->node_id.empty()) {
    return Status(Code::kPermissionDenied,
                  "Permission denied: unauthorized peer role: rpc error: code = PermissionDenied "
                  "desc = no client certificates in request");
  }
  return context.caller()->node_id;
}

Status Broker::CheckRequest(const pb::SubscribeLogsRequest& request) const {
  if (stopped_) return NotRunning();
  if (!request.has_selector()) return {Code::kInvalidArgument, "log selector must be provided"};
  const auto& selector = request.selector();
  const auto query = task_output::Attached<task_output::LogQuery>(request.options());
  if (selector.service_ids().empty() && (!query || query->service_names().empty()) &&
      selector.node_ids().empty() && selector.task_ids().empty()) {
    return {Code::kInvalidArgument, "log selector must not be empty"};
  }
  if (request.options().tail() > 0) {
    return {Code::kInvalidArgument,
            "tail relative to start of logs is not supported: give 0 for all lines, or -n-1 for "
            "the last n"};
  }
  return task_output::LineFilter::From(request.options()).status();
}

void Broker::Subscribe(ServerStreamPtr stream, const pb::SubscribeLogsRequest& request) {
  if (const Status checked = CheckRequest(request); !checked.ok()) return stream->Finish(checked);
  pb::SubscriptionMessage message;
  message.set_id(NewId(*random_));
  *message.mutable_selector() = request.selector();
  // Agents expect both to be set.
  *message.mutable_options() = request.options();
  const CallContextPtr call = stream->context();
  auto outlet =
      std::make_shared<Outlet>(parts_.weak_loop, parts_.options.buffer, std::move(stream));
  auto subscription = std::make_shared<Subscription>(std::move(message), outlet);
  const std::string id = subscription->id();
  subscriptions_.emplace(id, subscription);
  outlet->Begin([this, id] { End(id); });
  subscription->selection.Load(*parts_.store.Read());
  AddKeptOutput(*call, subscription);
  parts_.log.Debug("a log subscription has started", {{"subscription", id}});
  Reach(subscription);
}

// The store does not say where removed tasks ran, so every swarmd that is up is asked.
void Broker::AddKeptOutput(const CallContext& call, const SubscriptionPtr& subscription) {
  const pb::SubscriptionMessage& wanted = subscription->message;
  const auto query = task_output::Attached<task_output::LogQuery>(wanted.options());
  if (!query || (query->service_names().empty() && wanted.selector().service_ids().empty())) return;
  const access::Caller caller = access::CallerOf(call);
  subscription->kept.emplace().mutable_stacks()->Assign(caller.stacks.begin(), caller.stacks.end());
  (void)parts_.store.Read()->ForEach<pb::Node>(By::All(), [&](const pb::Node& node) {
    if ((node.status().state() == pb::NodeStatus::READY || ListenerOf(node.id()) != nullptr) &&
        peers::RunsSwarmd(node.description()) && subscription->selection.AddNode(node.id()) &&
        !subscription->selection.follow())
      subscription->optional_nodes.insert(node.id());
  });
  subscription->optional_wait =
      parts_.loop.After(kOptionalWait, [this, weak = std::weak_ptr(subscription)] {
        const SubscriptionPtr alive = weak.lock();
        for (const std::string& id : std::set(alive->optional_nodes))
          NodeDone(alive, id, AboutNode(*parts_.store.Read(), id, "does not answer"));
      });
}

// Tells the nodes concerned; without follow, those out of reach count as done.
void Broker::Reach(const SubscriptionPtr& subscription) {
  const ViewPtr view = parts_.store.Read();
  bool waiting = false;
  for (const std::string& node_id : subscription->selection.Awaited()) {
    if (Listener* listener = ListenerOf(node_id)) {
      Tell(subscription, *listener);
    } else if (parts_.options.listener_wait > Duration::zero() && MayCome(*view, node_id)) {
      waiting = true;
    } else {
      NodeDone(subscription, node_id, AboutNode(*view, node_id, "is not available"));
    }
  }
  if (waiting && !subscription->selection.follow()) {
    subscription->wait = parts_.loop.After(
        parts_.options.listener_wait, [this, weak = std::weak_ptr<Subscription>(subscription)] {
          if (auto alive = weak.lock()) GiveUpWaiting(alive);
        });
  }
  NodeDone(subscription, {});
}

void Broker::GiveUpWaiting(const SubscriptionPtr& subscription) {
  auto fired = std::move(subscription->wait);
  for (const std::string& node_id : subscription->selection.Awaited()) {
    if (ListenerOf(node_id)) continue;
    NodeDone(subscription, node_id, AboutNode(*parts_.store.Read(), node_id, "is not available"));
  }
}

void Broker::Tell(const SubscriptionPtr& subscription, Listener& listener) {
  const bool first = subscription->rounds.try_emplace(listener.node_id(), 0).second;
  pb::SubscriptionMessage message = subscription->message;
  // A node that comes back would send the output of removed tasks twice.
  if (subscription->kept && (first || !subscription->selection.follow()))
    task_output::Attach(*subscription->kept, &message);
  message.set_id(subscription->IdFor(listener.node_id()));
  ContinueWhereItWas(subscription.get(), listener.node_id(), message.mutable_options());
  listener.Tell(std::move(message));
}

void Broker::TellAnew(const SubscriptionPtr& subscription, Listener& listener) {
  const auto round = subscription->rounds.find(listener.node_id());
  if (round != subscription->rounds.end()) {
    Withdraw(*subscription, listener);
    round->second += 1;
  }
  Tell(subscription, listener);
}

void Broker::Withdraw(const Subscription& subscription, Listener& listener) {
  pb::SubscriptionMessage message = subscription.message;
  message.set_id(subscription.IdFor(listener.node_id()));
  listener.Close(std::move(message));
}

// A node that has sent some already is asked for what follows.
void Broker::ContinueWhereItWas(Subscription* subscription, const std::string& node_id,
                                pb::LogSubscriptionOptions* options) const {
  const auto since = subscription->progress.Restart(node_id);
  if (!since) return;
  if (options->tail() == 0) {
    // One of its tasks may have been interrupted before its first line, so that everything is
    // needed again, and what has arrived is left out here.
    bool all_heard = true;
    (void)parts_.store.Read()->FindTasks(By::Node(node_id), [&](const TaskPtr& task) {
      if (subscription->selection.Selects(*task))
        all_heard &= subscription->progress.Knows(task->id);
      return all_heard;
    });
    if (!all_heard) return;
  }
  options->set_tail(0);
  options->mutable_since()->set_seconds(*since / kNanosASecond);
  options->mutable_since()->set_nanos(static_cast<std::int32_t>(*since % kNanosASecond));
}

void Broker::OnCommit(const Commit& commit) {
  for (const Event& event : commit.events) {
    if (event.table == Table::kNode) OnNode(event.As<pb::Node>()->id());
  }
  for (const auto& [id, subscription] : subscriptions_) {
    if (!subscription->selection.follow()) continue;
    for (const Event& event : commit.events) {
      if (!event.task || event.change == Change::kRemove) continue;
      const auto node_id = subscription->selection.OnTask(*event.task);
      Listener* listener = node_id ? ListenerOf(*node_id) : nullptr;
      if (listener) Tell(subscription, *listener);
    }
  }
}

// The connection to a node that was cut off stays open for a long time. That of a removed node is
// closed by the core, a little later: a Docker Engine drops its session if one stream ends, and
// would not hear that its tasks are to stop.
void Broker::OnNode(const std::string& node_id) {
  const auto node = parts_.store.Read()->Get<pb::Node>(node_id);
  if (!node || node->status().state() != pb::NodeStatus::DOWN) return;
  Disconnect(node_id, {Code::kAborted, "node " + node_id + " is down"});
  NodeGone(node_id);
}

void Broker::Disconnect(const std::string& node_id, const Status& why) {
  const auto listener = listeners_.extract(node_id);
  if (listener.empty()) return;
  listener.mapped()->Finish(why);
  EndPublishersOf(node_id, why);
}

void Broker::NodeDone(const SubscriptionPtr& subscription, const std::string& node_id,
                      std::string why_not) {
  Selection& selection = subscription->selection;
  if (subscription->optional_nodes.erase(node_id) > 0 && !why_not.empty())
    subscription->outlet->Push(task_output::WarningLine(
        "the logs of removed tasks may be incomplete: " + std::exchange(why_not, "")));
  selection.Done(node_id, std::move(why_not));
  if (!selection.complete() || std::exchange(subscription->finished, true)) return;
  subscription->wait.reset();
  // Through the same queue as the lines, which all come first.
  subscription->outlet->Finish(selection.Outcome());
}

void Broker::End(const std::string& subscription_id) {
  const auto found = subscriptions_.extract(subscription_id);
  if (found.empty()) return;
  const SubscriptionPtr& subscription = found.mapped();
  parts_.log.Debug("a log subscription has ended", {{"subscription", subscription_id}});
  for (const std::string& node_id : subscription->selection.Awaited()) {
    if (Listener* listener = ListenerOf(node_id)) Withdraw(*subscription, *listener);
  }
}

SubscriptionPtr Broker::Find(const std::string& id, const std::string& node_id) const {
  const auto found = subscriptions_.find(id.substr(0, id.find(kRoundMark)));
  if (found == subscriptions_.end() || found->second->IdFor(node_id) != id) return nullptr;
  return found->second;
}

Listener* Broker::ListenerOf(const std::string& node_id) const {
  const auto found = listeners_.find(node_id);
  return found == listeners_.end() ? nullptr : found->second.get();
}

void Broker::Listen(ServerStreamPtr stream) {
  auto caller = CallerOf(*stream->context());
  if (!caller.ok()) return stream->Finish(caller.status());
  // The node has begun anew: what is left of its last connection is dead, whether we have heard so
  // or not.
  Disconnect(*caller, {Code::kAborted, "node " + *caller + " has reconnected"});
  auto listener = std::make_shared<Listener>(parts_.weak_loop, *caller, std::move(stream));
  listeners_[*caller] = listener;
  listener->Begin([this, raw = listener.get()] { OnListenerGone(*raw); });
  for (const auto& [id, subscription] : subscriptions_) {
    if (subscription->selection.Awaits(*caller)) TellAnew(subscription, *listener);
  }
}

void Broker::OnListenerGone(const Listener& listener) {
  const std::string node_id = listener.node_id();
  if (ListenerOf(node_id) != &listener) return;
  listeners_.erase(node_id);
  NodeGone(node_id);
}

void Broker::NodeGone(const std::string& node_id) {
  std::vector<SubscriptionPtr> all;  // some of them end
  for (const auto& [id, subscription] : subscriptions_) all.push_back(subscription);
  for (const auto& subscription : all) {
    NodeDone(subscription, node_id,
             AboutNode(*parts_.store.Read(), node_id, "disconnected unexpectedly"));
  }
}

}  // namespace swarm::logbroker
