// The location of a project's path in the cluster. Each service that mounts the path records the
// location in a label. Later deployments follow the label, from whatever machine and folder they
// run.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "convert/stack.h"
#include "model/mount.h"
#include "stacks/mount_facts.h"

namespace swarm::ctl {

struct MountLocation {
  enum class Kind : unsigned char {
    kNone,
    kCopied,           // a read-only copy in an image; see project_copy.h
    kShipped,          // a read-only copy in secrets, for nodes without images; see shipping.h
    kShippedWritable,  // release 0.5.0 shipped it although the project mounts it writable
    kEmpty,            // an empty folder that no service writes
    kVolume,
    kCopiedVolume,  // a volume that gets the project's files, and their later changes
    kBind,
  };
  Kind kind = Kind::kNone;
  // Only for kBind. The ID is empty if no single node is known to have the data.
  std::string node_id{};
  std::string source{};

  bool is_copy() const {
    return kind == Kind::kCopied || kind == Kind::kShipped || kind == Kind::kShippedWritable;
  }
  bool is_volume() const { return kind == Kind::kVolume || kind == Kind::kCopiedVolume; }
  bool has_data() const { return is_volume() || kind == Kind::kBind; }
  bool operator==(const MountLocation&) const = default;
};

// By the paths in the project, such as "./data".
using MountLocations = std::map<std::string, MountLocation>;

MountLocations LabelledLocations(const pb::ServiceSpec& spec);
void LabelLocation(const std::string& path, const MountLocation& location, pb::ServiceSpec* spec);

// Returns the name of the volume or secret for a path, such as "shop_data.1a2b3c4d". The result
// must never change between releases.
std::string NameForPath(const std::string& stack, const std::string& path);
// The two kinds of volume have different names, because only the name outlives `stack rm`.
std::string NameOfVolume(const std::string& stack, const std::string& path,
                         MountLocation::Kind kind);

// Returns the stored mount for `bind` if it has no location label, because it was deployed with
// Docker's client or by an earlier swarmctl.
std::optional<model::Mount> UnlabelledBind(const MountFacts& facts, const pb::ServiceSpec& spec,
                                           const convert::Bind& bind);

// Returns the location of one mount of a service, judging only by that service's stored version.
MountLocation StoredLocation(const MountFacts& facts, const pb::ServiceSpec& spec,
                             const convert::Bind& bind);

// Returns the locations according to the stack's stored services, or else according to the volumes
// and folders that removed services left behind. A path has several locations only if these
// disagree.
std::multimap<std::string, MountLocation> EarlierLocations(const convert::Stack& stack,
                                                           const MountFacts& facts);

}  // namespace swarm::ctl
