// Decides how the cluster gets a copy of a project's path, and reuses the copies that it has.
#pragma once

#include <string>

#include "stacks/mount_facts.h"
#include "stacks/project_copy.h"

namespace swarm::ctl {

enum class CopySupport : unsigned char { kNoNode, kSomeNodes, kAllNodes };

// Returns which of the nodes that the service may use can mount an image's files. Docker Engines,
// earlier releases and the executor `process` cannot.
CopySupport SupportOfCopies(const MountFacts& facts, const pb::ServiceSpec& spec);
// Whether some node can mount a folder within a volume, which an older Docker Engine cannot.
bool SupportsSubpaths(const MountFacts& facts);

// Returns the reference of the copy that the stored service mounts at `target`, if that has this
// content and the cluster still has it. Otherwise returns "".
std::string UnchangedCopy(const MountFacts& facts, const pb::ServiceSpec& spec,
                          const std::string& target, const CopyContent& content);

// Returns the files as a volume gets them. A single file gets the name `file_name`.
volumes::CopiedFiles FilesToDeliver(const CopyContent& content, const std::string& file_name);

}  // namespace swarm::ctl
