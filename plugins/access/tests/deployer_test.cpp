// Tests the checks that confine a deployer to its stacks.
#include <gmock/gmock.h>

#include "access/checks.h"
#include "field_table.h"
#include "guard_fixture.h"
#include "swarmd/v1/images.pb.h"
#include "swarmd/v1/task_streams.pb.h"

namespace swarm::access {
namespace {

// `task` and `container` are additional fields of the task spec and the container spec.
std::string SpecText(const std::string& name, const std::string& stack,
                     const std::string& task = "", const std::string& container = "",
                     const std::string& image = "busybox") {
  return "{ annotations " + Annotated(name, stack) + " task { " + task + " container { image: '" +
         image + "' " + container + "} } }";
}

std::string Volume(const std::string& source, const std::string& type = "VOLUME") {
  return "mounts { type: " + type + " source: '" + source + "' target: '/data' }";
}

constexpr const char* kOnce = "replicated_job { max_concurrent: 1 total_completions: 1 }";

// Returns the service shop_run, with the label that `swarmctl run` gives its job.
std::string RunOf(const std::string& original, const std::string& mode,
                  const std::string& container) {
  std::string spec = "{ " + mode + SpecText("shop_run", "shop", "", container).substr(1);
  return spec.insert(spec.find("labels"),
                     "labels { key: 'swarm.run-of' value: '" + original + "' } ");
}

constexpr const char* kBindMount = "mounts { type: BIND source: '/etc' target: '/data' }";

class DeployerTest : public GuardTest {
 protected:
  DeployerTest() {
    Grant("ci", api::Grant::DEPLOYER, {"shop"});
    Grant("eu", api::Grant::DEPLOYER, {"shop_eu"});
    Put(Parsed<pb::Network>("id: 'proxy-id' spec { annotations { name: 'proxy' } }"));
    Put(Parsed<pb::Network>("id: 'blog-net' spec { annotations " + Annotated("blog_net", "blog") +
                            "}"));
    Put(Parsed<pb::Secret>("id: 'blog-key' spec { annotations " + Annotated("blog_key", "blog") +
                           "}"));
    Put(Parsed<pb::Config>("id: 'blog-conf' spec { annotations " + Annotated("blog_conf", "blog") +
                           "}"));
    Put(Parsed<pb::Volume>(
        "id: 'csi' spec { group: 'shop_all' driver { name: 'csi' } annotations " +
        Annotated("shop_csi", "blog") + "}"));
    Put(Parsed<pb::Service>("id: 'blog-web' spec " +
                            SpecText("blog_web", "blog",
                                     "networks { target: 'proxy-id' aliases: 'web' }",
                                     Volume("shop_lent"), "shop-base:2")));
  }

  // Returns "allowed" or the error.
  template <class Request>
  std::string Send(const std::string& method, const std::string& text) {
    const std::string name =
        method.starts_with('/') ? method : "/docker.swarmkit.v1.Control/" + method;
    const Outcome outcome = Call(*ci_, name, Payload::Of(Parsed<Request>(text)));
    return outcome.reached ? "allowed" : outcome.status.message();
  }
  std::string Create(const std::string& task, const std::string& container = "") {
    return Send<pb::CreateServiceRequest>("CreateService",
                                          "spec " + SpecText("shop_web", "shop", task, container));
  }
  std::string Update(const std::string& spec, const std::string& more = "",
                     std::uint64_t ahead = 0) {
    const auto version = store_.Read()->Get<pb::Service>("web")->meta().version().index() + ahead;
    return Send<pb::UpdateServiceRequest>(
        "UpdateService", "service_id: 'web' service_version { index: " + std::to_string(version) +
                             "} spec " + spec + more);
  }

