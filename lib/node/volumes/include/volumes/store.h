// The local volumes of an executor. Optional: the agent serves those of each Executor that also
// derives from VolumeStore. The rules of swarm/task_access.h apply to callbacks and streams.
#pragma once

#include <string>
#include <vector>

#include "swarm/task_access.h"
#include "swarmd/v1/node_volumes.pb.h"

namespace swarm::volumes {

using ::swarmd::v1::FolderProbe;
using ::swarmd::v1::NodeVolume;

// An operation of the program swarm-volume that gets the store's folder for temporary files.
struct FileOperation {
  std::string name;
  std::vector<std::string> arguments{};
  bool takes_input = false;
  // [any] Answers the program's packet kStaged: see helper_protocol.h.
  Function<void(Function<void(Result<std::string>)> answer)> on_staged = nullptr;
  std::string whole_input{};  // unless it takes input from the stream
};

// NodeVolumeRequest in node_volumes.proto says what each action promises. Threading: [any].
class SWARM_EXPORT VolumeStore {
 public:
  virtual ~VolumeStore() = default;
  virtual void ListVolumes(bool fresh_sizes,
                           Function<void(Result<std::vector<NodeVolume>>)> done) noexcept = 0;
  // NotFound if there is none. With `measure`, its size is that of this moment.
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
  // Answers for each path of this machine, within a few seconds.
  virtual void ProbeFolders(const std::vector<std::string>& paths,
                            Function<void(std::vector<FolderProbe>)> done) noexcept {
    done(std::vector<FolderProbe>(paths.size()));
  }
  // Whether its tasks can mount the folders of this machine, and so the volumes of other executors.
  virtual bool IsOnThisMachine() const noexcept { return true; }
};

}  // namespace swarm::volumes
