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
  Json out = Json::array();
  std::map<std::string, std::size_t> places;  // by ID
  bool answered = false;
  for (const Said& said : all) {
    // An engine may not know the image that a filter names.
    if (!said.reply.ok()) continue;
    answered = true;
    for (Json& image : ListIn(said)) {
      const auto [place, is_new] = places.emplace(TextIn(image, "Id"), out.size());
      if (is_new) {
        out.push_back(std::move(image));
        continue;
      }
      AddTexts(image, "RepoTags", &out[place->second]);
      AddTexts(image, "RepoDigests", &out[place->second]);
    }
  }
  if (!answered) SWARM_RETURN_IF_ERROR(RefusalOf(all));
  std::stable_sort(out.begin(), out.end(), [](const Json& a, const Json& b) {
    return a.value("Created", std::int64_t{0}) > b.value("Created", std::int64_t{0});
  });
  return Whole(base::WriteJson(out));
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

constexpr Route kOfImages[] = {{"GET", "/images/json", "", ListImages},
                               {"POST", "/images/", "/tag", ChangeImage, nullptr, true},
                               {"DELETE", "/images/", "", ChangeImage, nullptr, true}};

}  // namespace

const Routes kImageRoutes = kOfImages;

}  // namespace swarm::dockerapi
