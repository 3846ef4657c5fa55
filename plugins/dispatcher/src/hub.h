// The dispatcher while it leads: which nodes are there, what each has been told, what they report.
//
// One subscription to the store serves all nodes: each event goes to the node it is about, so its
// cost does not grow with the number of nodes or tasks.
// Threading: [loop], the dispatcher's own.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <unordered_map>
#include <vector>

#include "assignment_queue.h"
#include "attachment/silent_machines.h"
#include "given_up_nodes.h"
#include "node_record.h"
#include "options.h"
#include "secret_driver/drivers.h"
#include "swarm/bind.h"
#include "swarm/consensus.h"
#include "swarm/log.h"
#include "swarm/metrics.h"
#include "swarm/plugin.h"
#include "swarm/rpc.h"
#include "swarm/store.h"
#include "task_wire/writer.h"
#include "write_queue.h"

namespace swarm::dispatcher {

class Hub : public std::enable_shared_from_this<Hub> {
 public:
  struct Parts {
    Loop& loop;
    std::weak_ptr<Loop> weak_loop;
    Runtime& runtime;
    Logger log;
    Store& store;
    WriterPtr writer;
    Consensus* consensus;  // null: this node is the only manager
    NodeInfo node;
    Options options;
    std::shared_ptr<secret_driver::Drivers> drivers;
    Metrics& metrics = NoMetrics();
    attachment::SilentMachines* machines = nullptr;
  };
  explicit Hub(Parts parts);

  void Start();
  // Ends every stream and forgets every node. Idempotent.
  void Stop();

  void Session(ServerStreamPtr stream, const pb::SessionRequest& request);
  void Heartbeat(const CallContext& context, const pb::HeartbeatRequest& request, UnaryReply reply);
  void UpdateTaskStatus(const CallContext& context, const pb::UpdateTaskStatusRequest& request,
                        UnaryReply reply);
  void UpdateVolumeStatus(const CallContext& context, const pb::UpdateVolumeStatusRequest& request,
                          UnaryReply reply);
  void Assignments(ServerStreamPtr stream, const pb::AssignmentsRequest& request);
  void Tasks(ServerStreamPtr stream, const pb::TasksRequest& request);

  // The period to hand out next.
  Duration DrawPeriod();

 private:
  // hub.cpp: the cluster, its managers, and events of the store
  void ReadCluster(const pb::Cluster& cluster);
  void PollManagers();
  void PublishCommon(pb::SessionMessage common);
  void WakeSessions();
  std::vector<pb::WeightedPeer> Managers() const;
  // What sessions are told, with the managers as they are now.
  pb::SessionMessage WithManagers() const;
  void OnCommit(const Commit& commit);
  void OnTaskEvent(const Event& event, const Commit& commit, const Reader& view);
  void OnNodeEvent(const Event& event);
  void OnVolumeEvent(const Event& event, const Commit& commit, const Reader& view);
  // `size`: of the service that the change is for.
  void Touch(const std::shared_ptr<Assignee>& assignee, std::uint64_t size = 0);
  static std::uint64_t SizeOfService(const Reader& view, const Task& task);
  std::shared_ptr<WriteQueue> NewWriteQueue(std::size_t batch_size) const;

  // sessions.cpp: registration, heartbeats, nodes that are gone
  Result<std::string> CallerOf(const CallContext& context) const;
  Result<NodeRecord*> Check(const CallContext& context, const std::string& session_id);
  Status CheckRate(NodeRecord* record) const;
  std::string AddressOf(const CallContext& context) const;
  // The status of a node that has a session.
  NodeReport ConnectedReport(const std::string& node_id);
  NodeReport SessionReport(const std::string& node_id, const CallContext& context,
                           const pb::SessionRequest& request);
  void Admit(const std::string& node_id, ServerStreamPtr stream, const pb::SessionRequest& request);
  void Register(const std::string& node_id, ServerStreamPtr stream, const std::string& previous_id);
  void OpenSession(NodeRecord* record, ServerStreamPtr stream);
  bool RunsTasks(const std::string& node_id) const;
  void OnSessionClosed(NodeRecord* record);
  Payload SessionMessage(const NodeRecord& record) const;
  void MarkUnknown(const std::shared_ptr<const pb::Node>& node, bool manager_moved = false);
  // How long the node may be silent.
  Duration Grace(const NodeRecord& record, Duration period) const;
  void Arm(NodeRecord* record, Duration grace);
  // The node has called with a valid session.
  void OnHeard(NodeRecord* record, Duration period);
  // A timer that was `due` has fired.
  void CheckForStall(SteadyTime due);
  void OnDeadline(const std::string& node_id);
  void MarkDown(const std::string& node_id);
  Status CheckEncrypts(const std::string& node_id, const pb::SessionRequest& request);
  void ReportDown(const std::string& node_id, std::string_view message, bool is_silent = true);
  void Drop(const std::string& node_id, const Status& why);
  // The node was removed from the cluster.
  void Dismiss(const std::string& node_id);
  void OrphanAfter(const std::string& node_id, Duration wait);
  void Orphan(const std::string& node_id);
  void OnOrphaned(const std::string& node_id, const Status& status);

