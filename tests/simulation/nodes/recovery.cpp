#include "recovery.h"

#include <algorithm>
#include <chrono>

#include "swarmkit/v1/control.pb.h"

namespace swarm::nodes {
namespace {

using std::chrono::hours;
using std::chrono::minutes;
using std::chrono::seconds;

constexpr Duration kRecoveryTimeout = minutes(10);  // of virtual time

}  // namespace

const std::array<Counters::Named, 13> Counters::kAll = {{
    {"acknowledged", &Counters::acknowledged},
    {"unanswered", &Counters::unanswered},
    {"power_cuts", &Counters::power_cuts},
    {"power_cuts_of_all", &Counters::power_cuts_of_all},
    {"partitions", &Counters::partitions},
    {"disks_full", &Counters::disks_full},
    {"clock_errors", &Counters::clock_errors},
    {"months_off", &Counters::months_off},
    {"months_suspended", &Counters::months_suspended},
    {"forced_starts", &Counters::forced_starts},
    {"demotions", &Counters::demotions},
    {"promotions", &Counters::promotions},
    {"ended_by_themselves", &Counters::ended_by_themselves},
}};

void Counters::Add(const Counters& other) {
  for (const auto& [name, member] : kAll) this->*member += other.*member;
}

Recovery::Recovery(std::uint64_t seed) : seed_(seed), nodes_(seed, 3) {}

std::string Recovery::Run() {
  if (std::string wrong = FormCluster(); !wrong.empty()) return wrong;
  const std::uint64_t steps = 6 + Below(10);
  for (std::uint64_t step = 0; step < steps; ++step) {
    InjectFault();
    Write();
    nodes_.RunUntil([] { return false; }, seconds(1 + Below(40)));
    if (Below(3) == 0) PowerOnAll();
  }
  return Settle();
}

std::string Recovery::FormCluster() {
  // Simulate a force_new_cluster setting that was never removed after an old emergency.
  if (seed_ % 3 == 0) {
    nodes_.Configure(0, [this](config::NodeConfig& config) {
      ++counters_.forced_starts;
      config.node.force_new_cluster = true;
    });
  }
  nodes_.PowerOn(0);
  if (!nodes_.RunUntil([this] { return nodes_.ready(0); }, kRecoveryTimeout))
    return "the founder does not start: " + Describe();
  const auto clusters =
      nodes_.Ask<pb::ListClustersResponse>(0, "ListClusters", pb::ListClustersRequest());
  if (!clusters.ok()) return "no token: " + clusters.status().ToString();
  const std::string token = clusters->clusters(0).root_ca().join_tokens().manager();
  for (int at = 1; at < nodes_.size(); ++at) {
    nodes_.Configure(at, [token](config::NodeConfig& config) {
      config.join.address = AddressOf(0);
      config.join.token = token;
    });
    nodes_.PowerOn(at);
    if (!nodes_.RunUntil([this, at] { return nodes_.ready(at); }, kRecoveryTimeout))
      return NameOf(at) + " does not join: " + Describe();
  }
  return "";
}

void Recovery::InjectFault() {
  const int victim = AnyNode();
  switch (Below(8)) {
    case 0:
    case 1:
      ++counters_.power_cuts;
      return nodes_.PowerOff(victim);
    case 2:
      ++counters_.power_cuts_of_all;
      for (int at = 0; at < nodes_.size(); ++at) nodes_.PowerOff(at);
      return;
    case 3:
      ++counters_.partitions;
      for (int at = 0; at < nodes_.size(); ++at) {
        if (at != victim) nodes_.network().Partition(nodes_.host(victim), nodes_.host(at));
      }
      return;
    case 4:
      ++counters_.disks_full;
      return nodes_.host(victim).disk().SetCapacity(0);
    case 5: {
      ++counters_.clock_errors;
      const Duration error = seconds(Below(1200)) - seconds(600);
      nodes_.host(victim).JumpClock(error);
      clock_errors_[static_cast<std::size_t>(victim)] += error;
      return;
    }
    case 6:
      if (seed_ % 2 == 0) return ChangeRole();
      ++counters_.months_off;
      for (int at = 0; at < nodes_.size(); ++at) nodes_.PowerOff(at);
      return PassTime(hours(24) * 100);
    default:
      if (seed_ % 2 == 0) return ChangeRole();
      ++counters_.months_suspended;
      return PassTime(hours(24) * 100);
  }
}

void Recovery::PassTime(Duration time) {
  for (int at = 0; at < nodes_.size(); ++at) nodes_.host(at).JumpClock(time);
}

void Recovery::ChangeRole() {
  const int through = AnyNode();
  const auto listed =
      nodes_.Ask<pb::ListNodesResponse>(through, "ListNodes", pb::ListNodesRequest());
  if (!listed.ok()) return;
  const pb::Node& node =
      listed->nodes(static_cast<int>(Below(static_cast<std::uint64_t>(listed->nodes_size()))));
  SetRole(through, node, node.spec().desired_role() == pb::MANAGER ? pb::WORKER : pb::MANAGER);
}

void Recovery::PromoteAll() {
  for (int at = 0; at < nodes_.size(); ++at) {
    const auto listed = nodes_.Ask<pb::ListNodesResponse>(at, "ListNodes", pb::ListNodesRequest());
    if (!listed.ok()) continue;
    for (const pb::Node& node : listed->nodes()) {
      if (node.spec().desired_role() == pb::WORKER) SetRole(at, node, pb::MANAGER);
    }
    return;
  }
}

void Recovery::SetRole(int through, const pb::Node& node, pb::NodeRole role) {
  pb::UpdateNodeRequest request;
  request.set_node_id(node.id());
  *request.mutable_node_version() = node.meta().version();
  *request.mutable_spec() = node.spec();
  request.mutable_spec()->set_desired_role(role);
  if (!nodes_.Ask<pb::UpdateNodeResponse>(through, "UpdateNode", request).ok()) return;
  ++(role == pb::MANAGER ? counters_.promotions : counters_.demotions);
}

void Recovery::Write() {
  const int at = AnyNode();
  if (!nodes_.ready(at)) return;
  pb::CreateConfigRequest request;
  const std::string name = "c" + std::to_string(++config_count_);
  request.mutable_spec()->mutable_annotations()->set_name(name);
  request.mutable_spec()->set_data("x");
  if (nodes_.Ask<pb::CreateConfigResponse>(at, "CreateConfig", request).ok()) {
    ++counters_.acknowledged;
    acknowledged_.insert(name);
  } else {
    ++counters_.unanswered;
  }
}

void Recovery::PowerOnAll() {
  for (int at = 0; at < nodes_.size(); ++at) nodes_.PowerOn(at);
}

void Recovery::EndFaults() {
  nodes_.network().HealAll();
  for (int at = 0; at < nodes_.size(); ++at) {
    nodes_.host(at).disk().SetCapacity(UINT64_MAX);
    // Move all clocks forward to the latest clock, so that time never runs backwards.
    const Duration latest = *std::max_element(clock_errors_.begin(), clock_errors_.end());
    nodes_.host(at).JumpClock(latest - clock_errors_[static_cast<std::size_t>(at)]);
  }
  clock_errors_.fill({});
  PowerOnAll();
}

std::string Recovery::Settle() {
  EndFaults();
  std::string missing = "nothing was asked";
  const SteadyTime end = nodes_.simulation().Now() + kRecoveryTimeout;
  while (!missing.empty() && nodes_.simulation().Now() < end) {
    nodes_.RunUntil([] { return false; }, seconds(10));
    PromoteAll();
    missing.clear();
    for (int at = 0; at < nodes_.size() && missing.empty(); ++at) missing = FindProblem(at);
  }
  for (int at = 0; at < nodes_.size(); ++at)
    counters_.ended_by_themselves += nodes_.exit_error(at).empty() ? 0 : 1;
  return missing.empty() ? "" : missing + "; " + Describe();
}

// Returns what is wrong with a node, as a client sees it.
std::string Recovery::FindProblem(int at) {
  pb::CreateConfigRequest request;
  request.mutable_spec()->mutable_annotations()->set_name("after" +
                                                          std::to_string(++config_count_));
  request.mutable_spec()->set_data("x");
  const auto created = nodes_.Ask<pb::CreateConfigResponse>(at, "CreateConfig", request);
  if (!created.ok()) return NameOf(at) + " takes no write: " + created.status().ToString();
  const auto configs =
      nodes_.Ask<pb::ListConfigsResponse>(at, "ListConfigs", pb::ListConfigsRequest());
  if (!configs.ok()) return NameOf(at) + " does not answer: " + configs.status().ToString();
  std::set<std::string> there;
  for (const pb::Config& config : configs->configs())
    there.insert(config.spec().annotations().name());
  for (const std::string& name : acknowledged_) {
    if (!there.contains(name)) return NameOf(at) + " has lost " + name + ", which was acknowledged";
  }
  const auto listed = nodes_.Ask<pb::ListNodesResponse>(at, "ListNodes", pb::ListNodesRequest());
  if (!listed.ok()) return NameOf(at) + " does not list nodes: " + listed.status().ToString();
  int managers = 0;
  for (const pb::Node& node : listed->nodes()) {
    const bool up = node.status().state() == pb::NodeStatus::READY;
    const bool reached = node.manager_status().reachability() == pb::RaftMemberStatus::REACHABLE;
    managers += up && reached ? 1 : 0;
  }
  if (managers == nodes_.size() && listed->nodes_size() == nodes_.size()) return "";
  return NameOf(at) + " sees " + std::to_string(managers) + " working managers among " +
         std::to_string(listed->nodes_size()) + " nodes";
}

std::string Recovery::Describe() {
  std::string text;
  for (int at = 0; at < nodes_.size(); ++at) {
    text += (at == 0 ? "" : "; ") + NameOf(at) +
            (nodes_.ready(at) ? " is ready" : " is not ready") + ", start " +
            std::to_string(nodes_.starts(at));
    if (!nodes_.exit_error(at).empty()) text += ", ended with: " + nodes_.exit_error(at);
  }
  return text;
}

}  // namespace swarm::nodes
