// The commands for local volumes, against a leader that answers from a table.
#include "storage/local_volumes.h"

#include <fcntl.h>
#include <gmock/gmock.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "base/fd.h"
#include "base/json.h"
#include "fake_manager.h"
#include "objects.h"
#include "output/display.h"

namespace swarm::ctl {
namespace {

using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;

constexpr const char* kOfDatabase = R"(services: "db" claims { service: "db" slots: 1 })";

class LocalVolumesTest : public CommandTest {
 protected:
  void SetUp() override {
    ASSERT_NE(mkdtemp(folder_.data()), nullptr);
    const std::string node = R"({ id: "n1" description { hostname: "w1" } })";
    Answer("GetNode", Make<pb::GetNodeResponse>("node " + node));
    Answer("ListNodes", Make<pb::ListNodesResponse>("nodes " + node));
    Answer("UpdateNode", pb::UpdateNodeResponse());
    Answer("ListVolumes", pb::ListVolumesResponse());
    manager_->streams["ListLocalVolumes"] = [this] {
      std::vector<Payload> parts;
      for (const LocalVolume& copy : copies_) {
        ListLocalVolumesResponse part;
        *part.add_volumes() = copy;
        parts.push_back(Payload::Of(std::move(part)));
      }
      return std::make_shared<FakeStream>(parts, Status::Ok());
    };
    manager_->answers["RemoveLocalVolume"] = [this](const Payload& request) {
      removed_.push_back((*request.As<swarmd::v1::LocalVolumeRequest>())->name());
      return Payload::Of(LocalVolume());
    };
  }
  void TearDown() override { std::filesystem::remove_all(folder_); }

  void Add(const std::string& name, const std::string& fields = "") {
    LocalVolume& copy = copies_.emplace_back(Make<LocalVolume>(
        R"(node_id: "n1" hostname: "w1" state: PRESENT volume { size { disk_bytes: 2048 } })"));
    copy.mutable_volume()->set_name(name);
    copy.MergeFrom(Make<LocalVolume>(fields));
  }

  // Makes the method answer with these messages, followed by DONE if `end` is OK.
  void Transfer(const std::string& method, std::vector<std::string> texts, const Status& end = {}) {
    if (end.ok())
      texts.emplace_back(R"(step: DONE volume { volume { name: "a" } hostname: "w2" })");
    std::vector<Payload> messages;
    messages.reserve(texts.size());
    for (const auto& text : texts) {
      messages.push_back(Payload::Of(Make<swarmd::v1::VolumeTransfer>(text)));
    }
    manager_->streams[method] = [this, messages, end] {
      if (end.ok()) std::erase_if(copies_, [](const auto& c) { return !c.claims().empty(); });
      return transfers_.emplace_back(std::make_shared<FakeStream>(messages, end));
    };
  }

