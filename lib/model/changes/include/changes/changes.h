// What a change of the store means to people, as Docker's events have it: a type, an action, an
// object, and attributes that say what is new.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "swarmkit/v1/watch.pb.h"

namespace swarm::changes {

struct Change {
  std::string type;    // "service"
  std::string action;  // "create", "update" or "remove"
  std::string id;
  // With the name. Of an update also "replicas.old" and "replicas.new" and so on, if the event has
  // what was before.
  std::map<std::string, std::string> attributes;
};

// Nothing for what only concerns the managers. Threading: [any].
std::optional<Change> Describe(const ::docker::swarmkit::v1::WatchMessage::Event& event);

}  // namespace swarm::changes
