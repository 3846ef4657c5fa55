#include "everywhere.h"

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
    *whole = whole->get<std::int64_t>() + part.get<std::int64_t>();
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

Json ListIn(const Said& said) {
  Json list = said.reply.ok() ? base::ParseJson(said.reply.body) : Json();
  return list.is_array() ? list : Json::array();
}

std::vector<Named> ObjectsOf(Engines& engines, const std::vector<Said>& all, const char* list) {
  std::vector<Named> out;
  Names names;
  for (const Said& said : all) {
    if (!said.reply.ok()) continue;
    Json answer = base::ParseJson(said.reply.body);
    const Json* objects = *list == '\0' ? &answer : FindField(answer, list);
    if (objects == nullptr || !objects->is_array()) continue;
    for (const Json& object : *objects) {
      if (!object.is_object()) continue;
      names.Count(TextIn(object, "Name"));
      out.push_back({said.engine, object});
    }
  }
  for (auto& [engine, object] : out) {
    const std::string name = TextIn(object, "Name");
    if (!names.IsOnlyOne(name)) object["Name"] = engines.NameOf(*engine) + "/" + name;
  }
  return out;
}

Result<Json> AskEverywhere(const std::vector<EnginePtr>& engines, const Request& request,
                           Duration patience) {
  const auto all =
      AskAll(engines, [&request](const Engine&) { return QuestionOf(request); }, {patience, {}})
          .get();
  SWARM_RETURN_IF_ERROR(RefusalOf(all));
  Json whole;
  for (const Said& said : all) {
    if (said.reply.ok()) Join(base::ParseJson(said.reply.body), &whole);
  }
  return whole;
}

Result<Answer> AskItsEngine(Engines& engines, Thing thing, const std::string& name, Request request,
                            const std::string& before, const std::string& after) {
  SWARM_ASSIGN_OR_RETURN(const Found found, FindOne(engines, thing, name));
  request.path = before + found.id + after;
  return found.engine->Pass(request, kLongPatience);
}

}  // namespace swarm::dockerapi
