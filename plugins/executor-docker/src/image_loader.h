// Hands the cluster's images to the engine.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "added_images.h"
#include "coroutines/async.h"
#include "gate.h"
#include "handle.h"
#include "images/archives.h"
#include "link.h"

namespace swarm::executor_docker {

// Returns the tag under which the engine gets an image of the cluster. An engine cannot load an
// image under a digest, so a digest is turned into a tag.
std::string EngineTagOf(const std::string& image);

// Threading: [loop], but the destructor is [blocking].
class ImageLoader {
 public:
  // `added` may be null.
  ImageLoader(images::Archives& archives, Link& link, Runtime& runtime, AddedImages* added)
      : archives_(archives),
        link_(link),
        added_(added),
        disk_(runtime.NewLoop("docker-images", LoopKind::kBlocking)) {}
  ~ImageLoader() { disk_->Stop(); }

  // Returns the cluster's image with the name of the task's image, if there is one.
  Async<std::optional<images::KnownImage>> Find(Handle& handle);
  // Loads the image into the engine under EngineTagOf. Tasks that need the same image share one
  // load. Fails with Unavailable if the engine is unreachable.
  Async<Status> Load(Handle& handle, std::string id);

 private:
  // The same image's ID in the cluster and in the engine. They differ if the engine keeps its
  // images in containerd.
  struct Ids {
    std::string cluster;
    std::string engine;
  };

  // Returns the engine's ID of the image, or "" if the engine has no such image.
  Async<Result<std::string>> EngineId(std::string tag);
  Async<Result<images::Archive>> Export(Handle& handle, std::string tag);
  Async<Status> Send(std::shared_ptr<File> archive);

  images::Archives& archives_;
  Link& link_;
  AddedImages* const added_;
  const std::shared_ptr<Loop> disk_;
  std::set<std::string> loading_;  // the tags of the images that are being loaded
  Gate load_ended_;
  std::map<std::string, Ids> loaded_;  // by tag
};

}  // namespace swarm::executor_docker
