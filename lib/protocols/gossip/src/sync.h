// Brings the tables of members into line over streams, besides the news that go round in packets:
// when this member is new on a network, when a member comes back, when changes must be everywhere
// at once, and every now and then with one member after the other.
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

// What is at the beginning of a member's meta if it runs this code, and not Docker's.
inline constexpr std::string_view kOwnKind = "swarmd/1\n";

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
    // Runs a callback of the user when nothing else is under way.
    Function<void(Function<void()>)> later;
  };
  explicit Sync(Parts parts) : parts_(std::move(parts)) {}

  // This member has attached to a network, which others are on already.
  void OnAttach(const std::string& network);
  void OnDetach(const std::string& network);
  // So long this member asks others on the network; later, those who are new ask.
  bool IsNewOn(const std::string& network) const;
  // Another one turns out to be on a network.
  void OnJoined(const std::string& member, const std::string& network);
  // It holds this member for alive, or did not until now.
  void OnKnows(const std::string& member) { contacts_[member].knows = true; }
  void OnMet(const std::string& member) { Work(member); }
  void OnReturned(const std::string& member);
  void OnRevived();
  void OnGone(const std::string& member);
  // Its records have been taken already.
  void OnBulkSync(const wire::BulkSync& message, const Endpoint& from);

  void Spread(const std::string& network, Duration at_most, Function<void()> done);
  // Compares each network with one member.
  void Compare();
  // Goes on with what could not be done.
  void Retry();

 private:
  struct Question {
    int asked = 0;
    SteadyTime next;
  };
  // What another member is to be told and asked, one after the other.
  struct Contact {
    bool knows = false;                   // it holds this member for alive
    bool was_away = false;                // and may have forgotten its own records
    std::map<std::string, Question> ask;  // networks whose records it is asked for
    std::set<std::string> tell;           // networks of which it is told this member's records
    std::map<std::string, std::uint64_t> told;  // the time up to which it was, by network
    bool busy = false;
    Duration pause{};  // after a failure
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

  bool IsOwnKind(const std::string& member) const;
  std::vector<std::string> AliveOn(const std::string& network) const;
  void Work(const std::string& member);
  void Ask(const std::string& member, const Known& known, std::vector<std::string> networks);
  void Tell(const std::string& member, const Known& known);
  void Finish(const std::string& member, const Status& status);
  void OnTold(const std::string& member, const std::string& network, std::uint64_t time);
  void CompareWith(const std::string& network, bool engines, int tries);
  std::uint64_t DigestOf(const std::string& network);
  void RunAnswers();
  wire::BulkSync Message(const std::vector<std::string>& networks) const;
  void Send(const Endpoint& to, std::deque<std::string> pieces, wire::BulkSync message,
            Function<void(const Status&)> done);
  void SendPieces(const Endpoint& to, std::deque<std::string> pieces,
                  Function<void(const Status&)> done);
  void EndSpreading(const std::function<bool(const Spreading&)>& over);

  Parts parts_;
  std::map<std::string, Contact> contacts_;
  std::list<Spreading> spreading_;
  std::deque<Answer> answers_;
  // What the last one was told: usually the next one is told the same.
  struct Told {
    std::string network;
    std::uint64_t after = 0;
    std::uint64_t changes = 0;
    std::vector<std::string> pieces;
  };
  Told last_told_;
  int answering_ = 0;
  int comparisons_ = 0;
  // By network, with the changes that they belong to.
  std::map<std::string, std::pair<std::uint64_t, std::uint64_t>> digests_;
};

}  // namespace swarm::gossip
