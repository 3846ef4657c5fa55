// Implements the operations of Docker's clients on the node's images.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "images/local_images.h"
#include "node_images.h"

namespace swarm::image_sharing {

// Threading: [any] for the role, else [main].
class ClientImages final : public Provides<images::LocalImages> {
 public:
  static Result<std::unique_ptr<ClientImages>> Create(InstanceContext& context);
  explicit ClientImages(NodeImages& node) : node_(node) {}

  // Releases the leases that clients have left in an earlier run of swarmd. A lease keeps an image
  // from being removed.
  void Start(Function<void(Status)> done) noexcept override;
  void Stop(Function<void()> done) noexcept override { done(); }

  std::vector<images::ImageInfo> List() const noexcept override;
  void Remove(std::string image, bool force,
              Function<void(Result<images::Removed>)> done) noexcept override;
  std::shared_ptr<const images::ImageConfig> ConfigOfTask(
      const std::string& task_id) const noexcept override;
  Result<std::vector<std::string>> BlobsOf(std::string_view image) const noexcept override;
  Result<std::string> ReadBlob(std::string_view digest,
                               std::uint64_t offset) const noexcept override;
  void ReadDocument(std::string digest, Function<void(Result<std::string>)> done) noexcept override;
  std::shared_ptr<void> Pull(std::string image, std::string registry_auth,
                             Function<void(std::string)> progress,
                             Function<void(Result<images::UnpackedImage>)> done) noexcept override;
  void Tag(images::ImageInfo image, std::string name,
           Function<void(Status)> done) noexcept override;
  std::shared_ptr<void> Save(const images::ImageInfo& image, std::string tag,
                             Function<void(Result<images::Archive>)> done) noexcept override;
  void ReadArchive(images::Archive archive, std::uint64_t offset,
                   Function<void(Result<std::string>)> done) noexcept override;

 private:
  std::string NewLease();
  // Returns a handle whose destruction cancels `call` and releases `lease`.
  std::shared_ptr<void> WithLease(std::string lease, std::shared_ptr<void> call);

  NodeImages& node_;
  std::atomic<std::uint64_t> last_lease_ = 0;
};

}  // namespace swarm::image_sharing
