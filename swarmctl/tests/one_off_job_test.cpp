// Tests the job that `swarmctl run` derives from a service.
#include "run/one_off_job.h"

#include <gtest/gtest.h>

#include "model/service.h"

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

}  // namespace
}  // namespace swarm::ctl
