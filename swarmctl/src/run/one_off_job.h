// Makes the job of `swarmctl run` from a service.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "storage/local_volumes.h"

namespace swarm::ctl {

// What a template has in place of a brace that is only text.
constexpr const char* kEscapedBrace = R"({{"{"}})";

// The replica of the service whose data the job sees.
struct Replica {
  std::uint64_t slot = 1;
  std::optional<pb::Node> node;     // absent: the service has data on none
  std::vector<LocalVolume> copies;  // of the service's named volumes, on all nodes
  // Where the service has volumes without a name. Only the tasks of their slots may mount them.
  std::set<std::string> unshared_paths;
};
// Fails if the data is out of reach.
Result<Replica> ChooseReplica(Client& client, const pb::Service& service);

// The service's task as a job that gets no traffic, and that no automation acts on.
Result<pb::ServiceSpec> OneOffJob(const pb::Service& service, const Replica& replica);

}  // namespace swarm::ctl