  std::string folder_ = testing::TempDir() + "volumes-XXXXXX";
  std::vector<LocalVolume> copies_;
  std::vector<std::string> removed_;
  std::vector<std::shared_ptr<FakeStream>> transfers_;
};

TEST_F(LocalVolumesTest, ScriptFormatsListLocalVolumesOnlyWithTheLocalFlag) {
  Add("data", R"(hostname: "w2" state: SET_ASIDE node_state: DOWN)");
  Add("data", R"(stack: "shop" services: "db" volume { in_use: true })");
  EXPECT_EQ(Run({"volume", "ls"}).out,
            "Name  Node  Size     State                 Stack  Services\n"
            "----  ----  ----     -----                 -----  --------\n"
            "data  w1    2.0 KiB  in use                shop   db\n"
            "data  w2    2.0 KiB  set aside, node down         \n");
  EXPECT_EQ(Run({"volume", "ls", "-q"}).out, "");
  EXPECT_EQ(Run({"volume", "ls", "--format", "json"}).out, "[]\n");
  EXPECT_EQ(Run({"volume", "ls", "--format", "table {{.Name}}"}).out, "Name\n----\n");
  EXPECT_EQ(Run({"volume", "ls", "-q", "--local", "-f", "name-prefix=d"}).out, "data\n");
  for (const char* filter : {"name=d", "label=a", "id=data", "group=g", "driver=d"}) {
    EXPECT_EQ(Run({"volume", "ls", "-q", "--local", "-f", filter}).out, "") << filter;
  }
  EXPECT_EQ(base::ParseJson(Run({"volume", "ls", "--local", "--format", "json"}).out).size(), 2U);
  EXPECT_THAT(Run({"volume", "inspect", "data"}).out, AllOf(HasSubstr(": w1"), HasSubstr(": w2")));
  EXPECT_THAT(Run({"volume", "inspect", "data", "--format", "json"}).err, HasSubstr("--node"));
}

TEST_F(LocalVolumesTest, RemovePrefersAClusterVolumeAndForceDeletesNoLocalVolume) {
  Add("data");
  EXPECT_THAT(Run({"volume", "rm", "-f", "data"}).err, HasSubstr("swarmctl volume forget data`"));
  Answer("ListVolumes", Make<pb::ListVolumesResponse>("volumes { id: 'data1' }"));
  EXPECT_THAT(removed_, ElementsAre());
  EXPECT_EQ(Run({"volume", "rm", "data"}).out, "data\n");
  EXPECT_THAT(removed_, ElementsAre("data")) << "a name wins over the prefix of an ID";
  removed_.clear();
  Answer("ListVolumes", Make<pb::ListVolumesResponse>(
                            "volumes { id: 'csi' spec { annotations { name: 'data' } } }"));
  Answer("RemoveVolume", pb::RemoveVolumeResponse());
  EXPECT_THAT(Run({"volume", "ls"}).out, AllOf(HasSubstr("\ncsi "), HasSubstr("\n\nName  Node")));
  EXPECT_EQ(Run({"volume", "rm", "data"}).out, "data\n");
  EXPECT_THAT(removed_, ElementsAre());
  EXPECT_EQ(Run({"volume", "rm", "data", "--node", "w1"}).out, "data\n");
  EXPECT_THAT(removed_, ElementsAre("data"));
}

TEST_F(LocalVolumesTest, RetireRefusesToLoseTheOnlyCopyOfData) {
  Answer("ListClusters", Make<pb::ListClustersResponse>(
                             "clusters { root_ca { join_tokens { worker: 'token' } } }"));
  Answer("ListServices",
         Make<pb::ListServicesResponse>("services { spec { task { container { mounts { type: BIND "
                                        "source: '/written/' } } } } }"));
  const auto retires = [this](const std::string& state, const std::string& name,
                              const std::string& fields) {
    Answer("GetNode",
           Make<pb::GetNodeResponse>(
               "node { id: 'n1' description { hostname: 'w1' } status { state: " + state + " } }"));
    copies_.clear();
    Add(name, fields);
    EXPECT_EQ(Run({"node", "retire", "n1", "--dry-run", "--leave-data"}).exit_code, 0);
    return Run({"node", "retire", "n1", "--dry-run"}).exit_code == 0;
  };
  const std::string database = kOfDatabase;
  const std::string folder = "immovable: 'a folder' volume { kind: FOLDER preexisting: true } ";
  EXPECT_TRUE(retires("READY", "data", database));
  EXPECT_TRUE(retires("READY", "/read", folder + database));
  EXPECT_FALSE(retires("READY", "/written", folder + database));
  EXPECT_FALSE(retires("READY", "/written", folder + database + " backed_up_at {}"));
  EXPECT_FALSE(retires("READY", "/unused", folder));
  EXPECT_FALSE(retires("DOWN", "data", database));
  EXPECT_FALSE(retires("DOWN", "unused", ""));
  EXPECT_FALSE(retires("DOWN", "once-empty", database + " volume { probe { state: FOLDER } }"));
  EXPECT_TRUE(retires("DOWN", "data", database + " backed_up_at {}"));
  EXPECT_TRUE(retires("DOWN", "data", "state: SET_ASIDE"));
  EXPECT_TRUE(retires("DOWN", "data", "services: 'log' claims { service: 'log' global: true }"));
  EXPECT_EQ(manager_->calls["UpdateNode"] + manager_->calls["RemoveNode"], 0);
}

TEST_F(LocalVolumesTest, CreateKeepsMountOptionsTogether) {
  Answer("CreateLocalVolume", LocalVolume());
  EXPECT_EQ(Run({"volume", "create", "v", "-o", "o=addr=a,rw,vers=4", "-o", "type=nfs"}).out,
            "v\n");
  const auto request = Request<swarmd::v1::CreateLocalVolumeRequest>("CreateLocalVolume");
  EXPECT_EQ(request.options().at("o"), "addr=a,rw,vers=4");
  EXPECT_EQ(request.options().at("type"), "nfs");
}

TEST_F(LocalVolumesTest, PruneDeletesOnlyWhatWasShownAndIsStillUnused) {
  Add("taken");
  Add("old");
  for (const char* fields :
       {"services: 's'", "tasks: 's.1'", "volume { in_use: true }", "volume { kind: FOLDER }",
        "volume { incoming: true }", "operation: 'moved'", "node_state: DOWN",
        "volume { executor: 'docker' }"}) {
    Add("kept", fields);
  }
  EXPECT_THAT(Run({"volume", "prune", "--all", "--dry-run", "--force"}).out,
              AllOf(HasSubstr("old"), Not(HasSubstr("kept"))));
  EXPECT_THAT(Run({"volume", "prune", "--all"}).err, HasSubstr("add --force"));
  read_answer_ = [] { return "\n"; };
  EXPECT_EQ(Run({"volume", "prune", "--all"}).exit_code, kFailure);
  EXPECT_THAT(removed_, ElementsAre());
  read_answer_ = [this] {
    copies_[0].add_services("deployed meanwhile");
    Add("new");
    return "y\n";
  };
  EXPECT_THAT(Run({"volume", "prune", "--all"}).out, HasSubstr("Deleted 1 volume (2.0 KiB)."));
  EXPECT_THAT(removed_, ElementsAre("old"));
}

TEST_F(LocalVolumesTest, PruneSparesNamedVolumes) {
  Add("shop_data", "stack: 'shop'");
  Add("of-a-slot", "volume { kind: SLOT }");
  EXPECT_THAT(Run({"volume", "prune", "-f"}).err, HasSubstr("add --all:\n  shop_data on w1"));
  EXPECT_THAT(removed_, ElementsAre("of-a-slot"));
}

TEST_F(LocalVolumesTest, AnExportReplacesItsFileOnlyWhenItIsWhole) {
  namespace fs = std::filesystem;
  const std::string file = folder_ + "/a.tar";
  std::ofstream(file) << "earlier";
  Transfer("ExportLocalVolume", {"data: 'ab'"}, {Code::kUnavailable, "the node is gone"});
  EXPECT_EQ(Run({"volume", "export", "a", file}).exit_code, kFailure);
  EXPECT_EQ(fs::file_size(file), 7U);
  Transfer("ExportLocalVolume", {"warning: 'in use'", "data: 'ab'", "data: 'c'"});
  EXPECT_EQ(Run({"volume", "export", "a", file}).err,
            "Warning: in use\nExported a from node w2.\n");
  EXPECT_EQ(fs::file_size(file), 3U);
  EXPECT_EQ(fs::status(file).permissions(), fs::perms::owner_read | fs::perms::owner_write);
  EXPECT_EQ(std::distance(fs::directory_iterator(folder_), {}), 1);
  EXPECT_THAT(Run({"volume", "export", "a", "/dev/full"}).err, HasSubstr("no space left"));
  EXPECT_THAT(Run({"volume", "export", "a", folder_}).err, HasSubstr("is a directory"));
}

TEST_F(LocalVolumesTest, NoArchiveGoesThroughATerminal) {
  const base::Fd terminal(posix_openpt(O_RDWR | O_NOCTTY));
  ASSERT_EQ(unlockpt(terminal.get()), 0);
  for (const char* verb : {"export", "import"}) {
    EXPECT_THAT(Run({"volume", verb, "a", ptsname(terminal.get())}).err,
                HasSubstr("is a terminal"));
  }
}

TEST_F(LocalVolumesTest, AnImportIsSentInPiecesUnlessItIsEmpty) {
  Transfer("ImportLocalVolume", {});
  EXPECT_THAT(Run({"volume", "import", "a", "/dev/null", "--replace"}).err, HasSubstr("is empty"));
  std::ofstream(folder_ + "/a.tar") << std::string(std::size_t{256} * 1024, 'x');
  EXPECT_EQ(Run({"volume", "import", "a", folder_ + "/a.tar"}).out, "Imported a on node w2.\n");
  ASSERT_EQ(transfers_.size(), 1U);
  std::vector<int> sizes;
  for (const Payload& sent : transfers_[0]->sent) {
    const auto request = *sent.As<swarmd::v1::ImportLocalVolumeRequest>();
    sizes.push_back(request->end_of_input() ? -1 : static_cast<int>(request->data().size()));
  }
  EXPECT_THAT(sizes, ElementsAre(0, 255 * 1024, 1024, -1));
}

TEST_F(LocalVolumesTest, ALostConnectionDuringAMoveSaysHowToSeeTheResult) {
  Transfer("MoveLocalVolume", {"step: STOPPING"}, {Code::kUnavailable, "Socket closed"});
  EXPECT_THAT(Run({"volume", "move", "a", "w2"}).err,
              AllOf(HasSubstr("a: stopping the tasks that use the volume\n"),
                    HasSubstr("swarmctl volume inspect a`")));
  Transfer("MoveLocalVolume", {}, {Code::kNotFound, "no volume a"});
  EXPECT_EQ(Run({"volume", "move", "a", "w2"}).err, "Error: no volume a\n");
}

TEST_F(LocalVolumesTest, ANodeIsDrainedOnlyAfterItsDataHasMoved) {
  const auto drain = [this] { return Run({"node", "drain", "w1", "--move-volumes"}); };
  Add("a", kOfDatabase);
  Add("b", kOfDatabase);
  Add("unused");
  Transfer("MoveLocalVolume", {}, {Code::kFailedPrecondition, "no other node fits"});
  copies_[1].set_immovable("it is a folder");
  EXPECT_THAT(drain().err, HasSubstr("volume b cannot be moved: it is a folder"));
  EXPECT_TRUE(transfers_.empty());
  copies_[1].clear_immovable();
  EXPECT_THAT(drain().err, HasSubstr("no other node fits\nnode w1 was not drained"));
  EXPECT_EQ(manager_->calls["UpdateNode"], 0);

  Transfer("MoveLocalVolume", {});
  const Outcome moved = drain();
  EXPECT_EQ(moved.out, "Moved a to node w2.\n");
  EXPECT_EQ(moved.err, "Warning: this data stays on the drained node:\n  unused on w1, 2.0 KiB\n");
  EXPECT_EQ(Request<pb::UpdateNodeRequest>("UpdateNode").spec().availability(),
            pb::NodeSpec::DRAIN);
}

TEST_F(LocalVolumesTest, DrainAndRemovalNameTheData) {
  Add("a\nFAKE", kOfDatabase);
  for (int i = 0; i < 30; ++i) Add("more");
  Answer("RemoveNode", pb::RemoveNodeResponse());
  const auto named = AllOf(HasSubstr("  a\\nFAKE on w1, 2.0 KiB, used by db\n"),
                           HasSubstr("and 11 more"), HasSubstr("Its tasks wait"));
  EXPECT_THAT(Run({"node", "drain", "w1"}).err, named);
  EXPECT_THAT(Run({"node", "update", "w1", "--availability", "drain"}).err, named);
  EXPECT_THAT(Run({"node", "rm", "w1"}).err, named);
  EXPECT_THAT(removed_, ElementsAre());
}

TEST_F(LocalVolumesTest, ADrainSaysThatItsListMayBeIncomplete) {
  manager_->streams.clear();
  manager_->stream = {Payload::Of(Make<ListLocalVolumesResponse>("warnings: 'out of date'"))};
  EXPECT_THAT(Run({"node", "drain", "w1", "--move-volumes"}).err, HasSubstr("was not drained"));
  EXPECT_THAT(Run({"node", "drain", "w1", "w2", "--move-volumes"}).err, HasSubstr("one node"));
  EXPECT_EQ(Run({"node", "drain", "w1"}).err, "Warning: out of date\n");
}

TEST_F(LocalVolumesTest, ServicesShowTheLeadersNotices) {
  const std::string service = R"(service { id: "s" spec { annotations { name: "db" } replicated {}
      task { container { mounts { type: VOLUME source: "data" } } } } })";
  Answer("GetService", Make<pb::GetServiceResponse>(service));
  Answer("UpdateService", Make<pb::UpdateServiceResponse>(service));
  Answer("ListTasks", pb::ListTasksResponse());
  Answer("ListVolumeNotices", Make<swarmd::v1::ListVolumeNoticesResponse>(R"(
      notices { service: "db" text: "at home" }
      notices { service: "db" kind: LEFT_BEHIND text: "left" })"));
  const std::string warning = "Warning: service db: left\n";
  EXPECT_EQ(Run({"service", "scale", "db=2"}).err, "Note: service db: at home\n" + warning);
  EXPECT_THAT(Run({"service", "rollback", "db"}).err, HasSubstr(warning));
  EXPECT_EQ(Run({"service", "ps", "db"}).err, warning);
  EXPECT_EQ(Run({"service", "inspect", "db"}).err, warning);
  EXPECT_EQ(Run({"service", "ps", "db", "-q"}).err, "");

  Refuse("ListVolumeNotices", {Code::kUnimplemented, "unknown service"});
  EXPECT_THAT(Run({"service", "scale", "db=2"}).err,
              HasSubstr("not kept with their local volumes"));
  Answer("UpdateService", pb::UpdateServiceResponse());
  EXPECT_EQ(Run({"service", "scale", "db=2"}).err, "");
}

