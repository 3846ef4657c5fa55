// What a service asks for beyond Docker Swarm. The stock clients pass labels on, so labels say it:
//
//   swarm.privileged=true
//   swarm.devices=/dev/ttyUSB0:/dev/tty0:rwm,/dev/net/tun
//   swarm.gpus=all                                            or "2", or "device=0,GPU-3faa8c"
//   swarm.publish-address=127.0.0.1                           for ports in host mode
//   swarm.docker-socket=viewer                                for a mount of Docker's socket
//
// A label of the service counts before one of its containers.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "swarm/status.h"
#include "swarmkit/v1/objects.pb.h"

namespace swarm::privileges {

namespace pb = ::docker::swarmkit::v1;

inline constexpr std::string_view kPrivilegedLabel = "swarm.privileged";
inline constexpr std::string_view kDevicesLabel = "swarm.devices";
inline constexpr std::string_view kGpusLabel = "swarm.gpus";
inline constexpr std::string_view kPublishAddressLabel = "swarm.publish-address";
inline constexpr std::string_view kDockerSocketLabel = "swarm.docker-socket";

struct Device {
  std::string on_host;
  std::string in_container;
  std::string permissions;  // of "r", "w" and "m"
  friend bool operator==(const Device&, const Device&) = default;
};

struct Gpus {
  std::int64_t count = 0;        // -1: all
  std::vector<std::string> ids;  // these instead of a count
  friend bool operator==(const Gpus&, const Gpus&) = default;
};

struct Labelled {
  bool privileged = false;
  std::vector<Device> devices;
  std::optional<Gpus> gpus;
  // The label's value, for ResolveAddresses of publish_addresses.h. It is no privilege.
  std::string publish_address;
  // A mount of Docker's socket has a viewer's rights only.
  bool viewer_socket = false;
};

// Whether a bind mount of this path is meant to get Docker's API.
inline bool IsDockerSocket(std::string_view path) {
  return path == "/var/run/docker.sock" || path == "/run/docker.sock";
}

// InvalidArgument names the label and shows how it is written, or says that a port is published in
// ingress mode, which knows no address.
Result<Labelled> ReadLabels(const pb::ServiceSpec& service);
Result<Labelled> ReadLabels(const pb::Task& task);

// For executors that know nothing of this: Unimplemented if the task asks for some.
// `networked`: the node's networks publish its ports, and see to their address.
Status CheckAsksForNothing(const pb::Task& task, bool networked = false);

}  // namespace swarm::privileges
