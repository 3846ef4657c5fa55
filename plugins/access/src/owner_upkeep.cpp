#include "owner_upkeep.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "conditions/node_report.h"
#include "owner_claims.h"
#include "swarm/bind.h"
#include "swarm/rpc_typed.h"
#include "swarm/times.h"
#include "swarmkit/v1/control.calls.h"

namespace swarm::access {
namespace {

constexpr Duration kInterval = std::chrono::seconds(20);
// The minimum age of a record before removal. A name is claimed before its data arrives, and an
// upload may be slow.
constexpr Duration kMinRecordAge = std::chrono::hours(1);
constexpr std::size_t kMaxWritesAtOnce = 500;

bool HasRecords(const Reader& store) {
  const auto records = store.Find<pb::Resource>(By::OfKind(kOwnerKind));
  return records.ok() && !records->empty();
}

// Returns whether the store lists the volumes of all nodes. It does not if any node is a Docker
// Engine: an Engine reports no volumes, and records none while it leads.
bool KnowsAllData(const Reader& store) {
  const auto nodes = store.Find<pb::Node>(By::All());
  return nodes.ok() && std::ranges::all_of(*nodes, [](const auto& node) {
           return !node->has_description() ||
                  conditions::Has(node->description(), conditions::Ability::kServesVolumes);
         });
}

// Returns the owners that must be stored before the record of `pattern` can be removed.
std::vector<Owner> OwnersToStoreFirst(const OwnerTable& table, const std::string& pattern) {
  std::vector<Owner> owners;
  if (!IsPattern(pattern)) return owners;
  const std::string fixed(FixedPart(pattern));
  for (auto at = table.present.lower_bound(fixed);
       at != table.present.end() && at->starts_with(fixed); ++at) {
    if (IsPattern(*at) || at->size() > kLongestName || !MayBeSameVolume(pattern, *at)) continue;
    const auto known = table.owners.find(*at);
    if (known == table.owners.end()) {
      // The volume inherits the pattern's owner, unless its name has a further `_`. Such a name may
      // begin with another stack's name, so no stack gets it.
      const bool doubtful = at->find('_', fixed.size()) != std::string::npos;
      owners.push_back({kOwnedVolume, *at, doubtful ? "" : table.owners.at(pattern).stack});
    } else if (!known->second.record) {
      owners.push_back({kOwnedVolume, *at, known->second.stack});
    }
  }
  return owners;
}

// Returns whether a pattern with the same owner covers the volume `name`, which then needs no
// record of its own. A pattern stands for all volumes that a templated mount can create.
bool HasPatternRecord(const OwnerTable& table, const std::string& name) {
  for (std::size_t size = 1; size <= name.size(); ++size) {
    for (const char* rest : {"*", "#"}) {
      const auto found = table.owners.find(name.substr(0, size) + rest);
      if (found != table.owners.end() && found->first != name && !found->second.stack.empty() &&
          found->second.stack == table.owners.at(name).stack &&
          MayBeSameVolume(found->first, name)) {
        return true;
      }
    }
  }
  return false;
}

}  // namespace

OwnerChanges DueOwnerChanges(const Reader& store, WallTime now) {
  OwnerChanges due;
  const bool adopts = !DeployerStacks(store).empty();
  if (!adopts && !HasRecords(store)) return due;
  const bool forgets = KnowsAllData(store);
  const auto survey = [&](const std::string& kind, const OwnerTable& table) {
    for (const auto& [name, entry] : table.owners) {
      if (due.missing.size() + due.obsolete.size() >= kMaxWritesAtOnce) return;
      if (!entry.record) {
        if (adopts && (IsPattern(name) || !HasPatternRecord(table, name))) {
          due.missing.push_back({kind, name, entry.stack});
        }
      } else if (forgets && !entry.SetByAdministrator() && !table.present.contains(name) &&
                 ToWallTime(entry.record->meta().updated_at()) + kMinRecordAge < now) {
        std::vector<Owner> first = OwnersToStoreFirst(table, name);
        if (first.empty()) due.obsolete.push_back(entry.record->id());
        first.resize(std::min(first.size(), kMaxWritesAtOnce));
        due.missing.insert(due.missing.end(), first.begin(), first.end());
      }
    }
  };
  survey(kOwnedVolume, VolumeOwners(store));
  survey(kOwnedImage, ImageOwners(store));
  return due;
}

OwnerUpkeep::OwnerUpkeep(const Clock& clock, std::shared_ptr<Loop> loop,
                         std::shared_ptr<GrantTable> table, std::shared_ptr<Channel> own)
    : clock_(clock),
      loop_(std::move(loop)),
      table_(std::move(table)),
      own_channel_(std::move(own)) {}

void OwnerUpkeep::Start() {
  loop_->Post([this] { Wait(); });
}

void OwnerUpkeep::Stop() {
  timer_.reset();
  own_channel_.reset();
}

void OwnerUpkeep::Wait() {
  timer_ = loop_->After(kInterval, [this] {
    const auto view = table_->Read();
    due_ = view.ok() ? DueOwnerChanges(**view, clock_.Now()) : OwnerChanges();
    WriteNext();
  });
}

// A failed write ends the round, and the next round finds the remaining changes. Failures are
// normal, because another manager may have made the same write first.
void OwnerUpkeep::WriteNext() {
  const auto view = table_->Read();
  if (!view.ok() || (due_.missing.empty() && due_.obsolete.empty())) return Wait();
  if (!due_.missing.empty()) {
    const Owner owner = std::move(due_.missing.back());
    due_.missing.pop_back();
    return StoreOwner(own_channel_, **view, owner,
                      Bind(loop_, weak_from_this(), [this](const Result<Owner>& stored) {
                        stored.ok() ? WriteNext() : Wait();
                      }));
  }
  pb::RemoveResourceRequest request;
  request.set_resource_id(due_.obsolete.back());
  due_.obsolete.pop_back();
  CallUnary(*own_channel_, pb::Control::kRemoveResource, OwnerCallOptions(), std::move(request),
            Bind(loop_, weak_from_this(),
                 [this](const auto& removed) { removed.ok() ? WriteNext() : Wait(); }));
}

}  // namespace swarm::access
