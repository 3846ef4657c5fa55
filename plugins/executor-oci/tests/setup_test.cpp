// Tests the setup of a task and its image, refused tasks, and seccomp profiles.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <random>

#include "container_setup.h"
#include "seccomp_compiler.h"
#include "seccomp_profile.h"
#include "supervisor/system.h"

namespace swarm::executor_oci {
namespace {

using Strings = std::vector<std::string>;

class ContainerSetupTest : public testing::Test {
 protected:
  ContainerSetupTest() {
    rules_.permissions.capabilities = ~std::uint64_t{0};
    task_.set_id("t1");
    container().set_image("app");
  }
  pb::ContainerSpec& container() { return *task_.mutable_spec()->mutable_container(); }
  std::string Refusal() { return CheckContainerTask(task_, rules_, {}).message(); }
  supervisor::NodeRules rules_;
  pb::Task task_;
};

TEST_F(ContainerSetupTest, TheCommandIsComposedAsByAnEngine) {
  images::ImageConfig image;
  image.entrypoint = {"entry"};
  image.cmd = {"cmd"};
  const auto command = [&](const Strings& own, const Strings& args) {
    container().mutable_command()->Assign(own.begin(), own.end());
    container().mutable_args()->Assign(args.begin(), args.end());
    return SetUpContainer(WithImageDefaults(task_, image), rules_)->plan.command;
  };
  EXPECT_EQ(command({}, {}), (Strings{"entry", "cmd"}));
  EXPECT_EQ(command({}, {"arg"}), (Strings{"entry", "arg"}));
  EXPECT_EQ(command({"own"}, {}), Strings{"own"});
  EXPECT_EQ(command({""}, {"arg"}), Strings{"arg"});
  (*container().mutable_labels())["swarm.container.entrypoint"] = "none";
  EXPECT_EQ(command({}, {}), Strings{"cmd"});
  EXPECT_EQ(command({}, {"arg"}), Strings{"arg"});
}

TEST_F(ContainerSetupTest, TheServiceCanTurnOffTheImagesHealthCheck) {
  images::ImageConfig image;
  image.healthcheck.emplace().add_test("CMD");
  image.healthcheck->add_test("check");
  image.stop_signal = "SIGRTMIN+3";
  const auto run_settings = [&] {
    return SetUpContainer(WithImageDefaults(task_, image), rules_)->run_settings;
  };
  EXPECT_TRUE(run_settings().health);
  EXPECT_EQ(run_settings().stop_signal, 37);
  container().mutable_healthcheck()->add_test("NONE");
  EXPECT_FALSE(run_settings().health);
}

TEST_F(ContainerSetupTest, RefusesWithTheReason) {
  const pb::Task plain = task_;
  const auto expect = [&](const std::string& part) {
    EXPECT_THAT(Refusal(), testing::HasSubstr(part));
    task_ = plain;
  };
  EXPECT_EQ(Refusal(), "");
  for (const char* name :
       {"vm.swappiness", "kernel.core_pattern", "net.a/../../kernel/core_pattern"}) {
    (*container().mutable_sysctls())[name] = "1";
    expect("is not in a separate kernel namespace");
  }
  (*container().mutable_sysctls())["net.ipv4.ip_forward"] = "1";
  task_.add_networks()->mutable_network()->mutable_spec()->mutable_annotations()->set_name("host");
  expect("not allowed on the network host");
  task_.add_networks()->mutable_network()->mutable_spec()->mutable_annotations()->set_name("shop");
  expect("cannot connect a container to network \"shop\"; add `network: {use: overlay}`");
  task_.mutable_endpoint()->add_ports()->set_publish_mode(pb::PortConfig::HOST);
  expect("cannot publish a container's ports");
  (*container().mutable_labels())["swarm.gpus"] = "all";
  expect("does not allow tasks to have gpus");
  container().set_dir("relative");
  expect("must be an absolute path");
  container().mutable_privileges()->mutable_seccomp()->set_mode(
      pb::Privileges::SeccompOpts::CUSTOM);
  expect("the seccomp profile is invalid");
}

TEST(SeccompTest, RulesDependOnCapabilitiesArchitectureAndKernel) {
  const std::string profile =
      R"({"defaultAction": "SCMP_ACT_ERRNO", "listenerPath": "/run/x", "syscalls": [
      {"name": "always", "action": "A", "args": null, "includes": null},
      {"names": ["with"], "action": "A", "includes": {"caps": ["CAP_BPF"]}},
      {"names": ["without"], "action": "A", "excludes": {"caps": ["CAP_BPF"]}},
      {"names": ["foreign"], "action": "A", "includes": {"arches": ["vax"]}},
      {"names": ["future"], "action": "A", "includes": {"minKernel": "999.0"}}]})";
  const auto with = [](const std::string& name) {
    return R"({"defaultAction":"SCMP_ACT_ERRNO","syscalls":[{"action":"A","names":["always"]},{"action":"A","names":[")" +
           name + R"("]}]})";
  };
  EXPECT_EQ(*CustomSeccomp(profile, {}), with("without"));
  EXPECT_EQ(*CustomSeccomp(profile, {"CAP_BPF"}), with("with"));
}

TEST(SeccompTest, TheDefaultFilterIsCompiledAndUnusualOnesAreLeftToTheRuntime) {
  const std::string profile = supervisor::ReadWhole("/usr/share/containers/seccomp.json");
  EXPECT_GT(CompileSeccomp(*DefaultSeccomp(profile, {})).size(), 1000u);
  EXPECT_EQ(CompileSeccomp(R"({"defaultAction": "SCMP_ACT_LOG", "syscalls": []})"), "");
  EXPECT_EQ(CompileSeccomp(R"({"defaultAction": "SCMP_ACT_ALLOW", "syscalls": [7]})"), "");
}

TEST(SeccompTest, DamagedProfilesAreRefusedOrRead) {
  EXPECT_THAT(
      CustomSeccomp(std::string(200'000, '[') + std::string(200'000, ']'), {}).status().message(),
      testing::HasSubstr("nested deeper than"));
  EXPECT_THAT(CustomSeccomp(std::string(kLargestSeccompProfile + 1, ' '), {}).status().message(),
              testing::HasSubstr("larger than 1 MiB"));
  const std::string good = supervisor::ReadWhole("/usr/share/containers/seccomp.json");
  ASSERT_TRUE(DefaultSeccomp(good, {}).ok());
  const Strings values = {"null", "1e999", "-1", "[]", "{}", "\"\xff\"", "[[1]]", "\"x\"", "true"};
  std::mt19937 random(1);
  int refused = 0;
  for (int round = 0; round < 200; ++round) {
    // Replace a random key's value. The old value moves to the key "old", so the JSON stays valid.
    std::string text = good;
    const std::size_t colon = text.find("\":", random() % text.size());
    if (colon != std::string::npos)
      text.insert(colon + 2, values[random() % values.size()] + ",\"old\":");
    const Status status = DefaultSeccomp(text, {}).status();
    EXPECT_TRUE(status.ok() || status.code() == Code::kInvalidArgument) << status;
    refused += status.ok() ? 0 : 1;
  }
  EXPECT_GT(refused, 20);
  EXPECT_LT(refused, 200);
}

}  // namespace
}  // namespace swarm::executor_oci
