// The node's local volumes. The test plays the leader and two executors.
#include <gmock/gmock.h>

#include <array>
#include <random>

#include "base/crc32c.h"
#include "conditions/task_notes.h"
#include "model/stack.h"
#include "rig.h"
#include "stream_stubs.h"
#include "swarmd/v1/task_streams.calls.h"
#include "task_log.h"
#include "volume_calls.h"
#include "volume_stores.h"
#include "volumes/delegating_store.h"
#include "volumes/task_mounts.h"

namespace swarm::agent {
namespace {

using testing::HasSubstr;
using volumes::FolderProbe;

class ExecutorWithVolumes final : public FakeExecutor,
                                  public volumes::VolumeStore,
                                  public volumes::DelegatingStore {
 public:
  Result<bool> UsesNodeVolumes() const noexcept override { return uses_volumes; }
  NodeVolume& Add(const std::string& name) {
    kept[name].set_name(name);
    kept[name].set_path("/disk/" + name);
    return kept[name];
  }
  void ListVolumes(bool, Function<void(Result<std::vector<NodeVolume>>)> done) noexcept override {
    if (down) return done(Status(Code::kUnavailable, "down"));
    std::vector<NodeVolume> all;
    all.reserve(kept.size());
    for (const auto& [name, volume] : kept) all.push_back(volume);
    done(all);
  }
  void InspectVolume(std::string name, bool,
                     Function<void(Result<NodeVolume>)> done) noexcept override {
    if (!kept.contains(name)) return done(Status(Code::kNotFound, "none"));
    done(kept[name]);
  }
  void CreateVolume(NodeVolume volume, Function<void(Status)> done) noexcept override {
    Add(volume.name());
    done({});
  }
  void RemoveVolume(std::string name, Function<void(Status)> done) noexcept override {
    kept.erase(name);
    done({});
  }
  void ExportVolume(std::string, StreamOpened opened) noexcept override {
    opened(std::unique_ptr<TaskStream>(std::make_unique<ScriptedStream>(sides.emplace_back())));
  }
  void ImportVolume(NodeVolume, StreamOpened opened) noexcept override {
    ExportVolume("", std::move(opened));
  }
  void OpenFileOperation(volumes::FileOperation&& asked, StreamOpened opened) noexcept override {
    operation = std::move(asked);
    ExportVolume("", std::move(opened));
  }
  void ProbeFolders(const std::vector<std::string>& paths,
                    Function<void(std::vector<FolderProbe>)> done) noexcept override {
    std::vector<FolderProbe> out;
    out.reserve(paths.size());
    for (const std::string& path : paths) out.push_back(probes[path]);
    done(out);
  }
  FolderProbe& AddProbed(const std::string& name) {
    FolderProbe& probe = probes[Add(name).path()];
    probe.set_state(FolderProbe::FOLDER);
    return probe;
  }

  std::map<std::string, FolderProbe> probes;  // by path
  std::map<std::string, NodeVolume> kept;
  std::deque<TaskSide> sides;
  volumes::FileOperation operation;  // the newest
  bool down = false;
  Result<bool> uses_volumes = true;
};

class LocalVolumesTest : public testing::Test {
 protected:
  LocalVolumesTest() {
    using Broker = swarmd::v1::TaskStreamBroker;
    for (const char* path : {Broker::kListen.path, Broker::kAttach.path})
      registrations.push_back(*rig.router.Register(path, std::shared_ptr<StreamHandler>(broker)));
    rig.parameters.executors = {{"first", &first}, {"second", &second}};
    rig.Start();
    rig.Assign({});
  }
  ~LocalVolumesTest() override {
    rig.Stop();
    rig.sim.Settle();
  }

