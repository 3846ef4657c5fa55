// Decides for how long the records of a dead member are shown. Its tasks run on if only its program
// has ended, and its machine then still refuses or accepts connections.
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
  // Its records are shown at present.
  void Add(const Member& member);
  // Another member has told of it. Its records are shown once its machine has answered.
  void AddUnconfirmed(const Member& member);
  void NoteAnswer(const std::string& name);
  void Remove(const std::string& name) { entries_.erase(name); }
  // Those whose machines answer, for members that have started since they died.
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
  std::optional<std::set<std::string>> given_up_;  // without it, no member is kept
  std::map<std::string, Entry> entries_;           // by name
};

}  // namespace swarm::gossip
