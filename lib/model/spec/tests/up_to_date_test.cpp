#include "service/up_to_date.h"

#include <gtest/gtest.h>

#include "domains/protection.h"
#include "mesh/ports.h"
#include "service/defaults.h"

namespace swarm::services {
namespace {

struct ServiceAndTask {
  ServiceAndTask() {
    service.mutable_spec()->mutable_task()->mutable_container()->set_image("image");
    task.status.state = pb::RUNNING;
    task.desired_state = pb::RUNNING;
    Sync();
  }
  // Gives the task the service's current specification.
  void Sync() { task.spec = std::make_shared<const pb::TaskSpec>(service.spec().task()); }
  pb::TaskSpec& wanted() { return *service.mutable_spec()->mutable_task(); }
  // "Dirty" is SwarmKit's word for a task that is outdated and must be replaced.
  bool Dirty(const pb::Node* node = nullptr) { return !IsUpToDate(service, task, node); }

  pb::Service service;
  Task task;
};

// The expected behaviour is that of SwarmKit.
TEST(UpToDateTest, EqualVersionsAreUpToDateWhateverTheSpecs) {
  ServiceAndTask p;
  p.wanted().mutable_container()->set_image("new");
  p.service.mutable_spec_version()->set_index(7);
  p.task.has_spec_version = true;
  p.task.spec_version = 7;
  EXPECT_FALSE(p.Dirty());
  p.task.spec_version = 6;
  EXPECT_TRUE(p.Dirty());
}

// The expected behaviour is that of SwarmKit.
TEST(UpToDateTest, AChangedImageIsDirtyAndAnEqualSpecIsNot) {
  ServiceAndTask p;
  EXPECT_FALSE(p.Dirty());
  p.wanted().mutable_container()->set_image("new");
  EXPECT_TRUE(p.Dirty());
}

// Clients write 0 where they mean "no limit", and some write out the defaults that they were shown.
TEST(UpToDateTest, ZeroLimitsAndExplicitDefaultsChangeNothing) {
  ServiceAndTask p;
  p.wanted().mutable_resources()->mutable_limits()->set_nano_cpus(0);
  p.wanted().mutable_resources()->mutable_reservations();
  EXPECT_FALSE(p.Dirty());
  p.wanted().mutable_resources()->mutable_limits()->set_nano_cpus(1'000'000);
  EXPECT_TRUE(p.Dirty());
  p.wanted().clear_resources();
  InsertServiceDefaults(p.service.mutable_spec());
  EXPECT_FALSE(p.Dirty());
  p.wanted().mutable_restart()->set_condition(pb::RestartPolicy::NONE);
  EXPECT_TRUE(p.Dirty());
}

// A restart policy that is present but empty means "never".
TEST(UpToDateTest, AnEmptyRestartPolicyIsNotTheDefaultOne) {
  ServiceAndTask p;
  p.wanted().mutable_restart();
  EXPECT_TRUE(p.Dirty());
}

// The expected behaviour is that of SwarmKit.
TEST(UpToDateTest, ANodeThatStillFitsKeepsTasksWhoseConstraintsChanged) {
  ServiceAndTask p;
  pb::Node node;
  node.set_id("n1");
  p.wanted().mutable_placement()->add_constraints("node.id == n1");
  EXPECT_FALSE(p.Dirty(&node));
  EXPECT_TRUE(p.Dirty()) << "without a node, the constraints cannot be checked";
  p.wanted().mutable_placement()->set_constraints(0, "node.id == n2");
  EXPECT_TRUE(p.Dirty(&node));
  p.wanted().mutable_placement()->set_constraints(0, "this is no constraint");
  EXPECT_FALSE(p.Dirty(&node));
  p.wanted().mutable_container()->set_image("new");
  EXPECT_TRUE(p.Dirty(&node)) << "more than the placement differs";
}

// The expected behaviour is that of SwarmKit.
TEST(UpToDateTest, PullOptionsMatterOnlyBeforeTheImageIsPulled) {
  ServiceAndTask p;
  p.wanted().mutable_container()->mutable_pull_options()->set_registry_auth("secret");
  EXPECT_FALSE(p.Dirty());
  p.task.status.state = pb::PREPARING;
  EXPECT_TRUE(p.Dirty());
}

// A changed endpoint outdates the task, even if its specification and its placement still fit.
TEST(UpToDateTest, AChangedEndpointIsDirtyOnceTheTaskHasOne) {
  ServiceAndTask p;
  pb::Node node;
  node.set_id("n1");
  p.service.mutable_spec()->mutable_endpoint()->add_ports()->set_target_port(80);
  EXPECT_FALSE(p.Dirty(&node));
  auto endpoint = std::make_shared<pb::Endpoint>();
  p.task.endpoint = endpoint;
  EXPECT_TRUE(p.Dirty(&node));
  p.wanted().mutable_placement()->add_constraints("node.id == n1");
  EXPECT_TRUE(p.Dirty(&node));
  *endpoint->mutable_spec() = p.service.spec().endpoint();
  EXPECT_FALSE(p.Dirty(&node));
}

TEST(UpToDateTest, AnEmptyEndpointEqualsNoEndpoint) {
  ServiceAndTask p;
  p.task.endpoint = std::make_shared<const pb::Endpoint>();
  p.service.mutable_spec()->mutable_endpoint();
  EXPECT_FALSE(p.Dirty());
  p.service.mutable_spec()->mutable_endpoint()->set_mode(pb::EndpointSpec::DNSRR);
  EXPECT_TRUE(p.Dirty());
}

// As in SwarmKit, an empty placement equals no placement as long as nothing else differs.
TEST(UpToDateTest, RemovingAllConstraintsKeepsTheTask) {
  ServiceAndTask p;
  pb::Node node;
  p.wanted().mutable_placement()->add_constraints("node.id == elsewhere");
  p.Sync();
  p.wanted().clear_placement();
  EXPECT_FALSE(p.Dirty(&node));
  p.wanted().mutable_placement();
  EXPECT_FALSE(p.Dirty(&node));
}

TEST(UpToDateTest, ChangingTheExecutorOutdatesOnlyTasksWithoutANode) {
  ServiceAndTask p;
  (*p.service.mutable_spec()->mutable_annotations()->mutable_labels())["swarm.executor"] = "oci";
  EXPECT_FALSE(p.Dirty());
  p.task.status.state = pb::PENDING;
  EXPECT_TRUE(p.Dirty());
  p.task.service_annotations =
      std::make_shared<const pb::Annotations>(p.service.spec().annotations());
  EXPECT_FALSE(p.Dirty());
}

TEST(UpToDateTest, ADomainChangeOutdatesTasksOnlyIfItsPortsChange) {
  ServiceAndTask p;
  auto& annotations = *p.service.mutable_spec()->mutable_annotations();
  std::string& label = (*annotations.mutable_labels())["swarm.domain"];
  const auto endpoint = std::make_shared<pb::Endpoint>();
  p.task.endpoint = endpoint;
  label = "a.example:80";
  p.task.service_annotations = std::make_shared<const pb::Annotations>(annotations);
  EXPECT_TRUE(p.Dirty());
  mesh::SetMeshPorts({{80, 30000}}, endpoint.get());
  *p.service.mutable_endpoint() = *endpoint;
  label = "b.example:80,c.example:80/api";
  EXPECT_FALSE(p.Dirty());
  for (const char* other : {"a.example:81", "a.example:80,b.example:81", ""}) {
    label = other;
    EXPECT_TRUE(p.Dirty()) << other;
  }

  label = "a.example:80";
  (*annotations.mutable_labels())["swarm.domain.allow"] = "::1";
  EXPECT_FALSE(p.Dirty()) << "an older leader recorded no protection for the mesh port";
  domains::SetProtectionOfPorts({}, p.service.mutable_endpoint());
  EXPECT_TRUE(p.Dirty()) << "more protection needs a new mesh port";
  domains::SetProtectionOfPorts({.allow = true}, p.service.mutable_endpoint());
  EXPECT_FALSE(p.Dirty());

  p.service.mutable_spec_version();
  p.task.has_spec_version = true;
  mesh::SetMeshPorts({}, endpoint.get());
  EXPECT_TRUE(p.Dirty()) << "an older leader created the task without mesh ports";
  p.task.status.state = pb::NEW;
  EXPECT_FALSE(p.Dirty());
}

}  // namespace
}  // namespace swarm::services
