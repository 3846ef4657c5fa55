// The images in the node's store as Docker presents them: one image per ID, with all its names.
#pragma once

#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "api.h"
#include "images/local_images.h"
#include "json_message.h"

namespace swarm::dockerapi {

struct StoredImage {
  // The image store's entries for this ID, one per name. Never empty. If `by_name` is true, the row
  // with the requested name comes first.
  std::vector<images::ImageInfo> rows;
  bool by_name = false;
  // ReadDocuments sets these. Any of their fields may be missing or have another type.
  Json manifest = {};
  Json configuration = {};

  const std::string& id() const { return rows.front().id; }
  std::set<std::string> RepoTags() const;
  // Returns the digests of the names that came from a registry. Other names have no digest.
  std::set<std::string> RepoDigests() const;
  bool IsDangling() const;
  std::size_t Tasks() const;
  // Returns the creation time in seconds since 1970, or 0 if it is unknown.
  std::int64_t Created() const;
  std::map<std::string, std::string> Labels() const;
};

// Whether the node's store answers this caller's requests for images.
bool ServesStoredImages(const Api& api);

// Returns the short form of a reference: "nginx:latest" for "nginx" and for
// "docker.io/library/nginx:latest", "nginx@sha256:..." for a digest, and "" for an invalid name.
std::string FamiliarReference(const std::string& name);
inline bool IsTagName(const std::string& name) {
  return !name.empty() && name.find('@') == name.npos;
}
// Reads a time of RFC 3339. Returns 0 for other text.
std::int64_t UnixSecondsOf(const std::string& time);

// Returns all images, the newest first.
std::vector<StoredImage> StoredImages(const Api& api);
// Finds an image by name, ID, or ID prefix of at least four digits. NotFound has Docker's wording.
Result<StoredImage> FindStoredImage(const Api& api, const std::string& text);
// Reads the image's manifest and configuration. Fails with NotFound if the image has been removed.
Async<Status> ReadDocuments(Api& api, StoredImage* image);
// Returns all images with their manifests and configurations.
Async<Result<std::vector<StoredImage>>> ReadStoredImages(Api& api);

}  // namespace swarm::dockerapi
