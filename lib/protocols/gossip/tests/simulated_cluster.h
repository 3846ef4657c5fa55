// Members of a gossip cluster in virtual time, and what each should know of the others.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "gossip/participant.h"
#include "simulated_network.h"
#include "swarm/simulation.h"

namespace swarm::gossip {

// One member's values, by table and key.
using OwnRecords = std::map<std::pair<std::string, std::string>, std::string>;
// The records of all members, as hashes of their keys and values, because these clusters are large.
using RecordHashes = std::unordered_map<std::size_t, std::size_t>;

// One member, with the state that its events have reported. Threading: the simulation's thread.
class SimulatedMember final : public ParticipantEvents {
 public:
  SimulatedMember(SimulatedNetwork& network, Machine& machine, std::string name,
                  std::string address);
  ~SimulatedMember() override;

  void Start(const std::vector<std::string>& keys, const std::vector<std::string>& others);
  // Stops without telling the others, as in a crash or a restart.
  void Stop();
  // Announces that the member leaves, and stops it for good.
  void Leave();
  bool running() const { return participant_ != nullptr; }
  bool has_left() const { return left_; }
  Participant& operator*() { return *participant_; }
  Participant* operator->() { return participant_.get(); }

  void Attach(const std::string& network_id);
  void Detach(const std::string& network_id);
  void Put(const std::string& network_id, const std::string& table, const std::string& key,
           const std::string& value);
  void Remove(const std::string& network_id, const std::string& table, const std::string& key);

  // Returns the records that this member has written, by network.
  const std::map<std::string, OwnRecords>& own() const { return own_; }
  // Returns the network's records, as events have reported them to this member.
  const RecordHashes& ReportedRecords(const std::string& network_id) const;
  bool Knows(const Record& record) const;

  void OnRecord(const Record& record) override;
  void OnRecordGone(const Record& record) override;
  void OnMember(const KnownMember& member) override;
  void OnSilentMachine(const std::string& at, SteadyTime /*since*/, bool confirmed) override {
    silent_machines += at + (confirmed ? " confirmed;" : ";");
  }
  bool OnSpread(std::uint64_t id) override {
    if (unconfirmed) unconfirmed->push_back(id);
    return unconfirmed.has_value();
  }

  const std::string name;
  const std::string address;
  std::map<std::string, bool> alive;  // members, as events have said
  std::string silent_machines;
  int deaths = 0;
  int records_gone = 0;
  // If set, the ids from OnSpread are collected here instead of being confirmed.
  std::optional<std::vector<std::uint64_t>> unconfirmed;

 private:
  SimulatedNetwork& network_;
  Machine& machine_;
  std::unique_ptr<Loop> loop_;
  std::unique_ptr<Participant> participant_;
  std::map<std::string, OwnRecords> own_;
  std::map<std::string, RecordHashes> reported_;
  bool left_ = false;
};

class SimulatedCluster {
 public:
  SimulatedCluster(std::uint64_t seed, int members);

  Simulation& sim() { return simulation_; }
  SimulatedNetwork& network() { return network_; }
  SimulatedMember& operator[](int number) { return *members_[static_cast<std::size_t>(number)]; }
  int size() const { return static_cast<int>(members_.size()); }
  SimulatedMember& Add(const std::string& name, const std::string& address);

  void Start(int number) { Start((*this)[number]); }
  void Start(SimulatedMember& member);
  void StartAll();
  void SetKeys(std::vector<std::string> keys);

  // Returns whether all running members know each other and all records. `why` gets the difference.
  bool AllAgree(std::string* why = nullptr) const;
  // Runs until AllAgree holds. Returns the virtual time that took, or nothing after `limit`.
  std::optional<Duration> UntilAllAgree(Duration limit);

 private:
  bool IsActive(const SimulatedMember& member) const {
    return member.running() && !member.has_left();
  }
  // Returns the records that the running members have written.
  std::map<std::string, RecordHashes> WrittenRecords() const;
  // Describes a record that the member wrongly has or lacks.
  std::string DescribeMismatch(SimulatedMember& member, const std::string& network_id) const;

  Simulation simulation_;
  SimulatedNetwork network_;
  std::vector<std::string> keys_ = {std::string(16, 'a'), std::string(16, 'b'),
                                    std::string(16, 'c')};
  std::vector<std::unique_ptr<SimulatedMember>> members_;
};

}  // namespace swarm::gossip
