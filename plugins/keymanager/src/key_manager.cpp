#include "key_manager.h"

#include <span>
#include <string_view>
#include <utility>

#include "base/cluster_name.h"
#include "keys.h"

namespace swarm::keymanager {
namespace {

constexpr std::uint64_t kFirstClocks = 1 << 16;
// After keys could not be written, say because the disk is full.
constexpr std::chrono::seconds kRetry{5};
// The two keys of the reconciler. A rotation also completes the network keys.
constexpr char kComplete[] = "complete";
constexpr char kRotate[] = "rotate";

// Drawn in advance: a transaction may run again, and must then write the same.
struct Drawn {
  std::vector<std::string> keys;
  std::uint64_t first_clock = 0;
};

Drawn Draw(Random& random) {
  Drawn out;
  out.first_clock = random.Below(kFirstClocks);
  for (std::size_t i = 0; i < kFreshKeys; ++i) {
    std::string key(kKeyBytes, '\0');
    random.Fill(std::as_writable_bytes(std::span(key)));
    out.keys.push_back(std::move(key));
  }
  return out;
}

Status Change(Transaction& tx, const Drawn& drawn, bool rotate) {
  SWARM_ASSIGN_OR_RETURN(const auto found, tx.Find<pb::Cluster>(By::Name(base::kClusterName)));
  if (found.empty()) return Status::Ok();
  auto cluster = std::make_shared<pb::Cluster>(*found.front());
  std::size_t used = 0;
  const NextKey next = [&] { return drawn.keys.at(used++); };
  // A list that had to be mended is new enough.
  if (!Complete(cluster.get(), drawn.first_clock, next)) {
    if (!rotate) return Status::Ok();
    Rotate(cluster.get(), next);
  }
  return tx.Update(std::move(cluster));
}

}  // namespace

KeyManager::KeyManager(ComponentContext& context, KeyManagerOptions options)
    : context_(context),
      options_(options),
      reconciler_(
          context, {.name = "network-keys", .backoff = {kRetry, kRetry}},
          [this](const std::string& key, auto done) { Write(key == kRotate, std::move(done)); }) {}

void KeyManager::Begin(const ViewPtr&) {
  reconciler_.Enqueue(kComplete);
  ArmRotation();
}

void KeyManager::OnCommit(const Commit& commit) {
  for (const Event& event : commit.events) {
    if (event.table == Table::kCluster && event.change == Change::kCreate)
      reconciler_.Enqueue(kComplete);
  }
}

void KeyManager::ArmRotation() {
  rotation_ = context_.loop().After(options_.rotation, [this] {
    reconciler_.Enqueue(kRotate);
    ArmRotation();
  });
}

void KeyManager::Write(bool rotate, kit::Reconciler::Done done) {
  context_.Update([drawn = Draw(context_.random()),
                   rotate](Transaction& tx) { return Change(tx, drawn, rotate); },
                  [this, rotate, done = std::move(done)](const Status& status) mutable {
                    if (status.ok() && rotate) context_.logger().Info("network keys rotated", {});
                    done(status);
                  });
}

}  // namespace swarm::keymanager
