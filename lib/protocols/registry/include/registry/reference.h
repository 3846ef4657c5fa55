// Image references: [registry[:port]/]repository[:tag][@digest], read as Docker reads them.
#pragma once

#include <string>
#include <string_view>

#include "swarm/status.h"

namespace swarm::registry {

// The registry of a name that specifies none.
inline constexpr std::string_view kDockerHub = "docker.io";

struct Reference {
  std::string registry;    // "host" or "host:port"; kDockerHub if the name has none
  std::string repository;  // "library/busybox", "team/app"
  std::string tag;         // "latest" if the name has neither tag nor digest
  // The digest, such as "sha256:...". SHA-384 and SHA-512 are allowed too. May be empty.
  std::string digest;

  // The name without tag and digest, as engines show it: "busybox", "host:5000/team/app".
  std::string FamiliarName() const;
  // A digest pins the content, so it takes precedence over the tag.
  const std::string& digest_or_tag() const { return digest.empty() ? tag : digest; }
};

// Returns InvalidArgument if `image` is not a valid reference. The parts of a result are safe to
// put into URLs and file paths.
Result<Reference> ParseReference(std::string_view image);

// Whether `image` is the ID of an image on an engine, with or without "sha256:". It cannot be
// pulled.
bool IsImageId(std::string_view image);
// Whether `image` has neither a digest nor an ID, so that its content can change.
bool IsMovableTag(std::string_view image);

// Returns whether the text is "sha256:" followed by 64 hexadecimal digits.
bool IsDigest(std::string_view text);
// Returns the digest "sha256:..." of a manifest's bytes.
std::string DigestOf(std::string_view content);

// Removes the digest: "app:v2@sha256:..." becomes "app:v2".
std::string_view WithoutDigest(std::string_view image);
// Pins the name to a digest, as Docker's client does: "app" becomes "app:latest@sha256:...".
std::string WithDigest(std::string_view image, std::string_view digest);

}  // namespace swarm::registry
