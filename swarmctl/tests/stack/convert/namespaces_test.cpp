// The forms of `network_mode`, `pid` and `ipc` that name another service.
#include "model/namespaces.h"

#include "convert_test.h"

namespace swarm::ctl::convert {
namespace {

using model::Namespace;
using testing::HasSubstr;

class NamespacesTest : public ConvertTest {
 protected:
  // Returns the specifications by key.
  std::map<std::string, pb::ServiceSpec> Specs(const std::string& web, const std::string& rest) {
    std::map<std::string, pb::ServiceSpec> out;
    for (const auto& [key, service] : Convert(Web(web, rest)).services) {
      EXPECT_EQ(model::CheckNamespaces(model::Of(service.spec)).message(), "") << key;
      out[key] = service.spec;
    }
    return out;
  }
  static bool Offers(const pb::ServiceSpec& owner, const pb::ServiceSpec& joiner, Namespace kind) {
    return model::Offers(model::Of(owner), model::Of(joiner), kind);
  }
};

TEST_F(NamespacesTest, AJoinerHasOnlyTheNetworkOfItsOwner) {
  for (const std::string mode : {"service:v.pn", "container:gate", "service:between"}) {
    auto specs = Specs("container_name: own, network_mode: '" + mode + "'",
                       "  v.pn: {image: x, container_name: gate, hostname: h}\n"
                       "  between: {image: x, network_mode: 'service:v.pn'}");
    EXPECT_TRUE(Offers(specs["v.pn"], specs["web"], Namespace::kNetwork)) << mode;
    EXPECT_FALSE(Offers(specs["v.pn"], specs["web"], Namespace::kPid));
    EXPECT_TRUE(model::Of(specs["web"]).HasNoNetwork());
    EXPECT_EQ(specs["web"].task().container().hostname(), "h");
    EXPECT_THAT(warnings_, testing::IsEmpty());
  }
}

TEST_F(NamespacesTest, AStepDoesNotGetPastTheOwner) {
  auto specs =
      Specs("network_mode: 'service:vpn', pre_start: [{command: [a]}]", "  vpn: {image: x}");
  EXPECT_TRUE(Offers(specs["vpn"], specs["web-pre-start-1"], Namespace::kNetwork));
}

TEST_F(NamespacesTest, AnOwnerOnTheHostLeadsToTheHostAndItsPermission) {
  auto specs = Specs("network_mode: 'service:a', pid: 'service:a'",
                     "  a: {image: x, network_mode: host, pid: host}");
  EXPECT_FALSE(model::HasSharedNamespace(model::Of(specs["web"])));
  EXPECT_EQ(specs["web"].task().networks(0).target(), "host");
  EXPECT_EQ(model::Of(specs["web"]).MembersOf(option::kContainerKey)["pid"], "host");
}

TEST_F(NamespacesTest, ANameGivesNoAccessToAnotherStack) {
  auto specs = Specs("ipc: 'service:a_b'", "  a_b: {image: x, ipc: shareable}");
  pb::ServiceSpec& owner = specs["a_b"];
  EXPECT_TRUE(Offers(owner, specs["web"], Namespace::kIpc));
  model::SetStack("s_a", owner.mutable_annotations()->mutable_labels());
  EXPECT_FALSE(Offers(owner, specs["web"], Namespace::kIpc));
}

TEST_F(NamespacesTest, WhatCannotWorkIsRefused) {
  const std::string joins = "network_mode: 'service:a', ";
  for (const auto& [web, owner, error] : std::vector<std::array<std::string, 3>>{
           {joins + "ports: [80]", "", "web.ports cannot be combined"},
           {joins + "expose: [80]", "", "web.expose cannot be combined"},
           {joins + "networks: [default]", "", "networks"},
           {joins + "hostname: h", "", "web.hostname cannot be combined"},
           {joins + "dns: 192.0.2.1", "", "web.dns cannot be combined"},
           {joins + "extra_hosts: ['h:192.0.2.1']", "", "web.extra_hosts cannot be combined"},
           {joins + "labels: {swarm.domain: 'a.test:80'}", "", "move the label swarm.domain"},
           {joins + "scale: 2", "", "each replica needs a replica of a"},
           {joins, "deploy: {mode: global}", "same mode"},
           {joins, "deploy: {mode: replicated-job}", "runs to completion"},
           {joins, "deploy: {update_config: {order: start-first}}", "use stop-first"},
           {joins, "network_mode: 'service:web'", "circle"},
           {joins + "pid: 'service:b'", "", "different nodes"},
           {"network_mode: 'container:a'", "", "no service of this project has the container_name"},
           {"pid: 'service:c'", "", "service c"},
           {"ipc: 'service:a'", "ipc: private", "ipc: shareable"},
           {"labels: {swarm.join.pid: 'service:a'}", "", "service:NAME instead"}}) {
    EXPECT_THAT(ErrorOf(Web(web, "  b: {image: x}\n  a: {image: x, " + owner + "}")),
                HasSubstr(error));
  }
}

}  // namespace
}  // namespace swarm::ctl::convert
