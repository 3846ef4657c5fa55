#include "node/addresses.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netdb.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <memory>
#include <string_view>

namespace swarm::node {
namespace {

bool Global(const OwnAddress& address) {
  if (address.v6) {
    in6_addr in{};
    if (inet_pton(AF_INET6, address.text.c_str(), &in) != 1) return false;
    return !IN6_IS_ADDR_UNSPECIFIED(&in) && !IN6_IS_ADDR_LOOPBACK(&in) &&
           !IN6_IS_ADDR_LINKLOCAL(&in) && !IN6_IS_ADDR_MULTICAST(&in);
  }
  in_addr in{};
  if (inet_pton(AF_INET, address.text.c_str(), &in) != 1) return false;
  const std::uint32_t value = ntohl(in.s_addr);
  const bool loopback = value >> 24 == 127;
  const bool link_local = value >> 16 == 0xa9fe;  // 169.254.0.0/16
  const bool multicast_or_later = value >> 28 >= 0xe;
  return value != 0 && !loopback && !link_local && !multicast_or_later;
}

const OwnAddress* FirstGlobal(const std::vector<OwnAddress>& own, bool v6) {
  for (const bool bridge : {false, true}) {
    for (const OwnAddress& address : own) {
      if (address.v6 == v6 && address.bridge == bridge && Global(address)) return &address;
    }
  }
  return nullptr;
}

// Docker's networks, and what connects containers to them.
bool IsBridge(std::string_view interface) {
  return interface.starts_with("docker") || interface.starts_with("br-") ||
         interface.starts_with("veth");
}

struct HostPort {
  std::string host;  // an IPv6 address without its brackets
  std::string port;  // empty: none
};

HostPort Split(const std::string& address) {
  if (address.starts_with('[')) {
    const auto end = address.find(']');
    if (end == std::string::npos) return {address, ""};
    const std::string rest = address.substr(end + 1);
    return {address.substr(1, end - 1), rest.starts_with(':') ? rest.substr(1) : ""};
  }
  const auto colon = address.find(':');
  // Several colons: an IPv6 address alone.
  if (colon == std::string::npos || address.rfind(':') != colon) return {address, ""};
  return {address.substr(0, colon), address.substr(colon + 1)};
}

std::string Join(const std::string& host, const std::string& port) {
  return (host.find(':') == std::string::npos ? host : "[" + host + "]") + ":" + port;
}

bool IsWildcard(const std::string& host) {
  return host.empty() || host == "0.0.0.0" || host == "::";
}

std::string TextOf(const sockaddr_storage& address) {
  char host[NI_MAXHOST];
  const auto* any = reinterpret_cast<const sockaddr*>(&address);
  const socklen_t size = address.ss_family == AF_INET6 ? sizeof(sockaddr_in6) : sizeof(sockaddr_in);
  return getnameinfo(any, size, host, sizeof host, nullptr, 0, NI_NUMERICHOST) == 0 ? host : "";
}

bool IsUsablePort(const std::string& text) {
  std::uint16_t port = 0;
  const char* last = text.data() + text.size();
  const auto [end, error] = std::from_chars(text.data(), last, port);
  return error == std::errc() && end == last && port != 0;
}

Result<std::string> AddressOfInterface(const std::string& name,
                                       const std::vector<OwnAddress>& own) {
  for (const bool v6 : {false, true}) {
    std::vector<std::string> found;
    for (const OwnAddress& address : own) {
      const bool usable = Global(address) || address.text == "127.0.0.1";
      if (address.interface == name && address.v6 == v6 && usable) found.push_back(address.text);
    }
    if (found.size() == 1) return found.front();
    if (found.empty()) continue;
    return Status(Code::kInvalidArgument, "the interface has several addresses, such as " +
                                              found[0] + " and " + found[1] + ": name one");
  }
  return Status(Code::kInvalidArgument,
                "it is neither an IP address nor a network interface that is up and has one");
}

}  // namespace

std::vector<OwnAddress> OwnAddresses() {
  ifaddrs* first = nullptr;
  if (getifaddrs(&first) != 0) return {};
  const std::unique_ptr<ifaddrs, void (*)(ifaddrs*)> owner(first, freeifaddrs);
  std::vector<OwnAddress> out;
  for (const ifaddrs* entry = first; entry != nullptr; entry = entry->ifa_next) {
    if (entry->ifa_addr == nullptr || (entry->ifa_flags & IFF_UP) == 0) continue;
    const bool v6 = entry->ifa_addr->sa_family == AF_INET6;
    if (!v6 && entry->ifa_addr->sa_family != AF_INET) continue;
    const void* raw = v6 ? static_cast<const void*>(
                               &reinterpret_cast<const sockaddr_in6*>(entry->ifa_addr)->sin6_addr)
                         : &reinterpret_cast<const sockaddr_in*>(entry->ifa_addr)->sin_addr;
    char text[INET6_ADDRSTRLEN];
    if (inet_ntop(entry->ifa_addr->sa_family, raw, text, sizeof text) == nullptr) continue;
    out.push_back({text, v6, IsBridge(entry->ifa_name), entry->ifa_name});
  }
  return out;
}

// Connecting a datagram socket only asks the kernel for the way.
std::string OwnAddressTowards(const std::string& address) {
  const HostPort wanted = Split(address);
  addrinfo how{};
  how.ai_socktype = SOCK_DGRAM;
  addrinfo* first = nullptr;
  if (getaddrinfo(wanted.host.c_str(), wanted.port.c_str(), &how, &first) != 0) return "";
  const std::unique_ptr<addrinfo, void (*)(addrinfo*)> owner(first, freeaddrinfo);
  for (const addrinfo* at = first; at != nullptr; at = at->ai_next) {
    const int fd = socket(at->ai_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (fd < 0) continue;
    sockaddr_storage own{};
    socklen_t size = sizeof own;
    const bool found = connect(fd, at->ai_addr, at->ai_addrlen) == 0 &&
                       getsockname(fd, reinterpret_cast<sockaddr*>(&own), &size) == 0;
    close(fd);
    if (found) return TextOf(own);
  }
  return "";
}

std::string Dialable(const std::string& bound, const std::vector<OwnAddress>& own) {
  const auto colon = bound.rfind(':');
  if (colon == std::string::npos) return bound;
  const std::string host = bound.substr(0, colon);
  const std::string port = bound.substr(colon);
  const bool both = host == "[::]" || host.empty();
  if (!both && host != "0.0.0.0") return bound;
  if (const OwnAddress* v4 = FirstGlobal(own, false)) return v4->text + port;
  if (const OwnAddress* v6 = both ? FirstGlobal(own, true) : nullptr)
    return "[" + v6->text + "]" + port;
  return "127.0.0.1" + port;
}

Result<std::string> ResolveAdvertised(const std::string& text, const std::vector<OwnAddress>& own) {
  const auto refuse = [&text](const std::string& why) {
    return Status(Code::kInvalidArgument, "cannot advertise \"" + text + "\": " + why);
  };
  auto [host, port] = Split(text);
  const bool alone = text == host || text == "[" + host + "]";
  if (!alone && !IsUsablePort(port)) return refuse("the port is no number from 1 to 65535");
  in6_addr raw{};
  const char* name = host.c_str();
  const bool numeric =
      host.find('\0') == std::string::npos &&
      (inet_pton(AF_INET, name, &raw) == 1 || inet_pton(AF_INET6, name, &raw) == 1);
  if (numeric && IN6_IS_ADDR_UNSPECIFIED(&raw))
    return refuse("others cannot reach that address; name one of this machine's");
  if (!numeric) {
    const auto found = AddressOfInterface(host, own);
    if (!found.ok()) return refuse(found.status().message());
    host = *found;
  }
  std::string address = Join(host, port);
  if (alone) address.pop_back();
  return address;
}

ChosenAddress ChooseAddress(const std::string& bound, const AddressHints& hints,
                            const std::vector<OwnAddress>& own) {
  const HostPort listening = Split(bound);
  const HostPort configured = Split(hints.configured);
  if (!IsWildcard(configured.host)) {
    return {Join(configured.host, configured.port.empty() ? listening.port : configured.port), {}};
  }
  if (bound.empty() || !IsWildcard(listening.host)) return {bound, {}};
  std::vector<std::string> candidates;
  for (const OwnAddress& address : own) {
    const bool heard = !address.v6 || listening.host != "0.0.0.0";
    if (heard && !address.bridge && Global(address)) candidates.push_back(address.text);
  }
  const std::string seen = hints.towards ? hints.towards() : "";
  for (const std::string& known : {Split(hints.before).host, seen}) {
    const bool ours = std::find(candidates.begin(), candidates.end(), known) != candidates.end();
    if (ours) return {Join(known, listening.port), {}};
  }
  ChosenAddress chosen{Dialable(bound, own), std::move(candidates)};
  const std::string host = Split(chosen.address).host;
  const auto is_v6 = [](const std::string& text) { return text.find(':') != std::string::npos; };
  std::erase_if(chosen.others, [&](const std::string& other) {
    return other == host || is_v6(other) != is_v6(host);
  });
  return chosen;
}

bool IsOwn(const std::string& address, const std::string& bound, const std::string& configured,
           const std::vector<OwnAddress>& own) {
  const HostPort told = Split(ChooseAddress(bound, {configured, address}, own).address);
  const HostPort asked = Split(address);
  // Port 0: any that is free, another one at each start.
  return told.host == asked.host && (told.port == asked.port || told.port == "0");
}

}  // namespace swarm::node
