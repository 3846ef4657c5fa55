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

// The text at `key`, or "" if there is none.
std::string TextOf(const Json& object, const char* key);

struct Configuration {
  std::string name;
  std::string version;  // of the interface
  bool checks = true;
  std::vector<Json> plugins;  // in the order of ADD; each has its "type"
};

// A list of plugins, or one plugin alone.
Result<Configuration> ParseConfiguration(std::string_view text);
// What ParseConfiguration reads.
Json ToJson(const Configuration& configuration);

struct Configurations {
  std::map<std::string, Configuration> networks;
  std::vector<std::string> faults;  // "<file>: <why it is ignored>"
};

// [blocking] Files whose names end with .conflist, .conf or .json. If two have the same name, the
// first file counts.
Result<Configurations> ReadConfigurations(FileSystem& files, const std::string& folder);

}  // namespace swarm::network_cni
