#include "swarm/service_spec.h"

#include <algorithm>
#include <initializer_list>

#include "service/payload_version.h"
#include "swarm/objects.h"
#include "swarm/shapes.h"

namespace swarm::dockerapi {
namespace {

// Returns null if a part of the path is missing.
const Json& JsonAt(const Json& json, std::initializer_list<const char*> path) {
  static const Json kNull;
  const Json* at = &json;
  for (const char* key : path) {
    at = FindField(*at, key);
    if (at == nullptr) return kNull;
  }
  return *at;
}

Status ApplyModeDefaults(const Json& mode, pb::ServiceSpec* spec) {
  int given = 0;
  for (const char* one : {"Replicated", "Global", "ReplicatedJob", "GlobalJob"}) {
    given += JsonAt(mode, {one}).is_null() ? 0 : 1;
  }
  if (given > 1) return {Code::kInvalidArgument, "must specify only one service mode"};
  if (given == 0) spec->mutable_replicated();
  if (spec->has_replicated() && JsonAt(mode, {"Replicated", "Replicas"}).is_null()) {
    spec->mutable_replicated()->set_replicas(1);
  }
  if (spec->has_replicated_job()) {
    auto* job = spec->mutable_replicated_job();
    if (JsonAt(mode, {"ReplicatedJob", "MaxConcurrent"}).is_null()) job->set_max_concurrent(1);
    if (JsonAt(mode, {"ReplicatedJob", "TotalCompletions"}).is_null()) {
      job->set_total_completions(job->max_concurrent());
    }
  }
  return Status::Ok();
}

// Drops the platform "unknown/unknown". Attestations in an image's index have it, but no node does.
void DropUnknownPlatforms(pb::Placement* placement) {
  auto* all = placement->mutable_platforms();
  all->erase(std::remove_if(all->begin(), all->end(),
                            [](const pb::Platform& p) {
                              return p.architecture() == "unknown" && p.os() == "unknown";
                            }),
             all->end());
}

// Replaces `*name` by the stored name of the secret or config. Each version has its own stored
// name, but clients use the name in the stack for all versions.
template <class Kind>
Async<Status> UseStoredName(Manager& manager, const std::string& id, std::string* name) {
  const auto object = co_await Find<Kind>(manager, id);
  // Leave other references as they are. The manager reports any that are wrong.
  if (object.ok() && services::NameInStack(**object) == *name) *name = Kind::NameOf(**object);
  co_return Status::Ok();
}

}  // namespace

Result<pb::ServiceSpec> ReadServiceSpec(const Json& body) {
  const std::string runtime = TextIn(JsonAt(body, {"TaskTemplate"}), "Runtime");
  if (!runtime.empty() && runtime != "container") {
    return Status(Code::kUnimplemented,
                  "services of runtime " + runtime + " are not possible here; only containers are");
  }
  pb::ServiceSpec spec;
  SWARM_RETURN_IF_ERROR(Read(body, kServiceSpecShape, &spec));
  SWARM_RETURN_IF_ERROR(ApplyModeDefaults(JsonAt(body, {"Mode"}), &spec));
  pb::TaskSpec* task = spec.mutable_task();
  const Json& pids = JsonAt(body, {"TaskTemplate", "Resources", "Limits", "Pids"});
  if (pids.is_number_integer()) task->mutable_container()->set_pidslimit(pids.get<std::int64_t>());
  // Old clients put the networks at the top level, not in the task template.
  if (task->networks().empty()) SWARM_RETURN_IF_ERROR(Read(body, kTaskNetworksShape, task));
  if (task->has_placement()) DropUnknownPlatforms(task->mutable_placement());
  return spec;
}

Async<Status> ResolveReferences(Manager& manager, pb::TaskSpec* task) {
  for (auto& use : *task->mutable_networks()) {
    SWARM_CO_ASSIGN_OR_RETURN(const auto network, co_await Find<Networks>(manager, use.target()));
    use.set_target(network->id());
  }
  if (!task->has_container()) co_return Status::Ok();
  for (auto& use : *task->mutable_container()->mutable_secrets()) {
    SWARM_CO_RETURN_IF_ERROR(
        co_await UseStoredName<Secrets>(manager, use.secret_id(), use.mutable_secret_name()));
  }
  for (auto& use : *task->mutable_container()->mutable_configs()) {
    SWARM_CO_RETURN_IF_ERROR(
        co_await UseStoredName<Configs>(manager, use.config_id(), use.mutable_config_name()));
  }
  co_return Status::Ok();
}

}  // namespace swarm::dockerapi
