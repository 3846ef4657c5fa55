// Tests how a deployment adapts bind mounts. The projects are in real folders, and the cluster is
// only a MountFacts value.
#include <fmt/core.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/stat.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <stdexcept>
#include <string>
#include <vector>

#include "base/fd.h"
#include "conditions/node_report.h"
#include "model/service.h"
#include "rollout/equivalence.h"
#include "rollout/rollback.h"
#include "service/payload_version.h"
#include "service/validation.h"
#include "stacks/live_mounts.h"
#include "stacks/mount_locations.h"
#include "stacks/project_files.h"
#include "stacks/project_mounts.h"

namespace swarm::ctl {
namespace {

using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

// The node n1 has the project in the folder "node". No node sees the folder "laptop". The nodes get
// copies only as secrets, unless a test calls AllowImages.
class ProjectMountsTest : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_NE(mkdtemp(root_.data()), nullptr);
    for (const char* id : {"n1", "n2"}) {
      facts_.nodes[id].set_id(id);
      facts_.nodes[id].mutable_description()->set_hostname(id);
    }
    facts_.here = {"n1", [this](const std::string& path) { return path.starts_with(At("node")); }};
  }
  void TearDown() override {
    umask(umask_);
    std::filesystem::remove_all(root_);
  }

  std::string At(const std::string& path) const { return root_ + "/" + path; }
  void Write(const std::string& path, const std::string& text = "x") const {
    std::filesystem::create_directories(std::filesystem::path(At(path)).parent_path());
    std::ofstream(At(path)) << text;
  }
  static std::string Service(const std::string& key, const std::string& mounts,
                             const std::string& more = "") {
    return "  " + key + ": {image: i, volumes: [" + mounts + "], " + more + "}\n";
  }

  void Convert(const std::string& folder, const std::string& services) {
    compose::Sources sources;
    sources.files = {At(folder + "/c.yaml")};
    sources.name = "s";
    sources.environment = [&](const std::string& name) {
      return name == "HOME" ? std::optional(At(folder + "-home")) : std::nullopt;
    };
    sources.read = [&](const std::string& path) -> Result<std::string> {
      if (path == sources.files[0]) return "services:\n" + services;
      if (path.ends_with("base.yaml")) return "services:\n" + Service("base", "./data:/data");
      return Status(Code::kNotFound, "no such file");
    };
    const auto project = compose::ReadProject(sources);
    if (!project.ok()) throw std::runtime_error(project.status().message());
    stack_ = convert::ToStack(*project, sources).value();
  }
  void StoreServices() {
    for (const auto& [key, service] : stack_.services) {
      *facts_.services["s_" + key].mutable_spec() = service.spec;
    }
  }
  // Stores the services unless there are errors.
  MountReport Deploy(const std::string& folder, const std::string& services) {
    Convert(folder, services);
    MountReport report = PlaceMounts(facts_, &stack_);
    if (!report.errors.empty()) return report;
    StoreServices();
    for (const auto& [path, copy] : report.uploads) {
      const auto content = ReadCopy(At(fmt::format("{}/{}", folder, path)), path, {});
      (*facts_.copies)[rollout::DigestIn(copy.reference)] = content->digest;
    }
    return report;
  }
  void AllowImages() {
    facts_.copies.emplace();
    for (auto& [id, node] : facts_.nodes) {
      pb::NodeDescription* own = node.mutable_description();
      own->mutable_engine()->set_engine_version("oci");
      (*own->mutable_engine()->mutable_labels())["swarm.agent-version"] = "0.6.0";
      conditions::Set(conditions::NodeFact::kExecutors, "oci", own);
      conditions::Set(conditions::NodeFact::kFeatures, model::KnownFeatures(), own);
    }
  }
  std::string CopyAt(const std::string& target, const std::string& key = "a") const {
    return model::Of(Spec(key)).MembersOf(option::kCopy)[target];
  }
  // Docker's client leaves bind mounts as the file has them.
  void DeployWithDocker(const std::string& services) {
    Convert("node", services);
    StoreServices();
  }
  void ExpectRefused(const std::string& mounts, const std::string& text) {
    EXPECT_THAT(Deploy("laptop", Service("a", mounts)).errors,
                ElementsAre(AllOf(HasSubstr("c.yaml:2:"), HasSubstr(text))));
  }

