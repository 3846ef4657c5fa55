// A container's file system: layers, mounts, volumes, secrets and configs.
#include <gmock/gmock.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include "oci_rig.h"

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

TEST_P(MountsTest, AnImageCannotRedirectWhatTheRuntimeMounts) {
  const std::string layer = rig_.AddLayer();
  std::filesystem::create_directory(layer + "/etc");
  std::filesystem::create_symlink("../run/resolve/resolv.conf", layer + "/etc/resolv.conf");
  std::filesystem::create_symlink("/etc", layer + "/proc");
  std::filesystem::create_symlink("/proc", layer + "/data");
  EXPECT_EQ(OutputOf("stat -c %F /proc; test -L /etc/resolv.conf || readlink /etc/mtab"),
            "directory\n/proc/mounts\n");
  for (const std::string volume : {"/data", "/proc/sys", "/dev"}) {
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

}  // namespace
}  // namespace swarm::executor_oci
