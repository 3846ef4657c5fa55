#include "node/given_name.h"

#include "base/node_name.h"

namespace swarm::node {

Status CheckGivenName(const config::NodeConfig& config, const std::string& name) {
  if (name.empty() || name == config.node.hostname) return {};
  if (!base::IsNodeName(name)) return {Code::kInvalidArgument, base::kNodeNameRule};
  if (config.node.hostname.empty()) return {};
  return {Code::kInvalidArgument,
          "this node cannot be called " + name + ", because it is configured to be called " +
              config.node.hostname +
              "\nhint: change or remove node.hostname (--hostname), and restart swarmd"};
}

Status SaveGivenName(FileSystem& files, const config::NodeConfig& config, const std::string& name) {
  if (name.empty()) return {};
  return WriteFileAtomically(files, config.node.state_dir + kGivenNameFile, name + "\n", 0600);
}

std::string ChosenName(FileSystem& files, const config::NodeConfig& config) {
  if (!config.node.hostname.empty()) return config.node.hostname;
  const auto text = ReadFile(files, config.node.state_dir + kGivenNameFile);
  return text.ok() ? text->substr(0, text->find('\n')) : "";
}

}  // namespace swarm::node
