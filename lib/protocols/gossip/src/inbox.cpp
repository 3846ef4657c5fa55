#include "inbox.h"

#include <utility>

#include "messages.h"

namespace swarm::gossip {
namespace {

// The deepest real nesting is: a stream's compound message, a bulk sync, a compound message, an
// event.
constexpr int kMostNested = 4;

template <class Message>
bool Parse(const std::string& bytes, Message* out) {
  return out->ParseFromString(bytes);
}

}  // namespace

void Inbox::OnMessage(const Endpoint& from, std::string_view message) {
  const std::string_view body = message.substr(1);
  switch (static_cast<MessageType>(message.front())) {
    case MessageType::kPing:
      if (Ping ping; Decode(body, &ping)) OnPing(from, ping);
      break;
    case MessageType::kIndirectPing:
      if (IndirectPing ping; Decode(body, &ping)) parts_.prober.OnIndirectPing(from, ping);
      break;
    case MessageType::kAck:
      if (std::uint32_t number = 0; DecodeAnswer(body, &number)) parts_.prober.OnAck(number);
      break;
    case MessageType::kNack:
      if (std::uint32_t number = 0; DecodeAnswer(body, &number)) parts_.prober.OnNack(number);
      break;
    case MessageType::kAlive:
      if (Member member; DecodeAlive(body, &member)) parts_.roster.Alive(std::move(member));
      break;
    case MessageType::kSuspect:
      if (Accusation accusation; Decode(body, &accusation)) parts_.roster.Suspect(accusation);
      break;
    case MessageType::kDead:
      if (Accusation accusation; Decode(body, &accusation)) parts_.roster.Dead(accusation);
      break;
    case MessageType::kUser:
      OnGossip(from, body, Way::kRounds, 0);
      break;
    default:
      break;
  }
}

void Inbox::OnPing(const Endpoint& from, const Ping& ping) {
  parts_.prober.OnPing(from, ping);
  // A member pings only members that it considers alive, so the ping shows that its sender
  // considers this member alive.
  if (parts_.roster.FindAlive(ping.source_node) != nullptr) parts_.sync.OnKnows(ping.source_node);
}

void Inbox::OnQuestion(const Endpoint& from, std::string_view message,
                       Function<void(std::string)> answer) {
  const std::string_view body = message.substr(1);
  const auto type = static_cast<MessageType>(message.front());
  if (type == MessageType::kPing) {
    Ping ping;
    if (!Decode(body, &ping)) return;
    std::string ack = parts_.prober.OnQuestion(ping);
    if (!ack.empty()) answer(std::move(ack));
  } else if (type == MessageType::kIndirectPing) {
    // Only swarmd members send this over a stream.
    IndirectPing question;
    if (Decode(body, &question)) parts_.machines.OnQuestion(question, std::move(answer));
  } else if (type == MessageType::kPushPull) {
    const auto theirs = Decode(message);
    if (!theirs.ok()) return;
    // Answer before merging, so that both sides send their state from before the exchange.
    answer(parts_.states.EncodeOwnState(theirs->join, Extent::kAll));
    parts_.states.Merge(*theirs);
  } else if (type == MessageType::kUser) {
    std::string_view gossip;
    if (DecodeStream(body, &gossip) && OnGossip(from, gossip, Way::kRounds, 0) == Way::kToAll) {
      parts_.on_spread(std::move(answer));
    }
  }
}

Inbox::Way Inbox::OnGossip(const Endpoint& from, std::string_view bytes, Way way, int depth) {
  wire::Gossip gossip;
  if (depth > kMostNested || !gossip.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) {
    return way;
  }
  if (gossip.to_all() && way == Way::kRounds) way = Way::kToAll;
  if (gossip.type() == wire::TABLE_EVENT) {
    if (wire::TableEvent event; Parse(gossip.data(), &event)) OnTableEvent(event, bytes, way);
  } else if (gossip.type() == wire::NETWORK_EVENT) {
    if (wire::NetworkEvent event; Parse(gossip.data(), &event)) OnNetworkEvent(event, bytes, way);
  } else if (gossip.type() == wire::NODE_EVENT) {
    if (wire::NodeEvent event; Parse(gossip.data(), &event)) OnNodeEvent(event, bytes);
  } else if (gossip.type() == wire::COMPOUND) {
    wire::Compound compound;
    if (!Parse(gossip.data(), &compound)) return way;
    for (const auto& part : compound.messages()) OnGossip(from, part.payload(), way, depth + 1);
  } else if (gossip.type() == wire::BULK_SYNC) {
    wire::BulkSync message;
    if (!Parse(gossip.data(), &message)) return way;
    parts_.tables.SeeTime(message.l_time());
    OnGossip(from, message.payload(), Way::kSync, depth + 1);
    parts_.sync.OnBulkSync(message, from);
  }
  return way;
}

void Inbox::OnNodeEvent(const wire::NodeEvent& event, std::string_view bytes) {
  const Known* known = parts_.roster.FindAlive(event.node_name());
  // For a node event, CHANGE means that the member leaves the cluster.
  if (event.type() != wire::CHANGE || known == nullptr || known->leaving) return;
  parts_.roster.Leaving(event.node_name());
  parts_.news.Queue(Broadcasts::Rank::kPassedOn, "leaving:" + event.node_name(),
                    EncodePacket(bytes));
}

bool Inbox::Apply(const wire::NetworkEvent& event) {
  if (!parts_.tables.Apply(event)) return false;
  if (event.type() == wire::BEGIN) parts_.sync.OnJoined(event.node_name(), event.network_id());
  return true;
}

void Inbox::OnNetworkEvent(const wire::NetworkEvent& event, std::string_view bytes, Way way) {
  if (!Apply(event) || way == Way::kToAll) return;
  parts_.news.Queue(Broadcasts::Rank::kPassedOn,
                    "network:" + event.node_name() + "/" + event.network_id(), EncodePacket(bytes));
}

void Inbox::OnTableEvent(const wire::TableEvent& event, std::string_view bytes, Way way) {
  if (!parts_.tables.Apply(event) || way == Way::kToAll) return;
  // Do not pass on the records from the first syncs on a network, because the other members already
  // have them.
  if (way == Way::kSync && parts_.sync.IsNewOn(event.network_id())) return;
  parts_.rounds.TellNetwork(event.network_id(), event.table_name() + "/" + event.key(),
                            Broadcasts::Rank::kPassedOn, std::string(bytes));
}

}  // namespace swarm::gossip
