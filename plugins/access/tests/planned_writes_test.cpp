// Tests how the guard, the filter that authorizes the calls of grants, checks the writes in a
// ValidateDeployment request.
#include <gmock/gmock.h>

#include "guard_fixture.h"
#include "owner_claims.h"
#include "validation/writes.h"

namespace swarm::access {
namespace {

class PlannedWritesTest : public GuardTest {
 protected:
  // A fake leader that records the request that the guard passes on.
  struct Leader final : UnaryHandler {
    void Handle(CallContextPtr /*context*/, Payload request, UnaryReply reply) noexcept override {
      got = *request.As<validation::Request>().value();
      if (holds) return held.push_back(std::move(reply));
      reply(Payload());
    }
    bool holds = false;
    std::vector<UnaryReply> held;
    validation::Request got;
  };
  // Sits in front of the guard, and makes the fake leader its handler.
  struct Detour final : CallFilter {
    bool Wants(std::string_view method) const noexcept override {
      return method == "/swarmd.v1.Deployments/ValidateDeployment";
    }
    void Unary(CallContextPtr context, Payload request, UnaryReply reply,
               std::shared_ptr<UnaryHandler> next) noexcept override {
      if (!Wants(context->method())) {
        return next->Handle(std::move(context), std::move(request), std::move(reply));
      }
      guard->Unary(std::move(context), std::move(request), std::move(reply), leader);
    }
    void Stream(ServerStreamPtr stream, std::shared_ptr<StreamHandler> next) noexcept override {
      next->Open(std::move(stream));
    }
    std::shared_ptr<Guard> guard;
    std::shared_ptr<Leader> leader = std::make_shared<Leader>();
  };

  PlannedWritesTest() {
    Grant("ci", api::Grant::DEPLOYER, {"shop"});
    Put(Parsed<pb::Service>("id: 'of-blog' " + Spec("blog_web", "blog")));
    Put(Parsed<pb::Service>("id: 'of-shop' " + Spec("shop_web", "shop")));
    detour_->guard = guard_;
  }

  static std::string Spec(const std::string& name, const std::string& stack,
                          const std::string& task = "") {
    return "spec { annotations " + Annotated(name, stack) + " task { " + task +
           " container { image: 'busybox' } } }";
  }
  static std::string New(const std::string& kind, const std::string& name,
                         const std::string& more = "") {
    return "writes { id: 'new " + name + "' create_" + kind + " { spec { annotations " +
           Annotated(name, "shop") + more + " } } }";
  }
  static std::string Update(const std::string& id, const std::string& spec) {
    return "writes { update_service { service_id: '" + id + "' " + spec + " } }";
  }

  // Returns the indexes of the refused writes.
  std::vector<int> Refused(const std::string& writes) {
    const Outcome outcome = Call(*As("ci"), "/swarmd.v1.Deployments/ValidateDeployment",
                                 Payload::Of(Parsed<validation::Request>(writes)));
    EXPECT_TRUE(outcome.status.ok()) << outcome.status;
    std::vector<int> out;
    for (const validation::Write& write : detour_->leader->got.writes()) {
      if (write.has_refusal()) out.push_back(static_cast<int>(write.refusal().write()));
    }
    return out;
  }