  const std::shared_ptr<Channel> ci_ = As("ci");
};

auto Says(const std::string& text) { return testing::HasSubstr(text); }

TEST_F(DeployerTest, NewNamesMustBeginWithTheStackAndNotShadowAnotherStack) {
  const auto create = [this](const std::string& name, const std::string& stack) {
    return Send<pb::CreateServiceRequest>("CreateService", "spec " + SpecText(name, stack));
  };
  EXPECT_EQ(create("shop_my_web", "shop"), "allowed");
  EXPECT_THAT(create("shop_web", ""), Says("none of the stacks of the grant ci (shop)"));
  EXPECT_THAT(create("blog_db", "shop"), Says("names must begin with the name of their stack"));
  EXPECT_THAT(create("shop_EU_web", "shop"), Says("shop_eu_ belong to another stack"));
  EXPECT_THAT(Create("", std::string("labels { key: '") + kStackLabel + "' value: 'blog' }"),
              Says("of its containers"));
}

TEST_F(DeployerTest, CannotReferToObjectsOfOtherStacks) {
  EXPECT_THAT(Create("networks { target: 'blog-net' }"), Says("network:blog_net"));
  EXPECT_THAT(Create("networks { target: 'blog_net' }"), Says("network blog_net not found"));
  EXPECT_THAT(Create("", "secrets { secret_id: 'blog-key' secret_name: 'shop_key' }"),
              Says("secret:blog_key"));
  EXPECT_THAT(Create("", "configs { config_id: 'blog-conf' }"), Says("config:blog_conf"));
  EXPECT_THAT(Create("resource_references { resource_id: 'blog-key' resource_type: SECRET }"),
              Says("secret:blog_key"));
  EXPECT_THAT(
      Send<pb::CreateServiceRequest>("CreateService", "spec { networks { target: 'blog-net' } " +
                                                          SpecText("shop_web", "shop").substr(1)),
      Says("network:blog_net"));
  for (const char* name : {"blog_data", "data", "shop_eu_data", "shop_lent", "shop_{{.Task.Slot}}",
                           "shop_le{{.Task.Slot}}", "shop_ {{- `eu_data`}}", "shop_le\\t{{- `nt`}}",
                           "{{.Service.Labels.x}}", "shop_{{.Task.Slot}}{{`_x`}}", "shop_/../x"}) {
    EXPECT_THAT(Create("", Volume(name)), Says("allow=volume")) << name;
  }
  for (const char* name : {"", "shop_data", "shop_data-{{.Task.Slot}}",
                           "{{.Service.Name}}-{{.Task.Slot}}", "{{ .Task.Name }}"}) {
    EXPECT_EQ(Create("", Volume(name)), "allowed") << name;
  }
  EXPECT_THAT(Create("", Volume("shop_csi", "CLUSTER")), Says("volume:shop_csi"));
  EXPECT_THAT(Create("", Volume("group:shop_all", "CLUSTER")), Says("volume:shop_csi"));
}

TEST_F(DeployerTest, HostNetworkIsRefusedInBothNetworkFields) {
  Put(Parsed<pb::Network>(
      "id: 'host-id' spec { annotations { name: 'host' } driver_config { name: 'host' } }"));
  const std::string host = "networks { target: 'host-id' } ";
  EXPECT_THAT(Create(host), Says("may not have host-network"));
  EXPECT_THAT(Send<pb::CreateServiceRequest>(
                  "CreateService", "spec { " + host + SpecText("shop_web", "shop").substr(1)),
              Says("may not have host-network"));
}

TEST_F(DeployerTest, AServiceWithTooManyReferencesIsRefused) {
  std::string aliases;
  for (int i = 0; i < 999; ++i) aliases += " aliases: 'a" + std::to_string(i) + "'";
  const std::string network = "networks { target: 'proxy-id'" + aliases + "}";
  EXPECT_EQ(Create(network), "allowed");
  EXPECT_THAT(Create(network, Volume("shop_data")), Says("has 1001 mounts, secrets"));
}

TEST_F(DeployerTest, FetchesObjectsMissingLocallyFromTheLeader) {
  for (const std::string stack : {"shop", "blog"}) {
    known_.push_back(std::make_shared<pb::Secret>(Parsed<pb::Secret>(
        "id: '" + stack + "-new' spec { annotations " + Annotated(stack + "_new", stack) + "}")));
  }
  EXPECT_EQ(Create("", "secrets { secret_id: 'shop-new' }"), "allowed");
  EXPECT_THAT(Create("", "secrets { secret_id: 'blog-new' }"), Says("secret:blog_new"));
  std::string many;
  for (int i = 0; i < 201; ++i) many += "secrets { secret_id: 'none" + std::to_string(i) + "' }";
  EXPECT_THAT(Create("", many), Says("more than 200"));
}

TEST_F(DeployerTest, ADryRunMayNamePlannedNetworks) {
  EXPECT_EQ(Create("networks { target: 'planned' }",
                   std::string("secrets { secret_id: '") + kCheckSecretId + "' }"),
            "allowed");
}

TEST_F(DeployerTest, APermittedNetworkIsListedAndItsNamesAreProtected) {
  const std::string listed = Call(*ci_, "/docker.swarmkit.v1.Control/ListNetworks", {}).answer;
  EXPECT_THAT(listed, Says("proxy"));
  EXPECT_THAT(listed, testing::Not(Says("blog")));
  EXPECT_EQ(Create("networks { target: 'proxy-id' aliases: 'storefront' }"), "allowed");
  for (const std::string alias : {"WEB", "blog_web", "blog_db", "tasks.blog_web", "example.com"}) {
    EXPECT_THAT(Create("networks { target: 'proxy-id' aliases: '" + alias + "' }"),
                Says("may not have the name " + alias));
  }
  EXPECT_THAT(Create("networks { target: 'proxy-id' }", "hostname: 'web'"),
              Says("may not have the name web"));
  Put(Parsed<pb::Service>("id: 'pay' spec " + SpecText("blog_pay", "blog",
                                                       "networks { target: 'proxy-id' }",
                                                       "hostname: 'billing'")));
  EXPECT_THAT(Create("networks { target: 'proxy-id' }", "hostname: 'billing'"),
              Says("may not have the name billing"));
}

TEST_F(DeployerTest, AShortAliasThatAnotherStackHasIsLeftOutAndStaysOut) {
  const std::string network = "networks { target: 'proxy-id' aliases: ['web', 'front'] }";
  const auto aliases = [](const auto& request) {
    return request.spec().task().networks(0).aliases();
  };
  ASSERT_EQ(Create(network), "allowed");
  pb::CreateServiceRequest created;
  ASSERT_TRUE(created.ParseFromString(request_));
  EXPECT_THAT(aliases(created), testing::ElementsAre("front"));

  Put(Parsed<pb::Service>("id: 'web' spec {" + created.spec().ShortDebugString() + "}"));
  Write([](Transaction& tx) { return tx.Remove<pb::Service>("blog-web"); });
  ASSERT_EQ(Update(SpecText("shop_web", "shop", network)), "allowed");
  pb::UpdateServiceRequest updated;
  ASSERT_TRUE(updated.ParseFromString(request_));
  EXPECT_THAT(aliases(updated), testing::ElementsAre("front"));
}

TEST_F(DeployerTest, CannotTakeTheNameOfAnotherTeamsContainer) {
  const auto named = [](const std::string& name) {
    return "labels { key: 'swarm.container-name' value: '" + name + "' }";
  };
  Put(Parsed<pb::Service>("id: 'blog-db' spec " + SpecText("blog_db", "blog", "", named("db"))));
  for (const char* name : {"db", "/db", "blog-web-1", "blog_web", "0123456789ab"})
    EXPECT_THAT(Create("", named(name)), Says("may not have the container_name")) << name;
  for (const char* name : {"cache", "blog-reader", "shop-web-1", "shop_db"})
    EXPECT_EQ(Create("", named(name)), "allowed") << name;
  // A name that an administrator has given stays.
  Put(Parsed<pb::Service>("id: 'web' spec " + SpecText("shop_web", "shop", "", named("db"))));
  EXPECT_EQ(Update(SpecText("shop_web", "shop", "force_update: 1", named("db"))), "allowed");
}

TEST_F(DeployerTest, BridgeNetworkIsListedButNeedsAPermission) {
  Put(Parsed<pb::Network>(
      "id: 'bridge-id' spec { annotations { name: 'bridge' } driver_config { name: 'bridge' } }"));
  EXPECT_THAT(Call(*ci_, "/docker.swarmkit.v1.Control/ListNetworks", {}).answer, Says("bridge-id"));
  EXPECT_THAT(Create("networks { target: 'bridge-id' }"), Says("may not have network:bridge"));
}

TEST_F(DeployerTest, KeepsAdminGivenPrivilegesOnlyForTheSameImageAndCommand) {
  const std::string key = "secrets { secret_id: 'blog-key' }";
  Put(Parsed<pb::Service>("id: 'web' spec " + SpecText("shop_web", "shop", "", key) +
                          " previous_spec " + SpecText("shop_web", "shop", "", kBindMount)));
  EXPECT_EQ(Update(SpecText("shop_web", "shop", "force_update: 1", key)), "allowed");
  EXPECT_THAT(Update(SpecText("shop_web", "shop", "placement { max_replicas: 1 }", key)),
              Says("secret:blog_key"));
  EXPECT_THAT(Update(SpecText("shop_web", "shop", "", key, "other")), Says("secret:blog_key"));
  EXPECT_EQ(Update(SpecText("shop_web", "shop", "", "", "other")), "allowed");
  // The spec in a rollback request is ignored; the previous spec is checked.
  EXPECT_THAT(Update(SpecText("shop_web", "shop"), " rollback: PREVIOUS"), Says("mount:/etc"));
  EXPECT_THAT(Update(SpecText("shop_web", "blog")), Says("cannot change its name or its label"));
  EXPECT_EQ(Update(SpecText("shop_web", "shop"), "", 1), "update out of sequence");

  for (const std::string& given : {key, std::string(kBindMount)}) {
    const std::string id = "task" + std::to_string(given.size());
    auto task = Parsed<pb::Task>("service_id: 'web' spec { container { image: 'busybox' " + given +
                                 "} } service_annotations " + Annotated("shop_web", "shop"));
    task.set_id(id);
    Put(task);
    EXPECT_THAT(
        Send<swarmd::v1::TaskStreamRequest>("/swarmd.v1.TaskStreams/Exec", "task_id: '" + id + "'"),
        Says("a deployer cannot enter task"));
  }
}

TEST_F(DeployerTest, ChangesOnlyListedFieldsOfAPrivilegedService) {
  const std::string spec =
      SpecText("shop_web", "shop", "placement { constraints: 'node.id==a' }", kBindMount);
  const auto stored = Parsed<pb::Service>("id: 'web' spec " + spec);
  Put(stored);
  const auto with = [&](const std::string& change) {
    pb::ServiceSpec changed = stored.spec();
    changed.MergeFrom(Parsed<pb::ServiceSpec>(change));
    return Update("{" + changed.ShortDebugString() + "}");
  };
  for (const char* change :
       {"replicated { replicas: 5 }", "update { parallelism: 2 }", "endpoint {}",
        "task { force_update: 1 restart { max_attempts: 3 } }",
        "task { resources { limits { memory_bytes: 9000000 } reservations {} } }",
        "annotations { labels { key: 'team' value: 'a' } }"}) {
    EXPECT_EQ(with(change), "allowed") << change;
  }
  for (const char* change :
       {"annotations { labels { key: 'swarm.image-updates' value: 'true' } }",
        "annotations { labels { key: 'com.docker.swarm.constraints' value: '[]' } }",
        "task { container { labels { key: 'swarm.new' value: '1' } } }",
        "task { placement { constraints: 'node.role==manager' } }",
        "task { resources { reservations { nano_cpus: 1000000 } } }",
        "task { container { capability_drop: 'KILL' } }",
        "endpoint { ports { target_port: 22 published_port: 2222 } }"}) {
    EXPECT_THAT(with(change), Says("a deployer can change only its replicas")) << change;
  }
}

TEST_F(DeployerTest, CannotChangeLabelsThatATemplateOfAPrivilegedServiceMayRead) {
  const std::string payload =
      "spec { templating { name: 'golang' } data: '{{.}}' annotations { name: 't' } }";
  Put(Parsed<pb::Config>("id: 'tc' " + payload));
  Put(Parsed<pb::Secret>("id: 'ts' " + payload));
  for (const std::string use :
       {"", " configs { config_id: 'tc' }", " secrets { secret_id: 'ts' }"}) {
    std::string text = SpecText("shop_web", "shop", "", Volume("/srv", "BIND") + use);
    if (!use.empty()) Write([](Transaction& tx) { return tx.Remove<pb::Service>("web"); });
    Put(Parsed<pb::Service>("id: 'web' spec " + text));
    EXPECT_EQ(Update(text), "allowed");
    text.insert(text.find("labels"), "labels { key: 'folder' value: 'b' } ");
    EXPECT_EQ(Update(text) == "allowed", use.empty()) << use;
  }
}

TEST_F(DeployerTest, CannotRedirectAdminGivenMountsOrLogDrivers) {
  const auto spec = [](const std::string& folder, const std::string& socket) {
    auto out = Parsed<pb::Service>(
        "spec " + SpecText("shop_web", "shop",
                           "log_driver { name: 'syslog' options { key: 'syslog-address' value: '" +
                               socket + "' } }",
                           Volume("{{.Service.Labels.folder}}", "BIND")));
    (*out.mutable_spec()->mutable_annotations()->mutable_labels())["folder"] = folder;
    out.set_id("web");
    return out;
  };
  const auto update = [&](const std::string& folder, const std::string& socket) {
    return Update("{" + spec(folder, socket).spec().ShortDebugString() + "}");
  };
  Put(spec("/srv/shop", "unix:///dev/log"));
  EXPECT_EQ(update("/srv/shop", "unix:///dev/log"), "allowed");
  EXPECT_THAT(update("/", "unix:///dev/log"), Says("may not have mount"));
  EXPECT_THAT(update("/srv/shop", "unix:///run/other"), Says("driver:syslog"));
}

TEST_F(DeployerTest, CannotReplaceTheImageOfAPrivilegedService) {
  const std::string pinned = "shop-agent:3@sha256:" + std::string(64, 'a');
  Put(Parsed<pb::Service>(
      "id: 'agent' spec " + SpecText("shop_agent", "shop", "", kBindMount, "shop-agent") +
      " previous_spec " + SpecText("shop_agent", "shop", "", kBindMount, "shop-agent:1")));
  Put(Parsed<pb::Service>("id: 'pinned' spec " +
                          SpecText("shop_pinned", "shop", "", kBindMount, pinned)));
  Put(Parsed<pb::Service>("id: 'web' spec " +
                          SpecText("shop_web", "shop", "", Volume("shop_lent"), "shop-web:1")));
  const auto load = [this](const std::string& name) {
    return Send<swarmd::v1::LoadImagesRequest>("/swarmd.v1.Images/LoadImages",
                                               "name: '" + name + "'");
  };
  for (const char* name : {"shop-agent:latest", "docker.io/library/shop-agent", "shop-agent:1"}) {
    EXPECT_THAT(load(name), Says("service shop_agent may not have mount:/etc")) << name;
  }
  for (const char* name : {"shop-agent:2", "shop-agent:3", "shop-web:1"}) {
    EXPECT_EQ(load(name), "allowed") << name;
  }
}

TEST_F(DeployerTest, MakesOnlyPlainNetworksAndSecrets) {
  const auto network = [this](const std::string& fields) {
    return Send<pb::CreateNetworkRequest>(
        "CreateNetwork", "spec { annotations " + Annotated("shop_net", "shop") + fields + "}");
  };
  EXPECT_EQ(
      network("attachable: true driver_config { name: 'overlay' options { key: 'encrypted' } }"),
      "allowed");
  for (const char* fields :
       {"driver_config { name: 'host' }", "driver_config { name: 'macvlan' }", "ingress: true",
        "network: 'lan'", "ipam { driver { name: 'dhcp' } }",
        "driver_config { options { key: 'com.docker.network.driver.overlay.vxlanid_list' } }"}) {
    EXPECT_THAT(network(fields), Says("a deployer's network cannot have")) << fields;
  }
  EXPECT_THAT(
      Send<pb::CreateSecretRequest>("CreateSecret", "spec { driver { name: 'vault' } annotations " +
                                                        Annotated("shop_key", "shop") + "}"),
      Says("cannot have a driver"));
}

TEST_F(DeployerTest, MakesVersionsOnlyOfItsOwnSecretsAndConfigs) {
  const auto version = [](const std::string& name, const std::string& of) {
    return "spec { annotations { labels { key: 'swarm.version-deployed' value: '1' } "
           "labels { key: 'swarm.version-of' value: '" +
           of + "' } " + Annotated(name, "shop").substr(1) + "}";
  };
  const auto create = [&](const std::string& name, const std::string& of) {
    return Send<pb::CreateConfigRequest>("CreateConfig", version(name, of));
  };
  Put(Parsed<pb::Config>("id: 'given' spec { annotations { name: 'shop_tls' } }"));
  Put(Parsed<pb::Config>("id: 'old' " + version("shop_old", "blog_conf")));
  EXPECT_EQ(create("shop_conf-0123456789", "shop_conf"), "allowed");
  EXPECT_THAT(create("shop_mine", "blog_conf"), Says("is not a version of blog_conf"));
  EXPECT_THAT(create("shop_tls-0123456789", "shop_tls"), Says("cannot be a version of shop_tls"));
  EXPECT_THAT(Send<pb::CreateSecretRequest>("CreateSecret", version("shop_mine", "blog_key")),
              Says("is not a version of blog_key"));
  const auto update = [&](const std::string& of) {
    return Send<pb::UpdateConfigRequest>("UpdateConfig",
                                         "config_id: 'old' " + version("shop_old", of));
  };
  EXPECT_EQ(update("blog_conf"), "allowed");
  EXPECT_THAT(update("other"), Says("is not a version of other"));
}

TEST(FieldTable, ListsEveryField) {
  std::vector<const Descriptor*> types = {
      pb::ServiceSpec::descriptor(), pb::NetworkSpec::descriptor(), pb::SecretSpec::descriptor(),
      pb::ConfigSpec::descriptor()};
  for (std::size_t at = 0; at < types.size(); ++at) {
    for (int i = 0; i < types[at]->field_count(); ++i) {
      const FieldDescriptor& field = *types[at]->field(i);
      EXPECT_TRUE(IsListed(field)) << field.full_name();
      const Descriptor* inner = field.message_type();
      if (inner != nullptr && !field.is_map() && inner->file()->package() != "google.protobuf") {
        types.push_back(inner);
      }
    }
  }
}

TEST_F(DeployerTest, SetsOnlyWhatTheTableAllows) {
  const std::pair<const char*, const char*> refused[] = {
      {"oom_score_adj: -1000", "task.container.oom_score_adj"},
      {"ulimits { name: 'rtprio' hard: 99 }", "ulimits[rtprio]"},
      {"sysctls { key: 'vm.swappiness' value: '1' }", "sysctls[vm.swappiness]"},
      {"stop_grace_period { seconds: 999999 }", "at most 24h"},
      {"privileges { credential_spec { file: 'a' } }", "credential_spec.file"},
      {"labels { key: 'com.docker.swarm.service.name' }", "labels[com.docker.swarm.service.name]"},
      {"labels { key: 'swarm.unknown' }", "labels[swarm.unknown]"},
      {"mounts { type: TMPFS tmpfs_options { options: 'exec,suid' } }", "options[suid]"},
      {"mounts { type: VOLUME volume_options { subpath: 'a/../..' } }", "subpath"},
      {"mounts { type: VOLUME volume_options { labels { key: 'swarm.slot.service' } } }",
       "swarm.slot.service"},
      {"mounts { type: VOLUME volume_options { driver_config { options { key: 'type' value: 'nfs' "
       "} } } }",
       "allow=driver:nfs"}};
  for (const auto& [fields, text] : refused) EXPECT_THAT(Create("", fields), Says(text));
  EXPECT_EQ(Create("log_driver { options { key: 'max-size' value: '10m' } }",
                   "oom_score_adj: 500 ulimits { name: 'memlock' soft: -1 hard: -1 } "
                   "sysctls { key: 'net.core.somaxconn' value: '1024' } "
                   "privileges { credential_spec { file: '' } }"),
            "allowed");
  EXPECT_THAT(Create("log_driver { options { key: 'syslog-address' } }"), Says("name the log"));
  auto request = Parsed<pb::CreateServiceRequest>("spec " + SpecText("shop_web", "shop"));
  pb::TaskSpec::GetReflection()
      ->MutableUnknownFields(request.mutable_spec()->mutable_task())
      ->AddVarint(99, 1);
  EXPECT_THAT(
      Call(*ci_, "/docker.swarmkit.v1.Control/CreateService", Payload::Of(std::move(request)))
          .status.message(),
      Says("task.field 99"));
  EXPECT_THAT(
      Send<pb::CreateNetworkRequest>(
          "CreateNetwork", "spec { ipam { configs { subnet: '127.0.0.0/24' } } annotations " +
                               Annotated("shop_net", "shop") + "}"),
      Says("subnet[127.0.0.0/24]"));
}

TEST_F(DeployerTest, AStoredServiceAndItsOneOffJobsKeepARefusedValue) {
  const std::string had = "oom_score_adj: -500";
  Put(Parsed<pb::Service>("id: 'web' spec " + SpecText("shop_web", "shop", "", had)));
  EXPECT_EQ(Update(SpecText("shop_web", "shop", "", had, "other")), "allowed");
  EXPECT_THAT(Update(SpecText("shop_web", "shop", "", "oom_score_adj: -501")), Says("oom_score"));
  const auto create = [&](const std::string& mode) {
    return Send<pb::CreateServiceRequest>("CreateService", "spec " + RunOf("shop_web", mode, had));
  };
  EXPECT_EQ(create(kOnce), "allowed");
  for (const char* mode : {"", "replicated { replicas: 1 }", "global {}", "global_job {}",
                           "replicated_job { max_concurrent: 1 total_completions: 9 }",
                           "replicated_job { max_concurrent: 9 }"}) {
    EXPECT_THAT(create(mode), Says("oom_score")) << mode;
  }
}

TEST_F(DeployerTest, AOneOffJobCannotPassARefusedValueToAnotherService) {
  const std::string had = "oom_score_adj: -500";
  Put(Parsed<pb::Service>("id: 'web' spec " + RunOf("shop_gone", kOnce, had)));
  EXPECT_EQ(Update(RunOf("shop_gone", kOnce, had)), "allowed");
  EXPECT_THAT(Update(RunOf("shop_gone", "replicated_job { total_completions: 9 }", had)),
              Says("oom_score"));
  EXPECT_THAT(Update(std::string("{ ") + kOnce + SpecText("shop_run", "shop", "", had).substr(1)),
              Says("oom_score"));
  EXPECT_THAT(
      Send<pb::CreateServiceRequest>("CreateService", "spec " + RunOf("shop_run", kOnce, had)),
      Says("oom_score"));
}

TEST_F(DeployerTest, CannotWidenAnAdminGivenNetworkShare) {
  const auto share = [](const std::string& mount, const std::string& subpath) {
    return "mounts { type: VOLUME source: 'shop_files' target: '/f' " + mount +
           " volume_options { subpath: '" + subpath +
           "' driver_config { options { key: 'type' value: 'nfs' } "
           "options { key: 'device' value: ':/all' } } } }";
  };
  const auto update = [this](const std::string& mounts) {
    return Update(SpecText("shop_web", "shop", "", mounts, "other"));
  };
  const std::string given = share("readonly: true", "shop");
  Put(Parsed<pb::Service>("id: 'web' spec " + SpecText("shop_web", "shop", "", given)));
  EXPECT_EQ(update(given), "allowed");
  for (const std::string& wider :
       {share("", "shop"), share("readonly: true", ""), share("readonly: true", "blog"),
        Volume("shop_files"), given + Volume("shop_files")}) {
    EXPECT_THAT(update(wider), Says("driver:nfs")) << wider;
  }
  EXPECT_THAT(Create("", Volume("shop_files")), Says("the volume shop_files has options"));
}

TEST_F(DeployerTest, MayMakeAShareReadOnlyButNotRedirectItsTemplate) {
  const auto spec = [](const std::string& folder, const std::string& mount) {
    std::string text =
        SpecText("shop_web", "shop", "", "mounts { type: VOLUME " + mount + R"( volume_options {
      driver_config { options { key: 'type' value: 'nfs' }
                      options { key: 'device' value: ':/{{.Service.Labels.folder}}' } } } })");
    return text.insert(text.find("labels"), "labels { key: 'folder' value: '" + folder + "' } ");
  };
  Put(Parsed<pb::Service>("id: 'web' spec " + spec("shop", "")));
  EXPECT_EQ(Update(spec("shop", "readonly: true")), "allowed");
  EXPECT_THAT(Update(spec("blog", "")), Says("driver:nfs"));
}

