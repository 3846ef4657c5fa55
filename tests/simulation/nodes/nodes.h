// Whole swarmd nodes on virtual machines: every plugin, certificates, configuration. A machine
// restarts a swarmd that has ended, with the same configuration, as an init system does.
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
  // Changes the configuration of every swarmd that starts there from now on.
  using Change = std::function<void(config::NodeConfig&)>;
  void Configure(int at, Change change) { machine(at).change = std::move(change); }
  // Replaces the executor, and appends to the list of components. Call it before PowerOn.
  void UsePlugins(std::string executor, std::string more_components,
                  const std::vector<const PluginDescriptor*>& descriptors);
  // Starts swarmd, and again whenever it ends, until PowerOff.
  void PowerOn(int at);
  // Power is lost: what was not synced may be gone.
  void PowerOff(int at);
  // Asks the swarmd there to stop, as a signal does. It starts again after a pause.
  void Terminate(int at);
  // Stops every swarmd in order, which frees its memory. A killed one keeps it until the test ends.
  void StopAll();
  bool on(int at) const { return machine(at).on; }
  bool ready(int at) const { return machine(at).ready; }
  // What the last swarmd there ended with; "" when none has.
  const std::string& last_words(int at) const { return machine(at).last_words; }
  std::uint64_t starts(int at) const { return machine(at).starts; }

  // Keeps what nodes log that start from now on.
  void KeepLogs() { keeps_logs_ = true; }
  std::string log(int at) const { return machine(at).log.str(); }

  Machine& host(int at) { return *machine(at).host; }
  VirtualNetwork& network() { return network_.network(); }
  std::set<std::string>& taken_addresses() { return network_.taken(); }
  Simulation& simulation() { return simulation_; }

  Result<std::shared_ptr<Channel>> Dial(int at);
  // Asks the control socket of a node; the error also when no answer comes in 30 s. `method` is one
  // of Control, or a full name.
  template <class Reply, class Request>
  Result<Reply> Ask(int at, const std::string& method, const Request& request) {
    SWARM_ASSIGN_OR_RETURN(const Payload reply, Call(at, method, Payload::Of(request)));
    SWARM_ASSIGN_OR_RETURN(const auto message, reply.As<Reply>());
    return *message;
  }
  bool RunUntil(const std::function<bool()>& condition, Duration limit);

 private:
  // One process. It is kept after its end: a killed process runs no destructors.
  struct Process {
    std::unique_ptr<Network> network;
    std::shared_ptr<const Credentials> credentials;
    std::unique_ptr<node::Node> node;
    bool closed = false;
    bool left = false;  // its cluster, so swarmd makes the node again at once
  };
  struct Virtual {
    Machine* host = nullptr;
    Change change;
    std::ostringstream log;
    std::shared_ptr<Process> process;
    bool on = false;
    bool ready = false;
    std::string last_words;
    std::uint64_t starts = 0;
    SteadyTime start_again{};
  };
  Virtual& machine(int at) { return machines_[static_cast<std::size_t>(at)]; }
  const Virtual& machine(int at) const { return machines_[static_cast<std::size_t>(at)]; }
  void StartProcess(int at);
  void EndProcess(int at);
  // Buries what has ended, and starts it again after a pause.
  void Attend();
  Result<Payload> Call(int at, const std::string& method, Payload request);

  Simulation simulation_;
  SecuredNetwork network_;
  host::PluginRegistry registry_;
  std::vector<Virtual> machines_;
  Machine& client_;
  std::unique_ptr<Network> client_network_;
  std::string executor_ = "sim";
  std::string more_components_;
  bool keeps_logs_ = false;
};

// "m1", and where it listens: "m1:4242".
std::string NameOf(int at);
std::string AddressOf(int at);

}  // namespace swarm::nodes
