// Provides each task of this node with the image to which the leader has pinned its service's tag.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "images/archives.h"
#include "uplink.h"

namespace swarm::image_sharing {

// Threading: [any]. The functions implement images::Images and images::Archives.
class TaskImages {
 public:
  TaskImages(const NodeContext& context, images::Store& store, Uplink& uplink, bool always_pulls)
      : context_(context), store_(store), uplink_(uplink), always_pulls_(always_pulls) {}

  std::shared_ptr<void> Acquire(images::ImageRequest request, Function<void(std::string)> progress,
                                Function<void(Result<images::UnpackedImage>)> done);
  std::shared_ptr<void> Adopt(const images::ImageRequest& request, const std::string& manifest);
  std::shared_ptr<void> Pin(api::PinImageRequest request,
                            Function<void(api::PinImageResponse)> done);

 private:
  struct Question;
  struct Acquisition;
  using AcquisitionPtr = std::shared_ptr<Acquisition>;

  void Ask(const std::shared_ptr<Question>& question);
  void AcquireTag(const AcquisitionPtr& acquisition, const api::PinImageResponse& pin);
  void AcquireOwn(const AcquisitionPtr& acquisition);
  void AcquireDigest(const AcquisitionPtr& acquisition, const api::PinImageResponse& pin);
  void Confirm(const AcquisitionPtr& acquisition, images::UnpackedImage image,
               const api::PinImageResponse& pin);
  api::PinImageRequest Describe(const images::ImageRequest& request,
                                const std::string& manifest) const;

  const NodeContext& context_;
  images::Store& store_;
  Uplink& uplink_;
  const bool always_pulls_;
  std::map<const Question*, std::unique_ptr<Timer>> retries_;  // used only on the loop
};

}  // namespace swarm::image_sharing
