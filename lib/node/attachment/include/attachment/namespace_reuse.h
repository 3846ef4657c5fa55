// Marks a network plugin (TaskNetworks) that can connect the task of an owner (model/namespaces.h)
// in the network namespace of the slot's earlier task. With other plugins, each such task gets a
// new namespace, and the joiners are replaced.
#pragma once

#include "swarm/export.h"

namespace swarm::attachment {

class SWARM_EXPORT NamespaceReuse {
 public:
  virtual ~NamespaceReuse() = default;
};

}  // namespace swarm::attachment
