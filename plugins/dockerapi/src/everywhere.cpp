#include "everywhere.h"

#include <algorithm>
#include <utility>

#include "base/json.h"

namespace swarm::dockerapi {

void Join(const Json& part, Json* whole) {
  if (whole->is_null()) {
    *whole = part;
  } else if (part.is_array() && whole->is_array()) {
    whole->insert(whole->end(), part.begin(), part.end());
  } else if (part.is_object() && whole->is_object()) {
    for (const auto& [key, value] : part.items()) Join(value, &(*whole)[key]);
  } else if (part.is_number_integer() && whole->is_number_integer()) {
    std::int64_t sum = 0;
    if (!__builtin_add_overflow(whole->get<std::int64_t>(), part.get<std::int64_t>(), &sum)) {
      *whole = sum;
    }
  }
}

Status RefusalOf(const std::vector<Said>& all) {
  for (const Said& said : all) {
    if (said.reply.http_status < 400) continue;
    const std::string who = all.size() > 1 ? said.engine->name() + ": " : "";
    return {said.reply.status.code(), who + said.reply.engine_message};
  }
  return Status::Ok();
}

Status NoEngineAnswers(std::vector<std::string> failures, const std::vector<PooledEngine>& others) {
  constexpr std::size_t kNamed = 10;
  for (const PooledEngine& other : others) {
    failures.push_back("engine " + other.address + ": " + other.reason);
  }
  std::string text = "no engine answers";
  for (std::size_t i = 0; i < std::min(failures.size(), kNamed); ++i) {
    text += (i == 0 ? ": " : "; ") + failures[i];
  }
  if (failures.size() > kNamed) text += "; `docker info` names the others";
  return {Code::kUnavailable, text};
}

Result<Json> ObjectIn(const Said& said) {
  if (!said.reply.ok()) return said.reply.status;
  Json object = base::ParseJson(said.reply.body);
  if (!object.is_object()) return said.engine->Unreadable(said.reply);
  return object;
}

Result<std::vector<Json>> ListIn(const Said& said, const char* key, const char* list) {
  if (!said.reply.ok()) return said.reply.status;
  Json answer = base::ParseJson(said.reply.body);
  if (*list != '\0' && !answer.is_object()) return said.engine->Unreadable(said.reply);
  Json& entries = *list == '\0' ? answer : answer[list];
  // Go writes an empty list as null.
  if (!entries.is_array() && !entries.is_null()) return said.engine->Unreadable(said.reply);
  std::vector<Json> out;
  for (Json& entry : entries) {
    if (!TextIn(entry, key).empty()) out.push_back(std::move(entry));
  }
  if (out.size() < entries.size()) {
    Status why = said.engine->Unreadable(said.reply);
    if (out.empty()) return why;
  }
  return out;
}

void SortByAge(std::vector<Json>* objects) {
  // Clients could not read the list if one of these were no number.
  for (Json& object : *objects) object["Created"] = NumberIn(object, "Created");
  std::stable_sort(objects->begin(), objects->end(), [](const Json& a, const Json& b) {
    return NumberIn(a, "Created") > NumberIn(b, "Created");
  });
}

std::vector<Named> ObjectsOf(Engines& engines, const std::vector<Said>& all, const char* list,
                             std::vector<std::string>* failures) {
  std::vector<Named> out;
  Names names;
  for (const Said& said : all) {
    auto objects = ListIn(said, "Name", list);
    if (!objects.ok()) {
      if (failures != nullptr) failures->push_back(objects.status().message());
      continue;
    }
    for (Json& object : *objects) {
      names.Count(TextIn(object, "Name"));
      out.push_back({said.engine, std::move(object)});
    }
  }
  for (auto& [engine, object] : out) {
    const std::string name = TextIn(object, "Name");
    if (!names.IsOnlyOne(name)) object["Name"] = engines.NameOf(*engine) + "/" + name;
  }
  return out;
}

Result<Json> AskEverywhere(const std::vector<EnginePtr>& engines, const Request& request) {
  const auto all = AskAll(engines, [&request](const Engine&) { return QuestionOf(request); },
                          {kLongPatience, {}})
                       .get();
  SWARM_RETURN_IF_ERROR(RefusalOf(all));
  Json whole;
  std::vector<std::string> failures;
  for (const Said& said : all) {
    if (!said.reply.ok()) {
      failures.push_back(said.reply.status.message());
    } else if (const Json part = base::ParseJson(said.reply.body);
               request.method == "DELETE" ? part.is_array() : part.is_object()) {
      Join(part, &whole);
    } else if (said.reply.http_status == 200 && !part.is_null()) {  // other successes have no body
      failures.push_back(said.engine->Unreadable(said.reply).message());
    }
  }
  if (!all.empty() && failures.size() == all.size()) return NoEngineAnswers(failures, {});
  return whole;
}

Result<Json> AskEverywhere(Engines& engines, const Request& request) {
  const std::vector<EnginePtr> ready = engines.Ready();
  if (ready.empty() && engines.pooled()) return NoEngineAnswers({}, engines.Others());
  return AskEverywhere(ready, request);
}

Result<Answer> AskItsEngine(Engines& engines, Thing thing, const std::string& name, Request request,
                            const std::string& before, const std::string& after) {
  SWARM_ASSIGN_OR_RETURN(const Found found, FindOne(engines, thing, name));
  request.path = before + found.id + after;
  return found.engine->Pass(request, kLongPatience);
}

}  // namespace swarm::dockerapi
