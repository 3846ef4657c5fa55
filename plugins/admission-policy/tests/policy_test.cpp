#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>

#include "fakes/instance_context.h"
#include "kit/caller.h"
#include "policy.h"
#include "swarm/plugin.h"
#include "swarm/simulation.h"

extern "C" const swarm::PluginDescriptor swarm_plugin_admission_policy;

namespace swarm::admission_policy {
namespace {

// A fake call. By default it arrives on the leader's local socket.
class Call final : public CallContext {
 public:
  const std::string& method() const noexcept override { return text; }
  Listener listener() const noexcept override { return from; }
  const std::optional<Identity>& caller() const noexcept override { return identity; }
  const std::string& remote_address() const noexcept override { return text; }
  const Metadata& metadata() const noexcept override { return values; }
  std::optional<SteadyTime> deadline() const noexcept override { return std::nullopt; }
  void OnCancel(Function<void()>) noexcept override {}
  bool cancelled() const noexcept override { return false; }

  std::string text = "@";
  Listener from = Listener::kLocal;
  std::optional<Identity> identity = Identity{"leader", "cluster", {"swarm-manager"}};
  Metadata values;
};

pb::ServiceSpec Asking(const std::string& name, const std::string& label,
                       const std::string& value) {
  pb::ServiceSpec spec;
  spec.mutable_annotations()->set_name(name);
  (*spec.mutable_annotations()->mutable_labels())[label] = value;
  spec.mutable_task()->mutable_container()->set_image("busybox");
  return spec;
}

Policy Parsed(const std::vector<std::string>& rules,
              const std::vector<std::string>& restricted = {}) {
  auto policy = Policy::Parse(rules, restricted);
  EXPECT_TRUE(policy.ok()) << policy.status();
  return policy.ok() ? *std::move(policy) : Policy();
}

Status Check(const Policy& policy, const pb::ServiceSpec& spec, const CallContext& call = Call()) {
  return policy.Check({spec, nullptr, &call});
}

TEST(Policy, WithoutRulesNobodyGetsMoreThanDockerSwarmGives) {
  const Policy policy = Parsed({});
  pb::ServiceSpec plain = Asking("web", "team", "home");
  auto* container = plain.mutable_task()->mutable_container();
  container->add_capability_add("SYS_ADMIN");
  container->add_mounts()->set_source("/etc");
  plain.mutable_task()->add_networks()->set_target("host");
  EXPECT_TRUE(Check(policy, plain).ok());
  EXPECT_EQ(Check(policy, Asking("web", "swarm.privileged", "true")),
            Status(Code::kPermissionDenied,
                   "service web may not have privileged: no rule of the plugin admission-policy "
                   "permits it; a rule that permits it: \"service=web allow=privileged\"\n"
                   "hint: a node must allow it too; if none does, add `allow: [\"privileged\"]` to "
                   "the executor in the node's YAML file, and restart swarmd"));
}

// The rule that the error message proposes must permit the service.
TEST(Policy, TheProposedRuleIsTheMissingOne) {
  pb::ServiceSpec spec = Asking("web", "swarm.devices", "/dev/a,/dev/b");
  (*spec.mutable_annotations()->mutable_labels())["swarm.gpus"] = "all";
  const std::string text = Check(Parsed({}), spec).message();
  const std::size_t begin = text.find('"');
  ASSERT_NE(begin, std::string::npos) << text;
  const std::string rule = text.substr(begin + 1, text.find('"', begin + 1) - begin - 1);
  EXPECT_EQ(rule, "service=web allow=device:/dev/a,device:/dev/b,gpus");
  EXPECT_TRUE(Check(Parsed({rule}), spec).ok());
}

TEST(Policy, RulesNameServices) {
  const Policy policy = Parsed(
      {"service=vpn-* allow=device:/dev/net/*", "label=team=home label=trusted allow=privileged"});
  EXPECT_TRUE(Check(policy, Asking("vpn-1", "swarm.devices", "/dev/net/tun")).ok());
  EXPECT_FALSE(Check(policy, Asking("vpn-1", "swarm.devices", "/dev/sda")).ok());
  EXPECT_FALSE(Check(policy, Asking("web", "swarm.devices", "/dev/net/tun")).ok());
  pb::ServiceSpec spec = Asking("web", "swarm.privileged", "true");
  auto& labels = *spec.mutable_annotations()->mutable_labels();
  labels["team"] = "home";
  EXPECT_FALSE(Check(policy, spec).ok()) << "both labels are needed";
  labels["trusted"] = "";
  EXPECT_TRUE(Check(policy, spec).ok());
  labels["team"] = "work";
  EXPECT_FALSE(Check(policy, spec).ok());
}

TEST(Policy, ARefusalQuotesOnlyARuleForARefusedPrivilege) {
  const pb::ServiceSpec spec = Asking("web", "swarm.devices", "/dev/a,/dev/b");
  std::vector<std::string> rules = {"from=grant:ci allow=device:/dev/b", "allow=device:/dev/b"};
  const Status refused = Check(Parsed(rules), spec);
  EXPECT_FALSE(refused.ok());
  EXPECT_EQ(refused.message().find("to others"), std::string::npos) << refused;
  rules.emplace_back("from=grant:ci allow=device:/dev/a");
  EXPECT_NE(Check(Parsed(rules), spec).message().find(rules.back()), std::string::npos);
}

TEST(Policy, RulesNameCallers) {
  const pb::ServiceSpec spec = Asking("web", "swarm.privileged", "true");
  Call at_leader;
  Call at_other;  // on the local socket of another manager
  at_other.from = Listener::kRemote;
  at_other.identity->node_id = "other";
  at_other.values = {{"redirect", "@"}};
  Call manager = at_other;  // the other manager itself
  manager.values.clear();
  Call worker = at_other;
  worker.identity->roles = {"swarm-worker"};
  const Policy socket = Parsed({"from=socket allow=privileged"});
  const Policy automation = Parsed({"from=automation allow=privileged"});
  EXPECT_TRUE(automation.Check({spec, nullptr, nullptr}).ok());
  EXPECT_FALSE(socket.Check({spec, nullptr, nullptr}).ok());
  EXPECT_FALSE(Check(automation, spec, at_leader).ok());
  EXPECT_TRUE(Check(socket, spec, at_leader).ok());
  EXPECT_TRUE(Check(socket, spec, at_other).ok());
  EXPECT_FALSE(Check(socket, spec, manager).ok());
  EXPECT_FALSE(Check(socket, spec, worker).ok()) << "a worker's metadata is not trusted";
  EXPECT_FALSE(socket.Check({spec, nullptr, nullptr}).ok());
  const Policy node = Parsed({"from=node:other allow=privileged"});
  EXPECT_TRUE(Check(node, spec, at_other).ok());
  EXPECT_FALSE(Check(node, spec, at_leader).ok());
  const Policy role = Parsed({"from=role:swarm-manager allow=privileged"});
  EXPECT_TRUE(Check(role, spec, manager).ok());
  EXPECT_FALSE(Check(role, spec, worker).ok());
  EXPECT_NE(Check(role, spec, worker).message().find("to this caller, only \"from=role:"),
            std::string::npos);
}

TEST(Policy, RulesForNodesDoNotApplyToClientsOfAGateway) {
  const pb::ServiceSpec spec = Asking("web", "swarm.privileged", "true");
  Call certificate;
  access::NameCaller({access::Caller::Kind::kCertificate, "ci", "10.0.0.9:1"}, &certificate.values);
  Call grant;
  access::NameCaller({access::Caller::Kind::kGrant, "ci", "10.0.0.9:1"}, &grant.values);
  const Policy nodes = Parsed(
      {"from=socket allow=all", "from=node:leader allow=all", "from=role:swarm-manager allow=all"});
  EXPECT_FALSE(Check(nodes, spec, certificate).ok());
  EXPECT_FALSE(Check(nodes, spec, grant).ok());
  EXPECT_TRUE(Check(Parsed({"from=certificate:ci allow=all"}), spec, certificate).ok());
  EXPECT_FALSE(Check(Parsed({"from=certificate:ci allow=all"}), spec, grant).ok());
  EXPECT_TRUE(Check(Parsed({"from=grant:ci allow=all"}), spec, grant).ok());
  EXPECT_FALSE(Check(Parsed({"from=grant:ci allow=all"}), spec, certificate).ok());
}

TEST(Policy, OnlyARuleThatNamesAGrantHelpsADeployer) {
  const Policy policy = Parsed({"allow=all", "from=grant:ops allow=all",
                                "service=shop_* from=grant:ci allow=network:proxy"});
  const privileges::Asked root{privileges::Kind::kPrivileged, ""};
  const privileges::Asked proxy{privileges::Kind::kNetwork, "proxy"};
  EXPECT_FALSE(policy.PermitsGrant("ci", nullptr, root));
  EXPECT_TRUE(policy.PermitsGrant("ops", nullptr, root));
  EXPECT_FALSE(policy.PermitsGrant("ops", nullptr, proxy));
  EXPECT_TRUE(policy.PermitsGrant("ci", nullptr, proxy));
  EXPECT_TRUE(policy.PermitsGrant("ci", &Asking("shop_web", "a", "b").annotations(), proxy));
  EXPECT_FALSE(policy.PermitsGrant("ci", &Asking("blog_web", "a", "b").annotations(), proxy));
  EXPECT_FALSE(Policy::Parse({"allow=network:proxy"}, {}).ok());
}

TEST(Policy, AContainerWithoutANameGetsARuleThatWorks) {
  const std::vector<privileges::Asked> asked = {{privileges::Kind::kPrivileged, ""}};
  EXPECT_EQ(Parsed({}).CheckContainer({}, asked, {}).message(),
            "this container may not have privileged: no rule of the plugin admission-policy "
            "permits it; a rule that permits it: \"allow=privileged\"");
  EXPECT_TRUE(Parsed({"allow=privileged"}).CheckContainer({}, asked, {}).ok());
}

TEST(Policy, PrivilegesThatDockerSwarmAllowsCanBeRestricted) {
  const Policy policy = Parsed({"service=db allow=mount:/srv/*,capability:SYS_NICE"},
                               {"mount", "capability", "host-network"});
  pb::ServiceSpec spec = Asking("db", "a", "b");
  auto* container = spec.mutable_task()->mutable_container();
  auto* mount = container->add_mounts();
  mount->set_type(pb::Mount::BIND);
  mount->set_source("/srv/db");
  container->add_capability_add("CAP_SYS_NICE");
  EXPECT_TRUE(Check(policy, spec).ok()) << Check(policy, spec);
  mount->set_source("/etc");
  EXPECT_NE(Check(policy, spec).message().find("mount:/etc"), std::string::npos);
  mount->set_source("/srv/db");
  spec.mutable_task()->add_networks()->set_target("host");
  EXPECT_NE(Check(policy, spec).message().find("host-network"), std::string::npos);
}

// The policy has become stricter since the service was stored.
TEST(Policy, StoredServicesKeepPrivilegesUntilTheImageChanges) {
  const Policy policy = Parsed({});
  const pb::ServiceSpec stored = Asking("web", "swarm.privileged", "true");
  pb::ServiceSpec spec = stored;
  spec.mutable_replicated()->set_replicas(3);
  EXPECT_TRUE(policy.Check({spec, &stored, nullptr}).ok());
  spec.mutable_task()->mutable_container()->set_image("other");
  EXPECT_FALSE(policy.Check({spec, &stored, nullptr}).ok());
}

TEST(Policy, InvalidRulesAreExplained) {
  const auto fault = [](const char* rule) { return Policy::Parse({rule}, {}).status().message(); };
  EXPECT_EQ(fault("service=web"),
            "rule \"service=web\": it permits nothing; add for example allow=privileged");
  EXPECT_NE(fault("services=web allow=all").find("no key \"services\""), std::string::npos);
  EXPECT_NE(fault("web allow=all").find("\"web\" is not of the form key=value"), std::string::npos);
  EXPECT_NE(fault("from=me allow=all").find("from=socket"), std::string::npos);
  EXPECT_NE(fault("allow=root").find("\"root\" is not a permission"), std::string::npos);
  EXPECT_EQ(Policy::Parse({}, {"gpus"}).status().message(),
            "restrict: \"gpus\" is not one of capability, mount, host-network, security-profile, "
            "executor and driver; it always needs a rule");
}

TEST(Plugin, TakesItsRulesFromTheFile) {
  const PluginDescriptor& plugin = swarm_plugin_admission_policy;
  Simulation simulation(1);
  fakes::FakeContext context(simulation.AddMachine("node").runtime());
  const auto create = [&](const fakes::SettingReader::Texts& texts) {
    context.values = fakes::SettingReader::Read({plugin.settings, plugin.setting_count}, texts);
    return plugin.units[0].create(context);
  };
  EXPECT_FALSE(create({{"rules", "[nonsense]"}}).ok());
  auto made = create({{"rules", "[service=web allow=privileged]"}});
  ASSERT_TRUE(made.ok()) << made.status();
  auto* admission = static_cast<Admission*>((*made)->role());
  EXPECT_TRUE(admission->DecidesPrivileges());
  const pb::ServiceSpec good = Asking("web", "swarm.privileged", "true");
  const pb::ServiceSpec bad = Asking("other", "swarm.privileged", "true");
  EXPECT_TRUE(admission->Check({good, nullptr, nullptr}).ok());
  EXPECT_FALSE(admission->Check({bad, nullptr, nullptr}).ok());
}

}  // namespace
}  // namespace swarm::admission_policy
