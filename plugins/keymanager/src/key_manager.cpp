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
    : context_(context), options_(options) {}

void KeyManager::Begin(const ViewPtr&) {
  Write(false);
  ArmRotation();
}

void KeyManager::OnCommit(const Commit& commit) {
  for (const Event& event : commit.events) {
    if (event.table == Table::kCluster && event.change == Change::kCreate) Write(false);
  }
}

void KeyManager::ArmRotation() {
  rotation_ = context_.loop().After(options_.rotation, [this] {
    Write(true);
    ArmRotation();
  });
}

void KeyManager::Write(bool rotate) {
  context_.Update([drawn = Draw(context_.random()),
                   rotate](Transaction& tx) { return Change(tx, drawn, rotate); },
                  [this, rotate](const Status& status) {
                    if (!status.ok()) {
                      context_.logger().Warn("network keys not written",
                                             {{"error", status.ToString()}});
                      retry_ = context_.loop().After(kRetry, [this, rotate] {
                        const auto fired = std::move(retry_);
                        Write(rotate);
                      });
                    } else if (rotate) {
                      context_.logger().Info("network keys rotated", {});
                    }
                  });
}

}  // namespace swarm::keymanager
