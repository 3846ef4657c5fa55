// Tests the leader's part of the three rules for data in docs/reference/volumes.md. The tests
// supply the nodes' answers themselves.
#include "conditions/node_status.h"
#include "data_plan.h"
#include "model/service.h"
#include "placement.h"
#include "second_writers.h"
#include "service/release_records.h"
#include "swarm/times.h"
#include "volume_world.h"
#include "volumes/lenient_writers.h"

namespace swarm::local_volumes {
namespace {

using testing::ElementsAre;
using testing::Not;

// Returns what a node finds at a path. `identity` tells folders apart; empty means that the path is
// missing.
FolderProbe Probe(const std::string& identity, bool has_files = true) {
  FolderProbe probe;
  probe.set_state(identity.empty() ? FolderProbe::MISSING : FolderProbe::FOLDER);
  probe.set_identity(identity);
  probe.set_has_files(has_files && !identity.empty());
  return probe;
}

NodeVolume Probed(const std::string& name, const FolderProbe& probe) {
  NodeVolume volume = Listed(name);
  *volume.mutable_probe() = probe;
  if (name.starts_with('/')) volume.set_kind(NodeVolume::FOLDER);
  volume.set_preexisting(name.starts_with('/'));
  return volume;
}

std::string LabelOfTask(const Task& task, const std::string& key) {
  if (!task.extras) return "";
  const auto& labels = task.extras->annotations.labels();
  return labels.contains(key) ? labels.at(key) : "";
}

void AsBind(pb::ServiceSpec& spec) { FirstMount(spec).set_type(pb::Mount::BIND); }

// The stack's name is the part of `name` before the underscore.
pb::ServiceSpec SpecInStack(const std::string& name, const std::vector<std::string>& sources) {
  const std::string stack = name.substr(0, name.find('_'));
  pb::ServiceSpec spec;
  spec.mutable_annotations()->set_name(name);
  WithLabel("com.docker.stack.namespace", stack)(spec);
  spec.mutable_replicated()->set_replicas(1);
  spec.mutable_task()->mutable_container()->set_image("postgres:15");
  for (const std::string& source : sources) {
    pb::Mount& mount = *spec.mutable_task()->mutable_container()->add_mounts();
    mount.set_type(source.starts_with('/') ? pb::Mount::BIND : pb::Mount::VOLUME);
    mount.set_source(source);
    mount.set_target("/db/files");
    (*mount.mutable_volume_options()->mutable_labels())["com.docker.stack.namespace"] = stack;
  }
  return spec;
}

class DataRulesTest : public LocalVolumesTest {
 protected:
  void SetUp() override {
    LocalVolumesTest::SetUp();
    cache_.Connect([](const std::string&) {});
  }

  void Deploy(const pb::ServiceSpec& spec) {
    AddOnN1(spec.annotations().name(), {}, [&spec](pb::ServiceSpec& own) { own = spec; });
  }
  // Returns where the service's next task would go, given the probes in `ties_`.
  constraint::Affinity NextPlace(const std::string& id, std::uint64_t slot = 1,
                                 const std::string& chosen_node = "") {
    const ServicePtr service = world_.view()->Get<pb::Service>(id);
    FindGroups({}, &ties_);
    ties_.versions[id] = service->spec_version().index();
    cache_.Put(TieKeyOf(*service), std::make_shared<const Ties>(ties_));
    Task next = ExampleTask(service, slot);
    next.node_id = chosen_node;
    return AffinityToVolumes(next, *world_.view(), cache_);
  }
  // Makes n1 list the VOLUME of the service's first slot, `age` after its task has started.
  void ReportImageVolume(const std::string& id, const std::string& target, bool is_written,
                         Duration age = std::chrono::minutes(1), bool in_use = false) {
    NodeVolume volume = Probed(id + ".1.data", Probe("a", is_written));
    volume.set_in_use(in_use);
    volume.set_kind(NodeVolume::SLOT);
    volume.mutable_slot()->set_service_id(id);
    volume.mutable_slot()->set_number(1);
    volume.mutable_slot()->set_target(target);
    const WallTime started = ToWallTime(LastTaskOfSlot(*world_.view(), id, 1)->updated_at);
    cache_.PutUnwritten(
        "n1", UnwrittenVolumesIn(*world_.view(), "n1", {{volume.name(), volume}}, started + age));
    Report("n1", {volume});
  }
  void Crash(const std::string& id) {
    world_.SetState(world_.Running(id).at(0)->id, pb::FAILED);
    AdvanceTime();
  }
  // Returns the data plan, the preview of what a deployment means for data, as text: a line for
  // each notice, which begins with the notice's kind.
  std::string PlanOf(const std::vector<pb::ServiceSpec>& specs, const std::string& removed = "") {
    api::DataPlanRequest request;
    request.set_stack(model::StackOf(specs.at(0)));
    for (const pb::ServiceSpec& spec : specs) *request.add_services()->mutable_spec() = spec;
    request.mutable_services(0)->mutable_image_volumes()->Assign(image_volumes_.begin(),
                                                                 image_volumes_.end());
    request.add_removed(removed);
    const api::DataPlan plan = MakeDataPlan(*world_.view(), ties_, request);
    std::string out;
    for (const VolumeNotice& notice : plan.notices())
      out += VolumeNotice::Kind_Name(notice.kind()) + " " + notice.text() + "\n";
    for (const auto& succession : plan.successions()) out += "after " + succession.predecessor();
    return out;
  }
  std::string RefusalOf(const pb::ServiceSpec& spec) {
    return CheckNoSecondWriter(*world_.view(), cache_, spec, nullptr).message();
  }
  Copy Stored(const std::string& name, const std::string& node = "n1") {
    return GetCopy(*world_.view(), name, node).value_or(Copy());
  }

