// Keeps the gossip keys and the records of other nodes across a restart of swarmd, as a snapshot in
// the memory of the helper swarm-switch. The snapshot is needed because only a manager provides the
// keys, and a node whose swarmd is stopped cannot resend records.
#include <fcntl.h>

#include <algorithm>
#include <utility>

#include "overlay.h"
#include "switch_lock.h"

namespace swarm::network_overlay {
namespace {

constexpr Duration kSnapshotInterval = std::chrono::seconds(1);
constexpr Duration kSnapshotIntervalPerRecord = std::chrono::microseconds(200);
// A live member resends all its records within this time.
constexpr Duration kResyncTimeout = std::chrono::milliseconds(2500);

// Returns an invalid descriptor if no swarm-switch runs, or if it is older than release 0.4.0.
base::Fd OpenSnapshot(const std::string& state_dir) {
  const base::Fd lock(open((state_dir + "/lock").c_str(), O_RDONLY | O_CLOEXEC));
  const pid_t helper = LockedBy(lock.get(), LockPart::kHolder);
  if (helper <= 0) return {};
  const std::string path =
      "/proc/" + std::to_string(helper) + "/fd/" + std::to_string(kSnapshotDescriptor);
  base::Fd file(open(path.c_str(), O_RDWR | O_CLOEXEC));
  // Check again, because the PID could have been reused meanwhile.
  return LockedBy(lock.get(), LockPart::kHolder) == helper ? std::move(file) : base::Fd();
}

}  // namespace

void Overlay::NoteRecord(Network& network, const RecordNews& news) {
  const gossip::Record& record = news.record;
  const RecordId id(record.owner, record.table, record.key);
  network.recalled.erase(id);
  network.records.erase(id);
  if (!news.gone) network.records.emplace(id, record.value);
  SaveSnapshotSoon();
}

void Overlay::SaveSnapshotSoon() {
  if (save_snapshot_ || stopped_) return;
  Duration delay = kSnapshotInterval;
  for (const auto& [id, network] : networks_)
    delay += kSnapshotIntervalPerRecord * std::ssize(network.records);
  save_snapshot_ = parts_.loop->After(delay, [this] { SaveSnapshot(); });
}

void Overlay::SaveSnapshot() {
  const auto fired = std::move(save_snapshot_);
  if (!restored_ || all_keys_.empty()) return;
  const base::Fd file = OpenSnapshot(parts_.options.state_dir);
  if (!file) return;
  std::map<std::string, GossipSnapshot::Member> owners;
  for (const auto& [network_id, network] : networks_) {
    for (const auto& [id, value] : network.records) {
      const auto& [owner, table, key] = id;
      GossipSnapshot::Record& record = *owners[owner].add_records();
      record.set_network(network_id);
      record.set_table(table);
      record.set_key(key);
      record.set_value(value);
    }
  }
  GossipSnapshot snapshot;
  for (const auto& [name, known] : members_.all()) {
    if (!owners.contains(name)) continue;
    GossipSnapshot::Member& member = *snapshot.add_members() = std::move(owners[name]);
    member.set_name(name);
    member.set_address(known.address);
    member.set_meta(known.meta);
  }
  for (const pb::EncryptionKey& key : all_keys_) snapshot.add_keys(key.SerializeAsString());
  snapshot.set_node_id(node_id_);
  const std::string bytes = snapshot.SerializeAsString();
  if (ftruncate(file.get(), 0) != 0 || !base::WriteAll(file.get(), bytes)) {
    parts_.log.Warn(
        "After a restart of swarmd, this node's networks will not be updated until a manager "
        "answers; check the machine's free memory");
  }
}

void Overlay::LoadSnapshot() {
  const base::Fd file = OpenSnapshot(parts_.options.state_dir);
  GossipSnapshot snapshot;
  if (!exchange_ || !file || !snapshot.ParseFromString(base::ReadAll(file.get())) ||
      snapshot.node_id() != node_id_)
    return;
  std::vector<gossip::KnownMember> members;
  std::vector<std::string> addresses;
  for (const GossipSnapshot::Member& member : snapshot.members()) {
    members.push_back({member.name(), member.address(), member.meta(), false});
    addresses.push_back(member.address());
    members_.Note(members.back());
    for (const GossipSnapshot::Record& record : member.records()) {
      const auto network = networks_.find(record.network());
      if (network == networks_.end()) continue;
      OnNews({{record.network(), record.table(), record.key(), record.value(), member.name()}});
      network->second.recalled.emplace(member.name(), record.table(), record.key());
    }
    resync_timers_.try_emplace(member.name());
  }
  exchange_->Recall(std::move(members));
  if (managers_.empty()) exchange_->Meet(std::move(addresses));
  std::vector<pb::EncryptionKey> keys;
  for (const std::string& key : snapshot.keys()) keys.emplace_back().ParseFromString(key);
  if (all_keys_.empty()) SetKeys(std::move(keys));
  LimitCatchingUp();
}

void Overlay::StartResyncTimer(const gossip::KnownMember& member) {
  const auto timer = resync_timers_.find(member.name);
  if (timer == resync_timers_.end()) return;
  if (!member.alive || member.suspect) return timer->second.reset();
  timer->second =
      parts_.loop->After(kResyncTimeout, [this, name = member.name] { DropRecalled(name); });
}

void Overlay::DropRecalled(const std::string& member) {
  const auto timer = resync_timers_.extract(member);
  std::vector<RecordNews> gone;
  for (const auto& [network_id, network] : networks_) {
    for (auto id = network.recalled.lower_bound({member, "", ""});
         id != network.recalled.end() && std::get<0>(*id) == member; ++id) {
      gone.push_back({{network_id, std::get<1>(*id), std::get<2>(*id), "", member}, true});
    }
  }
  for (const RecordNews& news : gone) OnNews(news);
}

}  // namespace swarm::network_overlay
