// Tests the Notifier with the real orchestrator and the real problem checks, in virtual time.
#include "notifier.h"

#include <gmock/gmock.h>

#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "access/grant_kind.h"
#include "base/json.h"
#include "base/strings.h"
#include "conditions/faults.h"
#include "domains/certificates.h"
#include "fakes/router.h"
#include "fakes/world.h"
#include "pki/root_ca.h"
#include "swarm/times.h"
#include "swarmd/v1/gateway.pb.h"
#include "swarmd/v1/grants.pb.h"

extern "C" const swarm::PluginDescriptor swarm_plugin_access;
extern "C" const swarm::PluginDescriptor swarm_plugin_controlapi;
extern "C" const swarm::PluginDescriptor swarm_plugin_gateway;
extern "C" const swarm::PluginDescriptor swarm_plugin_orchestrator;

namespace swarm::notify {
namespace {

using namespace std::chrono_literals;
using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using Texts = std::vector<std::string>;

constexpr char kChat[] = "https://chat.example/hunter2";

// Fakes the webhooks. The webhook at "http://silent" never answers.
class FakeReceivers final : public http::Transport {
 public:
  FakeReceivers(std::map<std::string, Texts>& got, const int& status)
      : got_(got), status_(status) {}
  void Send(http::Request request, Function<void(Result<http::Reply>)> done) override {
    got_[request.url].push_back(base::ParseJson(request.body).at("text"));
    if (request.url != "http://silent") done(http::Reply{status_, {}, ""});
  }

 private:
  std::map<std::string, Texts>& got_;
  const int& status_;
};

class NotifierTest : public testing::Test {
 protected:
  NotifierTest() {
    world_.context().router_part = &router_;
    world_.context().node_info.hostname = "m1";
    world_.AddCluster([this](pb::Cluster& cluster) {
      cluster.mutable_root_ca()->set_ca_cert(root_.roots_pem());
    });
    world_.AddNode("n1");
    world_.RunTasks([this](const Task& task) {
      return broken_.contains(task.service_id) || task.spec->container().image() == "bad";
    });
    Provide(swarm_plugin_access, ProblemCheck::kRole);
    Provide(swarm_plugin_gateway, ProblemCheck::kRole);
    Provide(swarm_plugin_controlapi, Problems::kRole);
    Lead();
    EXPECT_TRUE(Add("chat", kChat).ok());
  }

  void Provide(const PluginDescriptor& plugin, std::string_view role) {
    for (const UnitDescriptor& unit : std::span(plugin.units, plugin.unit_count)) {
      if (unit.role != role) continue;
      Instance& instance = *providers_.emplace_back(unit.create(world_.context()).value());
      instance.Start([](const Status& started) { EXPECT_TRUE(started.ok()); });
      world_.context().roles[unit.role].push_back(instance.role());
    }
  }

  void Lead() {
    world_.Start(swarm_plugin_orchestrator);
    LeadWithoutOrchestrator();
  }
  void LeadWithoutOrchestrator() {
    world_.Start(Notifier::Options(), [this](ComponentContext& context) {
      return std::make_unique<Notifier>(context, world_.context(),
                                        std::make_unique<FakeReceivers>(got_, status_));
    });
  }
  void ChangeLeader() {
    world_.Stop();
    Lead();
  }
  WallTime Now() { return world_.runtime().clock().Now(); }
  // Runs for `time`, and returns the messages that the webhook "chat" received.
  Texts After(Duration time) {
    world_.sim().RunFor(time);
    return std::exchange(got_[kChat], {});
  }

