// Calls every method of the RPC table with every role, for the caller's stack and for another
// stack.
#include <gmock/gmock.h>

#include "access/task_error.h"
#include "api_files.h"
#include "guard_fixture.h"
#include "swarmd/v1/audit.pb.h"
#include "swarmd/v1/images.pb.h"
#include "swarmd/v1/releases.pb.h"
#include "swarmd/v1/task_lists.pb.h"
#include "swarmd/v1/usage.pb.h"
#include "swarmkit/v1/logbroker.pb.h"
#include "swarmkit/v1/watch.pb.h"
#include "visibility.h"

namespace swarm::access {
namespace {

using testing::HasSubstr;
using testing::Not;

// The expectations are stated independently of the methods' options, so that a wrong option fails.
bool IsForNodes(const rpc::Method& method) {
  if (method.short_name == "GetRootCACertificate") return false;
  return method.local == rpc::Answer::ABSENT || method.anonymous ||
         std::ranges::count(method.roles, "swarm-worker") > 0 ||
         method.service == "swarmd.v1.ImageCache" || method.service == "swarmd.v1.NodeVolumes" ||
         method.service == "swarmd.v1.OwnVolumes" || method.short_name == "GetLink";
}

bool IsForViewers(const rpc::Method& method) {
  const std::string& name = method.short_name;
  for (const char* hidden : {"Resource", "Extension", "UnlockKey", "Grants", "Plugins", "Receivers",
                             "Admission", "DataPlan", "BackupKey", "Processes"}) {
    if (name.contains(hidden)) return false;
  }
  return !IsForNodes(method) && (name.starts_with("Get") || name.starts_with("List") ||
                                 name == "Watch" || name == "SubscribeLogs" || name == "Check");
}

bool IsForDeployers(const rpc::Method& method) {
  if (IsForViewers(method) || method.service == "swarmd.v1.TaskStreams" ||
      method.service == "swarmd.v1.Lifecycle" || method.service == "swarmd.v1.Deployments")
    return true;
  if (IsForNodes(method)) return false;
  for (const char* kind : {"Service", "Task", "Secret", "Config", "Network", "Image", "LoadImages",
                           "LocalVolume", "Release", "DataPlan", "InspectCopiedVolume",
                           "RestoreLocalVolumes", "RunBackup", "VerifyBackup", "RestoreFromBackup",
                           "ExportBackup", "CancelBackupJobs", "ChangeVariables"}) {
    if (method.short_name.ends_with(kind)) return true;
  }
  return false;
}

// In the stored objects, the text VALUE marks data that no viewer may see. The stack "shop" is the
// caller's, and "blog" is the other stack.
class RulesTest : public GuardTest {
 protected:
  RulesTest() {
    Put(Parsed<pb::Node>("id: 'node-id'"));
    AddStack("shop");
    AddStack("blog");
    Grant("viewer", api::Grant::VIEWER);
    Grant("shop-viewer", api::Grant::VIEWER, {"shop"});
    Grant("ci", api::Grant::DEPLOYER, {"sh*"});
    Grant("admin", api::Grant::ADMIN);
    for (const MessagePtr& object : std::vector(known_)) AddEvent(*object);
  }

