// Tests the leader's component in virtual time, with fakes for the nodes and the CA.
#include "site_keeper.h"

#include <gmock/gmock.h>

#include <list>

#include "domains/certificates.h"
#include "fakes/router.h"
#include "fakes/world.h"
#include "mesh/ports.h"
#include "pki/pem.h"

namespace swarm::gateway {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

constexpr char kPrivateDirectory[] = "https://acme.test/dir";

// A node that receives the sites (hosts with their routes and certificates) from the leader.
class FakeProxy final : public ServerStream {
 public:
  FakeProxy(const std::string& id, const std::string& unit)
      : call_(std::make_shared<fakes::MemoryCall>("/swarmd.v1.GatewayNodes/FollowSites",
                                                  Identity{id, "cluster", {unit}},
                                                  Listener::kRemote)) {}
  const CallContextPtr& context() const noexcept override { return call_; }
  void Read(Function<void(std::optional<Payload>)> done) noexcept override {
    read_ = std::move(done);
  }
  void Send(Payload message, Function<void(bool)> /*done*/) noexcept override {
    const auto changes = *message.As<api::SiteChanges>();
    if (changes->keepalive()) return;
    for (const api::Site& site : changes->sites()) sites[site.host()] = site;
    for (const std::string& host : changes->removed_hosts()) sites.erase(host);
    thumbprint = changes->account_thumbprint();
    ++got_;
    if (!silent) loop->Post([this] { Report(); });
  }
  void Finish(Status status) noexcept override { end = std::move(status); }
  void Report() {
    api::ProxyReport report;
    report.set_handled(got_);
    report.set_error(error);
    if (read_) std::exchange(read_, nullptr)(Payload::Of(std::move(report)));
  }

  Loop* loop = nullptr;
  bool silent = false;
  std::string error;
  std::map<std::string, api::Site> sites;
  std::string thumbprint;
  Status end;

 private:
  const CallContextPtr call_;
  Function<void(std::optional<Payload>)> read_;
  std::uint64_t got_ = 0;
};

struct FakeAuthority {
  struct Order {
    std::string csr;
    Function<void(OrderOutcome)> done;
  };
  std::list<Order> open;
  int orders = 0;
  bool reachable = false;
};

class FakeAcme final : public AcmeClient {
 public:
  explicit FakeAcme(FakeAuthority& authority) : authority_(authority) {}
  std::unique_ptr<Subscription> Probe(const api::StoredGatewaySettings& /*account*/,
                                      const std::string& /*host*/,
                                      Function<void(bool)> done) override {
    done(authority_.reachable);
    return std::make_unique<Subscription>();
  }
  std::unique_ptr<Subscription> ReadDirectory(const api::GatewaySettings& /*settings*/,
                                              Function<void(Result<std::string>)> done) override {
    done(std::string("https://terms"));
    return std::make_unique<Subscription>();
  }
  std::unique_ptr<Subscription> Order(const api::StoredGatewaySettings& /*account*/,
                                      const std::string& /*host*/, const std::string& csr,
                                      Function<void(OrderOutcome)> done) override {
    ++authority_.orders;
    authority_.open.push_back({csr, std::move(done)});
    return std::make_unique<Subscription>();
  }

 private:
  FakeAuthority& authority_;
};

class SiteKeeperTest : public testing::Test {
 protected:
  SiteKeeperTest() {
    world_.AddNode("n1");
    world_.AddNode("n2");
    StartNewLeader();
  }

  void StartNewLeader() {
    world_.Stop();
    authority_.open.clear();
    world_.Start(SiteKeeper::Options(), [this](ComponentContext& context) {
      keeper_ = new SiteKeeper(context, router_, std::make_unique<FakeAcme>(authority_));
      return std::unique_ptr<SiteKeeper>(keeper_);
    });
    proxy_ = Follow("n1");
  }
  FakeProxy* Follow(const std::string& id, const std::string& unit = "swarm-worker") {
    const auto proxy = proxies_.emplace_back(std::make_shared<FakeProxy>(id, unit));
    proxy->loop = loop_.get();
    router_.Open(proxy);
    AdvanceTime(1ms);
    return proxy.get();
  }
  void AdvanceTime(Duration time) { world_.sim().RunFor(time); }
  WallTime Now() { return world_.runtime().clock().Now(); }

