// The cluster's images as archives, for executors whose runtime has an image store of its own. The
// plugin `images` provides this role.
#pragma once

#include <memory>
#include <string>

#include "images/images.h"
#include "swarm/files.h"
#include "swarm/function.h"
#include "swarm/status.h"
#include "swarmd/v1/images.pb.h"

namespace swarm::images {

// The image that a name refers to on this node or in the cluster.
struct KnownImage {
  std::string id;  // the digest of its configuration
  // True if the image comes from `swarmctl image load`. It then takes precedence over a registry's
  // image.
  bool loaded = false;
};

struct Archive {
  std::string id;
  // The archive, in the format of `docker save`. The file is unlinked, so closing it frees its
  // space.
  std::shared_ptr<File> file;
};

// The image store of a Docker Engine, as its executor shows it to the plugin `images`.
// Threading: [any]. No call blocks. `done` is called on any thread, or is destroyed.
class Engine {
 public:
  virtual ~Engine() = default;
  virtual void Describe(swarmd::v1::ListImagesRequest request,
                        Function<void(Result<swarmd::v1::EngineReport>)> done) noexcept = 0;
  // Follows an order to remove or prune, once the node's own store has followed it. Removes only
  // images that the executor has put into the engine.
  virtual void RemoveImages(
      swarmd::v1::ImageOrder order,
      Function<void(Result<swarmd::v1::RemoveImagesResponse>)> done) noexcept = 0;
};

// Threading: [any]. No call blocks; callbacks may run on any thread.
class Archives {
 public:
  static constexpr const char* kRole = "image-archives/1";

  virtual ~Archives() = default;
  // Asks the leader which image a task must run. Retries until there is an answer or the returned
  // object is destroyed.
  virtual std::shared_ptr<void> Pin(swarmd::v1::PinImageRequest request,
                                    Function<void(swarmd::v1::PinImageResponse)> done) noexcept = 0;
  // Looks up the task's image without asking a registry. Reports NotFound if no node has it.
  virtual void Find(ImageRequest request, Function<void(Result<KnownImage>)> done) noexcept = 0;
  // Gets the image as Images::Acquire does, and writes it as an archive. Unlike Acquire, it leaves
  // no lease, so the image may be garbage collected afterwards. Unless `tag` is empty, the archive
  // gives the image that name. Destroy the returned object to cancel.
  virtual std::shared_ptr<void> Export(ImageRequest request, std::string tag,
                                       Function<void(std::string)> progress,
                                       Function<void(Result<Archive>)> done) noexcept = 0;
  // Returns whether this node has the image with that digest.
  virtual bool Has(const std::string& /*digest*/) const noexcept { return true; }
  virtual void SetEngine(const std::weak_ptr<Engine>& /*engine*/) noexcept {}
};

}  // namespace swarm::images
