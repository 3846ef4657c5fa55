#include "timing_unit.h"

#include <string>
#include <utility>

#include "base/cluster_name.h"
#include "conditions/cluster_notes.h"

namespace swarm::raft {

Status WriteProfile(Transaction& transaction, Profile profile) {
  SWARM_ASSIGN_OR_RETURN(const auto found,
                         transaction.Find<pb::Cluster>(By::Name(base::kClusterName)));
  if (found.empty() || ProfileOf(*found.front()) == profile) return Status::Ok();
  auto cluster = std::make_shared<pb::Cluster>(*found.front());
  conditions::SetFastElections(profile == Profile::kFast, cluster.get());
  return transaction.Update(std::move(cluster));
}

TimingUnit::~TimingUnit() = default;

void TimingUnit::Start(Function<void(Status)> done) noexcept {
  if (!keeper_) return done(Status::Ok());
  Result<WriterPtr> writer = store_.CurrentWriter();
  if (!writer.ok()) return done(writer.status());
  // The keeper holds back all joins until it leads, so none escapes the check.
  if (membership_) membership_->CheckNodesWith(*writer);
  keeper_->Lead([writer = *std::move(writer)](Profile profile, Function<void(Status)> written) {
    writer->Update(
        [profile](Transaction& transaction) { return WriteProfile(transaction, profile); },
        [written = std::move(written)](const Result<Index>& outcome) mutable {
          written(outcome.status());
        });
  });
  done(Status::Ok());
}

void TimingUnit::Stop(Function<void()> done) noexcept {
  if (!keeper_) return done();
  keeper_->Resign(std::move(done));
}

}  // namespace swarm::raft
