// Dispatches the messages of other members to the components that handle them.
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
    // Called when changes have arrived that another member sent directly to all members
    // (Participant::Spread). The argument keeps the stream open, so the sender waits until the
    // argument is destroyed.
    Function<void(Function<void(std::string)>)> on_spread;
  };
  explicit Inbox(Parts parts) : parts_(std::move(parts)) {}

  // OnMessage handles a message from a packet, and OnQuestion a message from a stream.
  void OnMessage(const Endpoint& from, std::string_view message);
  void OnQuestion(const Endpoint& from, std::string_view message,
                  Function<void(std::string)> answer);
  // Applies a member's join or leave of a network. Returns whether the event was new.
  bool Apply(const wire::NetworkEvent& event);

 private:
  enum class Way : std::uint8_t {
    kRounds,  // every receiver passes the message on
    kToAll,   // the sender sends it to every member itself
    kSync,    // part of a bulk sync, so it may be old
  };

  void OnPing(const Endpoint& from, const Ping& ping);
  // Returns `way`, or kToAll if the message says that it was sent to all members.
  Way OnGossip(const Endpoint& from, std::string_view bytes, Way way, int depth);
  void OnNodeEvent(const wire::NodeEvent& event, std::string_view bytes);
  void OnNetworkEvent(const wire::NetworkEvent& event, std::string_view bytes, Way way);
  void OnTableEvent(const wire::TableEvent& event, std::string_view bytes, Way way);

  Parts parts_;
};

}  // namespace swarm::gossip
