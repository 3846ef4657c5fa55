// Finds what is wrong in the cluster: with services, jobs, updates, nodes, networks and
// certificates.
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include "leader_facts.h"
#include "swarm/problems.h"
#include "swarm/store.h"
#include "task_counts/monitor.h"

namespace swarm::controlapi {

// Threading: one user at a time.
class ClusterProblems {
 public:
  void OnVerdicts(const task_counts::Changes& changes);
  void OnCommit(const Commit& commit, WallTime now);
  // Call this when OnVerdicts and OnCommit stop being called.
  void ForgetServices() {
    verdicts_.clear();
    down_since_.clear();
    rollbacks_.clear();
  }
  ProblemList FindProblems(const View& view, const LeaderFacts& facts, WallTime now);

 private:
  struct Rollback {
    std::shared_ptr<const pb::Service> service;  // as it was when the rollback began
    WallTime seen_at;
  };
  struct NodeCertificate {
    std::size_t hash = 0;
    WallTime warn_at = {};
    WallTime end = {};
  };

  void AddRollbackProblems(WallTime now, ProblemList* out);
  void CheckNodeCertificates(const std::vector<const pb::Node*>& nodes, const View& view,
                             WallTime now, ProblemList* out);
  // Returns whether it had to parse the certificate.
  bool CheckNodeCertificate(const pb::Node& node, bool may_parse, WallTime now, ProblemList* out);

  // These maps are keyed by ID. Healthy services have no entry, so they cost no time.
  std::map<std::string, task_counts::Verdict> verdicts_;
  std::map<std::string, WallTime> down_since_;
  std::map<std::string, Rollback> rollbacks_;
  std::unordered_map<std::string, NodeCertificate> certificates_;
};

}  // namespace swarm::controlapi
