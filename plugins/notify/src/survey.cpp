#include "survey.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <ctime>
#include <functional>
#include <utility>
#include <vector>

#include "access/grant_kind.h"
#include "access/task_error.h"
#include "base/strings.h"
#include "conditions/labels.h"
#include "domains/certificates.h"
#include "message.h"
#include "pki/certificate.h"
#include "pki/text_keys.h"
#include "swarm/times.h"
#include "swarmd/v1/gateway.pb.h"
#include "swarmd/v1/grants.pb.h"

namespace swarm::notify {
namespace {

using task_counts::State;
using task_counts::Verdict;

// A task that fails once is usually replaced within this time.
constexpr Duration kServicePatience = std::chrono::seconds(15);
// The proxies start with the first domain, and find a new leader, within this time.
constexpr Duration kGatewayPatience = std::chrono::minutes(1);
constexpr std::chrono::seconds kGrantWarning = std::chrono::days(7);
constexpr std::chrono::seconds kShortGrant = std::chrono::days(1);
constexpr Duration kRootWarning = std::chrono::days(30);
// A certificate takes up to a millisecond, and the loop is shared.
constexpr int kParsesPerLook = 20;
// The verdict that names the failed task may come after the commit that begins a rollback.
constexpr int kLooksAtRollback = 3;

template <class M, class Visit>
void ForEach(const View& view, const By& by, Visit visit) {
  // The tables have the indexes that are used here, so no search fails.
  (void)view.FindMessages(TableOf<M>::value, by, [&visit](const MessagePtr& message) {
    visit(static_cast<const M&>(*message));
    return true;
  });
}

std::string DateText(std::int64_t seconds) {
  const std::time_t time = seconds;
  std::tm parts{};
  gmtime_r(&time, &parts);
  std::array<char, 40> text{};
  return {text.data(), std::strftime(text.data(), text.size(), "%Y-%m-%d %H:%M UTC", &parts)};
}

std::string DateText(WallTime time) { return DateText(ToTaskTime(time).seconds); }

std::string Because(const std::string& reason) {
  return reason.empty() ? "" : ": " + Literal(reason, kLongestReason);
}

std::string ServiceSubject(const pb::Service& service) {
  return (task_counts::IsJob(service.spec()) ? "Job " : "Service ") +
         Literal(service.spec().annotations().name());
}

// The end of such an alert is not told, so each update has keys of its own.
std::string UpdateKey(const pb::Service& service) {
  const pb::UpdateStatus& update = service.update_status();
  return absl::StrCat("service/", service.id(), "/update-", update.state(), "-",
                      update.started_at().seconds(), ".", update.started_at().nanos());
}

// A chat has more readers than the cluster has admins, so it gets what a viewer sees.
std::string WhyUpdateStopped(const pb::Service& service, const TaskPtr& failed) {
  if (failed && !failed->status.err.empty()) {
    return Because(access::ErrorWithoutValues(failed->status.err, *failed));
  }
  return Because(
      access::ErrorWithoutValues(service.update_status().message(), service.spec().task()));
}

void LookAtService(const Verdict& verdict, Findings* out) {
  const pb::Service& service = *verdict.service;
  const std::string object = "service/" + service.id();
  const bool job = task_counts::IsJob(service.spec());
  if (verdict.state == State::kFailing) {
    out->alerts.push_back({object + "/fails", ServiceSubject(service),
                           "fails" + Because(verdict.reason),
                           job ? "has completed" : "has recovered", kServicePatience});
  } else if (verdict.state == State::kStarting || verdict.state == State::kUpdating ||
             verdict.counts.missing > 0 || (job && verdict.state == State::kRunning)) {
    out->undecided.insert(object);
  }
  const auto update = service.update_status().state();
  if (update == pb::UpdateStatus::PAUSED || update == pb::UpdateStatus::ROLLBACK_PAUSED) {
    out->alerts.push_back(
        {UpdateKey(service), ServiceSubject(service),
         (update == pb::UpdateStatus::PAUSED ? "has a paused update" : "has a paused rollback") +
             WhyUpdateStopped(service, verdict.task)});
  }
}

std::string NodeName(const pb::Node& node) {
  const std::string& hostname = node.description().hostname();
  return Literal(hostname.empty() ? node.id() : hostname);
}

void AddUrgent(Alert alert, Findings* out) {
  alert.urgent = true;
  out->alerts.push_back(std::move(alert));
}

void LookAtNode(const pb::Node& node, Findings* out) {
  const std::string object = "node/" + node.id();
  const auto state = node.status().state();
  // A new leader does not know yet which nodes live, and only those that do report conditions.
  if (state != pb::NodeStatus::READY) out->undecided.insert(object);
  if (state == pb::NodeStatus::DOWN) {
    AddUrgent({object + "/down", "Node " + NodeName(node),
               "is down" + Because(node.status().message()), "is ready again"},
              out);
  }
  for (const auto& [name, message] : conditions::Of(node)) {
    // A node can send any labels.
    if (std::ranges::count(conditions::kNames, name) == 0) continue;
    AddUrgent({absl::StrCat(object, "/", name), "Node " + NodeName(node),
               absl::StrCat("has the condition ", name, Because(message)),
               "no longer has the condition " + name},
              out);
  }
}

void LookAtRoot(const pb::Cluster& cluster, WallTime now, Findings* out) {
  const auto roots = pki::ParseCertificates(cluster.root_ca().ca_cert());
  if (!roots.ok()) return;
  const WallTime end = roots->front().not_after();
  if (now < end - kRootWarning) return;
  AddUrgent({"cluster/root/ends", "The cluster's root certificate",
             "ends at " + DateText(end) + ": run `swarmctl cluster update default --rotate-ca`",
             "was replaced"},
            out);
}

void LookAtGrants(const View& view, const pb::Cluster& cluster, WallTime now, Findings* out) {
  const std::string root = pki::Sha256Digest(cluster.root_ca().ca_cert());
  const std::int64_t seconds = ToTaskTime(now).seconds;
  ForEach<pb::Resource>(view, By::OfKind(access::kGrantKind), [&](const pb::Resource& resource) {
    swarmd::v1::Grant grant;
    if (!resource.payload().UnpackTo(&grant) || grant.root_digest() != root) return;
    const std::int64_t end = grant.expires_at().seconds();
    if (end <= seconds) return;
    const std::int64_t life = end - std::clamp<std::int64_t>(grant.created_at().seconds(), 0, end);
    // Whoever makes a grant for a day knows that it ends. Its end was rounded up to a second.
    if (life <= kShortGrant.count() + 1) return;
    if (end - seconds > std::min<std::int64_t>(kGrantWarning.count(), life / 4)) return;
    out->alerts.push_back(
        {"grant/" + resource.id() + "/ends", "Grant " + Literal(grant.name()),
         "ends at " + DateText(end) +
             ": `swarmctl access revoke` and `swarmctl access grant` replace it"});
  });
}

void LookAtDomains(const View& view, Findings* out) {
  const auto stored = view.Get<pb::Resource>(domains::kAlertsResource);
  swarmd::v1::CertificateAlerts found;
  if (!stored || !stored->payload().UnpackTo(&found)) return;
  for (const auto& alert : found.alerts()) {
    if (!alert.secret_name().empty()) {
      out->alerts.push_back({"secret/" + alert.secret_name() + "/ends",
                             "The certificate in the secret " + Literal(alert.secret_name()),
                             "must be replaced" + Because(alert.text()), "is no longer needed"});
    } else if (!alert.host().empty()) {
      out->alerts.push_back({"domain/" + alert.host() + "/order", "Domain " + Literal(alert.host()),
                             "gets no new certificate" + Because(alert.text()),
                             "no longer waits for a certificate"});
    } else {
      out->alerts.push_back({"gateway/orders/wait", "The gateway",
                             "cannot order certificates" + Because(alert.text()),
                             "no longer waits to order certificates", kGatewayPatience});
    }
  }
}

}  // namespace

void Survey::OnVerdicts(const task_counts::Changes& changes) {
  judged_ = true;
  for (const Verdict& verdict : changes.verdicts) {
    const bool well = verdict.state > State::kRunning ||
                      (verdict.state == State::kRunning && verdict.counts.missing == 0 &&
                       !task_counts::IsJob(verdict.service->spec()));
    if (well && !verdict.task) {
      verdicts_.erase(verdict.service->id());
    } else {
      verdicts_.insert_or_assign(verdict.service->id(), verdict);
    }
  }
  for (const std::string& id : changes.removed) verdicts_.erase(id);
}

// Nothing in the store says afterwards that a rollback was automatic. Such a one continues the
// update that has failed, while one that a user asks for has a new start.
void Survey::OnCommit(const Commit& commit) {
  for (const Event& event : commit.events) {
    if (event.table == Table::kNode && event.change == Change::kRemove) {
      certificates_.erase(static_cast<const pb::Node&>(*event.object).id());
    }
    if (event.table != Table::kService || !event.old_object) continue;
    const auto service = std::static_pointer_cast<const pb::Service>(event.object);
    const auto& before = static_cast<const pb::Service&>(*event.old_object).update_status();
    const auto& after = service->update_status();
    if (before.state() == pb::UpdateStatus::UPDATING &&
        after.state() == pb::UpdateStatus::ROLLBACK_STARTED &&
        before.started_at().seconds() == after.started_at().seconds() &&
        before.started_at().nanos() == after.started_at().nanos()) {
      rollbacks_[service->id()] = {service};
    }
  }
}

std::optional<Findings> Survey::Look(const View& view, WallTime now) {
  if (!judged_) return std::nullopt;
  Findings out;
  LookAtNodes(view, now, &out);
  ForEach<pb::Cluster>(view, By::All(), [&](const pb::Cluster& cluster) {
    LookAtRoot(cluster, now, &out);
    LookAtGrants(view, cluster, now, &out);
  });
  LookAtDomains(view, &out);
  LookAtRollbacks(&out);
  for (const auto& one : verdicts_) LookAtService(one.second, &out);
  return out;
}

void Survey::LookAtRollbacks(Findings* out) {
  for (auto& [id, rollback] : rollbacks_) {
    const pb::Service& service = *rollback.service;
    const auto verdict = verdicts_.find(id);
    const TaskPtr failed = verdict != verdicts_.end() ? verdict->second.task : nullptr;
    out->alerts.push_back(
        {UpdateKey(service), ServiceSubject(service),
         "is rolled back, because its update has failed" + WhyUpdateStopped(service, failed)});
    ++rollback.looks;
  }
  std::erase_if(rollbacks_, [](const auto& one) { return one.second.looks == kLooksAtRollback; });
}

void Survey::LookAtNodes(const View& view, WallTime now, Findings* out) {
  int parsed = 0;
  ForEach<pb::Node>(view, By::All(), [&](const pb::Node& node) {
    LookAtNode(node, out);
    if (LookAtCertificate(node, parsed < kParsesPerLook, now, out)) ++parsed;
  });
}

// A node renews its certificate before four fifths of its life are over.
bool Survey::LookAtCertificate(const pb::Node& node, bool may_parse, WallTime now, Findings* out) {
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
  const std::string object = "certificate/" + node.id();
  // After the end, a manager has signed itself a new one, which is not stored, or the node is down.
  if (known.hash != hash || now >= known.end) {
    out->undecided.insert(object);
  } else {
    AddUrgent({object + "/ends", "The certificate of node " + NodeName(node),
               "ends at " + DateText(known.end) +
                   ", and the node has not renewed it: start the node, or see its log",
               "was renewed"},
              out);
  }
  return parse;
}

std::string HowItEnded(const View& view, const std::string& key, const std::string& recovery) {
  const std::vector<std::string> parts = base::Split(key, '/');
  if (recovery.empty() || parts.size() < 2) return recovery;
  if (parts[0] == "service") {
    const auto service = view.Get<pb::Service>(parts[1]);
    if (!service) return "was removed";
    const pb::ServiceSpec& spec = service->spec();
    if (spec.has_replicated() && spec.replicated().replicas() == 0) return "was scaled to 0";
  }
  const bool of_node = parts[0] == "node" || parts[0] == "certificate";
  return of_node && !view.Get<pb::Node>(parts[1]) ? "was removed" : recovery;
}

}  // namespace swarm::notify
