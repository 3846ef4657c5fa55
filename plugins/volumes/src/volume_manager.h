// Brings cluster volumes through their lives: creates the storage, attaches it to the nodes of the
// tasks that use it, detaches it afterwards, deletes it. The store has all state, so that a new
// leader continues where the last one stopped; every call to a plugin may be repeated.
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
  // `self`: the id of this node.
  VolumeManager(ComponentContext& context, std::string self, const Plugins& plugins);

  void Begin(const ViewPtr& view) override;
  void OnCommit(const Commit& commit) override;

 private:
  // The steps of one volume, one after the other, until there is none left.
  struct Run;
  using RunPtr = std::shared_ptr<Run>;

  void OnVolume(const Event& event);
  void OnTask(const Event& event);
  void OnNode(const Event& event);
  void Wake(const pb::Volume& volume);
  void WakeAll(const Reader& reader);

  void Continue(const RunPtr& run);
  void Evict(const RunPtr& run, const Reader& reader);
  void Take(const RunPtr& run, const Step& step);
  void Create(const RunPtr& run, const Controller& controller);
  void Delete(const RunPtr& run, const Controller& controller);
  void Attach(const RunPtr& run, const Controller& controller, const std::string& node_id);
  void Detach(const RunPtr& run, const Controller& controller, const std::string& node_id);
  void Identify(const RunPtr& run, const Step& step);
  // Writes the outcome of the step, then continues.
  void Write(const RunPtr& run, const Step& step, TransactionFn fn);
  // The step failed. The volume's steps on other nodes go on; the rest is tried again later.
  void Fail(const RunPtr& run, const Step& step, const Status& why);

  ComponentContext& context_;
  const std::string self_;
  Controllers controllers_;
  csi::Retrier retrier_;
};

}  // namespace swarm::volumes
