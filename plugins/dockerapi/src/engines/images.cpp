#include "engines/images.h"

#include <algorithm>
#include <map>
#include <utility>

#include "base/json.h"
#include "engines/finder.h"
#include "engines/merge_replies.h"

namespace swarm::dockerapi {
namespace {

// Appends the entries of the list `more` that `*list` does not have yet.
void AppendMissing(const Json* more, Json* list) {
  if (more == nullptr || !more->is_array()) return;
  if (!list->is_array()) *list = Json::array();
  for (const Json& entry : *more) {
    if (std::find(list->begin(), list->end(), entry) == list->end()) list->push_back(entry);
  }
}

}  // namespace

AsyncResponse ListPoolImages(Api& api, const Call& call) {
  const EngineReplies replies = co_await FanOut(api.engines, call.request);
  std::vector<Json> out;
  std::map<std::string, std::size_t> indexes;  // positions in `out`, by image ID
  std::vector<std::string> failures;
  for (const EngineReply& reply : replies) {
    auto images = ListIn(reply);
    // Skip an engine that fails. It may just lack the image that a filter names.
    if (!images.ok()) {
      failures.push_back(images.status().message());
      continue;
    }
    for (Json& image : *images) {
      const auto [index, is_new] = indexes.emplace(TextIn(image, "Id"), out.size());
      if (is_new) {
        out.push_back(std::move(image));
        continue;
      }
      AppendMissing(FindField(image, "RepoTags"), &out[index->second]["RepoTags"]);
      AppendMissing(FindField(image, "RepoDigests"), &out[index->second]["RepoDigests"]);
    }
  }
  if (failures.size() == replies.size()) {
    SWARM_CO_RETURN_IF_ERROR(FirstRefusal(replies));
    co_return NoEngineAnswers(api.engines, std::move(failures));
  }
  SortByAge(&out);
  co_return JsonResponse(base::WriteJson(Json(std::move(out))));
}

AsyncResponse ChangePoolImage(Api& api, const Call& call) {
  SWARM_CO_ASSIGN_OR_RETURN(const auto found,
                            co_await LocateAll(api.engines, EngineObject::kImage, call.object));
  std::vector<EnginePtr> owners;
  owners.reserve(found.size());
  for (const Located& one : found) owners.push_back(one.engine);
  const EngineReplies replies = co_await FanOut(api.scope, owners, call.request, kLongTimeout);
  Json all = Json::array();
  SWARM_CO_RETURN_IF_ERROR(MergeReplies(api.engines, replies, &all));
  if (call.request.method != "DELETE") co_return EmptyResponse(201);
  Json removed;
  AppendMissing(&all, &removed);
  co_return JsonResponse(base::WriteJson(removed));
}

}  // namespace swarm::dockerapi
