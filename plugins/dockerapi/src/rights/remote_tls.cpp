#include "rights/remote_tls.h"

#include <ifaddrs.h>
#include <netinet/in.h>
#include <sys/utsname.h>

#include <algorithm>
#include <utility>

#include "base/ip_address.h"
#include "pki/certificate.h"
#include "rights/client.h"
#include "swarm/call_filter.h"

namespace swarm::dockerapi {
namespace {

void AddInterfaceAddresses(std::vector<std::string>* names) {
  ifaddrs* first = nullptr;
  if (getifaddrs(&first) != 0) return;
  for (const ifaddrs* one = first; one != nullptr; one = one->ifa_next) {
    const int family = one->ifa_addr != nullptr ? one->ifa_addr->sa_family : AF_UNSPEC;
    if (family == AF_INET) {
      const in_addr& address = reinterpret_cast<const sockaddr_in*>(one->ifa_addr)->sin_addr;
      names->push_back(base::IpAddress::FromBytes(&address, false).ToString());
    } else if (family == AF_INET6) {
      const in6_addr& address = reinterpret_cast<const sockaddr_in6*>(one->ifa_addr)->sin6_addr;
      if (IN6_IS_ADDR_LINKLOCAL(&address)) continue;
      names->push_back(base::IpAddress::FromBytes(&address, true).ToString());
    }
  }
  freeifaddrs(first);
}

pki::Subject SubjectOf(const std::string& certificate) {
  const auto parsed = pki::ParseCertificates(certificate);
  return parsed.ok() ? parsed->front().subject() : pki::Subject();
}

bool NamesGrant(const pki::Subject& subject) {
  return std::ranges::find(subject.units, kGrantUnit) != subject.units.end();
}

// Also accepts an expired or revoked grant, so that its holder can be told the reason.
bool IsGrantOfCluster(access::Authenticator& grants, const std::string& certificate) {
  if (!NamesGrant(SubjectOf(certificate))) return false;
  const Status status = grants.FromCertificate(certificate).status();
  return status.ok() || status.code() == Code::kUnauthenticated;
}

std::shared_ptr<const Client> Identify(access::Authenticator* grants, const http::TlsClient& peer) {
  using access::Caller;
  auto client = std::make_shared<Client>();
  const pki::Subject subject = SubjectOf(peer.certificate);
  const std::string& name = subject.common_name;
  // A grant has only its own rights, even if tls_ca is the cluster's root CA.
  if (peer.certified && !NamesGrant(subject)) {
    client->caller = {Caller::Kind::kCertificate, name, peer.address, "", access::Role::kAdmin};
    return client;
  }
  Result<Caller> grant = Status(Code::kUnauthenticated, "this node lacks the plugin access");
  if (grants != nullptr) grant = grants->FromCertificate(peer.certificate);
  if (!grant.ok()) {
    client->caller = {Caller::Kind::kGrant, name.substr(0, name.find(':')), peer.address};
    client->refusal = Status(Code::kUnauthenticated, grant.status().message());
    return client;
  }
  client->caller = *std::move(grant);
  client->caller.address = peer.address;
  client->watch =
      grants->OnEnd(client->caller, [close = peer.disconnect](const Status&) { close(); });
  return client;
}

}  // namespace

void IdentifyClients(RemoteClients clients, http::ServerTls* tls) {
  access::Authenticator* grants = clients.grants;
  tls->identify = [grants](const http::TlsClient& peer) { return Identify(grants, peer); };
  if (grants == nullptr) return;
  tls->also_trusts = [grants](const std::string& pem) { return IsGrantOfCluster(*grants, pem); };
  if (!tls->certificate.empty() || !tls->key.empty()) return;
  utsname kernel{};
  uname(&kernel);
  clients.names.insert(clients.names.end(), {kernel.nodename, "localhost", "127.0.0.1", "::1"});
  if (clients.all_interfaces) AddInterfaceAddresses(&clients.names);
  tls->credentials = [clients = std::move(clients)] {
    std::vector<std::string> names = clients.names;
    // Look up the address each time: a node may enter its cluster long after it has begun to
    // listen.
    names.push_back(clients.membership.Look().address);
    std::erase(names, "");
    std::ranges::sort(names);
    names.erase(std::unique(names.begin(), names.end()), names.end());
    return clients.grants->ServerCredentials(names);
  };
}

}  // namespace swarm::dockerapi
