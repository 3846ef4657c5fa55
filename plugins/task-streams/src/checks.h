// What a client may ask, and of which tasks. Threading: [any]; pure functions.
#pragma once

#include <memory>
#include <string>

#include "swarm/status.h"
#include "swarm/store.h"
#include "task_link/link.h"

namespace swarm::task_streams {

using task_link::Request;

// Refuses one that is too large.
Result<std::shared_ptr<const Request>> ParseRequest(const Payload& payload);
// `kind`: the start that belongs to the method that was called.
Status CheckFirstRequest(const Request& request, Request::StartCase kind);
Status CheckLaterRequest(const Request& request, bool takes_input);
bool TakesInput(const Request& first);

struct Target {
  std::string node_id;
  std::string node_name;
};
// The node of the request's task or volume. An error says why there is no point in asking it.
Result<Target> FindTarget(const Reader& store, const Request& first);

}  // namespace swarm::task_streams