  const pb::ServiceSpec& Spec(const std::string& key = "a") const {
    return facts_.services.at("s_" + key).spec();
  }
  const pb::Mount& Mount(const std::string& key = "a", int index = 0) const {
    return Spec(key).task().container().mounts().at(index);
  }
  const auto& Constraints(const std::string& key = "a") const {
    return Spec(key).task().placement().constraints();
  }
  std::vector<std::string> Files(const std::string& key = "a") const {
    std::vector<std::string> out;
    for (const auto& use : Spec(key).task().container().secrets()) {
      out.push_back(use.file().name() + ((use.file().mode() & 0100) != 0 ? "*" : ""));
    }
    return out;
  }
  void AddLeftoverVolume(const std::string& name, const std::string& node) {
    swarmd::v1::LocalVolume& copy = facts_.volumes.emplace_back();
    copy.mutable_volume()->set_name(name);
    if (name.starts_with('/')) copy.mutable_volume()->set_kind(swarmd::v1::NodeVolume::FOLDER);
    copy.set_node_id(node);
    copy.set_stack("s");
  }

  std::string root_ = testing::TempDir() + "mounts.XXXXXX";
  const std::string data_ = Service("a", "./data:/data");
  const mode_t umask_ = umask(022);
  MountFacts facts_;
  convert::Stack stack_;
};

TEST_F(ProjectMountsTest, AFolderIsCopiedWithoutTheFilesThatOtherMountsHide) {
  for (const char* name : {"run", "own", "cache/old", "sub/a"})
    Write(std::string("node/c/") + name);
  Write("node/c/empty", "");
  Write("node/other");
  chmod(At("node/c/run").c_str(), 0700);
  std::filesystem::create_symlink("sub/a", At("node/c/link"));
  Deploy("node", Service("a", "./c:/c/:ro, ./other:/c/own:ro, /c/cache", "scale: 2"));
  EXPECT_THAT(Files(), ElementsAre("/c/empty", "/c/link", "/c/run*", "/c/sub/a", "/c/own"));
  EXPECT_EQ(Mount("a", 1).type(), pb::Mount::TMPFS);
  EXPECT_THAT(Constraints(), IsEmpty());
  ExpectRefused("./c:/c:ro", "is missing here");
}

TEST_F(ProjectMountsTest, UnusableSourcesAreRefusedWithTheirLine) {
  Write("laptop/large", std::string(kMaxShippedFileBytes + 1, 'x'));
  ExpectRefused("./large:/l:ro", "more than 500000 bytes");
  for (int i = 0; i < 200; ++i) Write("laptop/many/" + std::to_string(i));
  for (const char* copy : {"1", "2", "3", "4"}) {
    std::filesystem::create_symlink("many", At("laptop/") + copy);
  }
  ExpectRefused("./1:/1:ro, ./2:/2:ro, ./3:/3:ro, ./4:/4:ro, ./many:/5:ro", "copy more than 800");
  Write("laptop/many/more");
  ExpectRefused("./many:/m:ro", "more than 200 files");
  ExpectRefused("./many:/m", "add :ro");
  Write("laptop/c/z");
  std::filesystem::create_symlink(".", At("laptop/c/loop"));
  ExpectRefused("./c:/c:ro", "cannot be read");
  std::filesystem::create_symlink("../large", At("laptop/c/link"));
  ExpectRefused("./c:/c:ro", "./c/link is a link out of the folder");
  mkfifo(At("laptop/c/fifo").c_str(), 0600);
  ExpectRefused("./c:/c:ro", "a pipe");
  Write("laptop/c/a\xff");
  ExpectRefused("./c:/c:ro", "not UTF-8");
  Write("laptop-home/.ssh/key");
  ExpectRefused("~/.ssh:/k:ro", "home folder");
  ExpectRefused("'./d{{.Task.Slot}}:/d'", "template");
  ExpectRefused("{type: bind, source: d, target: /d, bind: {create_host_path: false}}",
                "create it");
}

TEST_F(ProjectMountsTest, AFolderThatAServiceWritesIsNotCopied) {
  Write("node/data/sub/row");
  const std::string readers =
      Service("b", "./data:/d:ro") + Service("c", "./data/sub:/d:ro") + Service("d", ".:/d:ro");
  // The writer goes on running after the second deployment.
  for (const std::string& file : {data_ + readers, readers}) {
    Deploy("node", file);
    for (const char* key : {"a", "b", "c", "d"}) {
      EXPECT_THAT(Files(key), IsEmpty());
      EXPECT_THAT(Constraints(key), ElementsAre("node.id==n1"));
    }
  }
}

