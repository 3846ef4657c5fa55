// Decides which objects belong to a caller, and which new names it may take. An existing volume or
// image has a stored owner. A new name is reserved for the longest stack name that it begins with:
// "shop_eu_data" is reserved for shop_eu if that stack exists or another grant covers it, and
// otherwise for shop. A "team" means the stacks that one grant covers.
#pragma once

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "owner_table.h"
#include "visibility.h"

namespace swarm::access {

bool IsHostNetwork(const pb::Network& network);
// Returns the network attachments from both the current and the deprecated field of the spec.
std::vector<const pb::NetworkAttachmentConfig*> AttachmentsOf(const pb::ServiceSpec& spec);

// Caches what it reads, so create an Ownership for each state of the store. It writes nothing.
class Ownership {
 public:
  explicit Ownership(Viewpoint from) : from_(std::move(from)) {}

  // Returns the other team's stack for which `name` is reserved instead of the caller's `stack`, or
  // "" if there is none.
  std::string ReservingStackOf(std::string_view name, std::string_view stack,
                               std::string_view separators = "_") const;

  // Returns the caller's stack that owns the volume or would own it, or "" if there is none.
  // `volume` is an Owner::name. `stack` is the requesting stack, if known.
  std::string StackOfVolume(const std::string& volume, const std::string& stack = "") const;
  bool OwnsVolume(const std::string& volume) const { return !StackOfVolume(volume).empty(); }
  // Like StackOfVolume, for an image that the caller wants to load or remove.
  std::string StackOfImage(const std::string& image) const;
  bool OwnsImage(const std::string& image) const { return !StackOfImage(image).empty(); }
  // Returns whether the caller owns the image's name or runs an image of that name.
  bool SeesImage(const std::string& image) const;
  // Returns whether another deployer could load the image that a service of `stack` would run under
  // this reference.
  bool OthersCanLoad(const std::string& image, std::string_view stack) const;

  // Returns whether the service of this name, which may have been removed, is the caller's.
  bool OwnsService(const std::string& name) const;
  // Returns whether another team's service answers to this name on the network.
  bool OthersAnswerTo(const std::string& name, const std::string& network_id) const;
  // Returns whether another team's service has this `container_name`.
  bool OthersHaveContainerName(std::string_view name) const;

  const OwnerTable& volumes() const;
  const OwnerTable& images() const;

 private:
  // Returns the caller's stack for which a name without an owner is reserved, or "". If several
  // stacks qualify, `asking` (the requesting stack) is preferred.
  std::string StackForNew(std::string_view name, const std::string& asking,
                          std::string_view separators) const;
  // Returns whether a template after `beginning` could complete another stack's name. A template
  // can produce any text.
  bool MayMatchOtherStack(std::string_view beginning, std::string_view stack) const;
  const std::set<std::string>& stacks() const;
  const std::vector<std::shared_ptr<const pb::Service>>& other_services() const;
  // Returns the stack patterns of all deployers' grants.
  const std::set<std::string>& patterns() const;
  // The images that services run, without tags.
  struct ImagesInUse {
    std::set<std::string> own;
    std::set<std::string> of_others;
  };
  const ImagesInUse& images_in_use() const;

  Viewpoint from_;
  // These are read when they are first needed.
  mutable std::optional<std::vector<std::shared_ptr<const pb::Service>>> other_services_;
  mutable std::optional<std::set<std::string>> patterns_;
  mutable std::optional<ImagesInUse> images_in_use_;
  mutable std::optional<OwnerTable> volumes_;
  mutable std::vector<std::pair<std::string, OwnerEntry>> volume_patterns_;
  mutable std::optional<OwnerTable> images_;
  mutable std::optional<std::set<std::string>> stacks_;  // all stacks that have an object
  // The stacks that the caller may not see. They are in lower case, because the store ignores case
  // when it compares names.
  mutable std::set<std::string> other_stacks_;
};

}  // namespace swarm::access
