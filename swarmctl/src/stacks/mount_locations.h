// Where a path of a project lies in the cluster. Each service that mounts the path has a label that
// says so, and later deployments follow it, from whatever machine and folder they come.
#pragma once

#include <map>
#include <string>

#include "convert/stack.h"
#include "stacks/mount_facts.h"

namespace swarm::ctl {

struct MountLocation {
  enum class Kind : unsigned char {
    kNone,
    kShipped,
    kShippedWritable,  // a file that travels although the project mounts it writable
    kEmpty,            // an empty folder that no service writes
    kVolume,
    kBind,
  };
  Kind kind = Kind::kNone;
  // Only for kBind. The ID is empty if no single node is known to have the data.
  std::string node_id{};
  std::string source{};

  bool has_data() const { return kind == Kind::kVolume || kind == Kind::kBind; }
  bool operator==(const MountLocation&) const = default;
};

// By the paths in the project, such as "./data".
using MountLocations = std::map<std::string, MountLocation>;

MountLocations LabelledLocations(const pb::ServiceSpec& spec);
void LabelLocation(const std::string& path, const MountLocation& location, pb::ServiceSpec* spec);

// The name of the volume or secret for a path, such as "shop_data.1a2b3c4d". It must never change
// between releases.
std::string NameForPath(const std::string& stack, const std::string& path);

// Returns the stored mount for `bind`, if a deployment with earlier defaults or Docker's client
// wrote it. Otherwise it returns null.
const pb::Mount* UnlabelledBind(const MountFacts& facts, const pb::ServiceSpec& spec,
                                const convert::Bind& bind);

// The location for one mount of a service, by that service's stored version alone.
MountLocation StoredLocation(const MountFacts& facts, const pb::ServiceSpec& spec,
                             const convert::Bind& bind);

// The locations by the stack's stored services, or else by the volumes and folders that removed
// services have left. A path has several only if those disagree.
std::multimap<std::string, MountLocation> EarlierLocations(const convert::Stack& stack,
                                                           const MountFacts& facts);

}  // namespace swarm::ctl
