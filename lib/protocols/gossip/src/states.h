// The full state exchange, in which two members tell each other about all members and their
// networks.
#pragma once

#include <string>

#include "dead_members.h"
#include "gossip/push_pull.h"
#include "messenger.h"
#include "networkdb.pb.h"
#include "roster.h"
#include "tables.h"

namespace swarm::gossip {

enum class Extent : std::uint8_t {
  kAll,
  kOnlySelf,  // only what the other member needs to accept this member's records
};

// Threading: [loop].
class States {
 public:
  // `apply` gets each member's attachment to a network. `met` gets the other side's name after each
  // exchange; from then on, that side knows this member.
  States(Messenger& messenger, Roster& roster, DeadMembers& dead, const Tables& tables,
         Function<void(const wire::NetworkEvent&)> apply, Function<void(const std::string&)> met)
      : messenger_(messenger),
        roster_(roster),
        dead_(dead),
        tables_(tables),
        apply_(std::move(apply)),
        met_(std::move(met)) {}

  std::string EncodeOwnState(bool join, Extent extent) const;
  void Merge(const PushPull& theirs);
  // `done` gets the other side's name, which is empty if it is not a member.
  void Exchange(const Endpoint& with, bool join, Extent extent,
                Function<void(const Result<std::string>& name)> done);

 private:
  Messenger& messenger_;
  Roster& roster_;
  DeadMembers& dead_;
  const Tables& tables_;
  Function<void(const wire::NetworkEvent&)> apply_;
  Function<void(const std::string&)> met_;
};

}  // namespace swarm::gossip
