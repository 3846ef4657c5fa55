#include "tables.h"

#include <utility>

namespace swarm::gossip {
namespace {

using namespace std::chrono_literals;

// Deletions are remembered this long, so that stale gossip cannot undo them. Attachments (which
// member is on which network) are remembered a little longer, because the records depend on them.
constexpr Duration kRecordRetention = 30min;
constexpr Duration kAttachmentRetention = kRecordRetention + 25s;
// How long records are kept without a report that their owner is on the network.
constexpr Duration kUnheardRetention = 2min;
constexpr std::size_t kLongestId = 256;
// The limit for a record's value. A task's record lists its published ports, which may take a third
// of the task's size, and a task may have up to 640 KiB.
constexpr std::size_t kLargestValue = 256u << 10;
constexpr std::size_t kMostBytes = 64u << 20;
constexpr std::size_t kMostAttachments = 200'000;
constexpr std::size_t kEntryBytes = 160;  // overhead besides key and value

bool IsId(const std::string& text) {
  // Docker Engines join these ids with slashes, and split them there again.
  return !text.empty() && text.size() <= kLongestId && !text.contains('/');
}

std::size_t BytesOf(const std::string& key, const Entry& entry) {
  return kEntryBytes + key.size() + entry.value.size();
}

}  // namespace

const Tables::Network* Tables::FindAttached(const std::string& network) const {
  const auto found = networks_.find(network);
  return found == networks_.end() || !found->second.attached ? nullptr : &found->second;
}

void Tables::SeeTime(std::uint64_t time) {
  if (time < LamportClock::kLimit) table_clock_.See(time);
}

Entry& Tables::At(Table& table, const std::string& key) {
  const auto [place, created] = table.try_emplace(key);
  if (created) bytes_ += BytesOf(key, place->second);
  return place->second;
}

void Tables::SetValue(Entry& entry, const std::string& value) {
  bytes_ += value.size();
  bytes_ -= entry.value.size();
  entry.value = value;
}

bool Tables::HasRoom(std::size_t bytes) {
  if (bytes_ + bytes <= kMostBytes && attachments_ < kMostAttachments) return true;
  if (!std::exchange(full_reported_, true)) {
    log_.Warn(
        "there are too many records of overlay networks: some tasks cannot be reached from this "
        "node",
        {{"bytes", std::to_string(bytes_)}});
  }
  return false;
}

bool Tables::Apply(const wire::NetworkEvent& event) {
  // For a network event, BEGIN means that the member joins, and CHANGE that it leaves.
  const bool joined = event.type() == wire::BEGIN;
  if ((!joined && event.type() != wire::CHANGE) || !IsId(event.network_id()) ||
      !IsId(event.node_name()) || event.l_time() >= LamportClock::kLimit) {
    return false;
  }
  network_clock_.See(event.l_time());
  if (event.node_name() == self_) return CorrectAttachment(event), false;
  auto network = networks_.find(event.network_id());
  const bool known =
      network != networks_.end() && network->second.members.contains(event.node_name());
  // Ignore the leave of a member that was never known on the network.
  if (!known && (!joined || !HasRoom(kEntryBytes))) return false;
  if (network == networks_.end()) network = networks_.try_emplace(event.network_id()).first;
  if (!known) ++attachments_;
  Attached& attached = network->second.members[event.node_name()];
  if (attached.state != Attached::State::kUnheard && attached.time >= event.l_time()) return false;
  ++changes_;
  attached.time = event.l_time();
  if (!joined) {
    Leave(event.network_id(), event.node_name(), attached);
    return true;
  }
  attached.state = Attached::State::kJoined;
  attached.until =
      IsPresent(event.node_name()) ? SteadyTime::max() : clock_.SteadyNow() + kRecordRetention;
  Show(event.network_id(), event.node_name(), attached);
  return true;
}

void Tables::Leave(const std::string& network, const std::string& member, Attached& attached) {
  attached.state = Attached::State::kLeft;
  attached.until = clock_.SteadyNow() + kAttachmentRetention;
  Show(network, member, attached);
  // Mark the records as deleted instead of dropping them, and keep their Lamport times. A member
  // that has missed the leave may still report the records, and that must not bring them back.
  for (auto& [name, table] : attached.tables) {
    for (auto& [key, entry] : table) {
      if (std::exchange(entry.deleted, true)) continue;
      entry.until = clock_.SteadyNow() + kRecordRetention;
    }
  }
}

void Tables::Show(const std::string& network, const std::string& member, Attached& attached) {
  const bool shown = member != self_ && FindAttached(network) != nullptr &&
                     attached.state == Attached::State::kJoined && present_.contains(member);
  if (std::exchange(attached.shown, shown) == shown) return;
  for (const auto& [name, table] : attached.tables) {
    for (const auto& [key, entry] : table) {
      if (entry.deleted) continue;
      const Record record{network, name, key, entry.value, member};
      shown ? output_.OnShown(record) : output_.OnHidden(record);
    }
  }
}

bool Tables::Apply(const wire::TableEvent& event) {
  if (event.type() == wire::NONE || !wire::EventType_IsValid(event.type()) ||
      !IsId(event.network_id()) || !IsId(event.node_name()) || !IsId(event.table_name()) ||
      !IsId(event.key()) || event.value().size() > kLargestValue ||
      event.l_time() >= LamportClock::kLimit) {
    return false;
  }
  table_clock_.See(event.l_time());
  const auto found = networks_.find(event.network_id());
  if (found == networks_.end() || !found->second.attached) return false;
  Network& network = found->second;
  if (event.node_name() == self_) return CorrectRecord(network, event), false;
  auto owner = network.members.find(event.node_name());
  if (owner == network.members.end()) {
    if (!HasRoom(kEntryBytes)) return false;
    ++attachments_;
    owner = network.members.try_emplace(event.node_name()).first;
    owner->second.until = clock_.SteadyNow() + kUnheardRetention;
  }
  Attached& attached = owner->second;
  if (attached.state == Attached::State::kLeft) return false;

  Table& table = attached.tables[event.table_name()];
  const auto place = table.find(event.key());
  const bool known = place != table.end();
  if (known && place->second.time >= event.l_time()) return false;
  if (!known && !HasRoom(kEntryBytes + event.key().size() + event.value().size())) return false;
  ++changes_;
  Entry& entry = At(table, event.key());
  const bool was_there = known && !entry.deleted;
  const Record before{event.network_id(), event.table_name(), event.key(), entry.value,
                      event.node_name()};
  SetValue(entry, event.value());
  entry.time = event.l_time();
  entry.deleted = event.type() == wire::DELETE;
  entry.until = SteadyTime::max();
  if (entry.deleted) {
    const Duration rest = std::chrono::seconds(event.residual_reap_time());
    entry.until =
        clock_.SteadyNow() + (rest > 0s && rest < kRecordRetention ? rest : kRecordRetention);
  }
  if (attached.shown && !entry.deleted && (!was_there || before.value != entry.value)) {
    output_.OnShown({before.network, before.table, before.key, entry.value, before.owner});
  } else if (attached.shown && entry.deleted && was_there) {
    output_.OnHidden(before);
  }
  return known || !entry.deleted;
}

void Tables::SetPresent(const std::string& member, bool present) {
  const bool changed = present ? present_.insert(member).second : present_.erase(member) > 0;
  if (!changed) return;
  ++changes_;
  for (auto& [id, network] : networks_) {
    const auto found = network.members.find(member);
    if (found == network.members.end()) continue;
    Attached& attached = found->second;
    if (attached.state == Attached::State::kJoined) {
      attached.until = present ? SteadyTime::max() : clock_.SteadyNow() + kRecordRetention;
    }
    Show(id, member, attached);
  }
}

void Tables::Forget(const std::string& member) {
  ++changes_;
  present_.erase(member);
  for (auto& [id, network] : networks_) {
    const auto found = network.members.find(member);
    if (found == network.members.end()) continue;
    Show(id, member, found->second);
    Drop(found->second);
    network.members.erase(found);
    --attachments_;
  }
}

void Tables::Drop(Attached& attached) {
  for (const auto& [name, table] : attached.tables) {
    for (const auto& [key, entry] : table) bytes_ -= BytesOf(key, entry);
  }
  attached.tables.clear();
}

void Tables::Clean() {
  const SteadyTime now = clock_.SteadyNow();
  for (auto network = networks_.begin(); network != networks_.end();) {
    auto& members = network->second.members;
    for (auto member = members.begin(); member != members.end();) {
      CleanMember(network->first, member->first, member->second);
      if (member->second.until > now) {
        ++member;
        continue;
      }
      Drop(member->second);
      if (member->first != self_) --attachments_;
      member = members.erase(member);
    }
    network = members.empty() && !network->second.attached ? networks_.erase(network)
                                                           : std::next(network);
  }
  if (bytes_ < kMostBytes / 2) full_reported_ = false;
}

void Tables::CleanMember(const std::string& network, const std::string& member,
                         Attached& attached) {
  const SteadyTime now = clock_.SteadyNow();
  const bool own = member == self_;
  // If the owner has not attached the network again in time after a restart, leave the network.
  if (own && attached.until <= now && attached.state == Attached::State::kJoined) {
    AnnounceAttachment(network, attached, false);
  }
  for (auto& [name, table] : attached.tables) {
    for (auto entry = table.begin(); entry != table.end();) {
      if (entry->second.until > now) {
        ++entry;
      } else if (entry->second.unclaimed) {
        AnnounceRecord(network, name, entry->first, entry->second, wire::DELETE);
      } else {
        bytes_ -= BytesOf(entry->first, entry->second);
        entry = table.erase(entry);
      }
    }
  }
}

std::vector<std::string> Tables::OthersOn(const std::string& network) const {
  std::vector<std::string> out;
  const auto found = networks_.find(network);
  if (found == networks_.end()) return out;
  for (const auto& [member, attached] : found->second.members) {
    if (attached.state == Attached::State::kJoined && present_.contains(member)) {
      out.push_back(member);
    }
  }
  return out;
}

std::vector<std::string> Tables::CommonWith(const std::string& member) const {
  std::vector<std::string> out;
  for (const auto& [id, network] : networks_) {
    if (!network.attached) continue;
    const auto found = network.members.find(member);
    if (found != network.members.end() && found->second.state == Attached::State::kJoined) {
      out.push_back(id);
    }
  }
  return out;
}

std::vector<Record> Tables::Shown(const std::string& network) const {
  std::vector<Record> out;
  const Network* found = FindAttached(network);
  if (found == nullptr) return out;
  for (const auto& [member, attached] : found->members) {
    if (!attached.shown) continue;
    for (const auto& [name, table] : attached.tables) {
      for (const auto& [key, entry] : table) {
        if (!entry.deleted) out.push_back({network, name, key, entry.value, member});
      }
    }
  }
  return out;
}

std::vector<Attachment> Tables::Attachments(bool own_only) const {
  std::vector<Attachment> out;
  for (const auto& [id, network] : networks_) {
    for (const auto& [member, attached] : network.members) {
      const bool left = attached.state == Attached::State::kLeft;
      if (attached.state == Attached::State::kUnheard || (own_only && member != self_)) continue;
      if (!left && !IsPresent(member)) continue;
      wire::NetworkEntry entry;
      entry.set_network_id(id);
      entry.set_l_time(attached.time);
      entry.set_node_name(member);
      entry.set_leaving(left);
      out.push_back({member, entry.SerializeAsString()});
    }
  }
  return out;
}

}  // namespace swarm::gossip
