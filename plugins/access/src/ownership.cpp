#include "ownership.h"

#include <algorithm>

#include "base/strings.h"
#include "grant_table.h"
#include "registry/reference.h"

namespace swarm::access {
namespace {

// The part of a volume's name that is the same for all tasks. "{{-" removes the blanks before it.
std::string_view FixedPart(std::string_view name) {
  const std::size_t action = name.find("{{");
  if (action == std::string_view::npos) return name;
  name = name.substr(0, action);
  return name.substr(0, name.find_last_not_of(" \t\r\n") + 1);
}

bool MayBeSameVolume(std::string_view ours, std::string_view theirs) {
  const std::string_view our_part = FixedPart(ours);
  const std::string_view their_part = FixedPart(theirs);
  if (our_part != ours && their_part.starts_with(our_part)) return true;
  if (their_part != theirs) return !their_part.empty() && our_part.starts_with(their_part);
  return ours == theirs;
}

std::string RepositoryOf(const std::string& image) {
  const auto reference = registry::ParseReference(image);
  return reference.ok() ? reference->FamiliarName() : std::string();
}

}  // namespace

bool IsHostNetwork(const pb::Network& network) {
  return network.spec().driver_config().name() == "host";
}

std::vector<const pb::NetworkAttachmentConfig*> AttachmentsOf(const pb::ServiceSpec& spec) {
  const auto& current = spec.task().networks();
  std::vector<const pb::NetworkAttachmentConfig*> all(current.pointer_begin(),
                                                      current.pointer_end());
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"
  all.insert(all.end(), spec.networks().pointer_begin(), spec.networks().pointer_end());
#pragma GCC diagnostic pop
  return all;
}

Ownership::Ownership(const Viewpoint& from) : from_(from) {
  const auto note = [this](const std::string& stack) {
    if (!stack.empty() && !from_.caller.Sees(stack)) other_stacks_.insert(base::ToLower(stack));
  };
  // Both tables have these indexes, so neither search fails.
  (void)from.view->FindMessages(Table::kService, By::All(), [&](const MessagePtr& message) {
    auto service = std::static_pointer_cast<const pb::Service>(message);
    const bool own = from.Owns(service->spec().annotations());
    for (const pb::ServiceSpec* spec : {&service->spec(), &service->previous_spec()}) {
      (own ? own_images_ : other_images_).insert(RepositoryOf(spec->task().container().image()));
    }
    note(StackOf(service->spec().annotations()));
    if (!own) other_services_.push_back(std::move(service));
    return true;
  });
  // A stack that a grant names has its names before it is deployed, and after it was removed.
  (void)from.view->FindMessages(
      Table::kResource, By::OfKind(kGrantKind), [&](const MessagePtr& message) {
        const auto grant = GrantIn(static_cast<const pb::Resource&>(*message));
        if (!grant) return true;
        for (const std::string& pattern : grant->stacks()) {
          if (pattern.find('*') == std::string::npos) note(pattern);
        }
        return true;
      });
}

std::string Ownership::RivalFor(std::string_view name, std::size_t own_size,
                                std::string_view separators) const {
  const std::string lower = base::ToLower(name);
  for (std::size_t at = lower.find_first_of(separators, own_size + 1); at != std::string::npos;
       at = lower.find_first_of(separators, at + 1)) {
    if (other_stacks_.contains(lower.substr(0, at))) return lower.substr(0, at);
  }
  return "";
}

bool Ownership::OwnsName(std::string_view name, std::string_view separators) const {
  constexpr std::size_t kLongestName = 255;
  if (name.size() > kLongestName || name.find('/') != std::string_view::npos) return false;
  for (std::size_t at = name.find_last_of(separators); at != std::string_view::npos && at > 0;
       at = name.find_last_of(separators, at - 1)) {
    if (from_.caller.Sees(name.substr(0, at))) return RivalFor(name, at, separators).empty();
  }
  return false;
}

bool Ownership::OwnsVolume(std::string_view name) const {
  const std::string_view fixed = FixedPart(name);
  if (!OwnsName(fixed, "_")) return false;
  if (fixed == name) return true;
  // A template can write any text, and so complete the name of another stack.
  const std::string lower = base::ToLower(fixed);
  const auto next = other_stacks_.lower_bound(lower);
  return next == other_stacks_.end() || !next->starts_with(lower);
}

bool Ownership::OthersMount(std::string_view volume) const {
  return std::ranges::any_of(other_services_, [volume](const auto& service) {
    return std::ranges::any_of(
        service->spec().task().container().mounts(), [volume](const pb::Mount& mount) {
          return mount.type() != pb::Mount::BIND && MayBeSameVolume(volume, mount.source());
        });
  });
}

bool Ownership::OwnsData(std::string_view volume, const std::string& stack) const {
  // Others may have been given a volume that the caller's stack had first, for example for backups.
  return OwnsVolume(volume) && (stack.empty() ? !OthersMount(volume) : from_.caller.Sees(stack));
}

bool Ownership::OwnsService(const std::string& name) const {
  const auto found = from_.view->Find<pb::Service>(By::Name(name));
  if (!found.ok() || found->empty()) return OwnsName(name, "_");
  return from_.Owns(found->front()->spec().annotations());
}

bool Ownership::OthersAnswerTo(const std::string& name, const std::string& network_id) const {
  const auto same = [&name](const std::string& other) {
    return base::EqualsIgnoreCase(name, other);
  };
  for (const auto& service : other_services_) {
    for (const pb::NetworkAttachmentConfig* attachment : AttachmentsOf(service->spec())) {
      if (attachment->target() != network_id) continue;
      if (same(service->spec().annotations().name())) return true;
      if (std::ranges::any_of(attachment->aliases(), same)) return true;
    }
  }
  return false;
}

bool Ownership::OwnsImage(const std::string& image) const {
  // A digest means the content, under whatever name.
  if (image.find('@') != std::string::npos) return false;
  const std::string repository = RepositoryOf(image);
  return OwnsName(repository, "_-") && !other_images_.contains(repository);
}

bool Ownership::SeesImage(const std::string& image) const {
  const std::string repository = RepositoryOf(image);
  return !repository.empty() && (own_images_.contains(repository) || OwnsName(repository, "_-"));
}

}  // namespace swarm::access
