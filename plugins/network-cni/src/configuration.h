// Networks of the Container Network Interface, as the files of a folder describe them:
// https://www.cni.dev/docs/spec
#pragma once

#include <map>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "swarm/files.h"
#include "swarm/status.h"

namespace swarm::network_cni {

using Json = nlohmann::json;

// Returns the string at `key`, or "" if there is none.
std::string TextOf(const Json& object, const char* key);

struct Configuration {
  std::string name;
  std::string version;        // of the CNI specification
  bool checks = true;         // false if "disableCheck" is set
  std::vector<Json> plugins;  // in the order of ADD; each has its "type"
};

// Accepts a list of plugins, or a single plugin.
Result<Configuration> ParseConfiguration(std::string_view text);
// The inverse of ParseConfiguration.
Json ToJson(const Configuration& configuration);

struct Configurations {
  std::map<std::string, Configuration> networks;
  std::vector<std::string> faults;  // "<file>: <why it is ignored>"
};

// [blocking] Reads the files whose names end with .conflist, .conf or .json. If two files define
// the same network name, the first file wins.
Result<Configurations> ReadConfigurations(FileSystem& files, const std::string& folder);

}  // namespace swarm::network_cni
