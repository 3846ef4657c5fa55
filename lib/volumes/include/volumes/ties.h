// What ties a service to a node's data. The leader, nodes and swarmctl must agree on it.
// Threading: [any]; pure functions.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>

#include "swarmkit/v1/specs.pb.h"
#include "volumes/labels.h"

namespace swarm::volumes {

// A path of a Compose project follows this prefix in the label of a service that mounts it.
inline constexpr std::string_view kMountLabelPrefix = "swarm.mount:";

// The value of that label for a path that lies on a node.
inline std::string MountLabelValue(const std::string& node_id, const std::string& source) {
  return node_id + ":" + source;
}

inline bool IsOnLocalDisk(const std::string& driver,
                          const google::protobuf::Map<std::string, std::string>& options) {
  if (!driver.empty() && driver != "local") return false;
  const auto type = options.find("type");
  if (type == options.end()) return true;
  constexpr std::string_view kOthers[] = {"nfs",    "cifs",  "smb",  "ceph",  "glusterfs",
                                          "lustre", "davfs", "fuse", "tmpfs", "9p"};
  return std::ranges::none_of(kOthers, [&type](auto t) { return type->second.starts_with(t); });
}

inline bool IsDisposable(const docker::swarmkit::v1::ServiceSpec& spec) {
  const auto& labels = spec.annotations().labels();
  const auto policy = labels.find(std::string(kPolicyLabel));
  return policy != labels.end() && policy->second == kDisposable;
}

// Whether the service has a copy of its volumes on each of its nodes.
inline bool IsPerNode(const docker::swarmkit::v1::ServiceSpec& spec) {
  const auto& placement = spec.task().placement();
  return spec.has_global() || spec.has_global_job() || placement.max_replicas() > 0 ||
         !placement.preferences().empty();
}

}  // namespace swarm::volumes
