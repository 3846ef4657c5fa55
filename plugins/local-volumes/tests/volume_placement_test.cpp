// Tests where the plugin local-volumes lets tasks run.
#include "conditions/node_status.h"
#include "restore_plan.h"
#include "volume_world.h"

namespace swarm::local_volumes {
namespace {

const auto kElsewhere = testing::AnyOf("n2", "n3");

TEST_F(LocalVolumesTest, AnUpdatedTaskStaysWithItsDataAlthoughTheOldTaskFillsTheNode) {
  AddOnN1("db", {"data"}, [](pb::ServiceSpec& spec) {
    spec.mutable_task()->mutable_resources()->mutable_reservations()->set_memory_bytes(80);
  });
  Add("other", 5, {}, Constrain("node.id==n1"));
  for (int i = 0; i < 20; ++i) {
    Update("db", ForceUpdate);
    ASSERT_EQ(Place("db"), "n1");
  }
}

TEST_F(LocalVolumesTest, ATaskWaitsForRoomOnTheDiskThatHasItsData) {
  AddOnN1("db", {"data"});
  const auto raise = [this](const std::string& condition) {
    world_.EditNode("n1", [&](pb::Node& node) {
      auto& labels = *node.mutable_description()->mutable_engine()->mutable_labels();
      labels.erase("swarm.condition.disk-full");
      labels["swarm.condition." + condition] = "no room";
    });
    AdvanceTime();
  };
  raise("disk-full");
  const std::string old = world_.Wanted("db").at(0)->id;
  Update("db", ForceUpdate);
  EXPECT_EQ(world_.view()->GetTask(old)->desired_state, pb::RUNNING);
  world_.EditTask(old, [](Task& task) { task.status.state = pb::FAILED; });
  AdvanceTime();
  EXPECT_EQ(Place("db"), "");
  EXPECT_THAT(Error("db"), HasSubstr("on n1, no room"));
  raise("low-disk-space");
  EXPECT_EQ(Place("db"), "n1");
}

TEST_F(LocalVolumesTest, DataThatStayedBehindUnderAnotherLeaderIsReported) {
  AddOnN1("db", {"data"});
  SetState("n1", pb::NodeStatus::DOWN);
  const std::string second = "n2";
  world_.EditTask(world_.Wanted("db").at(0)->id, [&](Task& task) {
    task.node_id = second;
    task.status.state = pb::RUNNING;
  });
  Report(second, {Listed("data")});
  SetState("n1", pb::NodeStatus::READY);
  Update("db", ForceUpdate);
  EXPECT_EQ(Place("db"), second);
  EXPECT_THAT(Notice("db", VolumeNotice::LEFT_BEHIND), HasSubstr("volume data on node n1"));
  EXPECT_THAT(Call(ForgetNow, "data"), HasSubstr("choose one with --node"));
  EXPECT_EQ(Call(ForgetNow, "data", "n1"), "");
  EXPECT_EQ(Notice("db", VolumeNotice::LEFT_BEHIND), "");
}

TEST_F(LocalVolumesTest, AnImagesVolumeThatStayedBehindIsReportedWithoutAListOfTheNewNode) {
  AddOnN1("db", {});
  NodeVolume files = Listed("db.1.files");
  files.set_kind(NodeVolume::SLOT);
  files.mutable_slot()->set_service_id("db");
  files.mutable_slot()->set_number(1);
  files.mutable_slot()->set_target("/files");
  Report("n1", {files});
  EXPECT_EQ(Notice("db", VolumeNotice::LEFT_BEHIND), "");
  world_.EditNode(
      "n2", [](pb::Node& node) { node.mutable_description()->mutable_engine()->clear_labels(); });
  world_.EditTask(world_.Wanted("db").at(0)->id, [](Task& task) {
    task.node_id = "n2";
    task.status.state = pb::RUNNING;
  });
  Report("n1", {files});
  EXPECT_THAT(Notice("db", VolumeNotice::LEFT_BEHIND), HasSubstr("db.1.files on node n1"));
}

Result<Plan> RestoreDataOfN1(Transaction& tx, const api::LocalVolumeRequest& /*request*/) {
  api::ImportLocalVolumeRequest request;
  *request.add_restored() = GetCopy(tx, "data", "n1").value_or(Copy());
  SWARM_ASSIGN_OR_RETURN(Plan plan, BeginRestore(tx, request, {}));
  SWARM_RETURN_IF_ERROR(SwitchRestored(tx, request, plan, {}));
  SWARM_RETURN_IF_ERROR(Unlock(tx, plan.targets.front()));
  return plan;
}

TEST_F(LocalVolumesTest, ACopyThatABackupHasReplacedIsReportedOnceItsNodeReturns) {
  AddOnN1("db", {"data"});
  SetState("n1", pb::NodeStatus::DOWN);
  ASSERT_EQ(Call(RestoreDataOfN1, "data"), "");
  EXPECT_EQ(Notice("db", VolumeNotice::LEFT_BEHIND), "");
  SetState("n1", pb::NodeStatus::READY);
  EXPECT_THAT(Notice("db", VolumeNotice::LEFT_BEHIND), HasSubstr("volume data on node n1"));
  EXPECT_EQ(Call(ForgetNow, "data", "n1"), "");
  EXPECT_EQ(Notice("db", VolumeNotice::LEFT_BEHIND), "");
}

TEST_F(LocalVolumesTest, ANewLeaderClaimsTheVolumesOfRunningTasks) {
  AddOnN1("db", {"data"});
  world_.Write([](Transaction& tx) { return DeleteCopy(tx, GetCopy(tx, "data", "n1").value()); });
  NodeVolume adopted = Listed("db.1.files");
  adopted.set_kind(NodeVolume::SLOT);
  adopted.mutable_slot()->set_service_id("db");
  adopted.mutable_slot()->set_number(1);
  adopted.mutable_slot()->set_target("/files");
  const TaskPtr running = world_.Wanted("db").at(0);
  Report("n1", {Listed("data"), adopted});
  EXPECT_EQ(world_.Wanted("db").at(0)->id, running->id);
  for (const char* name : {"data", "db.1.files"})
    EXPECT_TRUE(IsClaimedBy(GetCopy(*world_.view(), name, "n1").value(), *running)) << name;
  SetAvailability("n1", pb::NodeSpec::DRAIN);
  EXPECT_EQ(Place("db"), "");
}

TEST_F(LocalVolumesTest, ATaskWaitsForItsNodeAndItsErrorListsTheRemedies) {
  AddOnN1("db", {"data"});
  SetAvailability("n1", pb::NodeSpec::DRAIN);
  EXPECT_THAT(Error("db"), AllOf(HasSubstr("volume data on node n1, which is drained"),
                                 HasSubstr("node activate n1"), HasSubstr("volume move data")));
  EXPECT_THAT(Call(BeginRemove, "data"), HasSubstr("in use by task db.1"));
  SetAvailability("n1", pb::NodeSpec::ACTIVE);
  EXPECT_EQ(Place("db"), "n1");
  Update("db", Constrain("node.id!=n1"));
  EXPECT_THAT(Error("db"), AllOf(HasSubstr("unmet: node.id!=n1"), HasSubstr("volume data")));
  world_.RemoveNode("n1");
  AdvanceTime();
  EXPECT_THAT(Error("db"), AllOf(HasSubstr("was removed"), HasSubstr("volume import data FILE")));
  EXPECT_THAT(Notice("db", VolumeNotice::WAITING), HasSubstr("volume forget data --node n1"));
  EXPECT_EQ(Call(ForgetNow, "data", "n1"), "");
  EXPECT_THAT(Place("db"), kElsewhere);
}

TEST_F(LocalVolumesTest, ReplacingOrForgettingACopyShutsDownItsUnreachableTask) {
  AddOnN1("db", {"data"});
  AddOnN1("cache", {"files"});
  world_.EditNode("n1", [](pb::Node& node) {
    node.mutable_status()->set_state(pb::NodeStatus::DOWN);
    node.mutable_status()->set_message(conditions::TextOf(conditions::NodeReason::kMassLoss));
  });
  AdvanceTime();
  EXPECT_THAT(Places("db"), testing::UnorderedElementsAre("n1", ""));
  EXPECT_EQ(Import("data"), "");
  EXPECT_EQ(Call(ForgetNow, "files", "n1"), "");
  EXPECT_THAT(Places("db"), testing::ElementsAre(kElsewhere));
  EXPECT_THAT(Places("cache"), testing::ElementsAre(kElsewhere));
}

TEST_F(LocalVolumesTest, AStoppedServiceKeepsItsVolumeUnlessTheDataIsLost) {
  AddOnN1("db", {"data"});
  for (const char* node : {"n1", "n3"}) Report(node, {Listed("data")});
  Update("db", WithLabel("swarm.stopped", "true"));
  const auto refusal = HasSubstr("in use by service db, which is stopped");
  EXPECT_THAT(Call(BeginRemove, "data", "n1"), refusal);
  EXPECT_THAT(Call(ForgetNow, "data", "n1"), refusal);
  EXPECT_THAT(ListVolumes(*world_.view(), {}, {}).at(0).volumes(0).tasks(),
              testing::ElementsAre("db (stopped)"));
  EXPECT_EQ(Call(BeginRemove, "data", "n3"), "") << "this copy is not the service's";
  Report("n3", {});

  EXPECT_EQ(Move("data", "n2"), "");
  EXPECT_THAT(Call(BeginRemove, "data", "n2"), refusal);
  EXPECT_EQ(Call(BeginRemove, "data", "n1"), "") << "this copy is only retained";
  SetState("n2", pb::NodeStatus::DOWN);
  EXPECT_EQ(Call(ForgetNow, "data", "n2"), "");
}

TEST_F(LocalVolumesTest, AnImportReplacesALostCopyEvenIfItsNodeReturns) {
  AddOnN1("db", {"data"});
  EXPECT_THAT(Import("data"), HasSubstr("in use by task db.1"));
  EXPECT_THAT(Import("../data"), HasSubstr("is not a volume name"));
  SetState("n1", pb::NodeStatus::DOWN);
  EXPECT_EQ(Import("data"), "");
  SetState("n1", pb::NodeStatus::READY);
  Report("n1", {Listed("data", 1000)});
  Update("db", ForceUpdate);
  EXPECT_EQ(Place("db"), plan_.targets.at(0).node_id());
  EXPECT_FALSE(IsCurrent(*GetCopy(*world_.view(), "data", "n1")));
}

TEST_F(LocalVolumesTest, LostVolumesOfOneTaskAreImportedToOneNode) {
  AddOnN1("db", {"data", "wal"});
  SetState("n1", pb::NodeStatus::DOWN);
  EXPECT_EQ(Import("data"), "");
  const std::string first = plan_.targets.at(0).node_id();
  EXPECT_THAT(Error("db"), HasSubstr("volume wal on node n1, which is down"));
  Add("other", 3, {}, Constrain("node.id==" + first));
  EXPECT_EQ(Import("wal"), "");
  EXPECT_EQ(Place("db"), first);
}

TEST_F(LocalVolumesTest, AllUsersOfAVolumeRunOnOneNode) {
  Add("web", 2 * kMaxClaimedSlots, {"media"});
  const std::string home = Place("web");
  EXPECT_EQ(Spread("web").count(home), 2U * kMaxClaimedSlots);
  Add("backup", 0, {"media"}, [](pb::ServiceSpec& spec) {
    spec.mutable_replicated_job()->set_max_concurrent(2);
    spec.mutable_replicated_job()->set_total_completions(2);
  });
  EXPECT_EQ(Spread("backup"), (NodeIds{home, home}));
  EXPECT_THAT(Notice("web", VolumeNotice::HOME), HasSubstr("volume media on node " + home));
  world_.RemoveService("web");
  Add("renamed", 1, {"media"});
  EXPECT_EQ(Place("renamed"), home);
}

TEST_F(LocalVolumesTest, SpreadSlotsReturnToTheirOwnCopies) {
  Add("limited", 3, {"a"},
      [](auto& s) { s.mutable_task()->mutable_placement()->set_max_replicas(2); });
  Add("templated", 3, {"b{{.Task.Slot}}"});
  Add("named", 3, {"c{{.Node.Hostname}}"});
  for (const char* id : {"limited", "templated", "named"}) {
    EXPECT_EQ(Spread(id), (NodeIds{"n1", "n2", "n3"})) << id;
    const auto before = Places(id);
    for (const int replicas : {0, 3, 0, 3}) {
      Update(id, [=](auto& spec) { spec.mutable_replicated()->set_replicas(replicas); });
    }
    EXPECT_EQ(Places(id), before) << id;
    EXPECT_EQ(Notice(id, VolumeNotice::SEPARATE_COPIES), "") << id;
  }
}

TEST_F(LocalVolumesTest, GlobalServicesAndThoseConstrainedAwayHaveOwnCopies) {
  AddOnN1("db", {"data"});
  Add("away", 2, {"data"}, Constrain("node.id!=n1"));
  EXPECT_EQ(Spread("away"), (NodeIds{"n2", "n3"}));
  EXPECT_THAT(Notice("away", VolumeNotice::SEPARATE_COPIES), HasSubstr("n1 (db)"));
  Add("agent", 0, {"data"}, [](auto& spec) { spec.mutable_global(); });
  EXPECT_EQ(world_.Running("agent").size(), 3U);
}

TEST_F(LocalVolumesTest, CachesSharesAndUnlistedPathsDoNotPreventAFailover) {
  const auto bind = [](pb::ServiceSpec& spec) {
    FirstMount(spec).set_type(pb::Mount::BIND);
    FirstMount(spec).mutable_bind_options()->set_createmountpoint(true);
  };
  AddOnN1("cache", {"a"});
  AddOnN1("share", {"b"}, [](pb::ServiceSpec& spec) {
    auto& driver = *FirstMount(spec).mutable_volume_options()->mutable_driver_config();
    (*driver.mutable_options())["type"] = "nfs4";
  });
  AddOnN1("existing", {"/srv/existing"}, bind);
  AddOnN1("made", {"/srv/made/"}, bind);
  NodeVolume folder = Listed("/srv/made");
  folder.set_kind(NodeVolume::FOLDER);
  Report("n1", {Listed("a"), Listed("b"), folder});
  SetState("n1", pb::NodeStatus::DOWN);
  Update("cache", WithLabel("swarm.volumes", "disposable"));
  for (const char* id : {"cache", "share", "existing"}) EXPECT_THAT(Place(id), kElsewhere) << id;
  EXPECT_THAT(Error("made"), HasSubstr("waiting for folder /srv/made on node n1"));
}

TEST_F(LocalVolumesTest, VolumesOfOneTaskComeTogether) {
  AddOnN1("a", {"one"});
  Add("near", 1, {"three"}, WithLabel("swarm.volumes.near", "one"));
  EXPECT_EQ(Place("near"), "n1");
  Add("b", 1, {"two"});
  Add("both", 1, {"one", "two"});
  EXPECT_THAT(Error("both"), HasSubstr("`swarmctl volume move two n1`"));
  EXPECT_EQ(Move("two", "n1"), "");
  EXPECT_EQ(Place("both"), "n1");
  EXPECT_EQ(Move("one", "n2"), "");
  for (const char* id : {"a", "b", "both"}) EXPECT_EQ(Place(id), "n2") << id;
}

TEST_F(LocalVolumesTest, AMoveRestartsATaskDespiteTheRestartConditionNone) {
  AddOnN1("db", {"data"}, [](auto& spec) { spec.mutable_task()->mutable_restart(); });
  EXPECT_THAT(Move("data", "n1"), HasSubstr("it is there already"));
  EXPECT_THAT(Move("data", "n9"), HasSubstr("node n9 not found"));
  EXPECT_EQ(Move("data", "n3"), "");
  EXPECT_EQ(Spread("db"), NodeIds{"n3"});
  EXPECT_EQ(Notice("db", VolumeNotice::LEFT_BEHIND), "");
}

TEST_F(LocalVolumesTest, TheVolumeOfAnImageTiesItsSlotAndMovesAlong) {
  AddOnN1("db", {}, [](auto& s) { s.mutable_update()->set_order(pb::UpdateConfig::START_FIRST); });
  NodeVolume volume = Listed("db.1.data");
  volume.set_kind(NodeVolume::SLOT);
  volume.mutable_slot()->set_service_id("db");
  volume.mutable_slot()->set_number(1);
  Report("n1", {volume});
  EXPECT_THAT(Notice("db", VolumeNotice::TWO_WRITERS), HasSubstr("db.1.data"));
  SetAvailability("n1", pb::NodeSpec::DRAIN);
  EXPECT_EQ(Place("db"), "");
  EXPECT_EQ(Move("db.1.data", "n3"), "");
  EXPECT_EQ(Place("db"), "n3");
}

TEST_F(LocalVolumesTest, ANewServiceGoesToTheLargestExistingCopy) {
  Report("n1", {Listed("data", 10)});
  Report("n2", {Listed("data", 5000)});
  Add("db", 1, {"data"});
  EXPECT_EQ(Place("db"), "n2");
  EXPECT_THAT(Notice("db", VolumeNotice::SEPARATE_COPIES), HasSubstr("n1 (unused)"));
}

TEST_F(LocalVolumesTest, OnlyACurrentListMakesAVolumeMissing) {
  AddOnN1("db", {"data"});
  const ViewPtr early = world_.view();
  Report("n1", {});
  Report("n1", {Listed("data")});
  Report("n1", {}, early);
  EXPECT_EQ(Place("db"), "n1");
  Report("n1", {});
  EXPECT_THAT(Error("db"), HasSubstr("no longer has it"));
  Report("n1", {Listed("data")});
  EXPECT_EQ(Place("db"), "n1");
  world_.RemoveService("db");
  AdvanceTime();
  Report("n1", {});
  EXPECT_THAT(FindCopies(*world_.view(), AllCopies()), IsEmpty());
}

TEST_F(LocalVolumesTest, AMachineThatJoinsAgainGetsItsTasksBack) {
  AddOnN1("db", {"data"});
  Report("n1", {Listed("data")});
  world_.RemoveNode("n1");
  AddNode("again", "n1");
  Report("again", {Listed("data")});
  EXPECT_EQ(Place("db"), "again");
}

void OnePerNode(pb::ServiceSpec& spec) {
  spec.mutable_task()->mutable_placement()->set_max_replicas(1);
}

TEST_F(LocalVolumesTest, ASurplusSlotDoesNotTakeTheDataOfARestartingSlot) {
  Add("db", 4, {"data"}, OnePerNode);
  const auto before = Places("db");
  for (const TaskPtr& task : world_.Running("db")) world_.SetState(task->id, pb::FAILED);
  AdvanceTime();
  EXPECT_EQ(Places("db"), before);
  EXPECT_EQ(world_.Running("db").size(), 3U);
}

TEST_F(LocalVolumesTest, ANewSlotTakesOverTheDataOfARemovedSlot) {
  AddOnN1("db", {"data"}, [](auto& spec) {
    spec.mutable_global();
    Constrain("node.id==n1")(spec);
  });
  Add("other", 3, {}, Constrain("node.id==n1"));
  world_.RemoveService("db");
  AdvanceTime();
  Add("db", 1, {"data"});
  EXPECT_EQ(Place("db"), "n1");
}

TEST_F(LocalVolumesTest, AShareThatIsMountedByNameFailsOverToNodesThatHaveIt) {
  NodeVolume share = Listed("nfs");
  (*share.mutable_options())["type"] = "nfs";
  for (const char* node : {"n1", "n3"}) Report(node, {share});
  AddOnN1("web", {"nfs"});
  SetState("n1", pb::NodeStatus::DOWN);
  EXPECT_EQ(Place("web"), "n3");
}

TEST_F(LocalVolumesTest, AVolumeThatWasCreatedAnewIsReported) {
  AddOnN1("db", {"data"});
  NodeVolume volume = Listed("data");
  Report("n1", {volume});
  volume.mutable_created_at()->set_seconds(2);
  Report("n1", {volume});
  EXPECT_THAT(Notice("db", VolumeNotice::LEFT_BEHIND), HasSubstr("was lost and recreated"));
  Update("db", ForceUpdate);
  EXPECT_EQ(Notice("db", VolumeNotice::LEFT_BEHIND), "");
}

TEST_F(LocalVolumesTest, AVolumeThatATemplateMayNameIsListedWithItsService) {
  Add("db", 0, {"{{.Service.Name}}-{{.Task.Slot}}-data"});
  Report("n1", {Listed("db-12-data"), Listed("web-12-data")});
  const auto list = ListVolumes(*world_.view(), {}, {}).at(0);
  EXPECT_THAT(list.volumes(0).services(), testing::ElementsAre("db"));
  EXPECT_THAT(list.volumes(1).services(), IsEmpty());
}

TEST_F(LocalVolumesTest, ATaskReturnsToANodeThatReportsNothing) {
  world_.EditNode("n1", [](pb::Node& node) { node.mutable_description()->clear_engine(); });
  AddOnN1("db", {"data"});
  Update("db", ForceUpdate);
  EXPECT_EQ(Place("db"), "n1");
  EXPECT_THAT(Notice("db", VolumeNotice::UNKNOWN_NODE), HasSubstr("node n1 does not report"));
  EXPECT_THAT(Move("data", "n2"), HasSubstr("gives no access to its volumes"));
}

}  // namespace
}  // namespace swarm::local_volumes
