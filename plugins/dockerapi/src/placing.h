// Chooses the engine of a new container by the rules of the classic Docker Swarm: first by
// conditions, then the least loaded one, then the one with the fewest containers.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "classic/wishes.h"
#include "swarm/status.h"
#include "swarmkit/v1/objects.pb.h"

namespace swarm::dockerapi {

// Of the engine's machine.
struct HostPort {
  std::string ip;  // empty, "0.0.0.0" and "::": all
  int number = 0;
  std::string protocol = "tcp";
};

// One that an engine has.
struct Resident {
  std::string id;
  std::string name;
  std::map<std::string, std::string> labels;
  bool ended = false;
  bool begun = true;  // false: it was never started
  // Of those that have not ended:
  std::vector<HostPort> ports;
  std::int64_t nano_cpus = 0;
  std::int64_t memory = 0;
};

struct Site {
  ::docker::swarmkit::v1::Node node;
  std::vector<Resident> containers;
  std::vector<std::string> images;  // IDs, and names with tag or digest
  std::set<std::string> networks;   // local ones, by names and IDs
  std::set<std::string> volumes;
  std::set<std::string> projects;  // of Compose, of which something is there
};

struct Needs {
  classic::Wishes wishes;
  std::vector<HostPort> ports;
  std::vector<std::string> containers;  // that it joins or links to
  // Where there are such networks and volumes. Those that no engine has do not count.
  std::vector<std::string> networks;
  std::vector<std::string> volumes;
  std::string project;  // likewise
  std::int64_t nano_cpus = 0;
  std::int64_t memory = 0;
};

// The place in `sites`. FailedPrecondition says which conditions were not met, and on how many
// engines.
Result<std::size_t> Choose(const Needs& needs, const std::vector<Site>& sites);

}  // namespace swarm::dockerapi
