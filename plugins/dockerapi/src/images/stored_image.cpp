#include "images/stored_image.h"

#include <google/protobuf/util/time_util.h>

#include <algorithm>
#include <utility>

#include "base/json.h"
#include "engines/engines.h"
#include "registry/reference.h"
#include "rights/client.h"

namespace swarm::dockerapi {

std::set<std::string> StoredImage::RepoTags() const {
  std::set<std::string> out;
  for (const images::ImageInfo& row : rows) {
    if (IsTagName(row.name)) out.insert(FamiliarReference(row.name));
  }
  return out;
}

std::set<std::string> StoredImage::RepoDigests() const {
  std::set<std::string> out;
  for (const images::ImageInfo& row : rows) {
    if (row.name.empty() || (row.loaded && IsTagName(row.name))) continue;
    out.insert(FamiliarReference(registry::WithDigest(row.name, row.digest)));
  }
  return out;
}

bool StoredImage::IsDangling() const {
  return std::ranges::all_of(rows, [](const auto& row) { return row.name.empty(); });
}

std::size_t StoredImage::Tasks() const {
  std::set<std::string> manifests;
  std::size_t sum = 0;
  for (const images::ImageInfo& row : rows) {
    if (manifests.insert(row.manifest).second) sum += row.tasks;
  }
  return sum;
}

std::int64_t StoredImage::Created() const { return UnixSecondsOf(rows.front().created); }

std::map<std::string, std::string> StoredImage::Labels() const {
  std::map<std::string, std::string> out;
  const Json* config = FindField(configuration, "config");
  const Json* labels = config != nullptr ? FindField(*config, "Labels") : nullptr;
  if (labels == nullptr || !labels->is_object()) return out;
  for (const auto& [key, value] : labels->items()) {
    if (value.is_string()) out[key] = value.get<std::string>();
  }
  return out;
}

bool ServesStoredImages(const Api& api) {
  return api.images != nullptr && IsAdmin(api.caller) && !api.engines.any();
}

std::string FamiliarReference(const std::string& name) {
  const auto parts = registry::ParseReference(name);
  if (!parts.ok()) return "";
  return parts->FamiliarName() + (parts->digest.empty() ? ":" : "@") + parts->digest_or_tag();
}

std::int64_t UnixSecondsOf(const std::string& time) {
  google::protobuf::Timestamp parsed;
  return google::protobuf::util::TimeUtil::FromString(time, &parsed) ? parsed.seconds() : 0;
}

std::vector<StoredImage> StoredImages(const Api& api) {
  std::map<std::pair<std::int64_t, std::string>, StoredImage> by_age;
  for (images::ImageInfo& row : api.images->List()) {
    StoredImage& image = by_age[{-UnixSecondsOf(row.created), row.id}];
    image.rows.push_back(std::move(row));
  }
  std::vector<StoredImage> out;
  out.reserve(by_age.size());
  for (auto& [key, image] : by_age) out.push_back(std::move(image));
  return out;
}

Result<StoredImage> FindStoredImage(const Api& api, const std::string& text) {
  constexpr std::string_view kAlgorithm = "sha256:";
  constexpr std::size_t kFewestDigits = 4;
  const std::string name = FamiliarReference(text);
  const std::string id = text.starts_with(kAlgorithm) ? text : std::string(kAlgorithm) + text;
  const auto has_name = [&name](const images::ImageInfo& row) {
    return !name.empty() && FamiliarReference(row.name) == name;
  };
  const auto has_id = [&](const images::ImageInfo& row) {
    return name.ends_with("@" + row.digest) || name.ends_with("@" + row.manifest) ||
           (id.size() >= kAlgorithm.size() + kFewestDigits && row.id.starts_with(id));
  };
  std::vector<StoredImage> by_id;
  for (StoredImage& image : StoredImages(api)) {
    if (const auto row = std::ranges::find_if(image.rows, has_name); row != image.rows.end()) {
      std::rotate(image.rows.begin(), row, row + 1);
      image.by_name = true;
      return std::move(image);
    }
    if (std::ranges::any_of(image.rows, has_id)) by_id.push_back(std::move(image));
  }
  if (by_id.size() == 1) return std::move(by_id.front());
  if (by_id.empty())
    return Status(Code::kNotFound, "No such image: " + (name.empty() ? text : name));
  return Status(Code::kInvalidArgument,
                "the IDs of several images begin with " + text + ": give more digits");
}

Async<Status> ReadDocuments(Api& api, StoredImage* image) {
  const Future<Result<std::string>> manifest;
  const Future<Result<std::string>> configuration;
  api.images->ReadDocument(image->rows.front().manifest, manifest.Callback());
  api.images->ReadDocument(image->id(), configuration.Callback());
  SWARM_CO_ASSIGN_OR_RETURN(std::string text, co_await manifest);
  image->manifest = base::ParseJson(text);
  SWARM_CO_ASSIGN_OR_RETURN(text, co_await configuration);
  image->configuration = base::ParseJson(text);
  co_return Status::Ok();
}

Async<Result<std::vector<StoredImage>>> ReadStoredImages(Api& api) {
  std::vector<StoredImage> all = StoredImages(api);
  std::vector<StoredImage> out;
  for (StoredImage& image : all) {
    const Status read = co_await ReadDocuments(api, &image);
    if (read.code() == Code::kNotFound) continue;
    if (!read.ok()) co_return read.WithContext("image " + image.id());
    out.push_back(std::move(image));
  }
  co_return out;
}

}  // namespace swarm::dockerapi
