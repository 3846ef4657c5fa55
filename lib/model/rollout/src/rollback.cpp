#include "rollout/rollback.h"

#include <fmt/core.h>

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "base/strings.h"
#include "model/service.h"
#include "restored_copies.h"
#include "rollout/equivalence.h"
#include "service/logins.h"
#include "service/released_image.h"
#include "swarm/times.h"

namespace swarm::rollout {
namespace {

constexpr const char* kRunsOnce = "it runs only once, like a migration";

// Returns the release's services, sorted by name.
std::map<std::string, const api::ReleasedService*> ServicesIn(const Release& release) {
  std::map<std::string, const api::ReleasedService*> out;
  for (const auto& [name, service] : release.services()) out[name] = &service;
  return out;
}

bool IsUntouched(const api::ReleasedService& service, const pb::Service* stored) {
  return stored != nullptr && stored->id() == service.id() &&
         stored->spec_version().index() == service.version();
}

// Whether the service has the same image name as in the target release, but may run other content.
bool RunsOtherContent(const api::ReleasedService& then, const pb::Service* stored,
                      const Release* newest) {
  if (stored == nullptr || IsUntouched(then, stored) || then.image_digest().empty()) return false;
  const pb::TaskSpec& task = stored->spec().task();
  if (task.container().image() != then.spec().task().container().image()) return false;
  if (newest == nullptr || !newest->services().contains(NameOf(*stored))) return true;
  const api::ReleasedService& now = newest->services().at(NameOf(*stored));
  return !services::IsSameReleasedImage(now.image_digest(), then.image_digest()) ||
         now.spec().task().force_update() != task.force_update();
}

// Returns a spec that runs the release's image content. If some nodes ignore the leader's pinned
// digests, the digest has to be part of the image's name.
pb::ServiceSpec WithSameContent(const api::ReleasedService& service, const pb::Service* stored,
                                const TagDigests& tags) {
  pb::ServiceSpec spec = service.spec();
  const std::string image = FamiliarImage(spec.task().container().image());
  const auto tag = tags.by_tag.find(image);
  const bool pin_suffices = tags.are_pinned && !tags.has_nodes_without_pins;
  const std::string digest = services::PinOfReleasedImage(service.image_digest()).digest();
  if (pin_suffices || IsUntouched(service, stored) || digest.empty() ||
      (tag != tags.by_tag.end() && tag->second == digest))
    return spec;
  const std::string pinned = image + "@" + digest;
  spec.mutable_task()->mutable_container()->set_image(pinned);
  // Put the digest into the label too, as if the Compose file had named it. The next deployment by
  // any client then sees that the file has no digest, and follows the tag again.
  (*spec.mutable_annotations()->mutable_labels())[kImageLabel] = pinned;
  return spec;
}

// Returns a warning for each writable mount whose source differs between `now` and `then`, the
// specification that the rollback restores. A rollback copies no data, so the present source misses
// all later writes, and is outdated when a deployment mounts it again. The warning suggests no
// copy: specifications do not show whether that source has the only data, or belongs to another
// service.
std::vector<std::string> ReturningMounts(const pb::ServiceSpec& now, const pb::ServiceSpec& then) {
  const auto writes_named_data = [](const model::Mount& mount) {
    return mount.WritesData() && !mount.Is(model::Mount::Kind::kAnonymous);
  };
  std::vector<std::string> out;
  for (const model::Mount& from : model::Of(now).Mounts()) {
    const auto to = model::Of(then).MountAt(from.target());
    if (!to || !writes_named_data(from) || !writes_named_data(*to) || to->source() == from.source())
      continue;
    out.push_back(
        fmt::format("service {0}: {1} returns from {2} to {3}, so {2} will lack later writes",
                    now.annotations().name(), from.target(), from.source(), to->source()));
  }
  return out;
}

// Makes the mount labels and constraints in `kept` name the node that has each mounted folder now.
// A restore may have moved the project's folders to another node since the target release, and a
// rollback moves no data back.
void KeepNodeOfFolders(const pb::ServiceSpec& now, pb::ServiceSpec* kept) {
  for (const auto& [name, value] : model::Of(now).MembersOf(option::kProjectPath)) {
    const auto present = model::ParseProjectPath(value);
    const auto then =
        model::ParseProjectPath(model::Of(*kept).MembersOf(option::kProjectPath)[name]);
    if (!present || !then || present->path != then->path || present->node_id == then->node_id)
      continue;
    std::ranges::replace(*kept->mutable_task()->mutable_placement()->mutable_constraints(),
                         "node.id==" + then->node_id, "node.id==" + present->node_id);
    option::kProjectPath.Set(kept->mutable_annotations()->mutable_labels(), value, name);
  }
}

// Adds the changes of values that are hidden from viewers. Otherwise a viewer's dry run would call
// a service unchanged although its environment variables differ.
void AddHiddenChanges(const api::ReleasedService& then, const Release* newest, ServiceStep* step) {
  if (newest == nullptr || !newest->services().contains(step->name()) ||
      (step->action != Action::kNone && step->action != Action::kUpdate))
    return;
  for (std::string& line : HiddenChanges(newest->services().at(step->name()), then)) {
    step->description.push_back(std::move(line));
    step->action = Action::kUpdate;
    step->replaces_tasks = true;
  }
}

// A stopped service stays stopped if the rollback has nothing else to change in it, unless the
// whole stack is stopped.
void KeepStopped(const std::string& stack, const RollbackFacts& facts, ServiceStep* step) {
  const auto runs = [&stack](const pb::Service& one) {
    return IsServiceOf(stack, one) && !model::Of(one).IsStopped();
  };
  if (step->stored == nullptr || !model::Of(*step->stored).IsStopped() ||
      std::ranges::none_of(facts.services, runs))
    return;
  ServiceStep stopped = *step;
  option::kStopped.Set(stopped.spec.mutable_annotations()->mutable_labels(), "true");
  ServicePlan unused;
  ChooseAction(stack, facts.names, &stopped, &unused);
  if (stopped.action == Action::kNone) step->spec = std::move(stopped.spec);
}

// Plans a service that the target release does not have. It is removed, unless it runs only once.
void PlanExtraService(const pb::Service& service, const RollbackFacts& facts, ServicePlan* plan) {
  // Spare migrations: if they were removed, the next deployment would run them again.
  if (model::Of(service.spec()).RunsOnce() || facts.completed.contains(service.id())) {
    plan->spared[NameOf(service)] = kRunsOnce;
    return;
  }
  plan->orphans.push_back(&service);
  for (ServiceStep& step : plan->services) {
    if (step.action != Action::kNone && model::Of(step.spec).WritesSameDataAs(model::Of(service)))
      step.predecessors.insert(&service);
  }
}

}  // namespace

std::string DigestIn(const std::string& image) {
  const std::size_t at = image.find('@');
  return at == std::string::npos ? "" : image.substr(at + 1);
}

void KeepLogin(const pb::ServiceSpec& stored, pb::ServiceSpec* spec) {
  const pb::ContainerSpec& old = stored.task().container();
  pb::ContainerSpec* container = spec->mutable_task()->mutable_container();
  if (old.has_pull_options() &&
      services::RegistryOf(old.image()) == services::RegistryOf(container->image())) {
    *container->mutable_pull_options() = old.pull_options();
  }
}

pb::ServiceSpec EarlierSpec(pb::ServiceSpec kept, const pb::Service* stored) {
  if (kept.task().has_container()) kept.mutable_task()->mutable_container()->clear_pull_options();
  if (stored == nullptr) return kept;
  const pb::ServiceSpec& now = stored->spec();
  KeepLogin(now, &kept);
  KeepNodeOfFolders(now, &kept);
  // Like force_update, this counter is no part of what a release defines.
  if (const std::string* remounts = model::Of(now).TextOf(option::kRemounts))
    option::kRemounts.Set(kept.mutable_task()->mutable_container()->mutable_labels(), *remounts);
  kept.mutable_task()->set_force_update(now.task().force_update());
  if (model::Of(kept).Has(option::kAutoscaleMax) && kept.has_replicated() &&
      model::Of(now).Has(option::kAutoscaleMax) && now.has_replicated()) {
    *kept.mutable_replicated() = now.replicated();
  }
  // Mark the digest that is being rolled back as tried. Otherwise the plugin image-updates would
  // roll out that image again.
  const std::string digest = DigestIn(now.task().container().image());
  if (model::Of(kept).Has(option::kImageUpdates) && !digest.empty() &&
      digest != DigestIn(kept.task().container().image())) {
    option::kImageUpdatesTried.Set(kept.mutable_annotations()->mutable_labels(), digest);
  }
  return kept;
}

std::string LoginWarning(const pb::ServiceSpec& kept, const pb::ServiceSpec& spec) {
  if (!kept.task().container().has_pull_options() ||
      !spec.task().container().pull_options().registry_auth().empty())
    return "";
  const std::string& name = kept.annotations().name();
  return absl::StrCat(
      "service ", name,
      " had a registry login then, which is not kept; if nodes cannot pull its image, run "
      "`swarmctl service update --with-registry-auth ",
      name, "`");
}

TagDigests DigestsOfTags(const api::ListImagesResponse& images) {
  std::vector<const api::Image*> tagged;
  for (const api::Image& image : images.images()) {
    if (!image.name().empty() && DigestIn(image.name()).empty()) tagged.push_back(&image);
  }
  std::ranges::sort(tagged, {}, [](const api::Image* image) {
    return std::pair(image->loaded(), ToWallTime(image->named_at()));
  });
  TagDigests out{{}, images.pins_tags(), images.has_nodes_without_pins()};
  for (const api::Image* image : tagged) out.by_tag[FamiliarImage(image->name())] = image->digest();
  return out;
}

Result<ServicePlan> PlanRollback(const Release& target, const RollbackFacts& facts) {
  const std::string title = absl::StrCat("release ", target.number());
  if (target.too_large())
    return Status(Code::kFailedPrecondition,
                  title + " was larger than 1 MiB, and so was not kept; deploy its files again");
  const Releases none;
  const Releases& history = facts.history != nullptr ? *facts.history : none;
  const Release* newest = history.empty() ? nullptr : &*history.rbegin();
  const VolumeCopies copies = CopiesOfRelease(target, history);
  ServicePlan plan;
  // Managers compare names without regard to case.
  std::map<std::string, const pb::Service*> stored;
  for (const pb::Service& service : facts.services)
    stored[base::ToLower(NameOf(service))] = &service;
  const std::string prefix = target.stack() + "_";
  for (const auto& [name, service] : ServicesIn(target)) {
    auto found = stored.extract(base::ToLower(name));
    if (RanOnce(*service)) {
      if (!found || !KeepsRunning(found.mapped()->spec())) {
        plan.spared[name] = kRunsOnce;
        continue;
      }
      // The service ran once in the target release, but keeps running now, and the rollback must
      // end that. If it was a job, creating the job again would repeat a migration. So treat the
      // service as if it had been added after the target release.
      if (model::Of(service->spec()).RunsOnce()) {
        stored.insert(std::move(found));
        continue;
      }
      plan.warnings.push_back(absl::StrCat(
          "service ", name, " runs once more, because it is a one-off service in ", title));
    }
    ServiceStep& step = plan.services.emplace_back();
    step.key = name.substr(name.starts_with(prefix) ? prefix.size() : 0);
    step.where = absl::StrCat(title, ": services.", step.key);
    if (found) step.stored = found.mapped();
    step.spec = EarlierSpec(WithSameContent(*service, step.stored, facts.tags), step.stored);
    RestoreCopies(copies, facts.services, &step);
    step.renews_image = facts.tags.are_pinned && RunsOtherContent(*service, step.stored, newest);
    if (facts.set_login) SWARM_RETURN_IF_ERROR(facts.set_login(&step.spec));
    if (std::string text = LoginWarning(service->spec(), step.spec); !text.empty())
      plan.warnings.push_back(std::move(text));
    if (step.stored != nullptr && step.stored->spec().replicated().replicas() > 0 &&
        step.spec.has_replicated() && step.spec.replicated().replicas() == 0)
      plan.warnings.push_back(
          absl::StrCat("service ", name, " stops, because it has 0 replicas in ", title));
    if (step.stored != nullptr) {
      for (std::string& text : ReturningMounts(step.stored->spec(), step.spec))
        plan.warnings.push_back(std::move(text));
    }
    KeepStopped(target.stack(), facts, &step);
    ChooseAction(target.stack(), facts.names, &step, &plan);
    AddHiddenChanges(*service, newest, &step);
  }
  for (const auto& [name, service] : stored) {
    if (IsServiceOf(target.stack(), *service)) PlanExtraService(*service, facts, &plan);
  }
  PlanPorts(facts.services, &plan);
  return plan;
}

std::string RollbackSummary(const Release& target, const Release* undone, bool waited) {
  std::string remarks;
  const auto newer = ServicesIn(undone != nullptr ? *undone : Release::default_instance());
  for (const auto& [name, service] : ServicesIn(target)) {
    if (!RanOnce(*service) && RedeliversFiles(undone, service->spec()))
      absl::StrAppend(&remarks, "; ", name, " gets the project's earlier files in its volume");
  }
  for (const auto& [name, service] : newer) {
    const auto then = target.services().find(name);
    if (!RanOnce(*service) && then != target.services().end() &&
        !ReturningMounts(service->spec(), then->second.spec()).empty())
      absl::StrAppend(&remarks, "; ", name, " has its earlier mounts again");
    if (then != target.services().end() && RanOnce(then->second) &&
        !model::Of(then->second.spec()).RunsOnce() && KeepsRunning(service->spec()))
      absl::StrAppend(&remarks, "; ", name, " is a one-off service again");
    if (!service->changed() || !RanOnce(*service)) continue;
    absl::StrAppend(
        &remarks, "; ", name, " of release ", undone->number(),
        service->completed() ? " has run, and is not undone" : " was started, and is not undone");
  }
  return absl::StrCat(
      "stack ", target.stack(), waited ? " runs" : " returns to", " release ", target.number(),
      remarks.empty() ? "; no volume was changed, and no migration was run or undone" : remarks);
}

}  // namespace swarm::rollout
