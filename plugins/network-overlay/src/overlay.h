// This node's part in overlay networks. It combines the node's tasks with the records that other
// nodes publish through gossip, and programs the kernel accordingly. See README.md for a diagram.
// Threading: [loop], which may block.
#pragma once

#include <chrono>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "attachment/paths.h"
#include "conditions/condition.h"
#include "conditions/node_report.h"
#include "exchange.h"
#include "host_watch.h"
#include "members.h"
#include "name_publisher.h"
#include "path_monitor.h"
#include "peers.h"
#include "published_ports.h"
#include "saved_tasks.h"
#include "services.h"
#include "swarm/log.h"
#include "swarm/runtime.h"
#include "swarm/task_networks.h"
#include "switch.h"
#include "task_checks.h"
#include "task_plan.h"

namespace swarm::network_overlay {

struct OverlayOptions {
  // The address at which other nodes reach this node. If empty, the address that managers see.
  std::string address;
  std::string state_dir;
  std::string helper;
  std::string gateway_subnet;
  Duration repair_interval{};
  bool optional = false;       // offer overlay networks only if this machine can carry them
  std::string left_file = {};  // a file that the node writes when it leaves its cluster
  bool probe_ports = true;
  std::vector<base::IpPrefix> trusted_sources = {};
};

// How long a new task waits for other nodes to confirm its records. Slower nodes get them later.
inline constexpr Duration kSpreadLimit = std::chrono::milliseconds(500);

inline constexpr const char* kNoOverlays = "This node offers no overlay networks";

class Overlay final : public std::enable_shared_from_this<Overlay> {
 public:
  struct Parts {
    std::shared_ptr<Loop> loop;
    Runtime& runtime;
    Logger log;
    OverlayOptions options;
    // Reports a fact about the node, for `swarmctl network check`, or removes it.
    Function<void(conditions::NodeFact fact, std::optional<std::string>)> describe;
    // Sets whether managers may place tasks with overlay networks here. Initially they may.
    Function<void(bool)> offer;
    conditions::Registry* conditions = nullptr;
    attachment::SilentMachines::Watcher silent = nullptr;  // [any]
    // Called when the member at this address answers again.
    Function<void(const std::string& address)> answers = nullptr;
    Function<void(std::shared_ptr<const attachment::PathReport>)> report_paths = nullptr;
    Function<void(const std::string& address)> manager_notice = nullptr;
  };
  explicit Overlay(Parts parts);
  ~Overlay();

  // Offers overlay networks if other nodes can reach this one at `address`.
  void DecideOffer(const std::string& address);
  // Tells the managers whether this node can follow the cluster's setting for encryption.
  void CheckKernelEncrypts();
  void Configure(const pb::Node& node);
  void SetDataPathAddress(const std::string& address);
  void SetManagers(const std::vector<std::string>& addresses);
  void SetKeys(std::vector<pb::EncryptionKey> keys);
  void Connect(ConnectRequest request, Function<void(Result<ConnectedTask>)> done);
  void Announce(const std::string& task_id);
  void Withdraw(const std::string& task_id, Function<void()> done);
  void Disconnect(const std::string& task_id, Function<void()> done);
  void DelayForSuccessor(const std::string& task_id, const std::string& successor_id);
  void DelayAtClosedPorts(const std::string& task_id, std::chrono::seconds time);
  void Retain(const std::set<std::string>& task_ids);
  std::vector<std::string> ListPeers(const std::string& network_id) const;
  void SetServiceNames(const std::vector<pb::Config>& lists, bool complete);
  void TrustServices(const std::set<std::string>& names);
  // Valid only after a task has been connected.
  std::string HostAddress() const { return switch_->host_end(); }
  // Running tasks keep their networks and ports stay open, unless the node has left its cluster.
  void Stop(Function<void()> done);