TEST_F(DeployerTest, MountingAVolumeByNameChecksItsExistingOptions) {
  PutCopy("volume { name: 'shop_files' options { key: 'type' value: 'cifs' } } stack: 'shop'");
  PutCopy("volume { name: 'shop_cache' options { key: 'type' value: 'tmpfs' } } stack: 'shop'");
  PutCopy(R"(stack: 'shop' volume { name: 'shop_etc' options { key: 'o' value: 'bind' }
                                    options { key: 'device' value: '/etc' } })");
  EXPECT_THAT(Create("", Volume("shop_files")), Says("driver:cifs"));
  EXPECT_THAT(Create("", Volume("shop_etc")), Says("mount:/etc"));
  EXPECT_THAT(Create("", Volume("shop_et{{`c`}}")), Says("mount:/etc"));
  EXPECT_EQ(Create("", Volume("shop_cache")), "allowed");
  Put(Parsed<pb::Service>("id: 'web' spec " +
                          SpecText("shop_web", "shop", "", Volume("shop_files"))));
  EXPECT_EQ(Update(SpecText("shop_web", "shop", "", Volume("shop_files"), "other")), "allowed");
}

TEST_F(DeployerTest, CannotDuplicateOrChangeAdminGivenValues) {
  for (const char* name : {"shop_a", "shop_b"}) {
    Put(Parsed<pb::Network>(std::string("id: '") + name + "' spec { annotations " +
                            Annotated(name, "shop") + "}"));
  }
  const auto spec = [](const std::string& gpus, const std::string& network,
                       const std::string& tmpfs) {
    return SpecText("shop_web", "shop",
                    "resources { reservations { " + gpus + " } } networks { target: '" + network +
                        "' addresses: '10.0.0.9' }",
                    "mounts { type: TMPFS tmpfs_options { options: '" + tmpfs + "' } }");
  };
  const std::string gpu = "generic { discrete_resource_spec { kind: 'gpu' value: 1 } }";
  Put(Parsed<pb::Service>("id: 'web' spec " + spec(gpu, "shop_a", "huge=never")));
  EXPECT_EQ(Update(spec(gpu, "shop_a", "huge=never,size=1m")), "allowed");
  EXPECT_THAT(Update(spec(gpu + gpu, "shop_a", "huge=never")), Says("gpus"));
  EXPECT_EQ(Update(spec(gpu, "shop_b", "huge=never")), "allowed");
  EXPECT_THAT(Update(spec(gpu, "shop_a", "huge=always")), Says("options[huge]"));
}

