#include "actions.h"

#include <cstdint>
#include <utility>

#include "base/json.h"
#include "model/options.h"
#include "swarmd/v1/releases.calls.h"
#include "swarmkit/v1/control.calls.h"

namespace swarm::webview {
namespace {

namespace pb = ::docker::swarmkit::v1;

Status ChangedMeanwhile(const std::string& what) {
  return {Code::kAborted,
          "the " + what + " was changed in the meantime\nhint: review the change, and try again"};
}

// `verb` is "restart", "rollback" or "scale".
Async<Status> ChangeService(const Actor& actor, const std::string& id, const std::string& verb,
                            const Json& json) {
  const Json replicas = json.value("replicas", Json());
  if (verb == "scale" && !replicas.is_number_unsigned())
    co_return {Code::kInvalidArgument, "replicas must be a whole number, 0 or greater"};
  pb::GetServiceRequest get;
  get.set_service_id(id);
  SWARM_CO_ASSIGN_OR_RETURN(const auto got, co_await actor.Call(pb::Control::kGetService, get));
  const pb::Service& service = got->service();
  pb::UpdateServiceRequest update;
  update.set_service_id(service.id());
  *update.mutable_service_version() = service.meta().version();
  pb::ServiceSpec& spec = *update.mutable_spec() = service.spec();
  if (verb == "restart") {
    option::kStopped.Erase(spec.mutable_annotations()->mutable_labels());
    spec.mutable_task()->set_force_update(spec.task().force_update() + 1);
  } else if (verb == "rollback") {
    // Refuse if the service has changed since the page showed it, because the rollback would undo a
    // different change.
    const Json seen = json.value("specVersion", Json());
    if (!seen.is_null() && seen != service.spec_version().index())
      co_return ChangedMeanwhile("service");
    update.set_rollback(pb::UpdateServiceRequest::PREVIOUS);
  } else if (spec.has_replicated()) {
    spec.mutable_replicated()->set_replicas(replicas.get<std::uint64_t>());
  } else {
    co_return {Code::kInvalidArgument, "only replicated services can be scaled"};
  }
  co_return (co_await actor.Call(pb::Control::kUpdateService, std::move(update))).status();
}

Async<Status> SetAvailability(const Actor& actor, const std::string& id, const Json& json) {
  const Json word = json.value("availability", Json());
  if (word != "active" && word != "pause" && word != "drain")
    co_return {Code::kInvalidArgument, "availability must be active, pause or drain"};
  pb::GetNodeRequest get;
  get.set_node_id(id);
  SWARM_CO_ASSIGN_OR_RETURN(const auto got, co_await actor.Call(pb::Control::kGetNode, get));
  pb::UpdateNodeRequest update;
  update.set_node_id(got->node().id());
  *update.mutable_node_version() = got->node().meta().version();
  pb::NodeSpec& spec = *update.mutable_spec() = got->node().spec();
  spec.set_availability(word == "active"  ? pb::NodeSpec::ACTIVE
                        : word == "pause" ? pb::NodeSpec::PAUSE
                                          : pb::NodeSpec::DRAIN);
  co_return (co_await actor.Call(pb::Control::kUpdateNode, std::move(update))).status();
}

Async<Status> RemoveService(const Actor& actor, const std::string& id) {
  pb::RemoveServiceRequest request;
  request.set_service_id(id);
  co_return (co_await actor.Call(pb::Control::kRemoveService, std::move(request))).status();
}

Async<Status> RollBackStack(const Actor& actor, const std::string& stack, const Json& json) {
  const Json target = json.value("release", Json());
  const Json newest = json.value("newest", Json());
  if (!target.is_number_unsigned() || !newest.is_number_unsigned())
    co_return {Code::kInvalidArgument, "release and newest must be release numbers"};
  swarmd::v1::ApplyReleaseRequest request;
  request.set_stack(stack);
  request.set_client("web view");
  request.set_target(target.get<std::uint64_t>());
  request.set_base(newest.get<std::uint64_t>());
  const auto applied = co_await actor.Call(swarmd::v1::Releases::kApplyRelease, std::move(request));
  co_return applied.ok() && (*applied)->stale() ? ChangedMeanwhile("stack") : applied.status();
}

}  // namespace

Async<Result<Json>> RunAction(Actor actor, std::string path, std::string body) {
  const Status unknown(Code::kNotFound, "there is no such action");
  const std::size_t kind_end = path.find('/', 1);
  const std::size_t id_end = kind_end == path.npos ? path.npos : path.find('/', kind_end + 1);
  if (id_end == path.npos) co_return unknown;
  const std::string kind = path.substr(1, kind_end - 1);
  const std::string id = path.substr(kind_end + 1, id_end - kind_end - 1);
  const std::string verb = path.substr(id_end + 1);
  const Json json = base::ParseJson(body);
  if (!json.is_object())
    co_return Status(Code::kInvalidArgument, "the request is not a JSON object");
  Status status = unknown;
  if (kind == "stacks" && verb == "rollback") status = co_await RollBackStack(actor, id, json);
  if (kind == "nodes" && verb == "availability") status = co_await SetAvailability(actor, id, json);
  if (kind == "services" && verb == "remove") status = co_await RemoveService(actor, id);
  if (kind == "services" && (verb == "restart" || verb == "rollback" || verb == "scale"))
    status = co_await ChangeService(actor, id, verb, json);
  SWARM_CO_RETURN_IF_ERROR(status);
  co_return Json::object();
}

}  // namespace swarm::webview
