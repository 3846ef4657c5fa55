// The members of each network, and the tables of this member's networks. The class does no I/O:
// events from other members come in, and changes go out through Output.
//
// A record is shown (passed to Output::OnShown) while its owner is on the network and present. A
// member is present while it is alive, and after its death for as long as DeadMembers decides. A
// hidden record is kept for a while, so that it reappears when its owner does.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "gossip/participant.h"
#include "gossip/push_pull.h"
#include "lamport_clock.h"
#include "networkdb.pb.h"
#include "swarm/log.h"
#include "swarm/runtime.h"

namespace swarm::gossip {

struct Entry {
  std::string value;  // kept for a deleted entry too, because Docker Engines read it
  std::uint64_t time = 0;
  bool deleted = false;
  // True for this member's entries from before a restart, until they are written again.
  bool unclaimed = false;
  SteadyTime until;  // the expiry of a deleted or unclaimed entry
};
using Table = std::map<std::string, Entry, std::less<>>;

// One member on one network.
struct Attached {
  enum class State : std::uint8_t {
    kUnheard,  // the member has records here, but its join has not been reported yet
    kJoined,
    kLeft,
  };
  State state = State::kUnheard;
  std::uint64_t time = 0;
  SteadyTime until = SteadyTime::max();  // when this attachment is forgotten
  bool shown = false;
  std::map<std::string, Table, std::less<>> tables;
};

// Threading: [loop].
class Tables {
 public:
  class Output {
   public:
    virtual ~Output() = default;
    virtual void OnShown(const Record& record) = 0;
    virtual void OnHidden(const Record& record) = 0;
    // These send this member's events to the other members.
    virtual void Announce(const wire::NetworkEvent& event) = 0;
    virtual void Announce(const wire::TableEvent& event) = 0;
  };
  struct Network {
    bool attached = false;  // whether this member is on the network
    SteadyTime since;
    std::map<std::string, Attached, std::less<>> members;  // including this member
  };

  Tables(std::string self, const Clock& clock, Logger log, Output& output)
      : self_(std::move(self)),
        clock_(clock),
        log_(std::move(log)),
        output_(output),
        begun_(clock.SteadyNow()) {}

  // --- what this member does ---
  void Attach(const std::string& network);
  void Detach(const std::string& network);
  void Put(const Record& record);
  void Remove(const std::string& network, std::string_view table, const std::string& key);
  void EndRestore();

  // --- events from other members; each Apply returns whether the event is new ---
  bool Apply(const wire::NetworkEvent& event);
  bool Apply(const wire::TableEvent& event);
  void SeeTime(std::uint64_t time);  // advances the clock of the tables

  // --- the state of members ---
  void SetPresent(const std::string& member, bool present);
  // Drops a member that has left for good.
  void Forget(const std::string& member);
  // Drops expired state. Call it every few seconds.
  void Clean();

  // --- queries ---
  const std::map<std::string, Network>& networks() const { return networks_; }
  const Network* FindAttached(const std::string& network) const;
  // Returns whether the member may be reported to others as present.
  bool IsPresent(const std::string& member) const {
    return member == self_ || present_.contains(member);
  }
  std::vector<std::string> OthersOn(const std::string& network) const;
  // Returns the networks that this member and `member` are both on.
  std::vector<std::string> CommonWith(const std::string& member) const;
  std::vector<Record> Shown(const std::string& network) const;
  std::vector<Attachment> Attachments(bool own_only) const;
  std::uint64_t network_time() const { return network_clock_.now(); }
  std::uint64_t table_time() const { return table_clock_.now(); }
  // Returns a counter that grows with each change of the state that is sent to other members.
  std::uint64_t changes() const { return changes_; }
  std::uint64_t NextNetworkTime() { return network_clock_.Next(); }

 private:
  Attached& Own(Network& network) { return network.members[self_]; }
  // Returns the deadline by which this member must write its state from before a restart again.
  SteadyTime ClaimsEnd(SteadyTime since) const;
  void CorrectAttachment(const wire::NetworkEvent& event);
  void CorrectRecord(Network& network, const wire::TableEvent& event);
  void AnnounceAttachment(const std::string& network, Attached& own, bool joined);
  void AnnounceRecord(const std::string& network, const std::string& table, const std::string& key,
                      Entry& entry, wire::EventType type);
  void MarkDeleted(Entry& entry);
  void Leave(const std::string& network, const std::string& member, Attached& attached);
  void Show(const std::string& network, const std::string& member, Attached& attached);
  // Returns the entry, and creates it if necessary.
  Entry& At(Table& table, const std::string& key);
  void SetValue(Entry& entry, const std::string& value);
  bool HasRoom(std::size_t bytes);
  void Drop(Attached& attached);
  void CleanMember(const std::string& network, const std::string& member, Attached& attached);

  const std::string self_;
  const Clock& clock_;
  const Logger log_;
  Output& output_;
  const SteadyTime begun_;
  std::map<std::string, Network> networks_;
  std::set<std::string> present_;
  LamportClock network_clock_;
  LamportClock table_clock_;
  std::size_t bytes_ = 0;  // the size of all records
  std::size_t attachments_ = 0;
  std::uint64_t changes_ = 0;
  bool restored_ = false;
  bool full_reported_ = false;
};

}  // namespace swarm::gossip
