#include "returning.h"

#include <algorithm>
#include <cstdint>
#include <set>

#include "model/service.h"
#include "service/release_records.h"
#include "users.h"

namespace swarm::local_volumes {
namespace {

// A service that a deployment creates is new, as under Compose. Its `pre_start` steps rely on that,
// because they have already written to the volumes that it will get.
bool IsBeingDeployed(const auto& records, const std::string& name) {
  const auto number_of = [](const auto& record) { return record.value.number(); };
  const auto newest = std::ranges::max_element(records, {}, number_of);
  return newest != records.end() && newest->value.origin() == swarmd::v1::Release::DEPLOY &&
         std::ranges::contains(newest->value.to_write(), name);
}

}  // namespace

bool IsOfKeptService(const Reader& store, const Copy& copy) {
  if (copy.stack().empty()) return false;
  const auto is_owner = [&copy](const auto& entry) {
    return entry.second.id() == copy.volume().slot().service_id();
  };
  return std::ranges::any_of(
      services::kReleases.List(store, services::ReleaseKeyPrefix(copy.stack())),
      [&](const auto& record) { return std::ranges::any_of(record.value.services(), is_owner); });
}

std::string FormerIdOf(const Reader& store, const pb::ServiceSpec& spec) {
  const std::string& stack = model::StackOf(spec);
  if (stack.empty()) return "";
  const std::string& name = spec.annotations().name();
  std::set<std::string> owners;
  for (const Copy& copy : FindCopies(store, OfService(name))) {
    const std::string& id = copy.volume().slot().service_id();
    if (id.empty() || !IsCurrent(copy) || copy.state() == Copy::MISSING ||
        IsScratch(copy.volume()) || store.Get<pb::Service>(id))
      continue;
    // A job would count the tasks of its former runs as its own.
    if (!model::Of(spec).IsJob() || TasksOf(store, By::Service(id)).empty()) owners.insert(id);
  }
  if (owners.empty()) return "";
  const auto releases = services::kReleases.List(store, services::ReleaseKeyPrefix(stack));
  if (IsBeingDeployed(releases, name)) return "";
  std::string former;
  std::uint64_t newest = 0;
  for (const auto& record : releases) {
    const auto then = record.value.services().find(name);
    // Another mode has other slots.
    if (then == record.value.services().end() || record.value.number() < newest ||
        !owners.contains(then->second.id()) || then->second.spec().mode_case() != spec.mode_case())
      continue;
    newest = record.value.number();
    former = then->second.id();
  }
  return former;
}

}  // namespace swarm::local_volumes
