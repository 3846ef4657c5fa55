// Makes the nodes fetch the newest images of a stack's tags, without restarting anything.
#pragma once

#include <cstddef>

#include "builder/cluster_tags.h"
#include "cli/command.h"
#include "convert/stack.h"

namespace swarm::ctl {

struct PullOptions {
  bool only_missing = false;
  bool skips_buildable = false;
  bool ignores_failures = false;
  bool dry_run = false;
  std::size_t most_at_once = 8;
};

// Pulls on the nodes where the services run, or will probably run.
Status PullImages(Invocation& run, const convert::Stack& stack, const PullOptions& options);

// Reads the tags for a deployment. Under `compose`, a tag that must always be pulled, and whose
// registry does not answer this machine, is first pulled by the nodes. Fails if they cannot.
Result<ClusterTags> ReadTagsAfterPulls(Invocation& run, const convert::Stack& stack);

}  // namespace swarm::ctl
