#include "candidacy_unit.h"

#include <utility>

namespace swarm::raft {

void CandidacyUnit::Start(Function<void(Status)> done) noexcept {
  if (raft_ != nullptr) {
    // A leader that is being demoted hands over, and must not take the leadership back.
    raft_->Volunteer([&store = store_, id = node_id_] {
      const auto node = store.Read()->Get<pb::Node>(id);
      return node && node->spec().desired_role() == pb::MANAGER;
    });
  }
  done(Status::Ok());
}

void CandidacyUnit::Stop(Function<void()> done) noexcept {
  if (raft_ == nullptr) return done();
  raft_->Withdraw(std::move(done));
}

}  // namespace swarm::raft
