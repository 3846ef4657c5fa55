// A container on an engine, as far as it matters for the place of another one.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace swarm::dockerapi {

// A port on the engine's machine.
struct PublishedPort {
  std::string ip;  // "", "0.0.0.0" and "::" mean all addresses
  int number = 0;
  std::string protocol = "tcp";
};

struct ContainerInfo {
  std::string id;
  std::string name;
  std::map<std::string, std::string> labels;
  bool started = true;
  bool ended = false;
  // These count only until the container has ended.
  std::vector<PublishedPort> ports;
  std::int64_t nano_cpus = 0;
  std::int64_t memory = 0;
};

}  // namespace swarm::dockerapi
