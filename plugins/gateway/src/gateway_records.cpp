#include "gateway_records.h"

#include <memory>
#include <utility>

#include "domains/certificates.h"
#include "pki/text_keys.h"

namespace swarm::gateway {
namespace {

std::string RecordId(const std::string& name) {
  constexpr std::size_t kIdLength = 25;
  const std::string digest = pki::Sha256Digest(name);
  return digest.substr(digest.size() - kIdLength);
}

}  // namespace

void ReadRecord(const Reader& store, const std::string& name, google::protobuf::Message* out) {
  const auto secret = store.Get<pb::Secret>(RecordId(name));
  if (!secret || !out->ParseFromString(secret->spec().data())) out->Clear();
}

Status WriteRecord(Transaction& tx, const std::string& name, const std::string& data) {
  const std::string id = RecordId(name);
  const auto stored = tx.Get<pb::Secret>(id);
  if (data.empty()) return stored ? tx.Remove<pb::Secret>(id) : Status::Ok();
  if (stored && stored->spec().data() == data) return Status::Ok();
  auto secret = stored ? std::make_shared<pb::Secret>(*stored) : std::make_shared<pb::Secret>();
  secret->set_id(id);
  secret->set_internal(true);
  secret->mutable_spec()->mutable_annotations()->set_name(name);
  secret->mutable_spec()->set_data(data);
  // No leader, not even a Docker Engine, gives a task the stored data of a secret with a driver.
  secret->mutable_spec()->mutable_driver()->set_name("none: only the gateway reads this");
  return stored ? tx.Update(std::move(secret)) : tx.Create(std::move(secret));
}

api::CertificateAlerts ReadAlerts(const Reader& store) {
  api::CertificateAlerts alerts;
  const auto stored = store.Get<pb::Resource>(domains::kAlertsResource);
  if (stored && !stored->payload().UnpackTo(&alerts)) alerts.Clear();
  return alerts;
}

Status WriteAlerts(Transaction& tx, const api::CertificateAlerts& alerts) {
  const std::string name = domains::kAlertsResource;
  const auto stored = tx.Get<pb::Resource>(name);
  if (alerts.alerts().empty()) return stored ? tx.Remove<pb::Resource>(name) : Status::Ok();
  SWARM_ASSIGN_OR_RETURN(const auto kinds, tx.Find<pb::Extension>(By::Name(name)));
  if (kinds.empty()) {
    auto kind = std::make_shared<pb::Extension>();
    kind->set_id(name);
    kind->mutable_annotations()->set_name(name);
    kind->set_description("What is wrong with certificates: see `swarmctl gateway ls`.");
    SWARM_RETURN_IF_ERROR(tx.Create(std::move(kind)));
  }
  auto changed =
      stored ? std::make_shared<pb::Resource>(*stored) : std::make_shared<pb::Resource>();
  changed->set_id(name);
  changed->set_kind(name);
  changed->mutable_annotations()->set_name(name);
  changed->mutable_payload()->PackFrom(alerts);
  return stored ? tx.Update(std::move(changed)) : tx.Create(std::move(changed));
}

}  // namespace swarm::gateway
