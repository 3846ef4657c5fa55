#include "hub.h"

#include <google/protobuf/util/message_differencer.h>

#include <algorithm>
#include <limits>
#include <utility>

#include "base/cluster_name.h"
#include "base/host_port.h"
#include "network_report/encryption.h"
#include "service/size.h"
#include "slots/standbys.h"
#include "swarm/times.h"

namespace swarm::dispatcher {
namespace {

using google::protobuf::util::MessageDifferencer;

// One entry of the log. All other commits wait behind what is under way.
constexpr std::size_t kBulkBatchSize = 200;
// The services of a deployment share a message. New tasks do not wait: theirs has the newest names.
constexpr Duration kNamesInterval = std::chrono::milliseconds(250);

bool IsOlder(const Commit& commit, Index since) { return commit.index && *commit.index <= since; }

// With several managers, the others tell the nodes of a new address.
bool HasOnlyManagerMoved(const std::vector<std::shared_ptr<const pb::Node>>& nodes,
                         const NodeInfo& self) {
  const std::string now = base::HostOf(self.advertise_address);
  bool moved = false;
  for (const auto& node : nodes) {
    if (node->role() != pb::MANAGER) continue;
    if (node->id() != self.node_id) return false;
    moved = !now.empty() && !node->status().addr().empty() && node->status().addr() != now;
  }
  return moved;
}

}  // namespace

Hub::Hub(Parts parts)
    : parts_(std::move(parts)),
      node_count_(parts_.metrics.GetGauge(
          {"swarm_dispatcher_nodes", "Nodes that this leader expects to hear from"})),
      scheduling_delay_(
          parts_.metrics.GetHistogram({"swarm_dispatcher_scheduling_delay_seconds",
                                       "Time from the creation of a task until it runs"})),
      random_(parts_.runtime.NewRandom()),
      writes_(NewWriteQueue(std::numeric_limits<std::size_t>::max())),
      bulk_writes_(NewWriteQueue(kBulkBatchSize)),
      assignments_(
          {parts_.loop, parts_.runtime.clock(), parts_.options.assignment_rate, *bulk_writes_}),
      period_(parts_.options.heartbeat_period) {}

std::shared_ptr<WriteQueue> Hub::NewWriteQueue(std::size_t batch_size) const {
  return std::make_shared<WriteQueue>(WriteQueue::Parts{
      parts_.loop, parts_.weak_loop, parts_.runtime.clock(), parts_.log, parts_.writer,
      parts_.node.node_id, parts_.options.flush_interval, batch_size});
}

std::uint64_t Hub::SizeOfService(const Reader& view, const Task& task) {
  return task.service_id.empty() ? 1 : services::SizeOf(view, task.service_id);
}

void Hub::Start() {
  WatchOptions options{
      {Table::kCluster, Table::kNode, Table::kService, Table::kTask, Table::kVolume}};
  auto [view, subscription] =
      parts_.store.ReadAndWatch(std::move(options), parts_.loop, [this](CommitPtr commit) {
        if (!stopped_) OnCommit(*commit);
      });
  subscription_ = std::move(subscription);
  if (auto clusters = view->Find<pb::Cluster>(By::Name(std::string(base::kClusterName)));
      clusters.ok() && !clusters->empty()) {
    ReadCluster(*clusters->front());
  }
  if (const auto all = view->Find<pb::Service>(By::All()); all.ok()) {
    for (const auto& service : *all) names_.Set(*service);
  }
  PollManagers();
  WatchMachines();
  auto nodes = view->Find<pb::Node>(By::All());
  if (!nodes.ok()) return;
  const bool moved = HasOnlyManagerMoved(*nodes, parts_.node);
  for (const auto& node : *nodes) {
    if (const std::string clone = CloneOf(*node); !clone.empty())
      AwaitEndOfClone(node->id(), clone);
    if (node->status().state() == pb::NodeStatus::DOWN) {
      if (slots::IsInMassLoss(*node)) mass_lost_.insert(node->id());
      given_up_.OnNode(*node, false);
      OrphanAfter(node->id(), parts_.options.orphan_after);
    } else {
      MarkUnknown(node, moved && node->id() != parts_.node.node_id);
    }
  }
}

void Hub::Stop() {
  if (std::exchange(stopped_, true)) return;
  subscription_.reset();
  poll_.reset();
  names_timer_.reset();
  return_timer_.reset();
  assignments_.Stop();
  machine_watcher_.reset();
  // Whom the agents turn to next may have become a manager since the list was last compared.
  common_ = WithManagers();
  const Status why(Code::kAborted, "node must disconnect");
  for (auto& [id, record] : nodes_) {
    for (auto& feed : std::exchange(record->sessions, {})) {
      feed->Finish(why, SessionMessage(*record));
    }
    record->EndStreams({Code::kCancelled, "dispatcher is stopped"});
  }
  nodes_.clear();
  CountNodes();
  for (auto& [id, record] : dismissed_) record->EndStreams(why);
  dismissed_.clear();
  down_.clear();
  clones_.clear();
  for (const auto& writes : {writes_, bulk_writes_}) {
    writes->Stop({Code::kAborted, "dispatcher is stopped"});
  }
}

void Hub::ReadCluster(const pb::Cluster& cluster) {
  const auto& period = cluster.spec().dispatcher().heartbeat_period();
  // Too short a period would have every agent call all the time, and expire between two calls.
  constexpr Duration kFloor = std::chrono::milliseconds(100);
  // The period is multiplied by up to 1,000.
  constexpr Duration kCeiling = std::chrono::hours(24 * 30);
  const Duration wanted = std::min(ToDuration(period), kCeiling);
  period_ = wanted > Duration::zero() ? std::max(wanted, kFloor) : parts_.options.heartbeat_period;
  const auto timeout = slots::SilenceTimeoutOf(cluster.spec());
  silence_timeout_ = timeout.ok() ? *timeout : Duration::zero();
  pb::SessionMessage common = common_;
  common.set_rootca(cluster.root_ca().ca_cert());
  *common.mutable_network_bootstrap_keys() = cluster.network_bootstrap_keys();
  PublishCommon(std::move(common));
  const auto encrypts = network_report::EncryptionSetting(cluster.spec());
  if (std::exchange(encrypts_, encrypts) != encrypts) WakeSessions();
}

std::vector<pb::WeightedPeer> Hub::Managers() const {
  std::vector<pb::WeightedPeer> out;
  auto add = [&](const std::string& id, const std::string& address) {
    // An agent counts a manager without an address as absent, so it is left out.
    if (address.empty()) return;
    pb::WeightedPeer& peer = out.emplace_back();
    peer.mutable_peer()->set_node_id(id);
    peer.mutable_peer()->set_addr(address);
    peer.set_weight(parts_.options.manager_weight);
  };
  if (parts_.consensus) {
    for (const Member& member : parts_.consensus->Members()) {
      bool use_own = member.self && member.address.empty();
      add(member.node_id, use_own ? parts_.node.advertise_address : member.address);
    }
  }
  // Agents forget every manager that is not in the list, so it is never empty.
  if (out.empty()) add(parts_.node.node_id, parts_.node.advertise_address);
  std::sort(out.begin(), out.end(), [](const auto& a, const auto& b) {
    return std::pair(a.peer().node_id(), a.peer().addr()) <
           std::pair(b.peer().node_id(), b.peer().addr());
  });
  return out;
}

pb::SessionMessage Hub::WithManagers() const {
  pb::SessionMessage common = common_;
  common.clear_managers();
  for (auto& peer : Managers()) *common.add_managers() = std::move(peer);
  return common;
}

void Hub::PollManagers() {
  PublishCommon(WithManagers());
  const SteadyTime due = parts_.runtime.clock().SteadyNow() + parts_.options.manager_poll;
  poll_ = parts_.loop.After(parts_.options.manager_poll, [this, due] {
    CheckForStall(due);
    MarkSilentMachinesDown();
    if (given_up_.Update(*parts_.store.Read())) WakeSessions();
    PollManagers();
  });
}

void Hub::PublishCommon(pb::SessionMessage common) {
  if (MessageDifferencer::Equals(common, common_)) return;
  common_ = std::move(common);
  WakeSessions();
}

void Hub::WakeSessions() {
  for (auto& [id, record] : nodes_) {
    for (auto& feed : record->sessions) feed->Wake();
  }
}

void Hub::OnCommit(const Commit& commit) {
  ViewPtr view = parts_.store.Read();
  for (const Event& event : commit.events) {
    switch (event.table) {
      case Table::kTask:
        OnTaskEvent(event, commit, *view);
        break;
      case Table::kNode:
        OnNodeEvent(event);
        break;
      case Table::kService: {
        const auto& service = *event.As<pb::Service>();
        event.change == Change::kRemove ? names_.Remove(service.id()) : names_.Set(service);
        break;
      }
      case Table::kVolume:
        OnVolumeEvent(event, commit, *view);
        break;
      case Table::kCluster:
        if (auto& cluster = *event.As<pb::Cluster>();
            event.change != Change::kRemove &&
            cluster.spec().annotations().name() == base::kClusterName) {
          ReadCluster(cluster);
        }
        break;
      default:
        break;
    }
  }
  for (auto& assignee : std::exchange(touched_, {})) {
    const std::uint64_t size = *std::exchange(assignee->touched, std::nullopt);
    AskDrivers(assignee);
    if (assignee->HasNews()) assignments_.Add(assignee, size);
  }
  assignments_.Serve();
  if (names_.has_changes() && !names_timer_) {
    const Duration pause = next_names_ - parts_.runtime.clock().SteadyNow();
    names_timer_ = parts_.loop.After(std::max(kNamesInterval, pause), [this] { SpreadNames(); });
  }
}

void Hub::OnTaskEvent(const Event& event, const Commit& commit, const Reader& view) {
  if (event.task->node_id.empty()) return;
  NodeRecord* record = Find(event.task->node_id);
  if (!record) return given_up_.OnTaskOf(event.task->node_id);
  for (auto& assignee : record->assignees) {
    if (IsOlder(commit, assignee->since)) continue;
    const bool told = event.change == Change::kRemove ? assignee->set.OnTaskRemoved(event.task)
                                                      : assignee->set.OnTask(view, event.task);
    // Otherwise at most its secrets are withdrawn, which is not urgent.
    Touch(assignee, told ? SizeOfService(view, *event.task) : services::kMaxTasks);
  }
}

void Hub::OnNodeEvent(const Event& event) {
  auto node = event.Shared<pb::Node>();
  given_up_.OnNode(*node, event.change == Change::kRemove);
  if (event.change == Change::kRemove) {
    down_.erase(node->id());
    silent_.erase(node->id());
    mass_lost_.erase(node->id());
    return Dismiss(node->id());
  }
  NodeRecord* record = Find(node->id());
  if (!record) return;
  bool newer =
      !record->node || record->node->meta().version().index() < node->meta().version().index();
  if (!newer) return;
  const bool was_being_demoted = record->IsBeingDemoted();
  record->node = std::move(node);
  if (record->IsBeingDemoted() && !was_being_demoted) Arm(record, Grace(*record, period_));
  for (auto& feed : record->sessions) feed->Wake();
}

void Hub::OnVolumeEvent(const Event& event, const Commit& commit, const Reader& view) {
  const auto& volume = *event.As<pb::Volume>();
  // A volume that is gone, or no longer names a node, is published nowhere.
  pb::Volume withdrawn;
  withdrawn.set_id(volume.id());
  auto tell = [&](const pb::Volume& about, const pb::Volume& state) {
    for (const auto& status : about.publish_status()) {
      NodeRecord* record = Find(status.node_id());
      if (!record) continue;
      for (auto& assignee : record->assignees) {
        if (IsOlder(commit, assignee->since)) continue;
        assignee->set.OnVolume(view, state);
        Touch(assignee);
      }
    }
  };
  bool removed = event.change == Change::kRemove;
  if (event.old_object) tell(*event.OldAs<pb::Volume>(), volume);
  tell(volume, removed ? withdrawn : volume);
}

}  // namespace swarm::dispatcher
