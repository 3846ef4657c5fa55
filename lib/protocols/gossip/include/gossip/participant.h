// A member of the gossip cluster that Docker Engines form for their overlay networks. Members tell
// each other which members are alive and on which networks, and the records of each network's
// tables.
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

// An entry of a table. A record is "shown" to the caller from OnRecord until OnRecordGone. Only the
// member that wrote it, its owner, changes it; the value is opaque here.
struct Record {
  std::string network;  // the cluster's id of the network
  std::string table;    // "endpoint_table", "overlay_peer_table"
  std::string key;
  std::string value;
  std::string owner;  // the owning member's name; Put sets it

  friend bool operator==(const Record&, const Record&) = default;
};

struct KnownMember {
  std::string name;
  std::string address;  // "10.0.0.7"
  std::string meta;     // opaque, up to 512 bytes; engines have none
  bool alive = true;
  // True if the member has not answered a ping, and has a few seconds to show that it is alive.
  bool suspect = false;

  friend bool operator==(const KnownMember&, const KnownMember&) = default;
};

// Threading: [loop], the participant's own. These callbacks may call the participant.
class ParticipantEvents {
 public:
  virtual ~ParticipantEvents() = default;
  // A record of another member is new or has changed.
  virtual void OnRecord(const Record& record) = 0;
  // A record is gone: it was deleted, or its owner has left the network or has long been dead.
  virtual void OnRecordGone(const Record& record) = 0;
  // A member is new, is suspected, has died, or lives again.
  virtual void OnMember(const KnownMember& member) = 0;
  // A dead member's records are no longer shown. This is also called for members given to
  // Participant::Recall.
  virtual void OnExpired(const std::string& /*member*/) {}
  // The member at this address is alive. `by_packet` is false if it has answered only over a
  // stream, which means that packets between the two members are lost.
  virtual void OnAnswer(const std::string& /*address*/, bool /*by_packet*/) {}
  // The machine of a suspect member has been unreachable since `since`, or longer. If `confirmed`
  // is false, this member has tried to connect only once. Such early reports are made only for the
  // addresses given to Participant::Meet.
  virtual void OnSilentMachine(const std::string& /*address*/, SteadyTime /*since*/,
                               bool /*confirmed*/) {}
  // The preceding events came from another member's call of Participant::Spread. If this returns
  // true, that member waits until Participant::ConfirmSpread is called with `id`.
  virtual bool OnSpread(std::uint64_t /*id*/) { return false; }
};

struct ParticipantOptions {
  // Unique in the cluster, and without '/'. It must survive a restart if tasks keep running.
  std::string name;
  std::string address;  // the address at which other members reach this member
  std::uint16_t port = 7946;
  std::string meta;  // up to 500 bytes
  // How long a dead member's records are still shown, in case the member is only restarting.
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

  // Sets the keys, of 16 bytes each. The first key encrypts. Without keys, no message is sent or
  // read.
  virtual void SetKeys(std::vector<std::string> keys) = 0;
  // Sets the addresses of other members to join. They are tried until a member answers, and again
  // whenever this member is alone.
  virtual void Meet(std::vector<std::string> addresses) = 0;
  // Sets whether this member confirms that a suspect's machine is unreachable. To confirm that,
  // this member and some others try to connect to the machine for a few seconds. With `confirm`,
  // this member also connects to every member once a minute (to at most eight a second), to learn
  // which members a firewall always blocks.
  virtual void ConfirmSilence(bool confirm) = 0;
  // From now on, a dead swarmd member's records are shown while its machine accepts or refuses
  // connections, because its tasks may still run. This does not apply to the addresses in
  // `given_up`.
  virtual void KeepWhileMachinesAnswer(std::vector<std::string> given_up) = 0;
  // Records that this dead member's machine is up, because it has answered on some other port.
  virtual void NoteAnswer(const std::string& member) = 0;
  // Adds the members known before a restart. They are searched for, and count as dead until they
  // answer.
  virtual void Recall(const std::vector<KnownMember>& members) = 0;

  // Joins a network, and exchanges all records with its members.
  virtual void Attach(const std::string& network) = 0;
  // Leaves the network, and deletes this member's records in it.
  virtual void Detach(const std::string& network) = 0;
  // Writes a record of this member. Do not change a key's value, except to say that an endpoint is
  // no longer ready: Docker Engines misread other changes.
  virtual void Put(Record record) = 0;
  virtual void Remove(const std::string& network, std::string_view table,
                      const std::string& key) = 0;
  // Sends the latest changes of a network to all its members directly. `done` runs when all have
  // confirmed them (see OnSpread), or after `at_most`.
  virtual void Spread(const std::string& network, Duration at_most, Function<void()> done) = 0;
  virtual void ConfirmSpread(std::uint64_t id) = 0;
  // Declares that all networks and records that survive a restart have been attached and written
  // again. Any other state that the cluster has of this member is then deleted at once, instead of
  // after 15 seconds.
  virtual void EndRestore() = 0;

  // Returns the other members.
  virtual std::vector<KnownMember> members() const = 0;
  // Returns the names of the other members on a network.
  virtual std::vector<std::string> MembersOf(const std::string& network) const = 0;
  // Returns the records of other members, so that the caller can check its derived state.
  virtual std::vector<Record> RecordsOf(const std::string& network) const = 0;

  // Announces that this member leaves, so that others do not search for it. Without this call, they
  // keep its records for some seconds, and a restart under the same name goes unnoticed.
  virtual void Leave(Function<void()> done) = 0;
};

}  // namespace swarm::gossip
