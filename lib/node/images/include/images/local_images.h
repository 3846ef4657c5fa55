// The images on this node, for the commands of Docker's client. The plugin `images` provides this
// role. It checks no rights.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "images/archives.h"
#include "images/store.h"

namespace swarm::images {

// Threading: [any]. No call blocks; callbacks may run on any thread. Destroying a returned object
// cancels its call. All such objects must be destroyed before the provider stops.
class LocalImages {
 public:
  static constexpr const char* kRole = "local-images/1";

  virtual ~LocalImages() = default;
  // These work like List and Remove of the image store (images/store.h), but ImageInfo::tasks
  // counts only real tasks. It leaves out the leases with which a manager protects its copies of
  // images from garbage collection.
  virtual std::vector<ImageInfo> List() const noexcept = 0;
  virtual void Remove(std::string image, bool force,
                      Function<void(Result<Removed>)> done) noexcept = 0;
  // Works like Store::ConfigOfTask.
  virtual std::shared_ptr<const ImageConfig> ConfigOfTask(
      const std::string& task_id) const noexcept = 0;
  // [blocking] These work like Store::BlobsOf and Store::ReadBlob.
  virtual Result<std::vector<std::string>> BlobsOf(std::string_view image) const noexcept = 0;
  virtual Result<std::string> ReadBlob(std::string_view digest,
                                       std::uint64_t offset) const noexcept = 0;
  // Returns the text of a manifest or a configuration.
  virtual void ReadDocument(std::string digest,
                            Function<void(Result<std::string>)> done) noexcept = 0;
  // Works like Store::AcquireFromRegistry. The image is safe from garbage collection until the
  // returned object is destroyed.
  virtual std::shared_ptr<void> Pull(std::string image, std::string registry_auth,
                                     Function<void(std::string)> progress,
                                     Function<void(Result<UnpackedImage>)> done) noexcept = 0;
  // Works like Store::Tag. A manager publishes the name to the cluster, as it does after a load.
  virtual void Tag(ImageInfo image, std::string name, Function<void(Status)> done) noexcept = 0;
  // Exports the image as an archive. Unless `tag` is empty, the archive gives the image that name.
  virtual std::shared_ptr<void> Save(const ImageInfo& image, std::string tag,
                                     Function<void(Result<Archive>)> done) noexcept = 0;
  // Returns the next bytes of an archive from Save, or an empty string at its end.
  virtual void ReadArchive(Archive archive, std::uint64_t offset,
                           Function<void(Result<std::string>)> done) noexcept = 0;
};

}  // namespace swarm::images
