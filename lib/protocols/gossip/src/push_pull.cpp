#include "gossip/push_pull.h"

#include <utility>

#include "member_codec.h"
#include "messages.h"
#include "msgpack.h"
#include "networkdb.pb.h"

namespace swarm::gossip {
namespace {

// More than any cluster has.
constexpr std::uint64_t kMostMembers = 1 << 20;

std::string EncodeState(const PushPull& message) {
  if (message.attachments.empty() && message.node_name.empty()) return "";
  wire::PushPull state;
  state.set_l_time(message.time);
  state.set_node_name(message.node_name);
  for (const Attachment& attachment : message.attachments) state.add_networks(attachment.bytes);
  wire::Gossip gossip;
  gossip.set_type(wire::PUSH_PULL);
  gossip.set_data(state.SerializeAsString());
  return gossip.SerializeAsString();
}

bool DecodeState(std::string_view bytes, PushPull* out) {
  wire::Gossip gossip;
  if (!gossip.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) return false;
  // Ignore any other kind of state.
  if (gossip.type() != wire::PUSH_PULL) return true;
  wire::PushPull state;
  if (!state.ParseFromString(gossip.data())) return false;
  out->time = state.l_time();
  out->node_name = std::move(*state.mutable_node_name());
  for (std::string& network : *state.mutable_networks()) {
    wire::NetworkEntry entry;
    if (!entry.ParseFromString(network)) return false;
    out->attachments.push_back({std::move(*entry.mutable_node_name()), std::move(network)});
  }
  return true;
}

void EncodeMember(const Member& member, Packer* out) {
  out->Map(7);
  out->Raw("Name");
  out->Raw(member.name);
  out->Raw("Addr");
  out->Raw(member.address);
  out->Raw("Port");
  out->Number(member.port);
  out->Raw("Meta");
  out->Raw(member.meta);
  out->Raw("Incarnation");
  out->Number(member.incarnation);
  out->Raw("State");
  out->Number(static_cast<std::uint32_t>(member.state));
  out->Raw("Vsn");
  out->Raw(member.versions);
}

Status Wrong(const char* what) { return {Code::kInvalidArgument, what}; }

Status RemoteError(std::string_view rest) {
  Unpacker in(rest);
  std::string_view text;
  (void)in.Struct(
      [&](std::string_view name) { return name == "Error" ? in.Raw(&text) : in.Skip(); });
  return {Code::kFailedPrecondition, "it refused: " + std::string(text)};
}

}  // namespace

bool DecodeMember(Unpacker* in, Member* out) {
  std::uint64_t port = 0;
  std::uint64_t incarnation = 0;
  std::uint64_t state = 0;
  const auto text = [in](std::string* to) {
    std::string_view bytes;
    if (!in->Raw(&bytes)) return false;
    *to = bytes;
    return true;
  };
  const bool good = in->Struct([&](std::string_view name) {
    if (name == "Name" || name == "Node") return text(&out->name);
    if (name == "Addr") return text(&out->address);
    if (name == "Meta") return text(&out->meta);
    if (name == "Vsn") return text(&out->versions);
    if (name == "Port") return in->Number(&port);
    if (name == "Incarnation") return in->Number(&incarnation);
    if (name == "State") return in->Number(&state);
    return in->Skip();
  });
  if (!good || port > 0xffff || incarnation > 0xffffffff || state > 3) return false;
  out->port = static_cast<std::uint32_t>(port);
  out->incarnation = static_cast<std::uint32_t>(incarnation);
  out->state = static_cast<MemberState>(state);
  return true;
}

std::string Encode(const PushPull& message) {
  const std::string state = EncodeState(message);
  std::string bytes(1, CodeOf(MessageType::kPushPull));
  Packer out(&bytes);
  out.Map(3);
  out.Raw("Join");
  out.Bool(message.join);
  out.Raw("Nodes");
  out.Number(static_cast<std::uint32_t>(message.members.size()));
  out.Raw("UserStateLen");
  out.Number(static_cast<std::uint32_t>(state.size()));
  for (const Member& member : message.members) EncodeMember(member, &out);
  return bytes + state;
}

Result<PushPull> Decode(std::string_view message) {
  if (message.empty()) return Wrong("an empty message");
  if (message.front() == CodeOf(MessageType::kError)) return RemoteError(message.substr(1));
  if (message.front() != CodeOf(MessageType::kPushPull))
    return Wrong("not the message that was asked for");
  Unpacker in(message.substr(1));
  PushPull out;
  std::uint64_t members = 0;
  std::uint64_t state_size = 0;
  const bool header = in.Struct([&](std::string_view name) {
    if (name == "Join") return in.Bool(&out.join);
    if (name == "Nodes") return in.Number(&members);
    return name == "UserStateLen" ? in.Number(&state_size) : in.Skip();
  });
  // Each member takes at least a byte, so a count above the remaining size is invalid.
  if (!header || members > kMostMembers || members > in.rest().size()) {
    return Wrong("a wrong header");
  }
  for (; members > 0; --members) {
    if (!DecodeMember(&in, &out.members.emplace_back())) return Wrong("a wrong member");
  }
  std::string_view state;
  if (!in.Take(state_size, &state)) return Wrong("state that is cut short");
  if (!state.empty() && !DecodeState(state, &out)) return Wrong("state that is damaged");
  return out;
}

}  // namespace swarm::gossip
