// Tests how a deployment treats the containers that Docker Compose has left on the nodes.
#include "stacks/takeover.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "conditions/node_report.h"
#include "model/service.h"

namespace swarm::ctl {
namespace {

class TakeoverTest : public testing::Test {
 protected:
  TakeoverTest() {
    for (const char* name : {"n1", "n2"}) {
      pb::Node& node = *nodes_.add_nodes();
      node.set_id(name);
      node.mutable_description()->set_hostname(name);
      conditions::Set(conditions::NodeFact::kExecutors, "docker,oci", node.mutable_description());
    }
    stack_.name = "s";
    for (const std::string key : {"db", "web"}) {
      pb::ServiceSpec& spec =
          stack_.services.emplace_back(key, convert::StackService()).second.spec;
      spec.mutable_annotations()->set_name("s_" + key);
      spec.mutable_replicated()->set_replicas(1);
      spec.mutable_task()->mutable_container()->set_image("app:latest");
      option::kProjectNode.Set(spec.mutable_annotations()->mutable_labels(), "");
    }
  }

  swarmd::v1::EngineReport::Container& AddContainer(const std::string& node) {
    swarmd::v1::EngineReport& engine = *facts_.add_engines();
    engine.set_node_id(node);
    swarmd::v1::EngineReport::Container& container = *engine.add_containers();
    container.set_name("s-db-1");
    container.set_service("db");
    container.set_number(1);
    container.set_image("app");
    container.set_image_id("sha256:1");
    (*container.mutable_volumes())["/data"] = "abc";
    return container;
  }
  pb::ServiceSpec& Db() { return stack_.services[0].second.spec; }
  Takeover Plan() {
    planned_ = stack_;
    return PlanTakeover(facts_, nodes_, stored_, &planned_);
  }
  std::string Errors() {
    std::string out;
    for (const std::string& error : Plan().errors) out += error;
    return out;
  }

  swarmd::v1::StackImageFacts facts_;
  pb::ListNodesResponse nodes_;
  pb::ListServicesResponse stored_;
  convert::Stack stack_;
  convert::Stack planned_;
};

TEST_F(TakeoverTest, TheProjectGoesToTheNodeOfItsAnonymousVolumes) {
  AddContainer("n2");
  EXPECT_THAT(Plan().notes, testing::ElementsAre(testing::HasSubstr("the volume at /data")));
  for (const auto& [key, service] : planned_.services)
    EXPECT_EQ(model::Of(service.spec).Value(option::kProjectNode), "n2");
  EXPECT_TRUE(planned_.services[0].second.has_compose_image);

  option::kProjectNode.Erase(Db().mutable_annotations()->mutable_labels());
  EXPECT_EQ(Errors(), "");
  EXPECT_EQ(model::Of(planned_.services[0].second.spec).Value(option::kMachine), "n2");
}

TEST_F(TakeoverTest, AServiceNeverStartsWithoutItsDataOrBesideItsContainer) {
  AddContainer("n2").set_runs(true);
  EXPECT_THAT(Errors(), testing::HasSubstr("`docker compose -p s down` on n2"));
  facts_.mutable_engines(0)->mutable_containers(0)->set_runs(false);
  Db().mutable_task()->mutable_placement()->add_constraints("node.hostname == n1");
  EXPECT_THAT(Errors(), testing::HasSubstr("its placement excludes that node"));
  Db().mutable_task()->clear_placement();
  option::kExecutor.Set(Db().mutable_annotations()->mutable_labels(), "oci");
  EXPECT_THAT(Errors(), testing::HasSubstr("`docker volume rm abc` on n2"));
  AddContainer("n1");
  EXPECT_THAT(Errors(), testing::HasSubstr("on both n2 and n1"));
  *stored_.add_services()->mutable_spec() = Db();
  EXPECT_EQ(Errors(), "") << "a service that exists has data of its own";
}

TEST_F(TakeoverTest, AVolumeThatIsTakenOverAgainDoesNotStartEmpty) {
  AddContainer("n2");
  const auto left_of = [this](const std::vector<std::string>& targets) {
    std::vector<swarmd::v1::VolumeNotice> notices;
    swarmd::v1::ListLocalVolumesResponse listed;
    for (const std::string& target : targets) {
      notices.emplace_back().set_service("s_db");
      notices.back().set_kind(swarmd::v1::VolumeNotice::CHANGED_MOUNT);
      notices.back().set_service_id("removed");
      auto& slot = *listed.add_volumes()->mutable_volume()->mutable_slot();
      slot.set_service_id("removed");
      slot.set_target(target);
    }
    DropWarningsOfTakenVolumes(Plan(), listed, &notices);
    return notices.size();
  };
  EXPECT_EQ(left_of({"/data"}), 0U);
  EXPECT_EQ(left_of({"/data", "/data2"}), 1U);
  EXPECT_EQ(left_of({"/data", "/data"}), 2U) << "Compose ran only one of the replicas";
}

TEST_F(TakeoverTest, ANamedVolumeInTheFileComesFirst) {
  AddContainer("n2");
  pb::Mount& mount = *Db().mutable_task()->mutable_container()->add_mounts();
  mount.set_type(pb::Mount::VOLUME);
  mount.set_source("s_data");
  mount.set_target("/data");
  EXPECT_THAT(Plan().warnings, testing::ElementsAre(testing::HasSubstr("in the volume abc")));
  EXPECT_THAT(Plan().notes, testing::IsEmpty());
}

}  // namespace
}  // namespace swarm::ctl
