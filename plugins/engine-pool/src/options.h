// What the YAML file says of the engines.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "engine_client/reactor.h"
#include "swarm/settings.h"
#include "swarm/status.h"

namespace swarm::engine_pool {

// How engines are reached.
struct Access {
  std::optional<engine::TlsFiles> tls;
  bool plain = false;                         // TCP without TLS is permitted
  std::map<std::string, std::string> docker;  // settings of executor-docker
};

struct Options {
  std::vector<std::string> engines;  // addresses
  std::string file;                  // that names more of them; empty: none
  std::string name;                  // "host:port", whose addresses are engines; empty: none
  Access access;
};

// InvalidArgument when they do not name engines as they should.
Result<Options> ReadOptions(const Settings& settings);

bool IsRemote(const std::string& address);
// Whether this access lets the pool speak to the engine.
Status CheckTrust(const std::string& address, const Access& access);
// The same for all engines that the YAML file names.
Status CheckTrust(const Options& options);

}  // namespace swarm::engine_pool
