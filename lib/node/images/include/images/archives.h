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

// What this node or the cluster has under a name.
struct KnownImage {
  std::string id;  // the digest of its configuration
  // It comes from `swarmctl image load`, and so takes precedence over any registry's.
  bool loaded = false;
};

struct Archive {
  std::string id;
  // In the format of `docker save`. It has no path, so closing it frees its space.
  std::shared_ptr<File> file;
};

// Threading: [any]. No call blocks; callbacks may run on any thread.
class Archives {
 public:
  static constexpr const char* kRole = "image-archives/1";

  virtual ~Archives() = default;
  // Asks the leader which image a task is to run, until there is an answer or the returned object
  // is destroyed.
  virtual std::shared_ptr<void> Pin(swarmd::v1::PinImageRequest request,
                                    Function<void(swarmd::v1::PinImageResponse)> done) noexcept = 0;
  // NotFound if no node has the task's image. No registry is asked.
  virtual void Find(ImageRequest request, Function<void(Result<KnownImage>)> done) noexcept = 0;
  // Gets the image as Images::Acquire does, but leaves no lease. The archive names it `tag`, if
  // that is not empty. Destroy the returned object to cancel.
  virtual std::shared_ptr<void> Export(ImageRequest request, std::string tag,
                                       Function<void(std::string)> progress,
                                       Function<void(Result<Archive>)> done) noexcept = 0;
};

}  // namespace swarm::images