// Returns a service that publishes a port of the cluster.
std::string AtOwnPort(const std::string& mode, const std::string& container) {
  return "{ endpoint { ports { published_port: 9323 publish_mode: " + mode + " } } " +
         SpecText("shop_web", "shop", "", container).substr(1);
}

TEST_F(DeployerTest, CannotOpenAnAdminGivenPortAtAnotherAddress) {
  const std::string local = "labels { key: 'swarm.publish-address' value: '127.0.0.1' }";
  Put(Parsed<pb::Service>("id: 'web' spec " + AtOwnPort("HOST", local)));
  EXPECT_EQ(Update(AtOwnPort("HOST", local + " env: 'A=b'")), "allowed");
  EXPECT_THAT(Update(AtOwnPort("HOST", "")), Says("published_port[9323]"));
}

TEST_F(DeployerTest, CannotSwitchAnAdminGivenHostPortToIngress) {
  Put(Parsed<pb::Service>("id: 'web' spec " + AtOwnPort("HOST", "")));
  EXPECT_EQ(Update(AtOwnPort("HOST", "env: 'A=b'")), "allowed");
  EXPECT_THAT(Update(AtOwnPort("INGRESS", "")), Says("published_port[9323]"));
}

TEST_F(DeployerTest, PublishesNoPortOfTheCluster) {
  const auto publish = [this](const std::string& port) {
    return Send<pb::CreateServiceRequest>(
        "CreateService", "spec { endpoint { ports { published_port: " + port + " } } " +
                             SpecText("shop_web", "shop").substr(1));
  };
  for (const char* port : {"4242", "2377 publish_mode: HOST", "7946", "4789 protocol: UDP"}) {
    EXPECT_THAT(publish(port), Says("the cluster itself uses this port")) << port;
  }
  for (const char* port : {"0 protocol: UDP", "80", "4789", "4242 protocol: UDP"}) {
    EXPECT_EQ(publish(port), "allowed") << port;
  }
}

