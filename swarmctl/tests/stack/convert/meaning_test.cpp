// Keys that mean something else to Compose than to Docker Swarm. They get Compose's meaning.
#include "convert_test.h"
#include "model/service.h"

namespace swarm::ctl::convert {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

TEST_F(ConvertTest, ContainerNamesAndLinksAreAliases) {
  const std::string file =
      Web("links: [db, 'db:sql']",
          "  db: {image: x, container_name: shop-db, networks: [default, z]}\nnetworks: {z: {}}");
  const pb::TaskSpec first = Convert(file).services.at(0).second.spec.task();
  EXPECT_THAT(first.networks(0).aliases(), ElementsAre("db", "shop-db", "sql"));
  EXPECT_THAT(first.networks(1).aliases(), ElementsAre("db", "shop-db"));
  EXPECT_THAT(warnings_, IsEmpty());
}

TEST_F(ConvertTest, DotsAndBracesAreAcceptedAsByCompose) {
  const pb::ServiceSpec dotted = Convert(Web("", "  a.b: {image: x}")).services.at(1).second.spec;
  EXPECT_TRUE(dotted.annotations().name().ends_with("_a-b"));
  EXPECT_THAT(dotted.task().networks(0).aliases(), ElementsAre("a.b"));
  EXPECT_THAT(ErrorOf(Web("", "  a.b: {image: x}\n  a-b: {image: x}")), HasSubstr("rename one"));
  EXPECT_THAT(
      Spec("environment: ['A={{uid}}', 'B={{.Task.Slto}}', 'C={{`{{`}}']").task().container().env(),
      ElementsAre("A={{`{{`}}uid}}", "B={{.Task.Slto}}", "C={{`{{`}}"));
}

TEST_F(ConvertTest, ALinkThatCannotWorkIsReported) {
  EXPECT_THAT(ErrorOf(Web("links: [db]")), HasSubstr("db is not in the stack"));
  EXPECT_THAT(ErrorOf(Web("links: ['web:']")), HasSubstr("write SERVICE or"));
  EXPECT_THAT(ErrorOf(Web("links: ['a:B']", "  a: {image: x}\n  b: {image: x}")),
              HasSubstr("B already names the service b"));
  Convert(Web("links: [a]", "  a: {image: x, network_mode: host}"));
  EXPECT_THAT(warnings_, ElementsAre(HasSubstr("share no network")));
}

TEST_F(ConvertTest, AServiceWithoutSignsOfAServerMayComplete) {
  for (const char* keys : {"", "restart: 'no'", "restart: on-failure"}) {
    EXPECT_TRUE(model::Of(Spec(keys)).restart().may_complete) << keys;
  }
  for (const char* keys : {"restart: unless-stopped", "deploy: {replicas: 2}"}) {
    EXPECT_FALSE(model::Of(Spec(keys)).restart().may_complete) << keys;
  }
}

TEST_F(ConvertTest, NetworkModesThatNameNoNetwork) {
  const pb::ServiceSpec none = Spec("network_mode: none, ports: [80]");
  EXPECT_EQ(none.task().container().labels().at("swarm.network-mode"), "none");
  EXPECT_EQ(none.task().networks_size() + none.endpoint().ports_size(), 0);
  EXPECT_THAT(warnings_, testing::IsEmpty());
}

TEST_F(ConvertTest, ADotInANetworksNameBecomesAHyphen) {
  EXPECT_EQ(Spec("networks: [a.b]", "networks: {a.b: }").task().networks(0).target(), "s_a-b");
  EXPECT_THAT(ErrorOf(Web("networks: [a.b, a-b]", "networks: {a.b: {}, a-b: {}}")),
              HasSubstr("would both be named s_a-b"));
}

}  // namespace
}  // namespace swarm::ctl::convert
