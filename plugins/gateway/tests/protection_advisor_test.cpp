#include "protection_advisor.h"

#include <gmock/gmock.h>

#include "fakes/world.h"

namespace swarm::gateway {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

class ProtectionAdvisorTest : public testing::Test {
 protected:
  static pb::ServiceSpec Open(const std::string& name, const std::string& domain) {
    pb::ServiceSpec spec;
    spec.mutable_annotations()->set_name(name);
    (*spec.mutable_annotations()->mutable_labels())["swarm.domain"] = domain;
    return spec;
  }
  static pb::ServiceSpec Protected(const std::string& name, const std::string& domain) {
    pb::ServiceSpec spec = Open(name, domain);
    (*spec.mutable_annotations()->mutable_labels())["swarm.domain.allow"] = "192.0.2.0/24";
    return spec;
  }
  void Store(const pb::ServiceSpec& spec) {
    world_.AddService(spec.annotations().name(), 1,
                      [&spec](pb::Service& service) { *service.mutable_spec() = spec; });
  }
  std::vector<std::string> Warnings(const pb::ServiceSpec& from, const pb::ServiceSpec& to) {
    return ProtectionAdvisor().Warnings(from, to, *world_.view());
  }

  fakes::World world_;
  const pb::ServiceSpec open_site_ = Open("web", "shop.test:80");
  const pb::ServiceSpec protected_site_ = Protected("web", "shop.test:80");
};

TEST_F(ProtectionAdvisorTest, WarnsIfASiteLosesItsProtection) {
  EXPECT_THAT(Warnings(protected_site_, open_site_), ElementsAre(HasSubstr("shop.test")));
  EXPECT_THAT(Warnings(open_site_, protected_site_), IsEmpty());
}

TEST_F(ProtectionAdvisorTest, WarnsIfANewServiceServesPartOfAProtectedSiteOpenly) {
  Store(protected_site_);
  EXPECT_THAT(Warnings({}, Open("api", "shop.test:80/api")),
              ElementsAre(HasSubstr("serves https://shop.test/api without the protection")));
  EXPECT_THAT(Warnings({}, Protected("api", "shop.test:80/api")), IsEmpty());
}

TEST_F(ProtectionAdvisorTest, WarnsIfANewProtectionMissesThePathOfAnotherService) {
  Store(Open("api", "shop.test:80/api"));
  EXPECT_THAT(Warnings(open_site_, protected_site_),
              ElementsAre(HasSubstr("does not cover https://shop.test/api")));
}

TEST_F(ProtectionAdvisorTest, WarnsIfAnAutomaticRollbackWouldOpenTheSiteAgain) {
  pb::ServiceSpec next = protected_site_;
  next.mutable_update()->set_failure_action(pb::UpdateConfig::ROLLBACK);
  EXPECT_THAT(Warnings(open_site_, next), ElementsAre(HasSubstr("its automatic rollback")));
  EXPECT_THAT(Warnings({}, next), IsEmpty());
}

}  // namespace
}  // namespace swarm::gateway
