// Pings one member after the other to see whether it is alive, and answers the pings of others.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "messages.h"
#include "messenger.h"
#include "roster.h"
#include "swarm/function.h"
#include "swarm/runtime.h"

namespace swarm::gossip {

// Threading: [loop].
class Prober {
 public:
  // See ParticipantEvents::OnAnswer.
  using OnAnswer = Function<void(const std::string& address, bool by_packet)>;

  Prober(Loop& loop, const Clock& clock, Random& random, Messenger& messenger, Roster& roster,
         OnAnswer on_answer);

  void OnPing(const Endpoint& from, const Ping& ping);
  // Returns the answer to a ping that came over a stream, or an empty string for no answer.
  std::string OnQuestion(const Ping& ping) const;
  void OnIndirectPing(const Endpoint& from, const IndirectPing& ping);
  void OnAck(std::uint32_t number);
  void OnNack(std::uint32_t number);

 private:
  // The probe that is under way.
  struct Probe {
    std::uint32_t number = 0;
    std::string name;
    Endpoint endpoint;
    std::uint32_t incarnation = 0;
    bool has_stream = false;  // the member answers pings over streams
    SteadyTime begun;
    Duration limit{};
    int awaited_nacks = 0;
    int nacks = 0;
    bool answered = false;
    bool answered_stream = false;
  };
  // An indirect ping that this member performs for another member.
  struct RelayedPing {
    Endpoint asker;
    std::uint32_t number = 0;
    std::unique_ptr<Timer> nack;
    std::unique_ptr<Timer> end;
  };

  Endpoint OwnEndpoint() const;
  void Next();
  void PingIndirectly();
  void FinishProbe();
  void Arm(Duration since_begin, void (Prober::*step)());

  Loop& loop_;
  const Clock& clock_;
  Messenger& messenger_;
  Roster& roster_;
  OnAnswer on_answer_;
  std::uint32_t last_number_;
  Probe probe_;
  std::unique_ptr<Timer> timer_;
  std::map<std::uint32_t, RelayedPing> relayed_pings_;
};

}  // namespace swarm::gossip
