// Two swarmd nodes, a Docker Engine and a client, as network namespaces that are connected as in
// production, with bridges in place of tunnels. A node's switch is the namespace that carries its
// tasks' traffic (see switch.h).
//
//   client 192.0.2.100 ─ hosts 192.0.2.1, 192.0.2.2 ─ switches 10.0.0.1, 10.0.0.2 ─ tasks
//                                                            └─ engine 10.0.0.4
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "balancing.h"
#include "support/guardian.h"
#include "support/process.h"

namespace swarm::network_overlay::test {

struct TestTask {
  int node = 0;  // 1 or 2, or 0 for the engine
  std::string ingress;
  std::string gateway;  // empty at the engine
  std::string overlay;
};

class Nodes {
 public:
  static constexpr std::uint16_t kTarget = 80;

  // Tasks a and b on node 1, c on node 2, and "engine".
  Nodes();

  // Returns the namespace of "client", "host1", "switch1", "host2", "switch2", or of a task.
  std::string Space(const std::string& name) const { return prefix_ + name; }
  const TestTask& task(const std::string& name) const { return tasks_.at(name); }

  // Applies a script in a namespace; fails the test if nft refuses it.
  void Apply(const std::string& name, const std::string& script);

  // Publishes the port on both nodes, in place of what was published. `others` are further tasks,
  // which are not ready.
  void Publish(const PublishedService& port, const std::vector<std::string>& ready,
               const std::vector<std::string>& others = {});
  void Unpublish();
  // Call this after the rules of a node were rewritten without services.
  void Forget(int node) { published_.erase(node); }

  // Balances 10.0.1.5 over the tasks, in the namespace of the task `caller`.
  void Balance(const std::string& caller, const std::vector<std::string>& tasks);

 private:
  void Run(const std::string& commands);
  std::string ReturnCommands(int node) const;
  PublishedService ServiceSeenFrom(int node, PublishedService service,
                                   const std::vector<std::string>& ready,
                                   const std::vector<std::string>& all) const;

  const std::string prefix_;
  swarm::test::TemporaryFolder folder_;
  std::unique_ptr<swarm::test::Guardian> guardian_;
  std::map<std::string, TestTask> tasks_;
  std::map<int, PublishedService> published_;
  std::map<std::string, VirtualIp> balanced_;
};

Uplink UplinkOf(int node);

}  // namespace swarm::network_overlay::test
