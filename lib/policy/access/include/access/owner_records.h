// How the store records which stack owns a volume or a loaded image. Each record is a Resource
// whose name is derived from the owned object. Names are unique, so any leader, even a Docker
// Engine, accepts only the first record for an object.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "kit/caller.h"
#include "swarmkit/v1/control.pb.h"

namespace swarm::access {

inline constexpr char kOwnerKind[] = "swarm-owner";
// The kinds of owned objects. Each is also the key of the record's label that holds the name.
inline constexpr char kOwnedVolume[] = "volume";
inline constexpr char kOwnedImage[] = "image";
// Marks the records that the plugin `access` writes. All other records are an administrator's.
inline constexpr char kAutomaticLabel[] = "automatic";

struct Owner {
  std::string kind;  // kOwnedVolume or kOwnedImage
  // An image's name has no tag. A volume's name may end in `*`, which matches any text, or in `#`,
  // which matches text without `_`.
  std::string name;
  std::string stack;  // if empty, the object belongs to no stack

  bool operator==(const Owner&) const = default;
};

// Escapes capital letters, because the store ignores case in names and volumes do not.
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

// Returns the request that registers the kind. It must be sent before the first record.
inline ::docker::swarmkit::v1::CreateExtensionRequest NewOwnerKind() {
  ::docker::swarmkit::v1::CreateExtensionRequest request;
  request.mutable_annotations()->set_name(kOwnerKind);
  request.set_description("See `swarmctl volume owner` and `swarmctl image owner`.");
  return request;
}

// Returns nothing if the resource is not an owner record.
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
