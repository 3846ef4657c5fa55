#include "actions.h"

#include <functional>
#include <utility>

#include "actor.h"
#include "base/json.h"
#include "responses.h"
#include "swarmd/v1/releases.pb.h"
#include "swarmkit/v1/control.pb.h"

namespace swarm::webview {
namespace {

namespace pb = ::docker::swarmkit::v1;
using Done = Function<void(Status)>;

// `edit` gets the service's current state, and an update request that is prefilled with that state.
void ChangeService(const Actor& actor, const std::string& id,
                   std::function<Status(const pb::Service&, pb::UpdateServiceRequest&)> edit,
                   Done done) {
  pb::GetServiceRequest get;
  get.set_service_id(id);
  Call<pb::GetServiceResponse>(
      actor, "GetService", std::move(get),
      [actor, edit = std::move(edit), done = std::move(done)](
          const Result<std::shared_ptr<const pb::GetServiceResponse>>& got) mutable {
        if (!got.ok()) return done(got.status());
        const pb::Service& service = (*got)->service();
        pb::UpdateServiceRequest update;
        update.set_service_id(service.id());
        *update.mutable_service_version() = service.meta().version();
        *update.mutable_spec() = service.spec();
        if (Status edited = edit(service, update); !edited.ok()) return done(std::move(edited));
        Call<pb::UpdateServiceResponse>(
            actor, "UpdateService", std::move(update),
            [done = std::move(done)](const auto& updated) mutable { done(updated.status()); });
      });
}

void ChangeNode(const Actor& actor, const std::string& id, pb::NodeSpec::Availability availability,
                Done done) {
  pb::GetNodeRequest get;
  get.set_node_id(id);
  Call<pb::GetNodeResponse>(
      actor, "GetNode", std::move(get),
      [actor, availability, done = std::move(done)](
          const Result<std::shared_ptr<const pb::GetNodeResponse>>& got) mutable {
        if (!got.ok()) return done(got.status());
        const pb::Node& node = (*got)->node();
        pb::UpdateNodeRequest update;
        update.set_node_id(node.id());
        *update.mutable_node_version() = node.meta().version();
        *update.mutable_spec() = node.spec();
        update.mutable_spec()->set_availability(availability);
        Call<pb::UpdateNodeResponse>(
            actor, "UpdateNode", std::move(update),
            [done = std::move(done)](const auto& updated) mutable { done(updated.status()); });
      });
}

void RemoveService(const Actor& actor, const std::string& id, Done done) {
  pb::RemoveServiceRequest request;
  request.set_service_id(id);
  Call<pb::RemoveServiceResponse>(
      actor, "RemoveService", std::move(request),
      [done = std::move(done)](const auto& removed) mutable { done(removed.status()); });
}

void RollBackStack(const Actor& actor, const std::string& stack, const Json& json, Done done) {
  const Json target = json.value("release", Json());
  const Json newest = json.value("newest", Json());
  if (!target.is_number_unsigned() || !newest.is_number_unsigned())
    return done({Code::kInvalidArgument, "release and newest must be release numbers"});
  swarmd::v1::ApplyReleaseRequest request;
  request.set_stack(stack);
  request.set_client("web view");
  request.set_target(target.get<std::uint64_t>());
  request.set_base(newest.get<std::uint64_t>());
  Call<swarmd::v1::ApplyReleaseResponse>(
      actor, "ApplyRelease", std::move(request),
      [done = std::move(done)](const auto& applied) mutable {
        if (!applied.ok() || !(*applied)->stale()) return done(applied.status());
        done({Code::kAborted,
              "the stack was changed in the meantime\nhint: review the change, and try again"});
      },
      "/swarmd.v1.Releases/");
}

}  // namespace

void RunAction(const std::shared_ptr<Channel>& channel, const access::Caller& caller,
               const std::string& path, const std::string& body, Done done) {
  const std::size_t kind_end = path.find('/', 1);
  const std::size_t id_end = kind_end == path.npos ? path.npos : path.find('/', kind_end + 1);
  if (id_end == path.npos) return done({Code::kNotFound, "there is no such action"});
  const std::string kind = path.substr(1, kind_end - 1);
  const std::string id = path.substr(kind_end + 1, id_end - kind_end - 1);
  const std::string action = kind + path.substr(id_end);
  const Json json = base::ParseJson(body);
  if (!json.is_object()) return done({Code::kInvalidArgument, "the request is not a JSON object"});
  const Actor actor{channel, caller};
  if (action == "stacks/rollback") return RollBackStack(actor, id, json, std::move(done));
  if (action == "services/remove") return RemoveService(actor, id, std::move(done));
  if (action == "services/restart") {
    return ChangeService(
        actor, id,
        [](const pb::Service&, pb::UpdateServiceRequest& update) {
          pb::ServiceSpec& spec = *update.mutable_spec();
          spec.mutable_task()->set_force_update(spec.task().force_update() + 1);
          return Status::Ok();
        },
        std::move(done));
  }
  if (action == "services/rollback") {
    return ChangeService(
        actor, id,
        [seen = json.value("specVersion", Json())](const pb::Service& service,
                                                   pb::UpdateServiceRequest& update) -> Status {
          // Refuse if the service has changed since the page showed it, because the rollback would
          // undo a different change.
          if (!seen.is_null() && seen != service.spec_version().index()) {
            return {
                Code::kAborted,
                "the service was changed in the meantime\nhint: review the change, and try again"};
          }
          update.set_rollback(pb::UpdateServiceRequest::PREVIOUS);
          return Status::Ok();
        },
        std::move(done));
  }
  if (action == "services/scale") {
    const auto replicas = json.find("replicas");
    if (replicas == json.end() || !replicas->is_number_unsigned())
      return done({Code::kInvalidArgument, "replicas must be a whole number, 0 or greater"});
    return ChangeService(
        actor, id,
        [count = replicas->get<std::uint64_t>()](const pb::Service&,
                                                 pb::UpdateServiceRequest& update) -> Status {
          pb::ServiceSpec& spec = *update.mutable_spec();
          if (!spec.has_replicated())
            return {Code::kInvalidArgument, "only replicated services can be scaled"};
          spec.mutable_replicated()->set_replicas(count);
          return Status::Ok();
        },
        std::move(done));
  }
  if (action == "nodes/availability") {
    const auto wanted = json.find("availability");
    const std::string word = wanted != json.end() && wanted->is_string() ? *wanted : "";
    if (word == "active") return ChangeNode(actor, id, pb::NodeSpec::ACTIVE, std::move(done));
    if (word == "pause") return ChangeNode(actor, id, pb::NodeSpec::PAUSE, std::move(done));
    if (word == "drain") return ChangeNode(actor, id, pb::NodeSpec::DRAIN, std::move(done));
    return done({Code::kInvalidArgument, "availability must be active, pause or drain"});
  }
  done({Code::kNotFound, "there is no such action"});
}

}  // namespace swarm::webview