TEST_F(DeployerTest, LoadsImagesOnlyUnderNamesThatNoOtherStackRuns) {
  const auto load = [this](const std::string& name) {
    return Send<swarmd::v1::LoadImagesRequest>("/swarmd.v1.Images/LoadImages",
                                               "name: '" + name + "'");
  };
  for (const char* name : {"", "nginx", "shop_eu", "shop-base:3", "shop_eu-web", "shop-x/app",
                           "blog-web", "shop:5000/app"}) {
    EXPECT_THAT(load(name), Says("not belong to the stacks")) << name;
  }
  for (const char* name : {"shop:1", "shop/api", "shop_api"}) {
    EXPECT_EQ(load(name), "allowed") << name;
  }
  ASSERT_EQ(load("shop-web:build-1"), "allowed");
  bool ended = false;
  served_->Read([&ended](const std::optional<Payload>& piece) { ended = !piece; });
  streams_.back()->Send(Payload::Of(Parsed<swarmd::v1::LoadImagesRequest>("name: 'nginx'")),
                        [](bool) {});
  sim_.Settle();
  EXPECT_TRUE(ended);
  EXPECT_TRUE(served_->context()->cancelled());
}

TEST_F(DeployerTest, UsesOnlyTheDataOfItsStacks) {
  Put(Parsed<pb::Service>("id: 'db' spec " + SpecText("shop_db", "shop", "", Volume("shop_rows"))));
  Put(Parsed<pb::Service>("id: 'dump' spec " + SpecText("dump", "", "", Volume("shop_rows"))));
  Put(Parsed<pb::Service>("id: 'web' spec " + SpecText("shop_web", "shop")));
  Put(Parsed<pb::Service>("id: 'root' spec " + SpecText("shop_root", "shop", "", kBindMount)));
  Put(Parsed<pb::Service>("id: 'guest' spec " +
                          SpecText("shop_guest", "shop", "", Volume("shop_lent"))));
  PutCopy("volume { name: 'shop_rows' } stack: 'shop'");
  PutCopy("volume { name: 'shop_lent' } stack: 'blog'");
  PutCopy("volume { name: 'shop_imported' }");
  PutCopy("volume { name: 'shop_us_data' } stack: 'shop_us'");
  PutCopy("volume { name: '/srv/shop' kind: FOLDER } stack: 'shop'");
  PutCopy("volume { name: 'of-web' kind: SLOT slot { service_id: 'web' } }");
  PutCopy("volume { name: 'of-root' kind: SLOT slot { service_id: 'root' } }");
  PutCopy("volume { name: 'shop_slot' kind: SLOT slot { service_id: 'blog-web' } } stack: 'shop'");
  PutCopy(R"(volume { name: 'shop_etc' options { key: 'o' value: 'bind' }
                                       options { key: 'device' value: '/etc' } })");
  const auto use = [this](const std::string& name) {
    return Send<api::ExportLocalVolumeRequest>("/swarmd.v1.LocalVolumes/ExportLocalVolume",
                                               "name: '" + name + "'");
  };
  for (const char* name : {"shop_new", "shop_rows", "shop_imported", "of-web"}) {
    EXPECT_EQ(use(name), "allowed") << name;
  }
  for (const char* name :
       {"", "data", "shop_eu_data", "shop_us_data", "shop_lent", "shop_slot", "shop_/../x"}) {
    EXPECT_THAT(use(name), Says("none of the stacks of the grant ci (shop)")) << name;
  }
  for (const char* name : {"shop_us_data", "shop_slot"}) {
    EXPECT_THAT(Create("", Volume(name)), Says("allow=volume")) << name;
  }
  EXPECT_THAT(use("/srv/shop"), Says("needs the role admin"));
  EXPECT_THAT(use("of-root"), Says("may not have mount:/etc"));
  EXPECT_THAT(use("shop_etc"), Says("may not have mount:/etc"));
  EXPECT_THAT(Call(*ci_, "/swarmd.v1.LocalVolumes/ListLocalVolumes", {}).answer,
              testing::AllOf(Says("shop_imported"), Says("of-web"), testing::Not(Says("shop_us")),
                             testing::Not(Says("shop_slot"))));
}

