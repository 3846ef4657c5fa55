// The routes that tag, remove and prune the images in the node's store.
#include <algorithm>
#include <utility>

#include "base/json.h"
#include "filters.h"
#include "images/image_routes.h"
#include "registry/reference.h"
#include "swarm/routes.h"
#include "swarmd/v1/images.calls.h"

namespace swarm::dockerapi {
namespace {

struct ImageRemovals {
  std::set<std::string> names;
  std::set<std::string> ids;
  std::uint64_t bytes = 0;

  Json ToJson() const {
    Json out = Json::array();
    for (const std::string& name : names) out.push_back({{"Untagged", FamiliarReference(name)}});
    for (const std::string& id : ids) out.push_back({{"Deleted", id}});
    return out;
  }
};

// Returns whether the name is a tag that was loaded into the cluster. Such a tag must be removed
// through the leader, or this manager would fetch the image again.
bool IsClusterTag(const Api& api, const images::ImageInfo& row) {
  return api.manager.active() && row.loaded && IsTagName(row.name);
}

Async<Status> RemoveImageRow(Api& api, const images::ImageInfo& row, bool force,
                             ImageRemovals* out) {
  if (IsClusterTag(api, row)) {
    swarmd::v1::RemoveImageRequest remove;
    remove.set_image(row.name);
    remove.set_force(force);
    SWARM_CO_ASSIGN_OR_RETURN(
        const auto everywhere,
        co_await api.manager.Call(swarmd::v1::Images::kRemoveImage, std::move(remove)));
    out->names.insert(row.name);
    if (!FindStoredImage(api, row.id).ok()) out->ids.insert(row.id);
    for (const std::string& warning : everywhere->warnings()) api.logger.Warn(warning);
  }
  // Also remove the name locally, because the leader may not know yet that this node has it.
  const Future<Result<images::Removed>> answer;
  api.images->Remove(row.name.empty() ? row.manifest : row.name, force, answer.Callback());
  const Result<images::Removed> removed = co_await answer;
  if (removed.status().code() == Code::kNotFound) co_return Status::Ok();
  if (!removed.ok()) co_return removed.status();
  out->names.insert(removed->names.begin(), removed->names.end());
  out->ids.insert(removed->ids.begin(), removed->ids.end());
  out->bytes += removed->bytes;
  co_return Status::Ok();
}

Result<Filters> ImagePruneFilters(const Request& request) {
  return Filters::Read(request.Query("filters"), {"dangling", "label", "label!", "until"});
}

// Returns the tags and digests that services use or can roll back to. A manager keeps these images
// for the tasks of other nodes.
Async<Result<std::set<std::string>>> ImagesKeptForServices(Api& api) {
  std::set<std::string> out;
  if (!api.manager.active()) co_return out;
  SWARM_CO_ASSIGN_OR_RETURN(const auto all, co_await ListAll<Services>(api.manager));
  const auto add = [&out](const pb::ServiceSpec& spec) {
    const std::string name = FamiliarReference(spec.task().container().image());
    if (!name.empty()) out.insert(name.substr(name.find('@') + 1));
  };
  for (const pb::Service& service : all->services()) {
    add(service.spec());
    add(service.previous_spec());
  }
  co_return out;
}

}  // namespace

std::string ReferenceInQuery(const Request& request, std::string_view key) {
  const std::string name(request.Query(key));
  const std::string tag(request.Query("tag"));
  const auto parts = registry::ParseReference(name);
  if (tag.empty() || !parts.ok()) return name;
  return parts->FamiliarName() + (tag.find(':') == tag.npos ? ":" : "@") + tag;
}

AsyncResponse TagImage(Api& api, const Call& call) {
  const std::string name = ReferenceInQuery(call.request, "repo");
  SWARM_CO_ASSIGN_OR_RETURN(const StoredImage image, FindStoredImage(api, call.object));
  // Leave a pulled tag as it is, so that it keeps following its registry.
  const auto is_same_pulled_tag = [familiar =
                                       FamiliarReference(name)](const images::ImageInfo& row) {
    return !row.loaded && IsTagName(row.name) && FamiliarReference(row.name) == familiar;
  };
  if (std::ranges::any_of(image.rows, is_same_pulled_tag)) co_return EmptyResponse(201);
  const Future<Status> tagged;
  api.images->Tag(image.rows.front(), name, tagged.Callback());
  SWARM_CO_RETURN_IF_ERROR(co_await tagged);
  co_return EmptyResponse(201);
}

AsyncResponse RemoveStoredImage(Api& api, const Call& call) {
  SWARM_CO_RETURN_IF_ERROR(CheckRoleIsKnown(api));
  SWARM_CO_ASSIGN_OR_RETURN(StoredImage image, FindStoredImage(api, call.object));
  const bool force = QueryFlag(call.request, "force");
  const std::string conflict = "conflict: unable to delete " + call.object;
  if (image.by_name) {
    image.rows.resize(1);
  } else if (image.Tasks() > 0) {
    co_return ErrorResponse(409,
                            conflict + " (cannot be forced) - a task on this node uses the image");
  } else if (image.RepoTags().size() > 1 && !force) {
    co_return ErrorResponse(409, conflict + " (must be forced) - the image has several tags");
  }
  // `docker rmi -f $(docker images -q)` is meant to clean one machine. It must not remove the only
  // copy of a service's image from the whole cluster.
  const bool even_if_used = force && image.by_name;
  // Remove loaded names first, because the leader may refuse those.
  std::ranges::stable_sort(image.rows, std::greater(), &images::ImageInfo::loaded);
  ImageRemovals removals;
  for (const images::ImageInfo& row : image.rows) {
    const Status removed = co_await RemoveImageRow(api, row, even_if_used, &removals);
    if (removed.code() == Code::kFailedPrecondition) {
      const char* note = image.by_name ? "" : ". --force needs the image's name, not its ID";
      co_return ErrorResponse(409, conflict + " - " + removed.message() + note);
    }
    if (!removed.ok()) co_return removed;
  }
  co_return JsonResponse(base::WriteJson(removals.ToJson()));
}

AsyncResponse PruneStoredImages(Api& api, const Call& call) {
  SWARM_CO_ASSIGN_OR_RETURN(const Filters filters, ImagePruneFilters(call.request));
  SWARM_CO_RETURN_IF_ERROR(filters.CheckFlag("dangling"));
  SWARM_CO_ASSIGN_OR_RETURN(const WallTime until, filters.Until(api.clock.Now()));
  SWARM_CO_RETURN_IF_ERROR(CheckRoleIsKnown(api));
  SWARM_CO_ASSIGN_OR_RETURN(const auto kept, co_await ImagesKeptForServices(api));
  SWARM_CO_ASSIGN_OR_RETURN(const auto all, co_await ReadStoredImages(api));
  // Loaded images are never pruned, because no registry could restore them.
  const auto stays = [&](const images::ImageInfo& row) {
    return row.tasks > 0 || row.loaded_here || IsClusterTag(api, row) ||
           kept.contains(row.digest) || kept.contains(row.manifest) ||
           kept.contains(FamiliarReference(row.name));
  };
  ImageRemovals removals;
  for (const StoredImage& image : all) {
    const auto labels = image.Labels();
    const bool spared = (filters.Has("label!") && filters.FitsLabels(labels, "label!")) ||
                        (filters.FitsFlag("dangling", true) && !image.IsDangling()) ||
                        image.Created() > until.time_since_epoch() / std::chrono::seconds(1);
    if (spared || !filters.FitsLabels(labels) || std::ranges::any_of(image.rows, stays)) continue;
    for (const images::ImageInfo& row : image.rows) {
      const Status removed = co_await RemoveImageRow(api, row, false, &removals);
      if (!removed.ok() && removed.code() != Code::kFailedPrecondition) co_return removed;
    }
  }
  Json report;
  report["ImagesDeleted"] = removals.ToJson();
  report["SpaceReclaimed"] = removals.bytes;
  co_return JsonResponse(base::WriteJson(report));
}

}  // namespace swarm::dockerapi
