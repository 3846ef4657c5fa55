// The routes of /volumes: cluster volumes, and the local volumes of engines and nodes. A *copy* is
// the local volume of one name on one node (volume_copies.h).
#include <algorithm>

#include "base/json.h"
#include "engines/engine_api.h"
#include "engines/no_engine.h"
#include "images/image_routes.h"
#include "rights/client.h"
#include "swarm/routes.h"
#include "swarm/shapes.h"
#include "swarm/volume_copies.h"
#include "swarm/volume_prune.h"
#include "swarmkit/v1/control.calls.h"
#include "tasks/container_view.h"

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

constexpr char kAskAManager[] =
    "This node is not a swarm manager. A manager answers for the volumes of all nodes: run the "
    "command there.";

bool IsWorkerWithoutEngine(const Api& api) {
  return !api.engines.any() && !api.manager.active() &&
         api.membership.Look().standing == Standing::kWorker;
}

Async<Result<ObjectPtr<Volumes>>> FindClusterVolume(Api& api, const std::string& name) {
  if (api.manager.active()) co_return co_await Find<Volumes>(api.manager, name);
  std::string text = "volume " + name + " not found";
  if (IsWorkerWithoutEngine(api)) text.append(". ").append(kAskAManager);
  // `docker inspect` tries the next kind of object only after NotFound.
  co_return Status(Code::kNotFound, text);
}

bool IsVolumeCalled(const Result<ObjectPtr<Volumes>>& volume, const std::string& name) {
  return volume.ok() && ((*volume)->id() == name || Volumes::NameOf(**volume) == name);
}

// Finds a local volume. A cluster volume with exactly this name takes precedence, but an ID prefix
// match does not. NotFound leaves the request to the cluster or the engines.
Async<Result<LocalVolume>> FindCopyUnlessInCluster(Api& api, const std::string& name,
                                                   const Result<ObjectPtr<Volumes>>& of_cluster) {
  const Code code = of_cluster.status().code();
  const bool leader_answers = code != Code::kUnavailable && code != Code::kDeadlineExceeded;
  if (leader_answers && !IsVolumeCalled(of_cluster, name)) {
    Result<LocalVolume> copy = co_await FindCopy(api, name);
    if (copy.ok() || !api.engines.any()) co_return copy;
  }
  co_return Status(Code::kNotFound, "volume " + name + " not found");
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
  Json local = co_await ListLocalVolumes(api.engines, call.request);
  if (IsWorkerWithoutEngine(api) && !IsAdmin(api.caller)) local["Warnings"].push_back(kAskAManager);
  const auto known = co_await ListCopies(api, "", "", false);
  // Fail if the node cannot list its volumes. Docker's client prints no warnings, so the node would
  // seem to have none.
  if (known.ok() && !api.manager.active() && !known->warnings.empty())
    co_return Status(Code::kUnavailable, known->warnings.front());
  if (known.ok()) {
    MergeCopies(api, known->copies, filters, &local["Volumes"]);
    for (const std::string& warning : known->warnings) local["Warnings"].push_back(warning);
  } else if (api.engines.any()) {
    local["Warnings"].push_back("the volumes of other nodes are left out: " +
                                known.status().message());
  } else {
    co_return known.status();
  }
  co_return JsonResponse(VolumesAsJson(*listed, local, filters));
}

// Answers with the copy's current size. The lookup of the name measured nothing, so this lists the
// copy again, and asks only its node to measure it.
AsyncResponse InspectCopy(Api& api, const Call& call, const LocalVolume& copy) {
  if (!api.manager.active()) co_return JsonResponse(base::WriteJson(CopyToJson(copy, call.object)));
  const auto fresh = co_await ListCopies(api, copy.volume().name(), copy.node_id(), true);
  const LocalVolume& shown = fresh.ok() && fresh->copies.size() == 1 ? fresh->copies.front() : copy;
  co_return JsonResponse(base::WriteJson(CopyToJson(shown, call.object)));
}

