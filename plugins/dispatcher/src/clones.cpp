// Handles clones: two machines that have the identity of one node. The first machine is served
// until an operator chooses the second. The second machine stays refused even while the first is
// down, because it has different data.
//
// An address proves nothing, because it may change or belong to a NAT. So a machine is refused only
// if another agent has resumed the node's session after that machine asked for a session.

#include <absl/strings/str_split.h>
#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "conditions/faults.h"
#include "conditions/node_status.h"
#include "hub.h"
#include "model/options.h"
#include "peers/peers.h"

namespace swarm::dispatcher {
namespace {

// How long the present agent has to resume its session. An agent does so within 100 ms, and the
// other agent waits 5 s for its new session.
constexpr Duration kProbeTimeout = std::chrono::seconds(2);
// A clone that has not asked for this long counts as gone. A refused agent asks again within 8 s.
constexpr Duration kCloneGoneAfter = std::chrono::seconds(30);

// Returns whether the node is a Docker Engine whose agent runs in engine-pool. Such an agent moves
// between hosts, and the old and new agents may overlap without being clones. All engines of a host
// move at once, so one search caches all their node IDs in `known`.
bool IsHostedEngine(const Reader& store, const std::string& node_id, std::set<std::string>* known) {
  if (known->contains(node_id)) return true;
  const auto engines = store.Find<pb::Resource>(By::OfKind("engine"));
  if (!engines.ok()) return false;
  known->clear();
  for (const auto& engine : *engines) {
    const auto& labels = engine->annotations().labels();
    if (const auto node = labels.find("node"); node != labels.end()) known->insert(node->second);
  }
  return known->contains(node_id);
}

// Returns the addresses in the node's option "OLD/NEW": the refused machine at NEW replaces the
// machine at OLD. Both are empty without the option.
std::pair<std::string, std::string> ReplacementOf(const pb::Node& node) {
  const auto text = option::kReplaceMachine.In(node.spec().annotations());
  if (!text) return {};
  return absl::StrSplit(std::string(*text), '/');
}

}  // namespace

bool Hub::InterceptClone(const pb::Node& node, const ServerStreamPtr& stream,
                         const pb::SessionRequest& request) {
  NodeRecord* record = Find(node.id());
  const std::string address = AddressOf(*stream->context());
  const std::string& served = node.status().addr();
  const auto [replaced, chosen] = ReplacementOf(node);
  const bool was_refused = request.session_id() == conditions::RefusedCloneSession();
  // If both machines share one address, the chosen machine can be recognised only once the other
  // machine has gone.
  if (was_refused && !chosen.empty() && address == chosen &&
      (served == chosen ? !record || record->sessions.empty() : served == replaced)) {
    ShowClone(node.id(), "");
    return false;
  }
  if (was_refused || (!chosen.empty() && address == replaced && served != replaced)) {
    RefuseClone(node, *stream);
    return true;
  }
  if (!record) return false;
  if (record->contender) {
    stream->Finish({Code::kUnavailable, "another session of this node is being opened"});
    return true;
  }
  // A clone behind the same address is at first taken for a restart, and gets the session. The
  // displaced agent then reconnects, and takes the session back. If the agent that this displaces
  // tries the same, both agents are alive, so one of them is a clone.
  const bool suspect =
      record->WasDisplaced(request.session_id()) ? record->retaken : address != served;
  // A Docker Engine would keep its tasks running after a refusal.
  if (!suspect || record->sessions.empty() || !peers::RunsSwarmd(request.description()) ||
      IsHostedEngine(*parts_.store.Read(), node.id(), &hosted_engines_)) {
    return false;
  }
  record->EndStreams({Code::kAborted, "node must reconnect: another machine has its identity"});
  record->deadline =
      std::max(record->deadline, parts_.runtime.clock().SteadyNow() + 2 * kProbeTimeout);
  record->contender = stream;
  record->probe_timer = parts_.loop.After(kProbeTimeout, [this, record, request] {
    const auto fired = std::move(record->probe_timer);
    Admit(record->id, std::exchange(record->contender, nullptr), request);
  });
  return true;
}

void Hub::RefuseContender(NodeRecord* record) {
  record->probe_timer.reset();
  const ServerStreamPtr stream = std::exchange(record->contender, nullptr);
  if (stream && !stream->context()->cancelled()) RefuseClone(*record->node, *stream);
}

void Hub::RefuseClone(const pb::Node& node, ServerStream& stream) {
  const std::string& served = node.status().addr();
  const std::string refused = AddressOf(*stream.context());
  // Do not advise `swarmctl leave` for a manager's clone, because that would demote the original
  // too.
  const char* cure = node.role() == pb::MANAGER
                         ? "switch the refused machine off, then restart swarmd on the other one"
                         : "run `swarmctl leave` and `swarmctl join` on the refused machine";
  const std::string message = fmt::format(
      "two machines have the identity of this node: {0} is served and {1} is refused. To keep it "
      "that way, {2}. To use the refused machine with its own data instead, run `swarmctl node "
      "update {3} --label-add {4}={0}/{1}`",
      served, refused, cure, node.id(), option::kReplaceMachine.key);
  stream.Finish({Code::kAlreadyExists, message, Cause::kClonedNode});
  // If there are several clones, the condition keeps naming the same clone until it has gone.
  const auto shown = clones_.find(node.id());
  if (shown != clones_.end() && shown->second.message != message) return;
  if (shown == clones_.end())
    parts_.log.Notice("A node was cloned", {{"node.id", node.id()}, {"error", message}});
  ShowClone(node.id(), message);
}

void Hub::AwaitEndOfClone(const std::string& node_id, const std::string& message) {
  clones_[node_id] = {message, parts_.loop.After(kCloneGoneAfter, [this, node_id] {
                        const auto fired = clones_.extract(node_id);
                        ShowClone(node_id, "");
                      })};
}

void Hub::ShowClone(const std::string& node_id, const std::string& message) {
  if (message.empty()) {
    clones_.erase(node_id);
  } else {
    AwaitEndOfClone(node_id, message);
  }
  // Write the condition directly, not as a status report, because the node's state does not change.
  const auto write = [node_id, message](Transaction& tx) {
    const auto stored = tx.Get<pb::Node>(node_id);
    if (!stored || CloneOf(*stored) == message) return Status::Ok();
    auto node = std::make_shared<pb::Node>(*stored);
    conditions::Set({conditions::FaultKind::kCondition, std::string(conditions::kCloned)}, message,
                    node->mutable_description());
    return tx.Update(std::move(node));
  };
  const auto written = [this, node_id](const Result<Index>& result) {
    if (!result.ok() && !stopped_ && !clones_.contains(node_id)) AwaitEndOfClone(node_id, "");
  };
  parts_.writer->Update(write, Bind(parts_.weak_loop, weak_from_this(), written));
}

}  // namespace swarm::dispatcher
