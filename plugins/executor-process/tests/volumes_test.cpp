// Tests the volumes of executors with supervisors, and the volume archives of all executors. A
// *probe* examines a folder's contents and writers. A *sweep* deletes abandoned temporary folders.
#include <gmock/gmock.h>
#include <sys/mount.h>
#include <sys/xattr.h>

#include <fstream>

#include "conditions/task_notes.h"
#include "process_fixture.h"
#include "volume_client.h"

namespace swarm::executor_process {
namespace {

using testing::HasSubstr;
using volumes::VolumeClient;

class VolumeStoreTest : public ProcessFixture {
 protected:
  void SetUp() override { SWARM_NEEDS(CAP_SYS_ADMIN); }
  VolumeClient store() { return VolumeClient(rig_.executor()); }
  std::string PathOf(const std::string& name) { return rig_.folder() + "/volumes/" + name; }
  // Runs a script in the executor's state folder.
  std::string Sh(const std::string& script) {
    const test::Finished done =
        test::Execute({"bash", "-ec", "cd " + rig_.folder() + "\n" + script});
    EXPECT_EQ(done.code, 0) << done.err;
    return done.out;
  }
  bool HasOnly(const std::vector<std::string>& names) {
    return Eventually([&] { return *rig_.runtime().files().List(PathOf("")) == names; });
  }
  pb::Mount& AddMount(pb::Mount::Type type, const std::string& source, const std::string& target) {
    pb::Mount& mount = *container().add_mounts();
    mount.set_type(type);
    mount.set_source(source);
    mount.set_target(rig_.folder() + target);
    return mount;
  }
};

TEST_F(VolumeStoreTest, VolumesAreFoundCreatedAndRemoved) {
  Sh("mkdir -p volumes/{old/sub,.swarm-tmp-crash/data}; echo row > volumes/old/sub/table");
  NodeVolume fresh = VolumeClient::Named("fresh");
  (*fresh.mutable_labels())["team"] = "a";
  EXPECT_EQ(store().Create(fresh), Status::Ok());
  EXPECT_EQ(store().Create(fresh).code(), Code::kAlreadyExists);
  EXPECT_EQ(store().Create(VolumeClient::Named("../x")).code(), Code::kInvalidArgument);
  EXPECT_EQ(store().Export("old/sub").status().code(), Code::kNotFound);
  // A folder's path is valid for `volume copy`, but Remove does not delete the folder.
  EXPECT_EQ(store().Remove(rig_.folder() + "/volumes/old"), Status::Ok());
  rig_.Restart();
  EXPECT_TRUE(HasOnly({"fresh", "old"}));
  EXPECT_EQ(store().List()["fresh"].labels().at("team"), "a");
  EXPECT_TRUE(Eventually([&] { return store().List()["old"].size().entries() == 2; }));
  EXPECT_EQ(store().Measure("old")->size().file_bytes(), 4U);
  for (const char* name : {"old", "old", "..", ""}) EXPECT_EQ(store().Remove(name), Status::Ok());
  EXPECT_TRUE(HasOnly({"fresh"}));
}

// The task was started without slot volumes, and appends to its file when it is stopped.
class ProcessAdoptionTest : public VolumeStoreTest {
 protected:
  void StartWithoutSlotVolumes() {
    Sh("mkdir data");
    task_.set_service_id("sid");
    task_.set_slot(2);
    task_.mutable_service_annotations()->set_name("db");
    const pb::Mount& mount = AddMount(pb::Mount::VOLUME, "", "/data");
    file_ = mount.target() + "/file";
    MakeShell("trap 'echo last >> " + file_ + "; exit' TERM; echo row > " + file_ +
              "; echo up; sleep 3600 & wait");
    ASSERT_TRUE(StartUp().status.ok());
    ASSERT_TRUE(Eventually([this] { return Output() == "up\n"; }));
    conditions::Set(conditions::SlotVolumes::kAdopt, &task_);
    name_ = volumes::WithSlotSource(task_, mount).source();
  }

