// The local volumes of an executor. Optional: the agent serves the volumes of each Executor that
// also derives from VolumeStore. The rules of swarm/task_access.h apply to callbacks and streams.
#pragma once

#include <string>
#include <vector>

#include "swarm/task_access.h"
#include "swarmd/v1/node_volumes.pb.h"
#include "volumes/file_operation.h"

namespace swarm::volumes {

using ::swarmd::v1::FolderProbe;
using ::swarmd::v1::NodeVolume;

// NodeVolumeRequest in node_volumes.proto says what each action promises. Threading: [any].
class SWARM_EXPORT VolumeStore {
 public:
  virtual ~VolumeStore() = default;
  virtual void ListVolumes(bool fresh_sizes,
                           Function<void(Result<std::vector<NodeVolume>>)> done) noexcept = 0;
  // Reports NotFound if the volume does not exist. With `measure`, its size is measured now.
  virtual void InspectVolume(std::string name, bool measure,
                             Function<void(Result<NodeVolume>)> done) noexcept = 0;
  virtual void CreateVolume(NodeVolume volume, Function<void(Status)> done) noexcept = 0;
  virtual void RemoveVolume(std::string name, Function<void(Status)> done) noexcept = 0;
  virtual void ExportVolume(std::string name, StreamOpened opened) noexcept = 0;
  // Creates the volume, or replaces its contents. Nothing changes before CloseWrite.
  virtual void ImportVolume(NodeVolume volume, StreamOpened opened) noexcept = 0;
  virtual void OpenFileOperation(FileOperation&& /*operation*/, StreamOpened opened) noexcept {
    opened(Status(Code::kUnimplemented, "the volume's executor gives no access to its files"));
  }
  // Reports what each path on this machine holds, and answers within a few seconds.
  virtual void ProbeFolders(const std::vector<std::string>& paths,
                            Function<void(std::vector<FolderProbe>)> done) noexcept {
    done(std::vector<FolderProbe>(paths.size()));
  }
  // Returns whether the executor's tasks can mount this machine's folders, and so the volumes of
  // other executors.
  virtual bool IsOnThisMachine() const noexcept { return true; }
};

}  // namespace swarm::volumes
