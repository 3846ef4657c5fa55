#include "domain_admission.h"

#include <gmock/gmock.h>
#include <google/protobuf/text_format.h>

#include "fakes/world.h"

namespace swarm::gateway {
namespace {

using testing::HasSubstr;

constexpr const char* kHttps = "endpoint { ports { published_port: 443 } }";

class DomainAdmissionTest : public testing::Test {
 protected:
  static pb::ServiceSpec Spec(const std::string& name, const std::string& domain,
                              const std::string& fields = "") {
    pb::ServiceSpec spec;
    EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(fields, &spec));
    spec.mutable_annotations()->set_name(name);
    if (!domain.empty()) (*spec.mutable_annotations()->mutable_labels())["swarm.domain"] = domain;
    return spec;
  }
  void Store(const pb::ServiceSpec& spec) {
    world_.AddService(spec.annotations().name(), 1,
                      [&spec](pb::Service& service) { *service.mutable_spec() = spec; });
  }
  // Returns why the service is refused, or "".
  std::string Check(const pb::ServiceSpec& spec) {
    const auto stored = world_.Service(spec.annotations().name());
    return DomainAdmission()
        .Check({spec, stored ? &stored->spec() : nullptr, nullptr, world_.view().get()})
        .message();
  }

  fakes::World world_;
};

TEST_F(DomainAdmissionTest, RefusesADomainThatCannotBeServed) {
  world_.Write([](Transaction& tx) {
    auto network = std::make_shared<pb::Network>();
    network->set_id("h");
    network->mutable_spec()->mutable_annotations()->set_name("host");
    network->mutable_spec()->mutable_driver_config()->set_name("host");
    return tx.Create(std::move(network));
  });
  EXPECT_THAT(Check(Spec("web", "a.example")), HasSubstr("has no port"));
  const auto with = [this](const std::string& fields) {
    return Check(Spec("web", "a.example:80", fields));
  };
  EXPECT_THAT(with("global_job {}"), HasSubstr("a job cannot"));
  EXPECT_THAT(with("task { networks { target: 'h' } }"), HasSubstr("mode host or none"));
  EXPECT_THAT(with("task { container { labels { key: 'swarm.network-mode' value: 'none' } } }"),
              HasSubstr("mode host or none"));
  EXPECT_THAT(with(kHttps), HasSubstr("has a domain and publishes port 443"));
  EXPECT_EQ(with("global {} endpoint { mode: DNSRR }"), "");
}

TEST_F(DomainAdmissionTest, RefusesPortsAndRoutesThatBypassTheProtection) {
  const auto check = [this](const std::string& domain, const std::string& ports,
                            const std::string& label, const std::string& value) {
    pb::ServiceSpec spec = Spec("web", domain, "task { container {} } endpoint {" + ports + "}");
    spec.mutable_annotations()->mutable_labels()->insert(
        {{"swarm.domain.allow", "::1"}, {"swarm.domain.protect", "/admin"}, {label, value}});
    return Check(spec);
  };
  const std::string local = "ports { target_port: 80 published_port: 81 publish_mode: HOST }";
  const std::string mesh = "ports { target_port: 80 published_port: 82 }";
  EXPECT_EQ(check("a.test:80", local, "swarm.publish-address", "127.0.0.1"), "");
  EXPECT_THAT(check("a.test:80", local, "swarm.publish-address", "81=0.0.0.0"),
              HasSubstr("stop publishing"));
  EXPECT_THAT(check("a.test:80", mesh, "a", "b"), HasSubstr("stop publishing"));
  EXPECT_THAT(check("a.test:80,b.test:80/api", "", "a", "b"), HasSubstr("the same path"));
  EXPECT_THAT(check("a.test:80,a.test:80/api", "", "swarm.domain.strip-prefix", "true"),
              HasSubstr("the same path"));
}

TEST_F(DomainAdmissionTest, EachStackKeepsAReserveOfHeaderNames) {
  const auto with_headers = [](const std::string& stack, const std::string& name, int count) {
    pb::ServiceSpec spec = Spec(name, name + ".test:80");
    auto& labels = *spec.mutable_annotations()->mutable_labels();
    labels["com.docker.stack.namespace"] = stack;
    for (int i = 0; i < count; ++i)
      labels["swarm.domain.header." + name + "-" + std::to_string(i)] = "1";
    return spec;
  };
  for (int i = 0; i < 10; ++i) {
    const pb::ServiceSpec spec = with_headers("blog", "blog" + std::to_string(i), 20);
    ASSERT_EQ(Check(spec), "");
    Store(spec);
  }
  EXPECT_THAT(Check(with_headers("blog", "more", 1)), HasSubstr("let the application set more-0"));
  EXPECT_EQ(Check(with_headers("blog", "blog0", 20)), "");
  EXPECT_EQ(Check(with_headers("shop", "shop", 20)), "");
  Store(with_headers("shop", "shop", 20));
  EXPECT_THAT(Check(with_headers("shop", "more", 1)), HasSubstr("reserved"));
}

TEST_F(DomainAdmissionTest, AHostAndPathBelongToOneService) {
  Store(Spec("web", "a.example:80,b.example:80/api"));
  EXPECT_THAT(Check(Spec("new", "A.example.:81/")),
              HasSubstr("https://a.example belongs to service web"));
  EXPECT_THAT(Check(Spec("new", "c.example:80,b.example/api:80")), HasSubstr("b.example/api"));
  EXPECT_EQ(Check(Spec("new", "a.example:80/api,b.example:80")), "");
  EXPECT_EQ(Check(Spec("web", "a.example:81")), "");
}

TEST_F(DomainAdmissionTest, DomainsAndTheProxysPortsExcludeEachOther) {
  Store(Spec("web", "a.example:80"));
  EXPECT_THAT(Check(Spec("traefik", "", kHttps)), HasSubstr("for the domain of service web"));
  for (const std::string other : {"protocol: UDP", "publish_mode: HOST"}) {
    EXPECT_EQ(Check(Spec("traefik", "", "endpoint { ports { published_port: 443 " + other + "}}")),
              "");
  }
  EXPECT_EQ(Check(Spec("web", "", kHttps)), "") << "the same update removes the service's domain";
  Store(Spec("traefik", "", kHttps));
  EXPECT_THAT(Check(Spec("new", "b.example:80")), HasSubstr("service traefik publishes port 443"));
}

TEST_F(DomainAdmissionTest, ExistingConflictsDoNotBlockAnUpdate) {
  const auto all = {Spec("bad", "no domain"), Spec("one", "a.example:80"),
                    Spec("two", "a.example:80", kHttps), Spec("traefik", "", kHttps)};
  for (const auto& spec : all) Store(spec);
  for (const auto& spec : all) EXPECT_EQ(Check(spec), "");
  EXPECT_THAT(Check(Spec("bad", "no good")), HasSubstr("has no port"));
  EXPECT_THAT(
      Check(Spec("traefik", "",
                 "endpoint { ports { published_port: 443 } ports { published_port: 80 } }")),
      HasSubstr("port 80 cannot be published"));
}

}  // namespace
}  // namespace swarm::gateway
