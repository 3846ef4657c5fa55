// Serves the leader's requests about this node's local volumes. See node_volumes.proto. A call
// locks its volume until the executor is done, even if the leader has disconnected.
// Threading: [loop].
#pragma once

#include <list>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "coroutines/async.h"
#include "volume_stores.h"
#include "volume_users.h"

namespace swarm::agent {

using ::swarmd::v1::NodeVolumeRequest;
class Worker;

struct VolumeAnswer {
  std::vector<NodeVolume> volumes{};
  // The data stream of an export or an import. It is used on the loop.
  std::unique_ptr<TaskStream> stream{};
};

class VolumeCalls {
 public:
  using Answer = Result<VolumeAnswer>;
  using Answered = Function<void(Answer)>;

  VolumeCalls(std::shared_ptr<Loop> loop, Logger log, VolumeStores stores,
              std::shared_ptr<VolumeUsers> users, const Worker& worker)
      : stores_(std::move(stores)),
        users_(std::move(users)),
        worker_(worker),
        scope_(std::move(loop), std::move(log)) {}

  void Serve(const NodeVolumeRequest& request, Answered done);
  // Aborts all calls. The agent is stopping, so their volumes stay locked.
  void Close();

 private:
  struct Call;
  class Transfer;

  Status CheckRequest(const NodeVolumeRequest& request) const;
  Status CheckUnused(const NodeVolume& volume) const;
  Async<Answer> Perform(Call& call);
  std::map<std::string, NodeVolume> VolumesBeingImported() const;
  Async<Answer> List(Call& call);
  // Also makes the volume's store that of the call.
  Async<Result<NodeVolume>> Find(Call& call, const std::string& name);
  Async<Answer> CreateOrImport(Call& call);
  Async<Answer> OperateOnFiles(Call& call);
  Async<Answer> ReadSnapshot(Call& call);
  // Calls a method of the call's store that opens a stream.
  template <class Method, class Argument>
  Async<Answer> Open(Call& call, Method method, Argument argument);
  NodeVolume Describe(NodeVolume volume) const;
  void LockAgainstTasks(Call& call, const NodeVolume& volume);
  std::vector<volumes::helper::Writer> BeginPause(Call& call);
  void ReleaseTasks(Call& call);
  void End(Call& call);

  const VolumeStores stores_;
  const std::shared_ptr<VolumeUsers> users_;
  const Worker& worker_;
  std::list<std::shared_ptr<Call>> calls_;
  AsyncScope scope_;
};

}  // namespace swarm::agent
