// Whole swarmd nodes on virtual machines, with all plugins, certificates and configuration. A
// machine restarts a swarmd that has exited, with the same configuration, as an init system does.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <sstream>
#include <string>
#include <vector>

#include "host/registry.h"
#include "node/node.h"
#include "secured_network.h"
#include "swarm/simulation.h"

namespace swarm::nodes {

class Nodes {
 public:
  Nodes(std::uint64_t seed, int count);
  ~Nodes();

  int size() const { return static_cast<int>(machines_.size()); }
  // Changes the configuration of every swarmd that starts on machine `at` from now on.
  using Change = std::function<void(config::NodeConfig&)>;
  void Configure(int at, Change change) { machine(at).change = std::move(change); }
  // Replaces the executor, and appends to the list of components. Call it before PowerOn.
  void UsePlugins(std::string executor, std::string more_components,
                  const std::vector<const PluginDescriptor*>& descriptors);
  // Starts swarmd, and restarts it whenever it exits, until PowerOff.
  void PowerOn(int at);
  // Cuts the power. Data that was not synced may be lost.
  void PowerOff(int at);
  // Asks the machine's swarmd to stop, as a signal does. It starts again after a pause.
  void Terminate(int at);
  // Stops every swarmd cleanly, which frees its memory. A killed swarmd keeps its memory until the
  // test ends.
  void StopAll();
  bool on(int at) const { return machine(at).on; }
  bool ready(int at) const { return machine(at).ready; }
  // Returns the error with which the machine's last swarmd exited, or "" if none has exited.
  const std::string& exit_error(int at) const { return machine(at).exit_error; }
  std::uint64_t starts(int at) const { return machine(at).starts; }

  // Keeps the logs of the nodes that start from now on.
  void KeepLogs() { keeps_logs_ = true; }
  std::string log(int at) const { return machine(at).log.str(); }

  Machine& host(int at) { return *machine(at).host; }
  VirtualNetwork& network() { return network_.network(); }
  std::set<std::string>& taken_addresses() { return network_.taken(); }
  Simulation& simulation() { return simulation_; }

  Result<std::shared_ptr<Channel>> Dial(int at);
  // Calls a node's control socket, and fails if no answer comes within 30 s. `method` is a method
  // of Control, or a full name.
  template <class Reply, class Request>
  Result<Reply> Ask(int at, const std::string& method, const Request& request) {
    SWARM_ASSIGN_OR_RETURN(const Payload reply, Call(at, method, Payload::Of(request)));
    SWARM_ASSIGN_OR_RETURN(const auto message, reply.As<Reply>());
    return *message;
  }
  bool RunUntil(const std::function<bool()>& condition, Duration limit);

 private:
  // One swarmd process. The object is kept after the exit, because a killed process runs no
  // destructors.
  struct Process {
    std::unique_ptr<Network> network;
    std::shared_ptr<const Credentials> credentials;
    std::unique_ptr<node::Node> node;
    bool closed = false;
    bool left = false;  // has left its cluster, so swarmd recreates the node at once
  };
  struct VirtualMachine {
    Machine* host = nullptr;
    Change change;
    std::ostringstream log;
    std::shared_ptr<Process> process;
    bool on = false;
    bool ready = false;
    std::string exit_error;
    std::uint64_t starts = 0;
    SteadyTime start_again{};
  };
  VirtualMachine& machine(int at) { return machines_[static_cast<std::size_t>(at)]; }
  const VirtualMachine& machine(int at) const { return machines_[static_cast<std::size_t>(at)]; }
  void StartProcess(int at);
  void EndProcess(int at);
  // Cleans up the processes that have exited, and restarts them after a pause.
  void ReapAndRestart();
  Result<Payload> Call(int at, const std::string& method, Payload request);

  Simulation simulation_;
  SecuredNetwork network_;
  host::PluginRegistry registry_;
  std::vector<VirtualMachine> machines_;
  Machine& client_;
  std::unique_ptr<Network> client_network_;
  std::string executor_ = "sim";
  std::string more_components_;
  bool keeps_logs_ = false;
};

// These return a machine's name, "m1", and its listen address, "m1:4242".
std::string NameOf(int at);
std::string AddressOf(int at);

}  // namespace swarm::nodes
