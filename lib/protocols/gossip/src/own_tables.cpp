// This member's own entries in the tables. After a restart, other members still have its old
// entries. An entry that is written again continues from its old Lamport time, and the rest are
// deleted after a while.
#include <utility>

#include "tables.h"

namespace swarm::gossip {
namespace {

using namespace std::chrono_literals;

constexpr Duration kDeletedRetention = 30min;
constexpr std::int32_t kDeletedSeconds = kDeletedRetention / 1s;
constexpr Duration kLeftRetention = kDeletedRetention + 25s;
// After a restart, old entries that are not written again (claimed) within this time are deleted.
constexpr Duration kClaimLimit = 15s;

}  // namespace

void Tables::AnnounceAttachment(const std::string& network, Attached& own, bool joined) {
  ++changes_;
  own.time = network_clock_.Next();
  own.state = joined ? Attached::State::kJoined : Attached::State::kLeft;
  own.until = joined ? SteadyTime::max() : clock_.SteadyNow() + kLeftRetention;
  wire::NetworkEvent event;
  event.set_type(joined ? wire::BEGIN : wire::CHANGE);
  event.set_l_time(own.time);
  event.set_node_name(self_);
  event.set_network_id(network);
  output_.Announce(event);
}

void Tables::MarkDeleted(Entry& entry) {
  ++changes_;
  entry.time = table_clock_.Next();
  entry.deleted = true;
  entry.unclaimed = false;
  entry.until = clock_.SteadyNow() + kDeletedRetention;
}

void Tables::AnnounceRecord(const std::string& network, const std::string& table,
                            const std::string& key, Entry& entry, wire::EventType type) {
  MarkDeleted(entry);
  if (type != wire::DELETE) {
    entry.deleted = false;
    entry.until = SteadyTime::max();
  }
  wire::TableEvent event;
  event.set_type(type);
  event.set_l_time(entry.time);
  event.set_node_name(self_);
  event.set_network_id(network);
  event.set_table_name(table);
  event.set_key(key);
  event.set_value(entry.value);
  if (entry.deleted) {
    event.set_residual_reap_time(kDeletedSeconds);
  }
  output_.Announce(event);
}

void Tables::Attach(const std::string& id) {
  Network& network = networks_[id];
  if (std::exchange(network.attached, true)) return;
  network.since = clock_.SteadyNow();
  AnnounceAttachment(id, Own(network), true);
  for (auto& [member, attached] : network.members) Show(id, member, attached);
}

void Tables::Detach(const std::string& id) {
  if (FindAttached(id) == nullptr) return;
  Network& network = networks_[id];
  network.attached = false;
  for (auto& [member, attached] : network.members) {
    attached.shown = false;
    if (member != self_) Drop(attached);
  }
  // Mark this member's records as deleted, without announcing each deletion. Other members delete
  // the records when they hear that this member has left the network. A member that misses the
  // leave learns of the deletions when this member returns.
  for (auto& [name, table] : Own(network).tables) {
    for (auto& [key, entry] : table) {
      if (!entry.deleted) MarkDeleted(entry);
    }
  }
  AnnounceAttachment(id, Own(network), false);
}

void Tables::Put(const Record& record) {
  if (FindAttached(record.network) == nullptr) {
    log_.Warn("a record of a network without this member is lost", {{"network", record.network}});
    return;
  }
  Table& table = Own(networks_[record.network]).tables[record.table];
  const auto place = table.find(record.key);
  const bool known = place != table.end() && !place->second.deleted;
  Entry& entry = At(table, record.key);
  if (known && entry.value == record.value) {
    entry.unclaimed = false;
    entry.until = SteadyTime::max();
    return;
  }
  SetValue(entry, record.value);
  AnnounceRecord(record.network, record.table, record.key, entry,
                 known ? wire::CHANGE : wire::BEGIN);
}

void Tables::Remove(const std::string& network, std::string_view table, const std::string& key) {
  if (FindAttached(network) == nullptr) return;
  auto& tables = Own(networks_[network]).tables;
  const auto found = tables.find(table);
  if (found == tables.end()) return;
  const auto entry = found->second.find(key);
  if (entry == found->second.end() || entry->second.deleted) return;
  AnnounceRecord(network, found->first, key, entry->second, wire::DELETE);
}

SteadyTime Tables::ClaimsEnd(SteadyTime since) const {
  return restored_ ? since : since + kClaimLimit;
}

void Tables::EndRestore() {
  restored_ = true;
  for (auto& [id, network] : networks_) {
    const auto own = network.members.find(self_);
    if (own == network.members.end()) continue;
    if (!network.attached && own->second.state == Attached::State::kJoined) {
      AnnounceAttachment(id, own->second, false);
    }
    for (auto& [name, table] : own->second.tables) {
      for (auto& [key, entry] : table) {
        if (entry.unclaimed) AnnounceRecord(id, name, key, entry, wire::DELETE);
      }
    }
  }
}

// Handles another member's report about whether this member is on a network, and refutes it if it
// is wrong.
void Tables::CorrectAttachment(const wire::NetworkEvent& event) {
  ++changes_;
  const bool joined = event.type() == wire::BEGIN;
  const auto found = networks_.find(event.network_id());
  if (found == networks_.end() && (!joined || !HasRoom(0))) return;
  Network& network = found == networks_.end() ? networks_[event.network_id()] : found->second;
  Attached& own = Own(network);
  if (network.attached) {
    if (event.l_time() < own.time) return;
    own.time = event.l_time();
    if (!joined) AnnounceAttachment(event.network_id(), own, true);
    return;
  }
  if (!joined || event.l_time() <= own.time) return;
  own.time = event.l_time();
  own.state = Attached::State::kJoined;
  own.until = ClaimsEnd(begun_);
  if (own.until <= clock_.SteadyNow()) AnnounceAttachment(event.network_id(), own, false);
}

// Handles another member's report about one of this member's records, and refutes it if it is
// wrong.
void Tables::CorrectRecord(Network& network, const wire::TableEvent& event) {
  ++changes_;
  const bool deleted = event.type() == wire::DELETE;
  Table& table = Own(network).tables[event.table_name()];
  const auto found = table.find(event.key());
  if (found == table.end()) {
    if (deleted) return;
    if (!HasRoom(event.value().size())) return;
    Entry& entry = At(table, event.key());
    SetValue(entry, event.value());
    entry.time = event.l_time();
    entry.unclaimed = true;
    entry.until = ClaimsEnd(network.since);
    if (entry.until <= clock_.SteadyNow()) {
      AnnounceRecord(event.network_id(), event.table_name(), event.key(), entry, wire::DELETE);
    }
    return;
  }
  Entry& entry = found->second;
  if (event.l_time() < entry.time) return;
  if (entry.unclaimed && deleted) {
    entry.deleted = true;
    entry.unclaimed = false;
    entry.until = clock_.SteadyNow() + kDeletedRetention;
  }
  const bool agreed = entry.deleted == deleted && (deleted || entry.value == event.value());
  if (agreed || entry.unclaimed) {
    entry.time = event.l_time();
    return;
  }
  // Other members have a wrong entry that is newer than this member's, so announce the right entry.
  AnnounceRecord(event.network_id(), event.table_name(), event.key(), entry,
                 entry.deleted ? wire::DELETE
                 : deleted     ? wire::BEGIN
                               : wire::CHANGE);
}

}  // namespace swarm::gossip
