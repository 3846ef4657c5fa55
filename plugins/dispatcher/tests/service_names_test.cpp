// Tests which node gets the DNS names of which services. The names are sent as configs.
#include "attachment/service_names.h"

#include "rig.h"

namespace swarm::dispatcher {
namespace {

class ServiceNamesTest : public conformance::AssignmentsFixture {
 protected:
  ServiceNamesTest() : AssignmentsFixture(CalmDispatcher({})) {}

  static pb::Annotations InStack(const std::string& name) {
    pb::Annotations out;
    out.set_name(name);
    (*out.mutable_labels())["com.docker.stack.namespace"] = name.substr(0, name.find('_'));
    return out;
  }
  void PutService(const std::string& name, const std::string& network, int aliases = 1) {
    pb::Service service;
    service.set_id(name);
    *service.mutable_spec()->mutable_annotations() = InStack(name);
    auto& use = *service.mutable_spec()->mutable_task()->add_networks();
    use.set_target(network);
    for (int i = 0; i < aliases; ++i) use.add_aliases("alias");
    auto& virtual_ip = *service.mutable_endpoint()->add_virtual_ips();
    virtual_ip.set_network_id(network);
    virtual_ip.set_addr("10.0.1.2/24");
    rig.Put(service);
  }
  void AssignTask() {
    stream = rig.Assignments("n1", session);
    stream->Take();
    Task task = MakeTask("t", "n1", pb::ASSIGNED);
    auto extras = std::make_shared<TaskExtras>();
    extras->networks.emplace_back().mutable_network()->set_id("back");
    task.extras = extras;
    task.service_annotations = std::make_shared<pb::Annotations>(InStack("shop_web"));
    rig.PutTask(std::move(task));
  }
  std::vector<Names> ChangesAfterASecond() {
    rig.sim.RunFor(1s);
    return Told();
  }
  static std::vector<Names> OneMessage(const Names& changes) { return {changes}; }
};

TEST_F(ServiceNamesTest, NamesPrecedeTheTaskAndCoverOnlyItsNetworks) {
  PutService("shop_db", "back");
  AssignTask();
  const pb::Config& first = stream->messages.at(0)->changes(0).assignment().config();
  EXPECT_EQ(attachment::DecodeNameList(first.spec().data()),
            (std::vector<attachment::NamedService>{{"shop_db", "10.0.1.2/24", {"alias"}}}));
  EXPECT_EQ(ChangesAfterASecond(), OneMessage({"+config:service-names/back/", "+task:t"}));

  PutService("shop_far", "other");
  rig.Edit<pb::Service>("shop_db", [](auto& s) { s.mutable_spec()->mutable_global(); });
  EXPECT_TRUE(ChangesAfterASecond().empty());
  PutService("blog_a", "back");
  PutService("blog_b", "back");
  EXPECT_EQ(ChangesAfterASecond(), OneMessage({"+config:service-names/back/"}));
  rig.Write([](Transaction& tx) { return tx.Delete(Table::kTask, "t"); });
  EXPECT_EQ(ChangesAfterASecond(), OneMessage({"-config:service-names/back/", "-task:t"}));
}

TEST_F(ServiceNamesTest, OnALargeNetworkANodeGetsOnlyTheNamesOfItsStacks) {
  PutService("shop_db", "back");
  PutService("blog_large", "back", 5000);
  AssignTask();
  EXPECT_EQ(ChangesAfterASecond(), OneMessage({"+config:service-names/back/shop", "+task:t"}));
  PutService("blog_more", "back");
  EXPECT_TRUE(ChangesAfterASecond().empty());
  rig.Write([](Transaction& tx) { return tx.Delete(Table::kService, "blog_large"); });
  EXPECT_EQ(ChangesAfterASecond(),
            OneMessage({"-config:service-names/back/shop", "+config:service-names/back/"}));
}

TEST_F(ServiceNamesTest, AStackWithTooManyNamesHasNoList) {
  PutService("shop_large", "back", 5000);
  AssignTask();
  PutService("shop_db", "back");
  EXPECT_EQ(ChangesAfterASecond(), OneMessage({"+task:t"}));
  rig.Write([](Transaction& tx) { return tx.Delete(Table::kService, "shop_large"); });
  EXPECT_EQ(ChangesAfterASecond(), OneMessage({"+config:service-names/back/"}));
}

TEST_F(ServiceNamesTest, ADockerEngineGetsNoNames) {
  rig.Edit<pb::Node>("n1", [](auto& node) { node.mutable_description()->mutable_engine(); });
  PutService("shop_db", "back");
  AssignTask();
  EXPECT_EQ(ChangesAfterASecond(), OneMessage({"+task:t"}));
}

}  // namespace
}  // namespace swarm::dispatcher