TEST_F(LocalVolumesTest, AChangeOfAStoppedServiceSaysThatNothingRuns) {
  const std::string service = R"(service { id: "s" spec { replicated {} task { container {} }
      annotations { name: "db" labels { key: "swarm.stopped" value: "true" } } } })";
  Answer("GetService", Make<pb::GetServiceResponse>(service));
  Answer("UpdateService", Make<pb::UpdateServiceResponse>(service));
  const auto note = HasSubstr("is stopped, and runs nothing until `swarmctl service start db");
  EXPECT_THAT(Run({"service", "scale", "db=2"}).err, note);
  EXPECT_THAT(Run({"service", "update", "--force", "db"}).err, note);
}

TEST_F(LocalVolumesTest, BasicCommandsWorkIfTheLeaderLacksLocalVolumes) {
  Transfer("ListLocalVolumes", {}, {Code::kUnimplemented, "unknown service"});
  const Outcome listed = Run({"volume", "ls"});
  EXPECT_EQ(listed.exit_code, 0);
  EXPECT_THAT(listed.err, HasSubstr("lacks the plugin local-volumes"));
  EXPECT_EQ(Run({"volume", "inspect", "a"}).err, "Error: volume a not found\n");
  EXPECT_EQ(Run({"node", "drain", "w1"}).err, "");
  EXPECT_THAT(Run({"node", "drain", "w1", "--move-volumes"}).err, HasSubstr("was not drained"));
}

TEST_F(LocalVolumesTest, ProgressDoesNotTruncateVolumeAdvice) {
  Progress progress;
  progress.troubles = {"waiting for volume " + std::string(500, 'v') + " until you forget"};
  EXPECT_THAT(Display("db", 40).Show(progress), HasSubstr("forget\n"));
}

TEST_F(LocalVolumesTest, CompletesBothArguments) {
  Add("data");
  EXPECT_EQ(Run({"__complete", "volume", "move", "--from", "w1", ""}).out, "data\tlocal\n");
  EXPECT_EQ(Run({"__complete", "volume", "move", "data", ""}).out, "w1\tn1\n");
  EXPECT_EQ(Run({"__complete", "volume", "export", "data", ""}).out, ":files\n");
  EXPECT_EQ(Run({"__complete", "volume", "update", ""}).out, "");
}

}  // namespace
}  // namespace swarm::ctl
