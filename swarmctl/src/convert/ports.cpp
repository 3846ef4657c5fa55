#include "convert/ports.h"

#include <algorithm>
#include <charconv>
#include <map>
#include <tuple>

#include "base/ip_address.h"
#include "base/strings.h"
#include "manager/client.h"

namespace swarm::ctl::convert {
namespace {

using privileges::AddressedPort;

// The most ports that one command converts. A range such as 1-65535 expands to single ports, which
// would fill swarmctl's memory before a manager could refuse them.
constexpr std::size_t kMaxPorts = 100'000;

// Converts a port, except for its published number.
Result<AddressedPort> ToPort(const Fields& given) {
  AddressedPort out;
  out.port.set_name(given["name"].text());
  out.port.set_target_port(static_cast<std::uint32_t>(given["target"].integer()));
  const std::string& name = given["protocol"].text();
  auto protocol = pb::PortConfig::TCP;
  if (!name.empty() && !pb::PortConfig::Protocol_Parse(base::ToUpper(name), &protocol)) {
    return given.Error(name + " is not tcp, udp or sctp");
  }
  out.port.set_protocol(protocol);
  if (const std::string& text = given["host_ip"].text(); !text.empty()) {
    const auto address = base::IpAddress::Parse(text);
    if (!address) return given.Error(text + " is not an IP address");
    if (!address->unspecified()) out.addresses = {address->ToString()};
  }
  const bool host = given["mode"].text() == "host" || !out.addresses.empty();
  out.port.set_publish_mode(host ? pb::PortConfig::HOST : pb::PortConfig::INGRESS);
  return out;
}

// Fails if the two ports have the same number, and one address would lead to both targets.
Status CheckAddressesDiffer(const Fields& given, const AddressedPort& added,
                            const AddressedPort& known) {
  if (!added.addresses.empty() && !known.addresses.empty() &&
      !std::ranges::contains(known.addresses, added.addresses[0]))
    return Status::Ok();
  return given.Error("port " + std::to_string(added.port.published_port()) + " is mapped to both " +
                     std::to_string(known.port.target_port()) + " and " +
                     std::to_string(added.port.target_port()) +
                     "; publish one of them on another port");
}

// `same_number` has the positions in `all` of the ports with the published number of `added`. A
// service lists each pair of a number and a target once, so the addresses of a pair are merged.
Status MergePort(const Fields& given, const AddressedPort& added,
                 std::vector<std::size_t>* same_number, std::vector<AddressedPort>* all) {
  AddressedPort* twin = nullptr;
  for (const std::size_t position : *same_number) {
    AddressedPort& known = (*all)[position];
    if (known.port.target_port() == added.port.target_port()) {
      twin = &known;
    } else {
      SWARM_RETURN_IF_ERROR(CheckAddressesDiffer(given, added, known));
    }
  }
  if (twin == nullptr) {
    same_number->push_back(all->size());
    all->push_back(added);
  } else if (added.addresses.empty()) {
    *twin = added;
  } else if (!twin->addresses.empty() &&
             !std::ranges::contains(twin->addresses, added.addresses[0])) {
    twin->addresses.push_back(added.addresses[0]);
  }
  return Status::Ok();
}

}  // namespace

Result<std::vector<AddressedPort>> ToPorts(const Fields& list, std::size_t earlier) {
  std::vector<AddressedPort> out;
  // Keyed by published port, target port (only if the cluster chooses the port) and protocol.
  std::map<std::tuple<std::uint32_t, std::uint32_t, int>, std::vector<std::size_t>> positions;
  std::size_t count = earlier;
  for (const config::Node& item : list.items()) {
    const Fields given(item);
    SWARM_ASSIGN_OR_RETURN(AddressedPort one, ToPort(given));
    const std::string& range = given["published"].text();
    const auto first = static_cast<std::uint32_t>(given["published"].integer());
    std::uint32_t last = first;
    if (const std::size_t dash = range.find('-'); dash != std::string::npos) {
      std::from_chars(range.data() + dash + 1, range.data() + range.size(), last);
    }
    count += last - first + 1;
    // As with Docker's client, all ports of a range lead to the one target.
    for (std::uint32_t number = first; number <= last && count <= kMaxPorts; ++number) {
      one.port.set_published_port(number);
      auto& same_number =
          positions[{number, number == 0 ? one.port.target_port() : 0, one.port.protocol()}];
      SWARM_RETURN_IF_ERROR(MergePort(given, one, &same_number, &out));
    }
  }
  if (count > kMaxPorts) {
    return list.Error("the project publishes " + std::to_string(count) +
                      " ports, but a deployment may publish at most " + std::to_string(kMaxPorts) +
                      "; publish smaller ranges, or use `network_mode: host`");
  }
  std::ranges::stable_sort(out, {},
                           [](const AddressedPort& one) { return one.port.published_port(); });
  return out;
}

}  // namespace swarm::ctl::convert
