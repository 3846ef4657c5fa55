#include "copies.h"

#include <algorithm>
#include <utility>

#include "base/canonical_bytes.h"
#include "base/strings.h"
#include "conditions/node_report.h"
#include "model/service.h"
#include "swarm/placement.h"
#include "volumes/stored_copies.h"
#include "volumes/writers.h"

namespace swarm::local_volumes {
namespace {

// The key of a record is its ID.
constexpr kit::RecordKind VolumeKind(const char* kind) {
  return {.kind = kind,
          .prefix = "swarm-volume-",
          .description = "The volumes on the disks of nodes: see `swarmctl volume`.",
          .max_count = kit::kNoLimit,
          .max_bytes = kit::kNoLimit,
          .id_of_kind = DerivedId};
}
constexpr kit::Records<Copy> kCopies(VolumeKind(volumes::kCopyKind));
constexpr kit::UntypedRecords kRetirements(VolumeKind("swarmd.retired-volume"));

std::string IdOf(const std::string& name, const std::string& node_id) {
  return DerivedId(node_id + "/" + name);
}

std::string RetirementId(const Copy& copy) {
  return DerivedId(base::Join(
      {"retired", copy.hostname(), NameOf(copy), base::CanonicalBytes(copy.volume().created_at())},
      "/"));
}

void AddIndices(const Copy& copy, pb::Annotations* annotations) {
  const auto add = [annotations](const By& by) {
    pb::IndexEntry& entry = *annotations->add_indices();
    entry.set_key(by.text);
    entry.set_val(by.value);
  };
  add(Named(NameOf(copy)));
  add(OnNode(copy.node_id()));
  if (copy.volume().preexisting()) add(PreexistingOn(copy.hostname()));
  if (copy.state() == Copy::MISSING) add(MissingOn(copy.node_id()));
  if (BlocksTasks(copy)) add(Locked(NameOf(copy)));
  for (const Copy::Claim& claim : copy.claims()) {
    add(OfService(claim.service()));
    for (const std::uint64_t slot : claim.slots()) add(OfSlot(claim.service(), slot));
  }
}

}  // namespace

By AllCopies() { return By::OfKind(volumes::kCopyKind); }
By Named(const std::string& name) { return By::Custom(volumes::kCopyNameIndex, name); }
By OnNode(const std::string& node_id) { return By::Custom("volume-node", node_id); }
By MissingOn(const std::string& node_id) {
  return node_id.empty() ? By::CustomPrefix("volume-missing", "")
                         : By::Custom("volume-missing", node_id);
}
By PreexistingOn(const std::string& hostname) { return By::Custom("folder-host", hostname); }
By OfService(const std::string& service_name) {
  return By::Custom(volumes::kCopyUserIndex, service_name);
}
By OfStack(const std::string& stack) {
  return By::CustomPrefix(volumes::kCopyUserIndex, stack + "_");
}
By OfSlot(const std::string& service_name, std::uint64_t slot) {
  return By::Custom("volume-slot", service_name + "/" + std::to_string(slot));
}
By Locked(const std::string& name) {
  return name.empty() ? By::CustomPrefix("volume-lock", "") : By::Custom("volume-lock", name);
}

std::optional<Copy> CopyIn(const pb::Resource& resource) { return kCopies.In(resource); }

Copies FindCopies(const Reader& store, const By& by, std::size_t limit) {
  Copies out;
  for (auto& record : kCopies.Find(store, by, limit)) out.push_back(std::move(record.value));
  return out;
}

std::optional<Copy> GetCopy(const Reader& store, const std::string& name,
                            const std::string& node_id) {
  return kCopies.Get(store, IdOf(name, node_id));
}

Copy NewCopy(const std::string& name, const pb::Node& node, Copy::State state) {
  Copy copy;
  copy.mutable_volume()->set_name(name);
  copy.set_node_id(node.id());
  copy.set_hostname(HostnameOf(node));
  copy.set_state(state);
  return copy;
}

Status PutCopy(Transaction& tx, const Copy& copy) {
  kit::PutOptions options{.id = IdOf(NameOf(copy), copy.node_id())};
  AddIndices(copy, &options.annotations);
  return kCopies.Put(tx, options.id, copy, options);
}

Status DeleteCopy(Transaction& tx, const Copy& copy) {
  return kCopies.Remove(tx, IdOf(NameOf(copy), copy.node_id()));
}

Status RetireCopy(Transaction& tx, const Copy& copy) {
  SWARM_RETURN_IF_ERROR(DeleteCopy(tx, copy));
  const std::string id = RetirementId(copy);
  if (!WasReported(copy) || copy.volume().preexisting()) return Status::Ok();
  return kRetirements.PutEmpty(tx, id, {.id = id});
}

Result<bool> TakeRetirement(Transaction& tx, const Copy& found) {
  if (!kRetirements.Has(tx, RetirementId(found))) return false;
  SWARM_RETURN_IF_ERROR(kRetirements.Remove(tx, RetirementId(found)));
  return true;
}

CheckFn UnreadableCopies() { return kCopies.Unreadable(); }

void SetReported(const NodeVolume& reported, Copy* copy) {
  NodeVolume volume = reported;
  volume.clear_in_use();
  volume.clear_incoming();
  const bool is_file = volume.preexisting() && volume.probe().state() == FolderProbe::NO_FOLDER;
  if (volume.probe().state() != FolderProbe::FOLDER && !is_file) {
    volume.clear_probe();
    if (copy->volume().has_probe()) *volume.mutable_probe() = ProbeOf(*copy);
  }
  if (volume.has_probe()) {
    // Foreign writers are processes and containers that are not tasks. Do not store the unconfirmed
    // ones: they are known by process IDs, which change all the time and which only their node
    // needs.
    auto& writers = *volume.mutable_probe()->mutable_foreign_writers();
    writers.erase(std::remove_if(writers.begin(), writers.end(),
                                 [](const auto& one) { return !one.confirmed(); }),
                  writers.end());
  }
  // Each change costs a Raft write, so the stored size is updated only in large steps.
  constexpr std::uint64_t kLeastStep = 1 << 20;
  const std::uint64_t before = copy->volume().size().disk_bytes();
  const std::uint64_t now = reported.has_size() ? reported.size().disk_bytes() : before;
  const std::uint64_t step = std::max(before, now) - std::min(before, now);
  if (copy->volume().has_size() && step < std::max(before / 4, kLeastStep)) {
    *volume.mutable_size() = copy->volume().size();
  }
  const std::string& stack = model::StackOf(volume.labels());
  const bool stays = volume.kind() == NodeVolume::FOLDER && !copy->stack().empty();
  if (!stack.empty() && !stays) copy->set_stack(stack);
  *copy->mutable_volume() = std::move(volume);
}

std::string Describe(const Copy& copy) {
  return volumes::DescribeData(NameOf(copy)) + " on node " + copy.hostname();
}

std::string CommandFor(const std::string& verb, const Copy& copy) {
  return "`swarmctl volume " + verb + " " + NameOf(copy) + " --node " + copy.hostname() + "`";
}

std::string HostnameOf(const pb::Node& node) {
  return node.description().hostname().empty() ? node.id() : node.description().hostname();
}

NodePtr NodeOf(const Reader& store, const Copy& copy) {
  if (NodePtr node = store.Get<pb::Node>(copy.node_id())) return node;
  auto removed = std::make_shared<pb::Node>();
  removed->set_id(copy.node_id());
  removed->mutable_description()->set_hostname(copy.hostname());
  return removed;
}

Copy::NodeState StateOfNode(const Reader& store, const std::string& node_id) {
  const NodePtr node = store.Get<pb::Node>(node_id);
  if (!node) return Copy::REMOVED;
  if (node->status().state() == pb::NodeStatus::DOWN) return Copy::DOWN;
  if (node->spec().availability() == pb::NodeSpec::DRAIN) return Copy::DRAINED;
  return node->spec().availability() == pb::NodeSpec::PAUSE ? Copy::PAUSED : Copy::READY;
}

std::string StateText(Copy::NodeState state) {
  return (state == Copy::REMOVED ? "was " : "is ") + base::ToLower(Copy::NodeState_Name(state));
}

bool ServesVolumes(const pb::Node& node) {
  return conditions::Has(node.description(), conditions::Ability::kServesVolumes);
}

bool IsLost(const Reader& store, const Copy& copy) {
  if (copy.state() == Copy::MISSING) return true;
  const NodePtr node = NodeOf(store, copy);
  return !copy.volume().executor().empty() &&
         conditions::Has(node->description(), conditions::NodeFact::kExecutors) &&
         !conditions::ListsExecutor(node->description(), copy.volume().executor());
}

}  // namespace swarm::local_volumes
