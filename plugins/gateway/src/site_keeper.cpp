#include "site_keeper.h"

#include <algorithm>
#include <vector>

#include "model/service.h"
#include "pki/web_server.h"
#include "site_routes.h"
#include "swarm/times.h"

namespace swarm::gateway {
namespace {

// These limits keep a step short: other components share the loop, and a certificate takes a few
// milliseconds to read or to make.
constexpr int kCertificatesPerStep = 5;
constexpr int kReviewsPerStep = 200;
// This many host records fit into one transaction.
constexpr std::size_t kHostsPerWrite = 30;
constexpr int kMostAlerts = 200;

constexpr std::size_t kOrdersAtOnce = 8;
constexpr Millis kWaitForProxies = 10 * kSecond;
// Proxies need a moment to find a new leader, or to reconnect after a restart of swarmd.
constexpr Millis kWaitForReconnection = kMinute;
constexpr Millis kProbeEvery = 30 * kSecond;
constexpr Millis kExpiryWarningPeriod = 14 * kDay;
// No timer runs longer than this, because the wall clock may jump.
constexpr Millis kLongestSleep = kMinute;
// The clocks of two leaders may differ by this much. Certificates are backdated by more than this.
constexpr Millis kClockTolerance = 10 * kMinute;

}  // namespace

void DueQueue::Set(const std::string& host, Millis time) {
  if (const auto earlier = times_.extract(host)) order_.erase({earlier.mapped(), host});
  if (time == kNever) return;
  times_.emplace(host, time);
  order_.emplace(time, host);
}

Millis DueQueue::TimeOf(const std::string& host) const {
  const auto found = times_.find(host);
  return found == times_.end() ? kNever : found->second;
}

std::string DueQueue::TakeFirst() {
  std::string host = order_.begin()->second;
  Set(host, kNever);
  return host;
}

SiteKeeper::SiteKeeper(ComponentContext& context, Router& router, std::unique_ptr<AcmeClient> acme)
    : context_(context),
      acme_(std::move(acme)),
      feed_(context, router, [this] { StepSoon(); }),
      service_(context, router, *this, *acme_) {}

void SiteKeeper::Begin(const ViewPtr& view) {
  state_ = kStateRecord.Get(*view, "").value_or(api::StoredGatewayState());
  unsaved_alerts_ = kAlertsRecord.Has(*view, "");
  // If the previous leader has recorded that no node runs a proxy (an empty host), do not wait for
  // proxies to reconnect. The outage continues across the change of leader.
  const auto alerts = kAlertsRecord.Get(*view, "").value_or(api::CertificateAlerts());
  if (alerts.failing_size() > 0 && alerts.failing(0).host().empty()) without_proxies_since_ = 0;
  for (auto& [name, id, stored] : kHostRecords.List(*view)) {
    hosts_[name].stored = std::move(stored);
    reviews_.Set(name, 0);
  }
  // Searches for all objects do not fail.
  (void)view->ForEach<pb::Secret>(By::All(), [this](const pb::Secret& secret) {
    if (OwnCertificates::IsCertificateSecret(secret)) unread_secrets_.insert(secret.id());
  });
  (void)view->ForEach<pb::Service>(By::All(),
                                   [this](const std::shared_ptr<const pb::Service>& service) {
                                     for (const std::string& host : table_.Put(service))
                                       reviews_.Set(host, 0);
                                   });
  LoadSettings();
  service_.Open();
  Step();
}

void SiteKeeper::OnCommit(const Commit& commit) {
  feed_.OnCommit(commit);
  for (const Event& event : commit.events) {
    if (event.table == Table::kService) {
      const auto service = event.Shared<pb::Service>();
      const bool removed = event.change == Change::kRemove;
      for (const auto& host : removed ? table_.Remove(service->id()) : table_.Put(service)) {
        reviews_.Set(host, 0);
      }
      // The service may have changed to another version of a certificate's secret.
      for (const pb::Service* version : {service.get(), event.OldAs<pb::Service>()}) {
        if (!version) continue;
        const pb::TaskSpec& task = version->spec().task();
        for (const pb::SecretReference& use : task.container().secrets()) {
          if (own_certificates_.all().contains(use.secret_id()))
            unread_secrets_.insert(use.secret_id());
        }
      }
    } else if (event.table == Table::kTask) {
      // Review at once, because the proxies must move to a new port of the routing mesh before the
      // last task at the old port stops serving.
      for (const std::string& host : table_.HostsOf(event.task->service_id)) {
        if (hosts_.contains(host) && hosts_.at(host).follows_tasks) reviews_.Set(host, 0);
      }
    } else if (event.table == Table::kSecret) {
      const auto& secret = *event.As<pb::Secret>();
      if (OwnCertificates::IsCertificateSecret(secret) ||
          own_certificates_.all().contains(secret.id())) {
        unread_secrets_.insert(secret.id());
      }
    }
  }
  if (reviews_.first_time() == 0 || !unread_secrets_.empty()) StepSoon();
}

void SiteKeeper::LoadSettings() {
  settings_ = kSettingsRecord.Get(*context_.Read(), "").value_or(api::StoredGatewaySettings());
  const api::GatewaySettings& settings = settings_.settings();
  if (settings.directory() != authority_.directory) orders_.clear();
  authority_ = {settings.directory(), settings_.enabled_at(), !settings.dns_provider().empty()};
  feed_.SetTrusted(settings.trusted());
  // Constraints that cannot be parsed match no node.
  const auto constraints = constraint::Parse(settings.constraints());
  feed_.SetConstraints(constraints.ok() ? *constraints : std::vector{constraint::Constraint()});
  const auto key = pki::PrivateKey::FromPem(settings_.account_key());
  const auto thumbprint = key.ok() ? pki::JwkThumbprint(*key) : key.status();
  feed_.SetAccountThumbprint(thumbprint.ok() && !authority_.directory.empty() ? *thumbprint : "");
  for (const auto& [name, host] : hosts_) reviews_.Set(name, 0);
  StepSoon();
}

void SiteKeeper::StepSoon() {
  if (!std::exchange(stepping_soon_, true)) timer_ = context_.loop().After({}, [this] { Step(); });
}

void SiteKeeper::Step() {
  stepping_soon_ = false;
  timer_.reset();
  const Millis now = ToMillis(context_.Now());
  // If the clock was set back, review all hosts, because their planned times may lie far ahead.
  if (std::exchange(last_step_, now) > now + kClockTolerance) {
    for (const auto& [name, host] : hosts_) reviews_.Set(name, 0);
  }
  for (certificates_in_step_ = 0; !unread_secrets_.empty(); ++certificates_in_step_) {
    if (certificates_in_step_ == kCertificatesPerStep) return StepSoon();
    const std::string id = unread_secrets_.extract(unread_secrets_.begin()).value();
    own_certificates_.Read(*context_.Read(), id);
    if (!unread_secrets_.empty()) continue;
    for (const auto& [name, host] : hosts_) reviews_.Set(name, 0);
  }
  for (int reviewed = 0; reviews_.first_time() <= now; ++reviewed) {
    if (reviewed == kReviewsPerStep || certificates_in_step_ >= kCertificatesPerStep) {
      Save();
      return StepSoon();
    }
    Review(reviews_.TakeFirst(), now);
  }
  if (!std::exchange(feed_is_open_, true)) feed_.Open();
  const Millis order_at = BeginOrders(now);
  const Millis next =
      std::min({order_at, BeginProbes(now), FindFailingHosts(now), reviews_.first_time()});
  SetAlert("", "", order_obstacle_);
  Save();
  if (next == kNever || stepping_soon_) return;
  timer_ = context_.loop().After(std::chrono::milliseconds(std::min(next - now, kLongestSleep)),
                                 [this] { Step(); });
}

Millis SiteKeeper::FindFailingHosts(Millis now) {
  std::set<std::string> failing = feed_.FailingHosts();
  // Errors are expected at a domain whose services are all stopped.
  std::erase_if(failing, [this](const std::string& host) {
    const auto is_stopped = [](const Claim& one) { return model::Of(*one.service).IsStopped(); };
    const auto claims = table_.hosts().find(host);
    return claims == table_.hosts().end() || std::ranges::all_of(claims->second, is_stopped);
  });
  Millis report_at = kNever;
  if (table_.hosts().empty() || feed_.HasProxies()) {
    without_proxies_since_ = kNever;
  } else {
    without_proxies_since_ = feed_.AllowsAnyNode() ? std::min(without_proxies_since_, now) : 0;
    report_at = without_proxies_since_ + kWaitForReconnection;
  }
  if (report_at <= now) failing = {""};
  if (failing != std::exchange(failing_hosts_, failing)) unsaved_alerts_ = true;
  return report_at <= now ? kNever : report_at;
}

void SiteKeeper::Review(const std::string& name, Millis now) {
  SetAlert(name, "", "");
  planned_orders_.Set(name, kNever);
  planned_renewals_.Set(name, kNever);
  const auto claims = table_.hosts().find(name);
  if (claims == table_.hosts().end()) return StopServing(name, now);
  Host& host = hosts_[name];
  host.stored.set_host(name);
  host.list_row.Clear();
  if (ForgetFutureOrders(now, &host.stored, &state_)) unsaved_hosts_.insert(name);
  api::Site site;
  site.set_host(name);
  const SiteNeeds needs = AddRoutes(*context_.Read(), claims->second, &site);
  host.follows_tasks = needs.follows_tasks;
  site.set_passes_challenges(needs.own_challenges);
  const auto serve = [&](api::Domain::Certificate kind, const std::string& pem, Millis end) {
    site.set_certificate_and_key(pem);
    host.list_row.set_certificate(kind);
    host.list_row.mutable_certificate_ends_at()->set_seconds(end / kSecond);
  };

  Millis review_at = needs.follows_tasks ? now + (kSecond / 2) : kNever;
  const OwnCertificate* own = ChooseOwn(name, OwnerOf(claims->second), now, &review_at);
  if (own != nullptr) {
    serve(api::Domain::SECRET, own->bundle.pem, own->bundle.ends_at);
    host.list_row.set_secret_name(own->secret_name);
  } else if (const auto& ordered = host.stored.ordered(); now < ordered.ends_at()) {
    serve(api::Domain::ACME, ordered.certificate_and_key(), ordered.ends_at());
    review_at = std::min(review_at, ordered.ends_at());
  } else {
    const Status renewed = RenewLocal(&host, now);
    if (!renewed.ok()) host.list_row.set_error("the local CA failed: " + renewed.message());
    const auto& local = host.stored.local();
    serve(api::Domain::LOCAL, local.certificate_and_key(), local.ends_at());
    review_at = std::min(review_at, renewed.ok() ? local.renew_at() : now + kMinute);
  }
  if (IsUnreadable(*context_.Read(), kHostRecords, name)) {
    // Order nothing: the order could not be recorded, so each new leader would repeat it.
    review_at = std::min(review_at, now + kMinute);
  } else if (own == nullptr && CanCertify(authority_, name)) {
    const bool renews = host.list_row.certificate() == api::Domain::ACME;
    DueQueue& order_queue = renews ? planned_renewals_ : planned_orders_;
    const Millis order_at = orders_.contains(name) ? now : NextOrderAt(authority_, host.stored);
    if (!orders_.contains(name)) order_queue.Set(name, order_at);
    if (order_at <= now) site.clear_passes_challenges();
    if (site.passes_challenges()) review_at = std::min(review_at, order_at);
    if (host.stored.orders().unreachable() && planned_probes_.TimeOf(name) == kNever)
      planned_probes_.Set(name, now + kProbeEvery);
    if (const std::string& error = host.stored.orders().error(); !error.empty()) {
      host.list_row.set_error(error);
      SetAlert(name, "", error);
    }
  } else if (own == nullptr && name.starts_with('*') && CanCertify(authority_, name.substr(2))) {
    host.list_row.set_error(
        "a wildcard needs a DNS challenge: run `swarmctl gateway enable` with --dns");
  }
  reviews_.Set(name, review_at);
  if (!site.certificate_and_key().empty()) feed_.Put(std::move(site));
}

// Stops serving a host. Its record stays for a while, so that restoring the label causes no new
// order.
void SiteKeeper::StopServing(const std::string& name, Millis now) {
  feed_.Remove(name);
  const auto found = hosts_.find(name);
  if (found == hosts_.end() || orders_.contains(name)) return;
  const Millis end = ForgetAt(found->second.stored);
  if (now < end) return reviews_.Set(name, end);
  hosts_.erase(found);
  unsaved_hosts_.insert(name);
}

const OwnCertificate* SiteKeeper::ChooseOwn(const std::string& name, const std::string& stack,
                                            Millis now, Millis* review_at) {
  const std::vector<const OwnCertificate*> all = own_certificates_.For(name, stack);
  if (all.empty()) return nullptr;
  const auto reached = [now, review_at](Millis time) {
    if (time > now) *review_at = std::min(*review_at, time);
    return time <= now;
  };
  std::vector<const OwnCertificate*> candidates;
  for (const OwnCertificate* own : all) {
    // Schedule a review for when this certificate becomes valid, because it may then supersede
    // other versions of its secret.
    reached(own->bundle.begins_at);
    if (!IsSuperseded(*own, all, now)) candidates.push_back(own);
  }
  const auto chosen = std::ranges::find_if(candidates, [&reached](const OwnCertificate* own) {
    return reached(own->bundle.begins_at) && !reached(own->bundle.ends_at);
  });
  // Raise an alert shortly before the certificate expires. The alert stays after the expiry, until
  // another secret or an order replaces the certificate.
  Host& host = hosts_.at(name);
  const OwnCertificate& latest = *candidates.front();
  const Millis end = latest.bundle.ends_at;
  if (reached(end - std::min(kExpiryWarningPeriod, (end - latest.bundle.begins_at) / 4)) &&
      (now < end || host.stored.ordered().ends_at() <= now)) {
    const std::string text = (now < end ? "expires at " : "expired at ") + DateText(end) +
                             ": create a secret with a new certificate";
    host.list_row.set_error("the certificate in the secret " + latest.secret_name + " " + text);
    SetAlert(name, latest.secret_name, text);
  }
  return chosen == candidates.end() ? nullptr : *chosen;
}

Status SiteKeeper::RenewLocal(Host* host, Millis now) {
  const api::StoredHost::Certificate& local = host->stored.local();
  const Millis signed_at = local.ends_at() - ToMillis(WallTime(kLocalLifetime));
  // A certificate that was signed while the clock was ahead is not valid yet.
  if (now < local.renew_at() && signed_at <= now + kClockTolerance) return Status::Ok();
  ++certificates_in_step_;
  if (!root_ && state_.root_key().empty()) {
    if (IsUnreadable(*context_.Read(), kStateRecord, ""))
      return {Code::kDataLoss, "its record cannot be read: see `swarmctl problem ls`"};
    // Browsers confuse roots with the same name, and a user may trust the roots of several
    // clusters.
    const std::string name = "swarmd local authority " + context_.NewId().substr(0, 8);
    // Backdate the root to the cluster's creation. Users install it, so it must stay valid even if
    // the clock is ahead now.
    WallTime begin = context_.Now();
    if (const auto cluster = context_.Read()->Get<pb::Cluster>(context_.host().node().cluster_id))
      begin = std::min(begin, ToWallTime(cluster->meta().created_at()));
    SWARM_ASSIGN_OR_RETURN(root_, pki::RootCa::Create(begin, name));
    state_.set_root_certificate(root_->roots_pem());
    state_.set_root_key(root_->KeyPem());
  } else if (!root_) {
    const pki::SignerFiles signer{state_.root_certificate(), state_.root_key(), ""};
    SWARM_ASSIGN_OR_RETURN(root_,
                           pki::RootCa::Load(signer.certificate_pem, signer, context_.Now()));
  }
  const std::string& name = host->stored.host();
  SWARM_ASSIGN_OR_RETURN(const Bundle bundle, SignLocally(*root_, name, context_.Now()));
  *host->stored.mutable_local() = StoredFormOf(bundle, now);
  unsaved_hosts_.insert(name);
  return Status::Ok();
}

void SiteKeeper::SetAlert(const std::string& host, const std::string& secret,
                          const std::string& text) {
  if (text.empty()) {
    if (alerts_.erase(host) != 0) unsaved_alerts_ = true;
    return;
  }
  api::CertificateAlerts::Alert& alert = alerts_[host];
  if (alert.text() != text) unsaved_alerts_ = true;
  alert.set_host(secret.empty() ? host : "");
  alert.set_secret_name(secret);
  alert.set_text(text);
}

Millis SiteKeeper::BeginOrders(Millis now) {
  order_obstacle_.clear();
  while (orders_.size() < kOrdersAtOnce) {
    const bool renews =
        planned_renewals_.first_time() <= std::max(now, planned_orders_.first_time());
    DueQueue& order_queue = renews ? planned_renewals_ : planned_orders_;
    const Millis next = std::max(order_queue.first_time(), NextOrderAt(authority_, state_));
    if (now < next) {
      waits_for_proxies_since_ = kNever;
      return next;
    }
    if (!ProxiesReady(now)) return now + kSecond;
    const std::string name = order_queue.TakeFirst();
    BeginOrder(authority_, now, &hosts_.at(name).stored, &state_);
    orders_[name] = {};
    unsaved_hosts_.insert(name);
  }
  waits_for_proxies_since_ = kNever;
  return kNever;
}

// Returns whether the proxies are ready for a challenge. The CA may ask any node, and a failed
// validation counts against the CA's rate limits.
bool SiteKeeper::ProxiesReady(Millis now) {
  const std::vector<ProxyState> proxies = feed_.Proxies();
  const auto is_working = [](const ProxyState& proxy) { return proxy.error.empty(); };
  const auto serves = [&is_working](const ProxyState& proxy) {
    return proxy.current && is_working(proxy);
  };
  const bool any_is_working = std::ranges::any_of(proxies, is_working);
  waits_for_proxies_since_ = any_is_working ? std::min(waits_for_proxies_since_, now) : kNever;
  const bool waited = now - kWaitForProxies >= waits_for_proxies_since_;
  if (std::ranges::any_of(proxies, serves)) {
    return waited || std::ranges::all_of(proxies, &ProxyState::current);
  }
  if (waited || !any_is_working)
    order_obstacle_ = "no node has a working proxy, so the CA's challenge cannot be answered";
  return false;
}

// Probes unreachable hosts to notice when their DNS records begin to point to the nodes. Unlike an
// order, a probe does not count against the CA's rate limits.
Millis SiteKeeper::BeginProbes(Millis now) {
  while (planned_probes_.first_time() <= now && probes_.size() < kOrdersAtOnce) {
    const std::string name = planned_probes_.TakeFirst();
    probes_[name] = acme_->Probe(settings_, name, context_.Bind([this, name](bool reached) {
      probes_.erase(name);
      if (reached && hosts_.contains(name)) {
        HostReached(&hosts_.at(name).stored);
        unsaved_hosts_.insert(name);
      }
      reviews_.Set(name, 0);
      StepSoon();
    }));
  }
  return probes_.size() < kOrdersAtOnce ? planned_probes_.first_time() : kNever;
}

void SiteKeeper::SendOrder(const std::string& name) {
  const auto key = pki::PrivateKey::Generate();
  const auto csr = key.ok() ? pki::MakeServerCsr(*key, name) : key.status();
  if (!csr.ok()) return Finish(name, {.error = csr.status().message()});
  context_.logger().Info("ordering a certificate", {{"domain", name}});
  Order& order = orders_.at(name);
  order.key = key->Pkcs8Pem();
  // The outcome of a cancelled order may still arrive. Compare the orders' private keys, so that it
  // is not taken for the outcome of a later order.
  auto done = [this, name, pem = order.key](OrderOutcome outcome) {
    const auto found = orders_.find(name);
    if (found != orders_.end() && found->second.key == pem) Finish(name, std::move(outcome));
  };
  order.run = acme_->Order(settings_, name, *csr, context_.Bind(std::move(done)));
}

void SiteKeeper::Finish(const std::string& name, OrderOutcome outcome) {
  const Millis now = ToMillis(context_.Now());
  const std::string key = orders_.extract(name).mapped().key;
  api::StoredHost& stored = hosts_.at(name).stored;
  if (outcome.error.empty()) {
    const auto bundle = ReadBundle(key + outcome.chain);
    if (!bundle.ok()) {
      outcome.error = "the CA's answer " + bundle.status().message();
    } else if (std::ranges::count(bundle->names, name) == 0) {
      outcome.error = "the CA's certificate does not name the domain";
    } else if (bundle->ends_at <= now) {
      outcome.error = "the CA's certificate has already expired: check the leader's clock";
    } else {
      OrderSucceeded(authority_, *bundle, now, &stored);
      context_.logger().Info("got a certificate",
                             {{"domain", name}, {"end", DateText(bundle->ends_at)}});
    }
  }
  if (!outcome.error.empty()) {
    stored.mutable_orders()->set_unreachable(outcome.unreachable);
    OrderFailed(authority_, outcome.error, outcome.refused_until, now, &stored);
    context_.logger().Notice("a certificate order failed",
                             {{"domain", name}, {"error", outcome.error}});
  }
  unsaved_hosts_.insert(name);
  reviews_.Set(name, 0);
  StepSoon();
}

void SiteKeeper::Save() {
  // Until all hosts are reviewed, keep the previous leader's alerts, which are more complete.
  const bool unsaved = !unsaved_hosts_.empty() || (unsaved_alerts_ && feed_is_open_);
  if (unsaved && save_error_.empty()) saver_.Enqueue("records");
}

void SiteKeeper::Write(kit::Reconciler::Done done) {
  std::map<std::string, api::StoredHost> records;  // by host; an empty record is removed
  while (!unsaved_hosts_.empty() && records.size() < kHostsPerWrite) {
    const std::string name = unsaved_hosts_.extract(unsaved_hosts_.begin()).value();
    const auto host = hosts_.find(name);
    records[name] = host == hosts_.end() ? api::StoredHost() : host->second.stored;
  }
  std::optional<api::CertificateAlerts> alerts;
  if (unsaved_alerts_ && feed_is_open_) {
    unsaved_alerts_ = false;
    alerts.emplace();
    if (failing_hosts_.contains("")) alerts->add_failing();
    for (const std::string& host : failing_hosts_) {
      if (alerts->failing_size() == kMostAlerts || !table_.hosts().contains(host)) continue;
      api::CertificateAlerts::Failing& failing = *alerts->add_failing();
      failing.set_host(host);
      failing.set_stack(OwnerOf(table_.hosts().at(host)));
    }
    std::set<std::string> secrets;  // one secret may serve many hosts
    for (const auto& [host, alert] : alerts_) {
      if (alerts->alerts_size() == kMostAlerts) break;
      if (alert.secret_name().empty() || secrets.insert(alert.secret_name()).second) {
        auto& saved = *alerts->add_alerts() = alert;
        if (table_.hosts().contains(alert.host()))
          saved.set_stack(OwnerOf(table_.hosts().at(alert.host())));
        saved.set_untrusted(hosts_.contains(host) &&
                            hosts_.at(host).list_row.certificate() == api::Domain::LOCAL);
      }
    }
  }
  if (alerts) DateAlerts(*context_.Read(), context_.Now(), &*alerts);
  auto write = [records, alerts, state = state_](Transaction& tx) -> Status {
    // An unreadable record is reported as a problem, and does not block the other writes.
    const auto put = [&tx](const auto& kind, const std::string& key, const auto& value) {
      const Status status = PutOrRemove(tx, kind, key, value);
      return status.code() == Code::kDataLoss ? Status::Ok() : status;
    };
    SWARM_RETURN_IF_ERROR(put(kStateRecord, "", state));
    for (const auto& [name, host] : records) SWARM_RETURN_IF_ERROR(put(kHostRecords, name, host));
    return alerts ? put(kAlertsRecord, "", *alerts) : Status::Ok();
  };
  context_.Update(
      std::move(write), [this, records, done = std::move(done)](const Status& written) mutable {
        save_error_ = written.message();
        for (const auto& [name, data] : records) {
          if (!written.ok()) unsaved_hosts_.insert(name);
          const auto order = orders_.find(name);
          if (order != orders_.end() && !order->second.run && !unsaved_hosts_.contains(name)) {
            SendOrder(name);
          }
        }
        if (!written.ok()) unsaved_alerts_ = true;
        Save();
        done(written);
      });
}

}  // namespace swarm::gateway
