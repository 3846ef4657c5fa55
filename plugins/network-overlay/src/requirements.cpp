#include "requirements.h"

#include <netdb.h>
#include <poll.h>
#include <sys/socket.h>

#include <cerrno>
#include <memory>
#include <utility>

#include "balancing.h"
#include "switch.h"
#include "switch_uplink.h"

namespace swarm::network_overlay {
namespace {

bool IsInUse(const addrinfo& address, int type) {
  const base::Fd probe(socket(address.ai_family, type | SOCK_CLOEXEC, 0));
  // Closed connections of an earlier run do not count.
  const int reuse = type == SOCK_STREAM ? 1 : 0;
  setsockopt(probe.get(), SOL_SOCKET, SO_REUSEADDR, &reuse, sizeof reuse);
  return bind(probe.get(), address.ai_addr, address.ai_addrlen) != 0 && errno == EADDRINUSE;
}

}  // namespace

// Makes a switch whose host is a namespace as well. The kernel removes both afterwards.
Status CheckSwitch() {
  SWARM_RETURN_IF_ERROR(Switch::MissingRights());
  SWARM_ASSIGN_OR_RETURN(links::NetworkNamespace host, links::NetworkNamespace::Make());
  SWARM_ASSIGN_OR_RETURN(links::NetworkNamespace inside, links::NetworkNamespace::Make());
  SWARM_ASSIGN_OR_RETURN(SwitchKernel kernel,
                         SwitchKernel::Open(std::move(host), std::move(inside)));
  const links::Prefix gateway{0xa9fe4001, 18};
  Uplink uplink;
  uplink.name = "trial";
  SWARM_RETURN_IF_ERROR(PrepareSwitch(kernel, gateway));
  SWARM_ASSIGN_OR_RETURN(const UplinkEnds ends, ConnectUplink(kernel, uplink.name));
  SWARM_RETURN_IF_ERROR(MakeUplinkRules(kernel, uplink.name, ends, gateway));
  uplink.host_end = links::AddressText(ends.host);
  uplink.switch_end = links::AddressText(ends.inside);
  SWARM_RETURN_IF_ERROR(ApplyRules(kernel.host, HostRules(uplink, {})));
  return ApplyRules(kernel.inside,
                    SwitchRules(uplink, {}) + TaskRules({{"10.0.0.2", {"10.0.0.3"}}}, ""));
}

Status CheckTunnels() {
  SWARM_ASSIGN_OR_RETURN(const links::NetworkNamespace space, links::NetworkNamespace::Make());
  SWARM_ASSIGN_OR_RETURN(links::Links links, links::Links::Of(space));
  return links.AddTunnel({.name = "trial"}, {.id = 1, .port = SwitchOptions().tunnel_port});
}

Status CheckPortIsFree(const std::string& address, std::uint16_t port) {
  addrinfo hints{};
  hints.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV;
  addrinfo* found = nullptr;
  // Opening the switch says what is wrong with such an address.
  if (getaddrinfo(address.c_str(), std::to_string(port).c_str(), &hints, &found) != 0) return {};
  const std::unique_ptr<addrinfo, decltype(&freeaddrinfo)> owner(found, &freeaddrinfo);
  // A node that has just left its cluster may still be closing its own sockets.
  constexpr int kAttempts = 20;
  constexpr int kMillisecondsBetween = 10;
  for (int attempt = 0; attempt < kAttempts; ++attempt) {
    if (!IsInUse(*found, SOCK_STREAM) && !IsInUse(*found, SOCK_DGRAM)) return {};
    poll(nullptr, 0, kMillisecondsBetween);
  }
  return {Code::kAlreadyExists,
          "another program uses port " + std::to_string(port) +
              ", perhaps a Docker Engine in a swarm; free the port and restart swarmd"};
}

}  // namespace swarm::network_overlay
