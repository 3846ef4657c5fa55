// The internal ports of the routing mesh, through which the nodes' HAProxy instances reach services
// with a domain. These mesh ports come from the same pool as the published TCP ports. A target is
// the container port to which a domain leads. This class does no I/O.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <tuple>
#include <vector>

#include "domains/label.h"
#include "domains/protection.h"
#include "mesh/ports.h"
#include "serial.h"
#include "swarm/status.h"

namespace swarm::allocator {

namespace pb = ::docker::swarmkit::v1;

class DomainPorts {
 public:
  // `numbers` is the pool of TCP port numbers.
  explicit DomainPorts(const Serial<std::uint32_t>& numbers) : numbers_(numbers) {}

  // Allocates a port for each target of the service's domains. The service keeps the ports that it
  // still needs, and the rest are freed. After a failure it may hold some of the new ports.
  Result<mesh::MeshPorts> Allocate(const pb::Service& service);
  void Restore(const pb::Service& service);
  // Call this after Restore of all services. In a conflict, a published port keeps its number: a
  // leader that does not know mesh ports may have assigned that number.
  void Resume();
  // Returns whether the service had any ports.
  bool FreeService(const std::string& id);

  // Records a task's mesh ports. The task receives traffic on them until it exits, even if its
  // service has freed them. No other service gets the ports meanwhile, because its requests would
  // reach that task.
  void NoteTask(const std::string& id, const std::string& service_id, const pb::Endpoint& endpoint);
  void FreeTask(const std::string& id) { SetUses(id, {}); }

 private:
  // A port number, its service and its target. The target is 0 for a port in mode `host`.
  using Use = std::tuple<std::uint16_t, std::string, std::uint16_t>;

  void NoteHostPorts(const pb::Service& service);
  void SetUses(const std::string& user, std::vector<Use> uses);
  Status MoveForProtection(const pb::Service& service, mesh::MeshPorts* held);
  // Both allocate a port number, or return 0 if none is free. ReuseTaskPort reuses a number that
  // the service's tasks have for this target. TakeUnusedPort takes a number that nothing uses.
  std::uint16_t ReuseTaskPort(const std::string& service_id, std::uint16_t target);
  std::uint16_t TakeUnusedPort(const pb::Service& service, std::uint16_t target);

  Serial<std::uint32_t> numbers_;
  std::map<std::string, mesh::MeshPorts> ports_;  // by service
  // The routes and the protection that each service had at its last allocation, by service ID.
  std::map<std::string, std::vector<domains::Route>> routes_;
  std::map<std::string, domains::Protection> protections_;
  std::map<std::string, std::vector<Use>> uses_of_;  // by task ID or service ID
  std::map<Use, std::size_t> uses_;                  // how many tasks and services share each use
};

}  // namespace swarm::allocator
