#include "networks.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <string_view>
#include <utility>

#include "base/strings.h"
#include "model/networking.h"

namespace swarm::allocator {
namespace {

constexpr std::string_view kOverlay = "overlay";
// Whose networks are made from a configuration of that name, which only some nodes may have.
constexpr std::string_view kCni = "cni";
constexpr std::array<std::string_view, 5> kLocalDrivers = {"bridge", "host", "macvlan", "ipvlan",
                                                           kCni};
constexpr const char* kVxlanIdList = "com.docker.network.driver.overlay.vxlanid_list";
constexpr const char* kSerialOption = "com.docker.network.ipam.serial";
constexpr const char* kInternalLabel = "com.docker.swarm.internal";
// Ids below are left to users.
constexpr std::uint32_t kFirstVxlanId = 4096;
constexpr std::uint32_t kLastVxlanId = (1 << 24) - 1;
// Of default subnets looked at in one pool.
constexpr int kMostDefaultBits = 24;
// Each subnet is compared with all others. The control API accepts fewer, but a peer accepts any.
constexpr int kMaxSubnets = 256;

std::string DriverOf(const pb::Network& network) {
  const std::string& name = network.spec().driver_config().name();
  return name.empty() ? std::string(kOverlay) : name;
}

// As nodes list it among their plugins.
std::string PluginOf(const pb::Network& network) {
  const std::string driver = DriverOf(network);
  return driver == kCni ? driver + "/" + network.spec().annotations().name() : driver;
}

Status Wrong(std::string text) { return {Code::kInvalidArgument, std::move(text)}; }

// Nothing when it is not a list of numbers.
std::optional<std::vector<std::uint32_t>> ParseIds(std::string_view text) {
  std::vector<std::uint32_t> out;
  while (!text.empty()) {
    const auto comma = std::min(text.find(','), text.size());
    std::uint32_t id = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + comma, id);
    if (error != std::errc() || end != text.data() + comma || id > kLastVxlanId) {
      return std::nullopt;
    }
    out.push_back(id);
    text.remove_prefix(std::min(comma + 1, text.size()));
  }
  return out;
}

Status CheckIpamDriver(const pb::Network& network) {
  const std::string& name = network.spec().ipam().driver().name();
  if (name.empty() || base::ToLower(name) == "default") return Status::Ok();
  return Wrong("its IPAM driver " + name + " is a plugin, which only a Docker Engine can load");
}

Status CheckSubnetCount(const pb::IPAMOptions& ipam) {
  if (ipam.configs_size() <= kMaxSubnets) return Status::Ok();
  return Wrong("it has " + std::to_string(ipam.configs_size()) + " subnets, and the limit is " +
               std::to_string(kMaxSubnets) + "; recreate it with fewer");
}

std::uint64_t CountOf(const Subnet& pool, int prefix) {
  const int bits = std::min(prefix - pool.prefix, kMostDefaultBits);
  return bits < 0 ? 0 : std::uint64_t{1} << bits;
}

Subnet NthOf(const Subnet& pool, int prefix, std::uint64_t number) {
  Subnet out{pool.base, prefix};
  out.base.value += Bits{number} << (out.width() - prefix);
  return out;
}

// Returns "" for text that is no address.
std::string PlainAddress(const std::string& text) {
  const auto address = ParseEither(text);
  return address ? ToText(*address) : "";
}

}  // namespace

bool IsIngress(const pb::Network& network) {
  const auto& annotations = network.spec().annotations();
  return network.spec().ingress() ||
         (annotations.name() == "ingress" && annotations.labels().contains(kInternalLabel));
}

bool IsNodeLocal(const pb::Network& network) {
  const std::string driver = base::ToLower(DriverOf(network));
  return std::find(kLocalDrivers.begin(), kLocalDrivers.end(), driver) != kLocalDrivers.end();
}

bool IsAllocated(const pb::Network& network) {
  return network.has_driver_state() && network.has_ipam();
}

