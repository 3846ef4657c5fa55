// Tells a machine that is off from a member that is busy or restarts. The kernel of such a member
// still accepts or refuses a connection.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "messages.h"
#include "messenger.h"
#include "roster.h"
#include "swarm/function.h"
#include "swarm/runtime.h"

namespace swarm::gossip {

// Threading: [loop].
class MachineProber {
 public:
  // See ParticipantEvents::OnSilentMachine.
  using OnSilent = Function<void(const std::string& address, SteadyTime since, bool confirmed)>;

  MachineProber(Loop& loop, const Clock& clock, Messenger& messenger, Roster& roster,
                OnSilent on_silent);

  // The machines of these are tried once when their members are suspected.
  void SetWatched(const std::vector<std::string>& addresses);
  // See Participant::ConfirmSilence.
  void SetConfirming(bool confirming);

  void OnChanged(const Known& known);
  void OnGone(const Known& known) { paths_.erase(known.member.name); }
  void OnSecond();
  // One attempt. `done` gets kSilentMachine if the machine neither accepts nor refuses.
  void Connect(const std::string& name, const Endpoint& to, Function<void(Code)> done);
  // Another member wants this one as a witness.
  void OnQuestion(const IndirectPing& question, Function<void(std::string)> answer);

 private:
  // Whether connections get through to a member. Behind a firewall, silence would mean nothing.
  struct Path {
    SteadyTime due;
    int credit = 0;  // failures after which it no longer counts as open
  };
  struct Probe {
    Endpoint endpoint;
    SteadyTime since;
    bool confirms = false;
    int round = 0;
    int awaited = 0;    // answers of this round, and its timer
    int witnesses = 0;  // that have found it silent in this round
    std::unique_ptr<Timer> timer;
  };

  void BeginRound(const std::string& name);
  // Returns what to call with the outcome of one attempt of the present round.
  Function<void(bool answers, bool witnessed)> Await(const std::string& name);
  void EndRound(const std::string& name);

  Loop& loop_;
  const Clock& clock_;
  Messenger& messenger_;
  Roster& roster_;
  OnSilent on_silent_;
  std::set<std::string> watched_;
  bool confirming_ = false;
  std::map<std::string, Path> paths_;                     // by member
  std::map<std::string, std::shared_ptr<Probe>> probes_;  // by member
};

}  // namespace swarm::gossip
