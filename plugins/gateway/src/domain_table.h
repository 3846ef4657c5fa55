// Records which service claims which host and path.
// Threading: one user at a time.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "domains/label.h"
#include "swarm/store.h"

namespace swarm::gateway {

using ServicePtr = std::shared_ptr<const pb::Service>;

struct Claim {
  domains::Route route;
  ServicePtr service;
  std::uint16_t mesh_port = 0;
};

// Returns the first of a host's claims with this path, which is the claim that gets the requests.
const Claim& HolderOf(const std::vector<Claim>& claims, const std::string& path);

// Returns the stack whose secrets may provide the host's certificate: the stack of the service that
// claims all paths, or else of the oldest service. Thus another stack that adds a path does not
// displace the certificate.
std::string OwnerOf(const std::vector<Claim>& claims);

class DomainTable {
 public:
  // Both return the hosts whose claims may have changed.
  std::vector<std::string> Put(const ServicePtr& service);
  std::vector<std::string> Remove(const std::string& service_id);

  std::vector<std::string> HostsOf(const std::string& service_id) const;
  // Returns the claims by host, the oldest service's first. Every host has at least one claim.
  const std::map<std::string, std::vector<Claim>>& hosts() const { return hosts_; }
  // The services whose label cannot be read, by ID. A Docker Engine accepts any label.
  const std::map<std::string, ServicePtr>& unreadable() const { return unreadable_; }

 private:
  std::map<std::string, std::vector<Claim>> hosts_;
  std::map<std::string, std::vector<std::string>> hosts_of_services_;
  std::map<std::string, ServicePtr> unreadable_;
};

}  // namespace swarm::gateway
