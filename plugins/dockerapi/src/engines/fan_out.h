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

// Begins at once, and yields a reply or an error of each engine, in their order. Engines that did
// not answer the last time get only a second. Once `suffices` returns true for a reply, those that
// are still missing count as cancelled.
Future<EngineReplies> FanOut(AsyncScope& scope, const std::vector<EnginePtr>& engines,
                             const Request& request, Duration timeout,
                             std::function<bool(const EngineReply&)> suffices = nullptr);
// Asks all engines, with the QuickTimeout.
Future<EngineReplies> FanOut(Engines& engines, const Request& request);

// Returns the object in a reply. Errors name the engine.
Result<Json> ObjectIn(const EngineReply& reply);
// Returns the objects of the list that a reply is, or that it has in the field `list`. Entries
// without the text `key` are skipped. Errors name the engine.
Result<std::vector<Json>> ListIn(const EngineReply& reply, const char* key = "Id",
                                 const char* list = "");
// Returns the strings in the list `name`, and skips its other entries.
std::vector<std::string> StringListIn(const Json& object, const char* name);

// Returns the error of the first engine that refuses, or OK.
Status FirstRefusal(const EngineReplies& replies);
// Returns " (db8 does not answer)" or "". It also names lost engines, which were not asked.
std::string UnresponsiveNote(const Engines& engines, const EngineReplies& replies);
// Returns the error for a request that no engine has answered. `failures` are of those that were
// asked.
Status NoEngineAnswers(const Engines& engines, std::vector<std::string> failures);

}  // namespace swarm::dockerapi