AsyncResponse InspectVolume(Api& api, const Call& call) {
  const auto volume = co_await FindClusterVolume(api, call.object);
  const auto copy = co_await FindCopyUnlessInCluster(api, call.object, volume);
  if (!copy.ok() && copy.status().code() != Code::kNotFound) co_return copy.status();
  if (copy.ok() && !IsInEngines(api, *copy)) co_return co_await InspectCopy(api, call, *copy);
  const bool exact = IsVolumeCalled(volume, call.object);
  auto other = co_await AnswerUnlessInCluster(api, call, volume.status(), exact);
  if (copy.ok() && other && other->ok() && (*other)->status == 200) {
    Json engine_volume = base::ParseJson((*other)->body);
    AddCopyStatus(*copy, &engine_volume);
    if (engine_volume.is_object()) co_return JsonResponse(base::WriteJson(engine_volume));
  }
  if (other) co_return *std::move(other);
  co_return VolumeResponse(**volume, 200);
}

AsyncResponse CreateVolume(Api& api, const Call& call) {
  SWARM_CO_ASSIGN_OR_RETURN(const Json body, BodyOf(call.request));
  const Json* of_cluster = FindField(body, "ClusterVolumeSpec");
  if (of_cluster == nullptr && api.engines.any()) {
    co_return co_await ForwardToEngine(api, call.request);
  }
  if (!api.engines.any()) SWARM_CO_RETURN_IF_ERROR(CheckNotFromCompose(body));
  if (!api.manager.active()) co_return NotManager(api);
  if (of_cluster == nullptr) co_return co_await CreateCopy(api, body);
  pb::CreateVolumeRequest create;
  SWARM_CO_RETURN_IF_ERROR(Read(*of_cluster, kVolumeSpecShape, create.mutable_spec()));
  SWARM_CO_RETURN_IF_ERROR(Read(body, kNewVolumeShape, create.mutable_spec()));
  SWARM_CO_ASSIGN_OR_RETURN(
      const auto created, co_await api.manager.Call(pb::Control::kCreateVolume, std::move(create)));
  co_return VolumeResponse(created->volume(), 201);
}

// Managers allow only the availability to change.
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
  SWARM_CO_RETURN_IF_ERROR(co_await api.manager.Run(pb::Control::kUpdateVolume, std::move(update)));
  co_return EmptyResponse();
}

bool IsNewAndEmpty(const LocalVolume& copy) {
  return copy.claims().empty() && copy.volume().has_size() && copy.volume().size().entries() == 0;
}

AsyncResponse RemoveCopyOfNode(Api& api, const LocalVolume& copy) {
  if (!api.manager.active()) co_return ManagerOnlyRemovalError(copy);
  const std::string& name = copy.volume().name();
  const std::string subject = "volume " + name + " on node " + copy.hostname();
  const std::string hint =
      ". To delete its data, run `swarmctl volume rm " + name + " --node " + copy.node_id() + "`";
  // People clean one machine with `docker volume rm $(docker volume ls -q)`, so protect the volumes
  // of services and of other nodes.
  if (!copy.services().empty()) {
    co_return ErrorResponse(409, subject + " is in use by service " + copy.services(0) +
                                     (copy.tasks().empty() ? hint : ". Remove the service first"));
  }
  if (copy.node_id() != api.manager.self().node_id && (api.engines.any() || !IsNewAndEmpty(copy))) {
    co_return ErrorResponse(409, subject + " is not on this node" + hint);
  }
  const Status removed = co_await RemoveCopy(api, copy);
  if (removed.code() == Code::kFailedPrecondition) co_return ErrorResponse(409, removed.message());
  if (!removed.ok()) co_return removed;
  co_return EmptyResponse(204);
}

