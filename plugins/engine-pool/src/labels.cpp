#include "labels.h"

#include <algorithm>

#include "model/options.h"

namespace swarm::engine_pool {

std::string LabelOf(const docker::swarmkit::v1::Resource& record, const char* name) {
  const auto& labels = record.annotations().labels();
  const auto found = labels.find(name);
  return found == labels.end() ? "" : found->second;
}

void SetLabel(const char* name, const std::string& value, docker::swarmkit::v1::Resource* record) {
  auto& labels = *record->mutable_annotations()->mutable_labels();
  if (value.empty()) {
    labels.erase(name);
  } else {
    labels[name] = value;
  }
}

std::set<std::string> HostsOf(const docker::swarmkit::v1::Resource& record) {
  std::set<std::string> out;
  std::string rest = LabelOf(record, kHosts);
  while (!rest.empty()) {
    const std::size_t comma = std::min(rest.find(','), rest.size());
    if (comma > 0) out.insert(rest.substr(0, comma));
    rest.erase(0, comma + 1);
  }
  return out;
}

void SetHosts(const std::set<std::string>& hosts, docker::swarmkit::v1::Resource* record) {
  std::string text;
  for (const std::string& host : hosts) text += (text.empty() ? "" : ",") + host;
  SetLabel(kHosts, text, record);
}

bool MayHost(const docker::swarmkit::v1::Resource& record, const std::string& node_id) {
  const std::set<std::string> hosts = HostsOf(record);
  return hosts.empty() || hosts.contains(node_id);
}

void Free(docker::swarmkit::v1::Resource* record) {
  for (const char* label : {kHost, kClaim, kHostRole}) SetLabel(label, "", record);
}

bool WorkerMayHostEngines(const docker::swarmkit::v1::Node& node) {
  return option::kEngineHost.In(node.spec().annotations()).value_or(false);
}

}  // namespace swarm::engine_pool
