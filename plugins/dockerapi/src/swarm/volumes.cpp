// The routes of /volumes: those of the cluster, and the local ones of engines.
#include "base/json.h"
#include "engines/engine_api.h"
#include "swarm/routes.h"
#include "swarm/shapes.h"

namespace swarm::dockerapi {
namespace {

void WriteVolume(const pb::Volume& volume, std::string& json) {
  static constexpr Field kCreated[] = {{"CreatedAt", "created_at", Presence::kAlways}};
  const pb::VolumeSpec& spec = volume.spec();
  ObjectWriter out(json);
  out.Text("Name", spec.annotations().name());
  out.Text("Driver", spec.driver().name());
  out.Text("Mountpoint", "");
  out.Text("Scope", "global");
  out.Fields(volume.meta(), kCreated);
  out.Texts("Labels", spec.annotations().labels());
  out.Texts("Options", spec.driver().options());
  ObjectWriter(out.Key("ClusterVolume")).Fields(volume, kVolumeShape);
}

Response VolumeResponse(const pb::Volume& volume, int status) {
  std::string json;
  WriteVolume(volume, json);
  return JsonResponse(std::move(json), status);
}

Async<Result<ObjectPtr<Volumes>>> FindClusterVolume(Api& api, const std::string& name) {
  if (api.manager.active()) co_return co_await Find<Volumes>(api.manager, name);
  co_return Status(Code::kNotFound, "volume " + name + " not found");
}

bool IsVolumeCalled(const Result<ObjectPtr<Volumes>>& volume, const std::string& name) {
  return volume.ok() && ((*volume)->id() == name || Volumes::NameOf(**volume) == name);
}

Result<Filters> VolumeFilters(const Request& request) {
  return Filters::Read(request.Query("filters"), {"name", "label", "driver", "dangling"});
}

std::string VolumesAsJson(const pb::ListVolumesResponse& listed, const Json& local,
                          const Filters& filters) {
  std::string json;
  {
    ObjectWriter out(json);
    {
      ArrayWriter all(out.Key("Volumes"));
      for (const pb::Volume& volume : listed.volumes()) {
        if (filters.FitsLabels(volume.spec().annotations().labels()) &&
            filters.FitsFlag("dangling", volume.publish_status().empty())) {
          WriteVolume(volume, all.Next());
        }
      }
      for (const Json& volume : local.at("Volumes")) all.Next() += base::WriteJson(volume);
    }
    out.Key("Warnings") += base::WriteJson(local.at("Warnings"));
  }
  return json;
}

AsyncResponse ListVolumes(Api& api, const Call& call) {
  SWARM_CO_ASSIGN_OR_RETURN(const Filters filters, VolumeFilters(call.request));
  SWARM_CO_RETURN_IF_ERROR(CheckRoleIsKnown(api));
  auto listed = std::make_shared<const pb::ListVolumesResponse>();
  if (api.manager.active()) {
    pb::ListVolumesRequest list;
    SetCommonFilters(filters, list.mutable_filters());
    for (const auto& driver : filters.Of("driver")) list.mutable_filters()->add_drivers(driver);
    SWARM_CO_ASSIGN_OR_RETURN(listed, co_await List<Volumes>(api.manager, std::move(list)));
  }
  const Json local = co_await ListLocalVolumes(api.engines, call.request);
  co_return JsonResponse(VolumesAsJson(*listed, local, filters));
}

AsyncResponse InspectVolume(Api& api, const Call& call) {
  const auto volume = co_await FindClusterVolume(api, call.object);
  const bool exact = IsVolumeCalled(volume, call.object);
  auto other = co_await AnswerUnlessInCluster(api, call, volume.status(), exact);
  if (other) co_return *std::move(other);
  co_return VolumeResponse(**volume, 200);
}

AsyncResponse CreateVolume(Api& api, const Call& call) {
  SWARM_CO_ASSIGN_OR_RETURN(const Json body, BodyOf(call.request));
  const Json* of_cluster = FindField(body, "ClusterVolumeSpec");
  if (of_cluster == nullptr && api.engines.any()) {
    co_return co_await ForwardToEngine(api, call.request);
  }
  if (!api.manager.active()) co_return NotManager(api);
  if (of_cluster == nullptr) {
    co_return Status(Code::kInvalidArgument,
                     "this manager creates volumes of the cluster only. Add --scope and --sharing "
                     "to create one");
  }
  pb::CreateVolumeRequest create;
  SWARM_CO_RETURN_IF_ERROR(Read(*of_cluster, kVolumeSpecShape, create.mutable_spec()));
  SWARM_CO_RETURN_IF_ERROR(Read(body, kNewVolumeShape, create.mutable_spec()));
  SWARM_CO_ASSIGN_OR_RETURN(const auto created, co_await api.manager.Call<pb::CreateVolumeResponse>(
                                                    "CreateVolume", std::move(create)));
  co_return VolumeResponse(created->volume(), 201);
}

// Managers let only the availability change.
AsyncResponse UpdateVolume(Api& api, const Call& call) {
  SWARM_CO_ASSIGN_OR_RETURN(const std::uint64_t version, QueryObjectVersion(call.request));
  SWARM_CO_ASSIGN_OR_RETURN(const auto stored, co_await Find<Volumes>(api.manager, call.object));
  SWARM_CO_ASSIGN_OR_RETURN(const Json body, BodyOf(call.request));
  pb::UpdateVolumeRequest update;
  update.set_volume_id(stored->id());
  update.mutable_volume_version()->set_index(version);
  if (const Json* spec = FindField(body, "Spec")) {
    SWARM_CO_RETURN_IF_ERROR(Read(*spec, kVolumeSpecShape, update.mutable_spec()));
  }
  *update.mutable_spec()->mutable_annotations() = stored->spec().annotations();
  *update.mutable_spec()->mutable_driver() = stored->spec().driver();
  SWARM_CO_RETURN_IF_ERROR(co_await api.manager.Run("UpdateVolume", std::move(update)));
  co_return EmptyResponse();
}

AsyncResponse RemoveVolume(Api& api, const Call& call) {
  const auto volume = co_await FindClusterVolume(api, call.object);
  pb::RemoveVolumeRequest remove;
  remove.set_force(QueryFlag(call.request, "force"));
  // With force, an engine reports success for any name.
  const bool exact = IsVolumeCalled(volume, call.object) || (volume.ok() && remove.force());
  auto other = co_await AnswerUnlessInCluster(api, call, volume.status(), exact);
  if (other) co_return *std::move(other);
  SWARM_CO_RETURN_IF_ERROR(
      co_await Remove<Volumes>(api.manager, (*volume)->id(), std::move(remove)));
  co_return EmptyResponse(204);
}

// The cluster's volumes are never removed just because nothing uses them.
AsyncResponse PruneVolumes(Api& api, const Call& call) {
  Json pruned = base::ParseJson(R"({"VolumesDeleted":[],"SpaceReclaimed":0})");
  SWARM_CO_RETURN_IF_ERROR(co_await MergeFromEngines(api.engines, call.request, &pruned));
  co_return JsonResponse(base::WriteJson(pruned));
}

}  // namespace

Routes VolumeRoutes() {
  static constexpr Route kRoutes[] = {{"GET", "/volumes", ListVolumes, Needs::kAnyNode},
                                      {"POST", "/volumes/create", CreateVolume, Needs::kAnyNode},
                                      {"POST", "/volumes/prune", PruneVolumes, Needs::kAnyNode},
                                      {"GET", "/volumes/{}", InspectVolume, Needs::kAnyNode},
                                      {"PUT", "/volumes/{}", UpdateVolume},
                                      {"DELETE", "/volumes/{}", RemoveVolume, Needs::kAnyNode}};
  return kRoutes;
}

}  // namespace swarm::dockerapi
