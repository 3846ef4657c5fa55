#include "swarm/volume_prune.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/json.h"
#include "engines/engine_api.h"
#include "engines/fan_out.h"
#include "swarm/routes.h"
#include "swarm/volume_copies.h"

namespace swarm::dockerapi {
namespace {

// From this version of the API on, named volumes stay unless there is the filter `all`.
constexpr int kPruneKeepsNamedVolumes = 42;

bool IsDataOfService(const LocalVolume& copy) {
  return !copy.claims().empty() || !copy.stack().empty();
}

struct VolumePrune {
  Filters filters;
  bool all = false;
  bool asks_for_all = false;  // by the filter, not merely by an old version of the API
  Json report = base::ParseJson(R"({"VolumesDeleted":[],"SpaceReclaimed":0})");

  // Whether an engine's volume stays, whatever Docker's rule says.
  bool Spares(const LocalVolume& copy) const {
    return IsNeeded(copy) || (all && !asks_for_all && IsDataOfService(copy));
  }

  // Applies Docker's prune rule to an unused volume. A volume with a driver or options is kept,
  // because its data lies elsewhere.
  bool ShouldRemove(const Json& volume) const {
    const Json* options = FindField(volume, "Options");
    if (TextIn(volume, "Driver") != "local" || (options != nullptr && !options->empty()))
      return false;
    std::map<std::string, std::string> labels;
    if (const Json* object = FindField(volume, "Labels")) {
      for (const auto& label : object->items()) labels[label.key()] = TextIn(*object, label.key());
    }
    const bool spared = filters.Has("label!") && filters.FitsLabels(labels, "label!");
    return !spared && filters.FitsLabels(labels) && (all || labels.contains(kAnonymousVolumeLabel));
  }

  void AddToReport(const std::string& name, const LocalVolume& copy) {
    report["VolumesDeleted"].push_back(name);
    report["SpaceReclaimed"] = static_cast<std::uint64_t>(AmountIn(report, "SpaceReclaimed")) +
                               copy.volume().size().disk_bytes();
  }
};

Result<VolumePrune> ReadVolumePrune(const Request& request) {
  VolumePrune prune;
  SWARM_ASSIGN_OR_RETURN(prune.filters,
                         Filters::Read(request.Query("filters"), {"all", "label", "label!"}));
  SWARM_RETURN_IF_ERROR(prune.filters.CheckFlag("all"));
  prune.asks_for_all = !prune.filters.FitsFlag("all", false);
  prune.all = prune.asks_for_all || ApiVersion(request) < kPruneKeepsNamedVolumes;
  return prune;
}

// Removes volumes one by one. An engine's own prune cannot exclude volumes by name, and would
// remove the volume of a service that has no container at the moment.
Async<Status> PruneEnginesByName(Api& api, const std::vector<LocalVolume>& copies,
                                 VolumePrune* prune) {
  std::map<std::string, const LocalVolume*> known;
  for (const LocalVolume& copy : copies) known[copy.node_id() + "/" + copy.volume().name()] = &copy;
  Request list = MakeRequest("GET", "/volumes");
  list.query.emplace("filters", R"({"dangling":{"true":true}})");
  const EngineReplies replies = co_await FanOut(api.engines, list);
  std::vector<std::string> failures;
  for (const EngineReply& reply : replies) {
    const auto unused = ListIn(reply, "Name", "Volumes");
    if (!unused.ok()) {
      failures.push_back(unused.status().message());
      continue;
    }
    for (const Json& volume : *unused) {
      const std::string name = TextIn(volume, "Name");
      const auto found = known.find(reply.engine->node_id() + "/" + name);
      const LocalVolume& copy =
          found != known.end() ? *found->second : LocalVolume::default_instance();
      if (prune->Spares(copy) || !prune->ShouldRemove(volume)) continue;
      const Request remove = MakeRequest("DELETE", "/volumes/" + name);
      const engine::Reply removed = co_await reply.engine->Send(remove, kLongTimeout);
      if (removed.ok()) prune->AddToReport(name, copy);
    }
  }
  if (failures.size() < replies.size()) co_return Status::Ok();
  co_return NoEngineAnswers(api.engines, std::move(failures));
}

}  // namespace

AsyncResponse PruneVolumes(Api& api, const Call& call) {
  SWARM_CO_ASSIGN_OR_RETURN(VolumePrune prune, ReadVolumePrune(call.request));
  const std::string self = api.membership.Look().node_id;
  VolumeCopies listed;
  // An engine's anonymous volumes belong to no service, so pruning them needs no leader.
  if (prune.all || !api.engines.any()) {
    SWARM_CO_RETURN_IF_ERROR(CheckRoleIsKnown(api));
    const std::string node_id = api.engines.pooled() ? "" : self;
    SWARM_CO_ASSIGN_OR_RETURN(listed, co_await ListCopies(api, "", node_id, true));
  }
  const auto at_risk = [&api, &prune](const LocalVolume& copy) {
    return prune.Spares(copy) && IsInEngines(api, copy);
  };
  if (std::ranges::any_of(listed.copies, at_risk)) {
    SWARM_CO_RETURN_IF_ERROR(co_await PruneEnginesByName(api, listed.copies, &prune));
  } else {
    SWARM_CO_RETURN_IF_ERROR(co_await MergeFromEngines(api.engines, call.request, &prune.report));
  }
  for (const LocalVolume& copy : listed.copies) {
    if (copy.node_id() != self || IsNeeded(copy) || IsInEngines(api, copy)) continue;
    // A nightly prune must not delete a stack's data between its removal and its next deployment.
    if (IsDataOfService(copy)) continue;
    // Keep an unlabelled volume with data. Release 0.2.0 stored no labels, so the volume may belong
    // to a stack.
    const bool empty = copy.volume().has_size() && copy.volume().size().entries() == 0;
    if (copy.volume().labels().empty() && !empty) continue;
    if (!prune.ShouldRemove(CopyToJson(copy, ""))) continue;
    if (!api.manager.active()) co_return ManagerOnlyRemovalError(copy);
    const Status removed = co_await RemoveCopy(api, copy);
    if (removed.ok()) {
      prune.AddToReport(copy.volume().name(), copy);
    } else if (removed.code() != Code::kFailedPrecondition && removed.code() != Code::kNotFound) {
      co_return removed;
    }
  }
  co_return JsonResponse(base::WriteJson(prune.report));
}

}  // namespace swarm::dockerapi
