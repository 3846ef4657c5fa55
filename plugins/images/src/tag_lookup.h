// Asks registries what tags mean, so that the leader need not believe a worker.
// Threading: [loop].
#pragma once

#include <memory>
#include <string>

#include "registry/node_settings.h"
#include "swarm/component.h"

namespace swarm::image_sharing {

class TagLookup {
 public:
  TagLookup(ComponentContext& context, InstanceContext& host);

  // The digest is empty if the registry does not give it, or if this node may ask no registry.
  void Ask(const pb::ContainerSpec& task, Function<void(std::string digest)> done);

 private:
  ComponentContext& context_;
  InstanceContext& host_;
  const registry::NodeSettings* const settings_;
  std::unique_ptr<registry::Client> client_;  // null until it is needed, because it has a thread
};

}  // namespace swarm::image_sharing
