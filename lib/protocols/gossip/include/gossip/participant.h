// A member of the gossip cluster that Docker Engines form for their overlay networks. Members tell
// each other who lives, who is on which network, and the records of each network's tables.
// Protocol: memberlist with Docker's NetworkDB on top.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "gossip/transport.h"
#include "swarm/function.h"
#include "swarm/log.h"
#include "swarm/runtime.h"

namespace swarm::gossip {

// An entry of a table. Only its owner changes it; the value is opaque here.
struct Record {
  std::string network;  // the cluster's id of the network
  std::string table;    // "endpoint_table", "overlay_peer_table"
  std::string key;
  std::string value;
  std::string owner;  // the member's name; the participant sets it for its own

  friend bool operator==(const Record&, const Record&) = default;
};

struct KnownMember {
  std::string name;
  std::string address;  // "10.0.0.7"
  std::string meta;     // opaque, up to 512 bytes; engines have none
  bool alive = true;
  // It has not answered somebody, and has a few seconds to show that it lives.
  bool suspect = false;

  friend bool operator==(const KnownMember&, const KnownMember&) = default;
};

// Threading: [loop], the participant's own. They may call the participant.
class ParticipantEvents {
 public:
  virtual ~ParticipantEvents() = default;
  // A record of another member is new or has changed.
  virtual void OnRecord(const Record& record) = 0;
  // It is gone: deleted, its owner has left the network, or has been dead for long.
  virtual void OnRecordGone(const Record& record) = 0;
  // A member is new, is suspected, has died, or lives again.
  virtual void OnMember(const KnownMember& member) = 0;
  // A dead member's records are no longer shown. Also for one of Participant::Recall.
  virtual void OnExpired(const std::string& /*member*/) {}
  // The member at this address lives. `by_packet`: false if it has answered over a stream only, so
  // packets between the two are lost.
  virtual void OnAnswer(const std::string& /*address*/, bool /*by_packet*/) {}
  // The machine of a suspect member answers nothing, since that time at the latest. Not
  // `confirmed`: it is at an address of Participant::Meet, and this member has tried once.
  virtual void OnSilentMachine(const std::string& /*address*/, SteadyTime /*since*/,
                               bool /*confirmed*/) {}
  // Another member's Spread has brought the records of the events before this one. With true, that
  // member waits until Participant::ConfirmSpread is called with `id`.
  virtual bool OnSpread(std::uint64_t /*id*/) { return false; }
};

struct ParticipantOptions {
  std::string name;  // unique in the cluster, without '/'; the same after a restart if tasks run on
  std::string address;  // at which others reach this member
  std::uint16_t port = 7946;
  std::string meta;  // up to 500 bytes
  // How long the records of a member that has died are still shown, because perhaps it only
  // restarts.
  Duration patience = std::chrono::seconds(30);
};

// Threading: [loop].
class Participant {
 public:
  struct Parts {
    Loop& loop;
    const Clock& clock;
    std::unique_ptr<Random> random;
    std::unique_ptr<Transport> transport;
    Logger log;
  };
  // Begins to listen. An error says which port is taken.
  static Result<std::unique_ptr<Participant>> Make(Parts parts, ParticipantOptions options,
                                                   ParticipantEvents& events);
  virtual ~Participant() = default;

  // Keys of 16 bytes, the one to encrypt with first. Without any, nothing is sent or understood.
  virtual void SetKeys(std::vector<std::string> keys) = 0;
  // Addresses of others. They are asked until one answers, and again whenever this member is alone.
  virtual void Meet(std::vector<std::string> addresses) = 0;
  // Whether this member tries the machine of each suspect for some seconds, together with other
  // members. For that it connects to every member once a minute, to at most eight a second.
  virtual void ConfirmSilence(bool confirm) = 0;
  // From now on, the records of a dead member of this kind are shown while its machine answers,
  // unless its address is among `given_up`.
  virtual void KeepWhileMachinesAnswer(std::vector<std::string> given_up) = 0;
  // The machine of this dead member has answered in another way than at the port of gossip.
  virtual void NoteAnswer(const std::string& member) = 0;
  // Members from before a restart. They are looked for, and count as dead until they answer.
  virtual void Recall(const std::vector<KnownMember>& members) = 0;

  // Takes part in a network, and exchanges all records with its members.
  virtual void Attach(const std::string& network) = 0;
  // Own records of the network go with it.
  virtual void Detach(const std::string& network) = 0;
  // Writes a record of this member. A key is used for one value only, except to say that an
  // endpoint is no longer ready: engines misunderstand other changes.
  virtual void Put(Record record) = 0;
  virtual void Remove(const std::string& network, std::string_view table,
                      const std::string& key) = 0;
  // Sends the latest changes of a network to all its members directly. `done` runs when all have
  // taken them (see OnSpread), or after `at_most`.
  virtual void Spread(const std::string& network, Duration at_most, Function<void()> done) = 0;
  virtual void ConfirmSpread(std::uint64_t id) = 0;
  // Says that all networks and records that outlive a restart were attached and written again. What
  // else others know of this member is then deleted at once, and not only after 15 seconds.
  virtual void EndRestore() = 0;

  // Without this one.
  virtual std::vector<KnownMember> members() const = 0;
  // Names of others on a network.
  virtual std::vector<std::string> MembersOf(const std::string& network) const = 0;
  // What others have written, for comparing with what was made of it.
  virtual std::vector<Record> RecordsOf(const std::string& network) const = 0;

  // Says goodbye, so that others do not look for this member. Without it, others keep its records
  // for some seconds, and a restart under the same name goes unnoticed.
  virtual void Leave(Function<void()> done) = 0;
};

}  // namespace swarm::gossip
