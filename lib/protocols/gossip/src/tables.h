// Who is on which network, and what the tables of this member's networks say. It knows nothing of
// sockets: what others say comes in, and what has changed goes out.
//
// A record is shown while its owner is on the network and present. Others keep it for a while, so
// that it is there again when the owner is.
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
  std::string value;  // also of one that is deleted: engines read it
  std::uint64_t time = 0;
  bool deleted = false;
  // Own ones from before a restart, until they are written again.
  bool unclaimed = false;
  SteadyTime until;  // of one that is deleted or unclaimed
};
using Table = std::map<std::string, Entry, std::less<>>;

// One member on one network.
struct Attached {
  enum class State : std::uint8_t {
    kUnheard,  // there are records of it, but nobody has said yet that it is on the network
    kJoined,
    kLeft,
  };
  State state = State::kUnheard;
  std::uint64_t time = 0;
  SteadyTime until = SteadyTime::max();  // then this is forgotten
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
    // Events of this member, for others.
    virtual void Announce(const wire::NetworkEvent& event) = 0;
    virtual void Announce(const wire::TableEvent& event) = 0;
  };
  struct Network {
    bool attached = false;  // this member
    SteadyTime since;
    std::map<std::string, Attached, std::less<>> members;  // with this one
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

  // --- what others say. Whether it is news ---
  bool Apply(const wire::NetworkEvent& event);
  bool Apply(const wire::TableEvent& event);
  void SeeTime(std::uint64_t time);  // of tables

  // --- how members do ---
  void SetPresent(const std::string& member, bool present);
  // It has left for good.
  void Forget(const std::string& member);
  // Every few seconds: drops what is out of date.
  void Clean();

  // --- what is known ---
  const std::map<std::string, Network>& networks() const { return networks_; }
  const Network* FindAttached(const std::string& network) const;
  // Whether others may be told that it is there.
  bool IsPresent(const std::string& member) const {
    return member == self_ || present_.contains(member);
  }
  std::vector<std::string> OthersOn(const std::string& network) const;
  // Of this member and the other one.
  std::vector<std::string> CommonWith(const std::string& member) const;
  std::vector<Record> Shown(const std::string& network) const;
  std::vector<Attachment> Attachments(bool own_only) const;
  std::uint64_t network_time() const { return network_clock_.now(); }
  std::uint64_t table_time() const { return table_clock_.now(); }
  // Grows with each change of what others may be told.
  std::uint64_t changes() const { return changes_; }
  std::uint64_t NextNetworkTime() { return network_clock_.Next(); }

 private:
  Attached& Own(Network& network) { return network.members[self_]; }
  // Until when what others know of this member may still be written again.
  SteadyTime ClaimsEnd(SteadyTime since) const;
  void CorrectAttachment(const wire::NetworkEvent& event);
  void CorrectRecord(Network& network, const wire::TableEvent& event);
  void AnnounceAttachment(const std::string& network, Attached& own, bool joined);
  void AnnounceRecord(const std::string& network, const std::string& table, const std::string& key,
                      Entry& entry, wire::EventType type);
  void MarkDeleted(Entry& entry);
  void Leave(const std::string& network, const std::string& member, Attached& attached);
  void Show(const std::string& network, const std::string& member, Attached& attached);
  // The entry, new or not.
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
  std::size_t bytes_ = 0;  // of others' records
  std::size_t attachments_ = 0;
  std::uint64_t changes_ = 0;
  bool restored_ = false;
  bool full_reported_ = false;
};

}  // namespace swarm::gossip