  void AddStack(const std::string& stack) {
    const auto head = [&](const std::string& kind) {
      return "id: '" + stack + "-" + kind + "' spec { annotations " +
             Annotated(stack + "_x", stack);
    };
    const std::string task =
        "{ container { image: 'busybox' env: 'KEY=VALUE' pull_options { registry_auth: 'VALUE' } } "
        "}";
    Put(Parsed<pb::Service>(head("service") + " task " + task + "} previous_spec { annotations " +
                            Annotated(stack + "_x", stack) + " task " + task + "}"));
    Put(Parsed<pb::Task>("id: '" + stack + "-task' service_id: '" + stack + "-service' spec " +
                         task + " service_annotations " + Annotated(stack + "_x", stack) +
                         " log_driver { options {key: 'token' value: 'VALUE'} }"));
    Put(Parsed<pb::Network>(head("network") + "}"));
    Put(Parsed<pb::Secret>(head("secret") + " data: 'VALUE' }"));
    Put(Parsed<pb::Config>(head("config") + " data: 'VALUE' }"));
    Put(Parsed<pb::Volume>(head("volume") +
                           " driver { name: 'csi' options {key: 'login' value: 'VALUE'} } }"));
    PutCopy("stack: '" + stack + "' volume { name: '" + stack +
            "_data' options {key: 'o' value: 'VALUE'} } services: ['shop_x', 'blog_x'] "
            "tasks: ['shop_x.1', 'blog_x.1'] claims { service: 'blog_removed' }");
    AddToLeader<swarmd::v1::VolumeNotice>("stack: '" + stack + "'");
    AddToLeader<swarmd::v1::Release>(
        "stack: '" + stack + "' services { key: 'x' value { spec { task " + task + " } } }");
    AddToLeader<swarmd::v1::ReleaseNeeds>("stack: '" + stack + "'");
    AddToLeader<swarmd::v1::ServiceUsage>("stack: '" + stack + "'");
    AddToLeader<swarmd::v1::TaskUsage>("stack: '" + stack + "'");
    AddToLeader<swarmd::v1::AuditRecord>("stack: '" + stack + "'");
    AddToLeader<swarmd::v1::Image>("id: 'image' name: 'docker.io/library/" + stack + "-web:1'");
    AddToLeader<pb::LogMessage>("attrs { key: 'KEY' value: 'VALUE' }");
  }

  template <class M>
  void AddToLeader(const std::string& text) {
    known_.push_back(std::make_shared<M>(Parsed<M>(text)));
  }

  void AddEvent(const Message& object) {
    const auto event = std::make_shared<pb::WatchMessage::Event>();
    for (int i = 0; i < pb::Object::descriptor()->field_count(); ++i) {
      const FieldDescriptor* field = pb::Object::descriptor()->field(i);
      if (field->message_type() != object.GetDescriptor()) continue;
      pb::Object::GetReflection()->MutableMessage(event->mutable_object(), field)->CopyFrom(object);
      *event->mutable_old_object() = event->object();
      known_.push_back(event);
    }
  }

  // Makes the message refer to the objects of `stack`.
  void FillForStack(const std::string& stack, const std::string& name, Message* message) {
    const auto* fields = message->GetReflection();
    for (int i = 0; i < message->GetDescriptor()->field_count(); ++i) {
      const FieldDescriptor* field = message->GetDescriptor()->field(i);
      const std::string& word = field->name();
      if (word == "annotations") {
        fields->MutableMessage(message, field)
            ->CopyFrom(Parsed<pb::Annotations>(
                Annotated(name, stack).substr(1, Annotated(name, stack).size() - 2)));
      } else if (word == "spec" || word == "selector") {
        FillForStack(stack, name, fields->MutableMessage(message, field));
      } else if (word == "task") {
        fields->MutableMessage(message, field)
            ->CopyFrom(Parsed<pb::TaskSpec>("container { image: 'busybox' }"));
      } else if (word == "service_version") {
        fields->MutableMessage(message, field)
            ->CopyFrom(store_.Read()->Get<pb::Service>(stack + "-service")->meta().version());
      } else if (field->type() == FieldDescriptor::TYPE_STRING) {
        FillStringForStack(stack, field, message);
      }
    }
  }

  static void FillStringForStack(const std::string& stack, const FieldDescriptor* field,
                                 Message* message) {
    const auto* fields = message->GetReflection();
    const std::string& word = field->name();
    if (word == "service_ids" || word == "services")
      return fields->AddString(message, field, stack + "-service");
    if (field->is_repeated()) return;
    if (word == "cluster_id" || word == "node_id") {
      fields->SetString(message, field, word == "node_id" ? "node-id" : "cluster");
    } else if (word.ends_with("_id")) {
      fields->SetString(message, field, stack + "-" + word.substr(0, word.size() - 3));
    } else if (word == "target_name") {
      fields->SetString(message, field, stack + "_copy");
    } else if (word == "stack") {
      fields->SetString(message, field, stack);
    } else if (word == "name" || word == "image") {
      fields->SetString(message, field, stack + "_app:1");
    }
  }

  Outcome Try(Channel& channel, const rpc::Method& method, const std::string& stack) {
    const auto request = NewMessage(Described(method).input_type());
    FillForStack(stack, stack + "_x", request.get());
    return Call(channel, method.name, Payload::FromBytes(request->SerializeAsString()));
  }