 private:
  using RecordId = std::tuple<std::string, std::string, std::string>;  // owner, table, key
  // A network that a task of this node, or the node's published ports, are on.
  struct Network {
    OverlayNetwork network;
    bool installed = false;       // the network is set up in the kernel
    std::set<std::string> tasks;  // IDs of this node's tasks
    Endpoints endpoints;          // the endpoints on all nodes
    // One endpoint, without an address, for each service in `name_lists_`.
    Endpoints listed;
    Peers peers;                     // the peers on all nodes
    std::set<std::string> disputed;  // disputed addresses that were logged already
    // The records of kNodeTable, in which swarmd nodes announce themselves, by record key.
    std::map<std::string, gossip::Record> swarmds;
    std::map<std::string, VirtualIp> virtual_ips;
    std::vector<PublishedService> ports;      // set only on the ingress network
    std::map<RecordId, std::string> records;  // the values of other nodes' gossip records
    // The records that were loaded from the snapshot, and that their owners have not resent yet.
    std::set<RecordId> recalled;
    // The services whose records vanished with a lost node: maps their IDs to that node's address.
    // They are forgotten once any node answers, or that node's address is in `given_up_addresses_`.
    std::map<std::string, std::string> lost_services;
  };
  struct Task {
    TaskPlan plan;
    SavedTask saved;
    std::string gateway_address;  // empty until the task is connected
    std::vector<PublishedService> host_ports;
    bool restored = false;  // the task ran before swarmd started
    bool unsaved = false;   // the task's file is out of date
    std::string successor;  // the ID of the task for which its connections wait, or empty
    // The task's former `gateway_address`, if it has ended and its connections wait.
    std::string silent_address;

    bool IsInGap() const { return !silent_address.empty(); }
    const std::string& AddressForPorts() const {
      return IsInGap() ? silent_address : gateway_address;
    }
  };
  // This node's addresses behind a NAT. They are empty if there is no NAT.
  struct PrivateAddresses {
    std::string gossip;
    std::string tunnels;

    friend bool operator==(const PrivateAddresses&, const PrivateAddresses&) = default;
  };
  // The work that has queued up since the kernel was last changed. Tasks that come or go together
  // share the steps that take as long for one task as for many: removing veth pairs, and changing
  // the rules of ports.
  struct Batch {
    std::deque<std::pair<std::string, Function<void(Result<ConnectedTask>)>>> connects;
    std::vector<std::string> unplugged;          // ids of tasks
    std::vector<std::string> ingress_addresses;  // of the unplugged tasks
    bool ports_changed = false;
    std::vector<Function<void()>> answers;  // callbacks to run once the batch is done
    bool posted = false;
  };

  // overlay.cpp: the node
  void UseIngress(const pb::Node& node);
  void PutIngressRecords();
  Status OpenSwitch();
  void Restore();
  void LimitCatchingUp();
  void EndCatchingUp();
  void UseTunnelKeys();
  void StartPathMonitor(const Network& ingress);

  // overlay_repair.cpp: compares the actual state with the desired state
  void RepairHost();
  void Repair();
  void Reconcile();
  void ReconcileSoon();
  void WatchHelpers();
  void ReportHung(const std::string& program);
  void ReportDisputes(Network& network);
  void ReportOverlaps();

  // overlay_tunnels.cpp: who may use the tunnels, and whether all are encrypted
  void DescribeEncryption();
  void FollowEncryption(bool all);
  void AdmitOnlyMembers();

  // overlay_paths.cpp: whether clients can reach the tasks
  std::unique_ptr<SynProbe> SendProbe(bool from_switch, const std::string& address,
                                      std::uint16_t port);
  void CheckTasksOf(const std::vector<PublishedService>& services);
  void WatchPaths();
  void DescribeFailingPorts(const std::map<std::string, std::set<std::uint16_t>>& failing);
  bool NoteWhetherAlone();
  void KeepRoutesTo(const ReachPeer& peer);
  bool ForgetLostServices(bool all);
  bool ServesADomainAlone() const;

  // overlay_address.cpp: where other nodes reach this one
  void SetOwnAddress(const std::string& address);
  std::string PrivateAddress(const char* purpose, const std::string& address,
                             const std::string& last);
  PrivateAddresses FindPrivateAddresses();
  void UseAddress();
  const std::string& ListenAddress() const {
    return private_addresses_.gossip.empty() ? address_ : private_addresses_.gossip;
  }
  // Tunnels may use a separate data path. Gossip always stays at `address_`.
  const std::string& TunnelAddress() const { return data_path_.empty() ? address_ : data_path_; }
  void StartExchange();
  void FollowAddress();
  void Rejoin(Network& network);