  void Send(Attached& call, const Frame& frame) {
    call.stream->Send(Payload::Of(frame), [](bool) {});
    rig.sim.Settle();
  }
  Attached& Ask(NodeVolumeRequest::Action action, const std::string& name = "",
                const std::string& executor = "") {
    NodeVolumeRequest request;
    request.set_action(action);
    request.mutable_volume()->set_name(name);
    request.mutable_volume()->set_executor(executor);
    return Ask(request);
  }
  // Begins a snapshot of the volume "db", and returns the tasks that it may then pause for 10 s.
  std::vector<std::string> BeginPause() {
    NodeVolumeRequest request;
    request.set_action(NodeVolumeRequest::SNAPSHOT);
    request.mutable_volume()->set_name("db");
    request.set_snapshot_id("snapshot");
    request.set_max_pause_ms(10'000);
    Ask(request);
    std::vector<std::string> names;
    first.operation.on_staged([&names](const auto& writers) {
      for (const auto& writer : *writers) names.push_back(writer.name);
    });
    rig.sim.Settle();
    return names;
  }
  Attached& Ask(const NodeVolumeRequest& request) {
    ::swarmd::v1::TaskStreamOrder order;
    order.set_id("order");
    broker->listeners.back()->Send(Payload::Of(order), [](bool) {});
    rig.sim.Settle();
    Frame frame;
    *frame.mutable_request()->mutable_volume() = request;
    Send(broker->attached.back(), frame);
    return broker->attached.back();
  }
  std::map<std::string, NodeVolume> List() {
    std::map<std::string, NodeVolume> out;
    for (const Frame& frame : Ask(NodeVolumeRequest::LIST).frames) {
      EXPECT_LT(frame.ByteSizeLong(), task_link::kMaxMessageBytes);
      for (const NodeVolume& volume : frame.response().volume().volumes())
        out[volume.name()] = volume;
    }
    return out;
  }
  static pb::Task User(const std::string& id, const std::string& source,
                       const std::string& executor = "first") {
    pb::Task task = MakeTask(id);
    task.set_service_id("sid");
    (*task.mutable_service_annotations()->mutable_labels())["swarm.executor"] = executor;
    pb::Mount& mount = *task.mutable_spec()->mutable_container()->add_mounts();
    mount.set_type(pb::Mount::VOLUME);
    mount.set_source(source);
    mount.set_target("/data");
    return task;
  }
  static pb::Task Writer(const std::string& id, const std::string& service,
                         std::uint64_t slot = 1) {
    pb::Task task = User(id, "db");
    task.set_service_id(service);
    task.mutable_service_annotations()->set_name(service);
    task.set_slot(slot);
    return task;
  }
  // Returns a writer of the volume "db" that may share a database only within its stack. `name` has
  // the form "STACK_SERVICE". The image is named after it, unless `image` is given.
  static pb::Task StrictWriter(const std::string& name, const std::string& image = "") {
    pb::Task task = Writer(name, name);
    task.mutable_spec()->mutable_container()->set_image(image.empty() ? name : image);
    model::SetStack(name.substr(0, name.find('_')),
                    task.mutable_service_annotations()->mutable_labels());
    (*task.mutable_annotations()->mutable_labels())["swarm.strict-writer"] = "true";
    return task;
  }
  FolderProbe& AddDatabase(const std::string& name, FolderProbe::DatabaseUse use) {
    FolderProbe& probe = first.AddProbed(name);
    probe.set_has_files(true);
    probe.set_database(true);
    probe.set_database_use(use);
    return probe;
  }
  // Adds the task, and returns what it waits for.
  std::string AddAndGetWaitReason(const pb::Task& task) {
    rig.Change(task);
    const pb::TaskStatus status = StatusOf(task.id());
    return status.state() == pb::RUNNING ? "runs" : status.err();
  }
  pb::TaskStatus StatusOf(const std::string& id) {
    rig.sim.RunFor(2s);
    return rig.manager.Newest(id);
  }

  Rig rig;
  ExecutorWithVolumes first;
  ExecutorWithVolumes second;
  std::shared_ptr<BrokerStub> broker = std::make_shared<BrokerStub>();
  std::vector<std::unique_ptr<Registration>> registrations;
};

TEST_F(LocalVolumesTest, AListHasEachNameOnceAndNoPassword) {
  for (int i = 0; i < 1000; ++i) second.Add(std::string(150, 'v') + std::to_string(i));
  auto& options = *first.Add("share").mutable_options();
  options["o"] = "user=a,password=b,,c,ro";
  options["device"] = "//a:b@server/x";
  second.Add("share").set_path("/other");
  auto all = List();
  EXPECT_EQ(all.size(), 1001U);
  EXPECT_EQ(all["share"].options().at("o"), "user=a,ro");
  EXPECT_EQ(all["share"].options().at("device"), "//a@server/x");
  EXPECT_THAT(all["share"].warning(), HasSubstr("each have a volume"));
  EXPECT_THAT(Ask(NodeVolumeRequest::EXPORT, "share").outcome().error(), HasSubstr("(/other)"));
  second.down = true;
  EXPECT_THAT(Ask(NodeVolumeRequest::LIST).outcome().error(), HasSubstr("second cannot list"));
}

TEST_F(LocalVolumesTest, AVolumeInUseStays) {
  EXPECT_TRUE(Ask(NodeVolumeRequest::CREATE, "db").frames[1].response().started());
  EXPECT_THAT(Ask(NodeVolumeRequest::IMPORT, "db").outcome().error(), HasSubstr("already exists"));
  rig.Change(User("t", "db"));
  EXPECT_EQ(StatusOf("t").state(), pb::RUNNING);
  rig.Stop();
  rig.Start();
  EXPECT_TRUE(List()["db"].in_use());
  EXPECT_THAT(Ask(NodeVolumeRequest::REMOVE, "db").outcome().error(), HasSubstr("by task t"));
  rig.Assign({});
  const Attached& reader = Ask(NodeVolumeRequest::EXPORT, "db");
  EXPECT_THAT(Ask(NodeVolumeRequest::REMOVE, "db").outcome().error(), HasSubstr("being exported"));
  for (const std::string data : {"ar", "chive", ""})
    first.sides[0].Give({data, false, data.empty()});
  rig.sim.Settle();
  EXPECT_EQ(reader.frames.at(4).response().volume().checksum(), base::Crc32c("archive"));
  Ask(NodeVolumeRequest::REMOVE, "db");
  EXPECT_TRUE(first.kept.empty());
}

TEST_F(LocalVolumesTest, ABindMountOfAVolumesFilesUsesIt) {
  for (const char* name : {"d", "db"}) first.Add(name);
  pb::Task task = User("t", "/disk/db/part");
  task.mutable_spec()->mutable_container()->mutable_mounts(0)->set_type(pb::Mount::BIND);
  rig.Change(task);
  EXPECT_TRUE(List()["db"].in_use());
  EXPECT_FALSE(List()["d"].in_use());
}

TEST_F(LocalVolumesTest, AnAbortedImportUnblocksWaitingTasks) {
  const Attached& call = Ask(NodeVolumeRequest::IMPORT, "db");
  rig.Change(User("t", "db"));
  EXPECT_EQ(StatusOf("t").err(), "waiting for volume db, which is being imported");
  call.stream->Finish({});
  EXPECT_EQ(StatusOf("t").state(), pb::RUNNING);
  EXPECT_FALSE(first.sides[0].open || first.sides[0].input_closed);
}

TEST_F(LocalVolumesTest, AFullyReceivedImportBlocksTasksAfterTheLeaderDisconnects) {
  Attached& call = Ask(NodeVolumeRequest::IMPORT, "db");
  Frame last;
  last.mutable_request()->set_end_of_input(true);
  Send(call, last);
  call.stream->Finish({});
  rig.Change(User("t", "db"));
  EXPECT_EQ(StatusOf("t").state(), pb::PREPARING);
  EXPECT_TRUE(List()["db"].incoming());
  first.sides[0].Give({"", false, true});
  EXPECT_EQ(StatusOf("t").state(), pb::RUNNING);
}

TEST_F(LocalVolumesTest, ASnapshotExcusesTheHealthChecksThatOverlapItsPause) {
  first.Add("db");
  rig.Assign({Writer("writer", "db"), MakeTask("other")});
  ASSERT_EQ(StatusOf("writer").state(), pb::RUNNING);
  const HealthExcuse& is_excused = first.tasks["writer"].is_excused;
  EXPECT_FALSE(is_excused(1h, 0));
  EXPECT_THAT(BeginPause(), testing::ElementsAre("writer"));
  rig.sim.RunFor(2s);
  EXPECT_TRUE(is_excused(1s, 0));
  EXPECT_FALSE(first.tasks["other"].is_excused(1s, 0));
  first.sides[0].Give({"report", false, false});
  rig.sim.RunFor(2s);
  EXPECT_TRUE(is_excused(3s, 0));
  EXPECT_FALSE(is_excused(1s, 0));
}

TEST_F(LocalVolumesTest, ASnapshotThatHangsExcusesHealthChecksOnlyUntilItsDeadline) {
  first.Add("db");
  rig.Assign({Writer("writer", "db")});
  ASSERT_EQ(StatusOf("writer").state(), pb::RUNNING);
  BeginPause();
  rig.sim.RunFor(12s);
  EXPECT_FALSE(first.tasks["writer"].is_excused(1s, 0));
}

TEST(VolumeOptionsFuzzTest, NoOtherOptionLetsAPasswordThrough) {
  constexpr std::array kPieces = {"//", ":", "@", ",", "=", "user", "pass", "x", "\xc3\xa4"};
  for (unsigned seed = 0; seed < 5000; ++seed) {
    std::minstd_rand random(seed);
    const auto noise = [&] {
      std::string text;
      for (auto left = random() % 8; left > 0; --left) text += kPieces[random() % kPieces.size()];
      return text;
    };
    std::string options = noise();
    options.append(",password=SECRET,,SECRET,").append(noise());
    NodeVolume volume;
    (*volume.mutable_options())["o"] = options;
    ASSERT_THAT(ForManagers(volume).options().at("o"), testing::Not(HasSubstr("SECRET")))
        << options;
  }
}

TEST_F(LocalVolumesTest, TwoExecutorsShareANewVolume) {
  rig.Assign({User("a", "db"), User("b", "db", "second")});
  EXPECT_EQ(StatusOf("b").err(), "waiting for volume db: task a is creating it");
  first.Add("db");
  ASSERT_EQ(StatusOf("b").state(), pb::RUNNING);
  EXPECT_EQ(second.tasks["b"].updates.at(0).spec().container().mounts(0).source(), "/disk/db");
}

TEST_F(LocalVolumesTest, ATaskWaitsUntilItsExecutorSaysWhetherItUsesNodeVolumes) {
  first.Add("db");
  second.uses_volumes = Status(Code::kUnavailable, "no answer yet");
  rig.Change(User("t", "db", "second"));
  EXPECT_EQ(StatusOf("t").err(), "no answer yet");
  second.uses_volumes = true;
  ASSERT_EQ(StatusOf("t").state(), pb::RUNNING);
  EXPECT_EQ(second.tasks["t"].updates.at(0).spec().container().mounts(0).source(), "/disk/db");
}

TEST_F(LocalVolumesTest, AnExecutorThatKeepsItsOwnVolumesBorrowsNone) {
  first.Add("db");
  second.uses_volumes = Status(Code::kUnavailable, "no answer yet");
  rig.Change(User("early", "db", "second"));
  EXPECT_EQ(StatusOf("early").state(), pb::PREPARING);
  second.uses_volumes = false;
  rig.Change(User("late", "db", "second"));
  for (const char* id : {"early", "late"}) {
    EXPECT_EQ(StatusOf(id).state(), pb::RUNNING);
    EXPECT_THAT(second.tasks[id].updates, testing::IsEmpty());
  }
}

TEST_F(LocalVolumesTest, ANewVolumeGoesOnlyToAnExecutorThatReadsIt) {
  first.uses_volumes = false;
  Ask(NodeVolumeRequest::CREATE, "db");
  EXPECT_TRUE(second.kept.contains("db"));
  for (const auto action : {NodeVolumeRequest::CREATE, NodeVolumeRequest::IMPORT}) {
    second.uses_volumes = true;
    EXPECT_THAT(Ask(action, "new", "first").outcome().error(), HasSubstr("first would not read"));
    second.uses_volumes = Status(Code::kUnavailable, "no answer yet");
    EXPECT_THAT(Ask(action, "new").outcome().error(), HasSubstr("no answer yet"));
    second.uses_volumes = false;
    EXPECT_THAT(Ask(action, "new").outcome().error(), HasSubstr("no executor of the node has"));
  }
  EXPECT_TRUE(first.kept.empty() && first.sides.empty());
}

TEST_F(LocalVolumesTest, ATaskWaitsForAnExecutorThatMayHaveTheData) {
  second.down = true;
  rig.Change(User("t", "b"));
  EXPECT_THAT(StatusOf("t").err(), HasSubstr("second cannot list"));
  second.down = false;
  EXPECT_EQ(StatusOf("t").state(), pb::RUNNING);
}

TEST_F(LocalVolumesTest, TasksKeepTheirSlotVolumesAfterARestart) {
  pb::Task job = User("job", "");
  job.mutable_job_iteration();
  pb::Task cache = User("cache", "");
  (*cache.mutable_service_annotations()->mutable_labels())["swarm.volumes"] = "disposable";
  for (const pb::Task& task : {job, cache, User("t", "")}) rig.Change(task);
  EXPECT_EQ(StatusOf("t").state(), pb::RUNNING);
  rig.Stop();
  rig.Start();
  for (const auto& [id, task] : first.tasks) {
    EXPECT_EQ(conditions::HasSlotVolumes(task.made_from), id == "t") << id;
  }
  const pb::Task& task = first.tasks["t"].made_from;
  const NodeVolume slot =
      volumes::VolumeOf(volumes::WithSlotSource(task, task.spec().container().mounts(0)));
  first.Add(slot.name()).MergeFrom(slot);
  EXPECT_TRUE(List()[slot.name()].in_use());
  rig.Assign({User("by-name", slot.name())});
  EXPECT_THAT(StatusOf("by-name").err(), HasSubstr("cannot be mounted by name"));

  // The slot's next task has another executor, and the volume comes from its image.
  pb::Task next = User("next", "", "second");
  next.mutable_spec()->mutable_container()->clear_mounts();
  rig.Assign({next});
  ASSERT_EQ(StatusOf("next").state(), pb::RUNNING);
  EXPECT_EQ(second.tasks["next"].updates.at(0).spec().container().mounts(0).source(),
            "/disk/" + slot.name());
}

TEST_F(LocalVolumesTest, EachSlotAdoptsTheVolumesOfOneTaskOfAnEarlierRelease) {
  rig.Stop();
  {
    TaskLog log(rig.machine.runtime().files(), rig.parameters.state_dir);
    ASSERT_TRUE(log.Open().ok());
    const auto store = [&log](const std::string& id, std::uint64_t slot, std::uint64_t version,
                              pb::TaskState desired, pb::TaskState state) {
      pb::Task task = User(id, "");
      task.set_slot(slot);
      task.mutable_spec_version()->set_index(version);
      task.set_desired_state(desired);
      pb::TaskStatus status;
      status.set_state(state);
      ASSERT_TRUE(log.Append({{TaskRecord::Kind::kTask, id, task.SerializeAsString()},
                              {TaskRecord::Kind::kStatus, id, status.SerializeAsString()}})
                      .ok());
    };
    store("ended", 1, 2, pb::RUNNING, pb::FAILED);
    store("adopts-stopping", 1, 1, pb::SHUTDOWN, pb::RUNNING);
    store("outdated", 2, 1, pb::RUNNING, pb::RUNNING);
    store("adopts-newer", 2, 2, pb::RUNNING, pb::RUNNING);
    store("rolled-back", 3, 2, pb::SHUTDOWN, pb::RUNNING);
    store("adopts-wanted", 3, 1, pb::RUNNING, pb::RUNNING);
    store("adopts-running", 4, 1, pb::SHUTDOWN, pb::RUNNING);
    store("pulling", 4, 2, pb::RUNNING, pb::PREPARING);
  }
  for (int start = 0; start < 2; ++start) {
    rig.Start();
    EXPECT_EQ(first.tasks.size(), 8u);
    for (const auto& [id, task] : first.tasks) {
      using enum conditions::SlotVolumes;
      EXPECT_EQ(conditions::SlotVolumesOf(task.made_from),
                id.starts_with("adopts") ? kAdopt : (id == "pulling" ? kYes : kNo))
          << id;
    }
    rig.Stop();
  }
}

TEST_F(LocalVolumesTest, ATaskIsNotPreparedWithoutTheDataThatItExpects) {
  pb::Task task = User("t", "db");
  (*task.mutable_annotations()->mutable_labels())["swarm.expects:db"] = "first";
  rig.Change(task);
  EXPECT_THAT(StatusOf("t").err(), HasSubstr("volume db, which this node no longer has"));
  first.AddProbed("db").set_state(FolderProbe::TIMED_OUT);
  EXPECT_THAT(StatusOf("t").err(), HasSubstr("does not answer"));
  first.AddProbed("db").set_identity("second");
  EXPECT_THAT(StatusOf("t").err(), HasSubstr("no longer has"));
  EXPECT_EQ(StatusOf("t").state(), pb::PREPARING);
  first.AddProbed("db").set_identity("first");
  EXPECT_EQ(StatusOf("t").state(), pb::RUNNING);
}

TEST_F(LocalVolumesTest, ANewDatabaseGetsNoSecondServerEvenAfterARestartOfTheAgent) {
  FolderProbe& probe = first.AddProbed("db");
  rig.Change(Writer("one", "db", 1));
  rig.Change(Writer("two", "db", 2));
  rig.sim.RunFor(1s);
  probe.set_database(true);
  pb::Task backup = Writer("backup", "backup");
  backup.mutable_spec()->mutable_container()->add_args("pg_dump");
  rig.Change(backup);
  EXPECT_EQ(StatusOf("backup").state(), pb::RUNNING);
  EXPECT_THAT(StatusOf("two").err(), HasSubstr("written by task one (db.1): a second server"));
  rig.Stop();
  rig.Start();
  rig.Assign({Writer("one", "db", 1), Writer("two", "db", 2)});
  EXPECT_EQ(StatusOf("two").state(), pb::STARTING);
  rig.Assign({Writer("two", "db", 2)});
  EXPECT_EQ(StatusOf("two").state(), pb::RUNNING);
}

TEST_F(LocalVolumesTest, ASuccessorAwaitsTheVolumeOfItsImageAlsoWhileNoneCanBeListed) {
  pb::Task old = User("old", "");
  ASSERT_EQ(AddAndGetWaitReason(old), "runs");
  const pb::Task& made = first.tasks["old"].made_from;
  const NodeVolume slot =
      volumes::VolumeOf(volumes::WithSlotSource(made, made.spec().container().mounts(0)));
  first.AddProbed(slot.name());
  first.kept[slot.name()].MergeFrom(slot);

  pb::Task next = User("next", "");
  next.mutable_spec()->mutable_container()->clear_mounts();
  (*next.mutable_service_annotations()->mutable_labels())["swarm.stop-first-with-data"] = "true";
  first.down = true;
  EXPECT_NE(AddAndGetWaitReason(next), "runs");
  first.down = false;
  rig.sim.RunFor(10s);
  EXPECT_THAT(StatusOf("next").err(), HasSubstr("written by task old"));
}

TEST_F(LocalVolumesTest, ADatabaseIsSharedOnlyWithinAStackOrWithTheSharedLabel) {
  AddDatabase("db", FolderProbe::NESTED);
  EXPECT_EQ(AddAndGetWaitReason(StrictWriter("shop_db")), "runs");
  EXPECT_EQ(AddAndGetWaitReason(StrictWriter("shop_backup")), "runs");
  EXPECT_THAT(AddAndGetWaitReason(StrictWriter("shop_copy", "shop_db")),
              HasSubstr("a second server"));
  EXPECT_THAT(AddAndGetWaitReason(StrictWriter("store_db")), HasSubstr("not in one stack"));
  EXPECT_THAT(AddAndGetWaitReason(StrictWriter("_alone")), HasSubstr("not in one stack"));
  pb::Task labelled = StrictWriter("tools_vacuum");
  (*labelled.mutable_service_annotations()->mutable_labels())["swarm.volumes"] = "shared";
  EXPECT_EQ(AddAndGetWaitReason(labelled), "runs");
}

TEST_F(LocalVolumesTest, AnotherStackWaitsForADatabaseThatIsCreatedLate) {
  FolderProbe& probe = first.AddProbed("db");
  probe.set_has_files(false);
  EXPECT_EQ(AddAndGetWaitReason(StrictWriter("shop_db")), "runs");
  rig.sim.RunFor(10s);
  EXPECT_EQ(AddAndGetWaitReason(StrictWriter("shop_backup")), "runs");
  EXPECT_THAT(AddAndGetWaitReason(StrictWriter("store_db")),
              HasSubstr("may be creating a database"));
  rig.sim.RunFor(30s);
  EXPECT_EQ(StatusOf("store_db").state(), pb::RUNNING);
}

TEST_F(LocalVolumesTest, TasksWithoutTheStrictWriterLabelMayShareADatabase) {
  AddDatabase("db", FolderProbe::SERVED).add_foreign_writers()->set_confirmed(true);
  for (const char* name : {"tools_backup", "shop_db"}) {
    pb::Task task = StrictWriter(name);
    task.clear_annotations();
    EXPECT_EQ(AddAndGetWaitReason(task), "runs");
  }
  EXPECT_THAT(AddAndGetWaitReason(StrictWriter("store_db")), HasSubstr("a second server"));
}

TEST_F(LocalVolumesTest, ServersWithDatabasesOfTheirOwnShareBackups) {
  const auto server = [this](const std::string& name) {
    pb::Task task = StrictWriter(name, "postgres");
    pb::Mount& own = *task.mutable_spec()->mutable_container()->add_mounts();
    own = User("", name).spec().container().mounts(0);
    own.set_target("/own");
    AddDatabase(name, FolderProbe::TOP_LEVEL);
    return task;
  };
  FolderProbe& common = AddDatabase("db", FolderProbe::NESTED);
  EXPECT_EQ(AddAndGetWaitReason(server("shop_db")), "runs");
  rig.sim.RunFor(5s);
  EXPECT_EQ(AddAndGetWaitReason(server("shop_stats")), "runs");
  // The tasks' own volumes hold backups, and the server runs on the shared volume.
  common.set_database_use(FolderProbe::SERVED);
  EXPECT_THAT(AddAndGetWaitReason(server("shop_third")), HasSubstr("a second server"));
}

TEST_F(LocalVolumesTest, ATaskWaitsForAForeignWriterAlsoAfterARestartOfTheAgent) {
  FolderProbe& probe = AddDatabase("db", FolderProbe::SERVED);
  probe.add_foreign_writers()->set_name("process 7 (postgres)");
  const std::vector tasks = {StrictWriter("shop_db"), StrictWriter("shop_backup")};
  for (const pb::Task& task : tasks)
    EXPECT_THAT(AddAndGetWaitReason(task),
                HasSubstr("in use by process 7 (postgres): stop that process"));
  rig.Stop();
  rig.Start();
  rig.Assign(tasks);
  for (const pb::Task& task : tasks) EXPECT_EQ(StatusOf(task.id()).state(), pb::STARTING);
  probe.clear_foreign_writers();
  for (const pb::Task& task : tasks) EXPECT_EQ(StatusOf(task.id()).state(), pb::RUNNING);
}

TEST_F(LocalVolumesTest, NonDatabaseDataWaitsOnlyForAComposeProjectOfTheSameName) {
  first.AddProbed("db").set_has_files(true);
  FolderProbe::ForeignWriter& container = *first.AddProbed("db").add_foreign_writers();
  container.set_confirmed(true);
  container.set_compose_project("shop");
  EXPECT_EQ(AddAndGetWaitReason(StrictWriter("blog_web")), "runs");
  EXPECT_THAT(AddAndGetWaitReason(StrictWriter("shop_web")),
              HasSubstr("`docker compose -p shop down`"));
}

TEST_F(LocalVolumesTest, ReplicasShareOtherDataUnlessTheLabelForbidsIt) {
  first.AddProbed("db").set_has_files(true);
  rig.Assign({Writer("one", "web", 1), Writer("two", "web", 2)});
  rig.sim.RunFor(2s);
  for (const char* id : {"one", "two"}) EXPECT_EQ(StatusOf(id).state(), pb::RUNNING);
  pb::Task alone = Writer("alone", "other");
  (*alone.mutable_service_annotations()->mutable_labels())["swarm.volumes"] = "exclusive";
  rig.Change(alone);
  EXPECT_THAT(StatusOf("alone").err(), HasSubstr("exclusive allows one writer"));
}

}  // namespace
}  // namespace swarm::agent
