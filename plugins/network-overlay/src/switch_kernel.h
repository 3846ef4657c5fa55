// The two network namespaces that a Switch (see switch.h) works in: the host's, and its own.
#pragma once

#include <chrono>
#include <string>
#include <utility>

#include "links/links.h"
#include "links/network_namespace.h"
#include "swarm/status.h"

namespace swarm::network_overlay {

struct SwitchKernel {
  links::NetworkNamespace host;
  links::NetworkNamespace inside;
  links::Links host_links;
  links::Links links;  // of the namespace `inside`
  // How much longer to retry if a tunnel's ID is taken. The tunnels of an earlier switch keep their
  // IDs until the kernel has removed its namespace.
  std::chrono::milliseconds tunnel_retry_time{};

  static Result<SwitchKernel> Open(links::NetworkNamespace host, links::NetworkNamespace inside) {
    SWARM_ASSIGN_OR_RETURN(links::Links host_links, links::Links::Of(host));
    SWARM_ASSIGN_OR_RETURN(links::Links links, links::Links::Of(inside));
    return SwitchKernel{
        std::move(host), std::move(inside), std::move(host_links), std::move(links), {}};
  }
};

// Applies a script for nftables atomically.
Status ApplyRules(const links::NetworkNamespace& space, const std::string& script);

// An interface drops packets until the kernel has noticed its carrier, which may take a second.
// Since Linux 6.8, querying the interface makes the kernel notice at once.
inline void NoticeCarrier(const links::Links& links, const std::string& interface) {
  static_cast<void>(links.Find(interface));
}

// Turns IPv6 on for an interface of the calling thread's namespace.
Status EnableIpv6(const std::string& interface);

}  // namespace swarm::network_overlay
