// The leader's component: it turns the services' domains into sites (see site_feed.h), and keeps a
// certificate for each host. Its state in memory is authoritative and is written to the store
// afterwards. The exception is a certificate order, which begins only once it is stored.
// Threading: [loop], the component's.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "acme_client.h"
#include "domain_table.h"
#include "gateway_records.h"
#include "gateway_service.h"
#include "kit/caller.h"
#include "kit/reconciler.h"
#include "order_timing.h"
#include "own_certificates.h"
#include "request_queries.h"
#include "site_feed.h"
#include "swarm/component.h"

namespace swarm::gateway {

// A queue of hosts with one due time each, the earliest first.
class DueQueue {
 public:
  // The time kNever removes the host.
  void Set(const std::string& host, Millis time);
  Millis TimeOf(const std::string& host) const;
  Millis first_time() const { return order_.empty() ? kNever : order_.begin()->first; }
  std::string TakeFirst();

 private:
  std::map<std::string, Millis> times_;
  std::set<std::pair<Millis, std::string>> order_;
};

class SiteKeeper final : public ComponentLogic {
 public:
  static ComponentOptions Options() {
    return {"gateway", {Table::kNode, Table::kSecret, Table::kService, Table::kTask}};
  }

  SiteKeeper(ComponentContext& context, Router& router, std::unique_ptr<AcmeClient> acme);

  void Begin(const ViewPtr& view) override;
  void OnCommit(const Commit& commit) override;

  // Reads the settings anew.
  void LoadSettings();
  api::ListDomainsResponse List(const access::Caller& caller);
  RequestQueries& queries() { return queries_; }
  const api::GatewaySettings& settings() const { return settings_.settings(); }
  // Returns the local CA's root certificate in PEM, or "" until that CA has signed a certificate.
  const std::string& local_root() const { return state_.root_certificate(); }

 private:
  struct Host {
    api::StoredHost stored;
    api::Domain list_row;  // only the fields about the certificate are set
    bool follows_tasks = false;
  };
  struct Order {
    std::string key;                    // the private key of the ordered certificate
    std::unique_ptr<Subscription> run;  // null until the order is recorded
  };

  void StepSoon();
  void Step();
  // Recomputes one host's routes, certificate, alert and next order.
  void Review(const std::string& name, Millis now);
  void StopServing(const std::string& name, Millis now);
  const OwnCertificate* ChooseOwn(const std::string& name, const std::string& stack, Millis now,
                                  Millis* review_at);
  Status RenewLocal(Host* host, Millis now);
  void SetAlert(const std::string& host, const std::string& secret, const std::string& text);

  // Updates `failing_hosts_`. Returns the time at which to call this function again.
  Millis FindFailingHosts(Millis now);
  // Begins the certificate orders that are due. Returns when to call this function again.
  Millis BeginOrders(Millis now);
  bool ProxiesReady(Millis now);
  // Begins the probes of hosts that are due. Returns when to call this function again.
  Millis BeginProbes(Millis now);
  void SendOrder(const std::string& name);
  void Finish(const std::string& name, OrderOutcome outcome);
  void Save();
  void Write(kit::Reconciler::Done done);

  void ListWarnings(const access::Caller& caller, api::ListDomainsResponse* out) const;

  ComponentContext& context_;
  const std::unique_ptr<AcmeClient> acme_;
  api::StoredGatewaySettings settings_;
  Authority authority_;
  api::StoredGatewayState state_;
  std::optional<pki::RootCa> root_;

  DomainTable table_;
  OwnCertificates own_certificates_;
  std::set<std::string> unread_secrets_;  // by ID
  std::map<std::string, Host> hosts_;
  DueQueue reviews_;
  int certificates_in_step_ = 0;  // certificates read or signed in the current step

  DueQueue planned_orders_;
  // Renewals precede new orders, so that many new domains cannot make a certificate expire.
  DueQueue planned_renewals_;
  std::map<std::string, Order> orders_;  // by host
  DueQueue planned_probes_;
  std::map<std::string, std::unique_ptr<Subscription>> probes_;  // by host
  std::set<std::string> failing_hosts_;  // contains "" if no node serves any host
  Millis without_proxies_since_ = kNever;
  std::string order_obstacle_;  // why the orders that are due do not begin
  Millis waits_for_proxies_since_ = kNever;

  // By host. The alert about `order_obstacle_` has the key "".
  std::map<std::string, api::CertificateAlerts::Alert> alerts_;
  std::set<std::string> unsaved_hosts_;
  bool unsaved_alerts_ = false;
  std::string save_error_;
  kit::Reconciler saver_{
      context_, {.name = "gateway"}, [this](const std::string&, kit::Reconciler::Done done) {
        Write(std::move(done));
      }};

  Millis last_step_ = 0;
  bool stepping_soon_ = false;
  std::unique_ptr<Timer> timer_;
  SiteFeed feed_;
  RequestQueries queries_{context_, feed_, table_};
  GatewayService service_;
  bool feed_is_open_ = false;
};

}  // namespace swarm::gateway
