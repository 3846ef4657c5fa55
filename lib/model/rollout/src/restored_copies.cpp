#include "restored_copies.h"

#include <absl/strings/numbers.h>

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

#include "model/service.h"

namespace swarm::rollout {
namespace {

VolumeCopies CopiesInVolumes(const pb::ServiceSpec& spec) {
  VolumeCopies out;
  for (const auto& [target, copy] : model::Of(spec).MembersOf(option::kCopy)) {
    const auto mount = model::Of(spec).MountAt(target);
    if (mount && mount->Is(model::Mount::Kind::kVolume)) out[mount->source()] = copy;
  }
  return out;
}

bool DeliversOtherCopy(const pb::ServiceSpec& spec, const VolumeCopies& wanted) {
  return std::ranges::any_of(CopiesInVolumes(spec), [&wanted](const auto& one) {
    return wanted.contains(one.first) && wanted.at(one.first) != one.second;
  });
}

// A rollback spares migrations, so their copies are no part of what it restores.
std::vector<const api::ReleasedService*> LastingServicesInOrderOfChange(const Release& release) {
  std::vector<const api::ReleasedService*> out;
  for (const auto& [name, service] : release.services()) {
    if (!RanOnce(service)) out.push_back(&service);
  }
  std::ranges::sort(out, {}, &api::ReleasedService::version);
  return out;
}

}  // namespace

VolumeCopies CopiesOfRelease(const Release& target, const Releases& history) {
  VolumeCopies out;
  // As on a node, a service delivers a copy once, and again only if its counter is raised.
  std::map<std::pair<std::string, std::string>, std::pair<std::string, std::string>> delivered;
  const auto replay = [&](const Release& release) {
    for (const api::ReleasedService* service : LastingServicesInOrderOfChange(release)) {
      const model::Service model = model::Of(service->spec());
      for (const auto& [volume, copy] : CopiesInVolumes(service->spec())) {
        const std::pair delivery(copy, std::string(model.Value(option::kRemounts)));
        if (std::exchange(delivered[{model.name(), volume}], delivery) != delivery)
          out[volume] = copy;
      }
    }
  };
  for (const Release& release : history) {
    if (release.number() < target.number()) replay(release);
  }
  replay(target);
  return out;
}

void RestoreCopies(const VolumeCopies& copies, const Services& services, ServiceStep* step) {
  // mutable_container() would replace another kind of runtime.
  if (!step->spec.task().has_container()) return;
  auto* labels = step->spec.mutable_task()->mutable_container()->mutable_labels();
  for (const auto& [target, copy] : model::Of(step->spec).MembersOf(option::kCopy)) {
    const auto mount = model::Of(step->spec).MountAt(target);
    if (mount && mount->Is(model::Mount::Kind::kVolume) && copies.contains(mount->source()))
      option::kCopy.Set(labels, copies.at(mount->source()), target);
  }
  // Another service, such as a migration, may have delivered other files to the step's volume. Only
  // a new task brings the release's files back, even if the step's service has not changed.
  const VolumeCopies wanted = CopiesInVolumes(step->spec);
  const auto has_other_copy = [&](const pb::Service& other) {
    return &other != step->stored && DeliversOtherCopy(other.spec(), wanted);
  };
  if (std::ranges::none_of(services, has_other_copy)) return;
  std::uint64_t round = 0;
  if (!absl::SimpleAtoi(std::string(model::Of(step->spec).Value(option::kRemounts)), &round))
    round = 0;
  option::kRemounts.Set(labels, std::to_string(round + 1));
}

bool RedeliversFiles(const Release* undone, const pb::ServiceSpec& then) {
  const VolumeCopies wanted = CopiesInVolumes(then);
  if (wanted.empty() || undone == nullptr) return !wanted.empty();
  return !undone->services().contains(then.annotations().name()) ||
         std::ranges::any_of(undone->services(), [&wanted](const auto& one) {
           return DeliversOtherCopy(one.second.spec(), wanted);
         });
}

}  // namespace swarm::rollout