  TieCache cache_;
  Ties ties_;
  std::vector<std::string> image_volumes_;
};

TEST_F(DataRulesTest, AnAssignmentExpectsEveryVolumeThatTheSlotHad) {
  std::vector<std::string> names;
  std::vector<NodeVolume> listed;
  for (int i = 0; i < 70; ++i) {
    names.push_back("v" + std::to_string(i));
    listed.push_back(Probed(names.back(), Probe("first")));
  }
  AddOnN1("db", names);
  Report("n1", listed);
  Update("db", ForceUpdate);
  for (const std::string& name : names) {
    EXPECT_EQ(LabelOfTask(*world_.Wanted("db").at(0), "swarm.expects:" + name), "first");
  }
  EXPECT_THAT(Move("v0", "n2"), HasSubstr("more than 64 volumes"));
  names.resize(kMaxMounts + 1, "more");
  EXPECT_THAT(CheckMountCount(SpecInStack("a_b", names)).message(), HasSubstr("more than 256"));
}

TEST_F(DataRulesTest, DataIsLostOnlyIfAnotherEmptyFolderReplacesIt) {
  AddOnN1("db", {"data"});
  for (const FolderProbe& probe : {Probe("first"), Probe("first", false), Probe("restored")}) {
    Report("n1", {Probed("data", probe)});
    EXPECT_EQ(Place("db"), "n1");
  }
  Report("n1", {Probed("data", Probe("mount point", false))});
  EXPECT_THAT(Notice("db", VolumeNotice::LEFT_BEHIND), HasSubstr("a new task will be waiting"));
  Crash("db");
  EXPECT_THAT(Error("db"), HasSubstr("no longer has it: mount its disk"));
  Report("n1", {Probed("data", Probe("restored"))});
  EXPECT_THAT(Places("db"), ElementsAre("n1"));
}

TEST_F(DataRulesTest, AVanishedVolumeStaysRecordedUntilAVersionWithoutItHasRun) {
  for (const std::string node : {"n1", "none"}) {
    const std::string name = "data-" + node;
    AddOnN1(name, {name});
    Report("n1", {Listed(name)});
    Update(name, [&](pb::ServiceSpec& spec) {
      FirstMount(spec).set_source("other-" + node);
      spec.mutable_update()->set_order(pb::UpdateConfig::START_FIRST);
      Constrain("node.id==" + node)(spec);
    });
    Crash(name);
    Report("n1", {});
    EXPECT_EQ(GetCopy(*world_.view(), name, "n1").has_value(), node == "none");
  }
}

TEST_F(DataRulesTest, ARemovedServicesDataCountsAsMissingOnlyAfterAReboot) {
  for (const bool booted : {false, true}) {
    AddOnN1("db", {"data"});
    Report("n1", {Listed("data")});
    world_.RemoveService("db");
    AdvanceTime();
    may_have_rebooted_ = booted;
    Report("n1", {});
    may_have_rebooted_ = false;
    Report("n1", {});
    EXPECT_EQ(Stored("data").state() == Copy::MISSING, booted);
  }
}

TEST_F(DataRulesTest, ASlotMovesOnlyToANodeWhoseFolderHasFiles) {
  AddOnN1("web", {"/srv/files"}, AsBind);
  NodeVolume folder = Probed("/srv/files", Probe("first"));
  Report("n1", {folder});
  ties_.probes["/srv/files"] = {{"n2", Probe("a", false)}, {"n3", Probe("b")}};
  EXPECT_THAT(NextPlace("web").nodes, ElementsAre("n1"));
  SetAvailability("n1", pb::NodeSpec::DRAIN);
  EXPECT_THAT(Error("web"), HasSubstr("`swarmctl volume copy /srv/files NEW --from n1 --stop`"));
  EXPECT_THAT(NextPlace("web").nodes, ElementsAre("n3"));
  // The files on another node may be those of a database that an earlier failover created.
  folder.mutable_probe()->set_database(true);
  Report("n1", {folder});
  EXPECT_THAT(NextPlace("web").nodes, ElementsAre("n1"));
  ties_.probes["/srv/files"] = {{"n1", Probe("first", false)}};
  Report("n1", {Probed("/srv/files", Probe("first", false))});
  SetAvailability("n1", pb::NodeSpec::ACTIVE);
  SetAvailability("n1", pb::NodeSpec::PAUSE);
  EXPECT_THAT(NextPlace("web").reason, HasSubstr("written by task"));
  Crash("web");
  EXPECT_TRUE(NextPlace("web").pending);
  ties_.asked_at = WallTime::max();
  EXPECT_FALSE(NextPlace("web").required || NextPlace("web").pending);
}

void AsReadBind(pb::ServiceSpec& spec) {
  AsBind(spec);
  FirstMount(spec).set_readonly(true);
  FirstMount(spec).mutable_bind_options()->set_createmountpoint(true);
}

TEST_F(DataRulesTest, AReaderGoesOnlyToNodesWithContent) {
  AddOnN1("web", {"/site"}, AsReadBind);
  Report("n1", {Probed("/site", Probe("first"))});
  ties_.probes["/site"] = {{"n1", Probe("first")}, {"n2", Probe("a")}, {"n3", Probe("b")}};
  EXPECT_TRUE(NextPlace("web").empty());
  SetState("n1", pb::NodeStatus::DOWN);
  EXPECT_THAT(Error("web"), HasSubstr("put the same files at that path on another node"));
  ties_.probes["/site"] = {{"n2", Probe("")}, {"n3", Probe("mount point", false)}};
  for (const std::uint64_t slot : {1, 2}) {
    EXPECT_TRUE(NextPlace("web", slot).required);
    EXPECT_THAT(NextPlace("web", slot).nodes, IsEmpty());
  }
  ties_.probes["/site"]["n3"] = Probe("synced");
  EXPECT_THAT(NextPlace("web").nodes, ElementsAre("n3"));
  // The rebalancer gives its tasks their nodes in advance.
  EXPECT_THAT(NextPlace("web", 1, "n2").nodes, ElementsAre("n3"));
  SetState("n1", pb::NodeStatus::READY);
  EXPECT_EQ(Place("web"), "n1");
  EXPECT_EQ(LabelOfTask(*world_.Wanted("web").at(0), "swarm.expects:/site"), "first");
  // A new constraint does not lead to an empty folder either.
  Update("web", Constrain("node.id==n2"));
  EXPECT_THAT(NextPlace("web").reason, HasSubstr("waiting for folder /site on node n1"));
}

TEST_F(DataRulesTest, AReaderWaitsForContentThatItsNodeHasLost) {
  FolderProbe file;
  file.set_state(FolderProbe::NO_FOLDER);
  for (const FolderProbe& content : {Probe("first"), file}) {
    const std::string name = content.has_files() ? "folder" : "file";
    const std::string path = "/mnt/" + name;
    AddOnN1(name, {path}, AsReadBind);
    Report("n1", {Probed(path, content)});
    Report("n1", {Probed(path, Probe(""))});
    Crash(name);
    EXPECT_THAT(Error(name), HasSubstr("no longer has it"));
    Report("n1", {Probed(path, content)});
    EXPECT_EQ(Place(name), "n1");
    Report("n1", {Probed(path, Probe("mount point", false))});
    Crash(name);
    EXPECT_EQ(Place(name), "");
    EXPECT_EQ(Call(ForgetNow, path), "");
    EXPECT_NE(Place(name), "");
  }
}

TEST_F(DataRulesTest, AnEmptyReadOnlyFolderDoesNotPreventAFailover) {
  AddOnN1("empty", {"/empty"}, AsReadBind);
  AddOnN1("emptied", {"/emptied"}, AsReadBind);
  Report("n1", {Probed("/empty", Probe("a", false)), Probed("/emptied", Probe("b"))});
  Report("n1", {Probed("/empty", Probe("a", false)), Probed("/emptied", Probe("b", false))});
  EXPECT_FALSE(GetCopy(*world_.view(), "/empty", "n1"));
  SetState("n1", pb::NodeStatus::DOWN);
  for (const char* id : {"empty", "emptied"}) EXPECT_THAT(Place(id), testing::AnyOf("n2", "n3"));
}

TEST_F(DataRulesTest, ANetworkShareLimitsATaskToTheNodesThatHaveMountedIt) {
  AddOnN1("web", {"/mnt/share"}, AsBind);
  FolderProbe share = Probe("share");
  share.set_shared(true);
  Report("n1", {Probed("/mnt/share", share)});
  ties_.probes["/mnt/share"] = {{"n1", share}, {"n2", share}, {"n3", Probe("mount point", false)}};
  for (const std::uint64_t slot : {1, 2})
    EXPECT_THAT(NextPlace("web", slot).nodes, ElementsAre("n1", "n2"));
  Update("web", WithLabel("swarm.volumes", "exclusive"));
  EXPECT_THAT(NextPlace("web", 2).nodes, ElementsAre("n1"));
  Add("other", 0, {"/mnt/share"}, AsBind);
  EXPECT_THAT(NextPlace("other").nodes, ElementsAre("n1"));
}

TEST_F(DataRulesTest, AGroupsFirstServiceFollowsTheConstraintsOfTheOthers) {
  pb::ServiceSpec first = SpecInStack("shop_db", {"data"});
  first.mutable_replicated()->set_replicas(0);
  Deploy(first);
  pb::ServiceSpec last = SpecInStack("shop_front", {"/srv/uploads/small", "/var/log"});
  Constrain("node.id==n3")(last);
  for (const char* path : {"/srv/uploads", "/srv/uploads/small"})
    ties_.probes[path] = {{"n1", Probe("")}};
  ties_.probes["/var/log"] = {{"n1", Probe("a")}, {"n2", Probe("b")}};
  FindGroups({ServiceWith(first, ""),
              ServiceWith(SpecInStack("shop_backup", {"data", "/srv/uploads"}), ""),
              ServiceWith(last, ""), ServiceWith(SpecInStack("shop_logs", {"/var/log"}), "")},
             &ties_);
  EXPECT_THAT(NextPlace("shop_db").nodes, ElementsAre("n3"));
  EXPECT_FALSE(ties_.groups.contains("shop_logs"));
}

TEST_F(DataRulesTest, AGroupsFirstServiceGoesToANodeThatAllowsTheOthersPrivileges) {
  world_.EditNode("n2", [](pb::Node& node) {
    (*node.mutable_description()->mutable_engine()->mutable_labels())["swarm.allow.by.oci"] = "*";
  });
  pb::ServiceSpec first = SpecInStack("shop_init", {"data"});
  first.mutable_replicated()->set_replicas(0);
  Deploy(first);
  pb::ServiceSpec last = SpecInStack("shop_monitor", {"data"});
  WithLabel("swarm.privileged", "true")(last);
  FindGroups({ServiceWith(first, ""), ServiceWith(last, "")}, &ties_);
  EXPECT_THAT(NextPlace("shop_init").nodes, ElementsAre("n2"));
}

TEST_F(DataRulesTest, AServiceWithALoopbackPortWaitsForItsMachine) {
  Add("web", 1, {}, [](pb::ServiceSpec& spec) {
    WithLabel("swarm.publish-address", "8080=127.0.0.1")(spec);
    WithLabel("swarm.machine", "n3")(spec);
  });
  EXPECT_EQ(Place("web"), "n3");
  SetState("n3", pb::NodeStatus::DOWN);
  EXPECT_THAT(Error("web"), HasSubstr("--label-add swarm.machine=NODE"));
  Update("web", WithLabel("swarm.machine", "n2"));
  EXPECT_EQ(Place("web"), "n2");
}

TEST_F(DataRulesTest, ARenamedServiceIsRefusedUnlessTheOldServiceIsRemoved) {
  const pb::ServiceSpec db = SpecInStack("shop_db", {"data"});
  Deploy(db);
  pb::ServiceSpec renamed = SpecInStack("shop_pg", {"data"});
  EXPECT_THAT(PlanOf({renamed}), AllOf(HasSubstr("REFUSAL"), HasSubstr("--prune")));
  EXPECT_THAT(PlanOf({renamed}, "shop_db"),
              AllOf(Not(HasSubstr("REFUSAL")), HasSubstr("after shop_db")));
  EXPECT_EQ(PlanOf({db, renamed}), "NOTE shares volume data with shop_pg\n");
  EXPECT_THAT(RefusalOf(renamed), HasSubstr("--prune"));
  WithLabel("swarm.volumes", "exclusive")(renamed);
  EXPECT_THAT(PlanOf({db, renamed}), HasSubstr("exclusive forbids"));
  pb::ServiceSpec migration = renamed;
  migration.mutable_replicated_job()->set_total_completions(1);
  EXPECT_THAT(PlanOf({db, migration}), HasSubstr("run a migration in the server's own command"));
  FirstMount(renamed).set_readonly(true);
  EXPECT_EQ(RefusalOf(renamed), "");

  pb::ServiceSpec other_stack = SpecInStack("store_db", {"data"});
  EXPECT_THAT(RefusalOf(other_stack), HasSubstr("`swarmctl service remove shop_db`"));
  EXPECT_THAT(RefusalOf(other_stack), HasSubstr("its own data, mount another volume"));
  pb::ServiceSpec external = other_stack;
  FirstMount(external).clear_volume_options();
  EXPECT_THAT(PlanOf({external}), HasSubstr("TWO_WRITERS service shop_db, which is not in these"));
  WithLabel("swarm.volumes", "shared")(other_stack);
  EXPECT_EQ(RefusalOf(other_stack), "");
}

NodeVolume Database(const std::string& name, FolderProbe::DatabaseUse use) {
  FolderProbe probe = Probe(name);
  probe.set_database(true);
  probe.set_database_use(use);
  return Probed(name, probe);
}

pb::ServiceSpec WithImage(pb::ServiceSpec spec, const std::string& image) {
  spec.mutable_task()->mutable_container()->set_image(image);
  return spec;
}

TEST_F(DataRulesTest, OnlyServicesOfOneComposeFileMayShareADatabase) {
  const pb::ServiceSpec db = WithImage(SpecInStack("shop_db", {"data"}), "shop-db");
  Deploy(db);
  Report("n1", {Database("data", FolderProbe::TOP_LEVEL)});
  pb::ServiceSpec other = WithImage(SpecInStack("store_pg", {"data"}), "store-db");
  FirstMount(other).set_target("/elsewhere");
  EXPECT_THAT(PlanOf({other}), AllOf(HasSubstr("REFUSAL"), HasSubstr("of one stack")));
  EXPECT_THAT(RefusalOf(other), HasSubstr("`swarmctl service remove shop_db`"));
  pb::ServiceSpec backup = WithImage(SpecInStack("shop_backup", {"data"}), "backup");
  EXPECT_EQ(PlanOf({db, backup}), "NOTE shares volume data with shop_backup\n");
  // Docker's client does not say whether the Compose file still has shop_db.
  EXPECT_THAT(RefusalOf(backup), HasSubstr("--prune"));
  FirstMount(backup).set_target("/source");
  EXPECT_EQ(RefusalOf(backup), "");
}

TEST_F(DataRulesTest, ADatabaseBackupInASharedVolumeCausesNoRefusal) {
  Deploy(SpecInStack("shop_db", {"own", "backups"}));
  pb::ServiceSpec stats = SpecInStack("stats_pg", {"backups", "other"});
  stats.mutable_task()->mutable_container()->add_env("POSTGRES_DB=stats");
  Report("n1", {Database("own", FolderProbe::SERVED), Database("backups", FolderProbe::NESTED)});
  EXPECT_THAT(PlanOf({stats}), AllOf(Not(HasSubstr("REFUSAL")), Not(HasSubstr("waits"))));
  Report("n1", {Database("own", FolderProbe::TOP_LEVEL), Database("backups", FolderProbe::SERVED)});
  EXPECT_THAT(PlanOf({stats}), HasSubstr("REFUSAL"));
}

TEST_F(DataRulesTest, EveryWriterIsStrictUnlessTheMigrationHasRecordedIt) {
  Deploy(SpecInStack("shop_db", {"data"}));
  const auto is_strict = [this] {
    const TaskPtr task = world_.Wanted("shop_db").at(0);
    return LabelOfTask(*task, "swarm.strict-writer") == "true";
  };
  const auto migrate = [this] {
    world_.Write([](Transaction& tx) { return volumes::RecordLenientWriter(tx, "shop_db"); });
  };
  EXPECT_TRUE(is_strict());
  migrate();
  Update("shop_db", ForceUpdate);
  EXPECT_TRUE(is_strict());
  for (const TaskPtr& task : TasksOf(*world_.view(), By::Service("shop_db"))) {
    world_.EditTask(task->id, [](Task& old) {
      old.extras = nullptr;
      old.status.applied_by = "an earlier leader";
    });
  }
  Update("shop_db", ForceUpdate);
  EXPECT_TRUE(is_strict()) << "the age of tasks decides nothing";
  migrate();
  Update("shop_db", ForceUpdate);
  EXPECT_FALSE(is_strict());
  Update("shop_db", [](pb::ServiceSpec& spec) { FirstMount(spec).set_source("other"); });
  EXPECT_TRUE(is_strict());
  Update("shop_db", [](pb::ServiceSpec& spec) { FirstMount(spec).set_source("data"); });
  EXPECT_FALSE(is_strict());
}

TEST_F(DataRulesTest, LenientWritersKeepTheirPartnersAndGainNone) {
  const auto writer = [](const std::string& name) {
    pb::ServiceSpec spec = SpecInStack(name, {"data"});
    spec.mutable_task()->mutable_container()->add_command(name);
    return spec;
  };
  const auto are_two_servers = [this](const std::string& a, const std::string& b) {
    const ViewPtr view = world_.view();
    return AreTwoServers(*view, {FindService(*view, a), FindService(*view, b), {"data", ""}});
  };
  for (const char* name : {"shop_db", "blog_tool"}) Deploy(writer(name));
  Report("n1", {Database("data", FolderProbe::SERVED)});
  EXPECT_TRUE(are_two_servers("blog_tool", "shop_db"));
  for (const char* name : {"shop_db", "blog_tool"}) {
    for (const TaskPtr& task : TasksOf(*world_.view(), By::Service(name))) {
      world_.EditTask(task->id, [](Task& old) {
        old.extras = nullptr;
        old.status.applied_by = "an earlier leader";
      });
    }
    world_.Write([name](Transaction& tx) { return volumes::RecordLenientWriter(tx, name); });
    Update(name, ForceUpdate);
  }
  EXPECT_FALSE(are_two_servers("blog_tool", "shop_db"));
  EXPECT_THAT(PlanOf({writer("blog_tool")}), Not(HasSubstr("REFUSAL")));
  EXPECT_THAT(PlanOf({writer("wiki_tool")}), HasSubstr("REFUSAL"));
  EXPECT_TRUE(are_two_servers("shop_db", "shop_db"));
}

TEST_F(DataRulesTest, APlanNamesTheProjectThatStillRunsUnderCompose) {
  NodeVolume volume = Probed("data", Probe("a"));
  FolderProbe::ForeignWriter& container = *volume.mutable_probe()->add_foreign_writers();
  container.set_name("container shop-db-1");
  container.set_compose_project("shop");
  container.set_confirmed(true);
  Report("n1", {volume});
  pb::ServiceSpec db = SpecInStack("shop_db", {"data"});
  EXPECT_THAT(PlanOf({db}),
              AllOf(HasSubstr("REFUSAL volume data on node n1 is in use by container shop-db-1"),
                    HasSubstr("`docker compose -p shop down` on n1")));
  const pb::ServiceSpec other = SpecInStack("blog_db", {"data"});
  EXPECT_EQ(PlanOf({other}), "");
  volume.mutable_probe()->set_database(true);
  container.set_compose_project("$(reboot)");
  Report("n1", {volume});
  EXPECT_THAT(PlanOf({other}), HasSubstr("`docker stop shop-db-1`"));
  WithLabel("swarm.volumes", "shared")(db);
  EXPECT_EQ(PlanOf({db}), "");
  volume.mutable_probe()->clear_foreign_writers();
  Report("n1", {volume});
  EXPECT_EQ(PlanOf({other}), "");
}

TEST_F(DataRulesTest, APlanSeesAWriterWhoseFolderDoesNotExistYet) {
  Deploy(SpecInStack("shop_web", {"/srv/uploads"}));
  const pb::ServiceSpec renamed = SpecInStack("store_web", {"/srv/uploads"});
  ties_.probes["/srv/uploads"]["n1"] = Probe("");
  EXPECT_THAT(PlanOf({renamed}), HasSubstr("`swarmctl service remove shop_web`"));
  ties_.probes["/srv/uploads"]["n1"].set_state(FolderProbe::NO_FOLDER);
  EXPECT_EQ(PlanOf({renamed}), "");
}

TEST_F(DataRulesTest, SlotsBeyondTheClaimLimitReturnToTheirFolder) {
  constexpr std::uint64_t kSlots = kMaxClaimedSlots + 2;
  pb::ServiceSpec web = SpecInStack("shop_web", {"/srv/uploads"});
  web.mutable_replicated()->set_replicas(kSlots);
  Deploy(web);
  Report("n1", {Probed("/srv/uploads", Probe("a"))});
  for (std::uint64_t slot = 1; slot <= kSlots; ++slot) {
    const constraint::Affinity place = NextPlace("shop_web", slot);
    EXPECT_TRUE(place.required) << slot;
    EXPECT_THAT(place.nodes, ElementsAre("n1")) << slot;
  }
}

TEST_F(DataRulesTest, ADatabaseOnAShareWaitsForItsUnreachableNode) {
  Deploy(SpecInStack("shop_db", {"/share"}));
  FolderProbe probe = Probe("nfs");
  probe.set_shared(true);
  ties_.probes["/share"] = {{"n2", probe}, {"n3", probe}};
  Report("n1", {Probed("/share", probe)});
  world_.EditNode("n1", [](pb::Node& node) {
    node.mutable_status()->set_state(pb::NodeStatus::DOWN);
    node.mutable_status()->set_message(conditions::TextOf(conditions::NodeReason::kSilent));
  });
  EXPECT_THAT(NextPlace("shop_db").nodes, ElementsAre("n2", "n3"));
  ties_.probes["/share"]["n2"].set_database(true);
  EXPECT_THAT(NextPlace("shop_db").nodes, ElementsAre());
  EXPECT_THAT(NextPlace("shop_db").reason, HasSubstr("`swarmctl node drain n1`"));
}

TEST_F(DataRulesTest, TheMachineLabelAlsoPlacesADisposableService) {
  Add("cache", 1, {"files"}, [](pb::ServiceSpec& spec) {
    WithLabel("swarm.volumes", "disposable")(spec);
    WithLabel("swarm.machine", "n3")(spec);
  });
  EXPECT_EQ(Place("cache"), "n3");
  Update("cache", WithLabel("swarm.machine", "n9"));
  api::ListVolumeNoticesRequest request;
  request.add_service_ids("cache");
  EXPECT_THAT(ListNotices(*world_.view(), request).DebugString(), HasSubstr("the hostname n9"));
}

TEST_F(DataRulesTest, APlanWarnsOfDataThatIsNoLongerMounted) {
  const pb::ServiceSpec db = SpecInStack("shop_db", {"old"});
  EXPECT_EQ(PlanOf({db}), "NOTE volume old starts empty\n");
  Deploy(db);
  Report("n1", {Probed("old", Probe("a")), Probed("full", Probe("b"))});
  EXPECT_EQ(PlanOf({db}), "");
  const auto has_hint = HasSubstr("`swarmctl volume copy old new --replace --stop`");
  EXPECT_THAT(PlanOf({SpecInStack("shop_db", {"new"})}), has_hint);
  EXPECT_THAT(PlanOf({SpecInStack("shop_pg", {"new"})}, "shop_db"), has_hint);
  EXPECT_THAT(PlanOf({SpecInStack("shop_db", {"full"})}),
              AllOf(HasSubstr("volume old"), Not(HasSubstr("--replace"))));
  EXPECT_THAT(PlanOf({SpecInStack("shop_db", {})}), HasSubstr("no longer mounted"));
  for (const char* path : {"/db/files/data", "/db/data"}) {
    image_volumes_ = {path};
    EXPECT_THAT(PlanOf({db}), HasSubstr("IMAGE_VOLUME"));
  }
  image_volumes_ = {"/db/files/", "/db/config"};
  EXPECT_EQ(PlanOf({db}), "");
}

TEST_F(DataRulesTest, APlanWarnsIfPgdataNamesAnotherFolder) {
  pb::ServiceSpec db = SpecInStack("shop_db", {"data"});
  Deploy(db);
  FolderProbe probe = Probe("a");
  probe.set_database(true);
  Report("n1", {Probed("data", probe)});
  db.mutable_task()->mutable_container()->add_env("PGDATA=/db/files");
  EXPECT_EQ(PlanOf({db}), "");
  db.mutable_task()->mutable_container()->set_env(0, "PGDATA=/db/files/pgdata");
  EXPECT_THAT(PlanOf({db}), HasSubstr("CHANGED_MOUNT PGDATA changes"));
}

TEST_F(DataRulesTest, APlanWarnsIfANewMountHidesFiles) {
  Deploy(SpecInStack("shop_db", {"data"}));
  Report("n1", {Probed("data", Probe("a"))});
  pb::ServiceSpec db = SpecInStack("shop_db", {"data", "new"});
  pb::Mount& added = *db.mutable_task()->mutable_container()->mutable_mounts(1);
  added.set_target("/db/files-2");
  EXPECT_THAT(PlanOf({db}), Not(HasSubstr("hides")));
  added.set_target("/db/files/a/b/");
  EXPECT_THAT(PlanOf({db}),
              HasSubstr("CHANGED_MOUNT the new mount at /db/files/a/b hides any files at that "
                        "path: they stay behind in volume data on node n1"));
}

TEST_F(DataRulesTest, APlanSeesSubpathsAndOptions) {
  pb::ServiceSpec db = SpecInStack("shop_db", {"data", "data"});
  const auto second = [](pb::ServiceSpec& spec) {
    return spec.mutable_task()->mutable_container()->mutable_mounts(1);
  };
  second(db)->set_target("/wal");
  second(db)->mutable_volume_options()->set_subpath("one");
  Deploy(db);
  NodeVolume volume = Probed("data", Probe("a"));
  Report("n1", {volume});
  second(db)->mutable_volume_options()->set_subpath("./one/");
  EXPECT_EQ(PlanOf({db}), "");
  pb::ServiceSpec changed = db;
  second(changed)->mutable_volume_options()->set_subpath("two");
  EXPECT_EQ(PlanOf({changed}),
            "CHANGED_MOUNT /wal changes to the subpath two of volume data on node n1: its files "
            "stay behind in the subpath one\n");

  changed = db;
  auto& driver = *FirstMount(changed).mutable_volume_options()->mutable_driver_config();
  (*driver.mutable_options())["device"] = "/mnt/disk";
  const auto warns = HasSubstr("/db/files no longer contains the files of volume data on node n1");
  EXPECT_THAT(PlanOf({changed}), warns);
  world_.RemoveService("shop_db");
  AdvanceTime();
  EXPECT_THAT(PlanOf({changed}), warns);
  volume.set_executor("docker");
  Report("n1", {volume});
  EXPECT_THAT(PlanOf({changed}), Not(warns));
}

TEST_F(DataRulesTest, APlanWarnsIfPlacementSeparatesAServiceFromItsData) {
  Report("n1", {Probed("data", Probe("imported"))});
  pb::ServiceSpec db = SpecInStack("shop_db", {"data"});
  EXPECT_EQ(PlanOf({db}), "");
  pb::ServiceSpec elsewhere = SpecInStack("shop_backup", {"data"});
  Constrain("node.id==n2")(elsewhere);
  const auto starts_empty = HasSubstr("starts empty, without the files of volume data on node n1");
  EXPECT_THAT(PlanOf({elsewhere}), starts_empty);
  Deploy(db);
  EXPECT_THAT(PlanOf({db, elsewhere}),
              AllOf(starts_empty, HasSubstr("separate files"), Not(HasSubstr("shares"))));
  pb::ServiceSpec spread = db;
  spread.mutable_task()->mutable_placement()->set_max_replicas(1);
  EXPECT_EQ(PlanOf({spread}), "");
  spread.mutable_replicated()->set_replicas(3);
  EXPECT_THAT(PlanOf({spread}), starts_empty);
  Constrain("node.id==n2")(db);
  EXPECT_THAT(PlanOf({db}), AllOf(HasSubstr("WAITING"), Not(starts_empty)));
}

TEST_F(DataRulesTest, APlanWarnsOfAMissingExternalVolume) {
  pb::ServiceSpec db = SpecInStack("shop_db", {"data"});
  FirstMount(db).clear_volume_options();
  EXPECT_THAT(PlanOf({db}), HasSubstr("REFUSAL volume data is external, but no node"));
  Report("n2", {Probed("data", Probe("a", false))});
  EXPECT_EQ(PlanOf({db}), "");
}

TEST_F(DataRulesTest, AnUnwrittenVolumeIsLeftOnlyAfterItsTaskHasEnded) {
  AddOnN1("cache", {});
  ReportImageVolume("cache", "/data", false);
  EXPECT_THAT(NextPlace("cache").nodes, ElementsAre("n1"));
  // The task keeps running if no other node could take its successor.
  for (const char* node : {"n1", "n2", "n3"}) SetAvailability(node, pb::NodeSpec::PAUSE);
  EXPECT_THAT(NextPlace("cache").nodes, ElementsAre("n1"));
  SetAvailability("n2", pb::NodeSpec::ACTIVE);
  EXPECT_THAT(NextPlace("cache").reason, HasSubstr("written by task"));
  Crash("cache");
  EXPECT_TRUE(NextPlace("cache").pending);
  // The leader has ended the task, but its container is still stopping.
  ReportImageVolume("cache", "/data", false, std::chrono::minutes(1), true);
  EXPECT_TRUE(NextPlace("cache").pending);
  ReportImageVolume("cache", "/data", false);
  EXPECT_FALSE(NextPlace("cache").required || NextPlace("cache").pending);
  // The task saved its data just before it exited.
  ReportImageVolume("cache", "/data", true);
  EXPECT_THAT(NextPlace("cache").nodes, ElementsAre("n1"));
  EXPECT_THAT(NextPlace("cache").reason, HasSubstr("swarm.volumes=disposable"));
}

TEST(SecondWritersTest, ATaskOfTheCurrentVersionEndsARestartOfTheOldVersion) {
  fakes::World world;
  world.AddService("web", 1);
  const std::uint64_t current = world.Service("web")->spec_version().index();
  for (const char* id : {"waiting", "restart"}) {
    world.sim().RunFor(std::chrono::seconds(1));
    world.AddTask(id, "web", [current](Task& task) {
      task.slot = 1;
      task.spec_version = current;
      task.desired_state = pb::READY;
      task.status.state = pb::READY;
    });
  }
  world.EditTask("waiting", [&world](Task& task) {
    task.status.err = WrittenByText("data", *world.GetTask("restart"));
  });
  const auto ends_restart = [&world] {
    world.Write([](Transaction& tx) { return EndAwaitedPredecessor(tx, "waiting"); });
    return world.GetTask("restart")->desired_state == pb::SHUTDOWN;
  };
  EXPECT_FALSE(ends_restart());
  world.EditTask("restart", [current](Task& task) { task.spec_version = current + 1; });
  EXPECT_TRUE(ends_restart());
}

TEST_F(DataRulesTest, AnEmptyVolumeOnAFailedNodeIsLeftOnlyIfItsTaskRanLongEnough) {
  AddOnN1("cache", {});
  ReportImageVolume("cache", "/data", false);
  const TieCache::Unwritten settled = cache_.FindUnwritten(Stored("cache.1.data")).value();
  ReportImageVolume("cache", "/data", false, std::chrono::seconds(1));
  world_.EditNode("n1", [](pb::Node& node) {
    node.mutable_status()->set_state(pb::NodeStatus::DOWN);
    node.mutable_status()->set_message(conditions::TextOf(conditions::NodeReason::kSilent));
  });
  EXPECT_TRUE(NextPlace("cache").required);
  cache_.PutUnwritten("n1", {{"cache.1.data", settled}});
  EXPECT_FALSE(NextPlace("cache").required || NextPlace("cache").pending);
  // The list is older than the slot's last task.
  cache_.PutUnwritten("n1", {{"cache.1.data", {}}});
  EXPECT_TRUE(NextPlace("cache").required);
  // A new leader has no list.
  cache_.PutUnwritten("n1", {});
  EXPECT_TRUE(NextPlace("cache").required);
}

TEST_F(DataRulesTest, AnImageVolumeAtTmpOrRunDoesNotMakeATaskWait) {
  const std::map<std::string, std::string> targets = {
      {"api", "/tmp"}, {"daemon", "/run"}, {"queue", "/tmp/logs"}};
  for (const auto& [id, target] : targets) {
    AddOnN1(id, {});
    ReportImageVolume(id, target, true);
    SetAvailability("n1", pb::NodeSpec::DRAIN);
    EXPECT_EQ(Place(id).empty(), id == "queue") << target;
    EXPECT_EQ(Notice(id, VolumeNotice::LEFT_BEHIND), "");
    SetAvailability("n1", pb::NodeSpec::ACTIVE);
  }
}

TEST_F(DataRulesTest, APlanSaysThatFilesHideThoseOfANewImage) {
  pb::ServiceSpec web = SpecInStack("shop_web", {});
  Deploy(web);
  ReportImageVolume("shop_web", "/www", true);
  EXPECT_EQ(PlanOf({web}), "");
  web.mutable_task()->mutable_container()->set_image("postgres:16");
  EXPECT_THAT(PlanOf({web}),
              AllOf(HasSubstr("if its new image has the VOLUME /www too, the current"),
                    HasSubstr("otherwise they stay behind in")));
  image_volumes_ = {"/srv"};
  EXPECT_THAT(PlanOf({web}), AllOf(HasSubstr("stay behind in"), Not(HasSubstr("hide"))));
  image_volumes_.clear();
  ReportImageVolume("shop_web", "/www", false);
  EXPECT_EQ(PlanOf({web}), "");
  web.mutable_update()->set_order(pb::UpdateConfig::START_FIRST);
  EXPECT_THAT(PlanOf({web}), HasSubstr("because of the order start-first"));
}

TEST_F(DataRulesTest, TheVolumeOfARemovedSlotIsKeptForSevenDays) {
  AddOnN1("db", {});
  NodeVolume volume = Probed("db.1.data", Probe("a"));
  volume.set_kind(NodeVolume::SLOT);
  volume.mutable_slot()->set_service_id("db");
  volume.mutable_slot()->set_number(1);
  Report("n1", {volume});
  Update("db", WithLabel("swarm.stopped", "true"));
  Report("n1", {volume});
  EXPECT_FALSE(HasExpired(*world_.view(), "n1", volume, WallTime(std::chrono::hours(1000))));
  EXPECT_THAT(Call(BeginRemove, "db.1.data"), HasSubstr("which is stopped"));
  world_.RemoveService("db");
  AdvanceTime();
  for (const char* node : {"n1", "n2"}) Report(node, {volume});
  EXPECT_EQ(Stored("db.1.data").state(), Copy::SET_ASIDE);
  const auto expired = [&](const char* node, int hours) {
    return HasExpired(*world_.view(), node, volume, WallTime(std::chrono::hours(hours)));
  };
  EXPECT_FALSE(expired("n1", 167));
  EXPECT_TRUE(expired("n1", 168));
  // The store has never seen this volume's service, as after the restore of an older backup.
  EXPECT_FALSE(expired("n2", 1000));
  volume.mutable_probe()->set_has_files(false);
  EXPECT_TRUE(expired("n1", 0));
}

TEST_F(DataRulesTest, AServiceGetsItsAnonymousVolumeBackWhileAReleaseHasIt) {
  const pb::ServiceSpec db = SpecInStack("shop_db", {});
  Deploy(db);
  ReportImageVolume("shop_db", "/pg", true);
  const NodeVolume volume = Stored("shop_db.1.data").volume();
  api::Release release;
  (*release.mutable_services())["shop_db"].set_id("shop_db");
  *(*release.mutable_services())["shop_db"].mutable_spec() = db;
  const std::string key = services::ReleaseKey("shop", 1);
  world_.Write([&](Transaction& tx) { return services::kReleases.Put(tx, key, release); });
  EXPECT_EQ(catalog_.FormerId(db, *world_.view()), "") << "the ID is in use";
  world_.RemoveService("shop_db");
  AdvanceTime();
  Report("n1", {volume});
  EXPECT_FALSE(HasExpired(*world_.view(), "n1", volume, WallTime(std::chrono::hours(1000))));
  EXPECT_EQ(catalog_.FormerId(db, *world_.view()), "shop_db");
  pb::ServiceSpec global = db;
  global.mutable_global();
  EXPECT_EQ(catalog_.FormerId(global, *world_.view()), "");

  const auto id_during = [&](api::Release::Origin origin) {
    api::Release next;
    next.set_number(3);
    next.set_origin(origin);
    next.add_to_write("shop_db");
    const std::string next_key = services::ReleaseKey("shop", 3);
    world_.Write([&](Transaction& tx) { return services::kReleases.Put(tx, next_key, next); });
    return catalog_.FormerId(db, *world_.view());
  };
  EXPECT_EQ(id_during(api::Release::DEPLOY), "");
  EXPECT_EQ(id_during(api::Release::ROLLBACK), "shop_db");

  world_.Write([&](Transaction& tx) { return services::kReleases.Remove(tx, key); });
  Report("n1", {volume});
  EXPECT_EQ(catalog_.FormerId(db, *world_.view()), "");
  EXPECT_TRUE(HasExpired(*world_.view(), "n1", volume, WallTime(std::chrono::hours(1000))));
}

TEST_F(DataRulesTest, AForgottenCopyStaysRetainedAfterARejoinUntilItIsCopiedBack) {
  AddOnN1("db", {"data"});
  Report("n1", {Listed("data")});
  world_.RemoveNode("n1");
  AdvanceTime();
  EXPECT_EQ(Call(ForgetNow, "data"), "");
  AddNode("again", "n1");
  Report("again", {Listed("data")});
  EXPECT_EQ(Stored("data", "again").state(), Copy::SET_ASIDE);
  api::CopyLocalVolumeRequest request;
  request.set_name("data");
  request.set_target_name("data");
  const auto copy = [&request](Transaction& tx) { return BeginCopy(tx, request, {}); };
  EXPECT_THAT(Operate(copy), HasSubstr("--replace"));
  request.set_replace(true);
  EXPECT_THAT(Operate(copy), HasSubstr("--stop"));
  request.set_stop(true);
  EXPECT_EQ(Operate(copy), "");
  EXPECT_EQ(plan_.sources.at(0).node_id(), "again");
  EXPECT_EQ(plan_.targets.at(0).node_id(), Place("db"));
}

}  // namespace
}  // namespace swarm::local_volumes
