// Writes the images of the node's store as Docker's JSON.
#include <fnmatch.h>

#include <algorithm>
#include <utility>

#include "base/json.h"
#include "filters.h"
#include "images/image_routes.h"
#include "registry/reference.h"
#include "swarm/times.h"
#include "tasks/container_view.h"

namespace swarm::dockerapi {
namespace {

// Returns the field if it has the type of `fallback`, and otherwise `fallback`.
Json FieldOr(const Json& object, const char* name, const Json& fallback) {
  const Json* field = FindField(object, name);
  return field != nullptr && field->type() == fallback.type() ? *field : fallback;
}

// Returns sizes by digest, so that a repeated layer counts once.
std::map<std::string, std::int64_t> LayerSizesOf(const StoredImage& image) {
  std::map<std::string, std::int64_t> out;
  for (const Json& layer : FieldOr(image.manifest, "layers", Json::array())) {
    out[TextIn(layer, "digest")] = AmountIn(layer, "size", std::int64_t{1} << 40);
  }
  return out;
}

// Returns the fields that lists and inspections have in common.
Json ImageSummary(const StoredImage& image) {
  std::int64_t size = 0;
  for (const auto& [digest, bytes] : LayerSizesOf(image)) size += bytes;
  return {{"Id", image.id()},
          {"RepoTags", image.RepoTags()},
          {"RepoDigests", image.RepoDigests()},
          {"Size", size},
          {"VirtualSize", size}};
}

// Returns the fields Images and LayersSize of GET /system/df. Images has the order of `all`.
Json ImageUsage(const std::vector<StoredImage>& all) {
  std::map<std::string, int> users;
  std::int64_t total = 0;
  for (const StoredImage& image : all) {
    for (const auto& [digest, bytes] : LayerSizesOf(image))
      total += ++users[digest] == 1 ? bytes : 0;
  }
  Json list = Json::array();
  for (const StoredImage& image : all) {
    std::int64_t shared = 0;
    for (const auto& [digest, bytes] : LayerSizesOf(image)) shared += users[digest] > 1 ? bytes : 0;
    list.emplace_back(ImageSummary(image))
        .update({{"ParentId", ""},
                 {"Created", image.Created()},
                 {"SharedSize", shared},
                 {"Labels", image.Labels()},
                 {"Containers", image.Tasks()}});
  }
  return {{"Images", std::move(list)}, {"LayersSize", total}};
}

// Returns the names that fit a pattern of the filter `reference`, with or without their tag.
std::set<std::string> FittingReferences(std::set<std::string> names,
                                        const std::set<std::string>& patterns) {
  std::erase_if(names, [&patterns](const std::string& name) {
    const auto parts = registry::ParseReference(name);
    return !parts.ok() || std::ranges::none_of(patterns, [&](const std::string& pattern) {
      return fnmatch(pattern.c_str(), name.c_str(), FNM_PATHNAME) == 0 ||
             fnmatch(pattern.c_str(), parts->FamiliarName().c_str(), FNM_PATHNAME) == 0;
    });
  });
  return names;
}

Result<Response> ImageList(const Api& api, const Request& request,
                           const std::vector<StoredImage>& all) {
  SWARM_ASSIGN_OR_RETURN(const Filters filters,
                         Filters::Read(request.Query("filters"), {"before", "dangling", "label",
                                                                  "reference", "since", "until"}));
  SWARM_RETURN_IF_ERROR(filters.CheckFlag("dangling"));
  SWARM_ASSIGN_OR_RETURN(const WallTime until, filters.Until(api.clock.Now()));
  std::int64_t before = until.time_since_epoch() / std::chrono::seconds(1);
  std::int64_t since = INT64_MIN;
  for (const std::string& name : filters.Of("before")) {
    SWARM_ASSIGN_OR_RETURN(const StoredImage other, FindStoredImage(api, name));
    before = std::min(before, other.Created());
  }
  for (const std::string& name : filters.Of("since")) {
    SWARM_ASSIGN_OR_RETURN(const StoredImage other, FindStoredImage(api, name));
    since = std::max(since, other.Created());
  }
  std::set<std::string> patterns = filters.Of("reference");
  // Older clients send the pattern in the query parameter `filter`.
  if (!request.Query("filter").empty()) patterns.emplace(request.Query("filter"));
  Json usage = ImageUsage(all);
  Json out = Json::array();
  for (std::size_t i = 0; i < all.size(); ++i) {
    const StoredImage& image = all[i];
    if (image.Created() >= before || image.Created() <= since ||
        !filters.FitsLabels(image.Labels()) || !filters.FitsFlag("dangling", image.IsDangling())) {
      continue;
    }
    Json& entry = usage["Images"][i];
    if (!patterns.empty()) {
      entry["RepoTags"] = FittingReferences(image.RepoTags(), patterns);
      entry["RepoDigests"] = FittingReferences(image.RepoDigests(), patterns);
      if (entry["RepoTags"].empty() && entry["RepoDigests"].empty()) continue;
    }
    // Older clients do not list a dangling image without these placeholders.
    if (image.IsDangling() && ApiVersion(request) < 43) {
      entry["RepoTags"].push_back("<none>:<none>");
      entry["RepoDigests"].push_back("<none>@<none>");
    }
    out.push_back(std::move(entry));
  }
  return JsonResponse(base::WriteJson(out));
}

Json InspectedImage(const StoredImage& image) {
  Json out = ImageSummary(image);
  const Json& configuration = image.configuration;
  for (const char* name : {"Created", "Author", "Comment", "Architecture", "Variant", "Os"}) {
    out[name] = TextIn(configuration, name);
  }
  out["Parent"] = "";
  out["DockerVersion"] = TextIn(configuration, "docker_version");
  // Clients in Python and templates fail on a missing key.
  out["Config"] = base::ParseJson(R"({"Cmd":null,"Entrypoint":null,"Env":null,"Labels":null,
      "OnBuild":null,"User":"","Volumes":null,"WorkingDir":""})");
  out["Config"].update(FieldOr(configuration, "config", Json::object()));
  out["GraphDriver"] = {{"Name", "overlayfs"}, {"Data", nullptr}};
  const Json root = FieldOr(configuration, "rootfs", Json::object());
  out["RootFS"] = {{"Type", "layers"}, {"Layers", FieldOr(root, "diff_ids", Json::array())}};
  google::protobuf::Timestamp named;
  SetTimestamp(image.rows.front().named_at, &named);
  out["Metadata"]["LastTagTime"] = base::ParseJson(QuotedTime(named));
  return out;
}

Json ImageHistory(const StoredImage& image) {
  const Json layers = FieldOr(image.manifest, "layers", Json::array());
  const Json steps = FieldOr(image.configuration, "history", Json::array());
  Json out = Json::array();
  // A layer that the history leaves out gets a step without a command.
  for (std::size_t i = 0, layer = 0; i < steps.size() || layer < layers.size(); ++i) {
    const Json step = i < steps.size() ? steps[i] : Json::object();
    const bool has_layer = layer < layers.size() && FieldOr(step, "empty_layer", false) == false;
    out.push_back({{"Id", "<missing>"},
                   {"Created", UnixSecondsOf(TextIn(step, "created"))},
                   {"CreatedBy", TextIn(step, "created_by")},
                   {"Comment", TextIn(step, "comment")},
                   {"Size", has_layer ? AmountIn(layers[layer++], "size") : 0},
                   {"Tags", nullptr}});
  }
  std::reverse(out.begin(), out.end());
  if (!out.empty()) out[0].update({{"Id", image.id()}, {"Tags", image.RepoTags()}});
  return out;
}

AsyncResponse ShowImage(Api& api, const Call& call, Json (*view)(const StoredImage&)) {
  SWARM_CO_ASSIGN_OR_RETURN(StoredImage image, FindStoredImage(api, call.object));
  SWARM_CO_RETURN_IF_ERROR(co_await ReadDocuments(api, &image));
  co_return JsonResponse(base::WriteJson(view(image)));
}

}  // namespace

AsyncResponse ListStoredImages(Api& api, const Call& call) {
  SWARM_CO_ASSIGN_OR_RETURN(const auto all, co_await ReadStoredImages(api));
  co_return ImageList(api, call.request, all);
}

AsyncResponse InspectStoredImage(Api& api, const Call& call) {
  return ShowImage(api, call, InspectedImage);
}

AsyncResponse GetImageHistory(Api& api, const Call& call) {
  return ShowImage(api, call, ImageHistory);
}

Async<Status> AddImageUsage(Api& api, Json* usage) {
  SWARM_CO_ASSIGN_OR_RETURN(const auto all, co_await ReadStoredImages(api));
  usage->update(ImageUsage(all));
  co_return Status::Ok();
}

}  // namespace swarm::dockerapi