  // overlay_tasks.cpp: this node's tasks
  Status TakeAddresses(const TaskPlan& plan, std::uint64_t version);
  void PostBatch();
  void RunBatch();
  void FinishConnect(const std::string& task_id, Function<void(Result<ConnectedTask>)> done);
  void UnplugRemoved();
  Status Join(Task& task);
  void PutPeers(Task& task);
  Result<ConnectedTask> Plug(Task& task);
  Status Save(Task& task);
  Status SetTaskRules(const Task& task, bool starting);
  void RenewTaskRules(const Task& task);
  Status PublishHostPorts(Task& task);
  void SetReady(Task& task, bool ready, bool starting = false);
  // Publishes the task's current endpoints, if other nodes should know of the task.
  void PublishEndpoints(Task& task);
  bool NeedsDrainTime(const Task& task) const;
  void WithdrawNow(const std::string& task_id, Function<void()> done);
  void AfterAllNodesChanged(const Task& task, Function<void()> done);
  void Delay(Duration delay, Function<void()> fn);
  void LeaveNetwork(Task& task, const std::string& id);
  void RemoveTask(const std::string& task_id);
  std::vector<std::string> NetworksOfTask(const Task& task) const;
  std::string NewRecordId();
  Status ApplyTrust();

  // overlay_gaps.cpp: connections that wait for a task's successor
  void DropConnections(const std::string& task_id, const std::string& script);
  bool BeginGap(const std::string& task_id);
  std::vector<std::string> PredecessorsOf(const std::string& task_id) const;
  void ReleasePortsFor(const std::string& successor_id);
  void EndGapBefore(const std::string& successor_id);

  // overlay_names.cpp: DNS names that resolve before any task is ready
  void UseNameLists(Network& network);
  void SaveNameLists();
  void SetAsker(const Task& task);

  // overlay_snapshot.cpp: what outlives a restart of swarmd
  void NoteRecord(Network& network, const RecordNews& news);
  void SaveSnapshotSoon();
  void SaveSnapshot();
  void LoadSnapshot();
  void StartResyncTimer(const gossip::KnownMember& member);
  void DropRecalled(const std::string& member);

  // overlay_networks.cpp: the records of all nodes, and the rules and names derived from them
  Network& AddNetwork(const OverlayNetwork& network);
  int MtuOf(const Network& network) const;
  Status Install(Network& network);
  void DropNetwork(const std::string& id);
  void OnNews(const RecordNews& news);
  void OnMember(const gossip::KnownMember& member);
  void OnSpread(std::uint64_t id);
  void SetEndpoint(Network& network, Endpoint endpoint);
  void RemoveEndpoint(Network& network, const std::string& id);
  void OnPeer(Network& network, const RecordNews& news);
  void Route(const Network& network, const RemotePeer& changed);
  void ResolveClaims(Network& network, const std::string& address);
  bool HasIngressAddress(const Task& task) const;
  void FlushConnectionsSoon(const std::string& address);
  // Schedules an update of the network's nftables rules. With `urgent`, it skips the pause that
  // follows the previous update.
  void ScheduleRulesUpdate(const Network& network, bool urgent = false);
  void ApplyChanges();
  // Runs `done` once the rules reflect everything that is known now.
  void AfterChanges(Function<void()> done);
  void RunAfterChanges();
  std::map<std::string, VirtualIp> WantedVirtualIps(const Network& network) const;
  void ApplyVirtualIps(Network& network);
  void ApplyPublished();
  std::vector<ReachPeer> OtherNodes(const Network& ingress) const;

