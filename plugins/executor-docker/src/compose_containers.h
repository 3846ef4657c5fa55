// The containers that Docker Compose runs on the engine. A task that takes such a container's place
// gets its image and its anonymous volumes. `docker compose down` erases the engine's only record
// of both, so they are noted in a file while the container exists.
// Threading: [loop], but the constructor and the destructor are [blocking].
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "coroutines/async.h"
#include "link.h"
#include "swarm/log.h"
#include "swarm/task.h"
#include "swarmd/v1/images.pb.h"

namespace swarm::executor_docker {

using ComposeContainer = swarmd::v1::EngineReport::Container;

class ComposeContainers {
 public:
  ComposeContainers(Link& link, Runtime& runtime, Logger log, const std::string& state_dir);
  ~ComposeContainers() { disk_->Stop(); }

  // Notes the containers that the engine has now.
  Async<Status> Observe();
  // Returns the project's containers that still have something to hand on, without the images and
  // volumes that the engine has lost since.
  Async<Result<std::vector<ComposeContainer>>> OfProject(std::string project);
  // Returns the container whose place the task takes, if there is one.
  Async<Result<std::optional<ComposeContainer>>> PredecessorOf(pb::Task task);
  // Call it once a task in that container's place has another image. Until then the image is handed
  // on again, as the volumes always are, because a first deployment may fail and be removed.
  void NoteReplaced(const std::string& container_id);

 private:
  Async<Result<ComposeContainer>> WithoutLostParts(ComposeContainer container);
  // Returns null if the engine has no such object.
  Async<Result<nlohmann::json>> Inspect(std::string path);
  void Save();

  Link& link_;
  FileSystem& files_;
  const Logger log_;
  const std::string path_;
  const std::shared_ptr<Loop> disk_;
  swarmd::v1::EngineReport known_;  // only `containers`, the oldest first
  bool has_observed_ = false;
};

}  // namespace swarm::executor_docker
