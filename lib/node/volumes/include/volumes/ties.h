// The rules that tie a service to a node's data. The leader, nodes and swarmctl must agree on them.
// Threading: [any]; pure functions.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>

#include "project/labels.h"
#include "swarmkit/v1/specs.pb.h"
#include "volumes/labels.h"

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

// `policy` is a value of the label swarm.volumes, such as kDisposable.
inline bool HasPolicy(const docker::swarmkit::v1::Annotations& service, std::string_view policy) {
  const auto found = service.labels().find(std::string(kPolicyLabel));
  return found != service.labels().end() && found->second == policy;
}

inline bool IsDisposable(const docker::swarmkit::v1::ServiceSpec& spec) {
  return HasPolicy(spec.annotations(), kDisposable);
}

// Whether the service has a copy of its volumes on each of its nodes.
inline bool IsPerNode(const docker::swarmkit::v1::ServiceSpec& spec) {
  const auto& placement = spec.task().placement();
  return spec.has_global() || spec.has_global_job() || placement.max_replicas() > 0 ||
         !placement.preferences().empty();
}

// Whether a slot may briefly have two tasks with the definition `task`: the user has chosen no
// update order, and no data would get a second writer.
inline bool MayOverlap(const docker::swarmkit::v1::ServiceSpec& spec,
                       const docker::swarmkit::v1::TaskSpec& task) {
  const auto needs_one_user = [&spec](const docker::swarmkit::v1::Mount& mount) {
    return mount.type() == docker::swarmkit::v1::Mount::CLUSTER ||
           (!mount.readonly() && !mount.source().empty() && !IsDisposable(spec));
  };
  return !spec.has_update() && std::ranges::none_of(task.container().mounts(), needs_one_user);
}

// Whether a drain starts the replacement of the service's last serving replica first. A service
// with one replica may rely on never running twice.
inline bool KeepsLastReplica(const docker::swarmkit::v1::ServiceSpec& spec,
                             const docker::swarmkit::v1::TaskSpec& task) {
  return spec.replicated().replicas() > 1 && MayOverlap(spec, task);
}

// Returns whether the task of a Compose project that moves to the project's node starts on its new
// node before it stops on the old node. No user has asked for that move, so it must cause no
// downtime, unless the task's data or an update policy requires that the old task stops first.
inline bool MovesWithoutGap(const docker::swarmkit::v1::ServiceSpec& spec) {
  return project::HasNodeLabel(spec) && spec.replicated().replicas() == 1 &&
         MayOverlap(spec, spec.task());
}

}  // namespace swarm::volumes
