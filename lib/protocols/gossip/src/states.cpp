#include "states.h"
#include "gossip/address.h"

#include <algorithm>
#include <utility>

namespace swarm::gossip {
namespace {

using namespace std::chrono_literals;

constexpr Duration kExchangeLimit = 10s;

// Returns whether another member has the dead member's address. The machine would then answer for
// that other member.
bool IsReplaced(const Member& dead, const Roster& roster) {
  const std::string address = AddressText(dead.address);
  return address == AddressText(roster.self().address) ||
         std::ranges::any_of(roster.others(), [&address](const auto& known) {
           return known->alive() && known->endpoint.address == address;
         });
}

}  // namespace

std::string States::EncodeOwnState(bool join, Extent extent) const {
  const bool brief = extent == Extent::kOnlySelf;
  PushPull state;
  state.join = join;
  state.members = brief ? std::vector<Member>{roster_.self()} : roster_.All();
  for (Member& dead : brief ? std::vector<Member>() : dead_.Answering()) {
    if (roster_.Find(dead.name) == nullptr) state.members.push_back(std::move(dead));
  }
  state.node_name = roster_.self().name;
  state.time = tables_.network_time();
  state.attachments = tables_.Attachments(brief);
  return Encode(state);
}

void States::Merge(const PushPull& theirs) {
  // Merge the members first, because the attachments of unknown members are ignored.
  roster_.Merge(theirs.members);
  for (const Member& member : theirs.members) {
    if (member.state == MemberState::kDead && roster_.Find(member.name) == nullptr &&
        !IsReplaced(member, roster_))
      dead_.AddUnconfirmed(member);
  }
  for (const Attachment& attachment : theirs.attachments) {
    wire::NetworkEntry entry;
    if (!entry.ParseFromString(attachment.bytes)) continue;
    wire::NetworkEvent event;
    event.set_type(entry.leaving() ? wire::CHANGE : wire::BEGIN);
    event.set_l_time(entry.l_time());
    event.set_node_name(entry.node_name());
    event.set_network_id(entry.network_id());
    apply_(event);
  }
  if (!theirs.node_name.empty()) met_(theirs.node_name);
}

void States::Exchange(const Endpoint& with, bool join, Extent extent,
                      Function<void(const Result<std::string>& name)> done) {
  messenger_.Ask(with, EncodeOwnState(join, extent), true, kExchangeLimit,
                 [this, done = std::move(done)](const Result<std::string>& answer) mutable {
                   if (!answer.ok()) return done(answer.status());
                   const auto theirs = Decode(*answer);
                   if (!theirs.ok()) return done(theirs.status());
                   Merge(*theirs);
                   done(theirs->node_name);
                 });
}

}  // namespace swarm::gossip