  Parts parts_;
  const std::unique_ptr<Random> random_;
  SavedTasks saved_;
  PublishedPorts published_;
  NamePublisher names_;
  NameLists name_lists_ = saved_.LoadNameLists();
  std::unique_ptr<Timer> save_lists_;   // null if the file is up to date
  std::unique_ptr<Switch> switch_;      // null until the node's address is known
  std::unique_ptr<Exchange> exchange_;  // null if no other node can reach this node
  Status overlay_support_;              // an error if this node offers no overlays
  std::string address_;
  PrivateAddresses private_addresses_;
  std::string data_path_;       // if empty, tunnels use `address_`
  std::string wanted_address_;  // the latest address from the managers or the configuration
  std::string former_name_;     // this node's gossip name at an earlier address
  std::uint16_t tunnel_port_ = SwitchOptions().tunnel_port;
  std::string node_id_;
  // The addresses of unreachable nodes whose tasks the managers no longer keep. See
  // Participant::KeepWhileMachinesAnswer.
  std::vector<std::string> given_up_addresses_;
  std::unique_ptr<Timer> save_snapshot_;
  // A timer for each member that was loaded from the snapshot, by the member's name. When a timer
  // fires, the records that the member has not resent are dropped.
  std::map<std::string, std::unique_ptr<Timer>> resync_timers_;
  std::vector<pb::EncryptionKey> all_keys_;
  std::vector<std::string> keys_;  // the encryption keys for gossip
  std::vector<TunnelKey> tunnel_keys_;
  Status encryption_support_;       // an error if the kernel cannot encrypt
  bool encrypts_all_ = false;       // the cluster's setting
  bool encryption_failed_ = false;  // the kernel does not follow `encrypts_all_` yet
  std::vector<std::string> managers_;
  std::string ingress_;         // id of the ingress network
  std::string ingress_record_;  // ID of the record with this node's ingress address
  Members members_;
  std::optional<std::string> overlaps_;  // the subnet overlaps that were last reported
  std::map<std::string, Network> networks_;
  std::map<std::string, Task> tasks_;
  std::set<std::string> announced_early_;  // ids of tasks that are not connected yet
  // The services of attachment::TrustedTasks, and the addresses of their tasks that the nftables
  // rules have now. Each is unset while unknown.
  std::optional<std::set<std::string>> trusted_services_;
  std::optional<std::set<std::string>> trusted_addresses_;
  Batch batch_;
  std::set<std::string>
      changed_networks_;  // IDs of the networks whose nftables rules are out of date
  // Records to send, by task ID, and callbacks to run, once the rules of `changed_networks_` are up
  // to date.
  std::map<std::string, std::vector<gossip::Record>> unsent_records_;
  std::vector<Function<void()>> after_changes_;
  bool withdrawal_pending_ =
      false;               // a task is no longer ready, and the rules do not reflect that yet
  SteadyTime next_apply_;  // the earliest time for an update of the rules that is not urgent
  bool apply_is_urgent_ = false;
  std::unique_ptr<PathMonitor> path_monitor_;  // null if there are no other nodes to measure
  TaskChecks task_checks_{parts_.runtime.clock(), std::bind_front(&Overlay::SendProbe, this)};
  std::unique_ptr<Timer> paths_watch_;
  SteadyTime tunnels_since_;     // when gossip last began
  SteadyTime last_answer_time_;  // when another member last answered, or none was expected to
  std::set<std::string> addresses_to_flush_;  // addresses whose tracked connections will be flushed
  std::unique_ptr<Timer> flush_timer_;
  std::unique_ptr<Timer> apply_timer_;
  std::unique_ptr<Timer> repair_timer_;
  std::unique_ptr<Timer> reconcile_timer_;
  std::unique_ptr<Timer> helper_watch_;
  std::unique_ptr<Timer> hung_label_;  // removes the hung-helper label
  const conditions::Condition hung_{parts_.conditions, conditions::kHelperHung};
  std::unique_ptr<HostWatch> host_watch_;
  std::map<int, std::unique_ptr<Timer>> withdrawals_;  // the timers that Delay has started
  int last_withdrawal_ = 0;
  bool confirms_silence_ = false;  // confirms to the dispatcher that other machines are off
  bool serves_names_ = false;
  bool restored_ = false;
  // True after a restart or a change of address, until this object has learnt the other nodes'
  // records again. Meanwhile the kernel keeps its earlier rules, because they are more complete.
  bool catching_up_ = false;
  std::unique_ptr<Timer> catch_up_timer_;
  bool stopped_ = false;
};

}  // namespace swarm::network_overlay
