// A cluster of real programs for one test: swarmd nodes and stock Docker Engines, on the loopback
// or on hosts that are network namespaces. If the test fails, the members' logs are printed.
#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "support/cut_network.h"
#include "support/member.h"
#include "support/ports.h"
#include "support/process.h"
#include "support/queries.h"

namespace swarm::test {

// The timeout for a change of leader. It is long enough for Docker Engines on a busy machine.
inline constexpr std::chrono::seconds kElection{150};

enum class Host {
  kLoopback,       // The test's own network namespace, on 127.0.0.1.
  kBesideEngines,  // The same namespace, where all engines reach it. Add an engine first.
  kOwn,            // A namespace that reaches the test, the engines and the other such hosts.
  kLan,            // The next free host of TestCluster::MakeLan, which the test does not reach.
};

// In the texts, $FOLDER stands for the node's folder, $ENGINE for the address of its engine, and
// $PAYLOAD for a folder that this engine can mount.
struct NodeOptions {
  std::string name{};           // its hostname; by default n1, n2 and so on
  Host host = Host::kLoopback;  // only kOwn and kLan have overlay networks
  // Starts a Docker Engine with the image busybox:latest for this node. Not with Host::kLan.
  bool engine = false;
  // The entries of plugins.executor, such as "{use: sim}". The default is the node's engine if it
  // has one, and otherwise the process executor.
  std::string executor{};
  Words plugins{};            // further lines of the section `plugins`, as "network: {use: cni}"
  Words yaml{};               // further lines of the file, as "log: {level: debug}"
  Words prefix{};             // a program that runs swarmd on its host, as `unshare --mount ...`
  std::string state{};        // its state folder; by default inside the node's folder
  std::string ctl_timeout{};  // swarmctl's --timeout; by default swarmctl is killed after a minute
  Words engine_flags{};       // further flags of its engine
};

// How a TestCluster ends the nodes that still run.
enum class AtEnd {
  kStop,  // Removes all services, and then stops the nodes in reverse order.
  kKill,  // Kills all nodes at once, so that none waits for a leader. Their tasks keep running.
};

class TestCluster {
 public:
  // These return why this machine cannot have hosts or engines, for GTEST_SKIP.
  static std::optional<std::string> NoHosts();
  static std::optional<std::string> NoEngines();

  explicit TestCluster(NodeOptions defaults = {}, AtEnd at_end = AtEnd::kStop);
  ~TestCluster();

  // Makes the hosts for Host::kLan, whose links can be cut. Spare hosts serve as clients.
  CutNetwork& MakeLan(int hosts, const std::string& subnet = "192.168.77.");
  CutNetwork& lan() { return *lan_; }
  // With a LAN, processes and mounts in this folder are cleaned up even if the test crashes.
  const TemporaryFolder& folder() const { return folder_; }

  // The options of the nodes that are added by name from now on.
  NodeOptions& defaults() { return defaults_; }
  // These add a member that is not started yet. They throw if its host or engine cannot be made.
  TestNode& AddNode(const std::string& name = "");
  TestNode& AddNodeWith(NodeOptions options);
  // Engines are named e1, e2 and so on. `newest` asks for NewestRelease().
  TestEngine& AddEngine(bool newest = false);

  // The first member to enter creates the cluster. Later members join through it, in this role.
  bool Enter(Member& member, const std::string& role = "manager");
  // Adds a node and lets it enter, with these further flags of swarmd.
  bool StartNode(const std::string& name, const std::string& role = "manager", Words flags = {});
  // Starts several nodes at once, as after a power cut, each with the flags that it entered with.
  bool StartAsEntered(const Words& names);
  // Kills all nodes at once. Stopped one by one, the last nodes would wait for a leader in vain.
  void KillNodes();

  TestNode& operator[](const std::string& name);
  // Nodes are counted from 0, in the order in which they were added.
  TestNode& node(int index) { return *nodes_.at(static_cast<std::size_t>(index)); }
  int node_count() const { return static_cast<int>(nodes_.size()); }
  const std::vector<Member*>& members() const { return members_; }

  // Leader and AwaitManagers ask all members that run, except those that are marked as workers.
  void MarkWorker(Member& member) { workers_.insert(&member); }
  void MarkManager(Member& member) { workers_.erase(&member); }
  // Waits until each member that is asked sees this many managers, all ready and reachable.
  bool AwaitManagers(std::size_t count);
  // Waits for a leader that runs. Returns null if there is none for a long time.
  Member* Leader();
  // Returns the end of each member's log.
  std::string Logs() const;

 private:
  DockerEngine& AddHost(bool newest);
  void Place(TestNode& node, const NodeOptions& options);
  bool IsAsked(Member* member) { return member->running() && !workers_.contains(member); }
  bool AllSeeManagers(std::size_t count);

  NodeOptions defaults_;
  const AtEnd at_end_;
  TemporaryFolder folder_;
  std::unique_ptr<CutNetwork> lan_;
  int lan_hosts_used_ = 0;
  std::vector<std::unique_ptr<DockerEngine>> hosts_;
  std::vector<std::unique_ptr<TestEngine>> engines_;
  std::vector<std::unique_ptr<TestNode>> nodes_;
  std::vector<Member*> members_;
  Member* first_member_ = nullptr;
  std::set<Member*> workers_;
  std::map<std::string, Member*> by_id_;
};

}  // namespace swarm::test