Networks::Networks() : vxlan_ids_(kFirstVxlanId, kLastVxlanId) {
  defaults_.pools = {*ParseSubnet("10.0.0.0/8")};
}

bool Networks::IsLocal(const std::string& id) const {
  const auto found = networks_.find(id);
  return found != networks_.end() && found->second.local;
}

Networks::State Networks::StateOf(const pb::Network& network) {
  State state;
  state.lineage = model::LineageOf(network.spec());
  state.spare = model::IsSpare(network.spec());
  for (const pb::IPAMConfig& config : network.spec().ipam().configs()) {
    for (const auto& [name, address] : config.reserved())
      state.reserved.insert(PlainAddress(address));
  }
  return state;
}

void Networks::NoteName(const pb::Network& network) {
  const auto found = networks_.find(network.id());
  if (found != networks_.end()) found->second.spare = model::IsSpare(network.spec());
}

Result<std::shared_ptr<pb::Network>> Networks::Allocate(const pb::Network& network) {
  if (Knows(network.id())) return Wrong("network " + network.id() + " is allocated already");
  auto out = std::make_shared<pb::Network>(network);
  State state = StateOf(network);
  if (IsNodeLocal(network)) {
    state.local = true;
    out->mutable_driver_state()->set_name(PluginOf(network));
    // Empty, but engines insist on it.
    out->mutable_ipam()->mutable_driver();
  } else {
    if (base::ToLower(DriverOf(network)) != kOverlay) {
      return Wrong("its driver " + DriverOf(network) +
                   " is a plugin, which only a Docker Engine can load");
    }
    Status taken = TakePools(network, out->mutable_ipam(), &state);
    if (taken.ok()) taken = TakeVxlanIds(network, out->mutable_driver_state(), &state);
    if (!taken.ok()) {
      FreeGateways(&state);
      return taken;
    }
  }
  if (state.picked) {
    const auto number = NumberOf(state.pools.front().subnet);
    if (number) next_default_ = *number + 1;
  }
  networks_.emplace(network.id(), std::move(state));
  return out;
}

Status Networks::Restore(const pb::Network& network) {
  State state = StateOf(network);
  Status wrong;
  // A plugin that makes its networks node by node gives no addresses either.
  state.local = IsNodeLocal(network) || network.ipam().configs().empty();
  if (!state.local) {
    wrong = CheckSubnetCount(network.ipam());
    for (int i = 0; i < std::min(network.ipam().configs_size(), kMaxSubnets); ++i) {
      pb::IPAMConfig config = network.ipam().configs(i);
      const Status pool = TakePool(&config, true, &state);
      if (!pool.ok()) wrong = pool;
    }
    if (state.pools.empty()) state.frozen = wrong.message();
    // A network driver that is a plugin does not matter any more; one of addresses does.
    const Status plugin = CheckIpamDriver(network);
    if (!plugin.ok()) state.frozen = plugin.message();
  }
  const auto& options = network.driver_state().options();
  if (const auto list = options.find(kVxlanIdList); list != options.end()) {
    for (const std::uint32_t id : ParseIds(list->second).value_or(std::vector<std::uint32_t>())) {
      if (id != 0 && vxlan_ids_.Take(id)) state.vxlan_ids.push_back(id);
    }
  }
  networks_.insert_or_assign(network.id(), std::move(state));
  return wrong;
}

void Networks::Free(const std::string& id) {
  const auto found = networks_.find(id);
  if (found == networks_.end()) return;
  for (const std::uint32_t vxlan_id : found->second.vxlan_ids) vxlan_ids_.Free(vxlan_id);
  FreeGateways(&found->second);
  networks_.erase(found);
}

// Other networks may share the subnets.
void Networks::FreeGateways(State* state) {
  for (Pool& pool : state->pools) {
    if (pool.gateway) pool.addresses.Free(*pool.gateway);
  }
}

