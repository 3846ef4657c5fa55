// Makes the job of `swarmctl run` from a service.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "storage/local_volumes.h"

namespace swarm::ctl {

// The Go template that produces a literal "{".
constexpr const char* kEscapedBrace = R"({{"{"}})";

// The replica of the service whose data the job sees.
struct Replica {
  std::uint64_t slot = 1;
  std::optional<pb::Node> node;     // empty if the job may run on any node
  std::vector<LocalVolume> copies;  // of the service's named volumes, on all nodes
  // The paths of the service's anonymous volumes. Only the tasks of their own slots may mount them.
  std::set<std::string> unshared_paths;
  bool has_data = false;  // whether the node was chosen for the service's volumes or folders
};
// Fails if the data's node does not accept tasks, or no longer has the data. `deployed` is the
// service as the leader knows it, which may lack mounts or be empty.
Result<Replica> ChooseReplica(Client& client, const pb::Service& service,
                              const pb::ServiceSpec& deployed);

// Returns a job with the service's task spec. The job gets no traffic, and automation ignores it.
Result<pb::ServiceSpec> OneOffJob(const pb::Service& service, const Replica& replica);

}  // namespace swarm::ctl
