#include "ownership.h"

#include <algorithm>

#include "base/strings.h"
#include "grant_table.h"
#include "registry/reference.h"

namespace swarm::access {
namespace {

constexpr std::size_t kLongestName = 255;

// The tables have the indexes that are used here, so no search fails.
template <class Object, class Visit>
void ForEach(const Reader& store, const By& by, const Visit& visit) {
  const auto found = store.Find<Object>(by);
  if (found.ok()) std::ranges::for_each(*found, visit);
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
  ForEach<pb::Service>(*from.view, By::All(), [&](const auto& service) {
    const bool own = from.Owns(service->spec().annotations());
    for (const pb::ServiceSpec* spec : {&service->spec(), &service->previous_spec()}) {
      (own ? own_images_ : other_images_).insert(RepositoryOf(spec->task().container().image()));
    }
    if (!own) other_services_.push_back(service);
  });
  ForEach<pb::Resource>(*from.view, By::OfKind(kGrantKind), [&](const auto& resource) {
    const auto grant = GrantIn(*resource);
    if (grant && grant->role() == api::Grant::DEPLOYER) {
      patterns_.insert(grant->stacks().begin(), grant->stacks().end());
    }
  });
}

const OwnerTable& Ownership::volumes() const {
  if (volumes_) return *volumes_;
  volumes_ = VolumeOwners(*from_.view);
  for (const auto& entry : volumes_->owners) {
    if (IsPattern(entry.first)) volume_patterns_.push_back(&entry);
  }
  return *volumes_;
}

const OwnerTable& Ownership::images() const {
  if (!images_) images_ = ImageOwners(*from_.view);
  return *images_;
}

const std::set<std::string>& Ownership::stacks() const {
  if (stacks_) return *stacks_;
  std::set<std::string>& all = stacks_.emplace();
  const auto add = [&all](const auto& object) {
    all.insert(StackOf(object->spec().annotations()));
  };
  ForEach<pb::Service>(*from_.view, By::All(), add);
  ForEach<pb::Network>(*from_.view, By::All(), add);
  ForEach<pb::Secret>(*from_.view, By::All(), add);
  ForEach<pb::Config>(*from_.view, By::All(), add);
  all.erase("");
  for (const std::string& stack : all) {
    if (!from_.caller.Sees(stack)) other_stacks_.insert(base::ToLower(stack));
  }
  return all;
}

std::string Ownership::RivalFor(std::string_view name, std::string_view stack,
                                std::string_view separators) const {
  stacks();
  name = name.substr(0, kLongestName);
  const std::string lower = base::ToLower(name);
  const std::size_t first = BeginsWithStack(name, stack, separators) ? stack.size() + 1 : 1;
  for (std::size_t at = name.find_first_of(separators, first); at != std::string_view::npos;
       at = name.find_first_of(separators, at + 1)) {
    if (from_.caller.Sees(name.substr(0, at))) continue;
    std::string rival = lower.substr(0, at);
    // A pattern that also covers the caller's stack is that of a wider grant, not another team's.
    const auto reserves = [&](const std::string& pattern) {
      return MatchesStack(base::ToLower(pattern), rival) && !MatchesStack(pattern, stack);
    };
    if (other_stacks_.contains(rival) || std::ranges::any_of(patterns_, reserves)) return rival;
  }
  return "";
}

// A template can write any text, and so complete the name of another stack.
bool Ownership::MayReachRival(std::string_view beginning, std::string_view stack) const {
  stacks();
  const std::string lower = base::ToLower(beginning);
  const auto next = other_stacks_.lower_bound(lower);
  if (next != other_stacks_.end() && next->starts_with(lower)) return true;
  return std::ranges::any_of(patterns_, [&](const std::string& pattern) {
    if (MatchesStack(pattern, stack) || std::ranges::count(from_.caller.stacks, pattern) > 0) {
      return false;
    }
    const std::string fixed = base::ToLower(pattern.substr(0, pattern.find('*')));
    return fixed.starts_with(lower) || (fixed.size() < pattern.size() && lower.starts_with(fixed));
  });
}

std::string Ownership::StackForNew(std::string_view name, const std::string& asking,
                                   std::string_view separators) const {
  if (name.size() > kLongestName) return "";
  std::string chosen;
  for (std::size_t at = name.find_first_of(separators, 1); at != std::string_view::npos;
       at = name.find_first_of(separators, at + 1)) {
    std::string stack(name.substr(0, at));
    if (!from_.caller.Sees(stack) || !RivalFor(name, stack, separators).empty()) continue;
    if (stack == asking) return stack;
    // A pattern fits many beginnings, so one that is a stack goes first.
    if (chosen.empty() || stacks().contains(stack) || patterns_.contains(stack)) chosen = stack;
  }
  return chosen;
}

std::string Ownership::StackOfVolume(const std::string& volume, const std::string& stack) const {
  const auto& owners = volumes().owners;
  const auto own = owners.find(volume);
  if (own != owners.end() && !from_.caller.Sees(own->second.stack)) return "";
  if (own != owners.end() && !IsPattern(volume)) return own->second.stack;
  if (volume.find('/') != std::string::npos) return "";
  std::string owner = own != owners.end() ? own->second.stack : "";
  const auto fits = [&](const auto& entry) {
    if (!MayBeSameVolume(volume, entry.first)) return true;
    if (owner.empty() && !IsPattern(volume)) owner = entry.second.stack;
    return from_.caller.Sees(entry.second.stack);
  };
  if (!std::ranges::all_of(volume_patterns_, [&](const auto* entry) { return fits(*entry); })) {
    return "";
  }
  const std::string fixed(FixedPart(volume));
  for (auto at = owners.lower_bound(fixed);
       IsPattern(volume) && at != owners.end() && at->first.starts_with(fixed); ++at) {
    if (!fits(*at)) return "";
  }
  if (!owner.empty()) return owner;
  owner = StackForNew(fixed, stack, "_");
  return volume.ends_with('*') && MayReachRival(fixed, owner) ? "" : owner;
}

std::string Ownership::StackOfImage(const std::string& image) const {
  const auto reference = registry::ParseReference(image);
  // A digest means the content, under whatever name.
  if (!reference.ok() || !reference->digest.empty()) return "";
  const std::string name = reference->FamiliarName();
  if (const auto found = images().owners.find(name); found != images().owners.end()) {
    return from_.caller.Sees(found->second.stack) ? found->second.stack : "";
  }
  // A loaded name goes before a registry's, so it must not be one that others pull.
  if (reference->registry != registry::kDockerHub || other_images_.contains(name) ||
      IsWellKnownImage(name)) {
    return "";
  }
  const std::string first = name.substr(0, name.find('/'));
  const auto spells_out = [&first](const std::string& pattern) {
    return pattern.substr(0, pattern.find('*')) == first && MatchesStack(pattern, first);
  };
  if (std::ranges::any_of(from_.caller.stacks, spells_out)) return first;
  if (std::ranges::any_of(patterns_, spells_out)) return "";
  if (std::string stack = StackForNew(name, "", "_-"); first == name && !stack.empty())
    return stack;
  // Under "team-*" the stack "team-a" may have its name. Under "*" it could be named after any
  // image.
  const auto begins_with_word = [&first](const std::string& pattern) {
    const std::string fixed = pattern.substr(0, pattern.find('*'));
    return MatchesStack(pattern, first) && (fixed.ends_with('-') || fixed.ends_with('_'));
  };
  return std::ranges::any_of(from_.caller.stacks, begins_with_word) &&
                 RivalFor(first, first, "_-").empty()
             ? first
             : "";
}

bool Ownership::SeesImage(const std::string& image) const {
  const std::string repository = RepositoryOf(image);
  return !repository.empty() &&
         (own_images_.contains(repository) || !StackOfImage(repository).empty());
}

bool Ownership::OthersLoad(const std::string& image) const {
  const auto reference = registry::ParseReference(image);
  if (!reference.ok()) return false;
  const std::string name = reference->FamiliarName();
  if (const auto found = images().owners.find(name); found != images().owners.end()) {
    const std::string& stack = found->second.stack;
    const auto covers = [&stack](const auto& pattern) { return MatchesStack(pattern, stack); };
    return reference->digest.empty() && !stack.empty() && !from_.caller.Sees(stack) &&
           std::ranges::any_of(patterns_, covers);
  }
  // To run it now would keep its stack from loading it. On Docker Hub only the few official
  // images have such names.
  if (name.find('/') != std::string::npos || IsWellKnownImage(name) ||
      images().present.contains(name) || !StackOfImage(name).empty()) {
    return false;
  }
  return std::ranges::any_of(patterns_, [&](const std::string& pattern) {
    const std::string stack = pattern.substr(0, pattern.find('*'));
    return !from_.caller.Sees(stack) && BeginsWithStack(name, stack, "_-");
  });
}

bool Ownership::OwnsService(const std::string& name) const {
  const auto found = from_.view->Find<pb::Service>(By::Name(name));
  if (!found.ok() || found->empty()) return !StackForNew(name, "", "_").empty();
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
      if (same(service->spec().task().container().hostname())) return true;
      if (std::ranges::any_of(attachment->aliases(), same)) return true;
    }
  }
  return false;
}

}  // namespace swarm::access
