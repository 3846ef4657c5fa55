#include "cluster_problems.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "kit/text.h"
#include "model/service.h"
#include "network_problems.h"
#include "node_problems.h"
#include "pki/certificate.h"
#include "plugin_list/plugin_list.h"
#include "service_problems.h"
#include "swarm/times.h"

namespace swarm::controlapi {
namespace {

using task_counts::State;
using task_counts::Verdict;

constexpr Duration kRootExpiryWarningTime = std::chrono::days(30);
// Limits the parsing per request. A certificate takes up to a millisecond, and a client may be
// waiting.
constexpr int kMaxParsesPerRequest = 500;
// A rollback is listed as a problem for this long, because the service's health verdict, which
// names the failed task, may come after the commit that begins the rollback.
constexpr Duration kRollbackTtl = std::chrono::seconds(6);

Problem& AddUrgent(Problem problem, WallTime since, ProblemList* out) {
  problem.urgent = true;
  problem.since = since;
  return out->problems.emplace_back(std::move(problem));
}

void CheckRootCertificateExpiry(const pb::Cluster& cluster, WallTime now, ProblemList* out) {
  const auto roots = pki::ParseCertificates(cluster.root_ca().ca_cert());
  if (!roots.ok()) return;
  const WallTime end = roots->front().not_after();
  if (now < end - kRootExpiryWarningTime) return;
  AddUrgent(
      {ProblemKey("cluster", "root", "ends"), "The cluster's root certificate", "",
       "expires at " + kit::DateText(end) + ": run `swarmctl cluster update default --rotate-ca`",
       "", "was replaced"},
      end - kRootExpiryWarningTime, out);
}

}  // namespace

void ClusterProblems::OnVerdicts(const task_counts::Changes& changes) {
  for (const Verdict& verdict : changes.verdicts) {
    const bool is_healthy = verdict.state > State::kRunning ||
                            (verdict.state == State::kRunning && verdict.counts.missing == 0 &&
                             !model::Of(*verdict.service).IsJob());
    if (!IsDown(verdict)) down_since_.erase(verdict.service->id());
    if (is_healthy && !verdict.task && !RunsNowhere(verdict)) {
      verdicts_.erase(verdict.service->id());
    } else {
      verdicts_.insert_or_assign(verdict.service->id(), verdict);
    }
  }
  for (const std::string& id : changes.removed) {
    verdicts_.erase(id);
    down_since_.erase(id);
  }
}

// Detects automatic rollbacks, which the store does not mark as such. An automatic rollback keeps
// the start time of the failed update, while a user's rollback has a new start time.
void ClusterProblems::OnCommit(const Commit& commit, WallTime now) {
  for (const Event& event : commit.events) {
    if (event.table != Table::kService || !event.old_object) continue;
    const auto service = event.Shared<pb::Service>();
    const auto& before = event.OldAs<pb::Service>()->update_status();
    const auto& after = service->update_status();
    if (before.state() == pb::UpdateStatus::UPDATING &&
        after.state() == pb::UpdateStatus::ROLLBACK_STARTED &&
        before.started_at().seconds() == after.started_at().seconds() &&
        before.started_at().nanos() == after.started_at().nanos()) {
      rollbacks_[service->id()] = {service, now};
    }
  }
}

ProblemList ClusterProblems::FindProblems(const View& view, const LeaderFacts& facts,
                                          WallTime now) {
  ProblemList out;
  std::vector<const pb::Node*> nodes;
  (void)view.ForEach<pb::Node>(By::All(),
                               [&nodes](const pb::Node& node) { nodes.push_back(&node); });
  FindNodeProblems(nodes, facts, now, &out);
  // In safe mode the nodes cannot report, so their labels are out of date.
  if (!facts.safe_mode) FindNetworkProblems(nodes, view, now, &out);
  CheckNodeCertificates(nodes, view, now, &out);
  (void)view.ForEach<pb::Cluster>(By::All(), [&](const pb::Cluster& cluster) {
    CheckRootCertificateExpiry(cluster, now, &out);
  });
  AddRollbackProblems(now, &out);
  for (const auto& [id, verdict] : verdicts_) {
    std::optional<Downtime> downtime = DowntimeOf(verdict, view);
    // A release replaces the tasks that show when the downtime began, so keep the earliest time.
    if (downtime) downtime->since = down_since_.try_emplace(id, downtime->since).first->second;
    FindServiceProblems(verdict, downtime, view, facts, now, &out);
  }
  return out;
}

void ClusterProblems::AddRollbackProblems(WallTime now, ProblemList* out) {
  for (auto& [id, rollback] : rollbacks_) {
    const auto verdict = verdicts_.find(id);
    const TaskPtr failed = verdict != verdicts_.end() ? verdict->second.task : nullptr;
    out->problems.emplace_back(ProblemOfRollback(*rollback.service, failed)).since =
        rollback.seen_at;
  }
  std::erase_if(rollbacks_,
                [now](const auto& one) { return now - one.second.seen_at >= kRollbackTtl; });
}

void ClusterProblems::CheckNodeCertificates(const std::vector<const pb::Node*>& nodes,
                                            const View& view, WallTime now, ProblemList* out) {
  if (certificates_.size() > nodes.size())
    std::erase_if(certificates_,
                  [&view](const auto& one) { return !view.Get<pb::Node>(one.first); });
  int parsed = 0;
  for (const pb::Node* node : nodes) {
    if (CheckNodeCertificate(*node, parsed < kMaxParsesPerRequest, now, out)) ++parsed;
  }
}

// A node renews its certificate within the first 80% of its validity, so warn after 90%.
bool ClusterProblems::CheckNodeCertificate(const pb::Node& node, bool may_parse, WallTime now,
                                           ProblemList* out) {
  const std::string& pem = node.certificate().certificate();
  const std::size_t hash = std::hash<std::string>()(pem);
  NodeCertificate& known = certificates_[node.id()];
  const bool parse = known.hash != hash && may_parse;
  if (parse) {
    known = {hash};
    if (const auto chain = pki::ParseCertificates(pem); chain.ok()) {
      known.end = chain->front().not_after();
      known.warn_at = known.end - (known.end - chain->front().not_before()) / 10;
    }
  }
  if (known.hash == hash && now < known.warn_at) return parse;
  // Report nothing if the certificate has not been parsed or has expired. After the expiry, either
  // the node is down, or it is a manager that has signed itself a new certificate, which is not
  // stored.
  if (known.hash != hash || now >= known.end) {
    out->undecided.insert("certificate/" + node.id());
  } else {
    AddUrgent({ProblemKey("certificate", node.id(), "ends"), "The certificate of node",
               plugin_list::NameOf(node),
               "expires at " + kit::DateText(known.end) +
                   ", and the node has not renewed it: start the node, or see its log",
               "", "was renewed"},
              known.warn_at, out)
        .command = "swarmctl node inspect " + node.id();
  }
  return parse;
}

}  // namespace swarm::controlapi
