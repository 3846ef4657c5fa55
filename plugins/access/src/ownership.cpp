#include "ownership.h"

#include <algorithm>

#include "base/strings.h"
#include "model/service.h"
#include "model/stack.h"
#include "registry/reference.h"

namespace swarm::access {
namespace {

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

const std::set<std::string>& Ownership::patterns() const {
  if (patterns_) return *patterns_;
  std::set<std::string>& all = patterns_.emplace();
  for (const auto& stacks : DeployerStacks(*from_.view)) all.insert(stacks.begin(), stacks.end());
  return all;
}

const Ownership::ImagesInUse& Ownership::images_in_use() const {
  if (images_in_use_) return *images_in_use_;
  ImagesInUse used;
  ForEach<pb::Service>(*from_.view, By::All(), [&](const auto& service) {
    auto& names = from_.Owns(service->spec().annotations()) ? used.own : used.of_others;
    for (const pb::ServiceSpec* spec : {&service->spec(), &service->previous_spec()}) {
      names.insert(RepositoryOf(spec->task().container().image()));
    }
  });
  return images_in_use_.emplace(std::move(used));
}

const OwnerTable& Ownership::volumes() const {
  if (volumes_) return *volumes_;
  volumes_ = VolumeOwners(*from_.view);
  for (const auto& entry : volumes_->owners) {
    if (IsPattern(entry.first)) volume_patterns_.emplace_back(entry);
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
  const auto add = [&all](const auto& object) { all.insert(model::StackOf(*object)); };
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

std::string Ownership::ReservingStackOf(std::string_view name, std::string_view stack,
                                        std::string_view separators) const {
  stacks();
  name = name.substr(0, kLongestName);
  const std::string lower = base::ToLower(name);
  const std::size_t first = BeginsWithStack(name, stack, separators) ? stack.size() + 1 : 1;
  for (std::size_t at = name.find_first_of(separators, first); at != std::string_view::npos;
       at = name.find_first_of(separators, at + 1)) {
    if (from_.caller.Sees(name.substr(0, at))) continue;
    std::string rival = lower.substr(0, at);
    // A pattern that also covers the caller's stack belongs to a wider grant, not to another team.
    const auto reserves = [&](const std::string& pattern) {
      return MatchesStack(base::ToLower(pattern), rival) && !MatchesStack(pattern, stack);
    };
    if (other_stacks_.contains(rival) || std::ranges::any_of(patterns(), reserves)) return rival;
  }
  return "";
}

bool Ownership::MayMatchOtherStack(std::string_view beginning, std::string_view stack) const {
  stacks();
  const std::string lower = base::ToLower(beginning);
  const auto next = other_stacks_.lower_bound(lower);
  if (next != other_stacks_.end() && next->starts_with(lower)) return true;
  return std::ranges::any_of(patterns(), [&](const std::string& pattern) {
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
    if (!from_.caller.Sees(stack) || !ReservingStackOf(name, stack, separators).empty()) continue;
    if (stack == asking) return stack;
    // A grant's pattern matches many prefixes of the name, so prefer a prefix that is a known
    // stack.
    if (chosen.empty() || stacks().contains(stack) || patterns().contains(stack)) chosen = stack;
  }
  return chosen;
}

std::string Ownership::StackOfVolume(const std::string& volume, const std::string& stack) const {
  const std::string fixed(FixedPart(volume));
  if (fixed.size() > kLongestName) return "";
  const auto& owners = volumes().owners;
  const auto own = owners.find(volume);
  if (own != owners.end() && !from_.caller.Sees(own->second.stack)) return "";
  if (own != owners.end() && !IsPattern(volume)) return own->second.stack;
  if (volume.contains('/')) return "";
  std::string owner = own != owners.end() ? own->second.stack : "";
  for (const auto& [pattern, entry] : volume_patterns_) {
    if (!MayBeSameVolume(volume, pattern)) continue;
    if (!from_.caller.Sees(entry.stack)) return "";
    if (!owner.empty() || IsPattern(volume)) continue;
    // The volume inherits the pattern's owner, unless its name is reserved for another stack. That
    // can happen if the text after the fixed part completes the name of a stack that was created
    // later. An owner that an administrator has set always applies.
    if (entry.SetByAdministrator() ||
        volume.find('_', FixedPart(pattern).size()) == std::string::npos ||
        ReservingStackOf(volume, entry.stack).empty()) {
      owner = entry.stack;
    }
  }
  for (auto at = owners.lower_bound(fixed);
       IsPattern(volume) && at != owners.end() && at->first.starts_with(fixed); ++at) {
    if (MayBeSameVolume(volume, at->first) && !from_.caller.Sees(at->second.stack)) return "";
  }
  if (own != owners.end() && own->second.SetByAdministrator()) return owner;
  if (owner.empty()) owner = StackForNew(fixed, stack, "_");
  return volume.ends_with('*') && MayMatchOtherStack(fixed, owner) ? "" : owner;
}

std::string Ownership::StackOfImage(const std::string& image) const {
  const auto reference = registry::ParseReference(image);
  // A digest identifies the content under any name, so no stack can own it.
  if (!reference.ok() || !reference->digest.empty()) return "";
  const std::string name = reference->FamiliarName();
  if (const auto found = images().owners.find(name); found != images().owners.end()) {
    return from_.caller.Sees(found->second.stack) ? found->second.stack : "";
  }
  // A loaded image takes precedence over a registry's, so a deployer must not load an image under a
  // name that other grants' stacks may pull.
  if (reference->registry != registry::kDockerHub || images_in_use().of_others.contains(name) ||
      IsWellKnownImage(name)) {
    return "";
  }
  const std::string first = name.substr(0, name.find('/'));
  const auto spells_out = [&first](const std::string& pattern) {
    return pattern.substr(0, pattern.find('*')) == first && MatchesStack(pattern, first);
  };
  if (std::ranges::any_of(from_.caller.stacks, spells_out)) return first;
  if (std::ranges::any_of(patterns(), spells_out)) return "";
  if (std::string stack = StackForNew(name, "", "_-"); first == name && !stack.empty())
    return stack;
  // With the pattern "team-*", the stack "team-a" may own the image name "team-a". The pattern "*"
  // does not allow this, because a stack could then be named after any image.
  const auto begins_with_word = [&first](const std::string& pattern) {
    const std::string fixed = pattern.substr(0, pattern.find('*'));
    return MatchesStack(pattern, first) && (fixed.ends_with('-') || fixed.ends_with('_'));
  };
  return std::ranges::any_of(from_.caller.stacks, begins_with_word) &&
                 ReservingStackOf(first, first, "_-").empty()
             ? first
             : "";
}

bool Ownership::SeesImage(const std::string& image) const {
  const std::string repository = RepositoryOf(image);
  return !repository.empty() &&
         (images_in_use().own.contains(repository) || !StackOfImage(repository).empty());
}

bool Ownership::OthersCanLoad(const std::string& image, std::string_view stack) const {
  const auto reference = registry::ParseReference(image);
  if (!reference.ok()) return false;
  const std::string name = reference->FamiliarName();
  if (const auto found = images().owners.find(name); found != images().owners.end()) {
    const std::string& owner = found->second.stack;
    const auto covers = [&owner](const auto& pattern) { return MatchesStack(pattern, owner); };
    return reference->digest.empty() && !owner.empty() && !from_.caller.Sees(owner) &&
           std::ranges::any_of(patterns(), covers);
  }
  // The name has no owner yet. If it begins with another team's stack, running it now would keep
  // that team from loading it later. Names that are probably pulled from Docker Hub are exempt:
  // names with a slash, and official images.
  if (name.contains('/') || IsWellKnownImage(name)) return false;
  for (std::size_t at = name.find_first_of("_-", 1); at != std::string::npos;
       at = name.find_first_of("_-", at + 1)) {
    const std::string rival = name.substr(0, at);
    const auto reserves = [&](const std::string& pattern) {
      return MatchesStack(pattern, rival) && !MatchesStack(pattern, stack);
    };
    if (!from_.caller.Sees(rival) && std::ranges::any_of(patterns(), reserves)) {
      return StackOfImage(name).empty();
    }
  }
  return false;
}

bool Ownership::OwnsService(const std::string& name) const {
  const auto found = from_.view->Find<pb::Service>(By::Name(name));
  if (!found.ok() || found->empty()) return !StackForNew(name, "", "_").empty();
  return from_.Owns(found->front()->spec().annotations());
}

const std::vector<std::shared_ptr<const pb::Service>>& Ownership::other_services() const {
  if (!other_services_) {
    other_services_.emplace();
    ForEach<pb::Service>(*from_.view, By::All(), [this](const auto& service) {
      if (!from_.Owns(service->spec().annotations())) other_services_->push_back(service);
    });
  }
  return *other_services_;
}

bool Ownership::OthersHaveContainerName(std::string_view name) const {
  return std::ranges::any_of(other_services(), [name](const auto& service) {
    return model::Of(service->spec()).Value(option::kContainerName) == name;
  });
}

bool Ownership::OthersAnswerTo(const std::string& name, const std::string& network_id) const {
  const auto same = [&name](const std::string& other) {
    return base::EqualsIgnoreCase(name, other);
  };
  for (const auto& service : other_services()) {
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
