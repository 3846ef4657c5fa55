// Decides how long the records of a dead gossip member are still *shown*, which means reported
// through ParticipantEvents (participant.h). Normally they are shown for the duration `patience`
// after its death. But if only the member's daemon has exited, its tasks keep running. So a member
// can be *kept*: its records are then shown for as long as its machine answers. A machine answers
// if it accepts or refuses a connection.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "gossip/push_pull.h"
#include "machine_prober.h"

namespace swarm::gossip {

// Threading: [loop].
class DeadMembers {
 public:
  using Show = Function<void(const Member& member, bool shown)>;

  DeadMembers(const Clock& clock, MachineProber& machines, Duration patience, Show show);

  // See Participant::KeepWhileMachinesAnswer.
  void KeepWhileMachinesAnswer(const std::vector<std::string>& given_up);
  // Adds a dead member whose records are currently shown.
  void Add(const Member& member);
  // Adds a dead member that another member has reported. Its records are shown once its machine has
  // answered.
  void AddUnconfirmed(const Member& member);
  void NoteAnswer(const std::string& name);
  void Remove(const std::string& name) { entries_.erase(name); }
  // Returns the dead members whose machines answer. They are reported to other members, because a
  // member that started after their death does not know them.
  std::vector<Member> Answering() const;
  void OnSecond();

 private:
  struct Entry {
    Member member;
    SteadyTime died;
    SteadyTime answered;
    SteadyTime next_probe;
    bool shown = false;
  };

  bool MayBeKept(const Member& member) const;
  void Probe(Entry& entry);

  const Clock& clock_;
  MachineProber& machines_;
  const Duration patience_;
  Show show_;
  // The addresses of the machines whose members are not kept. Until KeepWhileMachinesAnswer sets
  // this field, no member is kept.
  std::optional<std::set<std::string>> given_up_;
  std::map<std::string, Entry> entries_;  // by name
};

}  // namespace swarm::gossip