Status Networks::TakePools(const pb::Network& network, pb::IPAMOptions* ipam, State* state) const {
  SWARM_RETURN_IF_ERROR(CheckIpamDriver(network));
  const pb::IPAMOptions& from = network.has_ipam() ? network.ipam() : network.spec().ipam();
  SWARM_RETURN_IF_ERROR(CheckSubnetCount(from));
  const pb::Driver& driver = network.spec().ipam().driver();
  pb::IPAMOptions out;
  out.mutable_driver()->set_name(driver.name().empty() ? "default" : driver.name());
  *out.mutable_driver()->mutable_options() = driver.options();
  // Peers say so only to drivers that were given options at all.
  if (!driver.options().empty()) (*out.mutable_driver()->mutable_options())[kSerialOption] = "true";
  *out.mutable_configs() = from.configs();
  // Engines cannot make an overlay network of IPv6 alone.
  const bool has_four = std::any_of(out.configs().begin(), out.configs().end(), [](const auto& c) {
    const auto subnet = ParseSubnet(c.subnet());
    return !subnet || !subnet->base.six;
  });
  if (!has_four) out.add_configs()->set_family(pb::IPAMConfig::IPV4);
  for (pb::IPAMConfig& config : *out.mutable_configs()) {
    SWARM_RETURN_IF_ERROR(TakePool(&config, false, state));
  }
  *ipam = std::move(out);
  return Status::Ok();
}

// As Docker's IPAM: a network that names a range of its subnet may share the subnet with others,
// one that wants all of it may not.
Status Networks::TakePool(pb::IPAMConfig* config, bool stored, State* state) const {
  Subnet subnet;
  const auto given = ParseSubnet(config->subnet());
  if (!given && !config->subnet().empty()) return Wrong("invalid subnet " + config->subnet());
  // "0.0.0.0/26" asks for any subnet of that size.
  const bool any = !given || (given->base.value == 0 && !stored);
  if (any) {
    SWARM_ASSIGN_OR_RETURN(subnet, PickSubnet(given, *state));
    state->picked = !given;
    config->set_subnet(ToText(subnet));
  } else {
    subnet = *given;
  }
  const std::string& range = config->range();
  const Pool* taken = FindPool(*state, true, [&](const Pool& other) {
    return range.empty() ? other.subnet.Overlaps(subnet)
                         : other.subnet == subnet && other.range == range;
  });
  if (taken && !stored) {
    return Wrong("subnet " + ToText(subnet) + " overlaps with " + ToText(taken->subnet) +
                 ", which another network uses");
  }
  Bits first = 0;
  Bits last = subnet.last();
  if (!range.empty()) {
    const auto part = ParseSubnet(range);
    if (!part || !subnet.Contains(part->base)) return Wrong("invalid range " + range);
    first = part->base.value - subnet.base.value;
    last = std::min(last, first + part->last());
  }
  // A spare network shares no addresses with one that has taken over its subnet.
  const Pool* same =
      state->spare && range.empty()
          ? nullptr
          : FindPool(*state, true, [&subnet](const Pool& other) { return other.subnet == subnet; });
  Pool pool{
      subnet, range, same ? same->addresses.Part(first, last) : Serial<Bits>(first, last), {}};
  // The network's own address, and the one that means all.
  const bool roomy =
      same || (pool.addresses.Take(0) && (subnet.base.six || pool.addresses.Take(subnet.last())));
  if (!roomy) return Wrong("subnet " + ToText(subnet) + " is too small");
  SWARM_RETURN_IF_ERROR(TakeGateway(config, stored, &pool));
  state->pools.push_back(std::move(pool));
  return Status::Ok();
}

Status Networks::TakeGateway(pb::IPAMConfig* config, bool stored, Pool* pool) const {
  const Subnet& subnet = pool->subnet;
  if (config->gateway().empty()) {
    pool->gateway = pool->addresses.TakeNext();
    if (!pool->gateway) return Wrong("subnet " + ToText(subnet) + " has no address for a gateway");
    config->set_gateway(ToText(Address{subnet.base.six, subnet.base.value + *pool->gateway}));
    return Status::Ok();
  }
  const auto given = ParseEither(config->gateway());
  const bool inside = given && subnet.Contains(*given);
  if (inside && pool->addresses.Take(given->value - subnet.base.value)) {
    pool->gateway = given->value - subnet.base.value;
  } else if (!stored) {
    return Wrong("gateway " + config->gateway() + " is not a usable address of " + ToText(subnet));
  }
  return Status::Ok();
}

