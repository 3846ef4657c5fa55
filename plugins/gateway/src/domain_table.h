// Which service has which host and path. Threading: one user at a time.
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

// Empty outside of any stack.
std::string StackOf(const pb::Annotations& annotations);

// The first of a host's claims that has this path. It gets the requests.
const Claim& HolderOf(const std::vector<Claim>& claims, const std::string& path);

// The stack whose secrets may serve the host: that of the service with all paths, or else of the
// oldest. So a team that adds a path does not displace the certificate.
std::string OwnerOf(const std::vector<Claim>& claims);

class DomainTable {
 public:
  // Both return the hosts whose claims may have changed.
  std::vector<std::string> Put(const ServicePtr& service);
  std::vector<std::string> Remove(const std::string& service_id);

  std::vector<std::string> HostsOf(const std::string& service_id) const;
  // By host. The claims of the oldest service come first, and no host is without one.
  const std::map<std::string, std::vector<Claim>>& hosts() const { return hosts_; }
  // The services whose label cannot be read, by ID. A Docker Engine accepts any label.
  const std::map<std::string, ServicePtr>& unreadable() const { return unreadable_; }

 private:
  std::map<std::string, std::vector<Claim>> hosts_;
  std::map<std::string, std::vector<std::string>> hosts_of_services_;
  std::map<std::string, ServicePtr> unreadable_;
};

}  // namespace swarm::gateway
