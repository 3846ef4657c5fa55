// How the owners of volumes and loaded images are stored. Each is a Resource whose name follows
// from what is owned, so the leader, which may be a Docker Engine, accepts only the first claim.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "kit/caller.h"
#include "swarmkit/v1/control.pb.h"

namespace swarm::access {

inline constexpr char kOwnerKind[] = "swarm-owner";
// Each is also the label of a record that holds the name.
inline constexpr char kOwnedVolume[] = "volume";
inline constexpr char kOwnedImage[] = "image";
// The label of the records that this plugin writes. All others are an administrator's.
inline constexpr char kAutomaticLabel[] = "automatic";

struct Owner {
  std::string kind;  // kOwnedVolume or kOwnedImage
  // An image's has no tag. A volume's may end in `*` for any text, or in `#` for text without `_`.
  std::string name;
  std::string stack;  // empty: it belongs to no stack

  bool operator==(const Owner&) const = default;
};

// The store compares names without regard to case, which matters for volumes.
inline std::string OwnerRecordName(std::string_view kind, std::string_view name) {
  std::string out = std::string(kOwnerKind) + "-" + std::string(kind) + "-";
  for (const char c : name) {
    if (c == '^' || (c >= 'A' && c <= 'Z')) out += '^';
    out += c;
  }
  return out;
}

inline ::docker::swarmkit::v1::CreateResourceRequest NewOwnerRecord(const Owner& owner) {
  ::docker::swarmkit::v1::CreateResourceRequest request;
  request.set_kind(kOwnerKind);
  request.mutable_annotations()->set_name(OwnerRecordName(owner.kind, owner.name));
  auto& labels = *request.mutable_annotations()->mutable_labels();
  labels[owner.kind] = owner.name;
  labels["stack"] = owner.stack;
  return request;
}

// It must precede the first record.
inline ::docker::swarmkit::v1::CreateExtensionRequest NewOwnerKind() {
  ::docker::swarmkit::v1::CreateExtensionRequest request;
  request.mutable_annotations()->set_name(kOwnerKind);
  request.set_description("See `swarmctl volume owner` and `swarmctl image owner`.");
  return request;
}

// Nothing if the resource is no such record.
inline std::optional<Owner> OwnerIn(const ::docker::swarmkit::v1::Resource& resource) {
  const auto& labels = resource.annotations().labels();
  if (resource.kind() != kOwnerKind || !labels.contains("stack")) return std::nullopt;
  for (const std::string kind : {kOwnedVolume, kOwnedImage}) {
    if (labels.contains(kind) &&
        resource.annotations().name() == OwnerRecordName(kind, labels.at(kind))) {
      return Owner{kind, labels.at(kind), labels.at("stack")};
    }
  }
  return std::nullopt;
}

}  // namespace swarm::access
