#include "planned_writes.h"

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "owner_claims.h"
#include "quota.h"
#include "rules.h"
#include "swarmd/v1/images.calls.h"
#include "swarmkit/v1/control.calls.h"
#include "validation/planned_view.h"
#include "validation/writes.h"

namespace swarm::access {
namespace {

using validation::Write;

std::string MethodOf(const Write& write) {
  if (write.has_load_image()) return swarmd::v1::Images::kLoadImages.path;
  const std::string& type = validation::RequestIn(write)->GetDescriptor()->name();
  return pb::Control::kPathPrefix + type.substr(0, type.rfind("Request"));
}

Payload PayloadOf(const Write& write) {
  if (const auto* request = validation::RequestIn(write)) {
    return Payload::FromBytes(request->SerializeAsString());
  }
  swarmd::v1::LoadImagesRequest load;
  load.set_name(write.load_image());
  return Payload::Of(std::move(load));
}

// Keeps only the fields that the leader needs to put a placeholder for the refused object into the
// plan (PlannedView::PutStandIn).
Write WithoutContent(const Write& write) {
  Write out;
  out.set_id(write.id());
  const auto copy_name = [](const auto& from, auto* to) {
    to->mutable_spec()->mutable_annotations()->set_name(from.spec().annotations().name());
  };
  if (write.has_create_network()) copy_name(write.create_network(), out.mutable_create_network());
  if (write.has_create_secret()) copy_name(write.create_secret(), out.mutable_create_secret());
  if (write.has_create_config()) copy_name(write.create_config(), out.mutable_create_config());
  return out;
}

// Checks the writes of one validation request one by one, and keeps the progress between runs.
class PlanInspection {
 public:
  PlanInspection(const Viewpoint& from, validation::Request request)
      : request_(std::move(request)),
        view_(std::make_shared<validation::PlannedView>(from.view)),
        lookups_(WithView(from, view_)) {}

  // Checks the next write, unless objects must first be fetched from the leader. Leaves
  // `outer.missing` non-empty until all writes are checked.
  void Continue(Lookups& outer) {
    // Take over the fetched objects. Only the lookups that found nothing stay in `outer`, so that
    // only they count against kMaxFetches in guard.cpp.
    for (const auto& [key, object] : outer.fetched) lookups_.fetched.emplace(key, object);
    std::erase_if(outer.fetched, [](const auto& entry) { return entry.second != nullptr; });
    if (next_ == request_.writes_size()) return;
    Write& write = *request_.mutable_writes(next_);
    Payload checked;
    Status verdict;
    do {
      verdict = CheckWrite(&write, &checked);
    } while (ResolvePlannedLookups(&outer.missing));
    if (!outer.missing.empty()) return;
    if (verdict.ok()) verdict = CountNewOwners(write, checked);
    if (verdict.ok()) {
      Accept(checked, &write);
    } else {
      Refuse(verdict, &write);
    }
    lookups_.names = Ownership(lookups_.from);  // the view has changed
    ++next_;
    // Yield, because a single thread checks the calls of all grants.
    outer.Yield();
  }

  validation::Request Take() { return std::move(request_); }

 private:
  static Viewpoint WithView(Viewpoint from, ViewPtr view) {
    from.view = std::move(view);
    return from;
  }

  Status CheckWrite(Write* write, Payload* checked) {
    if (write->has_update_service()) {
      pb::UpdateServiceRequest& update = *write->mutable_update_service();
      if (const auto service = lookups_.Current<pb::Service>(update.service_id())) {
        *update.mutable_service_version() = service->meta().version();
      }
    }
    *checked = PayloadOf(*write);
    const auto rule = RuleFor(MethodOf(*write));
    SWARM_CHECK(rule && rule->min_role == Role::kDeployer && rule->check != nullptr,
                "only the methods of deployers can be planned");
    SWARM_RETURN_IF_ERROR(rule->check(lookups_, checked));
    // `view_` includes the plan's earlier writes, so they count against the quota too.
    const pb::ServiceSpec* spec = SpecAfter(*write);
    return spec == nullptr ? Status::Ok() : CheckQuota(lookups_.from.caller, *view_, *spec);
  }

  // Counts the volume and image names that the real write would claim, and refuses the write if the
  // grant would own too many.
  Status CountNewOwners(const Write& write, const Payload& checked) {
    SWARM_ASSIGN_OR_RETURN(auto owners, NewOwnersOf(lookups_.names, MethodOf(write), checked));
    std::erase_if(owners, [this](const Owner& one) {
      return claimed_.contains(OwnerRecordName(one.kind, one.name));
    });
    if (owners.empty()) return Status::Ok();
    if (!owned_) owned_ = CountOwned(lookups_.from);
    SWARM_RETURN_IF_ERROR(
        CheckOwnedCount(lookups_.from.caller, *owned_ + claimed_.size(), owners.size()));
    for (const Owner& one : owners) claimed_.insert(OwnerRecordName(one.kind, one.name));
    return Status::Ok();
  }