TEST_F(DeployerTest, ANewVolumeReachesNeitherTheNodeNorAnotherStack) {
  const auto create = [this](const std::string& more) {
    return Send<api::CreateLocalVolumeRequest>("/swarmd.v1.LocalVolumes/CreateLocalVolume",
                                               "name: 'shop_data' " + more);
  };
  const std::string stack = std::string("labels { key: '") + kStackLabel + "' value: ";
  EXPECT_EQ(create(stack + "'shop' } options { key: 'type' value: 'tmpfs' }"), "allowed");
  EXPECT_THAT(create(stack + "'blog' }"), Says("another stack"));
  EXPECT_THAT(create("labels { key: 'swarm.slot' }"), Says("another stack"));
  EXPECT_THAT(create("options { key: 'o' value: 'bind' } options { key: 'device' value: '/etc' }"),
              Says("volume shop_data may not have mount:/etc"));
}

TEST_F(DeployerTest, AnImportCannotChangeItsVolume) {
  using Request = api::ImportLocalVolumeRequest;
  ASSERT_EQ(Send<Request>("/swarmd.v1.LocalVolumes/ImportLocalVolume", "name: 'shop_a'"),
            "allowed");
  const auto arrives = [this](const std::string& text) {
    bool arrived = false;
    streams_.back()->Send(Payload::Of(Parsed<Request>(text)), [](bool) {});
    served_->Read([&arrived](const std::optional<Payload>& next) { arrived = next.has_value(); });
    sim_.Settle();
    return arrived;
  };
  EXPECT_TRUE(arrives("data: 'rows'"));
  EXPECT_FALSE(arrives("name: 'blog_a'"));
}

TEST_F(DeployerTest, TheNearLabelMayAddOnlyOwnVolumes) {
  const auto near = [](const std::string& names) {
    std::string spec = SpecText("shop_web", "shop");
    return spec.insert(spec.find("labels"),
                       "labels { key: 'swarm.volumes.near' value: '" + names + "' } ");
  };
  Put(Parsed<pb::Service>("id: 'web' spec " + near("given")));
  EXPECT_EQ(Update(near("given,shop_a, shop_b")), "allowed");
  EXPECT_THAT(Update(near("shop_a,blog_a")), Says("swarm.volumes.near: volume blog_a is in none"));
}

TEST_F(DeployerTest, AStoredTmpfsSourceGivesNoAccessToTheVolumeOfThatName) {
  Put(Parsed<pb::Service>("id: 'web' spec " +
                          SpecText("shop_web", "shop", "", Volume("shop_lent", "TMPFS"))));
  EXPECT_THAT(Update(SpecText("shop_web", "shop", "", Volume("shop_lent"))), Says("allow=volume"));
}

}  // namespace
}  // namespace swarm::access