  Result<Payload> Call(const std::string& method, Payload request) {
    std::optional<Result<Payload>> answer;
    router_.Call(std::make_shared<fakes::MemoryCall>("/swarmd.v1.Notifications/" + method,
                                                     Identity(), Listener::kLocal),
                 std::move(request), [&answer](Result<Payload> got) { answer = std::move(got); });
    EXPECT_TRUE(world_.Until([&] { return answer.has_value(); }));
    return answer.value();
  }
  Status Add(const std::string& name, const std::string& url) {
    api::AddReceiverRequest request;
    request.set_name(name);
    request.set_url(url);
    return Call("AddReceiver", Payload::Of(std::move(request))).status();
  }
  Status CallFor(const std::string& method, const std::string& name) {
    api::ReceiverRequest request;
    request.set_name(name);
    return Call(method, Payload::Of(std::move(request))).status();
  }
  api::ListReceiversResponse List() {
    return **Call("ListReceivers", Payload::Of(api::ListReceiversRequest()))
                 ->As<api::ListReceiversResponse>();
  }

  void SetNodeState(pb::NodeStatus::State state) {
    world_.EditNode("n1", [state](pb::Node& node) { node.mutable_status()->set_state(state); });
  }
  void ReleaseBadImage(pb::UpdateConfig::FailureAction action) {
    world_.UpdateService("web", [action](pb::ServiceSpec& spec) {
      spec.mutable_update()->set_failure_action(action);
      spec.mutable_task()->mutable_container()->set_image("bad");
    });
  }
  void AddGrant(const std::string& name, Duration age, Duration left) {
    swarmd::v1::Grant grant;
    grant.set_name(name);
    grant.set_root_digest(root_.Digest());
    SetTimestamp(Now() - age, grant.mutable_created_at());
    SetTimestamp(Now() + left, grant.mutable_expires_at());
    world_.Write([&](Transaction& tx) {
      auto kind = std::make_shared<pb::Extension>();
      kind->set_id("grants");
      kind->mutable_annotations()->set_name(access::kGrantKind);
      if (!tx.Get<pb::Extension>("grants")) SWARM_RETURN_IF_ERROR(tx.Create(std::move(kind)));
      auto resource = std::make_shared<pb::Resource>();
      resource->set_id(name);
      resource->mutable_annotations()->set_name("swarm-grant-" + name);
      resource->set_kind(access::kGrantKind);
      resource->mutable_payload()->PackFrom(grant);
      return tx.Create(std::move(resource));
    });
  }
  void SetNodeCertificate(Duration age) {
    const std::string csr = pki::MakeCsr(pki::PrivateKey::Generate().value()).value();
    const std::string pem =
        root_.SignNode(csr, {"n1", "swarm-worker", "c"}, 2160h, Now() - age).value();
    world_.EditNode("n1",
                    [&](pb::Node& node) { node.mutable_certificate()->set_certificate(pem); });
  }