  // Returns null unless the write creates a service, or updates one that exists.
  const pb::ServiceSpec* SpecAfter(const Write& write) {
    if (write.has_create_service()) return &write.create_service().spec();
    const pb::UpdateServiceRequest& update = write.update_service();
    const auto stored = lookups_.Current<pb::Service>(update.service_id());
    if (!stored) return nullptr;
    if (update.rollback() != pb::UpdateServiceRequest::PREVIOUS) return &update.spec();
    return stored->has_previous_spec() ? &stored->previous_spec() : nullptr;
  }

  // Resolves lookups of planned objects, and adds the other lookups to `for_leader`. Returns true
  // if the check can run again at once.
  bool ResolvePlannedLookups(std::set<ObjectKey>* for_leader) {
    const auto missing = std::exchange(lookups_.missing, {});
    for (const ObjectKey& key : missing) {
      if (view_->IsPlanned(key.first, key.second)) {
        lookups_.fetched[key] = view_->GetMessage(key.first, key.second);
      } else {
        for_leader->insert(key);
      }
    }
    return !missing.empty() && for_leader->empty();
  }

  void Put(Table table, const std::string& id, const MessagePtr& object) {
    view_->Put(table, id, object);
    lookups_.fetched[{table, id}] = object;
  }

  template <class Object, class Creation>
  void Create(const std::string& id, const Creation& creation) {
    const auto object = std::make_shared<Object>();
    object->set_id(id);
    *object->mutable_spec() = creation.spec();
    Put(TableOf<Object>::value, id, object);
  }

  void Update(const Write& write) {
    const pb::ServiceSpec* spec = SpecAfter(write);
    if (spec == nullptr) return;
    const auto stored = lookups_.Current<pb::Service>(write.update_service().service_id());
    const auto service = std::make_shared<pb::Service>(*stored);
    *service->mutable_spec() = *spec;
    *service->mutable_previous_spec() = stored->spec();
    Put(Table::kService, service->id(), service);
  }

  // Updates of secrets and configs are not applied to the view: they change only labels, and no
  // later check depends on those.
  void Accept(const Payload& checked, Write* write) {
    // A check may have narrowed the request.
    if (auto* request = validation::MutableRequestIn(write)) {
      request->ParseFromString(checked.Bytes());
    }
    if (write->has_create_network()) Create<pb::Network>(write->id(), write->create_network());
    if (write->has_create_secret()) Create<pb::Secret>(write->id(), write->create_secret());
    if (write->has_create_config()) Create<pb::Config>(write->id(), write->create_config());
    if (write->has_create_service()) Create<pb::Service>(write->id(), write->create_service());
    if (write->has_update_service()) Update(*write);
    if (write->has_remove_service()) {
      Put(Table::kService, write->remove_service().service_id(), nullptr);
    }
  }

  void Refuse(const Status& verdict, Write* write) {
    view_->PutStandIn(*write);
    *write = WithoutContent(*write);
    *write->mutable_refusal() = validation::RefusalOf(next_, verdict);
    if (++refused_ < validation::kMaxRefusals) return;
    request_.mutable_writes()->DeleteSubrange(next_ + 1, request_.writes_size() - next_ - 1);
  }

  validation::Request request_;
  const std::shared_ptr<validation::PlannedView> view_;
  Lookups lookups_;                   // sees `view_`
  std::optional<std::size_t> owned_;  // the number of owned names before the plan
  std::set<std::string> claimed_;     // the names that the accepted writes would claim
  int next_ = 0;
  int refused_ = 0;
};

}  // namespace

Status CheckPlannedWrites(Lookups& lookups, Payload* request) {
  if (!lookups.progress) {
    SWARM_ASSIGN_OR_RETURN(const auto parsed, request->As<validation::Request>());
    validation::Request plan = *parsed;
    for (Write& write : *plan.mutable_writes()) write.clear_refusal();
    SWARM_RETURN_IF_ERROR(validation::CheckRequest(plan));
    lookups.progress = std::make_shared<PlanInspection>(lookups.from, std::move(plan));
  }
  auto& inspection = *static_cast<PlanInspection*>(lookups.progress.get());
  inspection.Continue(lookups);
  if (lookups.missing.empty()) *request = Payload::Of(inspection.Take());
  return Status::Ok();
}

}  // namespace swarm::access
