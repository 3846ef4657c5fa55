#include "rollout/equivalence.h"

#include <google/protobuf/util/message_differencer.h>

#include <absl/strings/str_join.h>

#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

#include "base/ip_address.h"
#include "model/service.h"
#include "peers/previous_release.h"
#include "privileges/labels.h"
#include "registry/reference.h"
#include "service/defaults.h"

namespace swarm::rollout {
namespace {

using google::protobuf::util::MessageDifferencer;

template <class List, class Key>
void SortBy(List* list, Key key) {
  std::stable_sort(list->pointer_begin(), list->pointer_end(),
                   [&key](const auto* a, const auto* b) { return key(*a) < key(*b); });
}

template <class Texts>
void MakeSet(Texts* texts) {
  std::sort(texts->begin(), texts->end());
  texts->erase(std::unique(texts->begin(), texts->end()), texts->end());
}

// Clears the named fields if they hold an empty message, which means the same as no message.
void ClearIfEmpty(google::protobuf::Message* message, std::initializer_list<const char*> names) {
  const auto* reflection = message->GetReflection();
  for (const char* name : names) {
    const auto* field = message->GetDescriptor()->FindFieldByName(name);
    if (reflection->GetMessage(*message, field).ByteSizeLong() == 0)
      reflection->ClearField(message, field);
  }
}

void CanonicalizeMounts(pb::ContainerSpec* container) {
  for (pb::Mount& mount : *container->mutable_mounts()) {
    mount.clear_consistency();
    if (mount.type() == pb::Mount::CLUSTER) mount.clear_volume_options();
    // Docker's managers write "null" if there are no options.
    if (mount.tmpfs_options().options() == "null") mount.mutable_tmpfs_options()->clear_options();
    ClearIfEmpty(&mount, {"bind_options", "volume_options", "tmpfs_options"});
  }
  SortBy(container->mutable_mounts(), [](const pb::Mount& mount) { return mount.target(); });
  SortBy(container->mutable_secrets(), [](const auto& use) { return use.file().name(); });
  SortBy(container->mutable_configs(), [](const auto& use) { return use.file().name(); });
}

void CanonicalizeContainer(pb::ContainerSpec* container) {
  container->set_image(FamiliarImage(container->image()));
  // Ignore variables without a value, because earlier releases left them out.
  auto* env = container->mutable_env();
  env->erase(std::remove_if(env->begin(), env->end(),
                            [](const std::string& entry) { return !entry.contains('='); }),
             env->end());
  // The order matters only among entries with the same name.
  SortBy(env, [](std::string_view entry) { return entry.substr(0, entry.find('=')); });
  SortBy(container->mutable_hosts(),
         [](std::string_view entry) { return entry.substr(entry.find(' ') + 1); });
  SortBy(container->mutable_ulimits(), [](const auto& limit) { return limit.name(); });
  MakeSet(container->mutable_groups());
  MakeSet(container->mutable_capability_add());
  MakeSet(container->mutable_capability_drop());
  CanonicalizeMounts(container);
  pb::HealthConfig* health = container->mutable_healthcheck();
  if (health->test_size() > 0 && health->test(0) == "NONE") {
    health->Clear();
    health->add_test("NONE");
  }
  ClearIfEmpty(health, {"interval", "timeout", "start_period", "start_interval"});
  ClearIfEmpty(container->mutable_privileges(),
               {"credential_spec", "selinux_context", "seccomp", "apparmor"});
  ClearIfEmpty(container, {"healthcheck", "privileges", "dns_config", "pull_options"});
}

// Returns the service's name without its stack's prefix, or "" if it belongs to no stack.
std::string KeyInStack(const pb::ServiceSpec& spec) {
  const std::string prefix = model::StackOf(spec) + "_";
  const std::string& name = spec.annotations().name();
  return name.starts_with(prefix) ? name.substr(prefix.size()) : "";
}

void CanonicalizeNetworks(pb::ServiceSpec* spec) {
  const std::string key = KeyInStack(*spec);
  for (auto& use : *spec->mutable_task()->mutable_networks()) {
    // Earlier releases also set this alias on networks that do not support aliases.
    if (!key.empty()) use.add_aliases(key);
    MakeSet(use.mutable_aliases());
  }
  SortBy(spec->mutable_task()->mutable_networks(), [](const auto& use) { return use.target(); });
  SortBy(spec->mutable_endpoint()->mutable_ports(), [](const pb::PortConfig& port) {
    return std::tuple(port.published_port(), port.protocol(), port.target_port());
  });
}

void CanonicalizeLabels(pb::ServiceSpec* spec) {
  option::Labels* labels = spec->mutable_annotations()->mutable_labels();
  const std::string* text = option::kPublishAddress.TextIn(*labels);
  if (const auto address = text != nullptr ? base::IpAddress::Parse(*text) : std::nullopt)
    option::kPublishAddress.Set(labels, address->ToString());
  if (option::kDevices.In(spec->annotations()).value_or("").empty()) return;
  const auto labelled = privileges::ReadLabels(*spec);
  if (!labelled.ok()) return;
  std::set<std::string> devices;
  for (const privileges::Device& device : labelled->devices) {
    devices.insert(absl::StrJoin({device.on_host, device.in_container, device.permissions}, ":"));
  }
  option::kDevices.Set(labels, absl::StrJoin(devices, ","));
}

// Managers do not replace a running task if only the placement or the registry login changes.
pb::TaskSpec WithoutPlacementAndLogin(pb::TaskSpec task) {
  task.clear_placement();
  if (task.has_container()) task.mutable_container()->clear_pull_options();
  return task;
}

}  // namespace

std::string FamiliarImage(std::string_view image) {
  const auto reference = registry::ParseReference(image);
  if (!reference.ok() || registry::IsImageId(image)) return std::string(image);
  std::string out = reference->FamiliarName();
  if (!reference->tag.empty()) out += ":" + reference->tag;
  if (!reference->digest.empty()) out += "@" + reference->digest;
  return out;
}

pb::ServiceSpec Canonical(pb::ServiceSpec spec) {
  services::InsertServiceDefaults(&spec);
  pb::TaskSpec* task = spec.mutable_task();
  if (task->has_container()) CanonicalizeContainer(task->mutable_container());
  CanonicalizeNetworks(&spec);
  CanonicalizeLabels(&spec);
  MakeSet(task->mutable_placement()->mutable_constraints());
  SortBy(task->mutable_placement()->mutable_platforms(), [](const pb::Platform& platform) {
    return std::pair(platform.os(), platform.architecture());
  });
  ClearIfEmpty(task->mutable_resources(), {"limits", "reservations"});
  ClearIfEmpty(task->mutable_restart(), {"window"});
  ClearIfEmpty(task, {"resources", "placement", "log_driver"});
  ClearIfEmpty(spec.mutable_update(), {"delay"});
  ClearIfEmpty(spec.mutable_rollback(), {"delay"});
  return spec;
}

bool SameMeaning(const pb::ServiceSpec& a, const pb::ServiceSpec& b) {
  return MessageDifferencer::Equals(Canonical(a), Canonical(b));
}

void AlignWithStored(const pb::ServiceSpec& stored, pb::ServiceSpec* wanted) {
  peers::KeepMigratedExecutor(stored, wanted);
  wanted->mutable_task()->set_force_update(stored.task().force_update());
  const pb::ServiceSpec before = Canonical(stored);
  const pb::ServiceSpec after = Canonical(*wanted);
  const bool same_ports = MessageDifferencer::Equals(before.endpoint(), after.endpoint());
  if (same_ports && stored.has_endpoint()) *wanted->mutable_endpoint() = stored.endpoint();
  if (!MessageDifferencer::Equals(WithoutPlacementAndLogin(before.task()),
                                  WithoutPlacementAndLogin(after.task()))) {
    return;
  }
  pb::TaskSpec task = stored.task();
  if (!MessageDifferencer::Equals(before.task().placement(), after.task().placement())) {
    *task.mutable_placement() = wanted->task().placement();
  }
  const auto& login = after.task().container().pull_options();
  if (!MessageDifferencer::Equals(before.task().container().pull_options(), login)) {
    *task.mutable_container()->mutable_pull_options() = login;
  }
  if (same_ports && !model::Of(before).HasSameOptionsForNodes(model::Of(after)))
    task.set_force_update(task.force_update() + 1);
  *wanted->mutable_task() = std::move(task);
}

}  // namespace swarm::rollout
