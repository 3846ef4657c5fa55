// The rules that tie a service to a node's data. The leader, nodes and swarmctl must agree on them.
// Threading: [any]; pure functions.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>

#include "swarmkit/v1/specs.pb.h"

namespace swarm::volumes {

inline bool IsOnLocalDisk(const std::string& driver,
                          const google::protobuf::Map<std::string, std::string>& options) {
  if (!driver.empty() && driver != "local") return false;
  const auto type = options.find("type");
  if (type == options.end()) return true;
  constexpr std::string_view kOthers[] = {"nfs",    "cifs",  "smb",  "ceph",  "glusterfs",
                                          "lustre", "davfs", "fuse", "tmpfs", "9p"};
  return std::ranges::none_of(kOthers, [&type](auto t) { return type->second.starts_with(t); });
}

// Returns whether a clean path belongs to the system, as a socket does, and so holds no task's
// data.
inline bool IsSystemPath(const std::string& path) {
  const auto is_within = [](const std::string& inner, const std::string& outer) {
    return outer == "/" || inner == outer || inner.starts_with(outer + "/");
  };
  for (const char* system : {"/dev", "/proc", "/sys", "/etc/localtime"}) {
    if (is_within(path, system)) return true;
  }
  // Paths that overlap a Docker Engine's data count too. They cannot be given bind options, because
  // those imply private propagation, which the engine refuses there.
  constexpr const char* kEngineData = "/var/lib/docker";
  return path.ends_with(".sock") || is_within(path, kEngineData) || is_within(kEngineData, path);
}

// Whether a bind mount of this clean path counts as data that ties a task to its node. /run does
// not, because a boot empties it.
inline bool MayHoldData(const std::string& path) {
  const std::string folder = path + "/";
  return !IsSystemPath(path) && path != "/tmp" && !folder.starts_with("/run/") &&
         !folder.starts_with("/var/run/");
}

// Returns whether an image's VOLUME at this clean path is for temporary files. A VOLUME below such
// a path may hold data.
inline bool IsScratchTarget(std::string_view target) {
  return target == "/tmp" || target == "/run" || target == "/var/run";
}

// Whether the service has a copy of its volumes on each of its nodes.
inline bool IsPerNode(const docker::swarmkit::v1::ServiceSpec& spec) {
  const auto& placement = spec.task().placement();
  return spec.has_global() || spec.has_global_job() || placement.max_replicas() > 0 ||
         !placement.preferences().empty();
}

}  // namespace swarm::volumes
