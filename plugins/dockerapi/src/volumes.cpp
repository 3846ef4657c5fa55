// /volumes: those of the cluster, and the local ones of the engines.
#include "answers.h"
#include "api.h"
#include "base/json.h"
#include "creation.h"
#include "everywhere.h"
#include "filters.h"
#include "objects.h"
#include "shapes.h"

namespace swarm::dockerapi {
namespace {

void WriteVolume(const pb::Volume& volume, std::string& json) {
  constexpr Field kCreated[] = {{"CreatedAt", "created_at", Presence::kAlways}};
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

// Asks the engine that has it where the cluster has no such volume.
Result<Answer> OfEngine(Api& api, const Request& request, const std::string& name,
                        const Status& not_here) {
  if (not_here.code() != Code::kNotFound || api.engines->Ready().empty()) return not_here;
  return AskItsEngine(*api.engines, Thing::kVolume, name, request, "/volumes/");
}

Result<Answer> ListAll(Api& api, const Request& request, const std::string&) {
  SWARM_ASSIGN_OR_RETURN(
      const Filters filters,
      Filters::Read(request.Query("filters"), {"name", "label", "driver", "dangling"}));
  pb::ListVolumesRequest list;
  auto* wanted = list.mutable_filters();
  for (const auto& name : filters.Of("name")) wanted->add_name_prefixes(name);
  for (const auto& driver : filters.Of("driver")) wanted->add_drivers(driver);
  ReadLabels(filters.Of("label"), wanted->mutable_labels());
  SWARM_ASSIGN_OR_RETURN(const auto listed, List<Volumes>(api.manager, list));
  std::string all;
  const auto next = [&all]() -> std::string& { return all += all.empty() ? "" : ","; };
  for (const pb::Volume& volume : listed->volumes()) {
    if (filters.FitsLabels(volume.spec().annotations().labels())) WriteVolume(volume, next());
  }
  std::vector<std::string> failures;
  const auto local =
      AskAll(api.engines->Ready(), [&request](const Engine&) { return QuestionOf(request); }).get();
  for (const auto& [engine, volume] : ObjectsOf(*api.engines, local, "Volumes", &failures)) {
    next() += base::WriteJson(volume);
  }
  return Whole(R"({"Volumes":[)" + all + R"(],"Warnings":)" +
               (failures.empty() ? "null" : base::WriteJson(failures)) + "}");
}

Result<Answer> Inspect(Api& api, const Request& request, const std::string& name) {
  const auto volume = Find<Volumes>(api.manager, name);
  if (!volume.ok()) return OfEngine(api, request, name, volume.status());
  std::string json;
  WriteVolume(*volume, json);
  return Whole(std::move(json));
}

Result<Answer> Create(Api& api, const Request& request, const std::string&) {
  SWARM_ASSIGN_OR_RETURN(const Json body, BodyOf(request));
  const Json* of_cluster = FindField(body, "ClusterVolumeSpec");
  if (of_cluster == nullptr) {
    if (!api.engines->Ready().empty()) return CreateVolumeSomewhere(api, request, body);
    return Status(Code::kInvalidArgument,
                  "this manager creates volumes of the cluster only. Add --scope and --sharing to "
                  "create one");
  }
  pb::CreateVolumeRequest create;
  SWARM_RETURN_IF_ERROR(Read(*of_cluster, kVolumeSpecShape, create.mutable_spec()));
  SWARM_RETURN_IF_ERROR(Read(body, kNewVolumeShape, create.mutable_spec()));
  SWARM_ASSIGN_OR_RETURN(const auto created,
                         api.manager.Call<pb::CreateVolumeResponse>("CreateVolume", create));
  std::string json;
  WriteVolume(created->volume(), json);
  Answer out = Whole(std::move(json));
  out.status = 201;
  return out;
}

// Only the availability can change.
Result<Answer> Update(Api& api, const Request& request, const std::string& name) {
  SWARM_ASSIGN_OR_RETURN(const std::uint64_t version, VersionOf(request));
  SWARM_ASSIGN_OR_RETURN(const pb::Volume stored, Find<Volumes>(api.manager, name));
  SWARM_ASSIGN_OR_RETURN(const Json body, BodyOf(request));
  pb::UpdateVolumeRequest update;
  update.set_volume_id(stored.id());
  update.mutable_volume_version()->set_index(version);
  const Json* spec = FindField(body, "Spec");
  if (spec != nullptr) {
    SWARM_RETURN_IF_ERROR(Read(*spec, kVolumeSpecShape, update.mutable_spec()));
  }
  *update.mutable_spec()->mutable_annotations() = stored.spec().annotations();
  *update.mutable_spec()->mutable_driver() = stored.spec().driver();
  SWARM_RETURN_IF_ERROR(
      api.manager.Call<pb::UpdateVolumeResponse>("UpdateVolume", update).status());
  return Empty();
}

Result<Answer> Remove(Api& api, const Request& request, const std::string& name) {
  const auto stored = Find<Volumes>(api.manager, name);
  if (!stored.ok()) return OfEngine(api, request, name, stored.status());
  pb::RemoveVolumeRequest remove;
  remove.set_volume_id(stored->id());
  remove.set_force(request.Switch("force"));
  SWARM_RETURN_IF_ERROR(
      api.manager.Call<pb::RemoveVolumeResponse>("RemoveVolume", remove).status());
  return Empty(204);
}

// The cluster's volumes are never removed for want of a user.
Result<Answer> Prune(Api& api, const Request& request, const std::string&) {
  Json whole = {{"VolumesDeleted", Json::array()}, {"SpaceReclaimed", 0}};
  SWARM_ASSIGN_OR_RETURN(const Json removed, AskEverywhere(*api.engines, request));
  Join(removed, &whole);
  return Whole(base::WriteJson(whole));
}

constexpr Route kOfVolumes[] = {
    {"GET", "/volumes", "", ListAll, nullptr, Waits::kForEngines},
    {"POST", "/volumes/create", "", Create, nullptr, Waits::kForEngines},
    {"POST", "/volumes/prune", "", Prune, nullptr, Waits::kLong},
    {"GET", "/volumes/", "", Inspect, nullptr, Waits::kForEngines},
    {"PUT", "/volumes/", "", Update},
    {"DELETE", "/volumes/", "", Remove, nullptr, Waits::kForEngines}};

}  // namespace

const Routes kVolumeRoutes = kOfVolumes;

}  // namespace swarm::dockerapi
