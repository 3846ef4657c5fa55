// Lends this leadership's writer of the store to the profile keeper and the membership service.
#pragma once

#include <memory>

#include "membership_service.h"
#include "profile_keeper.h"
#include "swarm/plugin.h"
#include "swarm/store.h"

namespace swarm::raft {

class TimingUnit final : public Instance {
 public:
  // `keeper` may be null: there is nothing to keep. Without `membership`, any node may join.
  TimingUnit(std::shared_ptr<ProfileKeeper> keeper, Store& store,
             std::shared_ptr<MembershipService> membership = nullptr)
      : keeper_(std::move(keeper)), membership_(std::move(membership)), store_(store) {}
  ~TimingUnit() override;

  void* role() noexcept override { return nullptr; }
  void Start(Function<void(Status)> done) noexcept override;
  void Stop(Function<void()> done) noexcept override;

 private:
  const std::shared_ptr<ProfileKeeper> keeper_;
  const std::shared_ptr<MembershipService> membership_;
  Store& store_;
};

// Makes `profile` the one of the cluster object; nothing happens while there is no such object.
Status WriteProfile(Transaction& transaction, Profile profile);

}  // namespace swarm::raft
