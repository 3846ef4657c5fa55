// Two machines with the identity of one node: the one that was there first is served.
//
// An address proves nothing, because it may change, or be that of a NAT. So a machine is refused
// only if another agent has resumed the node's session after that machine asked for one.
#include "constraint/clones.h"

#include <algorithm>
#include <utility>

#include "constraint/defaults.h"
#include "constraint/node_shutdown.h"
#include "constraint/silence.h"
#include "hub.h"
#include "swarm/times.h"

namespace swarm::dispatcher {
namespace {

// An agent resumes its session within 100 ms, and waits 5 s for a new one.
constexpr Duration kProbeTimeout = std::chrono::seconds(2);
// A refused agent asks again within 8 s.
constexpr Duration kCloneGoneAfter = std::chrono::seconds(30);
// A clone has older volumes, so it does not take over while the other machine is expected back.
constexpr Duration kExpectedBack = std::chrono::minutes(5);

// The agent of an engine that is known by its address moves between hosts, and two may overlap.
// All engines of a host move at once, so one search fills `known` for them all.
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

// Docker Engines and earlier agents would keep their tasks running after a refusal.
bool UnderstandsRefusal(const pb::SessionRequest& request) {
  pb::Node node;
  *node.mutable_description() = request.description();
  return request.description().has_engine() && !constraint::PredatesDefaults(node);
}

bool IsExpectedBack(const pb::Node& node, WallTime now) {
  return (constraint::IsInMassLoss(node) || constraint::IsShuttingDown(node.description())) &&
         std::chrono::abs(now - ToWallTime(node.meta().updated_at())) < kExpectedBack;
}

}  // namespace

bool Hub::InterceptClone(const pb::Node& node, const ServerStreamPtr& stream,
                         const pb::SessionRequest& request) {
  NodeRecord* record = Find(node.id());
  if (request.session_id() == constraint::kRefusedCloneSession) {
    if (!record && !IsExpectedBack(node, parts_.runtime.clock().Now())) return false;
    RefuseClone(node, *stream);
    return true;
  }
  if (!record) return false;
  if (record->contender) {
    stream->Finish({Code::kUnavailable, "another session of this node is being opened"});
    return true;
  }
  // Behind one address a clone is taken for a restart at first. The displaced agent then gets the
  // node back, and the clone shows itself by asking for the same.
  const bool suspect = record->WasDisplaced(request.session_id())
                           ? record->retaken
                           : AddressOf(*stream->context()) != node.status().addr();
  if (!suspect || record->sessions.empty() || !UnderstandsRefusal(request) ||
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
  // A manager's copy that leaves would demote the original too.
  const char* cure = node.role() == pb::MANAGER
                         ? "switch the copy off, then restart swarmd on the original"
                         : "run `swarmctl leave` and `swarmctl join` on the copy";
  // Agents of older releases recognise the beginning of this text.
  const std::string message =
      "two machines have the identity of this node: " + node.status().addr() + " is served and " +
      AddressOf(*stream.context()) + " is refused; " + cure;
  stream.Finish({Code::kAlreadyExists, message, Cause::kClonedNode});
  NodeRecord* record = Find(node.id());
  if (!record || record->session_id.empty()) return;
  // Of several clones, one is named until it has gone.
  if (!record->clone.empty() && record->clone != message) return;
  record->clone_timer = parts_.loop.After(kCloneGoneAfter, [this, record] {
    const auto fired = std::move(record->clone_timer);
    record->clone.clear();
    writes_->ReportNode(record->id, ConnectedReport(record->id));
  });
  if (!std::exchange(record->clone, message).empty()) return;
  parts_.log.Notice("A node was cloned", {{"node.id", node.id()}, {"error", message}});
  writes_->ReportNode(node.id(), ConnectedReport(node.id()));
}

}  // namespace swarm::dispatcher
