#include "restored_store.h"

#include <algorithm>
#include <utility>

#include "backup/restore_record.h"
#include "kit/standby.h"
#include "swarm/times.h"
#include "wal/wire.h"

namespace swarm::backup {
namespace {

template <class Object>
Object& PutObject(const std::string& id, const swarmd::v1::BackupHeader& header, WallTime now,
                  google::protobuf::RepeatedPtrField<Object>* table) {
  const auto found = std::ranges::find(*table, id, &Object::id);
  Object& object = found != table->end() ? *found : *table->Add();
  object.set_id(id);
  pb::Meta& meta = *object.mutable_meta();
  meta.mutable_version()->set_index(header.index());
  SetTimestamp(now, meta.mutable_created_at());
  SetTimestamp(now, meta.mutable_updated_at());
  return object;
}

}  // namespace

Result<pb::StoreSnapshot> TakeEditable(std::string* store) {
  using Snapshot = pb::StoreSnapshot;
  std::string taken;
  std::string rest;
  rest.reserve(store->size());
  wal::FieldReader reader(*store);
  while (reader.Next()) {
    const int field = static_cast<int>(reader.field());
    const bool editable =
        field == Snapshot::kNodesFieldNumber || field == Snapshot::kClustersFieldNumber ||
        field == Snapshot::kResourcesFieldNumber || field == Snapshot::kExtensionsFieldNumber ||
        field == Snapshot::kSecretsFieldNumber;
    wal::PutBytes(editable ? taken : rest, field, reader.bytes());
  }
  Snapshot objects;
  if (!reader.ok() || !objects.ParseFromString(taken))
    return Status(Code::kDataLoss, "the backup's objects cannot be read");
  *store = std::move(rest);
  return objects;
}

bool IsManager(const pb::Node& node) {
  return node.role() == pb::MANAGER && node.spec().desired_role() == pb::MANAGER;
}

pb::Node* FindNode(pb::StoreSnapshot* objects, std::string_view id) {
  for (pb::Node& node : *objects->mutable_nodes()) {
    if (node.id() == id) return &node;
  }
  return nullptr;
}

pb::Node* FindManagerNamed(pb::StoreSnapshot* objects, std::string_view hostname) {
  for (pb::Node& node : *objects->mutable_nodes()) {
    if (IsManager(node) && node.description().hostname() == hostname) return &node;
  }
  return nullptr;
}

void AddManager(const std::string& id, pb::Node* namesake, const swarmd::v1::BackupHeader& header,
                WallTime now, pb::StoreSnapshot* objects) {
  pb::Node& node = PutObject(id, header, now, objects->mutable_nodes());
  node.set_role(pb::MANAGER);
  node.mutable_spec()->set_desired_role(pb::MANAGER);
  node.mutable_spec()->set_membership(pb::NodeSpec::ACCEPTED);
  node.mutable_certificate()->set_cn(id);
  node.mutable_certificate()->set_role(pb::MANAGER);
  node.mutable_certificate()->mutable_status()->set_state(pb::IssuanceStatus::ISSUED);
  pb::Node* former = namesake ? namesake : FindNode(objects, header.node_id());
  if (former == nullptr) return;
  node.set_vxlanudpport(former->vxlanudpport());
  // Keep the availability, so that a drained manager stays drained.
  node.mutable_spec()->set_availability(former->spec().availability());
  if (namesake == nullptr && header.members_size() > 1) return;
  // `former` had this host name or was the only manager, so it is lost. Mark it as down, so that
  // its tasks do not wait for its return.
  former->mutable_status()->set_state(pb::NodeStatus::DOWN);
  former->mutable_status()->set_message("its backup was restored on another machine");
  // Rename the lost node, because commands refuse a name that two nodes have.
  if (namesake) namesake->mutable_description()->mutable_hostname()->append("-lost");
}

void RecordRestore(const swarmd::v1::BackupHeader& header, WallTime now,
                   pb::StoreSnapshot* objects) {
  pb::Extension& kind = PutObject(kRestoreId, header, now, objects->mutable_extensions());
  kind.mutable_annotations()->set_name(kRestoreKind);
  kind.set_description("When the cluster was last restored from a backup");
  pb::Resource& record = PutObject(kRestoreId, header, now, objects->mutable_resources());
  record.mutable_annotations()->set_name(kRestoreKind);
  record.set_kind(kRestoreKind);
}

void RecordRecovery(const FetchedState& fetched, const std::string& own,
                    const swarmd::v1::BackupHeader& header, WallTime now,
                    pb::StoreSnapshot* objects) {
  api::Recovery recovery = fetched.recovery;
  recovery.set_paused_node(own);
  for (pb::Node& node : *objects->mutable_nodes()) {
    if (node.id() == own) {
      node.mutable_spec()->set_availability(pb::NodeSpec::PAUSE);
      continue;
    }
    recovery.add_former_nodes(node.id());
    node.mutable_status()->set_state(pb::NodeStatus::DOWN);
    node.mutable_status()->set_message("its cluster was recovered on another machine");
    if (!node.description().hostname().ends_with("-lost"))
      node.mutable_description()->mutable_hostname()->append("-lost");
  }
  for (pb::Secret& secret : *objects->mutable_secrets()) {
    auto settings = kSettings.In(secret);
    if (!settings) continue;
    *settings->mutable_repository() = fetched.access;
    settings->set_generation(fetched.generation);
    settings->clear_superseded_at();
    secret.mutable_spec()->set_data(settings->SerializeAsString());
  }
  PutObject(kit::kRecoveryId, header, now, objects->mutable_extensions())
      .mutable_annotations()
      ->set_name(kRecoveryKind.kind);
  pb::Resource& record = PutObject(kit::kRecoveryId, header, now, objects->mutable_resources());
  record.mutable_annotations()->set_name(std::string(kRecoveryKind.prefix) + kOnlyKey);
  record.set_kind(kRecoveryKind.kind);
  record.mutable_payload()->PackFrom(recovery);
}

}  // namespace swarm::backup
