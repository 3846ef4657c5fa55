// Which address others are told to dial.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "base/host_port.h"
#include "swarm/export.h"
#include "swarm/status.h"

namespace swarm::node {

// An address of this machine, without a port: "192.0.2.7", "2001:db8::7".
struct OwnAddress {
  std::string text;
  bool v6 = false;
  bool bridge = false;  // of containers: other machines do not reach it
  std::string interface = {};
};

// Of the interfaces that are up, in the kernel's order. [blocking], briefly.
SWARM_EXPORT std::vector<OwnAddress> OwnAddresses();

// The address of this machine from which `address` ("host:port") is reached, without a port; empty
// when there is no way. Sends nothing. [blocking] while a name is looked up.
SWARM_EXPORT std::string OwnAddressTowards(const std::string& address);

// `bound` ("host:port"), or, where that is a wildcard, which nobody can dial, the machine's first
// global address; for a wildcard of both families an IPv4 one if there is any. Loopback and
// link-local addresses are not global; with no other the answer is loopback.
SWARM_EXPORT std::string Dialable(const std::string& bound, const std::vector<OwnAddress>& own);

// The addresses that other machines may reach, with `first` in front if it is one of them.
std::vector<std::string> ReachableAddresses(const std::vector<OwnAddress>& own,
                                            const std::string& first);

// Whether the IP address is one of these, or a loopback address.
bool HasAddress(const std::vector<OwnAddress>& own, const std::string& ip);

// Whether sockets cannot be bound to this IP address, because the machine does not have it yet.
// False for a name or a wildcard.
bool IsAbsent(const std::string& host);

// Reads an IP address or the name of a network interface, with or without a port. An interface
// stands for its only IPv4 address or, if it has none, for its only IPv6 address. InvalidArgument
// says what to write.
Result<base::HostPort> ResolveAddress(const std::string& text, const std::vector<OwnAddress>& own);
// The same for an address to tell others: "192.0.2.7", "192.0.2.7:4242", "[2001:db8::7]".
SWARM_EXPORT Result<std::string> ResolveAdvertised(const std::string& text,
                                                   const std::vector<OwnAddress>& own);

struct AddressHints {
  std::string configured;  // listen.advertise
  std::string before;      // "host:port" at which the other managers know this one
  // OwnAddressTowards another manager, where it matters; null: none is known.
  std::function<std::string()> towards = nullptr;
};
struct ChosenAddress {
  std::string address;              // "host:port", never a wildcard
  std::vector<std::string> others;  // hosts that might be the right one as well
};
// What the others are told: the configured address, with the port of `bound` where it has none; the
// one that is listened on; or, of a wildcard, the one that others know or see already, else the
// first global one.
SWARM_EXPORT ChosenAddress ChooseAddress(const std::string& bound, const AddressHints& hints,
                                         const std::vector<OwnAddress>& own);

// Returns `wanted` ("host:port"), but with "::" in place of "0.0.0.0" if the node advertises an
// IPv6 address. That wildcard takes both families.
SWARM_EXPORT std::string ListenAddress(const std::string& wanted, const AddressHints& hints,
                                       const std::vector<OwnAddress>& own);

// Whether a node that listens on `bound`, with this configured address, would tell others
// `address`.
SWARM_EXPORT bool IsOwn(const std::string& address, const std::string& bound,
                        const std::string& configured, const std::vector<OwnAddress>& own);

}  // namespace swarm::node
