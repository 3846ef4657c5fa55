// What a Compose file asks of a cluster: networks, secrets, configs and services, with the names
// and labels that Docker's client gives them.
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "compose/project.h"
#include "manager/client.h"
#include "swarm/status.h"

namespace swarm::ctl::compose {

inline constexpr const char* kNamespace = "com.docker.stack.namespace";

struct StackNetwork {
  bool external = false;
  pb::NetworkSpec spec;  // with the name; the rest only if it is the stack's own
};

// A secret or a config.
struct StackFile {
  bool external = false;
  std::string name;
  std::string data;
  std::string driver;      // of secrets; has the data then
  std::string templating;  // "golang"
  std::map<std::string, std::string> labels;
};

struct StackService {
  // Networks are named, and secrets and configs are known by their keys in the file.
  pb::ServiceSpec spec;
  // Services it needs first, by their keys, each with "service_started", "service_healthy" or
  // "service_completed_successfully".
  std::map<std::string, std::string> needs;
};

struct Stack {
  std::string name;
  std::map<std::string, StackNetwork> networks;  // by key, like the others
  std::map<std::string, StackFile> secrets;
  std::map<std::string, StackFile> configs;
  std::vector<std::pair<std::string, StackService>> services;  // after those they need
  // The key of the only service on the network "default", if the files do not define that network
  // and the service has no other one.
  std::string alone_on_default;
  std::vector<std::string> warnings;
};

// `name`: empty for that in the file.
Result<Stack> ToStack(const Project& project, const std::string& name, const Sources& sources);

// One service. `scope`: the stack's name, with which names begin.
Result<StackService> ToService(const config::Node& service, const std::string& key,
                               const config::Node& root, const std::string& scope,
                               std::vector<std::string>* warnings);

// The words of a command line, as a shell takes them.
Result<std::vector<std::string>> SplitCommand(const std::string& text);

}  // namespace swarm::ctl::compose
