#include "privileges/publish_addresses.h"

#include <fmt/core.h>

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <tuple>
#include <utility>

#include "base/ip_address.h"
#include "base/strings.h"
#include "model/service.h"
#include "privileges/labels.h"

namespace swarm::privileges {
namespace {

constexpr std::size_t kMaxBindings = 256;

// One item of the list.
struct Binding {
  bool by_target = false;
  pb::PortConfig::Protocol protocol = pb::PortConfig::TCP;
  std::string address;
  std::uint32_t target = 0;  // set if the published number alone is ambiguous
  std::uint32_t first = 0;
  std::uint32_t last = 0;
  friend auto operator<=>(const Binding&, const Binding&) = default;
};

Binding BindingOf(const pb::PortConfig& port, std::string address) {
  const bool by_target = port.published_port() == 0;
  const std::uint32_t number = by_target ? port.target_port() : port.published_port();
  return {by_target, port.protocol(), std::move(address), 0, number, number};
}

std::string BindingText(const Binding& binding) {
  std::string out = (binding.by_target ? ":" : "") + std::to_string(binding.first);
  if (binding.last != binding.first) out += "-" + std::to_string(binding.last);
  if (binding.target != 0) out += ":" + std::to_string(binding.target);
  if (binding.protocol != pb::PortConfig::TCP) {
    out += "/" + base::ToLower(pb::PortConfig::Protocol_Name(binding.protocol));
  }
  return out + "=" + binding.address;
}

bool TakeCharacter(char wanted, std::string_view* text) {
  const bool found = text->starts_with(wanted);
  if (found) text->remove_prefix(1);
  return found;
}

bool TakePort(std::string_view* text, std::uint32_t* out) {
  std::uint16_t port = 0;
  const auto [stop, error] = std::from_chars(text->data(), text->data() + text->size(), port);
  text->remove_prefix(static_cast<std::size_t>(stop - text->data()));
  *out = port;
  return error == std::errc() && port != 0;
}

std::optional<Binding> ParseBinding(std::string_view text) {
  const std::size_t equals = text.find('=');
  if (equals == std::string_view::npos) return std::nullopt;
  const auto address = base::IpAddress::Parse(text.substr(equals + 1));
  text = text.substr(0, equals);
  Binding out;
  out.by_target = TakeCharacter(':', &text);
  if (!address || !TakePort(&text, &out.first)) return std::nullopt;
  out.last = out.first;
  if (TakeCharacter('-', &text) && !TakePort(&text, &out.last)) return std::nullopt;
  if (!out.by_target && TakeCharacter(':', &text) && !TakePort(&text, &out.target))
    return std::nullopt;
  const bool ends = TakeCharacter('/', &text)
                        ? pb::PortConfig::Protocol_Parse(base::ToUpper(text), &out.protocol)
                        : text.empty();
  if (!ends || out.last < out.first) return std::nullopt;
  if (!address->unspecified()) out.address = address->ToString();
  return out;
}

Status InvalidAddresses(const std::string& why) {
  return {Code::kInvalidArgument, fmt::format("label {}: {}", option::kPublishAddress.key, why)};
}

Result<std::vector<Binding>> ParseBindings(std::string_view value) {
  constexpr std::size_t kShown = 100;
  std::vector<Binding> out;
  for (const std::string& item : base::Split(value, ',')) {
    auto binding = ParseBinding(item);
    if (!binding) {
      return InvalidAddresses("\"" + item.substr(0, kShown) +
                              "\" is neither an IP address nor PORT=ADDRESS; write 127.0.0.1, or a "
                              "list such as 8080=127.0.0.1,53/udp=10.0.0.1");
    }
    if (out.size() == kMaxBindings) {
      return InvalidAddresses("it has more than " + std::to_string(kMaxBindings) +
                              " items; publish ranges of ports");
    }
    out.push_back(*std::move(binding));
  }
  return out;
}

Result<std::vector<std::string>> AddressesIn(const std::vector<Binding>& bindings,
                                             const pb::PortConfig& port) {
  const Binding own = BindingOf(port, "ADDRESS");
  std::vector<std::string> out;
  for (const Binding& binding : bindings) {
    if (binding.by_target != own.by_target || binding.protocol != own.protocol ||
        own.first < binding.first || own.first > binding.last ||
        (binding.target != 0 && binding.target != port.target_port())) {
      continue;
    }
    if (binding.address.empty()) return std::vector<std::string>();
    if (!std::ranges::contains(out, binding.address)) out.push_back(binding.address);
  }
  // Refuse a port that the list omits. Otherwise a change of a port's number would open it on all
  // addresses.
  if (out.empty() && port.publish_mode() == pb::PortConfig::HOST) {
    return InvalidAddresses("a port in mode host is missing; add " + BindingText(own) +
                            ", with 0.0.0.0 for all addresses");
  }
  return out;
}

}  // namespace

Result<std::vector<AddressedPort>> ResolveAddresses(std::string_view value,
                                                    const PortConfigs& ports) {
  std::vector<Binding> bindings;
  std::vector<std::string> common;
  if (base::IpAddress::Parse(value)) {
    common.emplace_back(value);
  } else if (!value.empty()) {
    SWARM_ASSIGN_OR_RETURN(bindings, ParseBindings(value));
  }
  std::vector<AddressedPort> out;
  out.reserve(static_cast<std::size_t>(ports.size()));
  for (const pb::PortConfig& port : ports) {
    out.push_back({port, common});
    if (bindings.empty()) continue;
    SWARM_ASSIGN_OR_RETURN(out.back().addresses, AddressesIn(bindings, port));
  }
  return out;
}

bool HasDuplicatePort(const ::docker::swarmkit::v1::ServiceSpec& spec) {
  const PortConfigs& ports = spec.endpoint().ports();
  auto addressed = ResolveAddresses(model::Of(spec).Value(option::kPublishAddress), ports);
  if (!addressed.ok()) addressed = ResolveAddresses("", ports);
  std::map<std::pair<std::uint32_t, int>, std::set<std::string>> taken;  // "" is all addresses
  for (auto& [port, addresses] : *addressed) {
    if (port.published_port() == 0) continue;
    std::set<std::string>& known = taken[{port.published_port(), port.protocol()}];
    if (addresses.empty() || port.publish_mode() != pb::PortConfig::HOST) addresses = {""};
    for (const std::string& address : addresses) {
      if (!known.insert(address).second || (known.size() > 1 && known.contains(""))) return true;
    }
  }
  return false;
}

bool ServesAtLoopback(const ::docker::swarmkit::v1::ServiceSpec& spec) {
  if (spec.replicated().replicas() != 1) return false;
  const std::string_view addresses = model::Of(spec).Value(option::kPublishAddress);
  return std::ranges::any_of(base::SplitNonEmpty(addresses, ",= "), [](const std::string& word) {
    const auto address = base::IpAddress::Parse(word);
    return address && address->loopback();
  });
}

std::string FormatAddresses(const std::vector<AddressedPort>& ports) {
  if (ports.empty()) return "";
  const std::vector<std::string>& common = ports.front().addresses;
  if (common.size() < 2 &&
      std::ranges::all_of(ports, [&](const auto& port) { return port.addresses == common; })) {
    return common.empty() ? "" : common.front();
  }
  std::map<Binding, int> uses;
  for (const AddressedPort& one : ports) ++uses[BindingOf(one.port, "")];
  std::vector<Binding> single;
  for (const auto& [port, addresses] : ports) {
    if (port.publish_mode() != pb::PortConfig::HOST) continue;
    if (addresses.empty()) single.push_back(BindingOf(port, "0.0.0.0"));
    for (const std::string& address : addresses) {
      single.push_back(BindingOf(port, address));
      if (port.published_port() != 0 && uses[BindingOf(port, "")] > 1)
        single.back().target = port.target_port();
    }
  }
  std::ranges::sort(single);
  std::vector<std::string> items;
  for (auto next = single.begin(); next != single.end();) {
    Binding range = *next++;
    for (; next != single.end() && next->first <= range.last + 1 &&
           std::tie(next->by_target, next->protocol, next->address, next->target) ==
               std::tie(range.by_target, range.protocol, range.address, range.target);
         ++next) {
      range.last = next->last;
    }
    items.push_back(BindingText(range));
  }
  return base::Join(items, ",");
}

}  // namespace swarm::privileges
