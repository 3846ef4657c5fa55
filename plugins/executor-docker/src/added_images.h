// The images that this executor has pulled or loaded into the engine. The engine also has its
// users' images, and cannot label an image afterwards, so a file records which ones may be removed.
#pragma once

#include <memory>
#include <optional>
#include <set>
#include <string>

#include "coroutines/async.h"
#include "link.h"
#include "swarm/files.h"
#include "swarm/log.h"
#include "swarm/runtime.h"
#include "swarmd/v1/images.pb.h"

namespace swarm::executor_docker {

// Threading: [loop], but the constructor and the destructor are [blocking].
class AddedImages {
 public:
  AddedImages(Link& link, Runtime& runtime, Logger log, const std::string& state_dir);
  ~AddedImages() { disk_->Stop(); }

  // What the engine had before a pull or a load.
  struct Before {
    std::string id;                   // of the image with that name, or ""
    std::set<std::string> users_ids;  // of the images that are not ours, under any name or none
  };

  // Returns nothing if the engine does not answer.
  Async<std::optional<Before>> LookBefore(std::string name);
  // Call it after a pull or a load. An image that the engine's users had stays theirs. So does a
  // name, so the new image is removed only after that name has moved on.
  Async<bool> Note(std::string name, Before before);
  // Removes the images that the order names or prunes, unless a container has them.
  Async<Result<swarmd::v1::RemoveImagesResponse>> Remove(swarmd::v1::ImageOrder order);

 private:
  // Returns the ID of the engine's image of this name, "" if it has none, or nothing if the engine
  // does not say.
  Async<std::optional<std::string>> IdOf(std::string name);
  void Forget(const swarmd::v1::EngineReport::Tag& entry);
  void Save();

  Link& link_;
  FileSystem& files_;
  const Logger log_;
  const std::string path_;
  const std::shared_ptr<Loop> disk_;
  // Only `tags`, the oldest first. An entry's name is empty if the name is not ours.
  swarmd::v1::EngineReport added_;
};

}  // namespace swarm::executor_docker
