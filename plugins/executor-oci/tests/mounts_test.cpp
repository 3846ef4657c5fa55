// A container's file system: layers, mounts, volumes, secrets and configs.
#include <gmock/gmock.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include "conditions/task_notes.h"
#include "oci_rig.h"
#include "volume_client.h"

namespace swarm::executor_oci {
namespace {

using testing::HasSubstr;

class MountsTest : public RuntimeFixture {
 protected:
  // /data of the image belongs to the user web.
  void AddData() {
    const std::string data = rig_.AddLayer() + "/data";
    WriteText(data + "/file", "image\n");
    std::filesystem::create_symlink("/etc/passwd", data + "/link");
    ASSERT_EQ(chown(data.c_str(), 33, 44), 0);
    ASSERT_EQ(chmod(data.c_str(), 0750), 0);
  }
};
SWARM_WITH_EACH_RUNTIME(MountsTest);

TEST_P(MountsTest, LayersAreStackedAndStayUnchanged) {
  const std::string first = rig_.AddLayer();
  WriteText(first + "/kept", "1\n");
  WriteText(first + "/deleted", "1\n");
  for (int i = 0; i < 120; ++i) WriteText(rig_.AddLayer() + "/top", std::to_string(i) + "\n");
  ASSERT_EQ(mknod((rig_.AddLayer() + "/deleted").c_str(), S_IFCHR, makedev(0, 0)), 0);
  rig_.images.image.layers.push_back(rig_.images.image.layers.back());
  EXPECT_EQ(OutputOf("echo 2 >> /kept; cat /kept /top /deleted; true"), "1\n2\n119\n");
  EXPECT_EQ(ReadText(first + "/kept"), "1\n");
  EXPECT_FALSE(std::filesystem::exists(rig_.TaskFile("layer")));
}

TEST_P(MountsTest, AVolumeIsFilledFromTheImageOnce) {
  AddData();
  AddMount(pb::Mount::VOLUME, "data", "/data");
  EXPECT_EQ(
      OutputOf(
          "stat -c '%u:%g %a' /data; cat /data/file; readlink /data/link; echo own > /data/file"),
      "33:44 750\nimage\n/etc/passwd\n");
  Forget();
  EXPECT_EQ(OutputOf("cat /data/file"), "own\n");
  Forget();
  container().mutable_mounts(0)->set_source("other");
  container().mutable_mounts(0)->mutable_volume_options()->set_nocopy(true);
  EXPECT_EQ(OutputOf("ls /data"), "");
}

TEST_P(MountsTest, ACopyThatWasCutShortIsRepeated) {
  AddData();
  WriteText(rig_.folder() + "/volumes/data/file", "ima");
  WriteText(rig_.folder() + "/volumes/.data.incomplete", "");
  AddMount(pb::Mount::VOLUME, "data", "/data");
  EXPECT_EQ(OutputOf("cat /data/file"), "image\n");
  EXPECT_FALSE(std::filesystem::exists(rig_.folder() + "/volumes/.data.incomplete"));
}

TEST_P(MountsTest, ACopyIsNotRepeatedOverAContainersData) {
  AddData();
  WriteText(rig_.folder() + "/volumes/.data.incomplete", "");
  auto& options = *AddMount(pb::Mount::VOLUME, "data", "/data").mutable_volume_options();
  options.set_nocopy(true);
  EXPECT_EQ(OutputOf("echo own > /data/file"), "");
  Forget();
  options.set_nocopy(false);
  EXPECT_EQ(OutputOf("cat /data/file"), "own\n");
}

TEST_P(MountsTest, TheImagesVolumesAreWritableOnAReadOnlyRoot) {
  AddData();
  config().volumes = {"/data/"};
  container().set_read_only(true);
  AddMount(pb::Mount::TMPFS, "", "/scratch")
      .mutable_tmpfs_options()
      ->set_options(R"([["uid","33"]])");
  EXPECT_EQ(OutputOf("touch /x || echo refused; echo more >> /data/file; cat /data/file; stat -c "
                     "'%u %a' /scratch"),
            "refused\nimage\nmore\n33 1777\n");
}

TEST_P(MountsTest, AVolumeCanBeAFolderOfTheMachine) {
  AddData();
  std::filesystem::create_directory(rig_.folder() + "/disk");
  auto& options = *AddMount(pb::Mount::VOLUME, "data", "/data")
                       .mutable_volume_options()
                       ->mutable_driver_config()
                       ->mutable_options();
  options["type"] = "none";
  options["o"] = "bind";
  options["device"] = rig_.folder() + "/disk";
  EXPECT_EQ(OutputOf("echo more >> /data/file"), "");
  EXPECT_EQ(ReadText(rig_.folder() + "/disk/file"), "image\nmore\n");
  Forget();
  options["o"] = "bind,ro";
  EXPECT_EQ(OutputOf("touch /data/x || echo refused"), "refused\n");
  Forget();
  options["type"] = "no-such-type";
  options["o"] = "addr=localhost,password=secret";
  EXPECT_EQ(FailureOf("true"), "mount at /data: cannot mount " + options["device"] +
                                   " as type no-such-type: No such device");
}

TEST_P(MountsTest, AVolumeRemembersItsFirstDeviceUnlessItHasLocalFiles) {
  pb::Mount& mount = AddMount(pb::Mount::VOLUME, "data", "/data");
  auto& options = *mount.mutable_volume_options()->mutable_driver_config()->mutable_options();
  options["type"] = "none";
  options["o"] = "bind";
  for (const std::string disk : {"first", "second"}) {
    WriteText(rig_.folder() + "/" + disk + "/file", disk + "\n");
    options["device"] = rig_.folder() + "/" + disk;
    EXPECT_EQ(OutputOf("cat /data/file"), disk + "\n");
    Forget();
  }
  rig_.Restart();
  const pb::Mount with_options = mount;
  mount.clear_volume_options();
  EXPECT_EQ(OutputOf("cat /data/file"), "first\n");
  EXPECT_THAT(Output(true), HasSubstr("also mounted with another device"));
  Forget();
  WriteText(rig_.folder() + "/volumes/data/file", "own\n");
  EXPECT_EQ(OutputOf("cat /data/file"), "own\n");
  Forget();
  mount = with_options;
  EXPECT_EQ(OutputOf("cat /data/file"), "second\n");
  EXPECT_THAT(volumes::VolumeClient(rig_.executor()).Export("data").status().message(),
              HasSubstr("files of its own"));
}

TEST_P(MountsTest, TheImagesVolumeOutlivesTheTasksOfItsSlot) {
  AddData();
  config().volumes = {"/data/"};
  task_.set_service_id("sid");
  task_.set_slot(2);
  task_.mutable_service_annotations()->set_name("db");
  conditions::Set(conditions::SlotVolumes::kYes, &task_);
  EXPECT_EQ(OutputOf("echo row >> /data/file"), "");
  Forget();
  EXPECT_EQ(OutputOf("cat /data/file"), "image\nrow\n");
  EXPECT_EQ(volumes::VolumeClient(rig_.executor()).List()["db.2.data.0cdb3b25"].slot().number(),
            2U);
}

class ContainerAdoptionTest : public MountsTest {
 protected:
  // Starts a container without slot volumes, which appends to its files when it is stopped.
  void StartWithoutSlotVolumes() {
    AddData();
    config().volumes = {"/data/", "/named"};
    AddMount(pb::Mount::VOLUME, "named", "/named");
    AddMount(pb::Mount::VOLUME, "", "/unnamed");
    task_.set_service_id("sid");
    task_.set_slot(2);
    task_.mutable_service_annotations()->set_name("db");
    MakeShell(
        "trap 'echo last | tee -a /data/file /unnamed/file; exit' TERM; echo row >> /data/file; "
        "echo up; sleep 3600 & wait");
    ASSERT_TRUE(StartUp().status.ok());
    ASSERT_TRUE(supervisor::Eventually([this] { return Output() == "up\n"; }));
  }
  void RestartWithLabel(conditions::SlotVolumes value) {
    Close();
    rig_.Restart();
    conditions::Set(value, &task_);
    ASSERT_TRUE(TryMake().ok());
  }
  void StopAndForget() {
    EXPECT_TRUE(Run(&Controller::Shutdown).status.ok());
    Forget();
    conditions::Set(conditions::SlotVolumes::kYes, &task_);
  }
  auto Volumes() { return volumes::VolumeClient(rig_.executor()).List(); }
};
SWARM_WITH_EACH_RUNTIME(ContainerAdoptionTest);

TEST_P(ContainerAdoptionTest, TheSlotKeepsTheAnonymousVolumesOfARunningContainer) {
  StartWithoutSlotVolumes();
  const auto process = View().record.process;
  for (int crashes = 0; crashes < 2; ++crashes) {
    RestartWithLabel(conditions::SlotVolumes::kAdopt);
    EXPECT_EQ(Volumes().size(), 3U);
    EXPECT_EQ(Volumes()["db.2.data.0cdb3b25"].slot().target(), "/data");
  }
  EXPECT_TRUE(View().alive());
  EXPECT_EQ(View().record.process, process);
  StopAndForget();
  WriteText(rig_.AddLayer() + "/data/file", "a newer image\n");
  EXPECT_EQ(OutputOf("cat /data/file /unnamed/file"), "image\nrow\nlast\nlast\n");
}

TEST_P(ContainerAdoptionTest, AContainerThatHasDiedMeanwhileKeepsItsVolumesToo) {
  StartWithoutSlotVolumes();
  EXPECT_TRUE(Run(&Controller::Terminate).status.ok());
  RestartWithLabel(conditions::SlotVolumes::kAdopt);
  StopAndForget();
  EXPECT_EQ(OutputOf("cat /data/file"), "image\nrow\n");
}

TEST_P(ContainerAdoptionTest, TheFilesAreKeptEvenIfTheImageIsGone) {
  StartWithoutSlotVolumes();
  rig_.images.failure = {Code::kNotFound, "gone"};
  RestartWithLabel(conditions::SlotVolumes::kAdopt);
  StopAndForget();
  const auto all = Volumes();
  const auto spare = all.upper_bound("db.2.volume-");
  ASSERT_TRUE(spare != all.end() && spare->first.ends_with("-task"));
  EXPECT_EQ(ReadText(spare->second.path() + "/file"), "image\nrow\nlast\n");
}

TEST_P(MountsTest, ANewImageRefillsAVolumeUntilATaskHasWrittenToIt) {
  AddData();
  config().volumes = {"/data"};
  task_.set_service_id("sid");
  task_.set_slot(2);
  task_.mutable_service_annotations()->set_name("db");
  conditions::Set(conditions::SlotVolumes::kYes, &task_);
  const auto probe = [this] {
    return volumes::VolumeClient(rig_.executor())
        .Probe(rig_.folder() + "/volumes/db.2.data.0cdb3b25");
  };
  EXPECT_EQ(OutputOf("touch /data/pid; rm /data/pid; cat /data/file"), "image\n");
  const volumes::FolderProbe first = probe();
  EXPECT_FALSE(first.has_files());
  Forget();
  const std::string newer = rig_.AddLayer() + "/data";
  WriteText(newer + "/file", "newer\n");
  ASSERT_EQ(mknod((newer + "/link").c_str(), S_IFCHR, makedev(0, 0)), 0);
  EXPECT_EQ(OutputOf("ls /data; cat /data/file"), "file\nnewer\n");
  EXPECT_FALSE(probe().has_files());
  EXPECT_EQ(probe().identity(), first.identity());
  Forget();
  // This write keeps the file's size and its time of modification.
  EXPECT_EQ(
      OutputOf("touch -r /data/file /time; echo wrote > /data/file; touch -r /time /data/file"),
      "");
  EXPECT_TRUE(probe().has_files());
  Forget();
  WriteText(rig_.AddLayer() + "/data/file", "third\n");
  EXPECT_EQ(OutputOf("cat /data/file"), "wrote\n");
}

TEST_P(MountsTest, ASubpathStaysInItsVolume) {
  WriteText(rig_.folder() + "/volumes/data/part/file", "part\n");
  std::filesystem::create_symlink("/etc", rig_.folder() + "/volumes/data/out");
  auto& options = *AddMount(pb::Mount::VOLUME, "data", "/data").mutable_volume_options();
  options.set_subpath("part");
  EXPECT_EQ(OutputOf("cat /data/file"), "part\n");
  Forget();
  options.set_subpath("out");
  EXPECT_THAT(FailureOf("true"), HasSubstr("cannot open the subpath \"out\""));
}

TEST_P(MountsTest, ALinkOfTheImageDoesNotCopyTheMachinesFiles) {
  WriteText(rig_.folder() + "/private/key", "key");
  const std::string layer = rig_.AddLayer();
  std::filesystem::create_directories(layer + rig_.folder() + "/private");
  std::filesystem::create_symlink(rig_.folder() + "/private", layer + "/data");
  AddMount(pb::Mount::VOLUME, "data", "/data");
  EXPECT_EQ(OutputOf("ls /data/"), "");
}

TEST_P(MountsTest, ATmpfsHasTheModeOfTheFolderThatItCovers) {
  const std::string covered = rig_.AddLayer() + "/data";
  std::filesystem::create_directory(covered);
  std::filesystem::permissions(covered, std::filesystem::perms::owner_all);
  AddMount(pb::Mount::TMPFS, "", "/data");
  EXPECT_EQ(OutputOf("stat -c %a /data"), "700\n");
}

TEST_P(MountsTest, TheTargetsOfLinksAreCreatedInTheContainerOnly) {
  const std::string outside = rig_.folder() + "/outside";
  const std::string layer = rig_.AddLayer();
  std::filesystem::create_directory(outside);
  std::filesystem::create_directories(rig_.folder() + "/volumes/data");
  std::filesystem::create_symlink(outside + "/a", layer + "/data");
  std::filesystem::create_symlink("../../../../../../../.." + outside + "/b", layer + "/work");
  std::filesystem::create_symlink(outside + "/c", rig_.folder() + "/volumes/data/inner");
  std::filesystem::create_symlink(outside + "/d", layer + "/.dockerenv");
  std::filesystem::create_symlink("loop", layer + "/loop");
  std::filesystem::create_symlink("..", layer + "/up");
  container().set_dir("/work");
  AddMount(pb::Mount::VOLUME, "data", "/data");
  pb::Mount& inner = AddMount(pb::Mount::TMPFS, "", "/data/inner");
  EXPECT_EQ(OutputOf("ls " + outside), "a\nb\nc\n");
  EXPECT_TRUE(std::filesystem::is_empty(outside));
  Forget();
  inner.set_target("/loop");
  EXPECT_THAT(FailureOf("true"), HasSubstr("mount at /loop: too many levels of symbolic links"));
  Forget();
  inner.set_target("/up");
  EXPECT_EQ(FailureOf("true"), "mount at /up: it leads to /, which cannot be replaced");
}

TEST_P(MountsTest, AVolumeInMemoryEndsWithItsLastContainer) {
  AddData();
  auto& options = *AddMount(pb::Mount::VOLUME, "data", "/data")
                       .mutable_volume_options()
                       ->mutable_driver_config()
                       ->mutable_options();
  options["type"] = "tmpfs";
  options["device"] = "tmpfs";
  AddMount(pb::Mount::VOLUME, "data", "/again");
  EXPECT_EQ(OutputOf("echo more >> /data/file; cat /again/file"), "image\nmore\n");
  Forget();
  EXPECT_EQ(OutputOf("cat /data/file"), "image\n");
}

TEST_P(MountsTest, AnImageCannotRedirectWhatTheRuntimeMounts) {
  const std::string layer = rig_.AddLayer();
  std::filesystem::create_directory(layer + "/etc");
  std::filesystem::create_symlink("../run/resolve/resolv.conf", layer + "/etc/resolv.conf");
  std::filesystem::create_symlink("/etc", layer + "/proc");
  std::filesystem::create_symlink("/proc", layer + "/data");
  std::filesystem::create_symlink("/proc/sys", layer + "/dangling");
  EXPECT_EQ(OutputOf("stat -c %F /proc; test -L /etc/resolv.conf || readlink /etc/mtab"),
            "directory\n/proc/mounts\n");
  for (const std::string volume : {"/data", "/dangling", "/proc/sys", "/dev"}) {
    Forget();
    config().volumes = {volume};
    EXPECT_EQ(FailureOf("true"),
              "mount at " + volume + ": a volume cannot be at /, /dev or in /proc");
  }
}

TEST_P(MountsTest, BindMountsNestAndReplaceTheUsualOnes) {
  WriteText(rig_.folder() + "/outer/inner", "covered\n");
  WriteText(rig_.folder() + "/file", "file\n");
  AddMount(pb::Mount::BIND, rig_.folder() + "/file", "/mnt/inner");
  AddMount(pb::Mount::BIND, rig_.folder() + "/outer", "/mnt").set_readonly(true);
  AddMount(pb::Mount::BIND, rig_.folder() + "/file", "/etc/hosts");
  AddMount(pb::Mount::TMPFS, "", "/dev/shm").mutable_tmpfs_options()->set_size_bytes(1 << 20);
  EXPECT_EQ(OutputOf("cat /mnt/inner /etc/hosts; touch /mnt/x || echo refused; grep -c ' /dev/shm "
                     ".*size=1024k' /proc/mounts"),
            "file\nfile\nrefused\n1\n");
  Forget();
  AddMount(pb::Mount::BIND, "/no/such/folder", "/x");
  EXPECT_EQ(FailureOf("true"), "invalid bind mount source, source path not found: /no/such/folder");
}

TEST_P(MountsTest, LaterMountsPropagateAsTheBindMountSays) {
  using Bind = pb::Mount::BindOptions;
  const std::string source = rig_.folder() + "/source";
  std::filesystem::create_directory(source);
  container().add_capability_add("SYS_ADMIN");
  Bind& options = *AddMount(pb::Mount::BIND, source, "/mnt").mutable_bind_options();
  // Finds whether the host's mount reaches the container, and the container's mount the host.
  const auto directions = [&](Bind::Propagation propagation) {
    options.set_propagation(propagation);
    EXPECT_EQ(mount("tmpfs", source.c_str(), "tmpfs", 0, ""), 0);
    EXPECT_EQ(mount("", source.c_str(), "", MS_SHARED, ""), 0);
    MakeShell(R"(cd /mnt; mkdir in out; mount -t tmpfs none out; touch out/file started
        until [ -e mounted ]; do sleep 0.02; done; ls in)");
    EXPECT_TRUE(StartUp().status.ok());
    EXPECT_TRUE(
        supervisor::Eventually([&] { return std::filesystem::exists(source + "/started"); }));
    const bool out = std::filesystem::exists(source + "/out/file");
    EXPECT_EQ(mount("tmpfs", (source + "/in").c_str(), "tmpfs", 0, ""), 0);
    WriteText(source + "/in/file", "");
    WriteText(source + "/mounted", "");
    EXPECT_TRUE(Run(&Controller::Wait).status.ok());
    const bool in = Output() == "file\n";
    Forget();
    EXPECT_EQ(umount2(source.c_str(), MNT_DETACH), 0);
    return std::pair(in, out);
  };
  EXPECT_EQ(directions(Bind::RPRIVATE), std::pair(false, false));
  EXPECT_EQ(directions(Bind::RSLAVE), std::pair(true, false));
  EXPECT_EQ(directions(Bind::RSHARED), std::pair(true, true));
}

TEST_P(MountsTest, SecretsAndConfigsAreFilesInMemory) {
  dependencies_->payloads = {{"s", "password\n"}, {"c", "#!/bin/sh\necho script\n"}};
  auto& secret = *container().add_secrets();
  secret.set_secret_id("s");
  secret.mutable_file()->set_name("db");
  secret.mutable_file()->set_uid("33");
  secret.mutable_file()->set_mode(0400);
  auto& script = *container().add_configs();
  script.set_config_id("c");
  script.mutable_file()->set_name("/opt/start");
  script.mutable_file()->set_mode(0555);
  EXPECT_EQ(OutputOf("cd /run/secrets; cat db; stat -c '%u %a' db; stat -fc %T db; echo x > db || "
                     "echo refused; /opt/start"),
            "password\n33 400\ntmpfs\nrefused\nscript\n");
  EXPECT_TRUE(std::filesystem::is_empty(rig_.TaskFile("bundle")));
}

// Starts the kernel's NFS server. Its caches are filled by hand, so it needs no daemon.
constexpr const char* kServeNfs = R"sh(
  set -e
  modprobe nfsd
  mount -t nfsd nfsd /proc/fs/nfsd
  cd /proc/fs/nfsd
  echo 10 > nfsv4gracetime
  echo "-3" > versions
  echo "tcp 2049" > portlist
  echo 2 > threads
  expiry=$(($(date +%s) + 3600))
  cd /proc/net/rpc
  echo "nfsd 127.0.0.1 $expiry clients" > auth.unix.ip/channel
  # The flags: any client port, no subtree check, and the file system's number, which is 0.
  echo "clients $1 $expiry $((0x2402)) 65534 65534 0" > nfsd.export/channel
  printf '%s\n' "clients 1 \\x00000000 $expiry $1" > nfsd.fh/channel
)sh";

class NfsTest : public MountsTest {};
INSTANTIATE_TEST_SUITE_P(DebiansKernel, NfsTest, testing::Values("crun"));

TEST_P(NfsTest, AVolumeLiesOnTheServerAndIsFilledFromTheImage) {
  AddData();
  const std::string exported = rig_.folder() + "/exported";
  std::filesystem::create_directories(exported + "/data");
  const test::Finished served = test::Execute({"sh", "-c", kServeNfs, "sh", exported});
  ASSERT_EQ(served.code, 0) << served.err;
  auto& options = *AddMount(pb::Mount::VOLUME, "data", "/data")
                       .mutable_volume_options()
                       ->mutable_driver_config()
                       ->mutable_options();
  options["type"] = "nfs";
  options["o"] = "addr=127.0.0.1,nfsvers=4,soft,rw";
  options["device"] = ":/data";
  EXPECT_EQ(OutputOf("stat -fc %T /data; stat -c %u:%g /data; echo more >> /data/file"),
            "nfs\n33:44\n");
  EXPECT_EQ(ReadText(exported + "/data/file"), "image\nmore\n");
  Forget();
  options["device"] = ":/missing";
  EXPECT_EQ(FailureOf("true"),
            "mount at /data: cannot mount :/missing as type nfs: No such file or directory");
}

}  // namespace
}  // namespace swarm::executor_oci
