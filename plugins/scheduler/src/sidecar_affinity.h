// Keeps the tasks that share namespaces on one node (slots/sidecars.h).
#pragma once

#include "constraint/affinity.h"

namespace swarm::scheduler {

// Narrows down the answers of another affinity. Threading: [any].
class SidecarAffinity final : public constraint::PlacementAffinity {
 public:
  // `others` may be null.
  explicit SidecarAffinity(const PlacementAffinity* others) : others_(others) {}

  constraint::Affinity AffinityOf(const Task& task, const Reader& store) const noexcept override;
  Status OnAssigned(Task& task, Transaction& tx) const noexcept override {
    return others_ != nullptr ? others_->OnAssigned(task, tx) : Status::Ok();
  }

 private:
  constraint::Affinity OwnAffinityOf(const Task& task, const Reader& store) const {
    return others_ != nullptr ? others_->AffinityOf(task, store) : constraint::Affinity();
  }
  void MakeRoomForJoiners(const Task& owner, const Reader& store, int depth,
                          constraint::Affinity* out) const;

  const PlacementAffinity* const others_;
};

}  // namespace swarm::scheduler