  const std::shared_ptr<Detour> detour_ = std::make_shared<Detour>();
  const std::unique_ptr<Registration> added_ = router_.AddFilter(detour_);
};

TEST_F(PlannedWritesTest, EachWriteGetsTheCheckOfItsMethod) {
  const std::string writes =
      New("network", "shop_net") + New("network", "shop_lan", "driver_config { name: 'macvlan' }") +
      New("secret", "db_password", "data: 'VALUE'") + New("config", "shop_conf") +
      Update("of-blog", Spec("blog_web", "blog", "force_update: 7")) +
      "writes { remove_service { service_id: 'of-blog' } } writes { load_image: 'nginx:1' }"
      "writes { load_image: 'shop-web:1' refusal { code: 7 } }";
  EXPECT_THAT(Refused(writes), testing::ElementsAre(1, 2, 4, 5, 6));
  // The refused writes reach the leader without content, so it can reveal nothing about them.
  const validation::Request& got = detour_->leader->got;
  EXPECT_EQ(got.writes(2).create_secret().spec().data(), "");
  EXPECT_FALSE(got.writes(4).has_update_service());
}

TEST_F(PlannedWritesTest, AServiceMayUseANewNetworkOnlyIfThePlanCreatesIt) {
  const std::string joins =
      Update("of-shop", Spec("shop_web", "shop", "networks { target: 'new shop_net' }"));
  EXPECT_THAT(Refused(New("network", "shop_net") + joins), testing::IsEmpty());
  EXPECT_THAT(Refused(joins), testing::ElementsAre(0));
  EXPECT_THAT(Refused(New("network", "shop_net", "ingress: true") + joins),
              testing::ElementsAre(0));
}

TEST_F(PlannedWritesTest, PlannedServicesCountTogetherAgainstALimit) {
  Write([](Transaction& tx) {
    auto resource = std::make_shared<pb::Resource>(*tx.Get<pb::Resource>("ci"));
    api::Grant grant;
    resource->payload().UnpackTo(&grant);
    (*grant.mutable_limits())["tasks"] = "10";
    resource->mutable_payload()->PackFrom(grant);
    return tx.Update(std::move(resource));
  });
  const std::string six = "replicated { replicas: 6 } task { container { image: 'busybox' } }";
  EXPECT_THAT(Refused(New("service", "shop_a", six) + New("service", "shop_b", six)),
              testing::ElementsAre(1));
}

TEST_F(PlannedWritesTest, DistinctNewNamesCountTogetherAgainstTheOwnerLimit) {
  Put(Parsed<pb::Extension>("id: 'owners' annotations { name: 'swarm-owner' }"));
  for (std::size_t i = 2; i < kMaxOwnedNames;) {
    Write([&](Transaction& tx) {
      for (const std::size_t end = std::min(i + 100, kMaxOwnedNames); i < end; ++i) {
        const auto record = std::make_shared<pb::Resource>();
        record->set_id("shop_" + std::to_string(i));
        record->set_kind(kOwnerKind);
        *record->mutable_annotations() =
            NewOwnerRecord({kOwnedVolume, record->id(), "shop"}).annotations();
        SWARM_RETURN_IF_ERROR(tx.Create(record));
      }
      return Status::Ok();
    });
  }
  const auto mounts = [](const std::string& name, const std::string& volume) {
    return New("service", name,
               "task { container { image: 'busybox' mounts { type: VOLUME target: '/d' source: '" +
                   volume + "' } } }");
  };
  EXPECT_THAT(Refused("writes { load_image: 'shop-web:1' }" + mounts("shop_a", "shop_data") +
                      mounts("shop_b", "shop_data") + mounts("shop_c", "shop_more") +
                      mounts("shop_d", "shop_7") + "writes { load_image: 'shop-db:1' }"),
              testing::ElementsAre(3, 5));
}

TEST_F(PlannedWritesTest, AGrantHasOneValidationAtATime) {
  Grant("blog", api::Grant::DEPLOYER, {"blog"});
  Leader& leader = *detour_->leader;
  leader.holds = true;
  const std::vector channels = {As("ci"), As("ci"), As("blog")};
  for (const auto& channel : channels) {
    Call(*channel, "/swarmd.v1.Deployments/ValidateDeployment",
         Payload::Of(Parsed<validation::Request>(New("config", "shop_conf"))));
  }
  EXPECT_EQ(leader.held.size(), 2U);
  EXPECT_TRUE(Call(*channels[0], "/docker.swarmkit.v1.Control/CreateService",
                   Payload::Of(Parsed<pb::CreateServiceRequest>(Spec("shop_new", "shop"))))
                  .reached);
  for (UnaryReply& reply : std::exchange(leader.held, {})) reply(Payload());
  sim_.Settle();
  EXPECT_EQ(leader.held.size(), 1U);
  for (UnaryReply& reply : std::exchange(leader.held, {})) reply(Payload());
  sim_.Settle();
}

TEST_F(PlannedWritesTest, FoundObjectsDoNotCountAgainstTheFetchLimit) {
  std::string writes;
  for (int i = 1000; i < 1250; ++i) {
    const std::string name = "shop_" + std::to_string(i);
    Put(Parsed<pb::Service>("id: '" + name + "' " + Spec(name, "shop")));
    writes += Update(name, Spec(name, "shop"));
  }
  EXPECT_THAT(Refused(writes), testing::IsEmpty());
  EXPECT_EQ(detour_->leader->got.writes_size(), 250);
}

}  // namespace
}  // namespace swarm::access
