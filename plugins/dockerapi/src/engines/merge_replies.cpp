#include "engines/merge_replies.h"

#include <algorithm>
#include <map>
#include <utility>

#include "base/json.h"
#include "engines/create_request.h"
#include "engines/engine_api.h"

namespace swarm::dockerapi {
namespace {

void MergeJson(const Json& part, Json* whole) {
  if (whole->is_null()) {
    *whole = part;
  } else if (part.is_array() && whole->is_array()) {
    whole->insert(whole->end(), part.begin(), part.end());
  } else if (part.is_object() && whole->is_object()) {
    for (const auto& [key, value] : part.items()) MergeJson(value, &(*whole)[key]);
  } else if (part.is_number_integer() && whole->is_number_integer()) {
    std::int64_t sum = 0;
    if (!__builtin_add_overflow(whole->get<std::int64_t>(), part.get<std::int64_t>(), &sum)) {
      *whole = sum;
    }
  }
}

// Returns an array of the networks or volumes in the replies for which `wanted` returns true. A
// name that exists on several engines is prefixed with its engine: "db7/data".
Json MergeNamedObjects(const Engines& engines, const EngineReplies& replies, const char* list,
                       const std::function<bool(const Json&)>& wanted,
                       std::vector<std::string>* failures) {
  Json out = Json::array();
  std::vector<const Engine*> owners;
  std::map<std::string, int> counts;
  for (const EngineReply& reply : replies) {
    auto objects = ListIn(reply, "Name", list);
    if (!objects.ok()) {
      failures->push_back(objects.status().message());
      continue;
    }
    for (Json& object : *objects) {
      if (!wanted(object)) continue;
      ++counts[TextIn(object, "Name")];
      owners.push_back(reply.engine.get());
      out.push_back(std::move(object));
    }
  }
  for (std::size_t i = 0; i < owners.size(); ++i) {
    const std::string name = TextIn(out[i], "Name");
    if (counts[name] > 1) out[i]["Name"] = engines.NameOf(*owners[i]) + "/" + name;
  }
  return out;
}

// Builds /info for a pool. The engines are listed in DriverStatus, whose rows clients print.
Json InfoOfPool(const Engines& engines, const EngineReplies& replies) {
  Json out = {{"Driver", "engines"}, {"DriverStatus", Json::array()}, {"Warnings", Json::array()}};
  const auto row = [&out](const std::string& name, const std::string& text) {
    out["DriverStatus"].push_back(Json::array({name, text}));
  };
  for (const char* count : {"Containers", "ContainersRunning", "ContainersPaused",
                            "ContainersStopped", "Images", "NCPU", "MemTotal"}) {
    out[count] = 0;
    for (const auto& [engine, reply] : replies) {
      if (reply.ok()) out[count] = AmountIn(out, count) + AmountIn(engine->info(), count);
    }
  }
  for (const EngineReply& reply : replies) {
    const std::string& name = engines.NameOf(*reply.engine);
    if (const auto info = ObjectIn(reply); info.ok()) {
      row(name, "ready, " + reply.engine->address() + ", " +
                    std::to_string(AmountIn(*info, "Containers")) + " containers, Docker " +
                    TextIn(*info, "ServerVersion"));
    } else {
      row(name, "silent, " + reply.engine->address());
      out["Warnings"].push_back(
          "WARNING: engine " + name +
          " is left out, because it does not answer: " + info.status().message());
    }
  }
  for (const PooledEngine& other : engines.unusable()) {
    const char* state = other.state == PooledEngine::State::kReady  ? "ready, "
                        : other.state == PooledEngine::State::kLost ? "lost, "
                                                                    : "pending, ";
    row(other.address, state + other.reason);
    out["Warnings"].push_back("WARNING: engine " + other.address +
                              " cannot be used: " + other.reason);
  }
  return out;
}

}  // namespace

Status MergeReplies(const Engines& engines, const EngineReplies& replies, Json* whole) {
  SWARM_RETURN_IF_ERROR(FirstRefusal(replies));
  std::vector<std::string> failures;
  for (const auto& [engine, reply] : replies) {
    if (!reply.ok()) {
      failures.push_back(reply.status.message());
    } else if (const Json part = base::ParseJson(reply.body); part.type() == whole->type()) {
      MergeJson(part, whole);
    } else if (reply.http_status == 200 && !part.is_null()) {  // other successes have no body
      failures.push_back(engine->Unreadable(reply).message());
    }
  }
  return failures.size() < replies.size() ? Status::Ok()
                                          : NoEngineAnswers(engines, std::move(failures));
}

void SortByAge(std::vector<Json>* objects) {
  // Force Created to be a number, or clients could not parse the list.
  for (Json& object : *objects) object["Created"] = NumberIn(object, "Created");
  std::stable_sort(objects->begin(), objects->end(), [](const Json& a, const Json& b) {
    return NumberIn(a, "Created") > NumberIn(b, "Created");
  });
}

Async<Status> MergeFromEngines(Engines& engines, const Request& request, Json* whole) {
  if (!engines.any()) co_return Status::Ok();
  const auto replies = co_await FanOut(engines.scope(), engines.Ready(), request, kLongTimeout);
  co_return MergeReplies(engines, replies, whole);
}

Async<Result<Json>> ListLocalNetworks(Engines& engines, const Request& request) {
  const EngineReplies replies = co_await FanOut(engines, request);
  // Every engine has the networks bridge, host and none. Show each only once, unless the request
  // has the filter `type`.
  const bool by_type = FindField(base::ParseJson(request.Query("filters")), "type") != nullptr;
  std::set<std::string> predefined;
  const auto wanted = [&](const Json& network) {
    const std::string name = TextIn(network, "Name");
    return TextIn(network, "Scope") == "local" &&
           (by_type || !IsPredefinedNetworkName(name) || predefined.insert(name).second);
  };
  std::vector<std::string> failures;
  Json networks = MergeNamedObjects(engines, replies, "", wanted, &failures);
  if (failures.size() < replies.size() || !engines.any()) co_return networks;
  SWARM_CO_RETURN_IF_ERROR(FirstRefusal(replies));
  co_return NoEngineAnswers(engines, std::move(failures));
}

Async<Json> ListLocalVolumes(Engines& engines, const Request& request) {
  const EngineReplies replies = co_await FanOut(engines, request);
  std::vector<std::string> failures;
  Json out;
  out["Volumes"] =
      MergeNamedObjects(engines, replies, "Volumes", [](const Json&) { return true; }, &failures);
  out["Warnings"] = failures.empty() ? Json() : Json(failures);
  co_return out;
}

Async<Json> EngineInfo(Engines& engines, const Request& request) {
  const EngineReplies replies = co_await FanOut(engines, request);
  if (engines.pooled()) co_return InfoOfPool(engines, replies);
  Json out = Json::object();
  if (replies.empty()) co_return out;
  auto info = ObjectIn(replies.front());
  if (info.ok()) co_return *std::move(info);
  out["Warnings"].push_back("WARNING: this node's engine does not answer: " +
                            info.status().message());
  co_return out;
}

}  // namespace swarm::dockerapi
