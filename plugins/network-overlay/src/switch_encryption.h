// Encrypted networks: their tunnels to other nodes go through IPsec, as with Docker Engines. The
// states and policies belong to the host's namespace, where the tunnels begin.
//
// If encryption is on for the whole cluster, all tunnels go through IPsec. Then the policies need
// no marks from nftables, and ESP is encapsulated in UDP, which every provider and NAT passes.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "links/network_namespace.h"
#include "links/security.h"
#include "swarm/status.h"
#include "switch.h"

namespace swarm::network_overlay {

// Returns the SPI: the FNV-1a hash of the sender, the key's time and the receiver. Both ends derive
// it, so they need no negotiation.
std::uint32_t SecurityIndex(const base::IpAddress& from, const base::IpAddress& to,
                            std::uint64_t time);

class SwitchEncryption {
 public:
  // `local` is this node's address for tunnels. `advertised` is the address that other nodes see.
  static Result<SwitchEncryption> Make(const links::NetworkNamespace& host, const std::string& name,
                                       const base::IpAddress& local,
                                       const base::IpAddress& advertised, std::uint16_t port);

  // Succeeds if the kernel can encrypt.
  Status CheckKernelSupport(const links::NetworkNamespace& inside) const;
  Status SetKeys(std::vector<TunnelKey> keys);
  Status EncryptAll(bool all);
  // Sets the IDs of a network's tunnels. If `tunnels` is empty, the network is encrypted only after
  // EncryptAll(true).
  void SetNetwork(const std::string& network, std::set<std::uint32_t> tunnels);
  Status RemoveNetwork(std::string_view network);
  // These two set the other nodes of a network. AddNode must be called before packets can go to a
  // node. Only SetNodes and RemoveNetwork remove anything, because after a restart the kernel has
  // entries that this object does not know yet.
  Status AddNode(const std::string& network, const base::IpAddress& node);
  Status SetNodes(const std::string& network, std::set<base::IpAddress> nodes);

  // Returns nftables rules for the host that mark packets to encrypt, and drop packets that arrive
  // unencrypted. With `all`, TunnelGuard has the rules, and the script only removes the table.
  std::string Rules(bool all) const;

 private:
  SwitchEncryption(std::unique_ptr<links::Security> security, std::string name,
                   const base::IpAddress& local, const base::IpAddress& advertised,
                   std::uint16_t port)
      : security_(std::move(security)),
        name_(std::move(name)),
        local_(local),
        advertised_(advertised),
        port_(port) {}

  std::set<base::IpAddress> Nodes() const;
  links::SecurityState StateFor(const base::IpAddress& from, const base::IpAddress& to,
                                const TunnelKey& key) const;
  Status Apply(bool remove_others);

  struct Network {
    std::set<std::uint32_t> tunnels;
    std::set<base::IpAddress> nodes;
  };
  std::unique_ptr<links::Security> security_;
  std::string name_;
  base::IpAddress local_;
  base::IpAddress advertised_;
  std::uint16_t port_;
  bool all_ = false;
  std::vector<TunnelKey> keys_;  // sorted by time
  std::map<std::string, Network, std::less<>> networks_;
};

}  // namespace swarm::network_overlay
