// What a client may send on a stream to a task. Threading: [any]; pure functions.
#pragma once

#include <memory>

#include "task_link/link.h"

namespace swarm::task_link {

// Refuses one that is too large.
Result<std::shared_ptr<const Request>> ParseRequest(const Payload& payload);
// `kind`: the start that belongs to the method that was called.
Status CheckFirstRequest(const Request& request, Request::StartCase kind);
Status CheckLaterRequest(const Request& request, bool takes_input);
bool TakesInput(const Request& first);

}  // namespace swarm::task_link
