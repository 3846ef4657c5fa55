#include <gtest/gtest.h>

#include <functional>
#include <string>
#include <vector>

#include "privileges/grant.h"

namespace swarm::privileges {
namespace {

std::vector<std::string> Texts(const Result<std::vector<Asked>>& asked) {
  EXPECT_TRUE(asked.ok()) << asked.status();
  std::vector<std::string> out;
  if (!asked.ok()) return out;
  for (const Asked& one : *asked) out.push_back(one.ToString());
  return out;
}
using Strings = std::vector<std::string>;

pb::ServiceSpec Plain() {
  pb::ServiceSpec spec;
  spec.mutable_annotations()->set_name("web");
  spec.mutable_task()->mutable_container()->set_image("busybox");
  return spec;
}

void SetLabel(pb::ServiceSpec* spec, const char* label, const char* value) {
  (*spec->mutable_annotations()->mutable_labels())[label] = value;
}

void AddBind(pb::ServiceSpec* spec, const std::string& source) {
  auto* mount = spec->mutable_task()->mutable_container()->add_mounts();
  mount->set_type(pb::Mount::BIND);
  mount->set_source(source);
}

TEST(Pattern, StarsAndQuestionMarks) {
  EXPECT_TRUE(Fits("*", ""));
  EXPECT_TRUE(Fits("/dev/tty*", "/dev/ttyUSB0"));
  EXPECT_TRUE(Fits("a*b*c", "aXbbXbc"));
  EXPECT_TRUE(Fits("web-?", "web-1"));
  EXPECT_FALSE(Fits("web-?", "web-"));
  EXPECT_FALSE(Fits("a*b", "abc"));
  EXPECT_FALSE(Fits("", "a"));
  // Naive matching would take ages.
  EXPECT_FALSE(Fits("*a*a*a*a*a*a*a*a*a*a*b", std::string(2000, 'a')));
}

TEST(Grants, AreParsed) {
  for (const char* good : {"all", "privileged", "gpus", "device", "device:/dev/*", "mount:/srv/*",
                           "capability:NET_ADMIN", "host-network"})
    EXPECT_TRUE(ParseGrant(good).ok()) << good;
  for (const char* bad : {"", "root", "device:", "privileged:yes", "Device", "gpus:1"}) {
    const Status status = ParseGrant(bad).status();
    EXPECT_EQ(status.code(), Code::kInvalidArgument) << bad;
    EXPECT_NE(status.message().find("device:/dev/ttyUSB*"), std::string::npos) << status;
  }
}

TEST(Grants, MatchOnlyTheirKindAndPattern) {
  const Asked usb{Kind::kDevice, "/dev/ttyUSB0"};
  EXPECT_TRUE(ParseGrant("all")->Permits(usb));
  EXPECT_TRUE(ParseGrant("device")->Permits(usb));
  EXPECT_TRUE(ParseGrant("device:/dev/tty*")->Permits(usb));
  EXPECT_FALSE(ParseGrant("device:/dev/ttyUSB")->Permits(usb));
  EXPECT_FALSE(ParseGrant("privileged")->Permits(usb));
  EXPECT_FALSE(ParseGrant("mount:/dev/*")->Permits(usb));
}

TEST(Asked, ListsEverythingOnce) {
  pb::ServiceSpec spec = Plain();
  EXPECT_EQ(Texts(AskedBy(spec, nullptr)), Strings{});
  SetLabel(&spec, "swarm.privileged", "true");
  SetLabel(&spec, "swarm.devices", "/dev/a,/dev/a:/dev/b");
  SetLabel(&spec, "swarm.gpus", "all");
  auto* container = spec.mutable_task()->mutable_container();
  for (const char* name : {"CAP_NET_ADMIN", "net_admin"}) container->add_capability_add(name);
  AddBind(&spec, "/srv/data/");
  container->add_mounts()->set_type(pb::Mount::TMPFS);
  spec.mutable_task()->add_networks()->set_target("host");
  EXPECT_EQ(Texts(AskedBy(spec, nullptr)),
            (Strings{"privileged", "device:/dev/a", "gpus", "capability:NET_ADMIN",
                     "mount:/srv/data", "host-network"}));
}

// The engine's own volumes can be folders of the node, too.
TEST(Asked, FindsFoldersBehindVolumes) {
  pb::ServiceSpec spec = Plain();
  auto* mount = spec.mutable_task()->mutable_container()->add_mounts();
  mount->set_type(pb::Mount::VOLUME);
  mount->set_source("data");
  EXPECT_EQ(Texts(AskedBy(spec, nullptr)), Strings{});
  auto* driver = mount->mutable_volume_options()->mutable_driver_config();
  (*driver->mutable_options())["o"] = "bind";
  (*driver->mutable_options())["device"] = "/etc";
  EXPECT_EQ(Texts(AskedBy(spec, nullptr)), Strings{"mount:/etc"});
  driver->clear_options();
  driver->mutable_options()->insert({{"type", "nfs"}, {"o", "addr=nas"}, {"device", ":/export"}});
  EXPECT_EQ(Texts(AskedBy(spec, nullptr)), Strings{})
      << "an NFS export is not a folder of the node";
}

TEST(Asked, VolumesThatMayExposeTheNodesFilesNeedTheMountPermission) {
  const auto asked = [](const char* type, const char* device, const char* options) {
    pb::Driver driver;
    driver.mutable_options()->insert({{"type", type}, {"device", device}, {"o", options}});
    const auto one = AskedByVolume(driver);
    return one ? one->ToString() : "";
  };
  EXPECT_EQ(asked("none", "etc", "bind"), "mount");
  EXPECT_EQ(asked("overlay", "/srv/a", "lowerdir=/etc:/opt"), "mount");
  EXPECT_EQ(asked("devtmpfs", "/srv/a", ""), "mount");
  EXPECT_EQ(asked("proc", "proc", ""), "mount");
  EXPECT_EQ(asked("nfs", "/etc", "ro,rbind"), "mount:/etc");
  EXPECT_EQ(asked("nfs", "/etc", "{{.Service.Labels.o}}"), "mount");
  EXPECT_EQ(asked("ext4", "/dev/sdb1", "noatime"), "mount:/dev/sdb1");
  EXPECT_EQ(asked("cifs", "//nas/share", "username=a"), "");
  EXPECT_EQ(asked("tmpfs", "tmpfs", "size=1m"), "");
}

TEST(Asked, TmpfsOptionsThatBindMoveOrRemountNeedTheMountPermission) {
  const auto asked = [](const char* options) {
    pb::ServiceSpec spec = Plain();
    auto* mount = spec.mutable_task()->mutable_container()->add_mounts();
    mount->set_type(pb::Mount::TMPFS);
    mount->mutable_tmpfs_options()->set_options(options);
    return Texts(AskedBy(spec, nullptr));
  };
  EXPECT_EQ(asked("exec,nr_inodes=9"), Strings{});
  for (const char* options : {"rbind", "ro,remount", "move", R"([["\u0062ind"]])"}) {
    EXPECT_EQ(asked(options), Strings{"mount"}) << options;
  }
}

TEST(Asked, NamesProfilesExecutorsDriversAndTheViewersSocket) {
  pb::ServiceSpec spec = Plain();
  auto& privileges = *spec.mutable_task()->mutable_container()->mutable_privileges();
  privileges.set_no_new_privileges(true);
  SetLabel(&spec, "swarm.executor", "oci");
  EXPECT_EQ(Texts(AskedBy(spec, nullptr)), Strings{});
  privileges.mutable_seccomp()->set_mode(pb::Privileges::SeccompOpts::UNCONFINED);
  SetLabel(&spec, "swarm.executor", "process");
  SetLabel(&spec, "swarm.docker-socket", "viewer");
  AddBind(&spec, "/var/run/docker.sock");
  pb::Driver& log = *spec.mutable_task()->mutable_log_driver();
  log.set_name("syslog");
  (*log.mutable_options())["syslog-address"] = "unix:///run/any";
  const auto asked = AskedBy(spec, nullptr);
  ASSERT_EQ(Texts(asked),
            (Strings{"viewer-socket", "security-profile", "executor:process", "driver:syslog"}));
  EXPECT_TRUE(ParseGrant("mount:/var/run/docker.sock")->Permits(asked->front()));
  EXPECT_FALSE(ParseGrant("mount:/srv/*")->Permits(asked->front()));
}

TEST(Asked, UnpredictableValuesNeedAGrantWithoutAPattern) {
  for (const std::string& source : Strings{"/srv/{{.Node.Hostname}}", "/srv/../etc", "/srv/..",
                                           "/srv/.", "/srv/./", std::string("/srv/..") + '\0'}) {
    pb::ServiceSpec spec = Plain();
    AddBind(&spec, source);
    const auto asked = AskedBy(spec, nullptr);
    ASSERT_TRUE(asked.ok());
    ASSERT_EQ(asked->size(), 1U);
    EXPECT_FALSE(ParseGrant("mount:/srv/*")->Permits(asked->front())) << source;
    EXPECT_TRUE(ParseGrant("mount")->Permits(asked->front())) << source;
  }
  pb::ServiceSpec spec = Plain();
  spec.mutable_task()->mutable_container()->add_capability_add("ALL");
  EXPECT_FALSE(ParseGrant("capability:A*")->Permits(AskedBy(spec, nullptr)->front()));
}

TEST(NewlyAsked, StoredServicesKeepTheirPermissions) {
  pb::ServiceSpec stored = Plain();
  SetLabel(&stored, "swarm.privileged", "true");
  pb::ServiceSpec spec = stored;
  EXPECT_EQ(Texts(NewlyAskedBy(spec, nullptr, nullptr)), Strings{"privileged"});
  EXPECT_EQ(Texts(NewlyAskedBy(spec, &stored, nullptr)), Strings{});
  spec.mutable_replicated()->set_replicas(7);
  SetLabel(&spec, "team", "home");
  spec.mutable_task()->mutable_resources()->mutable_limits()->set_memory_bytes(1 << 30);
  spec.mutable_task()->mutable_placement()->add_constraints("node.labels.a==b");
  EXPECT_EQ(Texts(NewlyAskedBy(spec, &stored, nullptr)), Strings{})
      << "an unrelated change needs no new permission";
  SetLabel(&spec, "swarm.devices", "/dev/a");
  EXPECT_EQ(Texts(NewlyAskedBy(spec, &stored, nullptr)), Strings{"device:/dev/a"});
}

// Otherwise anybody who may change a service could run any program with its permissions.
TEST(NewlyAsked, AnotherProgramNeedsItsOwnPermission) {
  pb::ServiceSpec stored = Plain();
  SetLabel(&stored, "swarm.privileged", "true");
  const auto asks = [&stored](const std::function<void(pb::ContainerSpec*)>& change) {
    pb::ServiceSpec spec = stored;
    change(spec.mutable_task()->mutable_container());
    return !Texts(NewlyAskedBy(spec, &stored, nullptr)).empty();
  };
  EXPECT_TRUE(asks([](pb::ContainerSpec* c) { c->set_image("other"); }));
  EXPECT_TRUE(asks([](pb::ContainerSpec* c) { c->add_args("-x"); }));
  EXPECT_TRUE(asks([](pb::ContainerSpec* c) { c->add_env("LD_PRELOAD=/x"); }));
  EXPECT_TRUE(asks([](pb::ContainerSpec* c) { c->add_mounts()->set_target("/bin"); }));
  EXPECT_TRUE(asks([](pb::ContainerSpec* c) { c->mutable_healthcheck()->add_test("x"); }));
  EXPECT_FALSE(asks([](pb::ContainerSpec* c) { (*c->mutable_labels())["a"] = "b"; }));
  EXPECT_FALSE(asks([](pb::ContainerSpec* c) { c->mutable_stop_grace_period()->set_seconds(3); }));
}

// A leader that is a Docker Engine checks no labels.
TEST(NewlyAsked, AStoredMalformedLabelDoesNotBlockUpdates) {
  pb::ServiceSpec stored = Plain();
  SetLabel(&stored, "swarm.gpus", "some");
  pb::ServiceSpec spec = stored;
  spec.mutable_replicated()->set_replicas(7);
  EXPECT_EQ(Texts(NewlyAskedBy(spec, &stored, nullptr)), Strings{});
  SetLabel(&spec, "swarm.gpus", "many");
  EXPECT_FALSE(NewlyAskedBy(spec, &stored, nullptr).ok());
}

}  // namespace
}  // namespace swarm::privileges
