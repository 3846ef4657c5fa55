// The virtual network with certificates. Each new connection is accepted or refused as TLS would do
// it, from the certificates, trusted roots and clocks that both machines have at that moment.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>

#include "node/listeners.h"
#include "simulation/virtual_network.h"
#include "swarm/simulation.h"

namespace swarm::nodes {

class SecuredNetwork {
 public:
  explicit SecuredNetwork(Simulation& simulation) : network_(simulation) {}

  // Attach returns the network of one process. `credentials` is called for each connection whose
  // DialOptions have a server name but no credentials. It returns the process's current
  // certificate.
  using CredentialsFn = std::function<std::shared_ptr<const Credentials>()>;
  std::unique_ptr<Network> Attach(Machine& machine, CredentialsFn credentials);
  // Serves the configured remote address, and the control socket under "<its path>:0".
  std::unique_ptr<node::Listeners> MakeListeners(Machine& machine);

  VirtualNetwork& network() { return network_; }
  // The addresses on which a node fails to listen, as if another program had bound them.
  std::set<std::string>& taken() { return taken_; }

 private:
  friend class VirtualListeners;
  struct Server {
    Machine* machine = nullptr;
    std::shared_ptr<const Credentials> credentials;  // null on a control socket
  };
  Result<std::optional<Identity>> Handshake(Machine& client, const CredentialsFn& present,
                                            std::string_view address, const DialOptions& options);

  std::map<std::string, Server, std::less<>> servers_;
  std::set<std::string> taken_;
  VirtualNetwork network_;
};

// The address under which MakeListeners serves a control socket.
std::string ControlAddress(std::string_view socket);

}  // namespace swarm::nodes