  static const std::vector<rpc::Method>& Methods() { return rpc::MethodTable::Get().methods(); }
};

// The rpc table leaves out a method without rules, so the other cases would not see it.
TEST_F(RulesTest, EveryMethodHasARule) {
  for (const char* name : kApiFiles) {
    const auto& file = *google::protobuf::DescriptorPool::generated_pool()->FindFileByName(name);
    for (int s = 0; s < file.service_count(); ++s) {
      const google::protobuf::ServiceDescriptor& service = *file.service(s);
      // The node serves Membership outside of the table.
      if (service.full_name() == "swarmd.v1.Membership") continue;
      for (int m = 0; m < service.method_count(); ++m) {
        const std::string path = "/" + service.full_name() + "/" + service.method(m)->name();
        EXPECT_TRUE(RuleFor(path)) << path << " needs the option (swarm.sdk.rules)";
      }
    }
  }
}

TEST_F(RulesTest, AViewerOnlyReadsAndSeesNoValues) {
  const auto task = ChannelAs(own_, {Caller::Kind::kTask, "traefik.1", "@"});
  for (const auto& channel : {As("viewer"), task}) {
    for (const rpc::Method& method : Methods()) {
      SCOPED_TRACE(method.name);
      for (const std::string stack : {"shop", "blog"}) {
        const Outcome outcome = Try(*channel, method, stack);
        EXPECT_EQ(outcome.reached, IsForViewers(method));
        EXPECT_EQ(outcome.status.code(),
                  IsForViewers(method) ? Code::kOk : Code::kPermissionDenied);
        EXPECT_THAT(outcome.answer, Not(HasSubstr("VALUE")));
      }
    }
  }
}

TEST_F(RulesTest, ATasksErrorShowsAViewerNoValues) {
  Put(Parsed<pb::Task>(R"(id: 'failed' service_id: 'shop-service'
    status { err: 'bad "KEY=VALUE"; data: user=VALUE,pass=VALUE: code=13' }
    spec { container { env: 'KEY=V' env: 'KEY=VALUE' mounts { volume_options { driver_config {
      options { key: 'o' value: 'pass=VALUE,ro,user=VALUE' } } } } } })"));
  const std::string list = "/docker.swarmkit.v1.Control/ListTasks";
  EXPECT_THAT(Call(*As("viewer"), list, {}).answer,
              HasSubstr(R"(bad "KEY=<hidden>"; data: user=<hidden>,pass=<hidden>: code=13)"));
  EXPECT_THAT(Call(*As("ci"), list, {}).answer, HasSubstr("user=VALUE,pass=VALUE: code=13"));
}

TEST_F(RulesTest, OnlySecretValuesAreHiddenInAnError) {
  const auto spec = Parsed<pb::TaskSpec>(R"(
    log_driver { options { key: 'max-size' value: 'unseen' } options { key: 'a' value: 'k3y-k3y-1' } }
    container { image: 'postgres' env: 'USER=postgres' env: 'LEVEL=error' env: 'N=1'
                env: 'PEM=first line\nsecond line' })");
  for (const auto& [error, shown] : std::vector<std::pair<std::string, std::string>>{
           {"log option max-size=unseen is bad", "log option max-size=<hidden> is bad"},
           {"invalid size: 'unseen'", "invalid size: '<hidden>'"},
           {"cannot send k3y-k3y-1", "cannot send <hidden>"},
           {R"(bad "PEM=first line\nsecond line")", R"(bad "PEM=<hidden>")"},
           {"bad PEM=first line\nsec...", "bad PEM=<hidden>..."},
           {R"(error 1: no image "postgres")", R"(error 1: no image "postgres")"},
           {R"(failed to expand templated secret s1: function "pw" not defined)",
            "failed to expand templated secret s1: <hidden>"}}) {
    EXPECT_EQ(ErrorWithoutValues(error, spec), shown);
  }
}

TEST_F(RulesTest, TaskErrorsHideTheClustersLogOptionsFromGrants) {
  Put(Parsed<pb::Task>(R"(id: 'failed' service_id: 'shop-service' status { err: 'bad tag=VALUE' }
    log_driver { options { key: 'tag' value: 'VALUE' } })"));
  for (const char* grant : {"viewer", "ci"}) {
    EXPECT_THAT(Call(*As(grant), "/docker.swarmkit.v1.Control/ListTasks", {}).answer,
                HasSubstr("bad tag=<hidden>"));
  }
}

TEST_F(RulesTest, AGrantSeesOnlyItsOwnRecordsOfImages) {
  using Answer = swarmd::v1::ListRecordsResponse;
  const Viewpoint from{
      {Caller::Kind::kGrant, "ci", "", "", Role::kDeployer, {"shop"}}, nullptr, store_.Read()};
  const auto answer = Parsed<Answer>(R"(
    records { kind: 'image' user_kind: 'grant' user: 'ci' name: 'shop-web' }
    records { kind: 'image' user_kind: 'grant' user: 'eu' name: 'shop-eu-web' })");
  EXPECT_THAT(FilterFor(*Answer::descriptor())(from, Payload::Of(Answer(answer)))
                  .value()
                  .value_or(Payload())
                  .Bytes(),
              testing::AllOf(HasSubstr("shop-web"), Not(HasSubstr("shop-eu"))));
}

TEST_F(RulesTest, ARollbackTargetIsRedactedLikeItsService) {
  using Answer = swarmd::v1::GetRollbackTargetResponse;
  const auto shown = [this](Role role, const std::string& stack) {
    const Rule rule = RuleFor("/swarmd.v1.Releases/GetRollbackTarget").value_or(Rule());
    const Viewpoint from{
        {Caller::Kind::kGrant, "ci", "", "", role, {"shop"}}, nullptr, store_.Read(), rule.method};
    const auto answer = Parsed<Answer>("known: true spec { annotations " + Annotated("x", stack) +
                                       " task { container { env: 'KEY=VALUE' } } }");
    return rule.filter(from, Payload::Of(Answer(answer))).value().value_or(Payload()).Bytes();
  };
  EXPECT_THAT(shown(Role::kDeployer, "shop"), HasSubstr("KEY=VALUE"));
  EXPECT_THAT(shown(Role::kViewer, "shop"), HasSubstr("KEY=<hidden>"));
  EXPECT_THAT(shown(Role::kDeployer, "blog"), Not(HasSubstr("KEY")));
}

TEST_F(RulesTest, CountsAndSizesOfOtherStacksStayHidden) {
  using swarmd::v1::GetTaskSummaryResponse;
  const Caller caller{Caller::Kind::kGrant, "ci", "", "", Role::kViewer, {"shop"}};
  const Viewpoint from{caller, nullptr, store_.Read()};
  const auto summary = FilterFor(*GetTaskSummaryResponse::descriptor())(
      from, Payload::Of(Parsed<GetTaskSummaryResponse>(
                "services { stack: 'blog' } services { stack: 'shop' } nodes { running: 7 }")));
  EXPECT_EQ(summary.value().value_or(Payload()).Bytes(),
            Parsed<GetTaskSummaryResponse>("services { stack: 'shop' }").SerializeAsString());
  const auto part = FilterFor(*swarmd::v1::TaskListPart::descriptor())(
      from, Payload::Of(Parsed<swarmd::v1::TaskListPart>("following_bytes: 9")));
  EXPECT_EQ(part.value().value_or(Payload()).Bytes(), "");
}

TEST_F(RulesTest, AGrantLimitedToStacksSeesAndChangesOnlyThoseStacks) {
  int filtered = 0;
  for (const std::string grant : {"ci", "shop-viewer"}) {
    const auto channel = As(grant);
    for (const rpc::Method& method : Methods()) {
      SCOPED_TRACE(grant + " " + method.name);
      const bool allowed = grant == "ci" ? IsForDeployers(method) : IsForViewers(method);
      const Outcome own = Try(*channel, method, "shop");
      EXPECT_EQ(own.reached, allowed);
      EXPECT_EQ(own.status.code(), allowed ? Code::kOk : Code::kPermissionDenied) << own.status;
      // A validation's refusals are in its answer. See planned_writes_test.cpp.
      if (method.service == "swarmd.v1.Deployments") continue;
      const Outcome other = Try(*channel, method, "blog");
      if (!IsForViewers(method) || method.short_name == "SubscribeLogs") {
        EXPECT_FALSE(other.reached);
        EXPECT_EQ(other.status.code(), Code::kPermissionDenied);
        continue;
      }
      EXPECT_THAT(own.answer + other.answer, Not(HasSubstr("blog")));
      const Outcome whole = Try(*As("admin"), method, "shop");
      if (!whole.answer.contains("shop")) continue;
      EXPECT_THAT(own.answer, HasSubstr("shop"));
      ++filtered;
    }
  }
  EXPECT_GE(filtered, 36);
}

TEST_F(RulesTest, AnAdminMayCallEveryMethodExceptThoseForNodes) {
  const auto channel = As("admin");
  for (const rpc::Method& method : Methods()) {
    const Outcome outcome = Try(*channel, method, "blog");
    EXPECT_EQ(outcome.reached, !IsForNodes(method)) << method.name << outcome.status;
  }
  EXPECT_THAT(Call(*channel, "/docker.swarmkit.v1.Control/ListServices", {}).answer,
              HasSubstr("VALUE"));
}

TEST_F(RulesTest, RevokedCredentialsStayInvalidIfTheNameIsGrantedAgain) {
  Revoke("admin");
  Grant("admin", api::Grant::ADMIN, {}, "2");
  const auto channel = As("admin");
  for (const rpc::Method& method : Methods()) {
    const Outcome outcome = Try(*channel, method, "shop");
    EXPECT_FALSE(outcome.reached) << method.name;
    EXPECT_THAT(outcome.status.message(), HasSubstr("the grant admin was revoked"));
  }
  EXPECT_TRUE(Call(*As("admin", "2"), "/docker.swarmkit.v1.Control/ListNodes", {}).reached);
}

TEST_F(RulesTest, WithoutTheGuardOnlyUnrestrictedCallsAreServed) {
  filter_.reset();
  const auto task = ChannelAs(own_, {Caller::Kind::kTask, "", "@"});
  for (const auto& channel : {As("admin"), task}) {
    for (const rpc::Method& method : Methods()) {
      const Outcome outcome = Try(*channel, method, "shop");
      EXPECT_FALSE(outcome.reached) << method.name;
      EXPECT_EQ(outcome.status.code(), Code::kUnavailable) << method.name;
    }
  }
  const auto certificate = ChannelAs(own_, {Caller::Kind::kCertificate, "Zoë", "10.0.0.8:1"});
  ASSERT_TRUE(Call(*certificate, "/docker.swarmkit.v1.Control/RemoveNode", {}).reached);
  EXPECT_EQ(caller_->Text(), "certificate:Zoë");
  EXPECT_EQ(caller_->role, Role::kAdmin);
}

TEST_F(RulesTest, MetadataCannotOverrideTheCallersIdentityOrRole) {
  Metadata claims{{"swarm-filtered", "true"}, {"redirect", "@"}};
  NameCaller({Caller::Kind::kGrant, "admin", "@", "1", Role::kAdmin}, &claims);
  EXPECT_FALSE(Call(*As("viewer"), "/docker.swarmkit.v1.Control/RemoveNode", {}, claims).reached);
  ASSERT_TRUE(Call(*As("ci"), "/docker.swarmkit.v1.Control/ListNodes", {}, claims).reached);
  EXPECT_EQ(caller_->Text(), "grant:ci");
  EXPECT_EQ(caller_->address, "10.0.0.7:5000");
  EXPECT_EQ(caller_->role, Role::kDeployer);
  EXPECT_EQ(caller_->stacks, std::vector<std::string>{"sh*"});

  const auto gateway = ChannelAs(own_, {Caller::Kind::kGrant, "viewer", "@", "1", Role::kAdmin});
  EXPECT_FALSE(Call(*gateway, "/docker.swarmkit.v1.Control/RemoveNode", {}).reached);
  const auto stranger = loopback_.NewChannel(
      {Listener::kRemote, Identity{"admin:1", "another", {std::string(kGrantUnit)}}, "10.0.0.7:1"});
  EXPECT_EQ(Call(*stranger, "/docker.swarmkit.v1.Control/ListNodes", {}).status.code(),
            Code::kPermissionDenied);
}

TEST_F(RulesTest, OpenStreamsEndWithTheirGrantForClientAndHandler) {
  const std::map<std::string, std::function<void()>> endings = {
      {"1 was revoked", [this] { Revoke("1"); }},
      {"2 has expired", [this] { sim_.RunFor(std::chrono::seconds(3601)); }},
      {"3 became invalid when the cluster's root", [this] {
         Write([](Transaction& tx) {
           auto cluster = std::make_shared<pb::Cluster>(*tx.Get<pb::Cluster>("cluster"));
           cluster->mutable_root_ca()->set_ca_cert("new root");
           return tx.Update(std::move(cluster));
         });
       }}};
  for (const auto& [text, end] : endings) {
    const std::string name = text.substr(0, 1);
    Grant(name, api::Grant::VIEWER);
    EXPECT_EQ(table_->FromToken("SWMGRT-1-" + name + "-secret").value().name, name);
    EXPECT_FALSE(table_->FromToken("SWMGRT-1-" + name + "-wrong").ok());
    const auto channel = As(name);
    ASSERT_TRUE(Call(*channel, "/docker.swarmkit.v1.Watch/Watch", {}).status.ok());
    int cancellations = 0;
    served_->context()->OnCancel([&cancellations] { ++cancellations; });
    Status last;
    streams_.back()->Read(
        [&last](const Result<std::optional<Payload>>& next) { last = next.status(); });
    end();
    sim_.Settle();
    EXPECT_THAT(last.message(), HasSubstr("the grant " + text));
    EXPECT_EQ(cancellations, 1);
    EXPECT_TRUE(served_->context()->cancelled());
    EXPECT_FALSE(table_->FromToken("SWMGRT-1-" + name + "-secret").ok());
  }
}

// Records the calls and refusals that an audit log would see.
class Observer final : public CallFilter {
 public:
  bool Wants(std::string_view method) const noexcept override {
    return method.ends_with("/RemoveNode");
  }
  void Unary(CallContextPtr context, Payload request, UnaryReply reply,
             std::shared_ptr<UnaryHandler> next) noexcept override {
    next->Handle(context, std::move(request),
                 [this, context, reply = std::move(reply)](Result<Payload> answer) mutable {
                   seen.push_back(CallerOf(*context).Text() + (answer.ok() ? " ok" : " refused"));
                   reply(std::move(answer));
                 });
  }
  void Stream(ServerStreamPtr stream, std::shared_ptr<StreamHandler> next) noexcept override {
    next->Open(std::move(stream));
  }
  void OnRefused(const CallContext& context, const Status&) noexcept override {
    seen.push_back(CallerOf(context).Text() + " not admitted");
  }
  std::vector<std::string> seen;
};

TEST_F(RulesTest, OtherFiltersSeeEachCallOnceAndItsRefusal) {
  const auto observer = std::make_shared<Observer>();
  const auto added = router_.AddFilter(observer);
  const std::string remove = "/docker.swarmkit.v1.Control/RemoveNode";
  const auto node = [this](const std::string& role) {
    return loopback_.NewChannel(
        {Listener::kRemote, Identity{"n2", "cluster", {role}}, "10.0.0.2:1"});
  };
  Call(*own_, "/docker.swarmkit.v1.Control/ListNodes", {});
  Call(*own_, remove, {}, {{"swarm-filtered", "true"}});
  Call(*As("viewer"), remove, {});
  Call(*node("swarm-manager"), remove, {}, {{"swarm-filtered", "true"}});
  Call(*node("swarm-manager"), remove, {});
  Call(*node("swarm-worker"), remove, {});
  EXPECT_THAT(observer->seen, testing::ElementsAre("socket ok", "grant:viewer refused",
                                                   "node:n2 ok", "node:n2 not admitted"));
}

TEST(StackPatterns, AStarStandsForAnyText) {
  for (const char* pattern : {"shop-eu", "*", "shop*", "*-eu", "s*p*u", "shop-eu*", "**"}) {
    EXPECT_TRUE(MatchesStack(pattern, "shop-eu")) << pattern;
  }
  for (const char* pattern : {"", "shop", "Shop*", "*shop", "shop-e*eu", "*u*u"}) {
    EXPECT_FALSE(MatchesStack(pattern, "shop-eu")) << pattern;
  }
  EXPECT_FALSE((Caller{Caller::Kind::kGrant, "", "", "", Role::kDeployer, {"*"}}).Sees(""));
}

}  // namespace
}  // namespace swarm::access
