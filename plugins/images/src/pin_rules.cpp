#include "pin_rules.h"

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "constraint/needs.h"
#include "model/service.h"
#include "peers/peers.h"
#include "registry/reference.h"
#include "rollout/equivalence.h"
#include "rollout/rollback.h"
#include "rollout/tags.h"
#include "service/image_pins.h"
#include "service/image_renewal.h"
#include "service/release_records.h"
#include "service/released_image.h"

namespace swarm::image_sharing {
namespace {

using services::PinScopeOf;
using services::SameScope;

const api::ImagePin* FindPin(const api::ImagePins& pins, const api::ImagePin& scope) {
  const auto found = std::ranges::find_if(
      pins.pins(), [&scope](const api::ImagePin& pin) { return SameScope(pin, scope); });
  return found == pins.pins().end() ? nullptr : &*found;
}

std::optional<api::Release> NewestRelease(const Reader& reader, const pb::Service& service) {
  const std::string& stack = model::StackOf(service);
  if (stack.empty()) return std::nullopt;
  const std::string prefix = services::ReleaseKeyPrefix(stack);
  std::uint64_t newest = 0;
  for (const std::string& key : services::kReleases.Keys(reader, prefix))
    newest = std::max<std::uint64_t>(newest, std::strtoull(&key[prefix.size()], nullptr, 10));
  return services::kReleases.Get(reader, services::ReleaseKey(stack, newest));
}

// Returns whether both specs describe the same container. An old digest is reused only if they do.
// Suppose that an admin has replaced a user's image and given the service more rights. That user
// could otherwise record a rollback release, restart the service, and so run the old image with the
// new rights.
bool HaveSameContainer(const pb::ServiceSpec& a, const pb::ServiceSpec& b) {
  const auto container_of = [](const pb::ServiceSpec& spec) {
    pb::ServiceSpec out;
    *out.mutable_task()->mutable_container() = spec.task().container();
    out.mutable_task()->mutable_container()->clear_pull_options();
    // A rollback keeps the present value of this counter.
    option::kRemounts.Erase(out.mutable_task()->mutable_container()->mutable_labels());
    return out;
  };
  return rollout::SameMeaning(container_of(a), container_of(b)) &&
         model::Of(a).HasSameOptionsForNodes(model::Of(b));
}

// If a rollback of its stack has written the service, returns the digests that the service had in
// the target release. They are empty if the release has not recorded them.
std::optional<api::ImagePin> PinOfRollback(const Reader& reader, const pb::Service& service) {
  const auto newest = NewestRelease(reader, service);
  if (!newest || newest->origin() != api::Release::ROLLBACK) return std::nullopt;
  const std::string& name = service.spec().annotations().name();
  const auto written = newest->services().find(name);
  // A rollback lists a service in `to_write` before it writes it, and in `services` afterwards.
  const bool is_written_by_release =
      std::ranges::count(newest->to_write(), name) > 0 ||
      (written != newest->services().end() && written->second.changed() &&
       written->second.spec().task().force_update() == service.spec().task().force_update());
  const std::string& stack = model::StackOf(service);
  const auto target =
      services::kReleases.Get(reader, services::ReleaseKey(stack, newest->target()));
  if (!is_written_by_release || !target || !target->services().contains(name)) return std::nullopt;
  const api::ReleasedService& then = target->services().at(name);
  if (!HaveSameContainer(then.spec(), service.spec())) return std::nullopt;
  return services::PinOfReleasedImage(then.image_digest());
}

void ReturnToImageOf(const api::ImagePin& released, api::ImagePin* pin) {
  if (!HasDigest(released) || (!released.digest().empty() && released.digest() == pin->digest()))
    return;
  for (const auto& [node, digest] : released.node_digests()) {
    // As after any rollback, the next deployment follows the engine's tag again.
    if (pin->tagged_ids().contains(node)) (*pin->mutable_tagged_ids())[node] = digest;
  }
  pin->set_digest(released.digest());
  *pin->mutable_node_digests() = released.node_digests();
}

// Returns the pins of the stack's other long-running services that have the service's tag.
std::vector<api::ImagePin> PinsOfSiblings(const Reader& reader, const pb::Service& service,
                                          const std::string& stack, const api::Release& newest) {
  std::vector<api::ImagePin> out;
  const auto named = reader.Find<pb::Service>(By::NamePrefix(stack + "_"));
  if (!named.ok()) return out;
  for (const auto& sibling : *named) {
    const pb::ServiceSpec& spec = sibling->spec();
    const auto released = newest.services().find(spec.annotations().name());
    if (sibling->id() == service.id() || model::Of(spec).IsJob() || model::StackOf(spec) != stack ||
        !rollout::HaveSameTag(spec, service.spec()) ||
        (released != newest.services().end() && released->second.completed()))
      continue;
    const auto pins = services::kImagePins.Get(reader, sibling->id()).value_or(api::ImagePins());
    api::ImagePin pin;
    if (const api::ImagePin* own = FindPin(pins, PinScopeOf(*sibling))) pin = *own;
    if (std::string digest = rollout::DigestIn(spec.task().container().image()); !digest.empty())
      pin.set_digest(std::move(digest));
    if (HasDigest(pin)) out.push_back(std::move(pin));
  }
  return out;
}

// If the newest release is a deployment that creates the service, returns the digest that its tag
// had in the release before. A renamed service needs it, because its predecessor is removed first.
std::string DigestBeforeCreation(const Reader& reader, const pb::Service& service,
                                 const api::Release& newest) {
  const std::string& name = service.spec().annotations().name();
  const bool is_written =
      std::ranges::count(newest.to_write(), name) > 0 ||
      (newest.services().contains(name) && newest.services().at(name).changed());
  if (newest.origin() != api::Release::DEPLOY || !is_written || service.has_previous_spec())
    return "";
  const auto before =
      services::kReleases.Get(reader, services::ReleaseKey(newest.stack(), newest.number() - 1));
  if (!before) return "";
  for (const auto& [other, released] : before->services()) {
    if (!model::Of(released.spec()).IsJob() && !released.completed() &&
        rollout::HaveSameTag(released.spec(), service.spec()))
      return rollout::DigestOf(released);
  }
  return "";
}

// Returns the digests that the service's stack runs under the service's tag. They may be empty.
api::ImagePin PinOfStack(const Reader& reader, const pb::Service& service) {
  const std::string& stack = model::StackOf(service);
  if (stack.empty() || !registry::IsMovableTag(service.spec().task().container().image()))
    return {};
  const api::Release newest = NewestRelease(reader, service).value_or(api::Release());
  std::vector<api::ImagePin> pins = PinsOfSiblings(reader, service, stack, newest);
  if (pins.empty()) pins.emplace_back().set_digest(DigestBeforeCreation(reader, service, newest));
  if (std::ranges::count(pins, pins[0].digest(), &api::ImagePin::digest) == std::ssize(pins))
    return pins[0];
  // The stack's services run different digests. Take the newest image, because a job that migrates
  // data must run that image.
  rollout::Releases releases;
  for (auto& record : services::kReleases.List(reader, services::ReleaseKeyPrefix(stack)))
    releases.Add(std::move(record.value));
  auto first_releases = rollout::FirstReleasesOfDigests(releases);
  first_releases[""] = 0;
  return std::ranges::max(pins, {}, [&](const api::ImagePin& pin) {
    const auto first = first_releases.find(pin.digest());
    return first == first_releases.end() ? newest.number() + 1 : first->second;
  });
}

// Returns whether the service has asked for a renewal since its newest pin was made.
bool AwaitsRenewal(const pb::Service& service, const api::ImagePins& stored) {
  const model::Service meaning = model::Of(service);
  const std::string_view renewal = meaning.Value(option::kImageRenewal);
  if (renewal.empty()) return false;
  if (stored.pins().empty()) return true;
  // A rollback may have brought an earlier label back, and a later restart must not act on it.
  return renewal != stored.pins(0).renewal() &&
         (meaning.IsJob() || services::RenewsImage(service.previous_spec(), service.spec()));
}

// Returns whether the service takes the image that its stack runs under the same tag: each run of a
// job does, and so does a new service.
bool FollowsStack(const Reader& reader, const pb::Service& service, const api::ImagePins& stored) {
  if (model::Of(service).IsJob()) return true;
  // A service that has run without pins, as under a Docker Engine, has no pin either, but it has an
  // image of its own.
  bool is_new = stored.pins().empty();
  (void)reader.FindTasks(By::Service(service.id()), [&is_new](const TaskPtr& task) {
    is_new = is_new && task->status.state != pb::RUNNING;
    return is_new;
  });
  return is_new;
}

// Finds the pin of the service that a `swarmctl run` job copies, so that the job runs the same
// image.
const api::ImagePin* FindOriginalsPin(const Reader& reader, const pb::ServiceSpec& job,
                                      api::ImagePins* storage) {
  const auto originals =
      reader.Find<pb::Service>(By::Name(std::string(model::Of(job).Value(option::kRunOf))));
  if (!originals.ok() || originals->empty()) return nullptr;
  const pb::Service& original = *originals->front();
  if (original.has_job_status() ||
      original.spec().task().container().image() != job.task().container().image())
    return nullptr;
  *storage = services::kImagePins.Get(reader, original.id()).value_or(api::ImagePins());
  return FindPin(*storage, PinScopeOf(original));
}

// Returns the pin scopes of the tasks from earlier versions of the service that should still run.
std::vector<api::ImagePin> ScopesInUse(const Reader& reader, const pb::Service& service) {
  std::vector<api::ImagePin> scopes;
  std::vector<std::uint64_t> versions = {service.spec_version().index()};
  (void)reader.FindTasks(By::Service(service.id()), [&](const TaskPtr& task) {
    if (task->desired_state <= pb::COMPLETE &&
        std::ranges::count(versions, task->spec_version) == 0) {
      versions.push_back(task->spec_version);
      scopes.push_back(PinScopeOf(*task));
    }
    return true;
  });
  return scopes;
}

api::ImagePin ScopeOfVersion(const pb::Service& service, const pb::ServiceSpec& spec) {
  api::ImagePin scope = PinScopeOf(service);
  scope.set_image(spec.task().container().image());
  scope.set_force_update(spec.task().force_update());
  return scope;
}

std::optional<pb::ServiceSpec> LastVersionThatRan(const Reader& reader,
                                                  const pb::Service& service) {
  const auto versions = services::kVersions.Get(reader, service.id());
  return versions && versions->specs_size() > 0 ? std::optional(versions->specs(0)) : std::nullopt;
}

// Returns whether the service's update returns to `ran`, the last version that ran. To skip several
// failed versions, `swarmctl service rollback` writes an ordinary update, which must be recognized
// by its content.
bool ReturnsTo(const pb::ServiceSpec& ran, const pb::Service& service) {
  const std::uint64_t forced = service.spec().task().force_update();
  return HaveSameContainer(ran, service.spec()) &&
         !HaveSameContainer(ran, service.previous_spec()) &&
         (forced == ran.task().force_update() ||
          forced == service.previous_spec().task().force_update());
}

bool IsRollingBack(const pb::Service& service) {
  const auto state = service.update_status().state();
  return state == pb::UpdateStatus::ROLLBACK_STARTED ||
         state == pb::UpdateStatus::ROLLBACK_PAUSED ||
         state == pb::UpdateStatus::ROLLBACK_COMPLETED;
}

}  // namespace

bool HasDigest(const api::ImagePin& pin) {
  return !pin.digest().empty() || !pin.node_digests().empty();
}

bool HasNodeWithoutPins(const Reader& reader) {
  const auto ignores_pins = [](const auto& node) {
    return peers::IsDockerEngine(node->description()) &&
           node->status().state() != pb::NodeStatus::DOWN;
  };
  const auto nodes = reader.Find<pb::Node>(By::All());
  return nodes.ok() && std::ranges::any_of(*nodes, ignores_pins);
}

api::ImagePins CurrentPins(const Reader& reader, const pb::Service& service) {
  api::ImagePins stored = services::kImagePins.Get(reader, service.id()).value_or(api::ImagePins());
  api::ImagePin current = PinScopeOf(service);
  if (!stored.pins().empty() && SameScope(stored.pins(0), current)) return stored;

  // ScopesInUse reads all tasks of the service, so skip it while no pin is stored. During that
  // time, the request of every replica runs this code.
  std::vector<api::ImagePin> needed;
  if (!stored.pins().empty()) needed = ScopesInUse(reader, service);
  const auto is_needed = [&needed](const api::ImagePin& pin) {
    return std::ranges::any_of(needed, [&pin](const auto& scope) { return SameScope(scope, pin); });
  };
  const api::ImagePin previous = ScopeOfVersion(service, service.previous_spec());
  const std::optional<pb::ServiceSpec> ran = LastVersionThatRan(reader, service);
  const std::optional<api::ImagePin> of_rollback = PinOfRollback(reader, service);
  const api::ImagePin* inherited = nullptr;
  api::ImagePins original_pins;
  if (of_rollback || IsRollingBack(service) || is_needed(current)) {
    inherited = FindPin(stored, current);
  } else if (model::Of(service).IsOneOff() && !AwaitsRenewal(service, stored)) {
    inherited = FindOriginalsPin(reader, service.spec(), &original_pins);
  } else if (ran && !service.has_job_status() && ReturnsTo(*ran, service)) {
    inherited = FindPin(stored, ScopeOfVersion(service, *ran));
  }
  api::ImagePin of_stack;
  if (inherited == nullptr && !AwaitsRenewal(service, stored)) {
    if (FollowsStack(reader, service, stored)) of_stack = PinOfStack(reader, service);
    const bool keeps_own =
        !HasDigest(of_stack) && !stored.pins().empty() && stored.pins(0).image() == current.image();
    inherited = keeps_own ? &stored.pins(0) : &of_stack;
  }
  current.set_renewal(std::string(model::Of(service).Value(option::kImageRenewal)));
  if (inherited != nullptr) {
    current.set_digest(inherited->digest());
    *current.mutable_node_digests() = inherited->node_digests();
    *current.mutable_tagged_ids() = inherited->tagged_ids();
  }
  if (of_rollback) ReturnToImageOf(*of_rollback, &current);

  needed.push_back(previous);
  if (ran) needed.push_back(ScopeOfVersion(service, *ran));
  api::ImagePins out;
  *out.add_pins() = current;
  for (api::ImagePin& pin : *stored.mutable_pins()) {
    if (!SameScope(pin, current) && is_needed(pin)) *out.add_pins() = std::move(pin);
  }
  return out;
}

api::ImagePin PinOfNextTask(const Reader& reader, const pb::Service& service) {
  const api::ImagePins pins = CurrentPins(reader, service);
  const bool is_outdated = model::Of(service).IsJob() && AwaitsRenewal(service, pins);
  return is_outdated ? PinScopeOf(service) : pins.pins(0);
}

bool PullsTag(const model::Workload& task, const pb::Service& service) {
  if (!task.Value(option::kPull)) return false;
  if (const auto renewal = services::RenewalOf(task))
    return renewal->origin == services::ImageOrigin::kRegistry;
  // A stack begins with the images that are there, as a Compose project does. Everything else
  // pulls, as under Swarm.
  const std::string& before = service.previous_spec().task().container().image();
  return task.stack().empty() || (!before.empty() && before != task.container().image());
}

api::ImagePin& PinOf(const Task& task, api::ImagePins* pins) {
  const api::ImagePin scope = PinScopeOf(task);
  for (api::ImagePin& pin : *pins->mutable_pins()) {
    if (SameScope(pin, scope)) return pin;
  }
  return *pins->add_pins() = scope;
}

}  // namespace swarm::image_sharing
