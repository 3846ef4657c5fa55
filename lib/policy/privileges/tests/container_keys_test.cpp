#include "privileges/container_keys.h"

#include <gtest/gtest.h>

#include <map>
#include <random>
#include <string>

#include "model/options.h"
#include "privileges/allowance.h"

namespace swarm::privileges {
namespace {

pb::ServiceSpec ServiceWithKeys(const std::map<std::string, std::string>& members) {
  pb::ServiceSpec spec;
  for (const auto& [member, value] : members)
    option::kContainerKey.Set(spec.mutable_annotations()->mutable_labels(), value, member);
  return spec;
}

// Returns the permissions that the service needs, or the error.
std::string PermissionsFor(const pb::ServiceSpec& spec) {
  const auto asked = AskedBy(spec, nullptr);
  if (!asked.ok()) return asked.status().message();
  std::string out;
  for (const Asked& one : *asked) out += (out.empty() ? "" : " ") + one.ToString();
  return out;
}

TEST(ContainerKeysTest, WhatOpensTheHostNeedsAPermission) {
  for (const auto& [member, value, wanted] : {
           std::tuple("pid", "host", "host-namespace:pid"),
           {"ipc", "host", "host-namespace:ipc"},
           {"uts", "host", "host-namespace:uts"},
           {"cgroup", "host", "host-namespace:cgroup"},
           {"cdi_devices", "example.com/dev=a", "device:example.com/dev=a"},
           {"device_cgroup_rules", "c 188:* rw,a 1:3 r", "device:c188:* device:a*:*"},
           {"runtime", "nvidia", "gpus security-profile"},
           {"runtime", "runc", "security-profile"},
           {"userns_mode", "host", "security-profile"},
           {"annotations.com.example.team", "a", "security-profile"},
           {"annotations.run.oci.handler", "", "security-profile capability:SYS_ADMIN"},
           {"cpu_rt_runtime", "950", "capability:SYS_NICE"},
           {"apparmor", "mine", "security-profile"},
           {"systempaths", "unconfined", "security-profile capability:SYS_ADMIN"},
           {"ipc", "none", ""},
           {"cgroup", "private", ""},
           {"cpuset", "0-1,3", ""},
           {"umask", "0", ""},
           {"selinux./data", "Z", ""},
       }) {
    EXPECT_EQ(PermissionsFor(ServiceWithKeys({{member, value}})), wanted) << member;
  }
}

TEST(ContainerKeysTest, AServiceKeepsItsPermissionsOnlyWhileItsOptionsRunTheSameProgram) {
  pb::ServiceSpec stored = ServiceWithKeys({{"pid", "host"}});
  stored.mutable_task()->mutable_container()->set_image("exporter");
  const auto asks_again = [&stored](const std::string& label, const std::string& value) {
    pb::ServiceSpec changed = stored;
    (*changed.mutable_task()->mutable_container()->mutable_labels())[label] = value;
    const auto added = AddedBy(changed, &stored, nullptr);
    return added.ok() && !added->empty() && added->front().kind == Kind::kHostNamespace;
  };
  EXPECT_FALSE(asks_again("team", "a"));
  EXPECT_FALSE(asks_again("swarm.container.cpu_shares", "512"));
  EXPECT_TRUE(asks_again("swarm.container.entrypoint", "none"));
  EXPECT_TRUE(asks_again("swarm.container.runtime", "runc"));
  EXPECT_TRUE(asks_again("swarm.container.selinux./usr/local", "Z"));
  EXPECT_TRUE(asks_again("swarm.copy:/app", "other-files"));
}

TEST(ContainerKeysTest, TheNodeChecksItsOwnList) {
  pb::Task task;
  *task.mutable_service_annotations() = ServiceWithKeys({{"pid", "host"}}).annotations();
  EXPECT_EQ(Allowance().Check(task).code(), Code::kPermissionDenied);
  EXPECT_EQ(Allowance::Parse({"host-namespace:ipc"})->Check(task).code(), Code::kPermissionDenied);
  EXPECT_TRUE(Allowance::Parse({"host-namespace:pid"})->Check(task).ok());
}

TEST(ContainerKeysTest, RefusesMistakesAndContradictions) {
  for (const auto& [member, value] : {std::pair("pdi", "host"),
                                      {"pid", "none"},
                                      {"pid", ""},
                                      {"cpu_shares", "1"},
                                      {"cpu_quota", "-5"},
                                      {"cpuset", "3-1"},
                                      {"cpuset", "0,"},
                                      {"runtime", "../bin/sh"},
                                      {"umask", "8"},
                                      {"cdi_devices", "/dev/null"},
                                      {"device_cgroup_rules", "c 1 rwm"},
                                      {"blkio_config.device_read_bps.sda", "1"},
                                      {"blkio_config.speed./dev/sda", "1"},
                                      {"annotations.", "1"}}) {
    EXPECT_NE(WhyInvalidContainerKey(member, value), "") << member << "=" << value;
  }
  EXPECT_TRUE(PermissionsFor(ServiceWithKeys({{"uts", "host"}, {"domainname", "a"}}))
                  .contains("excludes hostname"));
  pb::ServiceSpec spec = ServiceWithKeys({{"cpu_quota", "5000"}});
  spec.mutable_task()->mutable_resources()->mutable_limits()->set_nano_cpus(1);
  EXPECT_TRUE(PermissionsFor(spec).contains("excludes cpu_period"));
  spec = ServiceWithKeys({{"ipc", "host"}});
  (*spec.mutable_task()->mutable_container()->mutable_sysctls())["kernel.shmmax"] = "1";
  EXPECT_TRUE(PermissionsFor(spec).contains("would change the node"));
}

TEST(ContainerKeysTest, ADamagedRuleIsRefusedOrReadsBackAsWritten) {
  std::mt19937 random(1);
  constexpr std::string_view kLetters = "abc rwm*:,-/=019";
  for (int i = 0; i < 20'000; ++i) {
    std::string text = "c 10:* rw";
    for (int edits = 0; edits < 2; ++edits)
      text.replace(random() % text.size(), random() % 2, 1, kLetters[random() % kLetters.size()]);
    for (const char* member : {"cpuset", "cdi_devices", "umask"})
      (void)WhyInvalidContainerKey(member, text);
    const auto labelled = ReadLabels(ServiceWithKeys({{"device_cgroup_rules", text}}));
    if (!labelled.ok()) continue;
    const std::string written = labelled->keys.device_rules.at(0).ToString();
    EXPECT_EQ(WhyInvalidContainerKey("device_cgroup_rules", written), "") << text;
  }
}

}  // namespace
}  // namespace swarm::privileges
