// The value of the label swarm.publish-address. It is one address for all ports in mode host, or a
// list that gives each of them its addresses:
//
//   8080=127.0.0.1,8080=10.0.0.1,9000-9100/udp=::1,:80=127.0.0.1,443=0.0.0.0
//
// A port is named by its published number, or by a colon and its target if the node chooses the
// number. If one number leads to several targets, each item has both, as in 8080:81=127.0.0.2.
// In a list, 0.0.0.0 means all addresses. Releases that know only the first form refuse the
// second, so they never open such a port on all addresses.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "swarm/status.h"
#include "swarmkit/v1/specs.pb.h"

namespace swarm::privileges {

using PortConfigs = google::protobuf::RepeatedPtrField<::docker::swarmkit::v1::PortConfig>;

struct AddressedPort {
  ::docker::swarmkit::v1::PortConfig port;
  std::vector<std::string> addresses;  // if empty, the port is published on all addresses
};

// Returns all ports, in their order. Fails if the value cannot be read, or if it is a list that
// leaves out a port in mode host.
Result<std::vector<AddressedPort>> ResolveAddresses(std::string_view value,
                                                    const PortConfigs& ports);

// Whether the service publishes a number twice at the same address.
bool HasDuplicatePort(const ::docker::swarmkit::v1::ServiceSpec& spec);

// Whether the service has one replica, with a port at an address such as 127.0.0.1.
bool ServesAtLoopback(const ::docker::swarmkit::v1::ServiceSpec& spec);

// Returns the shortest label value for these ports. It is empty if no port has an address.
std::string FormatAddresses(const std::vector<AddressedPort>& ports);

}  // namespace swarm::privileges
