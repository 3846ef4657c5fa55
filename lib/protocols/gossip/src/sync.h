// Synchronizes the members' tables over streams, in addition to the gossip in packets. That happens
// when this member joins a network, when a member returns, when changes must arrive everywhere at
// once, and periodically with one member after the other.
#pragma once

#include <deque>
#include <list>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "content.h"
#include "messenger.h"
#include "roster.h"
#include "states.h"
#include "swarm/runtime.h"
#include "tables.h"

namespace swarm::gossip {

// The prefix of a member's meta if the member is a swarmd, and not a Docker Engine.
inline constexpr std::string_view kSwarmdMetaPrefix = "swarmd/1\n";

// Threading: [loop].
class Sync {
 public:
  struct Parts {
    Loop& loop;
    const Clock& clock;
    Random& random;
    Messenger& messenger;
    Roster& roster;
    Tables& tables;
    States& states;
    // Runs a callback of the Participant's owner later, in its own turn of the loop.
    Function<void(Function<void()>)> later;
  };
  explicit Sync(Parts parts) : parts_(std::move(parts)) {}

  // This member has attached to a network that other members are already on.
  void OnAttach(const std::string& network);
  void OnDetach(const std::string& network);
  // Returns whether this member attached to the network within the last minute. During that time it
  // requests the records of each member that it finds there. Afterwards, members that join later
  // start the exchange.
  bool IsNewOn(const std::string& network) const;
  // Another member turns out to be on a network.
  void OnJoined(const std::string& member, const std::string& network);
  // Records that `member` now considers this member alive.
  void OnKnows(const std::string& member) { contacts_[member].knows_us = true; }
  void OnMet(const std::string& member) { RunNextExchange(member); }
  void OnReturned(const std::string& member);
  // Other members had declared this member dead.
  void OnRevived();
  void OnGone(const std::string& member);
  // Called after the message's records have been applied.
  void OnBulkSync(const wire::BulkSync& message, const Endpoint& from);

  // See Participant::Spread.
  void Spread(const std::string& network, Duration at_most, Function<void()> done);
  // Compares the records of each network with those of one random member.
  void Compare();
  // Retries the work that has failed.
  void Retry();

 private:
  struct PendingRequest {
    int asked = 0;
    SteadyTime next;
  };
  // The pending exchanges with another member, which run one after the other.
  struct Contact {
    bool knows_us = false;  // the contact considers this member alive
    bool was_away = false;  // the contact was away, and may have forgotten its own records
    std::map<std::string, PendingRequest> to_request;  // the networks whose records to request
    std::set<std::string> to_send;  // the networks for which to send this member's records
    // The Lamport time up to which records were sent, by network.
    std::map<std::string, std::uint64_t> sent_up_to;
    bool busy = false;
    Duration pause{};  // the delay after a failure
    std::unique_ptr<Timer> again;
  };
  struct Spreading {
    std::string network;
    std::uint64_t time = 0;
    std::set<std::string> waiting;
    Function<void()> done;
    std::unique_ptr<Timer> limit;
  };
  struct Answer {
    std::string member;
    Endpoint to;
    std::vector<std::string> networks;
    bool own_only = false;
    bool ask_back = false;
  };

  bool IsSwarmd(const std::string& member) const;
  std::vector<std::string> AliveOn(const std::string& network) const;
  void RunNextExchange(const std::string& member);
  void RequestRecords(const std::string& member, const Known& known,
                      std::vector<std::string> networks);
  void Tell(const std::string& member, const Known& known);
  void Finish(const std::string& member, const Status& status);
  void OnRecordsSent(const std::string& member, const std::string& network, std::uint64_t time);
  void CompareWith(const std::string& network, bool engines, int tries);
  std::uint64_t DigestOf(const std::string& network);
  void RunAnswers();
  wire::BulkSync Message(const std::vector<std::string>& networks) const;
  void Send(const Endpoint& to, std::deque<std::string> pieces, wire::BulkSync message,
            Function<void(const Status&)> done);
  void SendPieces(const Endpoint& to, std::deque<std::string> pieces,
                  Function<void(const Status&)> done);
  void EndSpreading(const std::function<bool(const Spreading&)>& has_ended);

  Parts parts_;
  std::map<std::string, Contact> contacts_;
  std::list<Spreading> spreading_;
  std::deque<Answer> answers_;
  // Caches the messages that were sent last, because the next member usually gets the same
  // messages.
  struct SentMessages {
    std::string network;
    std::uint64_t after = 0;
    std::uint64_t changes = 0;
    std::vector<std::string> pieces;
  };
  SentMessages last_sent_;
  int answering_ = 0;
  int comparisons_ = 0;
  // Caches each network's digest, with the value of Tables::changes() at which it was computed.
  std::map<std::string, std::pair<std::uint64_t, std::uint64_t>> digests_;
};

}  // namespace swarm::gossip
