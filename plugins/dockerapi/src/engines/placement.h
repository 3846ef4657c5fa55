// Chooses the engine for a new container by the rules of the classic Docker Swarm: the least loaded
// engine that meets the container's conditions. On a tie, the engine with the fewest containers
// wins.
#pragma once

#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "classic/wishes.h"
#include "engines/container_info.h"
#include "swarm/status.h"
#include "swarmkit/v1/objects.pb.h"

namespace swarm::dockerapi {

class Engine;

// The objects on one engine.
struct EngineInventory {
  std::shared_ptr<Engine> engine;
  classic::pb::Node node;
  std::vector<ContainerInfo> containers;
  std::vector<std::string> images;  // IDs, and names with a tag or digest
  std::set<std::string> networks;   // names and IDs of local networks
  std::set<std::string> volumes;
  std::set<std::string> projects;  // the Compose projects that these objects belong to
};

struct Requirements {
  classic::Wishes wishes;
  std::vector<PublishedPort> ports;
  std::vector<std::string> containers;  // containers that the new container joins or links to
  // The engine must have each network, volume and project below, unless no engine has it.
  std::vector<std::string> networks;
  std::vector<std::string> volumes;
  std::string project;
  std::int64_t nano_cpus = 0;
  std::int64_t memory = 0;
};

// Returns an index into `engines`. If no engine fits, FailedPrecondition says which conditions were
// not met, and on how many engines.
Result<std::size_t> ChooseEngine(const Requirements& requirements,
                                 const std::vector<EngineInventory>& engines);

}  // namespace swarm::dockerapi
