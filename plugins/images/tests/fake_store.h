// A fake image store that is only a list of images, each with one blob. It fetches nothing.
#pragma once

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "images/store.h"
#include "registry/reference.h"

namespace swarm::image_sharing {

// Returns the image whose only blob is `content`. The blob's digest is also the image's digest and
// ID.
inline images::ImageInfo InfoOf(const std::string& name, const std::string& content,
                                bool loaded = false) {
  images::ImageInfo info;
  info.name = images::FullName(name).value();
  info.id = info.digest = info.manifest = registry::DigestOf(content);
  info.loaded = loaded;
  return info;
}

class FakeStore final : public images::Store {
 public:
  using Done = Function<void(Result<images::UnpackedImage>)>;
  using RemoveDone = Function<void(Result<images::Removed>)>;

  std::shared_ptr<void> Acquire(images::ImageRequest, Function<void(std::string)>,
                                Done) noexcept override {
    return nullptr;
  }
  std::shared_ptr<void> AcquirePacked(images::ImageRequest request, Function<void(std::string)>,
                                      Done done) noexcept override {
    requests.push_back(request);
    const auto info = failure.ok() ? Find(request.image) : Result<images::ImageInfo>(failure);
    if (info.ok()) leases.insert(request.task_id);
    info.ok() ? done(images::UnpackedImage{info->id, {}, {}}) : done(info.status());
    return nullptr;
  }
  std::shared_ptr<void> AcquireFromRegistry(images::ImageRequest, Function<void(std::string)>,
                                            Done) noexcept override {
    return nullptr;
  }
  std::shared_ptr<void> AcquireCopy(images::ImageRequest request, std::vector<std::string>,
                                    Done done) noexcept override {
    return AcquirePacked(std::move(request), nullptr, std::move(done));
  }
  void Prefetch(images::ImageRequest request, Function<void(Status)> done) noexcept override {
    prefetches.emplace_back(std::move(request), std::move(done));
  }
  void Tag(images::ImageInfo, std::string,
           Function<void(Result<images::ImageInfo>)>) noexcept override {}
  void Release(std::string_view task) noexcept override { leases.erase(std::string(task)); }
  std::vector<std::string> Leases() const noexcept override {
    return {leases.begin(), leases.end()};
  }
  std::vector<images::ImageInfo> List() const noexcept override { return all; }
  Result<images::ImageInfo> Find(std::string_view image) const noexcept override {
    for (const images::ImageInfo& info : all) {
      if (info.name == images::FullName(image).value() || image.ends_with("@" + info.digest)) {
        return info;
      }
    }
    return Status(Code::kNotFound, "no such image");
  }
  Result<std::vector<std::string>> BlobsOf(std::string_view image) const noexcept override {
    SWARM_ASSIGN_OR_RETURN(const images::ImageInfo info, Find(image));
    return std::vector<std::string>{info.digest};
  }
  Result<std::string> ReadBlob(std::string_view digest, std::uint64_t offset,
                               std::size_t size) const noexcept override {
    const std::string& blob = blobs.at(std::string(digest));
    return blob.substr(std::min<std::size_t>(offset, blob.size()), size);
  }
  std::string TemporaryPath() noexcept override { return {}; }
  Status CheckRoom(std::uint64_t) const noexcept override { return Status::Ok(); }
  void Import(std::string, std::string,
              Function<void(Result<std::vector<images::ImageInfo>>)>) noexcept override {}
  void Export(std::string, std::string, std::string, Function<void(Status)>) noexcept override {}
  void Remove(std::string image, bool, RemoveDone done) noexcept override {
    std::erase_if(all, [&](const images::ImageInfo& info) { return info.name == image; });
    changed();
    done(images::Removed{{image}, {}, 1});
  }
  void Prune(bool, RemoveDone done) noexcept override {
    ++prunes;
    done(images::Removed());
  }

  void Add(const images::ImageInfo& info, const std::string& content) {
    std::erase_if(all, [&](const images::ImageInfo& old) { return old.name == info.name; });
    all.push_back(info);
    blobs[info.digest] = content;
    changed();
  }

  std::vector<images::ImageInfo> all;
  std::map<std::string, std::string> blobs;
  std::set<std::string> leases;
  std::vector<std::pair<images::ImageRequest, Function<void(Status)>>> prefetches;
  std::vector<images::ImageRequest> requests;
  Status failure;  // the result of every pull
  int prunes = 0;
  Function<void()> changed;
};

}  // namespace swarm::image_sharing
