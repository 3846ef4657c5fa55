// Answers the plugin `images` about the engine, and removes the engine's copies of images that the
// cluster has removed. A *copy* has a tag that EngineTagOf has made from a digest.
#pragma once

#include <memory>
#include <set>
#include <string>
#include <vector>

#include "added_images.h"
#include "compose_containers.h"
#include "coroutines/async.h"
#include "images/archives.h"
#include "link.h"

namespace swarm::executor_docker {

// Returns the digests that an inspected image has in the registry of `name`.
std::vector<std::string> RegistryDigestsOf(const nlohmann::json& image, const std::string& name);

// Threading: [any] for the interface, else [loop]. The references must stay valid until the link's
// loop has stopped.
class EngineImages final : public images::Engine,
                           public std::enable_shared_from_this<EngineImages> {
 public:
  // `compose` and `added` may be null.
  EngineImages(images::Archives& archives, Link& link, ComposeContainers* compose,
               AddedImages* added)
      : archives_(archives),
        link_(link),
        loop_(link.scope().loop()),
        compose_(compose),
        added_(added) {}

  void Describe(swarmd::v1::ListImagesRequest request,
                Function<void(Result<swarmd::v1::EngineReport>)> done) noexcept override;
  void RemoveImages(
      swarmd::v1::ImageOrder order,
      Function<void(Result<swarmd::v1::RemoveImagesResponse>)> done) noexcept override;

  // Tries again to remove the copies that containers have held. The first call looks for copies
  // that were left behind before swarmd started.
  Async<Result<std::vector<std::string>>> RemoveHeldCopies();

 private:
  Async<Result<swarmd::v1::EngineReport>> AskReport(swarmd::v1::ListImagesRequest request);
  Async<Result<swarmd::v1::RemoveImagesResponse>> FollowOrder(swarmd::v1::ImageOrder order);

  images::Archives& archives_;
  Link& link_;
  const std::shared_ptr<Loop> loop_;
  ComposeContainers* const compose_;
  AddedImages* const added_;
  bool has_listed_ = false;
  std::set<std::string> to_remove_;  // tags
};

}  // namespace swarm::executor_docker