TEST_F(ProjectMountsTest, ANodesFolderStaysWhereverTheNextDeploymentComesFrom) {
  Deploy("node", data_);
  EXPECT_TRUE(Mount().bind_options().createmountpoint());
  const pb::ServiceSpec first = Spec();
  for (const char* folder : {"laptop", "node-copy"}) {
    Deploy(folder, data_ + Service("b", "./data/sub:/other"));
    EXPECT_TRUE(rollout::SameMeaning(first, Spec()));
    EXPECT_EQ(Mount("b").source(), At("node/data/sub"));
    EXPECT_THAT(Constraints("b"), ElementsAre("node.id==n1"));
  }
  facts_.here.id = "n2";
  EXPECT_THAT(Deploy("node", Service("a", "./data:/data, ./new:/new")).errors,
              ElementsAre(HasSubstr("another of the service's mounts on node n1")));
  // A swarmd leader gives this warning itself.
  facts_.data_rules = {Code::kUnimplemented, "the leader is a Docker Engine"};
  EXPECT_THAT(Deploy("laptop", Service("a", "./other:/data")).warnings,
              ElementsAre(HasSubstr("its data is not moved")));
}

TEST_F(ProjectMountsTest, MountsChosenFromALaptopAreKeptWhenDeployingFromANode) {
  for (const char* file : {"laptop/data/.gitkeep", "laptop/f", "node/data/row", "node/f"})
    Write(file);
  const std::string file = Service("a", "./data:/data, ./f:/f");
  ExpectRefused("./f:/f", "add :ro");
  AllowImages();
  EXPECT_THAT(Deploy("laptop", file).warnings, IsEmpty());
  EXPECT_EQ(Mount().source(), "s_data.c2bbd0a0");
  const pb::ServiceSpec first = Spec();
  EXPECT_THAT(Deploy("node", file).choices.at(0), HasSubstr("the copy here is not used"));
  EXPECT_TRUE(rollout::SameMeaning(first, Spec()));
  EXPECT_THAT(Deploy("laptop", file + Service("b", "./data/sub:/d")).errors,
              ElementsAre(HasSubstr("would not share its files")));
}

TEST_F(ProjectMountsTest, AnEmptyReadOnlyFolderIsCopiedOnceItHasFiles) {
  EXPECT_THAT(Deploy("laptop", Service("a", "./c:/c:ro")).warnings,
              ElementsAre(HasSubstr("does not exist")));
  EXPECT_EQ(Mount().type(), pb::Mount::TMPFS);
  Write("laptop/c/f");
  Deploy("laptop", Service("a", "./c:/c:ro"));
  EXPECT_THAT(Files(), ElementsAre("/c/f"));
}

TEST_F(ProjectMountsTest, AServiceIsNotTiedToANodeThatItAvoids) {
  Deploy("node", Service("a", "./d:/d", "deploy: {placement: {constraints: [node.id!=n1]}}"));
  EXPECT_EQ(Mount().type(), pb::Mount::VOLUME);
}

TEST_F(ProjectMountsTest, AMountLabelWithoutAMatchingMountIsIgnored) {
  Deploy("laptop", Service("a", "", "deploy: {labels: {'swarm.mount:./data': 'n1:/srv'}}"));
  Deploy("laptop", data_);
  EXPECT_EQ(Mount().type(), pb::Mount::VOLUME);
}

TEST_F(ProjectMountsTest, ServicesFromDockersClientStayWhereTheyRan) {
  const std::string file = data_ + Service("b", "./data:/data") + Service("c", "./data:/data");
  DeployWithDocker(file);
  const std::string before = Mount().DebugString();
  facts_.last_nodes = {{"s_a", {"n2"}}, {"s_b", {"n1"}}, {"s_c", {"n1", "n2"}}};
  for (const char* folder : {"laptop", "node"}) {
    EXPECT_THAT(Deploy(folder, file).warnings, ElementsAre(HasSubstr("no single node")));
    for (const char* key : {"a", "b", "c"}) EXPECT_EQ(Mount(key).DebugString(), before);
    EXPECT_THAT(Constraints("a"), ElementsAre("node.id==n2"));
    EXPECT_THAT(Constraints("b"), ElementsAre("node.id==n1"));
    EXPECT_THAT(Constraints("c"), IsEmpty());
  }
}

