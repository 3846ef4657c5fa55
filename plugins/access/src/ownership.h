// To which stack a name belongs. Volumes and images have no stored owner, and a new object must not
// take a name that another stack is going to need. So a name belongs to the stack with the longest
// name that it begins with: "shop_eu_data" to shop_eu if there is such a stack, and else to shop.
#pragma once

#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "visibility.h"

namespace swarm::access {

bool IsHostNetwork(const pb::Network& network);
// The attachments in both fields that a spec has for them.
std::vector<const pb::NetworkAttachmentConfig*> AttachmentsOf(const pb::ServiceSpec& spec);

// It reads all services once, so make one for each call. `from` outlives it.
class Ownership {
 public:
  explicit Ownership(const Viewpoint& from);

  // The stack of others that has a better claim to `name` than one whose name has `own_size`
  // characters; empty if there is none.
  std::string RivalFor(std::string_view name, std::size_t own_size,
                       std::string_view separators = "_") const;
  // Whether a volume's name, which may hold templates, can only mean a volume of the caller's.
  bool OwnsVolume(std::string_view name) const;
  bool OthersMount(std::string_view volume) const;
  // Whether the data in a named volume is the caller's. `stack` is that of a stored copy, or empty.
  bool OwnsData(std::string_view volume, const std::string& stack) const;
  // Whether the service of this name, which may have been removed, is the caller's.
  bool OwnsService(const std::string& name) const;
  // Whether a service of others answers to this name on the network.
  bool OthersAnswerTo(const std::string& name, const std::string& network_id) const;
  // Whether the caller may load and remove images of this name.
  bool OwnsImage(const std::string& image) const;
  // Whether it owns the name or runs such an image.
  bool SeesImage(const std::string& image) const;

 private:
  bool OwnsName(std::string_view name, std::string_view separators) const;

  const Viewpoint& from_;
  std::vector<std::shared_ptr<const pb::Service>> other_services_;
  std::set<std::string> other_stacks_;  // in lower case, as the store compares names
  std::set<std::string> own_images_;    // without tags
  std::set<std::string> other_images_;
};

}  // namespace swarm::access
