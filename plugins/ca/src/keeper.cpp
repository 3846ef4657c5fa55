#include "keeper.h"

#include <algorithm>
#include <utility>

#include "base/cluster_name.h"
#include "founding.h"
#include "identity.h"

namespace swarm::ca {

namespace {

constexpr std::chrono::seconds kKeeperRetry{10};

}  // namespace

Result<std::unique_ptr<Instance>> Keeper::Create(InstanceContext& context) {
  SWARM_ASSIGN_OR_RETURN([[maybe_unused]] Store * store, context.Require<Store>(kStoreRole));
  SWARM_ASSIGN_OR_RETURN([[maybe_unused]] Consensus * consensus,
                         context.Require<Consensus>(kConsensusRole));
  return std::unique_ptr<Instance>(std::make_unique<Keeper>(context));
}

Keeper::~Keeper() {
  if (loop_) loop_->Stop();
}

void Keeper::Start(Function<void(Status)> done) noexcept {
  auto store = context_.Require<Store>(kStoreRole);
  if (!store.ok()) return done(store.status());
  auto identities = context_.Require<IdentityProvider>(kIdentityRole);
  if (!identities.ok()) return done(identities.status());
  identities_ = *identities;
  auto consensus = context_.Require<Consensus>(kConsensusRole);
  if (!consensus.ok()) return done(consensus.status());
  consensus_ = *consensus;
  loop_ = context_.runtime().NewLoop("ca-keys", LoopKind::kShared);
  loop_->Post([this, store = *store, done = std::move(done)]() mutable {
    auto [view, subscription] =
        store->ReadAndWatch({{Table::kCluster}}, *loop_, [this](CommitPtr commit) {
          for (const Event& event : commit->events) {
            if (event.table != Table::kCluster || event.change == Change::kRemove) continue;
            Follow(event.Shared<pb::Cluster>());
          }
        });
    subscription_ = std::move(subscription);
    if (auto cluster = FindCluster(*view)) Follow(std::move(cluster));
    done({});
  });
}

void Keeper::Follow(std::shared_ptr<const pb::Cluster> cluster) {
  if (cluster->spec().annotations().name() != base::kClusterName) return;
  const auto& keys = cluster->unlock_keys();
  const auto key = std::find_if(keys.begin(), keys.end(), [](const pb::EncryptionKey& k) {
    return k.subsystem() == kManagerKeySubsystem;
  });
  key_ = key == keys.end() ? std::string() : key->key();
  version_ = cluster->meta().version().index();
  // Somebody else's identities look after themselves.
  if (auto* ours = dynamic_cast<Identities*>(identities_)) {
    ours->FollowCluster(context_.node().state_dir, std::move(cluster));
  }
  Apply();
}

void Keeper::Apply() {
  retry_.reset();
  identities_->ChangeUnlockKey(
      context_.node().state_dir, key_, version_,
      OnLoop([this](const Status& status) { status.ok() ? Rotate() : Failed(status); }));
}

// Also goes on with what an earlier process had begun.
void Keeper::Rotate() {
  if (std::exchange(rotating_, true)) return;
  identities_->BeginLogKeyRotation(context_.node().state_dir,
                                   OnLoop([this](const Result<LogKeys>& keys) {
                                     if (!keys.ok()) return NotRotated(keys.status());
                                     if (!keys->pending.empty()) {
                                       return UseLogKey(keys->pending);
                                     }
                                     rotating_ = false;
                                   }));
}

void Keeper::UseLogKey(const std::string& key) {
  consensus_->UseLogKey(key, OnLoop([this, key](const Status& status) {
                          status.ok() ? EndRotation(key) : NotRotated(status);
                        }));
}

void Keeper::EndRotation(const std::string& key) {
  identities_->EndLogKeyRotation(context_.node().state_dir, key,
                                 OnLoop([this](const Status& status) {
                                   if (!status.ok()) return NotRotated(status);
                                   rotating_ = false;
                                   // It may be wanted again by now.
                                   Rotate();
                                 }));
}

void Keeper::NotRotated(const Status& why) {
  rotating_ = false;
  context_.logger().ForModule("ca").Error(
      "the encryption key of the Raft log could not be replaced", {{"error", why.ToString()}});
  if (why.code() != Code::kUnimplemented) RetryLater();
}

void Keeper::Failed(const Status& why) {
  context_.logger().ForModule("ca").Error(
      "the node's key could not be updated for the current unlock key",
      {{"error", why.ToString()}});
  RetryLater();
}

void Keeper::RetryLater() {
  retry_ = loop_->After(kKeeperRetry, [this] { Apply(); });
}

void Keeper::Stop(Function<void()> done) noexcept {
  if (!loop_) return done();
  loop_->Post([this, done = std::move(done)]() mutable {
    running_.reset();
    subscription_.reset();
    retry_.reset();
    done();
  });
}

}  // namespace swarm::ca
