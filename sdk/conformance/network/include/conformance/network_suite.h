// What every implementation of network/1 must do. Link swarm_network_conformance into a test
// program, write a NetworkRig for the implementation, and instantiate:
//
//   INSTANTIATE_TEST_SUITE_P(Mine, swarm::conformance::NetworkSuite,
//                            testing::Values(swarm::conformance::NetworkFactory{"mine", &Make}));
//
// The suite creates the network namespaces that it connects. Each case runs in its own network
// namespace (OwnMachine), so an implementation's changes to the machine's network vanish
// afterwards. This needs root and the program `ip`; without them the cases are skipped.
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

// The properties in which implementations may differ.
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
  // Simulates a restart of the process: creates a new instance on the same state, while tasks keep
  // running.
  virtual void Restart() = 0;
  // Called again and again while the suite waits. A rig with a virtual runtime runs it here.
  virtual void Work() {}
  // Adapts a network so that the implementation will connect it. The network arrives as an overlay
  // network with a subnet, a gateway and a VXLAN id, as the allocator would create it.
  virtual void Complete(pb::Network&) {}
  // Adapts the node object in the same way. It arrives with an id.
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
  // Restarts the implementation on the same state, and passes it the node object again.
  void Restart();
  // Returns the network with this number. Numbers begin at 1.
  pb::Network NetworkOf(int number);
  // Returns a task of the service `web` with its own address on each of the networks.
  pb::Task TaskOn(const std::vector<int>& numbers);

  Result<ConnectedTask> Connect(const pb::Task& task, const std::string& path);
  // Like Connect, but an error fails the test. Returns the addresses without their prefix length.
  std::vector<std::string> Connected(const pb::Task& task, const NetworkNamespace& space);
  // These two return once the implementation has called `done`.
  void Withdraw(const std::string& task_id);
  void Disconnect(const std::string& task_id);

  // Reaches returns whether a connection can be made, and IsCutOff whether it cannot. IsCutOff uses
  // a short timeout, because it expects the attempt to fail.
  static bool Reaches(const NetworkNamespace& from, const NetworkNamespace& to,
                      const std::string& address);
  static bool IsCutOff(const NetworkNamespace& from, const NetworkNamespace& to,
                       const std::string& address);
  // Waits until the condition holds. Returns false after a timeout.
  bool Eventually(const std::function<bool()>& condition);

  const OwnMachine& machine() const { return *machine_; }

 private:
  void Configure();
  // Passes a callback to `begin`. Returns the callback's argument, or nothing if the callback is
  // never called.
  template <class Answer, class Begin>
  std::optional<Answer> AnswerOf(const Begin& begin);

  std::unique_ptr<OwnMachine> machine_;
  std::unique_ptr<NetworkRig> rig_;
  std::vector<std::string> tasks_;
};

}  // namespace swarm::conformance
