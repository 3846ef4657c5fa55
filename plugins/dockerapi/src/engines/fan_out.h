// Sends one request to several engines at once, and reads their replies.
#pragma once

#include <chrono>
#include <functional>
#include <string>
#include <vector>

#include "engines/engines.h"

namespace swarm::dockerapi {

// Returns the timeout for calls that an engine answers at once. It is short in a pool, where an
// engine that hangs delays the replies of the others.
inline Duration QuickTimeout(const Engines& engines) {
  return std::chrono::seconds(engines.pooled() ? 3 : 10);
}

struct EngineReply {
  EnginePtr engine;
  engine::Reply reply;
};
using EngineReplies = std::vector<EngineReply>;

// Sends the request to all `engines` now, and yields one reply or error per engine, in their order.
// An engine that failed to answer its last call gets a timeout of only one second. Once `suffices`
// returns true for a reply, the outstanding replies count as cancelled.
Future<EngineReplies> FanOut(AsyncScope& scope, const std::vector<EnginePtr>& engines,
                             const Request& request, Duration timeout,
                             std::function<bool(const EngineReply&)> suffices = nullptr);
// Asks all engines, with the QuickTimeout.
Future<EngineReplies> FanOut(Engines& engines, const Request& request);

// Returns the object in a reply. Errors name the engine.
Result<Json> ObjectIn(const EngineReply& reply);
// Returns the objects in a reply. The reply is an array, or has an array in the field `list`.
// Entries without a string field `key` are skipped. Errors name the engine.
Result<std::vector<Json>> ListIn(const EngineReply& reply, const char* key = "Id",
                                 const char* list = "");
// Returns the strings in the list `name`, and skips its other entries.
std::vector<std::string> StringListIn(const Json& object, const char* name);

// Returns the first error response among the replies, or OK.
Status FirstRefusal(const EngineReplies& replies);
// Returns a suffix for errors that names the engines without a reply, such as " (db8 does not
// answer)", or "". It also names the pool's lost engines, which were not asked.
std::string UnresponsiveNote(const Engines& engines, const EngineReplies& replies);
// Returns the error for a request that no engine has answered. `failures` are the errors of the
// engines that were asked.
Status NoEngineAnswers(const Engines& engines, std::vector<std::string> failures);

}  // namespace swarm::dockerapi