Result<Subnet> Networks::PickSubnet(const std::optional<Subnet>& like, const State& state) const {
  const int prefix = like && like->prefix > 0 ? like->prefix : defaults_.prefix;
  std::vector<Subnet> pools;
  std::uint64_t total = 0;
  for (const Subnet& pool : defaults_.pools) {
    if (like && like->base.six != pool.base.six) continue;
    pools.push_back(pool);
    total += CountOf(pool, prefix);
  }
  const std::uint64_t begin = like ? 0 : next_default_;
  for (std::uint64_t tried = 0; tried < total; ++tried) {
    std::uint64_t number = (begin + tried) % total;
    for (const Subnet& pool : pools) {
      const std::uint64_t count = CountOf(pool, prefix);
      if (number >= count) {
        number -= count;
        continue;
      }
      const Subnet candidate = NthOf(pool, prefix, number);
      const Pool* taken = FindPool(state, false, [&candidate](const Pool& other) {
        return other.subnet.Overlaps(candidate);
      });
      if (!taken) return candidate;
      // A large subnet may cover millions of the next candidates.
      const Bits last = taken->subnet.base.value + taken->subnet.last();
      const Bits covered = (last - candidate.base.value) >> (pool.width() - prefix);
      tried += static_cast<std::uint64_t>(std::min<Bits>(covered, count - 1 - number));
      break;
    }
  }
  const std::string which = like ? " of the size /" + std::to_string(prefix) : "";
  return Status(Code::kResourceExhausted, "the default address pools have no " +
                                              std::string(like && like->base.six ? "IPv6 " : "") +
                                              "subnet" + which + " left");
}

const Networks::Pool* Networks::FindPool(const State& state, bool rivals_only,
                                         const std::function<bool(const Pool&)>& fits) const {
  const auto among = [&fits](const State& s) -> const Pool* {
    const auto found = std::find_if(s.pools.begin(), s.pools.end(), fits);
    return found == s.pools.end() ? nullptr : &*found;
  };
  if (const Pool* own = among(state)) return own;
  for (const auto& [id, other] : networks_) {
    if (rivals_only && (other.spare || other.lineage == state.lineage)) continue;
    if (const Pool* found = among(other)) return found;
  }
  return nullptr;
}

Status Networks::TakeVxlanIds(const pb::Network& network, pb::Driver* driver, State* state) {
  auto options = network.spec().driver_config().options();
  for (const auto& [key, value] : network.driver_state().options()) options[key] = value;
  std::vector<std::uint32_t> wanted;
  if (const auto list = options.find(kVxlanIdList); list != options.end()) {
    auto ids = ParseIds(list->second);
    if (!ids) return Wrong("invalid vxlan id value \"" + list->second + "\" passed");
    wanted = std::move(*ids);
  }
  std::string text;
  Status failure;
  for (std::size_t i = 0, four = 0; i < state->pools.size() && failure.ok(); ++i) {
    if (state->pools[i].subnet.base.six) continue;
    std::uint32_t id = four < wanted.size() ? wanted[four] : 0;
    ++four;
    if (id != 0) {
      if (!vxlan_ids_.Take(id)) failure = Wrong("VXLAN id " + std::to_string(id) + " is in use");
    } else if (const auto next = vxlan_ids_.TakeNext()) {
      id = *next;
    } else {
      failure = {Code::kResourceExhausted, "no VXLAN id is left"};
    }
    if (!failure.ok()) break;
    state->vxlan_ids.push_back(id);
    text += (text.empty() ? "" : ",") + std::to_string(id);
  }
  if (!failure.ok()) {
    for (const std::uint32_t id : state->vxlan_ids) vxlan_ids_.Free(id);
    return failure;
  }
  options[kVxlanIdList] = text;
  driver->set_name(DriverOf(network));
  *driver->mutable_options() = std::move(options);
  return Status::Ok();
}