  std::map<std::string, Texts> got_;  // by URL
  int status_ = 200;
  std::set<std::string> broken_;
  fakes::MemoryRouter router_;
  fakes::World world_;
  std::vector<std::unique_ptr<Instance>> providers_;
  const pki::RootCa root_ = pki::RootCa::Create(Now() - 8760h).value();
};

TEST_F(NotifierTest, AFailureAndItsRecoveryAreSentOnceAcrossLeaders) {
  world_.AddService("fine", 2);
  EXPECT_THAT(After(1min), IsEmpty());
  broken_ = {"web"};
  world_.AddService("web", 1);
  EXPECT_THAT(After(10s), IsEmpty());
  ChangeLeader();
  EXPECT_THAT(After(30s), ElementsAre(testing::AnyOf(
                              HasSubstr("swarmd on `m1`:\n🔴 Service `web` keeps crashing"),
                              HasSubstr("swarmd on `m1`:\n🔴 Service `web` is failing: `"))));
  ChangeLeader();
  EXPECT_THAT(After(5min), IsEmpty());
  broken_.clear();
  ASSERT_TRUE(world_.Until([this] { return !world_.Running("web").empty(); }, 10min));
  world_.EditTask(world_.Running("web").front()->id, [](Task& task) { task.node_id = "n1"; });
  ChangeLeader();
  EXPECT_THAT(After(15min), ElementsAre("swarmd on `m1`:\n🟢 Service `web` has recovered"));
  ChangeLeader();
  EXPECT_THAT(After(5min), IsEmpty());
}

TEST_F(NotifierTest, ARemovedOrStoppedServiceIsNotReportedAsRecovered) {
  broken_ = {"a", "b"};
  for (const std::string& id : broken_) world_.AddService(id, 1);
  EXPECT_EQ(After(1min).size(), 1U);
  world_.RemoveService("a");
  world_.UpdateService("b", [](auto& spec) { spec.mutable_replicated()->set_replicas(0); });
  EXPECT_THAT(base::Join(After(2min), "\n"),
              AllOf(HasSubstr("`a` was removed"), HasSubstr("`b` was scaled to 0")));
}

TEST_F(NotifierTest, AJobFailsUntilARunCompletes) {
  broken_ = {"dump"};
  world_.AddService("dump", 0, [](pb::Service& service) {
    auto& spec = *service.mutable_spec();
    spec.mutable_replicated_job()->set_max_concurrent(1);
    spec.mutable_replicated_job()->set_total_completions(1);
    spec.mutable_task()->mutable_restart()->set_condition(pb::RestartPolicy::NONE);
    service.mutable_job_status();
  });
  EXPECT_THAT(After(10min), ElementsAre(HasSubstr("🔴 Job `dump` is failing")));
  broken_.clear();
  world_.UpdateService("dump", [](pb::ServiceSpec&) {});
  EXPECT_THAT(After(1min), ElementsAre(HasSubstr("🟢 Job `dump` has completed")));
}

TEST_F(NotifierTest, APausedUpdateIsReportedOnce) {
  world_.AddService("web", 2);
  EXPECT_THAT(After(1min), IsEmpty());
  ReleaseBadImage(pb::UpdateConfig::PAUSE);
  EXPECT_THAT(After(1min), testing::Contains(HasSubstr("Service `web` has a paused update")));
  ChangeLeader();
  EXPECT_THAT(After(5min), IsEmpty());
}

TEST_F(NotifierTest, OnlyAutomaticRollbacksAreReported) {
  world_.AddService("web", 2);
  EXPECT_THAT(After(1min), IsEmpty());
  for (int i = 0; i < 2; ++i) {
    ReleaseBadImage(pb::UpdateConfig::ROLLBACK);
    EXPECT_THAT(After(5min), ElementsAre(HasSubstr("🔴 Service `web` is rolled back")));
  }
  for (const auto state : {pb::UpdateStatus::UPDATING, pb::UpdateStatus::ROLLBACK_STARTED}) {
    world_.Write([&](Transaction& tx) {
      auto service = std::make_shared<pb::Service>(*tx.Get<pb::Service>("web"));
      service->mutable_update_status()->set_state(state);
      SetTimestamp(Now() + std::chrono::seconds(state),
                   service->mutable_update_status()->mutable_started_at());
      return tx.Update(std::move(service));
    });
  }
  EXPECT_THAT(After(5min), IsEmpty());
}

TEST_F(NotifierTest, AThousandServicesThatFailAtOnceMakeOneMessage) {
  world_.Stop();
  world_.RunAssignedTasks();
  world_.AddService("s", 1);
  world_.AddTask("s", "s", [](Task& task) {
    task.slot = 1;
    task.desired_state = pb::RUNNING;
    task.status.state = pb::PENDING;
    task.status.err = "no suitable node";
  });
  world_.Write([](Transaction& tx) {
    for (int i = 1; i < 1000; ++i) {
      auto service = std::make_shared<pb::Service>(*tx.Get<pb::Service>("s"));
      auto task = std::make_shared<Task>(*tx.GetTask("s"));
      task->id = task->service_id = "s" + std::to_string(i);
      service->set_id(task->id);
      service->mutable_spec()->mutable_annotations()->set_name(task->id);
      SWARM_RETURN_IF_ERROR(tx.Create(std::move(service)));
      SWARM_RETURN_IF_ERROR(tx.CreateTask(std::move(task)));
    }
    return Status::Ok();
  });
  LeadWithoutOrchestrator();
  EXPECT_THAT(After(30s), ElementsAre(testing::ContainsRegex("and 9[0-9][0-9] more")));
  world_.Stop();
  LeadWithoutOrchestrator();
  EXPECT_THAT(After(30s), IsEmpty());
}

TEST_F(NotifierTest, AFullDiskAlertStaysOpenWhileItsNodeIsDown) {
  const auto set_disk = [this](const char* message) {
    world_.EditNode("n1", [&](pb::Node& node) {
      node.mutable_description()->mutable_engine();
      conditions::Set({conditions::FaultKind::kCondition, std::string(conditions::kDiskFull)},
                      message, node.mutable_description());
    });
  };
  set_disk("no space in /var");
  EXPECT_THAT(After(1min),
              ElementsAre(HasSubstr("Node `n1` has the fault disk-full: `no space in /var`")));
  SetNodeState(pb::NodeStatus::UNKNOWN);
  EXPECT_THAT(After(1min), IsEmpty());
  SetNodeState(pb::NodeStatus::DOWN);
  EXPECT_THAT(After(1min), ElementsAre(testing::AllOf(HasSubstr("🔴 Node `n1` is down"),
                                                      testing::Not(HasSubstr("disk-full")))));
  set_disk("");
  SetNodeState(pb::NodeStatus::READY);
  EXPECT_THAT(After(1min), ElementsAre(AllOf(HasSubstr("is ready again"),
                                             HasSubstr("no longer has the fault disk-full"))));
}

TEST_F(NotifierTest, AGrantIsReportedAWeekBeforeItExpires) {
  AddGrant("ci", 2000h, 168h + 5min);
  AddGrant("short", 23h, 1h);
  AddGrant("over", 2000h, -1h);
  EXPECT_THAT(After(4min), IsEmpty());
  EXPECT_THAT(After(4min), ElementsAre(HasSubstr("Grant `ci` expires at 20")));
}

TEST_F(NotifierTest, ACertificateThatIsNotRenewedIsReported) {
  SetNodeCertificate(2160h * 85 / 100);
  EXPECT_THAT(After(1min), IsEmpty());
  SetNodeCertificate(2160h * 95 / 100);
  EXPECT_THAT(After(1min), ElementsAre(HasSubstr("The certificate of node `n1` expires at")));
  SetNodeCertificate(0h);
  EXPECT_THAT(After(1min), ElementsAre(HasSubstr("`n1` was renewed")));
}

TEST_F(NotifierTest, TheGatewaysAlertsAreReported) {
  api::CertificateAlerts alerts;
  alerts.add_alerts()->set_text("no uacme");
  alerts.add_alerts()->set_secret_name("wildcard");
  api::CertificateAlerts::Alert& order = *alerts.add_alerts();
  order.set_host("shop.test");
  order.set_text("check DNS");
  world_.Write([&](Transaction& tx) {
    auto kind = std::make_shared<pb::Extension>();
    kind->set_id(domains::kAlertsResource);
    kind->mutable_annotations()->set_name(kind->id());
    auto resource = std::make_shared<pb::Resource>();
    resource->set_id(kind->id());
    resource->set_kind(kind->id());
    resource->mutable_annotations()->set_name(kind->id());
    resource->mutable_payload()->PackFrom(alerts);
    SWARM_RETURN_IF_ERROR(tx.Create(std::move(kind)));
    return tx.Create(std::move(resource));
  });
  EXPECT_THAT(After(2min),
              ElementsAre(AllOf(HasSubstr("`shop.test` cannot get a new certificate: `check DNS`"),
                                HasSubstr("`wildcard` must be replaced")),
                          HasSubstr("cannot order certificates: `no uacme`")));
  world_.Write([](Transaction& tx) { return tx.Remove<pb::Resource>(domains::kAlertsResource); });
  EXPECT_THAT(After(2min), ElementsAre(HasSubstr("`shop.test` is no longer waiting")));
}

TEST_F(NotifierTest, TheRootCertificateIsReportedBeforeItExpires) {
  const Duration life = root_.roots().front().not_after() - root_.roots().front().not_before();
  const auto old = pki::RootCa::Create(Now() - life + 240h).value();
  world_.Write([&](Transaction& tx) {
    auto cluster = std::make_shared<pb::Cluster>(*tx.Get<pb::Cluster>("cluster"));
    cluster->mutable_root_ca()->set_ca_cert(old.roots_pem());
    return tx.Update(std::move(cluster));
  });
  EXPECT_THAT(After(1min), ElementsAre(HasSubstr("root certificate expires at")));
}

TEST_F(NotifierTest, AHangingWebhookDelaysNoOtherAndANewWebhookGetsOpenAlerts) {
  ASSERT_TRUE(Add("silent", "http://silent").ok());
  SetNodeState(pb::NodeStatus::DOWN);
  EXPECT_EQ(After(5s).size(), 1U);
  ASSERT_TRUE(Add("new", "http://new").ok());
  EXPECT_THAT(After(5s), IsEmpty());
  EXPECT_THAT(got_["http://new"], ElementsAre(HasSubstr("is down")));
  EXPECT_EQ(got_["http://silent"].size(), 1U);
}

TEST_F(NotifierTest, TheNextLeaderSendsAnUndeliveredAlert) {
  status_ = 500;
  SetNodeState(pb::NodeStatus::DOWN);
  After(1min);
  EXPECT_EQ(List().receivers(0).waiting(), 1U);
  EXPECT_THAT(CallFor("TestReceiver", "chat").message(), HasSubstr("HTTP status 500"));
  ChangeLeader();
  EXPECT_TRUE(List().receivers(0).failing());
  got_.clear();
  status_ = 200;
  EXPECT_THAT(After(1min), ElementsAre(HasSubstr("is down")));
  const api::Receiver shown = List().receivers(0);
  EXPECT_FALSE(shown.failing());
  EXPECT_TRUE(shown.has_last_delivery_at());
  EXPECT_EQ(shown.last_error(), "HTTP status 500");
}

TEST_F(NotifierTest, WebhooksAreValidatedLimitedAndRemoved) {
  EXPECT_EQ(Add("chat", kChat).code(), Code::kAlreadyExists);
  EXPECT_THAT(Add(kChat, "chat").message(),
              AllOf(HasSubstr("name"), testing::Not(HasSubstr("hunter2"))));
  EXPECT_TRUE(CallFor("TestReceiver", "chat").ok());
  EXPECT_THAT(After(0s), ElementsAre(HasSubstr("a test of the webhook `chat`")));
  EXPECT_THAT(List().DebugString(), testing::Not(HasSubstr("hunter2")));
  EXPECT_TRUE(CallFor("RemoveReceiver", "chat").ok());
  EXPECT_EQ(CallFor("RemoveReceiver", "chat").code(), Code::kNotFound);
  EXPECT_EQ(CallFor("TestReceiver", "chat").code(), Code::kNotFound);
  SetNodeState(pb::NodeStatus::DOWN);
  EXPECT_THAT(After(1min), IsEmpty());
  for (int i = 0; i < 16; ++i) EXPECT_TRUE(Add("r" + std::to_string(i), kChat).ok());
  EXPECT_EQ(Add("more", kChat).code(), Code::kResourceExhausted);
  EXPECT_EQ(After(1min).size(), 16U);
}

}  // namespace
}  // namespace swarm::notify
