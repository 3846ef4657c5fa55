#include "network_addresses.h"

#include <google/protobuf/unknown_field_set.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <limits>
#include <set>
#include <string>
#include <string_view>

#include "constraint/constraint.h"

namespace swarm::controlapi {
namespace {

using Subnet = base::IpPrefix;
using google::protobuf::UnknownFieldSet;

// Messages of Docker Engines, which SwarmKit only passes on:
//   GetNetworkExtraOptions { bool WithIPAMStatus = 1; }
//   Extra { repeated IPAMStatus IPAMStatus = 1; }
//   IPAMStatus { bytes Subnet = 1; uint64 IPsInUse = 2; uint64 DynamicIPsAvailable = 3; }
constexpr std::string_view kOptions = "/docker.engine.netextra.GetNetworkExtraOptions";
constexpr const char* kExtra = "type.googleapis.com/docker.engine.netextra.Extra";

std::string Bytes(const UnknownFieldSet& fields) {
  std::string out;
  fields.SerializeToString(&out);
  return out;
}

bool WantsStatus(const google::protobuf::Any& asked) {
  UnknownFieldSet fields;
  if (!asked.type_url().ends_with(kOptions) || !fields.ParseFromString(asked.value())) return false;
  for (int i = 0; i < fields.field_count(); ++i) {
    const auto& field = fields.field(i);
    if (field.number() == 1 && field.type() == field.TYPE_VARINT) return field.varint() != 0;
  }
  return false;
}

using Addresses = std::set<base::IpAddress>;

// Returns the first or the last address of the subnet.
base::IpAddress BoundaryAddress(const Subnet& subnet, bool last) {
  std::array<std::uint8_t, 16> out{};
  std::copy_n(subnet.address.data(), subnet.address.size(), out.begin());
  for (int bit = subnet.bits; bit < subnet.address.bits(); ++bit) {
    const auto mask = static_cast<std::uint8_t>(0x80 >> (bit % 8));
    std::uint8_t& byte = out[static_cast<std::size_t>(bit / 8)];
    byte = static_cast<std::uint8_t>(last ? byte | mask : byte & ~mask);
  }
  return base::IpAddress::FromBytes(out.data(), subnet.address.ipv6());
}

// The set of used addresses within one subnet.
class UsedAddresses {
 public:
  explicit UsedAddresses(const Subnet& subnet) : subnet_(subnet) {
    all_.insert(BoundaryAddress(subnet, false));
    // In IPv4, the last address is the broadcast address.
    if (!subnet.address.ipv6()) all_.insert(BoundaryAddress(subnet, true));
  }
  // `text` may have a prefix length. Addresses outside of the subnet are ignored.
  void Add(std::string_view text) {
    const auto address = constraint::ParseAddress(text.substr(0, text.find('/')));
    if (address && subnet_.Contains(*address)) all_.insert(*address);
  }
  std::uint64_t Count() const { return all_.size(); }
  std::uint64_t CountIn(const Subnet& range) const {
    return static_cast<std::uint64_t>(
        std::count_if(all_.begin(), all_.end(),
                      [&range](const auto& address) { return range.Contains(address); }));
  }

 private:
  const Subnet subnet_;
  Addresses all_;
};

template <class Attachments>
void AddAll(const Attachments& attachments, const std::string& network, UsedAddresses& taken) {
  for (const auto& attachment : attachments) {
    if (attachment.network().id() != network) continue;
    for (const std::string& address : attachment.addresses()) taken.Add(address);
  }
}

void AddUsersOf(const pb::Network& network, const Reader& reader, UsedAddresses& taken) {
  for (const auto& config : network.ipam().configs()) taken.Add(config.gateway());
  (void)reader.ForEach<pb::Service>(By::All(), [&](const pb::Service& service) {
    for (const auto& vip : service.endpoint().virtual_ips()) {
      if (vip.network_id() == network.id()) taken.Add(vip.addr());
    }
  });
  (void)reader.ForEach<pb::Node>(
      By::All(), [&](const pb::Node& node) { AddAll(node.attachments(), network.id(), taken); });
  (void)reader.FindTasks(By::All(), [&](const TaskPtr& task) {
    if (task->extras && !IsTerminal(task->status.state)) {
      AddAll(task->extras->networks, network.id(), taken);
    }
    return true;
  });
}

std::uint64_t AddressCountOf(const Subnet& subnet) {
  const int bits = subnet.address.bits() - subnet.bits;
  return bits < 64 ? std::uint64_t{1} << bits : std::numeric_limits<std::uint64_t>::max();
}

std::string StatusOf(const Subnet& subnet, const Subnet& range, const UsedAddresses& taken) {
  const auto first = BoundaryAddress(subnet, false);
  std::string prefix(first.data(), first.data() + first.size());
  prefix += static_cast<char>(subnet.bits);
  UnknownFieldSet status;
  status.AddLengthDelimited(1, prefix);
  status.AddVarint(2, taken.Count());
  status.AddVarint(3, AddressCountOf(range) - taken.CountIn(range));
  return Bytes(status);
}

}  // namespace

std::shared_ptr<const pb::Network> WithAddressStatus(std::shared_ptr<const pb::Network> network,
                                                     const google::protobuf::Any& asked,
                                                     const Reader& reader) {
  if (!WantsStatus(asked)) return network;
  UnknownFieldSet extra;
  for (const pb::IPAMConfig& config : network->ipam().configs()) {
    const auto subnet = constraint::ParseSubnet(config.subnet());
    if (!subnet) continue;
    UsedAddresses taken(*subnet);
    AddUsersOf(*network, reader, taken);
    const auto range = constraint::ParseSubnet(config.range());
    extra.AddLengthDelimited(1, StatusOf(*subnet, range.value_or(*subnet), taken));
  }
  auto out = std::make_shared<pb::Network>(*network);
  out->mutable_extra()->set_type_url(kExtra);
  out->mutable_extra()->set_value(Bytes(extra));
  return out;
}

}  // namespace swarm::controlapi
