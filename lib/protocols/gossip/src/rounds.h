// Sends queued broadcasts (news) to a few random members, round after round. The receivers do the
// same, so the news soon reaches every member.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "broadcasts.h"
#include "messenger.h"
#include "roster.h"
#include "swarm/runtime.h"
#include "tables.h"

namespace swarm::gossip {

// Threading: [loop].
class Rounds {
 public:
  // `news` holds the messages for all members. Its owner calls Wake when it queues a message.
  Rounds(Loop& loop, const Clock& clock, Messenger& messenger, Roster& roster, const Tables& tables,
         Broadcasts& news)
      : loop_(loop),
        clock_(clock),
        messenger_(messenger),
        roster_(roster),
        tables_(tables),
        news_(news) {}

  // Call it when a message waits to be sent.
  void Wake();
  // Queues a record's event for the network's members. Returns false if it is too large for a
  // packet.
  bool TellNetwork(const std::string& network, const std::string& key, Broadcasts::Rank rank,
                   std::string event);
  // Returns whether the events that wait for their first round exceed one packet.
  bool IsBehind(const std::string& network) const;
  void Forget(const std::string& network) { records_.erase(network); }

 private:
  void Round();
  bool SendNews();
  bool SendRecords(const std::string& network, Broadcasts& records);

  Loop& loop_;
  const Clock& clock_;
  Messenger& messenger_;
  Roster& roster_;
  const Tables& tables_;
  Broadcasts& news_;
  std::map<std::string, Broadcasts> records_;  // by network
  SteadyTime last_;
  std::unique_ptr<Timer> timer_;
};

}  // namespace swarm::gossip
