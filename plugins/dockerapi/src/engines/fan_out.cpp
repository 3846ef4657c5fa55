#include "engines/fan_out.h"

#include <algorithm>
#include <utility>

#include "base/json.h"
#include "base/strings.h"

namespace swarm::dockerapi {
namespace {

constexpr Duration kUnresponsiveTimeout = std::chrono::seconds(1);

struct FanOutState {
  Request request;
  std::function<bool(const EngineReply&)> suffices;
  EngineReplies replies;
  std::size_t outstanding = 0;
  Function<void(EngineReplies)> done;
};

Async<Status> CollectReply(std::shared_ptr<FanOutState> state, std::size_t index, EnginePtr engine,
                           Duration timeout) {
  // A slow call cannot finish within kUnresponsiveTimeout, so first check whether the engine has
  // recovered.
  if (engine->unresponsive() && timeout == kLongTimeout) {
    const Request probe = MakeRequest("GET", "/info");
    co_await engine->Send(probe, kUnresponsiveTimeout);
  }
  if (engine->unresponsive()) timeout = kUnresponsiveTimeout;
  engine::Reply reply = co_await engine->Send(state->request, timeout);
  if (state->outstanding == 0) co_return Status::Ok();
  state->replies[index].reply = std::move(reply);
  --state->outstanding;
  if (state->suffices && state->suffices(state->replies[index])) state->outstanding = 0;
  if (state->outstanding == 0) state->done(std::move(state->replies));
  co_return Status::Ok();
}

}  // namespace

Future<EngineReplies> FanOut(AsyncScope& scope, const std::vector<EnginePtr>& engines,
                             const Request& request, Duration timeout,
                             std::function<bool(const EngineReply&)> suffices) {
  Future<EngineReplies> out;
  const auto state = std::make_shared<FanOutState>();
  *state = {request, std::move(suffices), {}, engines.size(), out.Callback()};
  engine::Reply unneeded;
  unneeded.failure = engine::Failure::kCancelled;
  unneeded.status = Status(Code::kCancelled, "the answer was not needed");
  for (const EnginePtr& engine : engines) state->replies.push_back({engine, unneeded});
  if (engines.empty()) state->done(EngineReplies());
  // Calls keep running even if their replies are no longer needed, so that their connections stay
  // open.
  for (std::size_t i = 0; i < engines.size(); ++i) {
    scope.Spawn(CollectReply(state, i, engines[i], timeout));
  }
  return out;
}

Future<EngineReplies> FanOut(Engines& engines, const Request& request) {
  return FanOut(engines.scope(), engines.Ready(), request, QuickTimeout(engines));
}

Result<Json> ObjectIn(const EngineReply& reply) {
  if (!reply.reply.ok()) return reply.reply.status;
  Json object = base::ParseJson(reply.reply.body);
  if (!object.is_object()) return reply.engine->Unreadable(reply.reply);
  return object;
}

Result<std::vector<Json>> ListIn(const EngineReply& reply, const char* key, const char* list) {
  if (!reply.reply.ok()) return reply.reply.status;
  Json body = base::ParseJson(reply.reply.body);
  if (*list != '\0' && !body.is_object()) return reply.engine->Unreadable(reply.reply);
  Json& entries = *list == '\0' ? body : body[list];
  // Go writes an empty list as null.
  if (!entries.is_array() && !entries.is_null()) return reply.engine->Unreadable(reply.reply);
  std::vector<Json> out;
  for (Json& entry : entries) {
    if (!TextIn(entry, key).empty()) out.push_back(std::move(entry));
  }
  if (out.size() < entries.size()) {
    Status why = reply.engine->Unreadable(reply.reply);
    if (out.empty()) return why;
  }
  return out;
}

std::vector<std::string> StringListIn(const Json& object, const char* name) {
  std::vector<std::string> out;
  const Json* list = FindField(object, name);
  if (list == nullptr || !list->is_array()) return out;
  for (const Json& entry : *list) {
    if (entry.is_string()) out.push_back(entry.get<std::string>());
  }
  return out;
}

Status FirstRefusal(const EngineReplies& replies) {
  for (const auto& [engine, reply] : replies) {
    if (reply.http_status < 400) continue;
    const std::string who = replies.size() > 1 ? engine->name() + ": " : "";
    return {reply.status.code(), who + reply.engine_message};
  }
  return Status::Ok();
}

std::string UnresponsiveNote(const Engines& engines, const EngineReplies& replies) {
  std::vector<std::string> names;
  for (const auto& [engine, reply] : replies) {
    if (reply.http_status != 0 || reply.failure == engine::Failure::kCancelled) continue;
    names.push_back(engines.NameOf(*engine));
  }
  for (const PooledEngine& other : engines.unusable()) {
    if (other.state == PooledEngine::State::kLost) names.push_back(other.address);
  }
  if (names.empty()) return "";
  return " (" + base::Join(names, ", ") + (names.size() == 1 ? " does" : " do") + " not answer)";
}

Status NoEngineAnswers(const Engines& engines, std::vector<std::string> failures) {
  constexpr std::size_t kMostNamed = 10;
  for (const PooledEngine& other : engines.unusable()) {
    failures.push_back("engine " + other.address + ": " + other.reason);
  }
  if (failures.size() > kMostNamed) {
    failures.resize(kMostNamed);
    failures.emplace_back("`docker info` names the others");
  }
  return {Code::kUnavailable,
          "no engine answers" + (failures.empty() ? "" : ": " + base::Join(failures, "; "))};
}

}  // namespace swarm::dockerapi
