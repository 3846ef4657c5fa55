// What every implementation of network/1 must do. Link swarm_network_conformance into a test
// program, write a NetworkRig for the implementation, and instantiate:
//
//   INSTANTIATE_TEST_SUITE_P(Mine, swarm::conformance::NetworkSuite,
//                            testing::Values(swarm::conformance::NetworkFactory{"mine", &Make}));
//
// The suite connects network namespaces that it makes itself, on a machine of its own: what an
// implementation adds to the machine's network is gone after each case. This needs root and the
// program `ip`; without them the cases are skipped.
#pragma once

#include <gtest/gtest.h>

#include <functional>
#include <memory>
#include <optional>
#include <ostream>
#include <string>
#include <vector>

#include "conformance/namespaces.h"
#include "swarm/task_networks.h"

namespace swarm::conformance {

// What not every implementation offers.
struct NetworkTraits {
  // Tasks find each other by the name of their service.
  bool names = false;
  // Ports in mode `host` are published on the machine.
  bool published_ports = false;
  // The rig has a virtual runtime, so only one thread may call.
  bool one_thread = false;
};

// A started implementation that can run tasks on the suite's networks.
class NetworkRig {
 public:
  virtual ~NetworkRig() = default;
  virtual TaskNetworks& networks() = 0;
  // As after a restart of the process: another instance on the same state, while tasks run.
  virtual void Restart() = 0;
  // Called again and again while the suite waits. A rig with a virtual runtime runs it here.
  virtual void Work() {}
  // Makes a network one of those that the implementation connects. It is an overlay network with a
  // subnet, a gateway and a VXLAN id, as the allocator makes them.
  virtual void Complete(pb::Network&) {}
  // The same for the node object, which has an id.
  virtual void Complete(pb::Node&) {}
};

struct NetworkFactory {
  std::string name;
  std::function<std::unique_ptr<NetworkRig>()> make;
  NetworkTraits traits = {};
};
inline std::ostream& operator<<(std::ostream& out, const NetworkFactory& f) {
  return out << f.name;
}

class NetworkSuite : public testing::TestWithParam<NetworkFactory> {
 protected:
  void SetUp() override;
  void TearDown() override;

  TaskNetworks& networks() { return rig_->networks(); }
  // Another instance on the same state, which knows its node.
  void Restart();
  // The same network for the same number, from 1 on.
  pb::Network NetworkOf(int number);
  // A task of the service `web` with an address of its own on each of the networks.
  pb::Task TaskOn(const std::vector<int>& numbers);

  Result<ConnectedTask> Connect(const pb::Task& task, const std::string& path);
  // Also fails the test unless it succeeds. Returns the addresses, without prefix length.
  std::vector<std::string> Connected(const pb::Task& task, const NetworkNamespace& space);
  // Each returns once its callback has run.
  void Withdraw(const std::string& task_id);
  void Disconnect(const std::string& task_id);

  // Whether a connection can be made. Who is not reachable is given up soon.
  static bool Reaches(const NetworkNamespace& from, const NetworkNamespace& to,
                      const std::string& address);
  static bool IsCutOff(const NetworkNamespace& from, const NetworkNamespace& to,
                       const std::string& address);
  // Waits until the condition holds, within a bound.
  bool Eventually(const std::function<bool()>& condition);

  const OwnMachine& machine() const { return *machine_; }

 private:
  void Configure();
  // Runs `begin` with a callback, and returns what that gets, or nothing if it is not called.
  template <class Answer, class Begin>
  std::optional<Answer> AnswerOf(const Begin& begin);

  std::unique_ptr<OwnMachine> machine_;
  std::unique_ptr<NetworkRig> rig_;
  std::vector<std::string> tasks_;
};

}  // namespace swarm::conformance
