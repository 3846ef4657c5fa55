// Describes a change of the store in the form of Docker's events: a type, an action, an object, and
// attributes with the new values.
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
  // Includes the object's name. An update also has pairs such as "replicas.old" and "replicas.new",
  // if the event carries the previous object.
  std::map<std::string, std::string> attributes;
};

// Returns nothing for an event that is not reported to users, such as a change of an internal
// secret. Threading: [any].
std::optional<Change> Describe(const ::docker::swarmkit::v1::WatchMessage::Event& event);

}  // namespace swarm::changes
