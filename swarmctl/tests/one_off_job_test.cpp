// Tests the job that `swarmctl run` derives from a service.
#include "run/one_off_job.h"

#include <gmock/gmock.h>

#include "model/service.h"
#include "run/run_options.h"

namespace swarm::ctl {
namespace {

TEST(OneOffJobTest, InheritsOnlyTheLabelsOfOwnershipAndRights) {
  const struct {
    const char* label;
    bool inherited;
  } cases[] = {
      {"com.docker.stack.namespace", true},
      {"com.docker.swarm.constraints", true},
      {"com.docker.swarm.whitelists", true},
      {"swarm.devices", true},
      {"swarm.docker-socket", true},
      {"swarm.executor", true},
      {"swarm.gpus", true},
      {"swarm.network-mode", true},
      {"swarm.privileged", true},
      {"swarm.backup", false},
      {"swarm.domain", false},
      {"swarm.mount:./data", false},
      {"swarm.schedule", false},
      {"swarm.stopped", false},
      {"swarm.unknown", false},
      {"traefik.enable", false},
  };
  for (const auto& [label, inherited] : cases) {
    pb::Service service;
    pb::ServiceSpec& spec = *service.mutable_spec();
    (*spec.mutable_annotations()->mutable_labels())[label] = "x";
    (*spec.mutable_task()->mutable_container()->mutable_labels())[label] = "x";
    const pb::ServiceSpec job = OneOffJob(service, {}).value();
    EXPECT_EQ(job.annotations().labels().contains(label), inherited) << label;
    EXPECT_EQ(job.task().container().labels().contains(label), inherited) << label;
  }
}

TEST(OneOffJobTest, RunsOnceAndIsNoPartOfTheDeployedStack) {
  pb::Service service;
  model::SetStack("shop", service.mutable_spec()->mutable_annotations()->mutable_labels());
  const pb::ServiceSpec spec = OneOffJob(service, {}).value();
  const model::Service job = model::Of(spec);
  EXPECT_TRUE(job.IsOneOff());
  EXPECT_TRUE(job.IsDisposable());
  EXPECT_TRUE(job.restart().never());
  EXPECT_EQ(job.stack(), "shop");
  EXPECT_EQ(job.deployed_stack(), "");
}

TEST(OneOffJobTest, RefusesAFolderThatIsOnAnotherNodeHoweverItIsSpelled) {
  Replica replica;
  replica.node.emplace().set_id("n1");
  LocalVolume& copy = replica.copies.emplace_back();
  copy.set_node_id("n2");
  copy.mutable_volume()->set_name("/srv/data");
  for (const char* source : {"/srv/data", "/srv/data/", "/srv/./data", "/srv/other"}) {
    pb::Service service;
    pb::Mount* mount = service.mutable_spec()->mutable_task()->mutable_container()->add_mounts();
    mount->set_type(pb::Mount::BIND);
    mount->set_source(source);
    mount->set_target("/data");
    EXPECT_EQ(OneOffJob(service, replica).ok(), mount->source() == "/srv/other") << source;
  }
}

TEST(OneOffJobTest, GetsTheServicesPortsOnItsOwnNodeAndItsAliasesOnlyIfAsked) {
  pb::Service service;
  service.mutable_spec()->mutable_endpoint()->add_ports()->set_published_port(80);
  service.mutable_spec()->mutable_task()->add_networks()->add_aliases("web");
  for (const bool asks : {false, true}) {
    RunOptions options;
    options.has_service_ports = options.has_aliases = options.is_detached = asks;
    pb::ServiceSpec job = OneOffJob(service, {}).value();
    ASSERT_TRUE(ApplyRunOptions(options, service.spec(), &job).ok());
    EXPECT_EQ(model::Of(job).HasHostPort(), asks);
    EXPECT_EQ(job.task().networks(0).aliases_size(), asks ? 1 : 0);
    EXPECT_EQ(model::Of(job).NeedsClient(), !asks);
    EXPECT_EQ(job.task().log_driver().name(), asks ? "" : "none");
  }
}

TEST(OneOffJobTest, AnAddedMountReplacesTheMountAndTheCopyAtItsPath) {
  pb::ServiceSpec service;
  pb::ContainerSpec& container = *service.mutable_task()->mutable_container();
  container.add_mounts()->set_target("/app/");
  option::kCopy.Set(container.mutable_labels(), "files", "/app");
  RunOptions options;
  pb::Mount& added = *options.additions.mutable_task()->mutable_container()->add_mounts();
  added.set_type(pb::Mount::VOLUME);
  added.set_source("data");
  added.set_target("/app");
  std::map<std::string, convert::StackVolume> volumes;
  volumes["data"].name = "shop_data";
  AddRunMounts(options, volumes, &service);
  ASSERT_EQ(container.mounts_size(), 1);
  EXPECT_EQ(container.mounts(0).source(), "shop_data");
  EXPECT_THAT(container.labels(), testing::IsEmpty());
}

}  // namespace
}  // namespace swarm::ctl
