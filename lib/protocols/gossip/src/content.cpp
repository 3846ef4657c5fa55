#include "content.h"

#include <functional>
#include <utility>

namespace swarm::gossip {
namespace {

using namespace std::chrono_literals;

// This is far below the largest message that members accept.
constexpr std::size_t kLargestPiece = 4u << 20;

class Pieces {
 public:
  explicit Pieces(bool to_all) : to_all_(to_all) {}
  void Add(std::string gossip) {
    if (bytes_ > 0 && bytes_ + gossip.size() > kLargestPiece) End();
    bytes_ += gossip.size();
    compound_.add_messages()->set_payload(std::move(gossip));
  }
  std::vector<std::string> Take() {
    if (bytes_ > 0 || done_.empty()) End();
    return std::move(done_);
  }

 private:
  void End() {
    wire::Gossip gossip;
    gossip.set_type(wire::COMPOUND);
    gossip.set_data(compound_.SerializeAsString());
    gossip.set_to_all(to_all_);
    done_.push_back(gossip.SerializeAsString());
    compound_.Clear();
    bytes_ = 0;
  }

  const bool to_all_;
  wire::Compound compound_;
  std::size_t bytes_ = 0;
  std::vector<std::string> done_;
};

std::string AttachmentEvent(const std::string& network, const std::string& member,
                            const Attached& attached) {
  wire::NetworkEvent event;
  event.set_type(attached.state == Attached::State::kLeft ? wire::CHANGE : wire::BEGIN);
  event.set_l_time(attached.time);
  event.set_node_name(member);
  event.set_network_id(network);
  return Wrap(wire::NETWORK_EVENT, event);
}

// An endpoint is a task's record in "endpoint_table". Most Docker Engines before release 29 treat
// the endpoint in a BEGIN event as enabled, even if it is marked as disabled. They understand a
// CHANGE only if it disables an endpoint. So a disabled endpoint is sent as CHANGE, and every other
// live entry as BEGIN.
wire::EventType EventTypeOf(std::string_view table, const Entry& entry) {
  if (entry.deleted) return wire::DELETE;
  wire::EndpointState state;
  const bool disabled =
      table == "endpoint_table" && state.ParseFromString(entry.value) && state.service_disabled();
  return disabled ? wire::CHANGE : wire::BEGIN;
}

void AddRecords(const std::string& network, const std::string& member, const Attached& attached,
                std::uint64_t after, SteadyTime now, Pieces* out) {
  wire::TableEvent event;
  event.set_node_name(member);
  event.set_network_id(network);
  for (const auto& [name, table] : attached.tables) {
    event.set_table_name(name);
    for (const auto& [key, entry] : table) {
      if (entry.time <= after) continue;
      event.set_type(EventTypeOf(name, entry));
      event.set_l_time(entry.time);
      event.set_key(key);
      event.set_value(entry.value);
      const auto rest = std::chrono::duration_cast<std::chrono::seconds>(entry.until - now);
      event.set_residual_reap_time(
          entry.deleted ? static_cast<std::int32_t>(std::max(rest, 1s).count()) : 0);
      out->Add(Wrap(wire::TABLE_EVENT, event));
    }
  }
}

bool IsActiveOnNetwork(const Tables& tables, const std::string& member, const Attached& attached) {
  return attached.state == Attached::State::kJoined && tables.IsPresent(member);
}

bool IsWanted(const std::string& member, const std::string& self, const ContentOptions& options) {
  return !options.own_only || member == self || member == options.also;
}

// Mixes the bits, so that hashes can be combined in any order without similar events cancelling
// out.
std::uint64_t Scramble(std::uint64_t value) {
  value ^= value >> 33;
  value *= 0xff51afd7ed558ccdULL;
  value ^= value >> 33;
  value *= 0xc4ceb9fe1a85ec53ULL;
  return value ^ value >> 33;
}

// Uses FNV-1a. Members compare the results, so the hash must be the same in every build.
std::uint64_t HashOf(std::string_view text) {
  std::uint64_t hash = 0xcbf29ce484222325ULL;
  for (const char c : text) hash = (hash ^ static_cast<unsigned char>(c)) * 0x100000001b3ULL;
  return hash;
}

}  // namespace

std::string Wrap(wire::GossipType type, const google::protobuf::MessageLite& message) {
  wire::Gossip gossip;
  gossip.set_type(type);
  message.SerializeToString(gossip.mutable_data());
  return gossip.SerializeAsString();
}

std::vector<std::string> ContentOf(const Tables& tables, const std::string& self,
                                   const std::vector<std::string>& networks, const Clock& clock,
                                   const ContentOptions& options) {
  Pieces pieces(options.to_all);
  // Docker Engines ignore a member's records until they have heard that it is on the network. So
  // send the attachments (the joins and leaves) first, in case the receiver has missed their
  // broadcast.
  for (const std::string& id : networks) {
    const auto network = tables.networks().find(id);
    if (network == tables.networks().end()) continue;
    for (const auto& [member, attached] : network->second.members) {
      const bool is_reported =
          IsActiveOnNetwork(tables, member, attached) || attached.state == Attached::State::kLeft;
      if (is_reported && IsWanted(member, self, options)) {
        pieces.Add(AttachmentEvent(id, member, attached));
      }
    }
  }
  if (options.only_attachments) return pieces.Take();
  for (const std::string& id : networks) {
    const Tables::Network* network = tables.FindAttached(id);
    if (network == nullptr) continue;
    for (const auto& [member, attached] : network->members) {
      if (IsActiveOnNetwork(tables, member, attached) && IsWanted(member, self, options)) {
        AddRecords(id, member, attached, options.after, clock.SteadyNow(), &pieces);
      }
    }
  }
  return pieces.Take();
}

std::uint64_t DigestOf(const Tables& tables, const std::string& id) {
  std::uint64_t sum = 0;
  const Tables::Network* network = tables.FindAttached(id);
  if (network == nullptr) return sum;
  for (const auto& [member, attached] : network->members) {
    if (!IsActiveOnNetwork(tables, member, attached)) continue;
    const std::uint64_t owner = HashOf(member);
    sum += Scramble(owner ^ Scramble(attached.time));
    for (const auto& [name, table] : attached.tables) {
      const std::uint64_t in_table = Scramble(owner + HashOf(name));
      for (const auto& [key, entry] : table) {
        if (!entry.deleted) sum += Scramble(in_table ^ HashOf(key) ^ Scramble(entry.time));
      }
    }
  }
  return sum;
}

}  // namespace swarm::gossip
