// Serves the leader's requests about this node's local volumes. See node_volumes.proto. A call
// locks its volume until the executor is done, even if the leader has disconnected. Threading:
// [loop].
#pragma once

#include <list>
#include <memory>
#include <utility>
#include <vector>

#include "volume_stores.h"
#include "volume_users.h"

namespace swarm::agent {

using ::swarmd::v1::NodeVolumeRequest;

struct VolumeAnswer {
  std::vector<NodeVolume> volumes{};
  // The data stream of an export or an import. It is used on the loop.
  std::unique_ptr<TaskStream> stream{};
};

class VolumeCalls {
 public:
  using Answered = Function<void(Result<VolumeAnswer>)>;

  using StatusOf = Function<pb::TaskStatus(const std::string& task_id)>;

  VolumeCalls(std::weak_ptr<Loop> loop, VolumeStores stores, std::shared_ptr<VolumeUsers> users,
              StatusOf status_of)
      : loop_(std::move(loop)),
        stores_(std::move(stores)),
        users_(std::move(users)),
        status_of_(std::move(status_of)) {}

  void Serve(const NodeVolumeRequest& request, Answered done);
  // Aborts all calls. The agent is stopping, so their volumes stay locked.
  void Close() { calls_.clear(); }

 private:
  struct Call;
  class Transfer;

  // Returns a callback for an executor, which runs `method` on the loop if the call still exists.
  template <class Method>
  auto Then(Call& call, Method method);
  std::vector<NodeVolume> VolumesBeingImported() const;
  void AnswerList(Call& call, VolumeLists lists, const std::vector<NodeVolume>& incoming);
  Status CheckOtherCalls(const NodeVolumeRequest& request) const;
  void LockAgainstTasks(Call& call, const NodeVolume& volume);
  void Inspect(Call& call);
  void OnInspected(Call& call, Result<NodeVolume> volume);
  // Returns false while further executors are asked for a volume of the same name.
  bool HasCheckedForDuplicates(Call& call, const NodeVolume& volume);
  void OnFound(Call& call, NodeVolume volume);
  // Adds a found volume to a call that may name several volumes: SNAPSHOT and all later values of
  // NodeVolumeRequest::Action. The action begins once all its volumes are found.
  void AddFound(Call& call, NodeVolume volume);
  void AnswerWithWriters(Call& call, Function<void(Result<std::string>)> answer);
  void AfterPause(Call& call, const Status& status);
  void ReadSnapshot(Call& call);
  void OnAbsent(Call& call);
  Status CheckUnused(const NodeVolume& volume) const;
  void OnChanged(Call& call, const Status& status);
  void OnOpened(Call& call, Result<std::unique_ptr<TaskStream>> stream);
  void Finish(Call& call, Result<VolumeAnswer> answer);
  void End(Call& call);

  const std::weak_ptr<Loop> loop_;
  const VolumeStores stores_;
  const std::shared_ptr<VolumeUsers> users_;
  StatusOf status_of_;
  std::list<std::shared_ptr<Call>> calls_;
};

}  // namespace swarm::agent
