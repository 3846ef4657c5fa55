#include "base/host_port.h"

#include <charconv>

namespace swarm::base {

HostPort HostPort::Split(std::string_view address) {
  if (const auto end = address.find(']'); address.starts_with('[') && end != address.npos) {
    const std::string_view rest = address.substr(end + 1);
    return {std::string(address.substr(1, end - 1)),
            std::string(rest.starts_with(':') ? rest.substr(1) : "")};
  }
  const auto colon = address.find(':');
  if (colon == address.npos || colon != address.rfind(':')) return {std::string(address), ""};
  return {std::string(address.substr(0, colon)), std::string(address.substr(colon + 1))};
}

std::optional<HostPort> HostPort::Parse(std::string_view address) {
  HostPort out = Split(address);
  if (!out.port_number()) return std::nullopt;
  return out;
}

std::optional<std::uint16_t> HostPort::port_number() const {
  std::uint16_t number = 0;
  const auto [end, error] = std::from_chars(port.data(), port.data() + port.size(), number);
  if (error != std::errc() || end != port.data() + port.size()) return std::nullopt;
  return number;
}

std::string HostPort::ToString() const {
  return (host.find(':') == host.npos ? host : "[" + host + "]") + ":" + port;
}

}  // namespace swarm::base
