#include "gateway_records.h"

#include <memory>
#include <set>
#include <utility>

#include "model/service.h"
#include "pki/text_keys.h"

namespace swarm::gateway {

std::string SecretId(const std::string& name) {
  constexpr std::size_t kIdLength = 25;
  const std::string digest = pki::Sha256Digest(name);
  return digest.substr(digest.size() - kIdLength);
}

void DateAlerts(const View& view, WallTime now, api::CertificateAlerts* alerts) {
  const auto date = [now](auto* fresh, const auto& stored, auto key_of) {
    for (auto& one : *fresh) {
      const auto same = std::ranges::find(stored, std::invoke(key_of, one), key_of);
      one.set_since(same != stored.end() ? same->since()
                                         : now.time_since_epoch() / std::chrono::milliseconds(1));
    }
  };
  const auto stored = kAlertsRecord.Get(view, "").value_or(api::CertificateAlerts());
  date(alerts->mutable_failing(), stored.failing(), &api::CertificateAlerts::Failing::host);
  date(alerts->mutable_alerts(), stored.alerts(), [](const auto& alert) {
    return std::tuple(alert.host(), alert.secret_name(), alert.untrusted());
  });
}

std::string NoProxyText(const api::GatewaySettings& settings) {
  return settings.constraints().empty()
             ? "no node runs a proxy: nodes need swarmd with the plugin gateway"
             : "no connected node with the plugin gateway meets the constraints: label or start "
               "a node, or change the constraints with `swarmctl gateway nodes`";
}

namespace {

// Reports the gateway's outage once more for each stack that has a domain, because a grant sees
// only the problems of its own stacks.
void AddUnservedStacks(const View& view, const Problem& cause, std::vector<Problem>* out) {
  std::set<std::string> stacks;
  const auto services = view.Find<pb::Service>(By::All());
  for (const auto& service : *services) {
    if (model::Of(*service).Has(option::kDomain)) stacks.insert(model::StackOf(*service));
  }
  stacks.erase("");
  for (const std::string& stack : stacks) {
    out->push_back({.key = ProblemKey("gateway", "stack-" + stack, "unserved"),
                    .subject = "Stack",
                    .name = stack,
                    .summary = "does not answer at its domains",
                    .detail = "no node runs the gateway's proxy, which an administrator has to fix",
                    .recovery = "answers at its domains again",
                    .notify_after = cause.notify_after,
                    .stack = stack,
                    .severity = cause.severity,
                    .since = cause.since,
                    .command = "swarmctl gateway ls"});
  }
}

}  // namespace

void FindCertificateProblems(const View& view, WallTime /*now*/, std::vector<Problem>* out) {
  // The notification waits this long, because proxies need a moment to start for the first domain,
  // or to find a new leader.
  constexpr Duration kProxyDelay = std::chrono::minutes(1);
  const auto found = kAlertsRecord.Get(view, "").value_or(api::CertificateAlerts());
  for (const auto& failing : found.failing()) {
    if (failing.host().empty()) {
      const auto stored = kSettingsRecord.Get(view, "").value_or(api::StoredGatewaySettings());
      const Problem cause = {
          .key = ProblemKey("gateway", "nodes", "unserved"),
          .subject = "The gateway",
          .name = "",
          .summary = "serves no domain",
          .detail = NoProxyText(stored.settings()),
          .recovery = "serves its domains again",
          // Wait, because a user may set the constraints first and label a node right afterwards.
          .notify_after = std::chrono::seconds(15),
          .urgent = true,
          .severity = Severity::kOutage,
          .since = WallTime(std::chrono::milliseconds(failing.since())),
          .command = "swarmctl gateway nodes"};
      out->push_back(cause);
      AddUnservedStacks(view, cause, out);
      continue;
    }
    out->push_back({.key = ProblemKey("domain", failing.host(), "errors"),
                    .subject = "Domain",
                    .name = failing.host(),
                    .summary = "answers most requests with an error",
                    .detail = "see `swarmctl gateway logs " + failing.host() + " --failed`",
                    .recovery = "no longer answers with errors",
                    .stack = failing.stack(),
                    // Less severe than an outage, so that a failing service, the likely cause, is
                    // listed first.
                    .severity = Severity::kDegraded,
                    .since = WallTime(std::chrono::milliseconds(failing.since())),
                    .command = "swarmctl gateway logs '" + failing.host() + "' --failed"});
  }
  for (const auto& alert : found.alerts()) {
    if (!alert.secret_name().empty()) {
      out->push_back({ProblemKey("secret", alert.secret_name(), "ends"),
                      "The certificate in the secret", alert.secret_name(), "must be replaced",
                      alert.text(), "is no longer needed"});
      out->back().urgent = alert.untrusted();
    } else if (!alert.host().empty()) {
      out->push_back({ProblemKey("domain", alert.host(), "order"), "Domain", alert.host(),
                      "cannot get a new certificate", alert.text(),
                      "is no longer waiting for a certificate"});
      out->back().stack = alert.stack();
    } else {
      out->push_back({ProblemKey("gateway", "orders", "wait"), "The gateway", "",
                      "cannot order certificates", alert.text(), "can order certificates again",
                      kProxyDelay});
    }
    if (alert.untrusted()) out->back().severity = Severity::kOutage;
    out->back().since = WallTime(std::chrono::milliseconds(alert.since()));
    out->back().command = "swarmctl gateway ls";
  }
}

}  // namespace swarm::gateway
