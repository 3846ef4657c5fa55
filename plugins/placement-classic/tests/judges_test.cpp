#include "judges.h"

#include <gtest/gtest.h>

#include "conformance/placement_suite.h"
#include "fakes/node_facts.h"

extern "C" const swarm::PluginDescriptor swarm_plugin_placement_classic;

namespace swarm::placement_classic {
namespace {

using fakes::FakeNode;

std::vector<Expression> Parsed(const std::vector<std::string>& texts) {
  std::vector<Expression> out;
  out.reserve(texts.size());
  for (const std::string& text : texts) out.push_back(classic::ParseExpression(text).value());
  return out;
}

pb::TaskSpec WithImage(const std::string& image) {
  pb::TaskSpec spec;
  spec.mutable_container()->set_image(image);
  return spec;
}

pb::Annotations Named(const std::string& name) {
  pb::Annotations service;
  service.set_name(name);
  return service;
}

Fit ByAffinity(const FakeNode& node, const std::vector<std::string>& texts) {
  return AffinityJudge(Parsed(texts)).Judge(node);
}

Fit ByConstraint(const FakeNode& node, const std::vector<std::string>& texts) {
  return ConstraintJudge(Parsed(texts)).Judge(node);
}

TEST(AffinityJudgeTest, ContainersHaveManyNames) {
  FakeNode node("n1");
  auto container = std::make_shared<TaskContainerStatus>();
  container->container_id = "0123abc";
  node.AddTask("t1", "s1", {}, Named("web")).status.container = container;
  for (const char* name : {"web", "web.1", "web.1.t1", "t1", "0123abc", "we*", "/^web/"}) {
    EXPECT_EQ(ByAffinity(node, {std::string("container==") + name}), Fit::kYes) << name;
    EXPECT_EQ(ByAffinity(node, {std::string("container!=") + name}), Fit::kNo) << name;
  }
  EXPECT_EQ(ByAffinity(node, {"container==web.2"}), Fit::kNo);
}

TEST(AffinityJudgeTest, ImagesMatchWithAndWithoutTagAndDigest) {
  FakeNode node("n1");
  node.AddTask("t1", "s1", WithImage("reg:5000/nginx:1.25@sha256:99"));
  for (const char* image : {"reg:5000/nginx", "reg:5000/nginx:1.25", "*sha256:99", "*/nginx"}) {
    EXPECT_EQ(ByAffinity(node, {std::string("image==") + image}), Fit::kYes) << image;
  }
  EXPECT_EQ(ByAffinity(node, {"image==reg"}), Fit::kNo);
}

TEST(AffinityJudgeTest, OtherKeysAreLabelsOfContainersOrServices) {
  FakeNode node("n1");
  pb::TaskSpec spec;
  (*spec.mutable_container()->mutable_labels())["group"] = "front";
  pb::Annotations service;
  (*service.mutable_labels())["tier"] = "1";
  node.AddTask("t1", "s1", spec, service);
  EXPECT_EQ(ByAffinity(node, {"group==front", "tier==1"}), Fit::kYes);
  EXPECT_EQ(ByAffinity(node, {"group==front", "tier!=1"}), Fit::kNo);
  EXPECT_EQ(ByAffinity(node, {"tier==front"}), Fit::kNo);
}

// The classic Docker Swarm behaves the same way.
TEST(AffinityJudgeTest, AnEmptyNodeMatchesOnlyNegatedAffinities) {
  const FakeNode node("n1");
  EXPECT_EQ(ByAffinity(node, {"image==nginx"}), Fit::kNo);
  EXPECT_EQ(ByAffinity(node, {"image!=nginx"}), Fit::kYes);
}

TEST(AffinityJudgeTest, AnUnmetSoftAffinityDoesNotExcludeANode) {
  FakeNode node("n1");
  node.AddTask("t1", "s1", WithImage("nginx"));
  EXPECT_EQ(ByAffinity(node, {"image==~nginx"}), Fit::kYes);
  EXPECT_EQ(ByAffinity(node, {"image==~redis"}), Fit::kIfNeeded);
  EXPECT_EQ(ByAffinity(node, {"image==~redis", "image!=nginx"}), Fit::kNo);
}

TEST(AffinityJudgeTest, TasksThatAreBeingStoppedDoNotCount) {
  FakeNode node("n1");
  node.AddTask("t1", "s1", WithImage("nginx")).desired_state = pb::SHUTDOWN;
  EXPECT_EQ(ByAffinity(node, {"image!=nginx"}), Fit::kYes);
}

TEST(AffinityJudgeTest, FindsMatchesAmongTasksThatShareASpec) {
  FakeNode node("n1");
  for (int i = 0; i < 3; ++i) node.AddTask("w" + std::to_string(i), "s1", {}, Named("web"));
  for (std::size_t i = 1; i < 3; ++i) {
    node.tasks[i]->spec = node.tasks[0]->spec;
    node.tasks[i]->service_annotations = node.tasks[0]->service_annotations;
  }
  node.AddTask("d", "s2", WithImage("db"));
  EXPECT_EQ(ByAffinity(node, {"container==web.3", "image==db"}), Fit::kYes);
}

TEST(ConstraintJudgeTest, NamesNodesAndTheirLabels) {
  FakeNode node("id1");
  node.object.mutable_description()->set_hostname("host1");
  node.object.mutable_description()->mutable_platform()->set_os("linux");
  (*node.object.mutable_description()->mutable_engine()->mutable_labels())["disk"] = "ssd";
  (*node.object.mutable_spec()->mutable_annotations()->mutable_labels())["disk"] = "hdd";
  (*node.object.mutable_spec()->mutable_annotations()->mutable_labels())["zone"] = "eu-1";
  EXPECT_EQ(ByConstraint(node, {"node==id1", "node==host*", "disk==ssd", "zone==/^eu-/"}),
            Fit::kYes);
  EXPECT_EQ(ByConstraint(node, {"ostype==/(linux)|(windows)/"}), Fit::kYes);
  EXPECT_EQ(ByConstraint(node, {"node!=host1"}), Fit::kNo);
  EXPECT_EQ(ByConstraint(node, {"disk==~hdd"}), Fit::kIfNeeded);
  // As in the classic Docker Swarm, a missing label counts as empty.
  EXPECT_EQ(ByConstraint(node, {"other!=x"}), Fit::kYes);
  EXPECT_EQ(ByConstraint(node, {"other==x"}), Fit::kNo);
}

// The classic Docker Swarm behaves the same way.
TEST(WhitelistJudgeTest, SeveralListsIntersect) {
  const FakeNode n1("n1");
  const FakeNode n2("n2");
  EXPECT_EQ(WhitelistJudge({{"n1", "n2", "n9"}}).Judge(n2), Fit::kYes);
  EXPECT_EQ(WhitelistJudge({{"n1", "n2"}, {"n2"}}).Judge(n1), Fit::kNo);
  EXPECT_EQ(WhitelistJudge({{"n1", "n2"}, {"n2"}}).Judge(n2), Fit::kYes);
}

// The classic Docker Swarm behaves the same way.
TEST(SlotJudgeTest, ALabelLimitsTheTasksOfANode) {
  FakeNode node("n1");
  auto& label = (*node.object.mutable_description()->mutable_engine()->mutable_labels());
  for (int i = 0; i < 3; ++i) node.AddTask("t" + std::to_string(i), "s1");
  EXPECT_EQ(SlotJudge().Judge(node), Fit::kYes);
  label["containerslots"] = "3";
  EXPECT_EQ(SlotJudge().Judge(node), Fit::kNo);
  label["containerslots"] = "4";
  EXPECT_EQ(SlotJudge().Judge(node), Fit::kYes);
  label["containerslots"] = "3x";
  EXPECT_EQ(SlotJudge().Judge(node), Fit::kYes) << "a label that is not a number sets no limit";
}

}  // namespace
}  // namespace swarm::placement_classic

namespace swarm::conformance {

INSTANTIATE_TEST_SUITE_P(Classic, FilterSuite,
                         testing::Values(PlacementPlugin{
                             &swarm_plugin_placement_classic,
                             {R"(com.docker.swarm.affinities=["image==a*","container!=a"])",
                              R"(com.docker.swarm.constraints=["node==~node1"])",
                              R"(com.docker.swarm.whitelists=["node==node1|node2"])",
                              "containerslots=1"}}));

}  // namespace swarm::conformance