  void Restart() {
    Close();
    rig_.Restart();
    ASSERT_TRUE(TryMake().ok());
  }
  std::string ReadInSuccessor() {
    EXPECT_TRUE(Run(&Controller::Shutdown).status.ok());
    EXPECT_EQ(Run(&Controller::Remove).status, Status::Ok());
    Close();
    container().clear_command();
    container().clear_args();
    conditions::Set(conditions::SlotVolumes::kYes, &task_);
    return OutputOf("cat " + file_);
  }

  std::string file_;
  std::string name_;  // of the slot's volume
};

TEST_F(ProcessAdoptionTest, TheSlotKeepsTheUnnamedVolumeOfARunningProcess) {
  StartWithoutSlotVolumes();
  for (int crashes = 0; crashes < 2; ++crashes) Restart();
  EXPECT_EQ(store().List().size(), 1U);
  EXPECT_EQ(store().List()[name_].slot().number(), 2U);
  EXPECT_TRUE(View().alive());
  EXPECT_EQ(ReadInSuccessor(), "row\nlast\n");
}

TEST_F(ProcessAdoptionTest, TheMountsOfItsOwnNetworkDoNotHideTheVolume) {
  (*container().mutable_labels())["swarm.network-mode"] = "none";
  StartWithoutSlotVolumes();
  ASSERT_EQ(Sh("ls tasks/task/volumes"), "2\n");
  Restart();
  EXPECT_EQ(ReadInSuccessor(), "row\nlast\n");
}

TEST_F(ProcessAdoptionTest, NoFilesAreLostIfTheSlotAlreadyHasTheVolume) {
  StartWithoutSlotVolumes();
  Sh("mkdir " + PathOf(name_) + "; echo slot > " + PathOf(name_) + "/file");
  Restart();
  EXPECT_EQ(ReadInSuccessor(), "slot\n");
  EXPECT_FALSE(store().List().at(name_ + "-task").has_slot());
  EXPECT_EQ(ReadText(PathOf(name_ + "-task/file")), "row\nlast\n");
}

TEST_F(ProcessAdoptionTest, TheTaskIsNotRemovedUntilItsVolumeIsSafe) {
  StartWithoutSlotVolumes();
  Sh("touch volume-records");
  Restart();
  EXPECT_TRUE(Run(&Controller::Shutdown).status.ok());
  EXPECT_THAT(Run(&Controller::Remove).status.message(), HasSubstr("cannot keep volume " + name_));
  Sh("rm volume-records");
  EXPECT_EQ(ReadInSuccessor(), "row\nlast\n");
}

TEST_F(ProcessAdoptionTest, TheFolderOfVolumesMayBeOnAnotherDisk) {
  ASSERT_EQ(mount("tmpfs", PathOf("").c_str(), "tmpfs", 0, nullptr), 0);
  StartWithoutSlotVolumes();
  Restart();
  EXPECT_EQ(store().Measure(name_)->size().file_bytes(), 4U);
  // As after a crash between the move and the links.
  Sh("rm tasks/task/volumes/0 " + PathOf(name_));
  Restart();
  EXPECT_EQ(ReadInSuccessor(), "row\nlast\n");
  EXPECT_EQ(store().Remove(name_), Status::Ok());
  EXPECT_EQ(Sh("ls adopted-volumes"), "");
  EXPECT_EQ(umount2(PathOf("").c_str(), MNT_DETACH), 0);
}

TEST_F(VolumeStoreTest, ACopyEqualsItsOriginal) {
  Sh(R"sh(mkdir volumes/a; cd volumes/a
    long=$(printf 'x%.0s' {1..200}); mkdir -p closed shared $long/$long
    echo row | tee file ._file $'odd\xff\n-' $'gr\xc3\xbcn' $'gru\xcc\x88n' closed/file shared/file
    ln file hard; ln $'odd\xff\n-' $long/$long/hard; ln -s $'/nowhere\xfe' soft; mkfifo pipe
    for name in holes $long/$'holes\xff'; do
      truncate -s 9G $name; echo x | dd of=$name bs=1M seek=9 conv=notrunc; done
    truncate -s 1M hole
    chown -h 70:3000000000 . file soft pipe; chmod 4750 file; chmod 500 closed; chmod 2710 .
    touch -h -d '2001-02-03 04:05:06.789' . soft closed file)sh");
  using namespace std::string_literals;
  const std::string acl =
      "\2\0\0\0\1\0\6\0\xff\xff\xff\xff\2\0\4\0\x21\0\0\0\4\0\4\0\xff\xff\xff\xff"
      "\x10\0\4\0\xff\xff\xff\xff\x20\0\0\0\xff\xff\xff\xff"s;
  const struct {
    std::string path;
    const char* name;
    std::string value;
  } attributes[] = {{"/.", "trusted.root", "r"},
                    {"/file", "trusted.bytes", "a\0\xff\n"s},
                    {"/file", "trusted.empty", ""},
                    {"/file", "security.capability", "\1\0\0\2\0\4"s + std::string(14, '\0')},
                    {"/hole", "system.posix_acl_access", acl},
                    {"/shared", "system.posix_acl_default", acl}};
  for (const auto& [path, name, value] : attributes) {
    ASSERT_EQ(setxattr(PathOf("a" + path).c_str(), name, value.data(), value.size(), 0), 0) << name;
  }
  const std::string archive = *store().Export("a");
  EXPECT_LT(archive.size(), 1U << 20);
  ASSERT_EQ(store().Import("b", archive), Status::Ok());

  const std::string describe =
      R"(; find . -printf '%p %M %U:%G %T@ %n %l\n' -type f -printf '%p %s\n' | sort
                                  cat file closed/file; head -c 10M holes | cksum)";
  EXPECT_EQ(Sh("cd volumes/b" + describe), Sh("cd volumes/a" + describe));
  for (const auto& [path, name, value] : attributes) {
    std::string found(value.size(), ' ');
    EXPECT_GE(getxattr(PathOf("b" + path).c_str(), name, found.data(), found.size()), 0) << name;
    EXPECT_EQ(found, value) << name;
  }
  EXPECT_LT(getxattr(PathOf("b/shared/file").c_str(), "system.posix_acl_access", nullptr, 0), 0);
  EXPECT_LT(store().Measure("b")->size().disk_bytes(), 1U << 20);
}

TEST_F(VolumeStoreTest, AHardLinkWithASizeIsRefused) {
  Sh("mkdir new; head -c 1024 /dev/zero > new/a; ln new/a new/b; cp new/a new/c");
  const std::string archive = Sh("tar --format=posix --pax-option=size:=1024 -C new -c a b c");
  EXPECT_THAT(store().Import("db", archive).message(), HasSubstr("hard link b has a size"));
}

TEST_F(VolumeStoreTest, AnArchiveThatIsCutAnywhereChangesNothing) {
  Sh("mkdir volumes/db new; echo old > volumes/db/old; echo new | tee new/a new/b");
  const std::string archive = Sh("tar -b1 --format=posix -C new -c .");
  for (std::size_t size = 0; size + 512 < archive.size(); size += 256) {
    EXPECT_THAT(store().Import("db", archive.substr(0, size)).message(),
                HasSubstr("not a whole tar archive"))
        << size;
  }
  EXPECT_EQ(store().Import("db", std::string(10240, '\0')).code(), Code::kInvalidArgument);
  EXPECT_EQ(store().Import("db", std::string(4 << 20, 'x')).code(), Code::kInvalidArgument);
  EXPECT_EQ(Sh("ls volumes/db"), "old\n");
  const auto created = store().Measure("db")->created_at().seconds();
  EXPECT_EQ(store().Import("db", archive), Status::Ok());
  EXPECT_EQ(Sh("ls volumes/db"), "a\nb\n");
  EXPECT_EQ(store().Measure("db")->created_at().seconds(), created);
  EXPECT_TRUE(HasOnly({"db"}));
}

TEST_F(VolumeStoreTest, AnImportTakesEffectOnlyAfterTheEndOfItsInput) {
  const std::string archive = Sh("mkdir -p new volumes/other; echo new > new/a; tar -C new -c .");
  auto aborted = store().BeginImport(VolumeClient::Named("aborted"), archive);
  const auto ended = store().BeginImport(VolumeClient::Named("ended"), archive);
  ASSERT_TRUE(Eventually([&] { return rig_.runtime().files().List(PathOf(""))->size() == 3; }));
  // The sweep after a removal spares imports that are under way.
  EXPECT_EQ(store().Remove("other"), Status::Ok());
  EXPECT_THAT(store().List(), testing::IsEmpty());
  aborted->reset();
  EXPECT_EQ(VolumeClient::EndImport(**ended), Status::Ok());
  EXPECT_TRUE(HasOnly({"ended"}));
}

TEST_F(VolumeStoreTest, AFullDiskLosesNothing) {
  ASSERT_EQ(mount("tmpfs", PathOf("").c_str(), "tmpfs", 0, "size=256k"), 0);
  const std::string archive =
      Sh("mkdir volumes/db; echo old > volumes/db/old; head -c 3M /dev/zero > big; tar -c big");
  EXPECT_THAT(store().Import("db", archive).message(), HasSubstr("No space left"));
  EXPECT_EQ(Sh("ls -A volumes; cat volumes/db/*"), "db\nold\n");
  EXPECT_EQ(umount2(PathOf("").c_str(), MNT_DETACH), 0);
}

TEST_F(VolumeStoreTest, AnImportStaysInItsVolumeAndMakesNoDevices) {
  Sh("mkdir outside; echo x > file; ln -s $PWD/outside link; ln file hard; mknod null c 1 3");
  EXPECT_THAT(
      store().Import("v", Sh("tar -cP --transform 's,^,../../../outside/,' file")).message(),
      HasSubstr("leads out of the volume"));
  (void)store().Import("v", Sh("tar -c --transform 's,^file,link/file,' link file"));
  EXPECT_FALSE(
      store().Import("v", Sh("tar -cP --transform \"s,^file,$PWD/file,R\" file hard")).ok());
  EXPECT_EQ(store().Import("v", Sh("tar -c null")), Status::Ok());
  EXPECT_EQ(Sh("ls outside; stat -c %h file; stat -c %t:%T volumes/v/null"), "2\n0:0\n");
}

TEST_F(VolumeStoreTest, AnArchiveWithoutARootEntryGetsASuitableRootOwner) {
  const std::string archive =
      Sh("install -o 70 -g 71 -m 600 /dev/null file; install -o 2048 file backup_manifest\n"
         "tar -cz file backup_manifest");
  Sh("install -d -o 5 -g 6 -m 750 volumes/old");
  for (const char* name : {"new", "old"}) EXPECT_EQ(store().Import(name, archive), Status::Ok());
  EXPECT_EQ(Sh("stat -c '%u:%g %a' volumes/{new,old}"), "70:71 700\n5:6 750\n");
}

TEST_F(VolumeStoreTest, OnlyBindFoldersThatTheNodeCreatedAreListed) {
  Sh("mkdir there");
  for (const std::string name : {"/made", "/there", "/read"}) {
    pb::Mount& mount = AddMount(pb::Mount::BIND, rig_.folder() + name, name + "-target");
    mount.mutable_bind_options()->set_createmountpoint(true);
    mount.set_readonly(name == "/read");
  }
  EXPECT_EQ(OutputOf("true"), "");
  Close();
  rig_.Restart();
  const std::string made = rig_.folder() + "/made";
  EXPECT_THAT(store().List(), testing::ElementsAre(testing::Key(made)));
  EXPECT_THAT(store().Import(made, *store().Export(made)).message(), HasSubstr("with tar"));

  EXPECT_EQ(store().Remove(made), Status::Ok());
  rig_.Restart();
  EXPECT_THAT(store().List(), testing::IsEmpty());
  Sh("test -d made");
}

TEST_F(VolumeStoreTest, AProbeTellsWhoUsesADatabase) {
  using volumes::FolderProbe;
  const auto probe = [this] { return store().Probe(rig_.folder() + "/data"); };
  Sh("mkdir -p data/{monday,pg}; touch data/monday/{PG_VERSION,backup_label}");
  EXPECT_EQ(probe().database_use(), FolderProbe::BACKUP);
  Sh("touch data/pg/ibdata1");
  EXPECT_EQ(probe().database_use(), FolderProbe::NESTED);
  const std::string file = rig_.folder() + "/data/pg/ibdata1";
  {
    const std::ifstream reader(file);
    EXPECT_THAT(probe().foreign_writers(), testing::IsEmpty());
    const std::ofstream writer(file);
    const FolderProbe served = probe();
    EXPECT_EQ(served.database_use(), FolderProbe::SERVED);
    ASSERT_EQ(served.foreign_writers_size(), 1);
    EXPECT_THAT(served.foreign_writers(0).name(), HasSubstr(std::to_string(getpid())));
  }
  Sh("touch data/PG_VERSION");
  EXPECT_EQ(probe().database_use(), FolderProbe::TOP_LEVEL);
  EXPECT_THAT(probe().foreign_writers(), testing::IsEmpty());
}

TEST_F(VolumeStoreTest, AProbeTellsAnEmptiedFolderFromItsReplacement) {
  const auto probe = [this] { return store().Probe(rig_.folder() + "/data"); };
  EXPECT_EQ(probe().state(), volumes::FolderProbe::MISSING);
  Sh("mkdir -p data/{lost+found,18/docker}; touch data/.gitkeep");
  EXPECT_FALSE(probe().has_files());
  Sh("touch data/log");
  EXPECT_TRUE(probe().has_files() && !probe().database());
  Sh("touch data/18/docker/PG_VERSION");
  EXPECT_TRUE(probe().database());
  const std::string identity = probe().identity();
  Sh("rm -r data/*");
  EXPECT_EQ(probe().identity(), identity);
  Sh("mv data disk; mkdir data");
  EXPECT_NE(probe().identity(), identity);
  Sh("rmdir data; touch data");
  EXPECT_EQ(probe().state(), volumes::FolderProbe::NO_FOLDER);
}

TEST_F(VolumeStoreTest, AMissingBindFolderIsListedOnlyIfItWasInTmp) {
  Sh(R"(printf '\0+/tmp/no/such/folder\n\0+/usr\0+/no/such/folder\n' > bind-folders)");
  rig_.Restart();
  EXPECT_TRUE(Eventually([&] { return store().List().size() == 1; }));
  EXPECT_TRUE(store().List().contains("/tmp/no/such/folder"));
}

// The executor sweeps its own folder when it starts, so this test sweeps a separate folder.
TEST_F(VolumeStoreTest, ASweepSparesWhatIsMountedInAVolume) {
  EXPECT_EQ(Sh("mkdir -p uploads store/.swarm-tmp-{a,b}/sub; touch uploads/file\n"
               "mount --bind uploads store/.swarm-tmp-a/sub\n"
               "printf '\\5store\\0' > request  # a helper::Request to sweep this folder\n" +
               test::BuildDirectory() +
               "/bin/swarm-volume sweep 4<request 3>&1 | cat\n"
               "umount store/.swarm-tmp-a/sub; ls uploads; ls -A store"),
            "file\n.swarm-tmp-a\n");
}

TEST_F(VolumeStoreTest, AnotherExecutorsNewVolumeIsOwnedByItsFirstWriter) {
  Sh("mkdir -m 755 other");
  AddMount(pb::Mount::BIND, rig_.folder() + "/other", "/data");
  conditions::AddBorrowed(rig_.folder() + "/other", &task_);
  container().set_user("70:70");
  EXPECT_EQ(OutputOf("touch " + rig_.folder() + "/data/file"), "");
}

TEST_F(VolumeStoreTest, AReadOnlyTmpfsHoldsAScript) {
  AddMount(pb::Mount::TMPFS, "", "/project").set_readonly(true);
  dependencies_->payloads = {{"s", "#!/bin/sh\necho script\n"}};
  auto& secret = *container().add_secrets();
  secret.set_secret_id("s");
  secret.mutable_file()->set_name(rig_.folder() + "/project/bin/run");
  secret.mutable_file()->set_mode(0555);
  EXPECT_EQ(OutputOf("cd " + rig_.folder() + "/project; bin/run; touch x || echo refused"),
            "script\nrefused\n");
}

}  // namespace
}  // namespace swarm::executor_process
