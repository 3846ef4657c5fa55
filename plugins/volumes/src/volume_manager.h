// Manages the lifecycle of cluster volumes: creates the storage, attaches it to the nodes whose
// tasks use it, detaches it afterwards, and deletes it. All state is in the store, so a new leader
// continues where the last leader stopped. Every call to a plugin may be repeated.
#pragma once

#include <memory>
#include <set>
#include <string>

#include "controllers.h"
#include "csi/retrier.h"
#include "next_step.h"
#include "storage_calls.h"
#include "swarm/component.h"

namespace swarm::volumes {

// Threading: [loop].
class VolumeManager final : public ComponentLogic {
 public:
  // `self` is the ID of this node.
  VolumeManager(ComponentContext& context, std::string self, const Plugins& plugins);

  void Begin(const ViewPtr& view) override;
  void OnCommit(const Commit& commit) override;

 private:
  // The state of one pass over a volume, which takes steps until none is left.
  struct Run;
  using RunPtr = std::shared_ptr<Run>;

  void OnVolume(const Event& event);
  void OnTask(const Event& event);
  void OnNode(const Event& event);
  void Wake(const pb::Volume& volume);
  void WakeAll(const Reader& reader);

  void Continue(const RunPtr& run);
  void Evict(const RunPtr& run, const Reader& reader);
  void RunStep(const RunPtr& run, const Step& step);
  void Create(const RunPtr& run, const Controller& controller);
  void Delete(const RunPtr& run, const Controller& controller);
  void Attach(const RunPtr& run, const Controller& controller, const std::string& node_id);
  void Detach(const RunPtr& run, const Controller& controller, const std::string& node_id);
  void StoreCsiNodeId(const RunPtr& run, const Step& step);
  // Writes the outcome of the step, then continues.
  void Write(const RunPtr& run, const Step& step, TransactionFn fn);
  // Handles a failed step. The volume's steps on other nodes continue; the rest is retried later.
  void Fail(const RunPtr& run, const Step& step, const Status& why);

  ComponentContext& context_;
  const std::string self_;
  Controllers controllers_;
  csi::Retrier retrier_;
};

}  // namespace swarm::volumes
