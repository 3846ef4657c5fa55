// The key `pre_start` of a service, which lists commands ("steps") that run before the service
// starts. Each step becomes a job. As under Compose, a step is a whole container, and has every
// attribute of its service that it does not set itself.
//
// Compose creates the service's container before the steps, which fills its empty volumes from the
// image. Here the first job does that, and nothing after it: filling also resets the owner of an
// empty volume, and would undo a step's `chown`.
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "compose/merge.h"
#include "convert/conversion.h"
#include "model/lenders.h"
#include "volumes/step_volumes.h"

namespace swarm::ctl::convert {
namespace {

const compose::Schema& SchemaOfStep() {
  return *compose::FileSchema().Find("services")->Find("pre_start");
}

bool IsAnonymousVolumeItem(const config::Node& item) {
  const Fields mount(item);
  return mount["type"].text() == "volume" && mount["source"].text().empty();
}

// Leaves out what would draw the service's requests to the step, because the old tasks still serve:
// its names, its addresses, and the labels that a proxy reads.
config::Node InheritedKeysOf(const ServiceDraft& service, const Fields& step) {
  config::Node out = compose::EmptyNode(compose::Kind::kMap, {});
  for (const config::Entry& entry : service.fields.entries()) {
    if (SchemaOfStep().Find(entry.key) != nullptr) out.entries.push_back(entry);
  }
  for (const char* key : {"labels", "hostname", "mac_address"}) compose::TakeEntry(&out, key);
  if (config::Node* networks = out.Find("networks")) {
    for (config::Entry& network : networks->entries) {
      for (const char* key :
           {"aliases", "ipv4_address", "ipv6_address", "link_local_ips", "mac_address"})
        compose::TakeEntry(&network.value, key);
    }
  }
  if (step["network_mode"]) compose::TakeEntry(&out, "networks");
  if (step["networks"]) compose::TakeEntry(&out, "network_mode");
  // The step builds nothing.
  if (service.out.build) compose::TakeEntry(&out, "pull_policy");
  return out;
}

// Only the slots of such a service keep their anonymous volumes.
bool LendsToSteps(const ServiceDraft& service) {
  return service.out.spec.has_replicated() && !model::Of(service.out.spec).IsDisposable();
}

// Returns the step as a service. `lent` gets the paths at which the node mounts the service's
// anonymous volumes.
config::Node Resolve(ServiceDraft& service, const config::Node& item,
                     std::vector<std::string>* lent) {
  const Fields step(item);
  config::Node out = InheritedKeysOf(service, step);
  out.place = item.place;
  // Compose promises a step no anonymous volume of a service with several replicas.
  const bool is_single = LendsToSteps(service) && service.out.spec.replicated().replicas() == 1;
  if (config::Node* volumes = out.Find("volumes"); volumes != nullptr && is_single) {
    for (const config::Node& mount : volumes->items) {
      const std::string target = model::CleanPath(Fields(mount)["target"].text());
      const auto covers = [&target](const config::Node& own) {
        return model::CleanPath(Fields(own)["target"].text()) == target;
      };
      if (IsAnonymousVolumeItem(mount) && std::ranges::none_of(step["volumes"].items(), covers))
        lent->push_back(target);
    }
    std::erase_if(volumes->items, IsAnonymousVolumeItem);
  }
  compose::SetDefault(&out, "image",
                      compose::TextNode((*service.labels())[kImageLabel], out.place));
  compose::MergeMaps(item, SchemaOfStep(), &out);
  return out;
}

// These options have no key in a step.
void InheritOptions(const StackService& service, ServiceDraft& step) {
  const model::Service from = model::Of(service.spec);
  for (const option::Declaration* one : std::initializer_list<const option::Declaration*>{
           &option::kExecutor, &option::kDockerSocket, &option::kVolumes}) {
    const std::string* text = from.TextOf(*one);
    if (text != nullptr && !model::Of(step.out.spec).Has(*one)) one->Set(step.labels(), *text);
  }
  if (from.HasNoNetwork() && !step.fields["networks"] && !step.fields["network_mode"]) {
    option::kNetworkMode.Set(step.container().mutable_labels(), "none");
    step.task().clear_networks();
  }
  pb::Placement placement = service.spec.task().placement();
  placement.mutable_platforms()->Swap(step.task().mutable_placement()->mutable_platforms());
  *step.task().mutable_placement() = std::move(placement);
}

// A step runs while the tasks of the previous release still run.
Status CheckNoSecondWriter(const ServiceDraft& service, const ServiceDraft& step) {
  const model::Service wanted = model::Of(service.out.spec);
  if (!wanted.IsExclusive() ||
      (step.out.lent_paths.empty() && !wanted.WritesSameDataAs(model::Of(step.out.spec))))
    return Status::Ok();
  return step.fields.Error(
      service.Path("pre_start") +
      " would be a second writer of the service's data, which swarm.volumes=exclusive forbids; "
      "move the steps into the service's command");
}

// No step writes to exclusive data, and other executors have no image to fill a volume from.
bool IsFilledByFirstJob(const model::Service& service) {
  const std::string_view executor = service.Value(option::kExecutor);
  return !service.IsExclusive() && (executor.empty() || executor == "oci" || executor == "docker");
}

// Sets `nocopy` on the job's mounts that are among `filled`.
void KeepFilledVolumes(const std::vector<model::Mount>& filled, ServiceDraft& job) {
  for (pb::Mount& mount : *job.container().mutable_mounts()) {
    const auto is_same = [own = model::Mount(mount)](const model::Mount& one) {
      return one.source() == own.source() && one.target() == own.target();
    };
    if (std::ranges::any_of(filled, is_same)) mount.mutable_volume_options()->set_nocopy(true);
  }
}

// Returns whether the step has the service's image, and mounts these volumes as the service does.
bool StepCanFill(const Fields& step, const std::vector<model::Mount>& mounts) {
  const auto hides = [&mounts](const config::Node& own) {
    return std::ranges::contains(mounts, model::CleanPath(Fields(own)["target"].text()),
                                 &model::Mount::target);
  };
  return !step["image"] && std::ranges::none_of(step["volumes"].items(), hides);
}

// The first step's own mounts may hide a VOLUME of the service's image, and a later step with
// another image would not create that volume.
bool MayHideFromLaterSteps(const Fields& steps) {
  const auto has_image = [](const config::Node& step) { return bool{Fields(step)["image"]}; };
  return !Fields(steps.items().front())["volumes"].items().empty() &&
         std::ranges::any_of(steps.items(), has_image);
}

// A node refuses the image's VOLUMEs that the filling job does not mount (volumes/step_volumes.h).
// It must accept those at which every step has a mount of its own.
config::Node MountsOfEveryStep(const ServiceDraft& service) {
  const Fields steps = service.fields["pre_start"];
  config::Node mounts = compose::EmptyNode(compose::Kind::kList, steps.items().front().place);
  const auto target_of = [](const config::Node& mount) {
    return model::CleanPath(Fields(mount)["target"].text());
  };
  for (const config::Node& mount : Fields(steps.items().front())["volumes"].items()) {
    const std::string target = target_of(mount);
    const auto has_it = [&](const config::Node& step) {
      return std::ranges::contains(Fields(step)["volumes"].items(), target, target_of);
    };
    const auto hidden = model::Of(service.out.spec).MountAt(target);
    if ((hidden && !hidden->Is(model::Mount::Kind::kAnonymous)) ||
        !std::ranges::all_of(steps.items(), has_it))
      continue;
    // The job must not fill a volume that is meant for a step's image.
    if (Fields(mount)["type"].text() != "volume") {
      mounts.items.push_back(mount);
      continue;
    }
    config::Node& own =
        mounts.items.emplace_back(compose::EmptyNode(compose::Kind::kMap, mount.place));
    compose::SetDefault(&own, "type", compose::TextNode("tmpfs", mount.place));
    compose::SetDefault(&own, "target", compose::TextNode(target, mount.place));
  }
  return mounts;
}

// Returns a step that only mounts the volumes. An image may have no shell, so the step runs the one
// program that every executor of containers can add: that of `init`.
config::Node FillingStep(const ServiceDraft& service) {
  config::Node mounts = MountsOfEveryStep(service);
  config::Node out = compose::EmptyNode(compose::Kind::kMap, mounts.place);
  compose::SetDefault(&out, "init", compose::PlainNode("true", out.place));
  for (const auto& [key, word] :
       {std::pair("entrypoint", "/sbin/docker-init"), std::pair("command", "--version")}) {
    config::Node words = compose::EmptyNode(compose::Kind::kList, out.place);
    words.items.push_back(compose::TextNode(word, out.place));
    compose::SetDefault(&out, key, std::move(words));
  }
  // An engine adds that program only to a container with its own processes.
  compose::SetDefault(&out, "pid", compose::TextNode("", out.place));
  compose::SetDefault(&out, "volumes", std::move(mounts));
  return out;
}

Result<ServiceDraft> ConvertStep(Conversion& all, ServiceDraft& service, const config::Node& item,
                                 std::size_t number) {
  const Fields own(item);
  // Compose refuses it too.
  if (own["per_replica"].flag()) {
    return own["per_replica"].Error(
        service.Path("pre_start.per_replica") +
        " is not supported; remove it, or move the step into the service's entrypoint");
  }
  std::vector<std::string> lent;
  ServiceDraft step{KeyOfPreStartStep(service.key, number),
                    Fields(all.steps.emplace_back(Resolve(service, item, &lent)))};
  step.out.place = own.place();
  step.out.pre_start_of = service.key;
  step.out.lent_paths = std::move(lent);
  SWARM_RETURN_IF_ERROR(ConvertService(all, step));
  MakeJob(all, step);
  InheritOptions(service.out, step);
  for (auto& use : *step.task().mutable_networks()) {
    auto& aliases = *use.mutable_aliases();
    aliases.erase(std::remove(aliases.begin(), aliases.end(), step.key), aliases.end());
  }
  if (number > 0 && LendsToSteps(service)) {
    const model::Lender lender{.service = service.out.spec.annotations().name(),
                               .fills = !own["image"]};
    option::kStepOf.Set(step.container().mutable_labels(), model::FormatLenders({lender}));
  }
  SWARM_RETURN_IF_ERROR(CheckNoSecondWriter(service, step));
  return step;
}

Status AddSteps(Conversion& all, ServiceDraft& service, Drafts& drafts) {
  service.out.pre_start_of = service.key;
  std::map<std::string, Need> needs = service.out.needs;
  // Wait for healthy dependencies: `service_started` is met once a service is stored, long before
  // it runs, and a step gets no second attempt. The wait is optional, because the file has not
  // asked for a healthy service.
  for (auto& [key, need] : needs) {
    if (need.condition == Condition::kStarted) need = {need.place, Condition::kHealthy, false};
  }
  const bool fills = IsFilledByFirstJob(model::Of(service.out.spec));
  std::vector<model::Mount> filled = model::Of(service.out.spec).Mounts();
  std::erase_if(filled, [fills](const model::Mount& mount) {
    return !fills || !volumes::IsFilledBeforeSteps(mount);
  });
  const auto items = service.fields["pre_start"].items();
  const bool needs_filler = !StepCanFill(Fields(items.front()), filled) ||
                            MayHideFromLaterSteps(service.fields["pre_start"]);
  const std::size_t first = fills && needs_filler ? 0 : 1;
  service.out.is_filled_by_steps = fills;
  for (std::size_t number = first; number <= items.size(); ++number) {
    const config::Node& item =
        number == 0 ? all.steps.emplace_back(FillingStep(service)) : items[number - 1];
    SWARM_ASSIGN_OR_RETURN(ServiceDraft step, ConvertStep(all, service, item, number));
    if (number > first) KeepFilledVolumes(filled, step);
    // The first step waits for the service's dependencies, and each later step for the step before
    // it.
    step.out.needs = std::exchange(needs, {{step.key, {step.out.place, Condition::kCompleted}}});
    if (const std::string key = step.key; !drafts.emplace(key, std::move(step)).second)
      return Fields(item).Error("this step's job is named " + key +
                                ", and so is a service; rename the service");
  }
  service.out.needs.merge(needs);
  // Other services may start on a node where no step has run, so their nodes decide this.
  if (model::Of(service.out.spec).IsJob()) KeepFilledVolumes(filled, service);
  return Status::Ok();
}

}  // namespace

std::string KeyOfPreStartStep(const std::string& service, std::size_t number) {
  return absl::StrCat(service, "-pre-start-", number);
}

Status ConvertPreStart(Conversion& all, Drafts& drafts) {
  for (auto& [key, service] : drafts) {
    const pb::ServiceSpec& spec = service.out.spec;
    const Fields steps = service.fields["pre_start"];
    if (steps.items().empty()) continue;
    if (spec.has_replicated() && spec.replicated().replicas() == 0) {
      all.Warn(steps, service.Path("pre_start") +
                          " does not run, because the service has no replicas; to start it with "
                          "its steps, raise the number in the file and deploy again");
    } else {
      SWARM_RETURN_IF_ERROR(AddSteps(all, service, drafts));
    }
  }
  return Status::Ok();
}

}  // namespace swarm::ctl::convert