TEST_F(ProjectMountsTest, AMissingFolderIsCreatedOnASingleNode) {
  facts_.nodes.erase("n2");
  DeployWithDocker(data_);
  EXPECT_THAT(Deploy("node", data_).warnings, IsEmpty());
  EXPECT_TRUE(Mount().bind_options().createmountpoint());
}

TEST_F(ProjectMountsTest, TheDataOfARemovedStackIsFound) {
  AddLeftoverVolume("/srv/s/db/data", "n2");
  AddLeftoverVolume(NameForPath("s", "./data"), "n1");
  const std::string file = data_ + Service("b", "./db/data:/data");
  Deploy("node", file);
  EXPECT_EQ(Mount().type(), pb::Mount::VOLUME);
  EXPECT_EQ(Mount("b").source(), "/srv/s/db/data");
  EXPECT_THAT(Constraints("b"), ElementsAre("node.id==n2"));
  facts_.services.clear();
  AddLeftoverVolume("/srv/s/data", "n2");
  EXPECT_THAT(Deploy("node", file).errors, ElementsAre(HasSubstr("volume forget")));
  facts_.volumes.back().set_state(swarmd::v1::LocalVolume::SET_ASIDE);
  EXPECT_THAT(Deploy("node", file).errors, IsEmpty());
}

TEST_F(ProjectMountsTest, OnlyTheShortMountSyntaxCreatesAMissingAbsoluteSource) {
  DeployWithDocker(Service("a", "/old:/o"));
  Deploy("laptop",
         Service("a",
                 "/srv/a:/a, /run/docker.sock:/s, /old:/o, {type: bind, source: /b, target: /b}"));
  for (int i = 0; i < 4; ++i) EXPECT_EQ(Mount("a", i).bind_options().createmountpoint(), i == 0);
}

TEST_F(ProjectMountsTest, AnAbsolutePathDoesNotSilentlyLoseItsContent) {
  for (const char* file : {"laptop/conf/f", "node-disk/row"}) Write(file);
  for (const char* path : {"laptop/conf", "laptop/conf/f"}) {
    EXPECT_THAT(Deploy("laptop", Service("a", At(path) + ":/c:ro")).warnings,
                ElementsAre(HasSubstr("use a relative path")));
    EXPECT_FALSE(Mount().has_bind_options());
  }
  const std::string file = Service("b", At("node-disk:/d, /etc/localtime:/etc/localtime:ro"));
  EXPECT_THAT(Deploy("node", file).warnings, IsEmpty()) << "the leader keeps tasks with the files";
  facts_.services.clear();
  facts_.data_rules = {Code::kUnimplemented, "the leader is a Docker Engine"};
  EXPECT_THAT(Deploy("node", file).warnings, ElementsAre(HasSubstr("node.hostname==n1")));
  EXPECT_THAT(Deploy("node", file).warnings, IsEmpty());
}

TEST_F(ProjectMountsTest, AWholeProjectIsCopiedWithoutGit) {
  for (const char* file : {"laptop/.git/config", "laptop/key", "laptop/page"}) Write(file);
  chmod(At("laptop/key").c_str(), 0600);
  const MountReport report = Deploy("laptop", Service("a", ".:/w:ro"));
  EXPECT_THAT(Files(), ElementsAre("/w/key", "/w/page"));
  EXPECT_THAT(report.choices, ElementsAre(HasSubstr("without .git")));
  EXPECT_EQ(Spec().task().container().secrets(0).file().mode(), 0400);
  EXPECT_EQ(Spec().task().container().secrets(1).file().mode(), 0444);
}

TEST_F(ProjectMountsTest, AFileAddedLaterReplacesTheVolume) {
  AllowImages();
  const std::string file = Service("a", "./init.sql:/init.sql");
  Deploy("laptop", file);
  Write("laptop/init.sql");
  Deploy("laptop", file);
  EXPECT_EQ(Mount().volume_options().subpath(), "init.sql");
  EXPECT_NE(CopyAt("/init.sql"), "");
}