  void Serve(const std::string& id, const std::string& label, const std::string& stack = "") {
    world_.AddService(id, 1, [&](pb::Service& service) {
      auto& labels = *service.mutable_spec()->mutable_annotations()->mutable_labels();
      labels["swarm.domain"] = label;
      if (!stack.empty()) labels[access::kStackLabel] = stack;
      mesh::SetMeshPorts({{80, ++mesh_port_}}, service.mutable_endpoint());
    });
    AdvanceTime(1ms);
  }
  // Adds a certificate secret, and returns the PEM text that the nodes should receive.
  std::string AddCertificateSecret(const std::string& name, const std::string& host, Duration left,
                                   const std::string& stack = "",
                                   const std::map<std::string, std::string>& labels = {}) {
    const pki::PrivateKey key = *pki::PrivateKey::Generate();
    std::string pem =
        *root_.SignServer(*pki::MakeCsr(key), {host}, Now() + left, Now() - 90h) + key.Pkcs8Pem();
    world_.Write([&](Transaction& tx) {
      auto secret = std::make_shared<pb::Secret>();
      secret->set_id(name);
      secret->mutable_spec()->set_data(pem);
      pb::Annotations& annotations = *secret->mutable_spec()->mutable_annotations();
      annotations.set_name(name);
      annotations.mutable_labels()->insert(labels.begin(), labels.end());
      (*annotations.mutable_labels())["swarm.certificate"] = "";
      if (!stack.empty()) (*annotations.mutable_labels())[access::kStackLabel] = stack;
      return tx.Create(std::move(secret));
    });
    AdvanceTime(1ms);
    return pem;
  }

  template <class Request>
  Status Call(const std::string& method, Request request) {
    std::optional<Status> answer;
    router_.Call(std::make_shared<fakes::MemoryCall>("/swarmd.v1.Gateway/" + method, Identity(),
                                                     Listener::kLocal),
                 Payload::Of(std::move(request)),
                 [&answer](const Result<Payload>& got) { answer = got.status(); });
    EXPECT_TRUE(world_.Until([&] { return answer.has_value(); }));
    AdvanceTime(1ms);
    return answer.value();
  }
  Status Enable(const std::string& directory = kPrivateDirectory,
                const std::string& email = "ops@example.com") {
    api::EnableAuthorityRequest request;
    request.set_directory(directory);
    request.set_email(email);
    return Call("EnableAuthority", std::move(request));
  }
  Status Constrain(const std::vector<std::string>& constraints) {
    api::SetGatewayConstraintsRequest request;
    for (const std::string& one : constraints) request.add_constraints(one);
    return Call("SetGatewayConstraints", std::move(request));
  }
  void FinishOrder(OrderOutcome outcome) {
    ASSERT_FALSE(authority_.open.empty());
    authority_.open.front().done(std::move(outcome));
    authority_.open.pop_front();
    AdvanceTime(1ms);
  }
  void Issue(const std::string& host, Duration life = 2160h) {
    ASSERT_FALSE(authority_.open.empty());
    FinishOrder({*root_.SignServer(authority_.open.front().csr, {host}, Now() + life, Now())});
  }

  api::ListDomainsResponse List(std::vector<std::string> stacks = {}) {
    return keeper_->List({.stacks = std::move(stacks)});
  }
  api::Domain FirstDomain() { return List().domains(0); }
  std::string Served(const std::string& host) {
    return proxy_->sites.at(host).certificate_and_key();
  }
  std::vector<std::string> Alerts() {
    std::vector<std::string> out;
    const api::CertificateAlerts stored =
        kAlertsRecord.Get(*world_.view(), "").value_or(api::CertificateAlerts());
    for (const auto& one : stored.alerts()) {
      out.push_back(one.host() + one.secret_name() + ": " + one.text());
    }
    return out;
  }

  std::vector<std::string> Outages() {
    std::vector<Problem> problems;
    FindCertificateProblems(*world_.view(), Now(), &problems);
    std::vector<std::string> out;
    for (const Problem& one : problems) {
      if (one.severity == Severity::kOutage) out.push_back(one.summary + ": " + one.detail);
    }
    return out;
  }

