#include "simulated_cluster.h"

#include <chrono>
#include <utility>

#include "swarm/check.h"

namespace swarm::gossip {
namespace {

using namespace std::chrono_literals;

std::string AddressOf(int number) {
  return "10.1." + std::to_string(number / 250) + "." + std::to_string(number % 250 + 1);
}

std::size_t HashOfText(const std::string& text) { return std::hash<std::string>()(text); }
std::size_t KeyHashOf(const Record& record) {
  return HashOfText(record.owner + "/" + record.table + "/" + record.key);
}

}  // namespace

SimulatedMember::SimulatedMember(SimulatedNetwork& network, Machine& machine, std::string own_name,
                                 std::string own_address)
    : name(std::move(own_name)),
      address(std::move(own_address)),
      network_(network),
      machine_(machine) {}

SimulatedMember::~SimulatedMember() { Stop(); }

void SimulatedMember::Start(const std::vector<std::string>& keys,
                            const std::vector<std::string>& others) {
  Runtime& runtime = machine_.runtime();
  loop_ = runtime.NewLoop("gossip", LoopKind::kShared);
  ParticipantOptions options;
  options.name = name;
  options.address = address;
  auto made = Participant::Make({*loop_, runtime.clock(), runtime.NewRandom(),
                                 network_.NewTransport(*loop_, {address}), Logger()},
                                std::move(options), *this);
  SWARM_CHECK(made.ok(), made.status().message().c_str());
  participant_ = *std::move(made);
  participant_->SetKeys(keys);
  participant_->Meet(others);
  // Restore the records, as a node does that has its tasks on disk.
  for (const auto& [id, records] : std::exchange(own_, {})) {
    Attach(id);
    for (const auto& [place, value] : records) Put(id, place.first, place.second, value);
  }
}

void SimulatedMember::Stop() {
  if (loop_) loop_->Stop();
  participant_.reset();
  loop_.reset();
  reported_.clear();
  alive.clear();
}

void SimulatedMember::Leave() {
  participant_->Leave([this] { left_ = true; });
}

void SimulatedMember::Attach(const std::string& network_id) {
  own_[network_id];
  participant_->Attach(network_id);
}

void SimulatedMember::Detach(const std::string& network_id) {
  own_.erase(network_id);
  reported_.erase(network_id);
  participant_->Detach(network_id);
}

void SimulatedMember::Put(const std::string& network_id, const std::string& table,
                          const std::string& key, const std::string& value) {
  own_[network_id][{table, key}] = value;
  participant_->Put({network_id, table, key, value, ""});
}

void SimulatedMember::Remove(const std::string& network_id, const std::string& table,
                             const std::string& key) {
  own_[network_id].erase({table, key});
  participant_->Remove(network_id, table, key);
}

const RecordHashes& SimulatedMember::ReportedRecords(const std::string& network_id) const {
  static const RecordHashes none;
  const auto found = reported_.find(network_id);
  return found == reported_.end() ? none : found->second;
}

bool SimulatedMember::Knows(const Record& record) const {
  const RecordHashes& told = ReportedRecords(record.network);
  const auto found = told.find(KeyHashOf(record));
  return found != told.end() && found->second == HashOfText(record.value);
}

void SimulatedMember::OnRecord(const Record& record) {
  reported_[record.network][KeyHashOf(record)] = HashOfText(record.value);
}

void SimulatedMember::OnRecordGone(const Record& record) {
  ++records_gone;
  reported_[record.network].erase(KeyHashOf(record));
}

void SimulatedMember::OnMember(const KnownMember& member) {
  deaths += member.alive ? 0 : 1;
  alive[member.name] = member.alive;
}

SimulatedCluster::SimulatedCluster(std::uint64_t seed, int members)
    : simulation_(seed), network_(simulation_) {
  for (int i = 0; i < members; ++i) Add("m" + std::to_string(i), AddressOf(i));
}

SimulatedMember& SimulatedCluster::Add(const std::string& name, const std::string& address) {
  members_.push_back(
      std::make_unique<SimulatedMember>(network_, simulation_.AddMachine(name), name, address));
  return *members_.back();
}

void SimulatedCluster::Start(SimulatedMember& member) {
  member.Start(keys_, {AddressOf(0), AddressOf(1), AddressOf(2)});
}

void SimulatedCluster::StartAll() {
  for (const auto& member : members_) Start(*member);
}

void SimulatedCluster::SetKeys(std::vector<std::string> keys) {
  keys_ = std::move(keys);
  for (const auto& member : members_) {
    if (member->running()) (*member)->SetKeys(keys_);
  }
}

std::map<std::string, RecordHashes> SimulatedCluster::WrittenRecords() const {
  std::map<std::string, RecordHashes> out;
  for (const auto& member : members_) {
    if (!IsActive(*member)) continue;
    for (const auto& [id, own] : member->own()) {
      for (const auto& [place, value] : own) {
        out[id][KeyHashOf({id, place.first, place.second, "", member->name})] = HashOfText(value);
      }
    }
  }
  return out;
}

std::string SimulatedCluster::DescribeMismatch(SimulatedMember& member,
                                               const std::string& network_id) const {
  std::map<std::string, const SimulatedMember*> by_name;
  for (const auto& other : members_) {
    if (IsActive(*other) && other.get() != &member) by_name[other->name] = other.get();
  }
  for (const Record& record : member->RecordsOf(network_id)) {
    const std::string name = record.owner + "/" + record.table + "/" + record.key;
    const auto owner = by_name.find(record.owner);
    if (owner == by_name.end()) return name + " has no owner";
    const auto own = owner->second->own().find(network_id);
    if (own == owner->second->own().end()) return name + " is of one who is not there";
    if (!own->second.contains({record.table, record.key})) return name + " is not there";
  }
  for (const auto& [name, other] : by_name) {
    const auto own = other->own().find(network_id);
    if (own == other->own().end()) continue;
    for (const auto& [place, value] : own->second) {
      if (!member.Knows({network_id, place.first, place.second, value, name})) {
        return name + "/" + place.first + "/" + place.second + " is missing";
      }
    }
  }
  return "nothing is wrong with what it says, only with its events";
}

bool SimulatedCluster::AllAgree(std::string* why) const {
  const auto differs = [why](const std::string& text) {
    if (why != nullptr) *why = text;
    return false;
  };
  std::size_t there = 0;
  std::map<std::string, std::size_t> written;
  for (const auto& member : members_) {
    if (!IsActive(*member)) continue;
    ++there;
    for (const auto& [id, own] : member->own()) written[id] += own.size();
  }
  // Compare the counts first, because comparing everything is slow.
  for (const auto& member : members_) {
    if (!IsActive(*member)) continue;
    std::size_t alive = 1;
    for (const auto& [name, lives] : member->alive) alive += lives ? 1 : 0;
    if (alive != there) {
      return differs(member->name + " knows " + std::to_string(alive) + " of " +
                     std::to_string(there) + " members");
    }
    for (const auto& [id, own] : member->own()) {
      const std::size_t known = member->ReportedRecords(id).size() + own.size();
      if (known == written[id]) continue;
      if (why == nullptr) return false;
      return differs(member->name + " knows " + std::to_string(known) + " of " +
                     std::to_string(written[id]) + " records of " + id + ": " +
                     DescribeMismatch(*member, id));
    }
  }
  const auto truth = WrittenRecords();
  for (const auto& member : members_) {
    if (!IsActive(*member)) continue;
    for (const auto& [id, own] : member->own()) {
      for (const auto& [place, value] : member->ReportedRecords(id)) {
        const auto found = truth.at(id).find(place);
        if (found == truth.at(id).end() || found->second != value) {
          return differs(member->name + " has an old record of " + id);
        }
      }
    }
  }
  return true;
}

std::optional<Duration> SimulatedCluster::UntilAllAgree(Duration limit) {
  const SteadyTime begin = simulation_.Now();
  while (!AllAgree()) {
    if (simulation_.Now() - begin > limit) return std::nullopt;
    simulation_.RunFor(100ms);
  }
  return simulation_.Now() - begin;
}

}  // namespace swarm::gossip