  // clones.cpp
  // Returns whether it has taken over this request for a new session.
  bool InterceptClone(const pb::Node& node, const ServerStreamPtr& stream,
                      const pb::SessionRequest& request);
  void RefuseContender(NodeRecord* record);
  void RefuseClone(const pb::Node& node, ServerStream& stream);
  // Sets the node's condition `cloned`. It ends unless the refused machine keeps asking.
  void ShowClone(const std::string& node_id, const std::string& message);
  void AwaitEndOfClone(const std::string& node_id, const std::string& message);

  // mass_loss.cpp
  // False after a restore, during a demotion or a shutdown, and for this manager's own node.
  bool IsSilenceUnexplained(const NodeRecord& record) const;
  // The nodes that are silent, if they are so many that this manager's link may be at fault.
  std::vector<NodeRecord*> FindMassLoss(const std::function<bool(const NodeRecord&)>& is_silent);
  void DetectMassLoss();
  void MarkUnreachableDown();
  // `was_cut_off`: its agent has run all the while.
  void OnReturn(const std::string& node_id, bool was_cut_off);

  // silent_machines.cpp
  void WatchMachines();
  void OnSilentMachine(const attachment::SilentMachine& machine);
  void MarkSilentMachinesDown();

  // assigning.cpp
  void Assign(ServerStreamPtr stream, const std::string& session_id, bool tasks_only);
  Payload NextMessage(Assignee& assignee);
  // Tells the nodes on the networks whose services have changed.
  void SpreadNames();
  // Has the values made that its tasks wait for.
  void AskDrivers(const std::shared_ptr<Assignee>& assignee);
  void OnValue(const std::shared_ptr<Assignee>& assignee, const AssignmentSet::Wish& wish,
               Result<secret_driver::Value> value);
  Feed::Parts FeedParts(Duration interval) const;
  NodeRecord* Find(const std::string& node_id);
  void CountNodes() { node_count_->Set(static_cast<double>(nodes_.size())); }

  Parts parts_;
  const std::shared_ptr<Gauge> node_count_;
  const std::shared_ptr<Histogram> scheduling_delay_;
  std::unique_ptr<Random> random_;
  const std::shared_ptr<WriteQueue> writes_;
  // For the tasks of large services, so that all other reports pass them.
  const std::shared_ptr<WriteQueue> bulk_writes_;
  AssignmentQueue assignments_;
  task_wire::TaskWriter task_writer_;
  NameDirectory names_;
  std::unique_ptr<Timer> names_timer_;
  SteadyTime next_names_;  // SpreadNames waits until then
  std::unique_ptr<Subscription> subscription_;
  std::unordered_map<std::string, std::unique_ptr<NodeRecord>> nodes_;
  std::unordered_map<std::string, std::unique_ptr<NodeRecord>> dismissed_;  // until they know
  // Nodes that are down, each with the timer until its tasks are orphaned.
  std::unordered_map<std::string, std::unique_ptr<Timer>> down_;
  struct Clone {
    std::string message;
    std::unique_ptr<Timer> timer;
  };
  std::map<std::string, Clone> clones_;   // by node
  std::set<std::string> hosted_engines_;  // their nodes, as of the last search
  std::shared_ptr<attachment::SilentMachines::Watcher> machine_watcher_;
  std::map<std::string, SteadyTime> silent_machines_;  // by node: since when
  SteadyTime watches_since_;
  // The nodes of a mass loss.
  std::set<std::string> silent_;     // about to be down
  std::set<std::string> mass_lost_;  // down, and without a session since
  std::set<std::string> returned_;   // take no new tasks yet
  std::unique_ptr<Timer> return_timer_;
  SteadyTime next_count_;      // of silent nodes
  pb::SessionMessage common_;  // what every session is told alike
  Duration period_{};
  Duration silence_timeout_{};  // the cluster's; zero if it has none
  GivenUpNodes given_up_;
  std::optional<bool> encrypts_;  // see network_report::EncryptionSetting
  SteadyTime none_down_before_;   // until then, silence may be this leader's fault
  SteadyTime stalled_until_;
  std::unique_ptr<Timer> poll_;
  std::vector<std::shared_ptr<Assignee>> touched_;  // during one commit
  bool stopped_ = false;
};

}  // namespace swarm::dispatcher
