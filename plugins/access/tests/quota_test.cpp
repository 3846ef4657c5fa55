// The permissions and limits that are stored with a grant.
#include "quota.h"

#include <gmock/gmock.h>

#include "guard_fixture.h"
#include "swarmd/v1/images.pb.h"
#include "swarmd/v1/task_streams.pb.h"

namespace swarm::access {
namespace {

using testing::HasSubstr;

class QuotaTest : public GuardTest {
 protected:
  QuotaTest() {
    Grant("ci", api::Grant::DEPLOYER, {"shop"});
    Grant("anna", api::Grant::DEPLOYER, {"shop"});
    for (const std::string id : {"a", "b"}) {
      Put(Parsed<pb::Node>(std::string("id: '").append(id).append(
          "' description { resources { nano_cpus: 2000000000 memory_bytes: 1073741824 } } "
          "manager_status { addr: '10.0.0.1:5555' }")));
    }
    const std::string subnet = " ipam { configs { subnet: '10.0.0.0/24' } }";
    Put(Parsed<pb::Network>("id: 'in' spec { ingress: true annotations { name: 'ingress' } }" +
                            subnet));
    Put(Parsed<pb::Network>("id: 'lan-id' spec { annotations { name: 'lan' } }" + subnet));
  }

  static pb::ServiceSpec Spec(const std::string& name, const std::string& fields) {
    auto spec =
        Parsed<pb::ServiceSpec>("annotations " + Annotated("shop_" + name, "shop") + fields);
    spec.mutable_task()->mutable_container()->set_image("busybox");
    return spec;
  }
  void Store(const pb::ServiceSpec& spec) {
    pb::Service service;
    service.set_id(spec.annotations().name());
    *service.mutable_spec() = spec;
    Put(service);
  }
  // `change` is the text of an UpdateGrantRequest. Returns the error.
  std::string Change(const std::string& change, const std::string& name = "ci") {
    const auto resource = std::make_shared<pb::Resource>(*store_.Read()->Get<pb::Resource>(name));
    api::Grant grant = GrantIn(*resource).value_or(api::Grant());
    const Status changed = ChangeRights(Parsed<api::UpdateGrantRequest>(change), &grant);
    resource->mutable_payload()->PackFrom(grant);
    if (changed.ok()) Write([&](Transaction& tx) { return tx.Update(resource); });
    return changed.message();
  }
  std::string Limit(const std::string& resource, const std::string& value) {
    return Change("limits { key: '" + resource + "' value: '" + value + "' }");
  }
  template <class Request>
  std::string Send(const std::string& method, Request request, const std::string& grant = "ci") {
    const auto& channel = channels_.emplace_back(As(grant));
    const Outcome outcome = Call(*channel, method, Payload::Of(std::move(request)));
    return outcome.reached ? "allowed" : outcome.status.message();
  }
  std::string Create(const pb::ServiceSpec& spec, const std::string& grant = "ci") {
    pb::CreateServiceRequest request;
    *request.mutable_spec() = spec;
    return Send("/docker.swarmkit.v1.Control/CreateService", request, grant);
  }
  std::string Create(const std::string& fields) { return Create(Spec("web", fields)); }
  void PutTaskOn(const std::string& networks) {
    Put(Parsed<pb::Task>("id: 'task' service_annotations " + Annotated("shop_web", "shop") +
                         " spec { container { image: 'busybox' } " + networks + "}"));
  }
  std::string Enter(const std::string& grant = "ci") {
    return Send("/swarmd.v1.TaskStreams/Exec", Parsed<api::TaskStreamRequest>("task_id: 'task'"),
                grant);
  }

