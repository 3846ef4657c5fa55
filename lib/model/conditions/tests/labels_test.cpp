// The labels in these tests are those that released nodes send and that clusters have stored.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <set>
#include <string>
#include <tuple>
#include <utility>

#include "conditions/cluster_notes.h"
#include "conditions/faults.h"
#include "conditions/internal_labels.h"
#include "conditions/node_report.h"
#include "conditions/reboot.h"
#include "conditions/task_notes.h"
#include "conditions/volume_notes.h"

namespace swarm::conditions {
namespace {

using Labels = std::map<std::string, std::string>;
using testing::ElementsAre;

Labels Sorted(const LabelMap& labels) { return {labels.begin(), labels.end()}; }

TEST(InternalLabelsTest, EachIsDeclaredOnceAndExplained) {
  std::set<std::string_view> keys;
  for (const InternalLabel& label : InternalLabels()) {
    EXPECT_TRUE(label.key.starts_with("swarm.") && keys.insert(label.key).second) << label.key;
    EXPECT_NE(label.meaning, "") << label.key;
  }
}

TEST(NodeReportTest, EachAbilityHasItsReleasedLabel) {
  using enum Ability;
  for (const auto& [ability, key, value] :
       {std::tuple(kServesVolumes, "swarm.local-volumes", "true"),
        {kRunsOneOffJobs, "swarm.runs", "true"},
        {kIgnoresImages, "swarm.images", "ignored"},
        {kAllowsPrivileged, "swarm.allow.privileged", "true"},
        {kAllowsDevices, "swarm.allow.device", "true"},
        {kAllowsGpus, "swarm.allow.gpus", "true"}}) {
    pb::NodeDescription node;
    EXPECT_FALSE(Has(node, ability)) << key;
    Set(ability, &node);
    EXPECT_EQ(Sorted(node.engine().labels()), (Labels{{key, value}}));
    EXPECT_TRUE(Has(node, ability)) << key;
  }
  EXPECT_EQ(ConstraintFor(kRunsOneOffJobs), "engine.labels.swarm.runs==true");
}

TEST(NodeReportTest, EachFactHasItsReleasedLabel) {
  using enum NodeFact;
  for (const auto& [fact, key] : {std::pair(kRelease, "swarm.agent-version"),
                                  {kPlugins, "swarm.plugins"},
                                  {kExecutors, "swarm.executors"},
                                  {kFeatures, "swarm.features"},
                                  {kOwnOutage, "swarm.unavailable"},
                                  {kOwnAllowance, "swarm.allow.by"},
                                  {kOwnOffers, "swarm.offers"},
                                  {kGivenUp, "swarm.network.given-up"},
                                  {kPathFaults, "swarm.network.faults"},
                                  {kMembers, "swarm.network.members"},
                                  {kDataPath, "swarm.network.data-path"},
                                  {kAlone, "swarm.network.alone"},
                                  {kTried, "swarm.network.tried"},
                                  {kFailingPorts, "swarm.network.failing-ports"},
                                  {kEncryption, "swarm.network.encryption"},
                                  {kForwardingProblem, "swarm.network.problem.forwarding"},
                                  {kPortsProblem, "swarm.network.problem.ports"},
                                  {kFirewallProblem, "swarm.network.problem.firewall"},
                                  {kSubnetsProblem, "swarm.network.problem.subnets"},
                                  {kNamesProblem, "swarm.network.problem.names"},
                                  {kHelperProblem, "swarm.network.problem.helper"}}) {
    pb::NodeDescription node;
    Set(fact, "", &node);
    EXPECT_TRUE(Has(node, fact)) << key;
    EXPECT_TRUE(UrgentNetworkFacts(node).empty()) << key;
    Set(fact, "x", &node);
    EXPECT_EQ(Sorted(node.engine().labels()), (Labels{{key, "x"}}));
    EXPECT_EQ(ValueOf(node, fact), "x") << key;
    Clear(fact, &node);
    EXPECT_FALSE(Has(node, fact)) << key;
  }
}

TEST(NodeReportTest, TheFirstExecutorIsTheDefault) {
  pb::NodeDescription node;
  Set(NodeFact::kExecutors, "oci,docker", &node);
  SetAllowance("oci", "gpus,device:/dev/tty*", &node);
  Set({FaultKind::kOutage, "oci"}, "no runtime", &node);
  EXPECT_TRUE(node.engine().labels().contains("swarm.allow.by.oci"));
  EXPECT_TRUE(ListsExecutor(node, "docker"));
  EXPECT_FALSE(ListsExecutor(node, "dock"));
  EXPECT_THAT(AllowanceOf(node, "").value(), ElementsAre("gpus", "device:/dev/tty*"));
  EXPECT_FALSE(AllowanceOf(node, "docker"));
  EXPECT_EQ(OutageOf(node, "").value().reason, "no runtime");
  EXPECT_FALSE(OutageOf(node, "docker"));
}

TEST(FaultsTest, EachKindHasItsReleasedPrefix) {
  using enum FaultKind;
  for (const auto& [kind, key] : {std::pair(kCondition, "swarm.condition.a"),
                                  {kLogged, "swarm.logged.a"},
                                  {kOutage, "swarm.unavailable.a"},
                                  {kNetwork, "swarm.network.problem.a"}}) {
    pb::NodeDescription node;
    Set({kind, "a"}, "broken", &node);
    EXPECT_FALSE(node.has_engine());
    node.mutable_engine();
    Set({kind, "a"}, "broken", &node);
    EXPECT_EQ(Sorted(node.engine().labels()), (Labels{{key, "broken"}}));
    EXPECT_EQ(FaultsOf(node, kind), (Messages{{"a", "broken"}}));
    EXPECT_EQ(MessageOf(node, {kind, "a"}), "broken");
    EXPECT_EQ(HasOutage(node), kind == kOutage);
    AnnounceReboot(&node);
    ClearTransient(&node);
    EXPECT_EQ(node.engine().labels().size(), kind == kNetwork ? 1U : 0U) << key;
  }
}

TEST(TaskNotesTest, TheLeadersNotesHaveTheirReleasedLabels) {
  Task task;
  EXPECT_EQ(NoteOf(task, SlotNote::kStandbyFor), "");
  Set(SlotNote::kStandbyFor, "t1", &task);
  const Task before = task;
  Set(SlotNote::kNeedsEndOf, "t2", &task);
  Set(SlotNote::kHostname, "h", &task);
  MarkStrictWriter(&task);
  const Expectations expected = {{"a", {}}, {"b", {"id"}}, {"/tmp/c", {"id", "boot"}}};
  AddExpectations(expected, &task);
  EXPECT_EQ(Sorted(task.extras->annotations.labels()),
            (Labels{{"swarm.standby-for", "t1"},
                    {"swarm.needs-end-of", "t2"},
                    {"swarm.hostname", "h"},
                    {"swarm.strict-writer", "true"},
                    {"swarm.expects:a", ""},
                    {"swarm.expects:b", "id"},
                    {"swarm.expects:/tmp/c", "id@boot"}}));
  EXPECT_EQ(ExpectationsOf(task.extras->annotations), expected);
  EXPECT_TRUE(IsStrictWriter(task.extras->annotations));
  Set(SlotNote::kStandbyFor, "", &task);
  EXPECT_FALSE(task.extras->annotations.labels().contains("swarm.standby-for"));
  EXPECT_EQ(NoteOf(before, SlotNote::kStandbyFor), "t1");
}

TEST(TaskNotesTest, AnAgentsNotesAreAppendedAndTakenOffAgain) {
  const std::pair<AgentNotes, Labels> cases[] = {{{.executor = "oci"}, {{"swarm.executor", "oci"}}},
                                                 {{"docker", SlotVolumes::kAdopt, true, "b1", 3},
                                                  {{"swarm.executor", "docker"},
                                                   {"swarm.slot-volumes", "adopt"},
                                                   {"swarm.external-task", "true"},
                                                   {"swarm.boot-id", "b1"},
                                                   {"swarm.restarts", "3"}}}};
  for (const auto& [notes, labels] : cases) {
    pb::Task task;
    task.set_id("t");
    const std::string plain = task.SerializeAsString();
    std::string bytes = plain + Encode(notes);
    ASSERT_TRUE(task.ParseFromString(bytes));
    EXPECT_EQ(Sorted(task.annotations().labels()), labels);
    EXPECT_EQ(TakeAgentNotes(&task, &bytes), notes);
    EXPECT_EQ(bytes, plain);
    EXPECT_TRUE(task.annotations().labels().empty());
  }
}

TEST(TaskNotesTest, TheNotesForExecutorsHaveTheirReleasedLabels) {
  pb::Task task;
  Set(SlotVolumes::kYes, &task);
  AddBorrowed("/a", &task);
  AddBorrowed("/b", &task);
  Labels labels = Sorted(task.annotations().labels());
  EXPECT_EQ(labels,
            (Labels{{"swarm.slot-volumes", "true"}, {"swarm.borrowed-volumes", "/a\n/b\n"}}));
  EXPECT_TRUE(HasSlotVolumes(task) && IsBorrowed(task, "/b"));
  EXPECT_FALSE(IsBorrowed(task, "/"));
  RemoveExecutorNotes(&labels);
  EXPECT_TRUE(labels.empty());
}

TEST(VolumeNotesTest, EachHasItsReleasedLabel) {
  const SlotOwner owner{"s", 2, "/data"};
  Labels written;
  Set(owner, &written);
  EXPECT_EQ(written, (Labels{{"swarm.slot.service", "s"},
                             {"swarm.slot.number", "2"},
                             {"swarm.slot.target", "/data"}}));
  LabelMap labels(written.begin(), written.end());
  EXPECT_EQ(SlotOwnerOf(labels), owner);
  ClearSlotOwner(&labels);
  SetCsiNodeId("n", &labels);
  EXPECT_EQ(Sorted(labels), (Labels{{"swarm.csi-node-id", "n"}}));
  EXPECT_EQ(CsiNodeIdOf(labels), "n");
  EXPECT_STREQ(KeyOf(EngineNote::kStoredIn), "swarm.stored-in");
  EXPECT_STREQ(KeyOf(EngineNote::kOverlay), "swarm.overlay");
  EXPECT_STREQ(KeyOf(EngineNote::kOverlayAddress), "swarm.overlay.address");
}

TEST(ClusterNotesTest, AClientCannotChangeThem) {
  pb::Cluster stored;
  EXPECT_TRUE(RanUnlabelledProcesses(stored) && IgnoredImageUpdates(stored));
  MarkMigrated(&stored);
  SetFastElections(true, &stored);
  EXPECT_EQ(
      Sorted(stored.spec().annotations().labels()),
      (Labels{{"swarm.version", "2"}, {"swarm.defaults", "3"}, {"swarm.raft.timing", "fast"}}));
  pb::Cluster update;
  EXPECT_TRUE(KeepNotes(stored, &update).ok());
  EXPECT_TRUE(IsMigrated(update) && HasFastElections(update));
  SetFastElections(false, &update);
  EXPECT_EQ(KeepNotes(stored, &update).code(), Code::kInvalidArgument);
}

}  // namespace
}  // namespace swarm::conditions
