// Distinguishes a machine that is off from a member that is busy or restarting. The kernel of such
// a member still accepts or refuses a connection.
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

  // Sets the addresses whose machines get one connection attempt when their member is suspected.
  void SetWatched(const std::vector<std::string>& addresses);
  // See Participant::ConfirmSilence.
  void SetConfirming(bool confirming);

  void OnChanged(const Known& known);
  void OnGone(const Known& known) { paths_.erase(known.member.name); }
  void OnSecond();
  // Tries to connect once. `done` gets kSilentMachine if the machine neither accepts nor refuses.
  void Connect(const std::string& name, const Endpoint& to, Function<void(Code)> done);
  // Acts as a witness: tries to connect to a machine for another member, and answers with the
  // outcome.
  void OnQuestion(const IndirectPing& question, Function<void(std::string)> answer);

 private:
  // Tracks whether connections get through to a member. Behind a firewall, a missing answer would
  // prove nothing.
  struct Path {
    SteadyTime due;
    int credit = 0;  // the number of further failures until the path counts as closed
  };
  struct Probe {
    Endpoint endpoint;
    SteadyTime since;
    bool confirms = false;
    int round = 0;
    // The number of answers that this round still awaits. The round's timer counts as one.
    int awaited = 0;
    int witnesses = 0;  // members that found the machine unreachable in this round
    std::unique_ptr<Timer> timer;
  };

  void BeginRound(const std::string& name);
  // Counts one more attempt of the current round, and returns the callback for its outcome.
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