TEST_F(ProjectMountsTest, WritersWithoutALabelKeepAFolderFromBeingCopied) {
  for (const char* file : {"node/certs/f", "node-shared/f", "node/conf/f"}) Write(file);
  DeployWithDocker(Service("renewer", "./certs:/c") + Service("tool", root_ + ":/all"));
  Deploy("node", Service("a", "./certs:/c:ro, ../node-shared:/s:ro, ./conf:/conf:ro", "scale: 2") +
                     Service("b", At("node-shared:/s")));
  EXPECT_THAT(Files(), ElementsAre("/conf/f"));
}

TEST_F(ProjectMountsTest, DataFromDockersClientFollowsANewTarget) {
  DeployWithDocker(Service("a", "./db/data:/1, ./data:/2"));
  facts_.last_nodes["s_a"] = {"n2"};
  Deploy("laptop", Service("a", "./db/data:/3, ./data:/4"));
  EXPECT_EQ(Mount("a", 0).source(), At("node/db/data"));
  EXPECT_EQ(Mount("a", 1).source(), At("node/data"));
  EXPECT_THAT(Constraints(), ElementsAre("node.id==n2"));
}

TEST_F(ProjectMountsTest, PathsOfOtherFilesAreShownRelativeToTheProject) {
  EXPECT_THAT(
      Deploy("laptop",
             "  a: {extends: {file: ../base.yaml, service: base}}\ninclude: [sub/base.yaml]")
          .choices,
      ElementsAre(HasSubstr("mount ../data of s_a"), HasSubstr("mount ./sub/data of s_base")));
}

TEST_F(ProjectMountsTest, OnItsNodeOnlyIndependentServicesGetCopies) {
  AllowImages();
  for (const char* file : {"node/conf/f", "node/certs/f"}) Write(file);
  const std::string file = Service("a", "./conf:/conf:ro") +
                           Service("b", "./conf:/conf:ro, ./none:/none:ro", "scale: 2") +
                           Service("c", "./certs:/certs:ro", "scale: 2") +
                           Service("renewer", "./certs:/certs", "profiles: [tools]");
  Deploy("node", file);
  EXPECT_EQ(Mount().source(), At("node/conf"));
  EXPECT_THAT(CopyAt("/conf", "b"), testing::StartsWith("s_files:"));
  EXPECT_THAT(Constraints("b"), IsEmpty());
  EXPECT_EQ(Mount("c").source(), At("node/certs"));
  rollout::ServiceStep step;
  step.spec = Spec();
  EXPECT_THAT(FilesThatStay({step}), ElementsAre(HasSubstr("s_a: ./conf is a live mount")));
}

TEST_F(ProjectMountsTest, OnAnotherNodeThanTheProjectsFilesAreCopied) {
  AllowImages();
  Write("node/conf/f");
  AddLeftoverVolume("s_db", "n2");
  Deploy("node", Service("a", "./conf:/conf:ro"));
  EXPECT_NE(CopyAt("/conf"), "");
  EXPECT_THAT(Constraints(), IsEmpty());
}

TEST_F(ProjectMountsTest, ALaptopReplacesALiveFolderUnlessItMayHoldData) {
  AllowImages();
  for (const char* file :
       {"node/conf/f", "node/certs/f", "node/old/f", "laptop/conf/f", "laptop/old/f"})
    Write(file);
  const std::string file = Service("a", "./conf:/conf:ro, ./certs:/certs:ro, ./old:/old:ro");
  Deploy("node", file);
  AddLeftoverVolume(At("node/old"), "n1");
  Deploy("laptop", file);
  EXPECT_NE(CopyAt("/conf"), "");
  EXPECT_EQ(Mount("a", 1).source(), At("node/certs"));
  EXPECT_EQ(Mount("a", 2).source(), At("node/old"));
}

TEST_F(ProjectMountsTest, OnlyContentsAndModesMakeANewCopy) {
  AllowImages();
  for (const char* file : {"laptop/c/f", "laptop/d/f", "ci/c/f", "ci/d/f", "ci/c/.git/HEAD"})
    Write(file);
  const std::string file = Service("a", "./c:/c:ro, ./d:/d:ro");
  EXPECT_EQ(Deploy("laptop", file).uploads.size(), 2U);
  const pb::ServiceSpec first = Spec();
  EXPECT_THAT(Deploy("ci", file).uploads, IsEmpty());
  EXPECT_TRUE(rollout::SameMeaning(first, Spec()));
  chmod(At("ci/c/f").c_str(), 0600);
  EXPECT_EQ(Deploy("ci", file).uploads.size(), 1U);
  // The cluster has lost it.
  facts_.copies->clear();
  EXPECT_EQ(Deploy("ci", file).uploads.size(), 2U);
  Write("laptop/c/.wh.f");
  ExpectRefused("./c:/c:ro", "images reserve");
}