  std::vector<std::shared_ptr<Channel>> channels_;
};

TEST_F(QuotaTest, CountsEveryKindOfService) {
  EXPECT_EQ(Create("replicated { replicas: 5000 }"), "allowed") << "the grant has no limits yet";
  ASSERT_EQ(Limit("tasks", "10"), "");
  Store(Spec("db", "replicated { replicas: 9 }"));
  EXPECT_EQ(Create("replicated { replicas: 1 }"), "allowed");
  EXPECT_EQ(Create("replicated { replicas: 2 }"),
            "service shop_web: the grant ci would have 11 tasks, and its limit is 10\nhint: lower "
            "the replicas or swarm.autoscale.max, or ask an administrator to run `swarmctl access "
            "update ci --limit tasks=11`");
  for (const char* mode : {"global {}", "global_job {}", "replicated_job { total_completions: 2 }",
                           "replicated_job { total_completions: 50 max_concurrent: 2 }"}) {
    EXPECT_THAT(Create(mode), HasSubstr("would have 11 tasks")) << mode;
  }
  EXPECT_EQ(Create("global {} task { placement { constraints: 'node.id==a' } }"), "allowed");
  EXPECT_THAT(Create("replicated { replicas: 18446744073709551615 }"), HasSubstr("limit is 10"));
  auto scaled = Spec("web", "replicated { replicas: 1 }");
  (*scaled.mutable_annotations()->mutable_labels())["swarm.autoscale.max"] = "20";
  EXPECT_THAT(Create(scaled), HasSubstr("would have 29 tasks"));
}

TEST_F(QuotaTest, ADeployerHasOnlyTheDomainsOfItsGrant) {
  const auto with = [](const std::string& domains) {
    auto spec = Spec("web", "replicated { replicas: 1 }");
    (*spec.mutable_annotations()->mutable_labels())["swarm.domain"] = domains;
    return spec;
  };
  EXPECT_THAT(Create(with("a.example:80,a.example:80/x,B.example:80")),
              HasSubstr("`swarmctl access update ci --allow=domain:a.example,domain:b.example`"));
  EXPECT_THAT(Create("task { container { labels { key: 'swarm.domain' value: 'a.example:1' } } }"),
              HasSubstr("domain:a.example"));
  EXPECT_THAT(Change("allow: 'domain:a.example:80'"), HasSubstr("without port and path"));
  ASSERT_EQ(Change("allow: 'domain:a.example' allow: 'domain:*.b.example' allow: 'label'"), "");
  EXPECT_EQ(Create(with("a.example:80/x,www.b.example:80")), "allowed");
  for (const std::string other : {"b.example", "xb.example", "www.a.example"}) {
    EXPECT_THAT(Create(with(other + ":80")), HasSubstr("domain:" + other));
  }
}

TEST_F(QuotaTest, AWildcardPermissionDoesNotCoverDomainsOfOtherStacks) {
  const auto create = [this](const std::string& domains) {
    auto spec = Spec("web", "replicated { replicas: 1 }");
    (*spec.mutable_annotations()->mutable_labels())["swarm.domain"] = domains;
    return Create(spec);
  };
  Put(
      Parsed<pb::Service>("id: 'theirs' spec { annotations { name: 'theirs' labels { key: "
                          "'swarm.domain' value: 'a.b.example:80,*.c.b.example:80' } } }"));
  ASSERT_EQ(Change("allow: 'domain:*.b.example'"), "");
  for (const char* taken : {"a.b.example:80/login", "*.b.example:80", "x.c.b.example:80"})
    EXPECT_THAT(create(taken), HasSubstr("another stack answers")) << taken;
  ASSERT_EQ(Change("allow: 'domain:a.b.example'"), "");
  EXPECT_EQ(create("a.b.example:80/login"), "allowed");
}

TEST_F(QuotaTest, LoweringUsageIsAllowedEvenAboveTheLimit) {
  ASSERT_EQ(Limit("tasks", "10"), "");
  Store(Spec("db", "replicated { replicas: 30 }"));
  const auto check = [this](const pb::ServiceSpec& spec) {
    return CheckQuota({Caller::Kind::kGrant, "ci"}, *store_.Read(), spec).ok();
  };
  EXPECT_TRUE(check(Spec("db", "replicated { replicas: 25 }")));
  EXPECT_FALSE(check(Spec("db", "replicated { replicas: 31 }")));
  EXPECT_FALSE(check(Spec("web", "replicated { replicas: 6 }")));
}

TEST_F(QuotaTest, OnlyAnAdminChoosesAnAddressOnASharedNetwork) {
  ASSERT_EQ(Change("allow: 'network:lan'"), "");
  EXPECT_THAT(Create("replicated {} task { networks { target: 'lan-id' addresses: '10.0.0.9' } }"),
              HasSubstr("cannot choose addresses on the shared network lan"));
}

TEST_F(QuotaTest, PercentagesReferToTheClusterAndToEachSharedNetwork) {
  for (const char* resource : {"cpus", "memory", "addresses"})
    ASSERT_EQ(Limit(resource, "75%"), "");
  ASSERT_EQ(Change("allow: 'network:lan'"), "");
  const std::string reserve = "global {} task { resources { reservations { ";
  EXPECT_EQ(Create(reserve + "nano_cpus: 1500000000 } } }"), "allowed");
  EXPECT_THAT(Create(reserve + "nano_cpus: 2000000000 } } }"),
              HasSubstr("4 reserved CPUs, and its limit is 3"));
  EXPECT_THAT(Create(reserve + "memory_bytes: 1073741824 } } }"),
              HasSubstr("2GiB of reserved memory, and its limit is 1.5GiB"));
  const std::string many = "replicated { replicas: 300 } ";
  EXPECT_EQ(Create(many + "endpoint { ports { publish_mode: HOST } }"), "allowed");
  EXPECT_THAT(Create(many + "endpoint { ports { published_port: 80 } }"),
              HasSubstr("301 addresses on the network ingress, and its limit is 192"));
  ASSERT_EQ(Change("allow: 'domain'"), "");
  EXPECT_THAT(
      Create(many + "task { container { labels { key: 'swarm.domain' value: 'a.b:80' } } }"),
      HasSubstr("addresses on the network ingress"));
  EXPECT_THAT(Create(many + "task { container { labels { key: 'swarm.domain' "
                            "value: 'a.b:80,c.d:80,a.b:81/x,a.b:82/y' } } }"),
              HasSubstr("303 addresses on the network ingress"));
  EXPECT_THAT(Create("replicated { replicas: 100 } update { order: START_FIRST } "
                     "task { networks { target: 'lan-id' } }"),
              HasSubstr("201 addresses on the network lan"));
}

TEST_F(QuotaTest, RefusesChangesThatCannotBeReadOrHaveNoEffect) {
  for (const char* value : {"", "-1", "1.5", "50%", "nan", "many", "1e999"}) {
    EXPECT_THAT(Limit("tasks", value), HasSubstr("is not a valid limit")) << value;
  }
  EXPECT_THAT(Limit("cpus", "101%"), HasSubstr("is not a valid limit"));
  EXPECT_THAT(Limit("disk", "none"), HasSubstr("is not a valid limit"));
  EXPECT_THAT(Change("allow: 'root'"), HasSubstr("is not a permission"));
  EXPECT_THAT(Change("allow: 'port:9-8'"), HasSubstr("is not a permission"));
  EXPECT_THAT(Change("allow: 'port:80'"), HasSubstr("add --disallow port"));
  EXPECT_THAT(Change("disallow: 'gpus'"), HasSubstr("it has exec, port"));
  Grant("viewer", api::Grant::VIEWER);
  EXPECT_THAT(Change("allow: 'exec'", "viewer"), HasSubstr("is not a deployer"));
}

TEST_F(QuotaTest, AStoredPermissionHoldsOnlyForItsGrant) {
  const auto spec =
      Spec("web", "task { container { mounts { type: BIND source: '/srv/a b;c' } } }");
  EXPECT_THAT(Create(spec), HasSubstr("`swarmctl access update ci --allow='mount:/srv/a?b?c'`"));
  ASSERT_EQ(Change("allow: 'mount:/srv/a?b?c'"), "");
  EXPECT_EQ(Create(spec), "allowed");
  EXPECT_THAT(Create(spec, "anna"), HasSubstr("access update anna"));
}

TEST_F(QuotaTest, PortPermissionCanBeNarrowedAndNeverCoversManagerPorts) {
  const auto publish = [this](const std::string& port) {
    return Create("endpoint { ports { target_port: 80 published_port: " + port + " } }");
  };
  EXPECT_THAT(publish("5555"), HasSubstr("the cluster itself uses this port"));
  ASSERT_EQ(Change("disallow: 'port' allow: 'port:5000-5999'"), "");
  EXPECT_EQ(publish("5999"), "allowed");
  EXPECT_THAT(publish("6000"), HasSubstr("--allow=port:6000"));
  EXPECT_THAT(publish("0"), HasSubstr("--allow=port:0"));
  EXPECT_THAT(publish("5555"), HasSubstr("the cluster itself uses this port"));
}

TEST_F(QuotaTest, NoPermissionGivesTheLabelsThatSwarmdWrites) {
  const auto with = [this](const std::string& label) {
    auto spec = Spec("web", "");
    (*spec.mutable_annotations()->mutable_labels())[label] = "x";
    return Create(spec);
  };
  EXPECT_THAT(with("swarm.autoscale.query"), HasSubstr("--allow=label:swarm.autoscale.query"));
  ASSERT_EQ(Change("allow: 'label'"), "");
  EXPECT_EQ(with("swarm.autoscale.query"), "allowed");
  EXPECT_EQ(with("swarm.of-a-plugin"), "allowed");
  EXPECT_THAT(with("swarm.slot.service"), HasSubstr("cannot set"));
}

TEST_F(QuotaTest, ExecMayUseTheNetworkPermissionOfTheStacksOtherDeployer) {
  PutTaskOn("networks { target: 'lan-id' }");
  EXPECT_THAT(Enter("anna"), HasSubstr("network:lan"));
  ASSERT_EQ(Change("allow: 'network:lan' disallow: 'exec'"), "");
  EXPECT_EQ(Enter("anna"), "allowed");
  EXPECT_THAT(Enter("ci"), HasSubstr("access update ci --allow=exec"));
  EXPECT_THAT(Create(Spec("x", "task { networks { target: 'lan-id' } }"), "anna"),
              HasSubstr("network:lan"));
}

TEST_F(QuotaTest, AStreamCountsUntilItEnds) {
  PutTaskOn("");
  ASSERT_EQ(Limit("streams", "1"), "");
  ASSERT_EQ(Enter(), "allowed");
  EXPECT_THAT(Enter(), HasSubstr("2 open streams at this manager, and its limit is 1"));
  std::exchange(served_, nullptr)->Finish(Status::Ok());
  sim_.Settle();
  EXPECT_EQ(Enter(), "allowed");
}

TEST_F(QuotaTest, ConcurrentImageUploadsShareOneLimit) {
  const auto quota = std::make_shared<StreamQuota>();
  const auto piece = Payload::Of(Parsed<api::LoadImagesRequest>("data: '1234'"));
  auto first = quota->Load("ci", 10)(3);
  const auto second = quota->Load("ci", 10)(3);
  EXPECT_TRUE(first(piece).ok());
  first = nullptr;
  EXPECT_THAT(second(piece).message(), HasSubstr("at least 11B of loaded images"));
}

TEST_F(QuotaTest, AOneOffJobNeedsThePermissionExecAndCountsAsATask) {
  pb::ServiceSpec run = Spec("run", "replicated_job { max_concurrent: 1 total_completions: 1 }");
  (*run.mutable_annotations()->mutable_labels())["swarm.run-of"] = "shop_web";
  Store(Spec("web", "replicated { replicas: 2 }"));
  EXPECT_EQ(Create(run), "allowed");
  ASSERT_EQ(Limit("tasks", "2"), "");
  EXPECT_THAT(Create(run), HasSubstr("tasks"));
  ASSERT_EQ(Change("disallow: 'exec'", "anna"), "");
  EXPECT_THAT(Create(run, "anna"), HasSubstr("cannot use exec, run"));
}

}  // namespace
}  // namespace swarm::access
