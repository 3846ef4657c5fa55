// What the members of a network tell each other of its tasks: the records of Docker's tables.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace swarm::network_overlay {

inline constexpr const char* kEndpointTable = "endpoint_table";
inline constexpr const char* kPeerTable = "overlay_peer_table";
// A table that only swarmd uses: each node's ingress address. Docker Engines pass it on.
inline constexpr const char* kNodeTable = "swarmd_node_table";

enum class Protocol : std::uint8_t { kTcp = 0, kUdp = 1, kSctp = 2 };

struct PublishedPort {
  std::string name;
  Protocol protocol = Protocol::kTcp;
  std::uint16_t target = 0;
  std::uint16_t published = 0;
  bool internal = false;  // the port serves a domain; see PublishedService::internal

  friend bool operator==(const PublishedPort&, const PublishedPort&) = default;
};

// A task on a network.
struct Endpoint {
  std::string id;       // the record's key
  std::string network;  // the network's ID in the cluster
  std::string member;   // the gossip member that announced the task
  std::string name;     // "web.1.n7f0x..."
  std::string service;  // empty if the task has no service
  std::string service_id;
  std::string virtual_ip;   // empty if the service has none
  std::string address;      // without prefix length
  std::string address6;     // the IPv6 twin of `address` (see addresses.h); empty without IPv6
  std::string virtual_ip6;  // the same for `virtual_ip`
  std::vector<PublishedPort> ports;  // on the ingress network only
  std::vector<std::string> aliases;  // of the service
  // The task's own names, such as its short container ID and hostname.
  std::vector<std::string> task_names;
  bool ready = true;       // if false, the task gets no new connections
  bool lost = false;       // the task's node is dead
  bool doubtful = false;   // the task's node may be dead
  bool outranked = false;  // a later task has the same address
  // Whether the task's node runs swarmd, which needs no source translation for published ports.
  bool on_swarmd = false;
  // Not ready, because it starts or stops, but used while no other task is ready.
  bool starting = false;
  // If true, and the task is its service's only replica, its outgoing connections appear to come
  // from the virtual IP.
  bool calls_as_service = false;

  friend bool operator==(const Endpoint&, const Endpoint&) = default;
};

// How likely a task is to answer, from best to worst. DNS and new connections use only those tasks
// of a service that have the best value.
enum class Standing : std::uint8_t { kSure, kDoubtful, kStarting, kLost, kNotReady };

inline Standing StandingOf(const Endpoint& endpoint) {
  if (endpoint.starting && !endpoint.lost && !endpoint.outranked) return Standing::kStarting;
  if (!endpoint.ready || endpoint.outranked) return Standing::kNotReady;
  if (endpoint.lost) return Standing::kLost;
  return endpoint.doubtful ? Standing::kDoubtful : Standing::kSure;
}

}  // namespace swarm::network_overlay
