// One seeded run of a cluster of three managers whose configurations still have the settings for
// their first start. Power, network, disks and clocks fail in any order. Then the faults end, and
// every node must answer again without help, with all acknowledged writes. In every second run,
// managers are demoted and promoted meanwhile. In the other runs months pass. Role changes and long
// absences are kept apart, because a demoted node could not renew an expired certificate by itself.
#pragma once

#include <array>
#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "nodes.h"
#include "swarmkit/v1/objects.pb.h"

namespace swarm::nodes {

namespace pb = ::docker::swarmkit::v1;

struct Counters {
  std::uint64_t acknowledged = 0;
  std::uint64_t unanswered = 0;
  std::uint64_t power_cuts = 0;
  std::uint64_t power_cuts_of_all = 0;
  std::uint64_t partitions = 0;
  std::uint64_t disks_full = 0;
  std::uint64_t clock_errors = 0;
  std::uint64_t months_off = 0;        // powered off for longer than a certificate lives
  std::uint64_t months_suspended = 0;  // suspended for as long; the processes then continue
  std::uint64_t forced_starts = 0;     // with --force-new-cluster still set
  std::uint64_t demotions = 0;
  std::uint64_t promotions = 0;
  std::uint64_t ended_by_themselves = 0;

  using Named = std::pair<std::string_view, std::uint64_t Counters::*>;
  static const std::array<Named, 13> kAll;
  void Add(const Counters& other);
};

class Recovery {
 public:
  explicit Recovery(std::uint64_t seed);
  // Returns what went wrong, or "".
  std::string Run();
  const Counters& counters() const { return counters_; }

 private:
  std::string FormCluster();
  void InjectFault();
  void Write();
  void PowerOnAll();
  void EndFaults();
  std::string Settle();
  std::string FindProblem(int at);
  std::string Describe();
  void PassTime(Duration time);
  void ChangeRole();
  void PromoteAll();
  void SetRole(int through, const pb::Node& node, pb::NodeRole role);
  std::uint64_t Below(std::uint64_t limit) { return nodes_.simulation().random().Below(limit); }
  int AnyNode() { return static_cast<int>(Below(static_cast<std::uint64_t>(nodes_.size()))); }

  const std::uint64_t seed_;
  Counters counters_;
  std::set<std::string> acknowledged_;
  std::uint64_t config_count_ = 0;
  std::array<Duration, 3> clock_errors_{};
  Nodes nodes_;
};

}  // namespace swarm::nodes