Result<std::string> Networks::TakeAddress(const std::string& id, const std::string& preferred) {
  const auto found = networks_.find(id);
  if (found == networks_.end()) return Status(Code::kNotFound, "there is no such network yet");
  if (found->second.local) return std::string();
  if (const std::string& why = found->second.frozen; !why.empty()) {
    return preferred.empty() ? Result<std::string>(Wrong(why)) : Result<std::string>(preferred);
  }
  if (!preferred.empty()) {
    const auto address = ParseEither(preferred);
    if (!address) return Wrong("invalid address " + preferred);
    for (Pool& pool : found->second.pools) {
      if (!pool.subnet.Contains(*address)) continue;
      if (pool.addresses.Take(address->value - pool.subnet.base.value)) {
        return ToText(*address, pool.subnet);
      }
      exhausted_.insert(id);
      return Status(Code::kResourceExhausted, "its address " + preferred + " is in use");
    }
    return Wrong("address " + preferred + " is in none of its subnets");
  }
  // An engine refuses an IPv6 address as a task's only one; where both are, it adds that itself.
  for (const bool six : {false, true}) {
    for (Pool& pool : found->second.pools) {
      if (pool.subnet.base.six != six) continue;
      if (const auto next = TakeUnreserved(id, pool)) return ToText(*next, pool.subnet);
    }
  }
  exhausted_.insert(id);
  return Status(Code::kResourceExhausted, "its subnets have no address left");
}

std::optional<Address> Networks::TakeUnreserved(const std::string& id, Pool& pool) const {
  std::vector<Bits> skipped;
  std::optional<Address> out;
  while (const auto next = pool.addresses.TakeNext()) {
    const Address address{pool.subnet.base.six, pool.subnet.base.value + *next};
    if (!IsReserved(id, address)) {
      out = address;
      break;
    }
    skipped.push_back(*next);
  }
  for (const Bits number : skipped) pool.addresses.Free(number);
  return out;
}

void Networks::Reserve(const std::string& id, const std::string& address) {
  reserved_.emplace(id, PlainAddress(address));
}

void Networks::Unreserve(const std::string& id, const std::string& address) {
  const auto found = reserved_.find({id, PlainAddress(address)});
  if (found != reserved_.end()) reserved_.erase(found);
}

bool Networks::IsReserved(const std::string& id, const Address& address) const {
  const auto found = networks_.find(id);
  if (found == networks_.end() || (reserved_.empty() && found->second.reserved.empty()))
    return false;
  const std::string text = ToText(address);
  return found->second.reserved.contains(text) || reserved_.contains({id, text});
}

void Networks::FreeAddress(const std::string& id, const std::string& address) {
  const auto found = networks_.find(id);
  const auto parsed = ParseEither(address);
  if (found == networks_.end() || !parsed) return;
  for (Pool& pool : found->second.pools) {
    if (pool.subnet.Contains(*parsed)) {
      return pool.addresses.Free(parsed->value - pool.subnet.base.value);
    }
  }
}

std::optional<std::uint64_t> Networks::NumberOf(const Subnet& subnet) const {
  std::uint64_t before = 0;
  for (const Subnet& pool : defaults_.pools) {
    if (subnet.prefix == defaults_.prefix && pool.Contains(subnet.base)) {
      const Bits offset = subnet.base.value - pool.base.value;
      return before + static_cast<std::uint64_t>(offset >> (subnet.width() - subnet.prefix));
    }
    before += CountOf(pool, defaults_.prefix);
  }
  return std::nullopt;
}

void Networks::Resume() {
  vxlan_ids_.Resume();
  for (auto& [id, state] : networks_) {
    for (Pool& pool : state.pools) {
      pool.addresses.Resume();
      if (const auto number = NumberOf(pool.subnet)) {
        next_default_ = std::max(next_default_, *number + 1);
      }
    }
  }
}

}  // namespace swarm::allocator
