#include "host_changes.h"

#include <set>
#include <utility>

#include "base/cluster_name.h"
#include "engine_client/address.h"
#include "kit/records.h"
#include "labels.h"
#include "preflight.h"

namespace swarm::engine_pool {
namespace {

using RecordPtr = std::shared_ptr<const pb::Resource>;

constexpr int kMostOffered = 10'000;
constexpr std::size_t kLongestReason = 2'000;

Result<std::vector<RecordPtr>> AllEngines(const Reader& reader) {
  return reader.Find<pb::Resource>(By::OfKind(kKind));
}

// Returns the engine's record, or null if there is none.
Result<RecordPtr> FindEngine(const Reader& reader, const std::string& address) {
  // The store finds names case-insensitively, but addresses are case-sensitive.
  SWARM_ASSIGN_OR_RETURN(const auto found, reader.Find<pb::Resource>(By::Name(address)));
  for (const RecordPtr& record : found) {
    if (record->kind() == kKind && record->annotations().name() == address) return record;
  }
  return RecordPtr();
}

void GiveTo(const std::string& worker, const std::string& claim, pb::Resource* record) {
  SetLabel(kHost, worker, record);
  SetLabel(kHostRole, kWorker, record);
  SetLabel(kClaim, claim, record);
}

constexpr kit::UntypedRecords kEngineRecords(
    {.kind = kKind, .prefix = "", .description = kKindText, .id_of_kind = kit::DerivedId});

// Removes the worker from the record's `hosts`. Removes the record if it was the last host.
Status Withdraw(Transaction& tx, const std::string& worker, const RecordPtr& record) {
  std::set<std::string> hosts = HostsOf(*record);
  if (hosts.erase(worker) == 0) return Status::Ok();
  if (hosts.empty()) return tx.Remove<pb::Resource>(record->id());
  auto changed = std::make_shared<pb::Resource>(*record);
  SetHosts(hosts, changed.get());
  if (LabelOf(*record, kHost) == worker) Free(changed.get());
  return tx.Update(std::move(changed));
}

Status OfferOne(Transaction& tx, const std::string& worker, const std::string& address,
                const std::function<std::string()>& new_id, std::vector<std::string>* taken) {
  SWARM_ASSIGN_OR_RETURN(const engine::Address parsed, engine::ParseAddress(address));
  SWARM_ASSIGN_OR_RETURN(const RecordPtr record, FindEngine(tx, address));
  if (!record) {
    auto made = std::make_shared<pb::Resource>();
    made->set_id(new_id());
    made->set_kind(kKind);
    made->mutable_annotations()->set_name(address);
    GiveTo(worker, new_id(), made.get());
    SetHosts({worker}, made.get());
    SetLabel(kSource, kWorkersLists, made.get());
    return tx.Create(std::move(made));
  }
  std::set<std::string> hosts = HostsOf(*record);
  if (hosts.contains(worker)) return Status::Ok();
  if (parsed.local()) {
    taken->push_back(address);
    return Status::Ok();
  }
  // Add the worker to `hosts` only if the record was created from the settings of a worker.
  if (LabelOf(*record, kSource) != kWorkersLists) return Status::Ok();
  hosts.insert(worker);
  auto changed = std::make_shared<pb::Resource>(*record);
  SetHosts(hosts, changed.get());
  return tx.Update(std::move(changed));
}

void AskForCertificate(const std::string& csr, pb::IssuanceStatus::State state, pb::Node* node) {
  pb::Certificate wanted;
  wanted.set_csr(csr);
  wanted.set_cn(node->id());
  wanted.set_role(pb::WORKER);
  wanted.mutable_status()->set_state(state);
  *node->mutable_certificate() = std::move(wanted);
}

Status CreateNode(Transaction& tx, const std::string& id, const std::string& csr) {
  auto node = std::make_shared<pb::Node>();
  node->set_id(id);
  node->set_role(pb::WORKER);
  node->mutable_spec()->set_desired_role(pb::WORKER);
  node->mutable_spec()->set_membership(pb::NodeSpec::ACCEPTED);
  AskForCertificate(csr, pb::IssuanceStatus::PENDING, node.get());
  SWARM_ASSIGN_OR_RETURN(const auto clusters, tx.Find<pb::Cluster>(By::Name(base::kClusterName)));
  if (!clusters.empty()) node->set_vxlanudpport(clusters.front()->vxlanudpport());
  return tx.Create(std::move(node));
}

}  // namespace

Status CheckWorker(const Reader& reader, const std::string& worker) {
  const auto node = reader.Get<pb::Node>(worker);
  if (node && node->role() == pb::WORKER && WorkerMayHostEngines(*node)) return Status::Ok();
  return {Code::kPermissionDenied,
          "node " + worker +
              " may not host engines: it is not a worker with the label swarm.engine-host=true"};
}

Result<RecordPtr> FindClaimed(const Reader& reader, const std::string& worker,
                              const own::ClaimedEngine& engine) {
  SWARM_RETURN_IF_ERROR(CheckWorker(reader, worker));
  SWARM_ASSIGN_OR_RETURN(RecordPtr record, FindEngine(reader, engine.address()));
  if (record && LabelOf(*record, kHost) == worker && !engine.claim().empty() &&
      LabelOf(*record, kClaim) == engine.claim()) {
    return record;
  }
  return Status(Code::kFailedPrecondition,
                "node " + worker + " does not host engine " + engine.address() + " any more");
}

Status OfferEngines(Transaction& tx, const std::string& worker,
                    const own::OfferEnginesRequest& request,
                    const std::function<std::string()>& new_id, std::vector<std::string>* taken) {
  taken->clear();
  SWARM_RETURN_IF_ERROR(CheckWorker(tx, worker));
  if (request.addresses_size() > kMostOffered) {
    return {Code::kInvalidArgument,
            "node " + worker + " lists more than " + std::to_string(kMostOffered) + " engines"};
  }
  if (request.addresses().empty()) return Status::Ok();
  SWARM_RETURN_IF_ERROR(kEngineRecords.Register(tx));
  for (const std::string& address : request.addresses()) {
    SWARM_RETURN_IF_ERROR(OfferOne(tx, worker, address, new_id, taken));
  }
  if (!request.complete()) return Status::Ok();
  const std::set<std::string> listed(request.addresses().begin(), request.addresses().end());
  SWARM_ASSIGN_OR_RETURN(const auto all, AllEngines(tx));
  for (const RecordPtr& record : all) {
    if (LabelOf(*record, kSource) != kWorkersLists) continue;
    if (listed.contains(record->annotations().name())) continue;
    SWARM_RETURN_IF_ERROR(Withdraw(tx, worker, record));
  }
  return Status::Ok();
}

Status ClaimEngine(Transaction& tx, const std::string& worker, const std::string& address,
                   const std::string& claim) {
  SWARM_RETURN_IF_ERROR(CheckWorker(tx, worker));
  SWARM_ASSIGN_OR_RETURN(const RecordPtr record, FindEngine(tx, address));
  if (!record) return {Code::kNotFound, "engine " + address + " not found"};
  if (!LabelOf(*record, kHost).empty()) {
    return {Code::kFailedPrecondition, "engine " + address + " has a host already"};
  }
  if (!MayHost(*record, worker)) {
    return {Code::kPermissionDenied, "engine " + address + " is for other hosts"};
  }
  auto changed = std::make_shared<pb::Resource>(*record);
  GiveTo(worker, claim, changed.get());
  return tx.Update(std::move(changed));
}

Status ReportEngine(Transaction& tx, const std::string& worker,
                    const own::ReportEngineRequest& request) {
  SWARM_ASSIGN_OR_RETURN(const RecordPtr record, FindClaimed(tx, worker, request.engine()));
  static const std::set<std::string> kStates{kPending, kReady, kLost};
  if (!kStates.contains(request.state())) {
    return {Code::kInvalidArgument, "an engine cannot be \"" + request.state() + "\""};
  }
  auto changed = std::make_shared<pb::Resource>(*record);
  SetLabel(kState, request.state(), changed.get());
  SetLabel(kReason, request.reason().substr(0, kLongestReason), changed.get());
  return tx.Update(std::move(changed));
}

Status AdmitEngine(Transaction& tx, const std::string& worker,
                   const own::AdmitEngineRequest& request, const std::string& new_id,
                   std::string* node_id) {
  SWARM_ASSIGN_OR_RETURN(const RecordPtr record, FindClaimed(tx, worker, request.engine()));
  if (request.csr().empty() || request.engine_id().empty()) {
    return {Code::kInvalidArgument, "an engine's ID and a certificate request are needed"};
  }
  const bool same = LabelOf(*record, kEngine) == request.engine_id();
  *node_id = same ? LabelOf(*record, kNode) : "";
  if (!same) {
    SWARM_ASSIGN_OR_RETURN(const auto all, AllEngines(tx));
    for (const RecordPtr& other : all) {
      if (LabelOf(*other, kEngine) == request.engine_id())
        return DuplicateEngine(other->annotations().name());
    }
  }
  if (!node_id->empty()) {
    const auto node = tx.Get<pb::Node>(*node_id);
    if (!node) return {Code::kNotFound, kNodeRemoved};
    auto changed = std::make_shared<pb::Node>(*node);
    AskForCertificate(request.csr(), pb::IssuanceStatus::RENEW, changed.get());
    return tx.Update(std::move(changed));
  }
  *node_id = new_id;
  SWARM_RETURN_IF_ERROR(CreateNode(tx, new_id, request.csr()));
  auto changed = std::make_shared<pb::Resource>(*record);
  SetLabel(kEngine, request.engine_id(), changed.get());
  SetLabel(kNode, new_id, changed.get());
  return tx.Update(std::move(changed));
}

Status FreeEngine(Transaction& tx, const std::string& worker, const std::string& record_id) {
  const auto record = tx.Get<pb::Resource>(record_id);
  const bool has =
      record && LabelOf(*record, kHost) == worker && LabelOf(*record, kHostRole) == kWorker;
  if (!has) return Status::Ok();
  auto changed = std::make_shared<pb::Resource>(*record);
  Free(changed.get());
  return tx.Update(std::move(changed));
}

}  // namespace swarm::engine_pool