  fakes::MemoryRouter router_;
  FakeAuthority authority_;
  std::vector<std::shared_ptr<FakeProxy>> proxies_;
  fakes::World world_;
  std::unique_ptr<Loop> loop_ = world_.runtime().NewLoop("proxies", LoopKind::kShared);
  const pki::RootCa root_ = *pki::RootCa::Create(Now());
  SiteKeeper* keeper_ = nullptr;
  FakeProxy* proxy_ = nullptr;
  std::uint16_t mesh_port_ = 30000;
};

TEST_F(SiteKeeperTest, WithoutDomainsNothingIsStored) {
  const Index before = world_.view()->index();
  StartNewLeader();
  AdvanceTime(1h);
  EXPECT_TRUE(Call("DisableAuthority", api::DisableAuthorityRequest()).ok());
  EXPECT_EQ(world_.view()->index(), before);
  EXPECT_FALSE(Call("GetLocalRoot", api::GetLocalRootRequest()).ok());
}

TEST_F(SiteKeeperTest, ALocalCertificateOutlivesTheLeaderAndIsRenewed) {
  Serve("web", "shop.test:80,shop.test:81/api");
  const api::Site site = proxy_->sites.at("shop.test");
  ASSERT_EQ(site.routes_size(), 2);
  EXPECT_EQ(site.routes(0).mesh_port(), 30001u);
  EXPECT_EQ(site.routes(1).mesh_port(), 0u);
  const std::string root = keeper_->local_root();
  StartNewLeader();
  AdvanceTime(59 * 24h);
  EXPECT_EQ(Served("shop.test"), site.certificate_and_key());
  AdvanceTime(2 * 24h);
  EXPECT_NE(Served("shop.test"), site.certificate_and_key());
  const auto leaf =
      pki::ParseCertificates(EncodePem(pki::DecodePem(Served("shop.test")).blocks[0]));
  EXPECT_TRUE(pki::VerifyChain(*leaf, *pki::ParseCertificates(root), Now()).ok());
  world_.RemoveService("web");
  EXPECT_THAT(proxy_->sites, IsEmpty());
  EXPECT_EQ(world_.view()->Count(Table::kSecret), 1u);
}

TEST_F(SiteKeeperTest, AClockThatWasAheadLeavesNoFutureCertificateAndDelaysNoOrder) {
  world_.AddCluster();
  world_.context().node_info.cluster_id = "cluster";
  StartNewLeader();
  ASSERT_TRUE(Enable().ok());
  world_.machine().JumpClock(365 * 24h);
  Serve("web", "shop.test:80");
  FinishOrder({.error = "the CA's certificate has already expired"});
  world_.machine().JumpClock(-365 * 24h);
  AdvanceTime(61s);
  const auto leaf =
      pki::ParseCertificates(EncodePem(pki::DecodePem(Served("shop.test")).blocks[0]));
  EXPECT_EQ(pki::VerifyChain(*leaf, *pki::ParseCertificates(keeper_->local_root()), Now()).status(),
            Status::Ok());
  EXPECT_EQ(authority_.orders, 2);
}

TEST_F(SiteKeeperTest, TheOlderServiceKeepsADomain) {
  Serve("old", "shop.test:80", "a");
  Serve("new", "shop.test:80", "b");
  Serve("wrong", "shop.test");
  world_.UpdateService("old", [](pb::ServiceSpec& spec) { spec.mutable_replicated()->Clear(); });
  for (int leader = 0; leader < 2; ++leader, StartNewLeader()) {
    ASSERT_EQ(proxy_->sites.at("shop.test").routes_size(), 1);
    EXPECT_EQ(proxy_->sites.at("shop.test").routes(0).mesh_port(), 30001u);
  }
  EXPECT_THAT(List().domains(0).error(), HasSubstr("has no port"));
  EXPECT_THAT(List().domains(2).error(), HasSubstr("the older service old has"));
  ASSERT_EQ(List({"b"}).domains_size(), 1);
  EXPECT_THAT(List({"b"}).domains(0).error(), HasSubstr("an older service has"));
  world_.RemoveService("old");
  EXPECT_EQ(proxy_->sites.at("shop.test").routes(0).mesh_port(), 30002u);
}

TEST_F(SiteKeeperTest, AnOlderServiceThatAddsAPathDisplacesNoCertificate) {
  Serve("blog", "shop.test:80/blog", "b");
  Serve("web", "shop.test:80", "a");
  const std::string own = AddCertificateSecret("of-a", "shop.test", 1000h, "a");
  AddCertificateSecret("of-b", "shop.test", 2000h, "b");
  EXPECT_EQ(Served("shop.test"), own);
}

TEST_F(SiteKeeperTest, ANewVersionOfASecretReplacesItsCertificateUntilARollback) {
  const auto add_version = [this](const std::string& number, Duration left) {
    return AddCertificateSecret(
        "a_tls-" + number, "shop.test", left, "a",
        {{"swarm.version-of", "a_tls"}, {"swarm.version-deployed", number}});
  };
  const auto mount = [this](const std::string& id) {
    world_.UpdateService("web", [&id](pb::ServiceSpec& spec) {
      spec.mutable_task()->mutable_container()->clear_secrets();
      spec.mutable_task()->mutable_container()->add_secrets()->set_secret_id(id);
    });
    AdvanceTime(1ms);
  };
  Serve("web", "shop.test:80", "a");
  const std::string first = AddCertificateSecret("a_tls", "shop.test", 2000h, "a");
  const std::string second = add_version("2", 1000h);
  EXPECT_EQ(Served("shop.test"), second);
  EXPECT_THAT(List().warnings(),
              testing::Contains(
                  "the secret a_tls is not used, because it is superseded by another version"));
  mount("a_tls-2");
  mount("a_tls");
  EXPECT_EQ(Served("shop.test"), first);
  StartNewLeader();
  EXPECT_EQ(Served("shop.test"), first);
  mount("a_tls-2");
  EXPECT_EQ(Served("shop.test"), second);
  add_version("3", -1h);
  mount("a_tls-3");
  EXPECT_EQ(Served("shop.test"), second) << "an expired version supersedes nothing";
}

TEST_F(SiteKeeperTest, AJobHoldsNoDomain) {
  Serve("job", "shop.test:80");
  world_.UpdateService("job", [](pb::ServiceSpec& spec) { spec.mutable_replicated_job(); });
  AdvanceTime(1ms);
  EXPECT_THAT(proxy_->sites, IsEmpty());
}

TEST_F(SiteKeeperTest, ARenewalGoesBeforeFirstOrders) {
  Serve("web", "shop.test:80");
  ASSERT_TRUE(Enable().ok());
  Issue("shop.test", 3h);
  for (int i = 0; i < 20; ++i) Serve("s" + std::to_string(i), std::to_string(i) + "a.test:80");
  AdvanceTime(150min);
  FinishOrder({.error = "no"});
  const auto listed = List();
  EXPECT_TRUE(std::ranges::find(listed.domains(), "shop.test", &api::Domain::host)->ordering());
}

TEST_F(SiteKeeperTest, AThousandDomainsKeepTheirCertificatesAndOrderEightAtOnce) {
  for (int i = 0; i < 1000; ++i) Serve("s" + std::to_string(i), std::to_string(i) + "a.test:80");
  const auto before = proxy_->sites;
  ASSERT_EQ(before.size(), 1000u);
  StartNewLeader();
  for (const auto& [host, site] : before) ASSERT_EQ(Served(host), site.certificate_and_key());
  ASSERT_TRUE(Enable().ok());
  EXPECT_EQ(authority_.orders, 8);
  FinishOrder({.error = "no"});
  EXPECT_EQ(authority_.orders, 9);
}

TEST_F(SiteKeeperTest, OnlyNodesThatMeetTheConstraintsGetKeys) {
  EXPECT_EQ(Follow("alice:1", "swarm-grant")->end.code(), Code::kPermissionDenied);
  Serve("web", "shop.test:80");
  FakeProxy* second = Follow("n2");
  EXPECT_FALSE(Constrain({"node.lables.edge==1"}).ok());
  ASSERT_TRUE(Constrain({"node.labels.edge==1"}).ok());
  EXPECT_THAT(proxy_->sites, IsEmpty());
  EXPECT_THAT(List().warnings(), ElementsAre(HasSubstr("meets the constraints")));
  world_.EditNode("n2", [](pb::Node& node) {
    (*node.mutable_spec()->mutable_annotations()->mutable_labels())["edge"] = "1";
  });
  EXPECT_EQ(second->sites.size(), 1u);
  ASSERT_TRUE(Enable().ok());
  StartNewLeader();
  EXPECT_THAT(proxy_->sites, IsEmpty());
  ASSERT_TRUE(Constrain({}).ok());
  EXPECT_EQ(proxy_->sites.size(), 1u);
}

TEST_F(SiteKeeperTest, ConstraintsThatNoNodeMeetsAreAnOutage) {
  ASSERT_TRUE(Constrain({"node.id==n3"}).ok());
  EXPECT_THAT(Outages(), IsEmpty()) << "the cluster has no domain";
  Serve("web", "shop.test:80");
  EXPECT_THAT(Outages(), ElementsAre(HasSubstr("serves no domain: no connected node")));
  world_.AddNode("n3");
  Follow("n3");
  EXPECT_THAT(Outages(), IsEmpty());
  world_.RemoveNode("n3");
  AdvanceTime(1ms);
  EXPECT_THAT(Outages(), ElementsAre(HasSubstr("meets the constraints")));
  world_.RemoveService("web");
  AdvanceTime(1ms);
  EXPECT_THAT(Outages(), IsEmpty());
}

TEST_F(SiteKeeperTest, EachStackWithADomainSeesThatNoNodeServesIt) {
  ASSERT_TRUE(Constrain({"node.id==n3"}).ok());
  Serve("web", "shop.test:80", "shop");
  Serve("api", "api.shop.test:80", "shop");
  Serve("blog", "blog.test:80", "blog");
  std::vector<Problem> problems;
  FindCertificateProblems(*world_.view(), Now(), &problems);
  std::vector<std::string> stacks;
  for (const Problem& one : problems) {
    if (one.severity == Severity::kOutage) stacks.push_back(one.stack);
  }
  EXPECT_THAT(stacks, ElementsAre("", "blog", "shop"));
}

TEST_F(SiteKeeperTest, AProxyHasAMinuteToReconnectBeforeItsAbsenceIsAnOutage) {
  Serve("web", "shop.test:80");
  Follow("n2");
  ASSERT_TRUE(Constrain({"node.id==n2"}).ok());
  StartNewLeader();
  AdvanceTime(59s);
  EXPECT_THAT(Outages(), IsEmpty());
  AdvanceTime(2s);
  EXPECT_THAT(Outages(), ElementsAre(HasSubstr("serves no domain")));
  StartNewLeader();
  EXPECT_THAT(Outages(), ElementsAre(HasSubstr("serves no domain")));
  Follow("n2");
  EXPECT_THAT(Outages(), IsEmpty());
  world_.EditNode("n2",
                  [](pb::Node& node) { node.mutable_status()->set_state(pb::NodeStatus::DOWN); });
  AdvanceTime(61s);
  EXPECT_THAT(Outages(), ElementsAre(HasSubstr("serves no domain")));
}

TEST_F(SiteKeeperTest, AnAcmeCertificateIsReusedAfterALeaderChangeAndARedeployment) {
  ASSERT_TRUE(Enable("").ok());
  Serve("web", "shop.example.com:80,shop.test:80");
  EXPECT_EQ(proxy_->thumbprint.size(), 43u);
  EXPECT_TRUE(FirstDomain().ordering());
  EXPECT_EQ(FirstDomain().certificate(), api::Domain::LOCAL);
  Issue("shop.example.com");
  EXPECT_EQ(FirstDomain().certificate(), api::Domain::ACME);
  const std::string pem = Served("shop.example.com");
  world_.RemoveService("web");
  AdvanceTime(30 * 24h);
  StartNewLeader();
  Serve("web", "shop.example.com:80");
  AdvanceTime(29 * 24h);
  EXPECT_EQ(Served("shop.example.com"), pem);
  EXPECT_EQ(authority_.orders, 1);
  AdvanceTime(2 * 24h);
  Issue("shop.example.com");
  EXPECT_NE(Served("shop.example.com"), pem);

  ASSERT_TRUE(Call("DisableAuthority", api::DisableAuthorityRequest()).ok());
  AdvanceTime(89 * 24h);
  EXPECT_EQ(FirstDomain().certificate(), api::Domain::ACME);
  AdvanceTime(2 * 24h);
  EXPECT_EQ(FirstDomain().certificate(), api::Domain::LOCAL);
  EXPECT_EQ(authority_.orders, 2);
}

TEST_F(SiteKeeperTest, ANewLeaderRepeatsAnOpenOrderButKeepsTheRetryDelay) {
  ASSERT_TRUE(Enable().ok());
  Serve("web", "shop.test:80");
  StartNewLeader();
  EXPECT_EQ(authority_.orders, 2);
  FinishOrder({.error = "limit", .refused_until = ToMillis(Now() + 1h)});
  world_.RemoveService("web");
  Serve("web", "shop.test:80");
  StartNewLeader();
  AdvanceTime(59min);
  EXPECT_EQ(authority_.orders, 2);
  EXPECT_EQ(FirstDomain().error(), "limit");
  EXPECT_THAT(Alerts(), ElementsAre("shop.test: limit"));
  AdvanceTime(2min);
  Issue("other.test");
  EXPECT_THAT(FirstDomain().error(), HasSubstr("does not name the domain"));
  ASSERT_TRUE(Enable().ok());
  Issue("shop.test");
  EXPECT_EQ(FirstDomain().error(), "");
  EXPECT_THAT(Alerts(), IsEmpty());
}

TEST_F(SiteKeeperTest, ChangingTheCaCancelsOpenOrders) {
  ASSERT_TRUE(Enable().ok());
  Serve("web", "shop.test:80");
  ASSERT_TRUE(Enable("https://other.test/dir").ok());
  Issue("shop.test");
  EXPECT_EQ(FirstDomain().certificate(), api::Domain::LOCAL);
  Issue("shop.test");
  EXPECT_EQ(FirstDomain().certificate(), api::Domain::ACME);
  ASSERT_TRUE(Enable().ok());
  EXPECT_TRUE(FirstDomain().ordering());
}

TEST_F(SiteKeeperTest, AnOrderIsRetriedSoonAfterTheHostBecomesReachable) {
  ASSERT_TRUE(Enable().ok());
  Serve("web", "shop.test:80");
  authority_.open.front().done({"", "no address", 0, true});
  AdvanceTime(10min);
  EXPECT_EQ(authority_.orders, 1);
  authority_.reachable = true;
  AdvanceTime(31s);
  EXPECT_EQ(authority_.orders, 2);
}

TEST_F(SiteKeeperTest, AProtectedSiteIsClosedIfTheRuleIsInvalid) {
  for (const std::string allowed : {"192.0.2.1", "office"}) {
    world_.AddService(allowed == "office" ? "wrong" : "right", 1, [&](pb::Service& service) {
      auto& labels = *service.mutable_spec()->mutable_annotations()->mutable_labels();
      labels["swarm.domain"] = service.id() + ".test:80";
      labels["swarm.domain.allow"] = allowed;
      mesh::SetMeshPorts({{80, ++mesh_port_}}, service.mutable_endpoint());
    });
  }
  AdvanceTime(1ms);
  for (const std::string host : {"right.test", "wrong.test"}) {
    EXPECT_EQ(proxy_->sites.at(host).routes(0).mesh_port() != 0, host == "right.test");
  }
}

TEST_F(SiteKeeperTest, RequestsFollowTheTasksToANewPort) {
  const auto add_task = [this](const std::string& id, std::uint16_t port, pb::TaskState state) {
    world_.AddTask(id, "web", [&](Task& task) {
      auto endpoint = std::make_shared<pb::Endpoint>();
      mesh::SetMeshPorts({{80, port}}, endpoint.get());
      task.endpoint = std::move(endpoint);
      task.node_id = "n1";
      task.desired_state = pb::RUNNING;
      task.status.state = state;
    });
  };
  const auto port = [this] {
    AdvanceTime(1ms);
    return proxy_->sites.at("shop.test").routes(0).mesh_port();
  };
  Serve("web", "shop.test:80");
  for (const char* id : {"old1", "old2"}) add_task(id, 31000, pb::RUNNING);
  add_task("new1", mesh_port_, pb::STARTING);
  StartNewLeader();
  EXPECT_EQ(port(), 31000U);
  world_.SetState("new1", pb::RUNNING);
  EXPECT_EQ(port(), 31000U);
  world_.SetState("old1", pb::SHUTDOWN);
  EXPECT_EQ(port(), mesh_port_);
  world_.SetState("new1", pb::FAILED);
  EXPECT_EQ(port(), 31000U);
}

TEST_F(SiteKeeperTest, TheListSaysWhatProtectsEachRoute) {
  Serve("web", "a.test:80,a.test:80/admin/users,a.test:80/api");
  world_.UpdateService("web", [](pb::ServiceSpec& spec) {
    spec.mutable_annotations()->mutable_labels()->insert(
        {{"swarm.domain.allow", "::1"}, {"swarm.domain.protect", "/admin/"}});
  });
  AdvanceTime(1ms);
  const api::ListDomainsResponse listed = keeper_->List({});
  std::vector<std::string> texts;
  for (const api::Domain& domain : listed.domains()) texts.push_back(domain.protection());
  EXPECT_THAT(texts, ElementsAre("allow /admin", "allow", "none"));
}

TEST_F(SiteKeeperTest, AnOrderWaitsForTheProxies) {
  ASSERT_TRUE(Enable().ok());
  proxy_->error = "port 80 is taken";
  Serve("web", "shop.test:80");
  AdvanceTime(1h);
  EXPECT_THAT(FirstDomain().error(), HasSubstr("no node has a working proxy"));
  EXPECT_THAT(List().warnings(), ElementsAre(HasSubstr("port 80 is taken")));
  proxy_->error.clear();
  proxy_->Report();
  AdvanceTime(1ms);
  EXPECT_EQ(authority_.orders, 1);
  EXPECT_THAT(Alerts(), IsEmpty());

  Follow("n2")->silent = true;
  Serve("blog", "blog.test:80");
  AdvanceTime(9s);
  EXPECT_EQ(authority_.orders, 1);
  AdvanceTime(3s);
  EXPECT_EQ(authority_.orders, 2);
}

TEST_F(SiteKeeperTest, WrongSettingsAreRefused) {
  for (const char* email :
       {"", "ops", "@a.com", "a@", "-x@a.com", "a\"@a.com", "a@b.com,c@d.com"}) {
    EXPECT_EQ(Enable(kPrivateDirectory, email).code(), Code::kInvalidArgument) << email;
  }
  for (const char* url : {"http://a.test/dir", "a.test", "https://u:p@a.test/", "https://a/$(x)"}) {
    EXPECT_EQ(Enable(url).code(), Code::kInvalidArgument) << url;
  }
}

TEST_F(SiteKeeperTest, AnOwnCertificateComesFirstButOnlyInItsStack) {
  const std::string wildcard = AddCertificateSecret("wildcard", "*.shop.test", 100h);
  AddCertificateSecret("foreign", "a.shop.test", 900h, "other");
  AddCertificateSecret("over", "a.b.shop.test", -1h);
  Serve("web", "a.shop.test:80", "shop");
  Serve("rider", "a.shop.test:80/x", "other");
  ASSERT_TRUE(Enable().ok());
  EXPECT_EQ(Served("a.shop.test"), wildcard);
  EXPECT_THAT(List().warnings(),
              ElementsAre(HasSubstr("no domain of its stack"),
                          HasSubstr("over is not used, because it expired"),
                          HasSubstr("wildcard lacks the certificate of its issuer")));
  EXPECT_THAT(List({"shop"}).warnings(), IsEmpty());
  AdvanceTime(60h);
  EXPECT_THAT(Alerts(), ElementsAre(HasSubstr("wildcard: expires at")));
  const std::string later = AddCertificateSecret("later", "a.shop.test", 200h, "shop");
  EXPECT_THAT(Alerts(), IsEmpty());
  StartNewLeader();
  EXPECT_EQ(Served("a.shop.test"), later);
  world_.Write([](Transaction& tx) { return tx.Remove<pb::Secret>("later"); });
  EXPECT_EQ(Served("a.shop.test"), wildcard);
  EXPECT_EQ(authority_.orders, 0);
  AdvanceTime(41h);
  EXPECT_EQ(FirstDomain().certificate(), api::Domain::LOCAL);
  EXPECT_THAT(Alerts(), ElementsAre(HasSubstr("wildcard: expired")));
  Issue("a.shop.test");
  EXPECT_THAT(Alerts(), IsEmpty());
}

}  // namespace
}  // namespace swarm::gateway
