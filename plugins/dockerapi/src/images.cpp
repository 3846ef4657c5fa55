// /images of several engines.
#include <algorithm>
#include <map>

#include "answers.h"
#include "api.h"
#include "base/json.h"
#include "everywhere.h"

namespace swarm::dockerapi {
namespace {

void AddTexts(const Json& more, const char* field, Json* image) {
  const Json* texts = FindField(more, field);
  if (texts == nullptr || !texts->is_array()) return;
  Json& all = (*image)[field];
  if (!all.is_array()) all = Json::array();
  for (const Json& text : *texts) {
    if (std::find(all.begin(), all.end(), text) == all.end()) all.push_back(text);
  }
}

// Each image once, with the tags that it has anywhere.
Result<Answer> ListImages(Api& api, const Request& request, const std::string&) {
  const auto all =
      AskAll(api.engines->Ready(), [&request](const Engine&) { return QuestionOf(request); }).get();
  std::vector<Json> out;
  std::map<std::string, std::size_t> places;  // by ID
  std::vector<std::string> failures;
  for (const Said& said : all) {
    auto images = ListIn(said);
    // An engine may not know the image that a filter names.
    if (!images.ok()) {
      failures.push_back(images.status().message());
      continue;
    }
    for (Json& image : *images) {
      const auto [place, is_new] = places.emplace(TextIn(image, "Id"), out.size());
      if (is_new) {
        out.push_back(std::move(image));
        continue;
      }
      AddTexts(image, "RepoTags", &out[place->second]);
      AddTexts(image, "RepoDigests", &out[place->second]);
    }
  }
  if (failures.size() == all.size()) {
    SWARM_RETURN_IF_ERROR(RefusalOf(all));
    return NoEngineAnswers(failures, api.engines->Others());
  }
  SortByAge(&out);
  return Whole(base::WriteJson(Json(std::move(out))));
}

// Every engine that has it does the same with it.
Result<Answer> ChangeImage(Api& api, const Request& request, const std::string& name) {
  SWARM_ASSIGN_OR_RETURN(const auto found, FindAll(*api.engines, Thing::kImage, name));
  std::vector<EnginePtr> having;
  having.reserve(found.size());
  for (const Found& one : found) having.push_back(one.engine);
  SWARM_ASSIGN_OR_RETURN(const Json done, AskEverywhere(having, request));
  if (request.method != "DELETE") return Empty(201);
  // What several engines removed is told once.
  Json removed = Json::array();
  for (const Json& one : done) {
    if (std::find(removed.begin(), removed.end(), one) == removed.end()) removed.push_back(one);
  }
  return Whole(base::WriteJson(removed));
}

constexpr Route kOfImages[] = {{"GET", "/images/json", "", ListImages, nullptr, Waits::kForEngines},
                               {"POST", "/images/", "/tag", ChangeImage, nullptr, Waits::kLong},
                               {"DELETE", "/images/", "", ChangeImage, nullptr, Waits::kLong}};

}  // namespace

const Routes kImageRoutes = kOfImages;

}  // namespace swarm::dockerapi
