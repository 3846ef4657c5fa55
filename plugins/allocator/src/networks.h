// What the cluster's networks have: subnets, VXLAN ids, and the addresses that are in use.
// Protocol: fields and formats are what Docker Engines expect of a manager; some of them crash an
// engine when absent. Pure: no store, no clock.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "address.h"
#include "serial.h"
#include "swarm/status.h"
#include "swarmkit/v1/objects.pb.h"

namespace swarm::allocator {

namespace pb = ::docker::swarmkit::v1;

// By the network's flag, or as older clusters mark it.
bool IsIngress(const pb::Network& network);
// Made by each node itself: the manager gives no addresses on it.
bool IsNodeLocal(const pb::Network& network);
// The manager's part of it is done.
bool IsAllocated(const pb::Network& network);

// From which subnets for networks that name none are cut.
struct DefaultPools {
  std::vector<Subnet> pools;
  int prefix = 24;
};

class Networks {
 public:
  Networks();

  // Takes effect for networks allocated later.
  void SetDefaultPools(DefaultPools pools) { defaults_ = std::move(pools); }

  // Gives the network what it lacks and keeps what it has; a copy with the result. Fails without
  // effect. Of one that is known already: InvalidArgument.
  Result<std::shared_ptr<pb::Network>> Allocate(const pb::Network& network);
  // Takes over a network that is stored as allocated, by whichever manager. It is known afterwards
  // and keeps all it has; what is wrong with it is returned, and why it gives no new addresses.
  Status Restore(const pb::Network& network);
  // Call it when a network has got another name: see model/networking.h.
  void NoteName(const pb::Network& network);
  // Whatever of it is still in use is forgotten.
  void Free(const std::string& id);
  bool Knows(const std::string& id) const { return networks_.contains(id); }
  bool IsLocal(const std::string& id) const;

  // An address in the form "10.0.0.5/24"; `preferred`, an address with or without a prefix, or the
  // next free one when it is empty.
  Result<std::string> TakeAddress(const std::string& id, const std::string& preferred);
  void FreeAddress(const std::string& id, const std::string& address);
  // A reserved address is given only to those who ask for it. The network need not be known yet.
  // Each Reserve needs its own Unreserve.
  void Reserve(const std::string& id, const std::string& address);
  void Unreserve(const std::string& id, const std::string& address);
  bool IsReserved(const std::string& id, const Address& address) const;
  // The networks that had no address to give since the last call.
  std::set<std::string> TakeExhausted() { return std::exchange(exhausted_, {}); }

  // After everything stored has been taken, before anything new is.
  void Resume();

 private:
  // A subnet, and which of its addresses are taken, counted from its base. Networks with the same
  // subnet, each with a range of it, share them.
  struct Pool {
    Subnet subnet;
    std::string range;  // as the network names it; empty: all of the subnet
    Serial<Bits> addresses;
    std::optional<Bits> gateway;
  };
  struct State {
    bool local = false;
    bool picked = false;  // a default subnet was given
    std::string frozen;   // why it gives no new addresses; empty: it does
    std::vector<Pool> pools;
    std::vector<std::uint32_t> vxlan_ids;
    std::string lineage;  // see model/networking.h
    bool spare = false;
    std::set<std::string> reserved;  // by its specification
  };

  static State StateOf(const pb::Network& network);
  std::optional<Address> TakeUnreserved(const std::string& id, Pool& pool) const;

  Status TakePools(const pb::Network& network, pb::IPAMOptions* ipam, State* state) const;
  Status TakePool(pb::IPAMConfig* config, bool stored, State* state) const;
  static void FreeGateways(State* state);
  Status TakeGateway(pb::IPAMConfig* config, bool stored, Pool* pool) const;
  // `like`: nothing for any default subnet, else one of its family and size.
  Result<Subnet> PickSubnet(const std::optional<Subnet>& like, const State& state) const;
  // The first pool in use that `fits`, or null. With `rivals_only`, networks do not count that may
  // have the same subnet: spare networks, and other versions of this one.
  const Pool* FindPool(const State& state, bool rivals_only,
                       const std::function<bool(const Pool&)>& fits) const;
  Status TakeVxlanIds(const pb::Network& network, pb::Driver* driver, State* state);

  // Which of the default subnets it is, counted through all pools.
  std::optional<std::uint64_t> NumberOf(const Subnet& subnet) const;

  DefaultPools defaults_;
  std::map<std::string, State> networks_;
  std::multiset<std::pair<std::string, std::string>> reserved_;  // network and address
  std::set<std::string> exhausted_;
  Serial<std::uint32_t> vxlan_ids_;
  std::uint64_t next_default_ = 0;  // number of the default subnet where the next search begins
};

}  // namespace swarm::allocator
