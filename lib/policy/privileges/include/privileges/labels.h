// The labels with which a service asks for features beyond Docker Swarm. They are labels because
// the stock clients pass labels on:
//
//   swarm.privileged=true
//   swarm.devices=/dev/ttyUSB0:/dev/tty0:rwm,/dev/net/tun
//   swarm.gpus=all                                            or "2", or "device=0,GPU-3faa8c"
//   swarm.publish-address=127.0.0.1                           for ports in host mode
//   swarm.docker-socket=viewer                                for a mount of Docker's socket
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "privileges/container_keys.h"
#include "swarm/status.h"
#include "swarmkit/v1/objects.pb.h"

namespace swarm::privileges {

namespace pb = ::docker::swarmkit::v1;

struct Device {
  std::string on_host;
  std::string in_container;
  std::string permissions;  // any of "r", "w" and "m"
  friend bool operator==(const Device&, const Device&) = default;
};

struct Gpus {
  std::int64_t count = 0;        // -1 means all
  std::vector<std::string> ids;  // specific GPUs, instead of a count
  friend bool operator==(const Gpus&, const Gpus&) = default;
};

struct Labelled {
  bool privileged = false;
  bool privileged_hooks = false;  // needs the same permission
  std::vector<Device> devices;
  std::optional<Gpus> gpus;
  // The label's value, for ResolveAddresses of publish_addresses.h. It needs no permission.
  std::string publish_address;
  // A mount of Docker's socket has a viewer's rights only.
  bool viewer_socket = false;
  ContainerKeys keys;
};

// These return InvalidArgument with the name and syntax of a malformed label. They also refuse a
// publish address with a port in ingress mode, which cannot be bound to an address.
Result<Labelled> ReadLabels(const pb::ServiceSpec& service);
Result<Labelled> ReadLabels(const pb::Task& task);
// Does not compare the labels with the networks and ports.
Result<Labelled> ReadLabels(const model::Workload& workload);

// Returns Unimplemented if the task has any of these labels, for executors that support none. If
// `networked` is true, the node's networks publish the ports, so a publish address is accepted.
Status CheckAsksForNothing(const pb::Task& task, bool networked = false);

}  // namespace swarm::privileges
