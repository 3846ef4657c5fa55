#include "rollout/history.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <set>
#include <utility>

#include "base/strings.h"
#include "changes/compose_terms.h"
#include "model/service.h"
#include "rollout/diff.h"
#include "rollout/objects.h"
#include "service/released_image.h"
#include "task_counts/verdict.h"

namespace swarm::rollout {
namespace {

// Drops what is not part of a release: restarts, logins, and the label that repeats the image.
pb::ServiceSpec ComparedPart(pb::ServiceSpec spec) {
  spec.mutable_task()->clear_force_update();
  if (spec.task().has_container()) spec.mutable_task()->mutable_container()->clear_pull_options();
  spec.mutable_annotations()->mutable_labels()->erase(kImageLabel);
  option::kImageRenewal.Erase(spec.mutable_annotations()->mutable_labels());
  return spec;
}

std::vector<std::string> ReleaseChanges(const Release& before, const Release& after,
                                        const std::map<std::string, std::string>& network_names) {
  std::set<std::string> names;
  for (const Release* release : {&before, &after}) {
    for (const auto& [name, service] : release->services()) names.insert(name);
  }
  std::vector<std::string> out;
  for (const std::string& name : names) {
    if (!after.services().contains(name)) {
      out.push_back(name + " removed");
      continue;
    }
    const pb::ServiceSpec& spec = after.services().at(name).spec();
    if (!before.services().contains(name)) {
      out.push_back(absl::StrCat(name, " created with ", spec.task().container().image()));
      continue;
    }
    const swarmd::v1::ReleasedService& earlier = before.services().at(name);
    const std::string& image = spec.task().container().image();
    const std::string& digest = after.services().at(name).image_digest();
    if (earlier.spec().task().container().image() == image && !earlier.image_digest().empty() &&
        !digest.empty() && !services::IsSameReleasedImage(digest, earlier.image_digest()))
      out.push_back(absl::StrCat(name, ": ", NewContentText(image)));
    const pb::ServiceSpec from = ComparedPart(earlier.spec());
    const pb::ServiceSpec to = ComparedPart(spec);
    if (!DiffServices(from, to, network_names).empty()) {
      std::vector<std::string> lines = DescribeChanges(from, to, network_names);
      // Always add a line, because HaveSameServices takes an empty result to mean "no change".
      if (lines.empty()) lines.emplace_back("only internal settings changed");
      for (const std::string& line : lines) out.push_back(absl::StrCat(name, ": ", line));
    }
    for (const std::string& line : HiddenChanges(earlier, after.services().at(name)))
      out.push_back(absl::StrCat(name, ": ", line));
  }
  return out;
}

// Whether a rollback between the two releases would change no service.
bool HaveSameServices(Release a, Release b) {
  for (Release* release : {&a, &b}) {
    const auto all = release->services();
    for (const auto& [name, service] : all) {
      const auto& others = (release == &a ? b : a).services();
      const auto other = others.find(name);
      const bool is_server =
          other != others.end() && !RanOnce(other->second) && KeepsRunning(other->second.spec());
      if (!RanOnce(service) || is_server) continue;
      a.mutable_services()->erase(name);
      b.mutable_services()->erase(name);
    }
  }
  return !a.too_large() && ReleaseChanges(a, b, {}).empty();
}

Release WithoutReplicas(Release release) {
  for (auto& [name, service] : *release.mutable_services()) {
    if (service.spec().has_replicated())
      service.mutable_spec()->mutable_replicated()->clear_replicas();
  }
  return release;
}

// Whether `later` has a migration that `earlier` lacks, or has in another version.
bool HasNewMigration(const Release& earlier, const Release& later) {
  Release before;
  Release after;
  for (const auto& [name, service] : later.services()) {
    if (!RanOnce(service)) continue;
    (*after.mutable_services())[name] = service;
    if (earlier.services().contains(name))
      (*before.mutable_services())[name] = earlier.services().at(name);
  }
  return !ReleaseChanges(WithoutReplicas(before), WithoutReplicas(after), {}).empty();
}

// Whether the release follows an incomplete release, and differs from it only in replicas or
// migrations. Scaling, or removing a migration, does not complete a release that stopped halfway.
bool IsHalfDeployed(const Releases& releases, int index) {
  if (index == 0 || releases.Get(index).origin() != Release::UPDATE) return false;
  const Release& before = releases.Get(index - 1);
  return (before.incomplete() || IsHalfDeployed(releases, index - 1)) &&
         HaveSameServices(WithoutReplicas(before), WithoutReplicas(releases.Get(index)));
}

// Whether the release only stopped a service that runs again in the newest release. Users stop a
// service to copy its volume, and a rollback to such a release would be an outage.
bool IsMaintenanceStop(const Releases& releases, int index) {
  const Release& release = releases.Get(index);
  const auto& now = releases.rbegin()->services();
  const auto stops = [&now](const auto& entry) {
    const pb::ServiceSpec& spec = entry.second.spec();
    return spec.has_replicated() && spec.replicated().replicas() == 0 &&
           now.contains(entry.first) && now.at(entry.first).spec().replicated().replicas() > 0;
  };
  return index > 0 && release.origin() == Release::UPDATE &&
         std::ranges::any_of(release.services(), stops) &&
         HaveSameServices(WithoutReplicas(releases.Get(index - 1)), WithoutReplicas(release));
}

}  // namespace

std::vector<std::string> HiddenChanges(const swarmd::v1::ReleasedService& before,
                                       const swarmd::v1::ReleasedService& after) {
  const std::string hidden(fields::kHiddenValue);
  std::vector<FieldChange> out;
  for (const auto& [name, number] : after.value_numbers()) {
    const auto known = before.value_numbers().find(name);
    if (known == before.value_numbers().end() || known->second == number) continue;
    const auto sets = [prefix = name + "="](const std::string& entry) {
      return entry.starts_with(prefix);
    };
    const bool is_variable = std::ranges::any_of(after.spec().task().container().env(), sets);
    const std::string field = is_variable ? "task.container.env." + name : name;
    out.push_back({name.empty() ? "a hidden field" : field, hidden, hidden});
  }
  std::ranges::sort(out, {}, &FieldChange::field);
  return changes::InComposeTerms(out);
}

std::string OriginText(const Release& release) {
  if (release.origin() == Release::ROLLBACK) return absl::StrCat("rollback to ", release.target());
  return base::ToLower(Release::Origin_Name(release.origin()));
}

std::vector<std::string> DetailsOfRelease(const Release* before, const Release& release,
                                          const NetworkNames& networks) {
  std::vector<std::string> out;
  if (!release.reason().empty()) out.push_back(release.reason());
  if (release.too_large() || (before != nullptr && before->too_large())) {
    out.emplace_back("its changes are not known, because a release was too large to be stored");
  } else if (before != nullptr || (release.number() == 1 && release.origin() != Release::FOUND)) {
    if (before != nullptr && before->number() + 1 != release.number()) {
      out.push_back(absl::StrCat("changes since release ", before->number(), ":"));
    }
    for (std::string& line : ReleaseChanges(before ? *before : Release(), release, networks)) {
      out.push_back(std::move(line));
    }
  }
  return out;
}

std::string OutcomeText(const Release& release) {
  return base::ToLower(Release::State_Name(release.state()));
}

bool RanOnce(const swarmd::v1::ReleasedService& service) {
  const model::Service kept = model::Of(service.spec());
  return kept.IsJob() ? kept.RunsOnce() : service.completed();
}

bool KeepsRunning(const pb::ServiceSpec& spec) {
  pb::Task ended;
  ended.mutable_status()->set_state(pb::COMPLETE);
  *ended.mutable_spec() = spec.task();
  *ended.mutable_service_annotations() = spec.annotations();
  *ended.mutable_endpoint()->mutable_ports() = spec.endpoint().ports();
  return !model::Of(spec).IsJob() && task_counts::HasFailed(ended);
}

const Release* NumberedRelease(const Releases& releases, std::uint64_t number) {
  const auto found = std::ranges::find(releases, number, &Release::number);
  return found == releases.end() ? nullptr : &*found;
}

const Release* DefaultTarget(const Releases& releases) {
  if (releases.empty()) return nullptr;
  const Release& newest = releases.Get(releases.size() - 1);
  const bool converged = newest.state() == Release::CONVERGED;
  // If the newest release is an unfinished rollback, another rollback gets the same target. It must
  // not return to the release that the unfinished rollback was undoing.
  const Release* restored =
      newest.origin() == Release::ROLLBACK ? NumberedRelease(releases, newest.target()) : nullptr;
  if (restored != nullptr && !converged && restored->state() == Release::CONVERGED) return restored;
  // A release that changed only a migration counts as different, although a rollback cannot undo
  // the migration. Otherwise the rollback would skip one release too many. Migrations are compared
  // with `current`. If the newest release is a rollback, `current` is its target, because a
  // rollback keeps the migrations of the release that it undoes.
  const Release& current = restored != nullptr ? *restored : newest;
  // If the newest release has converged or is an update under way, prefer a target that differs in
  // more than replicas. If it has failed, any converged release will do.
  const bool runs =
      converged || (newest.origin() == Release::UPDATE && newest.state() == Release::DEPLOYING);
  const Release* other_scale = nullptr;
  for (int i = releases.size() - 2; i >= 0; --i) {
    const Release& release = releases.Get(i);
    if (release.state() != Release::CONVERGED || IsHalfDeployed(releases, i)) continue;
    const bool differs = !runs || HasNewMigration(release, current) ||
                         !HaveSameServices(WithoutReplicas(release), WithoutReplicas(newest));
    const bool is_stop = IsMaintenanceStop(releases, i);
    if (differs && !is_stop) return &release;
    if (is_stop && runs) continue;
    // Clients spell a service in different ways, so two releases may not really differ.
    if (other_scale == nullptr && !HaveSameServices(release, newest)) other_scale = &release;
  }
  return other_scale;
}

Result<const Release*> UndoTarget(const std::string& stack, const Releases& releases,
                                  std::uint64_t failed) {
  const Release* newest = releases.empty() ? nullptr : &releases.Get(releases.size() - 1);
  const Release* target = DefaultTarget(releases);
  const char* obstacle = target == nullptr ? "no earlier release has converged" : nullptr;
  if (newest != nullptr && newest->number() != failed) {
    obstacle = "somebody else has changed it in the meantime";
  } else if (newest != nullptr && newest->state() == Release::CONVERGED) {
    obstacle = "this deployment has changed nothing";
  }
  if (obstacle == nullptr) return target;
  return Status(Code::kAborted,
                absl::StrCat("stack ", stack, " was not rolled back, because ", obstacle));
}

}  // namespace swarm::rollout