TEST_F(ProjectMountsTest, ACopyHidesItsFilesByName) {
  Write("laptop/c/f");
  const auto packed = PackCopy(ReadCopy(At("laptop/c"), "./c", {}).value(), "s");
  ASSERT_TRUE(packed.ok());
  EXPECT_THAT(base::ReadAll(fileno(packed->archive.get())), HasSubstr(".wh.files"));
}

TEST_F(ProjectMountsTest, ASmallCopyStillReachesADockerEngine) {
  AllowImages();
  facts_.nodes["n2"].mutable_description()->clear_engine();
  Write("laptop/small");
  Write("laptop/large", std::string(kMaxShippedFileBytes + 1, 'x'));
  Deploy("laptop", Service("a", "./small:/small:ro, ./large:/large:ro"));
  EXPECT_THAT(Files(), ElementsAre("/small"));
  EXPECT_NE(CopyAt("/large"), "");
}

TEST_F(ProjectMountsTest, ACopiedVolumeOutlivesTheCheckoutAndTheStack) {
  AllowImages();
  Write("laptop/data/sub/f");
  const std::string file = data_ + Service("b", "./data/sub:/sub:ro");
  EXPECT_EQ(Deploy("laptop", file).deliveries.at(0).files.size(), 2U);
  EXPECT_EQ(Mount("b").source(), Mount().source());
  EXPECT_EQ(Mount("b").volume_options().subpath(), "sub");
  const pb::ServiceSpec first = Spec();
  const pb::ServiceSpec reader = Spec("b");
  EXPECT_THAT(Deploy("ci", file).deliveries, IsEmpty());
  EXPECT_TRUE(rollout::SameMeaning(first, Spec()) && rollout::SameMeaning(reader, Spec("b")));
  AddLeftoverVolume(Mount().source(), "n1");
  facts_.services.clear();
  Write("node/data/g");
  EXPECT_EQ(Deploy("node", data_).deliveries.at(0).volume,
            first.task().container().mounts(0).source());
}

TEST_F(ProjectMountsTest, AVolumeThatBeganEmptyNeverGetsALaptopsData) {
  AllowImages();
  Deploy("laptop", data_);
  Write("laptop/data/PG_VERSION");
  EXPECT_THAT(Deploy("laptop", data_).uploads, IsEmpty());
  EXPECT_EQ(CopyAt("/data"), "");
}

TEST_F(ProjectMountsTest, ANewVolumeGetsTheModeOfAnEmptyFolder) {
  AllowImages();
  Write("laptop/data/.gitkeep");
  std::filesystem::permissions(At("laptop/data"), std::filesystem::perms::all);
  const MountReport report = Deploy("laptop", data_);
  EXPECT_EQ(report.uploads.size(), 1U);
  EXPECT_THAT(report.deliveries, IsEmpty());
  EXPECT_NE(CopyAt("/data"), "");
}

TEST(DeliveryTest, AFolderWithFilesOfATaskCannotBecomeALink) {
  const volumes::CopiedFiles before = {{"d", S_IFDIR | 0755, ""}, {"d/e", S_IFDIR | 0755, ""}};
  const auto changes = volumes::ChangesBetween(before, {{"d", S_IFLNK | 0777, "other"}});
  EXPECT_THAT(volumes::PathsToCompare(changes), testing::ElementsAre("d", "d/", "d/e", "d/e/"));
  const auto conflicts = [&](const char* in_d, const char* in_e) {
    return volumes::ConflictsOf(
        changes, {before[0], before[1], {"d/", S_IFDIR, in_d}, {"d/e/", S_IFDIR, in_e}});
  };
  EXPECT_THAT(conflicts("1", "0"), IsEmpty());
  EXPECT_THAT(conflicts("2", "0"), testing::ElementsAre("d"));
  EXPECT_THAT(conflicts("1", "1"), testing::ElementsAre("d"));
}

