// The images in the node's own store, as Docker counts them: one for each ID, with all its names.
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
  // Never empty. The one whose name was asked for comes first, if `by_name`.
  std::vector<images::ImageInfo> rows;
  bool by_name = false;
  // ReadDocuments sets these. Any of their fields may be missing or have another type.
  Json manifest = {};
  Json configuration = {};

  const std::string& id() const { return rows.front().id; }
  std::set<std::string> RepoTags() const;
  // Only names that came from a registry have one.
  std::set<std::string> RepoDigests() const;
  bool IsDangling() const;
  std::size_t Tasks() const;
  // Seconds since 1970, or 0.
  std::int64_t Created() const;
  std::map<std::string, std::string> Labels() const;
};

// Whether the node's store answers this caller's requests for images.
bool ServesStoredImages(const Api& api);

// Returns "nginx:latest" of "nginx" and of "docker.io/library/nginx:latest", "nginx@sha256:..." of
// a name with a digest, and "" of what is no name.
std::string FamiliarReference(const std::string& name);
inline bool IsTagName(const std::string& name) {
  return !name.empty() && name.find('@') == name.npos;
}
// Reads a time of RFC 3339. Returns 0 for other text.
std::int64_t UnixSecondsOf(const std::string& time);

// The newest comes first.
std::vector<StoredImage> StoredImages(const Api& api);
// Finds a name, an ID or at least four digits of one. Returns NotFound in Docker's words.
Result<StoredImage> FindStoredImage(const Api& api, const std::string& text);
// NotFound if the image has been removed meanwhile.
Async<Status> ReadDocuments(Api& api, StoredImage* image);
// Returns all images with their documents.
Async<Result<std::vector<StoredImage>>> ReadStoredImages(Api& api);

}  // namespace swarm::dockerapi
