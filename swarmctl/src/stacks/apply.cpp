#include "stacks/apply.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <map>
#include <utility>

#include "manager/payloads.h"
#include "model/networking.h"
#include "output/words.h"
#include "stacks/shipping.h"
#include "swarmkit/v1/control.calls.h"

namespace swarm::ctl {
namespace {

// Adds `where` to an error. If no manager answered, the error is not about the object, and is
// returned unchanged.
Status Located(const Status& status, const std::string& where) {
  return IsUnanswered(status) ? status : status.WithContext(Escaped(where));
}

class ObjectWriter {
 public:
  explicit ObjectWriter(Invocation& run) : run_(run) {}

  Status CreateNetwork(const NetworkStep& step) {
    pb::CreateNetworkRequest request;
    *request.mutable_spec() = step.spec;
    const auto made = run_.client.Call(pb::Control::kCreateNetwork, request);
    if (!made.ok()) return Located(made.status(), step.where);
    const std::string& name = step.spec.annotations().name();
    ids_[PlaceholderId("network", name)] = made->network().id();
    Say("network", model::NameInStack(step.spec),
        model::IsSpare(step.spec) ? "created again" : "created");
    return Status::Ok();
  }

  Status RemoveSpares(const std::vector<const pb::Network*>& networks) {
    for (const pb::Network* spare : networks) {
      pb::RemoveNetworkRequest request;
      request.set_network_id(spare->id());
      Status status = run_.client.Call(pb::Control::kRemoveNetwork, request).status();
      if (IsUnanswered(status)) return status;
      if (status.ok()) Say("network", NameOf(*spare), "removed");
    }
    return Status::Ok();
  }

  template <class Kind, class Payloads>
  Status WritePayloads(const Payloads& payloads) {
    for (const auto& write : payloads.writes) {
      const std::string& name = write.spec.annotations().name();
      if (write.stored != nullptr) {
        SWARM_RETURN_IF_ERROR(Located(Relabel<Kind>(*write.stored, write.spec), write.where));
        continue;
      }
      const auto made = Kind::Create(run_.client, write.spec);
      if (!made.ok()) return Located(made.status(), write.where);
      ids_[PlaceholderId(Kind::kWord, name)] = made->id();
      if (!IsProjectFile(write.spec.annotations())) Say(Kind::kWord, name, "created");
    }
    return Status::Ok();
  }

  template <class Kind>
  Status Relabel(const typename Kind::Object& stored, const typename Kind::Spec& spec) {
    Status status = Kind::Update(run_.client, stored, spec);
    if (!IsVersionConflict(status)) return status;
    SWARM_ASSIGN_OR_RETURN(const auto all, Kind::List(run_.client));
    const auto now = std::ranges::find(all, stored.id(), &Kind::Object::id);
    return now == all.end() ? status : Kind::Update(run_.client, *now, spec);
  }

  template <class Kind, class Payloads>
  Status RemoveObsolete(const Payloads& payloads) {
    for (const auto* old : payloads.obsolete) {
      Status status = Kind::Remove(run_.client, old->id());
      if (IsUnanswered(status)) return status;
      // An object that has come into use meanwhile is left for a later deployment.
      if (status.ok() && !IsProjectFile(old->spec().annotations()))
        Say(Kind::kWord, NameOf(*old), "removed");
    }
    return Status::Ok();
  }

  pb::ServiceSpec WithIds(pb::ServiceSpec spec) const {
    const auto resolve = [this](std::string* id) {
      if (const auto made = ids_.find(*id); made != ids_.end()) *id = made->second;
    };
    for (auto& use : *spec.mutable_task()->mutable_networks()) resolve(use.mutable_target());
    for (auto& use : *Secrets::Uses(&spec)) resolve(use.mutable_secret_id());
    for (auto& use : *Configs::Uses(&spec)) resolve(use.mutable_config_id());
    return spec;
  }

 private:
  void Say(const std::string& kind, const std::string& name, const char* what) {
    run_.out += absl::StrCat(kind, " ", name, " ", what, "\n");
    run_.Flush();
  }

  Invocation& run_;
  // The IDs of the created objects, by their placeholder IDs.
  std::map<std::string, std::string> ids_;
};

}  // namespace

Status WriteObjects(Invocation& run, Plan* plan) {
  ObjectWriter writer(run);
  for (const NetworkStep& network : plan->networks)
    SWARM_RETURN_IF_ERROR(writer.CreateNetwork(network));
  SWARM_RETURN_IF_ERROR(writer.WritePayloads<Secrets>(plan->secrets));
  SWARM_RETURN_IF_ERROR(writer.WritePayloads<Configs>(plan->configs));
  for (ServiceStep& step : plan->services) step.spec = writer.WithIds(std::move(step.spec));
  return Status::Ok();
}

void RemoveObsoleteObjects(Invocation& run, const Plan& plan) {
  ObjectWriter writer(run);
  Status removed = writer.RemoveObsolete<Secrets>(plan.secrets);
  if (removed.ok()) removed = writer.RemoveObsolete<Configs>(plan.configs);
  if (removed.ok()) removed = writer.RemoveSpares(plan.obsolete_networks);
  if (removed.ok()) return;
  run.Warn("unused secrets and configs are kept until the next deployment: " +
           OneLine(removed.message()));
}

}  // namespace swarm::ctl