AsyncResponse RemoveVolume(Api& api, const Call& call) {
  const auto volume = co_await FindClusterVolume(api, call.object);
  const auto copy = co_await FindCopyUnlessInCluster(api, call.object, volume);
  if (!copy.ok() && copy.status().code() != Code::kNotFound) co_return copy.status();
  if (copy.ok() && !IsInEngines(api, *copy)) co_return co_await RemoveCopyOfNode(api, *copy);
  pb::RemoveVolumeRequest remove;
  remove.set_force(QueryFlag(call.request, "force"));
  // With force, an engine reports success for any name, so do not ask the engines if a cluster
  // volume matches.
  const bool exact = IsVolumeCalled(volume, call.object) || (volume.ok() && remove.force());
  auto other = co_await AnswerUnlessInCluster(api, call, volume.status(), exact);
  const bool removed = other && other->ok() && (*other)->status == 204;
  if (removed && copy.ok() && api.engines.only_own() && copy->volume().name() == call.object &&
      copy->volume().executor() == "docker") {
    // Tell the leader, or it would consider the volume lost and hold back its tasks.
    const Status notified = co_await RemoveCopy(api, *copy);
    if (!notified.ok())
      api.logger.Warn("the leader still lists a removed volume",
                      {{"volume", call.object}, {"reason", notified.message()}});
  }
  if (other) co_return *std::move(other);
  SWARM_CO_RETURN_IF_ERROR(
      co_await Remove<Volumes>(api.manager, (*volume)->id(), std::move(remove)));
  co_return EmptyResponse(204);
}

bool AsksForUsage(const Request& request, std::string_view kind) {
  const auto [begin, end] = request.query.equal_range("type");
  return begin == end ||
         std::any_of(begin, end, [kind](const auto& type) { return type.second == kind; });
}

AsyncResponse SumDiskUsage(Api& api, const Call& call) {
  Json whole = base::ParseJson(
      R"({"LayersSize":0,"Images":[],"Containers":[],"Volumes":[],"BuildCache":[]})");
  SWARM_CO_RETURN_IF_ERROR(co_await MergeFromEngines(api.engines, call.request, &whole));
  if (ServesStoredImages(api) && AsksForUsage(call.request, "image")) {
    SWARM_CO_RETURN_IF_ERROR(co_await AddImageUsage(api, &whole));
  }
  if (!api.engines.any() && AsksForUsage(call.request, "container")) {
    for (const TaskContainer& container : api.own.Containers()) {
      std::string json;
      AppendListedContainer(container, api.clock.Now(), json);
      whole["Containers"].push_back(base::ParseJson(json));
    }
  }
  if (AsksForUsage(call.request, "volume")) {
    auto known = co_await ListCopies(api, "", "", true);
    // Without a leader, fall back to this node's own volumes.
    if (!known.ok() && api.manager.active()) known = co_await ListOwnCopies(api);
    if (!known.ok()) co_return known.status();
    MergeCopies(api, known->copies, Filters(), &whole["Volumes"]);
  }
  co_return JsonResponse(base::WriteJson(whole));
}

bool KnowsMoreThanOwnEngine(const Api& api) {
  return api.manager.active() || !api.engines.only_own();
}

}  // namespace

Routes VolumeRoutes() {
  static constexpr Route kRoutes[] = {
      {"GET", "/volumes", ListVolumes, Needs::kAnyNode},
      {"POST", "/volumes/create", CreateVolume, Needs::kAnyNode},
      {"POST", "/volumes/prune", PruneVolumes, Needs::kAnyNode},
      {"GET", "/volumes/{}", InspectVolume, Needs::kAnyNode},
      {"PUT", "/volumes/{}", UpdateVolume},
      {"DELETE", "/volumes/{}", RemoveVolume, Needs::kAnyNode},
      {"GET", "/system/df", SumDiskUsage, Needs::kAnyNode, KnowsMoreThanOwnEngine}};
  return kRoutes;
}

}  // namespace swarm::dockerapi
