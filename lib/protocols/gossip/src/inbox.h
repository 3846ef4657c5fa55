// Takes what others say to the parts that it is for.
#pragma once

#include <string>
#include <string_view>

#include "broadcasts.h"
#include "machine_prober.h"
#include "networkdb.pb.h"
#include "prober.h"
#include "roster.h"
#include "rounds.h"
#include "states.h"
#include "sync.h"
#include "tables.h"

namespace swarm::gossip {

// Threading: [loop].
class Inbox {
 public:
  struct Parts {
    Roster& roster;
    Prober& prober;
    MachineProber& machines;
    Tables& tables;
    Rounds& rounds;
    States& states;
    Sync& sync;
    Broadcasts& news;
    // Gets the stream of another member's Spread, which waits until this is destroyed.
    Function<void(Function<void(std::string)>)> on_spread;
  };
  explicit Inbox(Parts parts) : parts_(std::move(parts)) {}

  void OnMessage(const Endpoint& from, std::string_view message);
  void OnQuestion(const Endpoint& from, std::string_view message,
                  Function<void(std::string)> answer);
  // Whether it is news that somebody is on a network, or is no more.
  bool Apply(const wire::NetworkEvent& event);

 private:
  enum class Way : std::uint8_t {
    kRounds,  // whoever hears it passes it on
    kToAll,   // everybody hears it from the same member
    kSync,    // it may be old
  };

  void OnPing(const Endpoint& from, const Ping& ping);
  // Returns the way that the message has come by its own word.
  Way OnGossip(const Endpoint& from, std::string_view bytes, Way way, int depth);
  void OnNodeEvent(const wire::NodeEvent& event, std::string_view bytes);
  void OnNetworkEvent(const wire::NetworkEvent& event, std::string_view bytes, Way way);
  void OnTableEvent(const wire::TableEvent& event, std::string_view bytes, Way way);

  Parts parts_;
};

}  // namespace swarm::gossip