TEST(DeliveryTest, OnlyDifferentChangesOfOneFileConflict) {
  using volumes::CopiedFile;
  const auto file = [](const char* content, std::uint32_t mode = 0644, const char* path = "d/f") {
    return CopiedFile{path, S_IFREG | mode, content};
  };
  const CopiedFile folder{"d", S_IFDIR | 0755, ""};
  const auto conflicts = [](const volumes::CopiedFiles& before, const volumes::CopiedFiles& project,
                            const volumes::CopiedFiles& volume) {
    return volumes::ConflictsOf(volumes::ChangesBetween(before, project), volume).size();
  };
  const volumes::CopiedFiles one = {folder, file("1")};
  const volumes::CopiedFiles two = {folder, file("2")};
  EXPECT_EQ(conflicts(one, two, one), 0U);
  EXPECT_EQ(conflicts(one, one, two), 0U);
  EXPECT_EQ(conflicts(one, two, two), 0U);
  EXPECT_EQ(conflicts(one, two, {folder, file("1", 0600)}), 0U);
  EXPECT_EQ(conflicts(one, {folder, file("1", 0755)}, two), 0U);
  EXPECT_EQ(conflicts({}, one, {}), 0U);
  EXPECT_EQ(conflicts(one, two, {folder, file("3")}), 1U);
  EXPECT_EQ(conflicts(one, two, {folder}), 1U) << "a task has deleted it";
  EXPECT_EQ(conflicts(one, {folder}, two), 1U) << "the project has deleted it";
  EXPECT_EQ(conflicts({folder}, one, two), 1U) << "both have added it";
  EXPECT_EQ(conflicts({folder}, one, {{"d", S_IFLNK | 0777, "/etc"}}), 1U);
}

TEST(LiveMountTest, AMountFollowsItsFileAndNotItsPath) {
  const std::string own = "1 0 8:1 / / rw\n2 1 8:2 /@home /home rw\n";
  const auto replaced = [&own](const std::string& mount, const char* source = "/home/a b/conf") {
    return IsSourceReplaced("7 6 0:9 / / rw\n8 7 " + mount + " rw\n", own, source, "/c");
  };
  EXPECT_FALSE(replaced(R"(8:2 /@home/a\040b/conf /c)"));
  EXPECT_FALSE(replaced("8:1 /srv /c", "/srv"));
  EXPECT_FALSE(replaced("8:2 /@home /c", "/home"));
  EXPECT_TRUE(replaced(R"(8:2 /@home/a\040b/conf//deleted /c)"));
  EXPECT_TRUE(replaced(R"(8:2 /@home/a\040b/conf//deleted /behind/a/link)"));
  EXPECT_TRUE(replaced("8:2 /@home/moved/conf /c"));
  EXPECT_FALSE(IsSourceReplaced("", own, "/srv", "/c")) << "the task has ended";
}

TEST(LiveMountTest, AnEngineMaySeeAnotherFileAtTheSource) {
  std::string proc = testing::TempDir() + "swarm-proc-XXXXXX";
  ASSERT_NE(mkdtemp(proc.data()), nullptr);
  const auto write = [&proc](const std::string& process, const char* file, const char* text) {
    std::filesystem::create_directory(proc + "/" + process);
    std::ofstream(proc + "/" + process + "/" + file) << text;
  };
  const auto replaced = [&proc] { return HasReplacedSource(proc, "9", "/etc/hostname", "/h"); };
  write("self", "mountinfo", "1 0 8:1 / / rw\n");
  write("9", "mountinfo", "8 7 8:1 /engine/hostname /h rw\n");
  write("9", "status", "Pid:\t9\nPPid:\t5\n");
  EXPECT_TRUE(replaced()) << "the parent is hidden";
  write("5", "mountinfo", "1 0 8:1 / / rw\n");
  EXPECT_TRUE(replaced());
  write("5", "mountinfo", "1 0 8:1 / / rw\n2 1 8:1 /engine/hostname /etc/hostname rw\n");
  EXPECT_FALSE(replaced());
  std::filesystem::remove_all(proc);
}

TEST_F(ProjectMountsTest, EveryPathHasAValidName) {
  for (const std::string& stack : {std::string("s"), std::string(43, 's')}) {
    for (const std::string& path : {std::string("."), "../ü _" + std::string(300, 'x')}) {
      EXPECT_TRUE(
          services::CheckSecretName(services::NameOfVersion(NameForPath(stack, path), "")).ok());
    }
  }
  EXPECT_NE(NameForPath("s", "./a/b"), NameForPath("s", "./a-b"));
}

}  // namespace
}  // namespace swarm::ctl
